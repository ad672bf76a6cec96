"""Runs: a model followed step by step, judged by the monitors, and told as a readable program."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from clusckpt.core.rules import Rulebook
from clusckpt.core.state import ClusterState
from clusckpt.core.steps import Outcome, step
from clusckpt.oracle.minimization.shrinking import minimal
from clusckpt.testkit.monitors.monitor import Violation, violations
from clusckpt.testkit.systems.model import Behaviour, canonical_text
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import Reading


@dataclass(frozen=True, slots=True)
class Happening:
    """An event that happened: what it answered, and which of its outcomes it had, from 0."""

    event: AnyEvent
    status: Status
    choice: int = 0


Program = tuple[Happening, ...]
"""What happened, or is to happen, in order."""


@dataclass(frozen=True, slots=True)
class Run:
    """A run of the model under a rulebook up to a state, judged by a reading.

    `program` has what happened, in order.
    """

    rules: Rulebook
    state: ClusterState
    reading: Reading
    behaviour: Behaviour = step
    program: Program = ()

    def outcomes(self, event: AnyEvent) -> list[Outcome]:
        """What may come of an event, by status, and in no order that depends on hashing."""
        outcomes = list(self.behaviour(self.state, event, self.rules))
        return sorted(outcomes, key=_order) if len(outcomes) > 1 else outcomes

    def violations(self, event: AnyEvent, outcome: Outcome) -> Iterator[Violation]:
        """What is wrong with an outcome of an event."""
        return violations(self.reading, self.state, event, outcome)

    def then(self, event: AnyEvent, outcome: Outcome, choice: int = 0) -> Run:
        """The run after an event with this outcome, the choice among its `outcomes`."""
        happened = Happening(event, outcome.status, choice)
        return replace(self, state=outcome.state, program=(*self.program, happened))

    def __str__(self) -> str:
        steps = enumerate(self.program, start=1)
        return "\n".join(f"{at:3}. {one.event} -> {one.status.name}" for at, one in steps)


def started(
    rules: Rulebook,
    state: ClusterState,
    reading: Reading | None = None,
    behaviour: Behaviour = step,
) -> Run:
    """A run that starts in a state; the reading judges, by default that of the rulebook.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> run = started(MSCS_PAGE_RULES, two_nodes())
    >>> crash = NodeCrash("N1")
    >>> print(run.then(crash, run.outcomes(crash)[0]))
      1. NodeCrash(node='N1') -> ERROR_SUCCESS
    """
    return Run(rules, state, reading or rules.reading, behaviour)


def first_violation(begun: Run, program: Program) -> tuple[Run, Violation] | None:
    """The run of a program up to its first violation; None if it breaks nothing.

    An event that cannot happen is left out, and one that cannot give its answer gives another,
    so that a program of which a part was taken still runs. The run says what happened.
    """
    run = begun
    for happened in program:
        event, outcomes = happened.event, run.outcomes(happened.event)
        if outcomes:
            choice = _choice(outcomes, happened)
            violation = next(run.violations(event, outcomes[choice]), None)
            run = run.then(event, outcomes[choice], choice)
            if violation is not None:
                return run, violation
    return None


def shortened(begun: Run, program: Program) -> tuple[Run, Violation]:
    """The run of a program that breaks a rule, of which no event can be spared to break that rule.

    A part that breaks another rule first tells of something else, so it is not taken.

    Args:
        begun: the run before its first event, of the model in question.
        program: what happened.

    Raises:
        ValueError: if the program breaks no rule.
    """
    found = first_violation(begun, program)
    if found is None:
        message = "cannot shrink a program that violates no rule"
        raise ValueError(message)
    rule = found[1].rule

    def breaks_it(part: Program) -> bool:
        first = first_violation(begun, part)
        return first is not None and first[1].rule is rule

    return first_violation(begun, minimal(found[0].program, breaks_it)) or found


def _choice(outcomes: list[Outcome], happened: Happening) -> int:
    """The outcome that comes nearest to what happened: the same one, or one with its answer."""
    if happened.choice < len(outcomes) and outcomes[happened.choice].status is happened.status:
        return happened.choice
    statuses = [one.status for one in outcomes]
    return statuses.index(happened.status) if happened.status in statuses else 0


def _order(outcome: Outcome) -> tuple[Status, str]:
    return outcome.status, canonical_text(outcome)
