"""Monitors: runtime checks on single steps of the reference model, used by the property tests.

They cover what the agreement check with the transition system does not: groups, control codes, the
quorum, key containers and the event log. They are written from the documents, independently of the
model's implementation. `run` applies them to a sequence of events.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from clusckpt.oracle.preparation.capture_delay import is_query
from clusckpt_model.state import ClusterState, Quorum
from clusckpt_model.steps import Outcome
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RULES, RuleID


@dataclass(frozen=True, slots=True)
class Violation:
    """A violated rule. The message has three lines: `got`, `allowed` and `because`."""

    rule: RuleID
    message: str


Monitor = Callable[[Reading, ClusterState, AnyEvent, Outcome], Iterator[Violation]]
"""Yields the violations in a step, given the reading, prior state, event and outcome."""

_MONITORS: dict[Monitor, tuple[RuleID, ...]] = {}


def monitor_of(*rules: RuleID) -> Callable[[Monitor], Monitor]:
    """Mark a function as a monitor of some rules."""

    def mark(function: Monitor) -> Monitor:
        _MONITORS[function] = rules
        return function

    return mark


def monitors() -> Iterator[tuple[str, tuple[RuleID, ...]]]:
    """Yield the qualified name and the rules of every monitor."""
    for monitor, rules in _MONITORS.items():
        yield f"{monitor.__module__}.{monitor.__qualname__}", rules


def violations(
    reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Yield the violations that all monitors find in a step."""
    is_refused = outcome.status is Status.UNSPECIFIED_FAILURE and outcome.state == before
    writes = event.traits.origin == "request" and not is_query(event)
    if is_refused and writes and before.quorum is Quorum.FULL:
        return  # KB251284: a full quorum prevents changes to the cluster registry
    for monitor in _MONITORS:
        yield from monitor(reading, before, event, outcome)


def violation(rule: RuleID, got: str, allowed: str) -> Violation:
    """Return a violation of a rule, with the rule's statement as the reason.

    >>> print(violation(RuleID.DELETE_STATES, "R1 is gone", "R1 stays").message)
    got: R1 is gone
    allowed: R1 stays
    because: A resource can be deleted only if it is offline or failed and no other resource \
depends on it. Otherwise the call fails and changes nothing.
    """
    return Violation(rule, f"got: {got}\nallowed: {allowed}\nbecause: {RULES[rule].meaning}")


def wrong_refusal(
    rule: RuleID, before: ClusterState, outcome: Outcome, allowed: Status
) -> Iterator[Violation]:
    """Check that a call failed with the required status and changed nothing."""
    if not allowed.satisfied_by(outcome.status):
        yield violation(rule, outcome.status.name, f"{allowed.name}, and nothing changes")
    elif outcome.state != before:
        yield violation(rule, f"{allowed.name}, and the cluster changed", "nothing changes")
