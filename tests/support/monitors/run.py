"""Run the model step by step under the monitors, and shrink a run that violates a rule."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from clusckpt.oracle.minimization.shrinking import minimal_subsequence
from clusckpt.testkit.systems.model import Behaviour
from clusckpt_model.rules import Rulebook
from clusckpt_model.settling import canonical_text
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import Reading
from tests.support.monitors import codes, groups, quorum, restores  # noqa: F401 - registers the monitors
from tests.support.monitors.monitor import Violation, violations


@dataclass(frozen=True, slots=True)
class RecordedEvent:
    """A recorded event, with its status and the zero-based index of the outcome that occurred."""

    event: AnyEvent
    status: Status
    choice: int = 0


Program = tuple[RecordedEvent, ...]
"""A sequence of recorded events."""


@dataclass(frozen=True, slots=True)
class Run:
    """An immutable run of the model under a rulebook, checked against a reading.

    `state` is the current state, and `program` has the events that led to it.
    """

    rules: Rulebook
    state: ClusterState
    reading: Reading
    behaviour: Behaviour = step
    program: Program = ()

    def outcomes(self, event: AnyEvent) -> list[Outcome]:
        """Return the possible outcomes of an event in a deterministic order, sorted by status."""
        outcomes = list(self.behaviour(self.state, event, self.rules))
        return sorted(outcomes, key=_order) if len(outcomes) > 1 else outcomes

    def violations(self, event: AnyEvent, outcome: Outcome) -> Iterator[Violation]:
        """Yield the violations in one outcome of an event."""
        return violations(self.reading, self.state, event, outcome)

    def then(self, event: AnyEvent, outcome: Outcome, choice: int = 0) -> Run:
        """Return the run extended by an event. `choice` is the outcome's index in `outcomes`."""
        happened = RecordedEvent(event, outcome.status, choice)
        return replace(self, state=outcome.state, program=(*self.program, happened))

    def __str__(self) -> str:
        steps = enumerate(self.program, start=1)
        return "\n".join(
            f"{number:3}. {recorded.event} -> {recorded.status.name}" for number, recorded in steps
        )


def start_run(
    rules: Rulebook,
    state: ClusterState,
    reading: Reading | None = None,
    behaviour: Behaviour = step,
) -> Run:
    """Start a run in a state. By default it is checked against the rulebook's own reading.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> run = start_run(MSCS_PAGE_RULES, two_nodes())
    >>> crash = NodeCrash("N1")
    >>> print(run.then(crash, run.outcomes(crash)[0]))
      1. NodeCrash(node='N1') -> ERROR_SUCCESS
    """
    return Run(rules, state, reading or rules.reading, behaviour)


def first_violation(initial: Run, program: Program) -> tuple[Run, Violation] | None:
    """Replay a program and return the run up to its first violation, or None if it has none.

    Impossible events are skipped, and an impossible status is replaced by a possible one, so that
    any subsequence of a program can be replayed. The returned run records what actually happened.
    """
    run = initial
    for happened in program:
        event, outcomes = happened.event, run.outcomes(happened.event)
        if outcomes:
            choice = _choice(outcomes, happened)
            violation = next(run.violations(event, outcomes[choice]), None)
            run = run.then(event, outcomes[choice], choice)
            if violation is not None:
                return run, violation
    return None


def shrink_run(initial: Run, program: Program) -> tuple[Run, Violation]:
    """Shrink a failing program until no event can be removed, and return its run and violation.

    A subsequence that violates a different rule first is rejected, because it shows another bug.

    Args:
        initial: the run before its first event.
        program: the recorded events.

    Raises:
        ValueError: if the program breaks no rule.
    """
    found = first_violation(initial, program)
    if found is None:
        message = "cannot shrink a program that violates no rule"
        raise ValueError(message)
    rule = found[1].rule

    def breaks_it(part: Program) -> bool:
        first = first_violation(initial, part)
        return first is not None and first[1].rule is rule

    return first_violation(initial, minimal_subsequence(found[0].program, breaks_it)) or found


def _choice(outcomes: list[Outcome], happened: RecordedEvent) -> int:
    """Return the index of the recorded outcome or, failing that, of one with the same status."""
    if happened.choice < len(outcomes) and outcomes[happened.choice].status is happened.status:
        return happened.choice
    statuses = [outcome.status for outcome in outcomes]
    return statuses.index(happened.status) if happened.status in statuses else 0


def _order(outcome: Outcome) -> tuple[Status, str]:
    return outcome.status, canonical_text(outcome)
