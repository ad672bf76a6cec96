"""Behavior that a conformance run must tolerate or not test, because no document specifies it."""

from collections.abc import Iterator, Sequence
from typing import get_args

from clusckpt.oracle.saved_by_conform import tolerant_rulebook
from clusckpt.oracle.underspecified import variants
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState, Quorum
from clusckpt_model.steps.elementary import RUNNING
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import OwnChoice, TraceLine
from clusckpt_spec.readings import Reading

__all__ = ["alternatives", "is_unspecified", "tolerant_rulebook"]

_CODE = events.ClusterResourceControl


def alternatives(rules: Rulebook, base: Reading, lines: Sequence[TraceLine]) -> Iterator[Rulebook]:
    """Yield the rulebook with one more open choice. A choice that differs from `base` is final.

    `OwnChoice` omits the choices that a run need not adopt: a tolerant rulebook allows both choices
    for A39, and A42 cannot show if a call returns only after its effects.
    """
    final = {name for name, choice in rules.reading.choices.items() if choice != base[name]}
    # A run observes the result of each call, so a choice about a control code shows at that code.
    seen = {type(line.event) for line in lines[:-1]} - {_CODE} | {type(lines[-1].event)}
    for found, other in variants(rules, seen, final):
        if f"{found.ambiguity} {found.choice}" in get_args(OwnChoice):
            yield other


def is_unspecified(state: ClusterState, event: AnyEvent) -> bool:
    """Whether no document gives the result of a call in a state. Such a call is not sent."""
    resource = state.resources.get(fold(getattr(event, "resource", "")))
    only_reads = isinstance(event, _CODE) and not control_code(event.code).needs_all_access
    if event.traits.origin == "request" and not only_reads:
        group = state.groups.get(fold(getattr(event, "group", resource.group if resource else "")))
        is_owner_down = state.is_served and group is not None and not state.nodes[group.owner].up
        if is_owner_down or state.quorum is Quorum.FULL:
            return True
    match event:
        case events.RestoreClusterDatabase(node=node, path=path):
            return not state.nodes[fold(node)].up or fold(path) not in state.backups
        case events.FailClusterResource(resource=name) if resource is not None:
            dependents = (
                other for other in state.resources.values() if fold(name) in other.dependencies
            )
            return resource.state not in RUNNING or any(
                other.state in RUNNING for other in dependents
            )
        case _:
            return False
