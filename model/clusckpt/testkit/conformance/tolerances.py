"""Behavior that a conformance run must tolerate or not test, because no document specifies it."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from types import UnionType
from typing import Final

from clusckpt.core.names import fold
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import ClusterState, Quorum
from clusckpt.core.steps.elementary import RUNNING
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.saved_by_conform import tolerant_rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import Reading

__all__ = ["OPEN_CHOICES", "alternatives", "is_unspecified", "tolerant_rulebook"]

_CODE = events.ClusterResourceControl

OPEN_CHOICES: Final[tuple[tuple[AmbiguityID, str, type | UnionType], ...]] = (
    (AmbiguityID.A6, "succeeds-empty", _CODE),
    (AmbiguityID.A8, "normalised", _CODE),
    (AmbiguityID.A8, "stored-as-given", _CODE),
    (AmbiguityID.A10, "native-first-only", _CODE),
    (AmbiguityID.A11, "plain-kind-only", _CODE),
    (AmbiguityID.A20, "same-checkpoint", _CODE),
    (AmbiguityID.A21, "first-two-separators", _CODE),
    (AmbiguityID.A22, "refused", _CODE),
    (AmbiguityID.A33, "kept-until-offline", _CODE),
    (AmbiguityID.A41, "listed-without-copy", _CODE),
    (AmbiguityID.A25, "fatal", events.Hindrance),
    (AmbiguityID.A25, "logged-and-survived", events.Hindrance),
    (AmbiguityID.A26, "all-or-nothing", events.Hindrance),
    (AmbiguityID.A28, "good-copy-kept", events.Hindrance),
    (AmbiguityID.A27, "fatal", events.OnlineClusterResource),
    (AmbiguityID.A30, "at-move", events.MoveClusterGroup | events.NodeCrash),
    (AmbiguityID.A31, "eager", events.RegistryWrite | _CODE),
    (AmbiguityID.A43, "since-2008", events.BackupClusterDatabase),
)
"""Choices that no document rules out, each with the event types that can reveal it."""


def alternatives(rules: Rulebook, base: Reading, lines: Sequence[TraceLine]) -> Iterator[Rulebook]:
    """Yield the rulebook with one more open choice. A choice that differs from `base` is final."""
    for ambiguity, choice, kind in OPEN_CHOICES:
        is_open = rules.reading[ambiguity] == base[ambiguity] != choice
        # A choice about control codes shows at the control code itself.
        if is_open and any(
            isinstance(line.event, kind) for line in (lines[-1:] if kind is _CODE else lines)
        ):
            yield tolerant_rulebook(
                replace(with_choice(rules.reading, ambiguity, choice), name=base.name)
            )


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
