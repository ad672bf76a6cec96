"""Verdicts on a trace, and what is told of a line that no state explains."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final

from clusckpt.core.names import fold
from clusckpt.core.rules import Part
from clusckpt.files.trace_line import status_number
from clusckpt.oracle.alternative_blame import OtherRule, capture_or_restore
from clusckpt.oracle.blame import (
    NO_COPY,
    Mismatch,
    rule_of_impossible,
    rule_of_mismatch,
    rule_of_unasked,
    was_looked_at,
)
from clusckpt.oracle.candidates import Candidate
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent, MoveClusterGroup
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID


class VerdictKind(StrEnum):
    """What the oracle says of a trace under one reading."""

    CONFORMS = "conforms"
    """Some run of the model explains every line."""
    VIOLATES = "violates"
    """No run of the model explains the line; a rule is broken there."""
    UNDECIDED = "undecided"
    """Too many states remained possible to follow them all."""


@dataclass(frozen=True, slots=True)
class Violation:
    """Where a trace leaves what the rules allow.

    `got` is what the trace says, `allowed` everything the model would have accepted instead, and
    `rule` the rule that says so; `or_else` is another one, if what was seen cannot tell them apart.
    """

    line: int
    event: str
    got: str
    allowed: tuple[str, ...]
    rule: RuleID
    or_else: OtherRule | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class Assumption:
    """Events that are assumed to have happened unlogged, right before or after a line."""

    line: int
    events: tuple[AnyEvent, ...]
    before: bool


@dataclass(frozen=True, slots=True)
class Report:
    """The verdict on one trace under one reading.

    `explained` counts the lines that were explained before the first violation or the end, and
    `violations` are in the order of the trace: after each, what was seen is taken as it is, and
    the trace is followed on. `decisive` says, when it is undecided, which further observation
    would decide. `assumed` are the events that the trace lacks and that explain it.
    """

    reading: str
    kind: VerdictKind
    explained: int
    violations: tuple[Violation, ...] = ()
    decisive: str = ""
    assumed: tuple[Assumption, ...] = ()

    @property
    def violation(self) -> Violation | None:
        """The first violation."""
        return self.violations[0] if self.violations else None


MOST_ALLOWED = 8
"""More values than this are not listed; under delayed captures many remain possible."""


def status_name(number: int) -> str:
    """The name of a status with its number, or the bare number if it has no name here.

    >>> status_name(183), status_name(31)
    ('ERROR_ALREADY_EXISTS (183)', '31')
    """
    known = {status.value: status.name for status in Status}
    return f"{known[number]} ({number})" if number in known else str(number)


def impossible(line: TraceLine) -> Violation:
    """An event that cannot happen in any state that remains possible."""
    rule = rule_of_impossible(line.event)
    name = type(line.event).__name__
    return Violation(line.number, name, f"{name} happened", ("it cannot happen here",), rule)


def wrong_status(every: list[Candidate], line: TraceLine) -> Violation:
    """A call that returned what it returns in none of the outcomes."""
    allowed = {one.outcome.status for one in every if one.outcome is not None}
    rule = min(one.outcome.rule for one in every if one.outcome is not None)
    got = status_name(status_number(line.returned if line.returned is not None else 0))
    names = tuple(sorted(f"returned {_status_text(status)}" for status in allowed))
    return Violation(line.number, type(line.event).__name__, f"returned {got}", names, rule)


def _status_text(status: Status) -> str:
    if status is Status.UNSPECIFIED_FAILURE:
        return "a failing status that the documents do not name"
    return status_name(status.value)


def wrong_observation(
    before: Iterable[Candidate],
    possible: list[Candidate],
    wrong: list[list[Mismatch]],
    line: TraceLine,
    earlier: Observation | None = None,
) -> Violation:
    """Blame the candidate that comes closest, and list what every candidate would have had.

    A candidate in the observed states comes closer than one with the observed contents. `earlier`
    is what was observed before the line, and `before` what was possible then.
    """

    def rank(at: int) -> tuple[object, ...]:
        first = wrong[at][0]
        # If a registry changed, a run in which the restore happened is the better match.
        is_untouched = first.part is Part.REGISTRY and not possible[at].touches(
            first.part, first.subject
        )
        return distance(wrong[at]), is_untouched, _place(first)

    at = min(range(len(possible)), key=rank)
    mismatch = _cause(wrong[at], line)
    closest = distance(wrong[at])[0]
    near = [found for found in wrong if distance(found)[0] == closest]
    allowed = {one.allowed for found in near for one in found if one.what == mismatch.what}
    values = sorted(allowed, key=_by_number)
    shown = [f"{mismatch.what}: {text}" for text in values[:MOST_ALLOWED]]
    if len(values) > MOST_ALLOWED:
        shown.append(f"{mismatch.what}: {len(values) - MOST_ALLOWED} more possible values")
    rule, or_else = _blamed(possible[at], mismatch, line, earlier), None
    if rule is RuleID.RESTORE_BEFORE_ONLINE and mismatch.part is Part.REGISTRY and line.observed:
        rule, or_else = capture_or_restore(before, possible[at], mismatch, line.observed)
    return Violation(
        line=line.number,
        event=type(line.event).__name__,
        got=f"{mismatch.what}: {mismatch.got}",
        allowed=tuple(shown),
        rule=rule,
        or_else=or_else,
    )


def _cause(found: list[Mismatch], line: TraceLine) -> Mismatch:
    """Which of several mismatches to tell: a move saves first, and restores what was saved."""
    if isinstance(line.event, MoveClusterGroup) and found[0].part is Part.REGISTRY:
        return next((one for one in found if one.part is Part.COPY), found[0])
    return found[0]


def _blamed(
    candidate: Candidate, mismatch: Mismatch, line: TraceLine, earlier: Observation | None
) -> RuleID:
    """The rule that is broken: of the event, if it changed what it should have left alone."""
    of_event = None if candidate.outcome is None else candidate.outcome.rule
    touched = candidate.touches(mismatch.part, mismatch.subject)
    if of_event and not mismatch.rule and not touched and was_looked_at(earlier, mismatch):
        return rule_of_unasked(candidate.state, mismatch, line.event, of_event)
    if of_event in _ADDS_A_VIEW and _is_of_the_added(mismatch, line) and mismatch.got != NO_COPY:
        return of_event
    return rule_of_mismatch(candidate.provenance, mismatch, line.event)


def _is_of_the_added(mismatch: Mismatch, line: TraceLine) -> bool:
    """Whether it is in the copy of the root that a control code names, and not in another one."""
    root = getattr(line.event, "input", None)
    return mismatch.part is Part.COPY and (root is None or fold(root) == fold(mismatch.place[-1]))


_ADDS_A_VIEW: Final = (RuleID.ADD_REGISTRY_32BIT, RuleID.ADD_REGISTRY_64BIT)
"""Where these capture a wrong tree, it is that of another view."""


def nearest(possible: list[Candidate], wrong: list[list[Mismatch]]) -> list[Candidate]:
    """The candidates that come closest to what was observed, the same in every run."""
    least = min(map(distance, wrong))
    near = [(_place(found[0]), at) for at, found in enumerate(wrong) if distance(found) == least]
    return [possible[at] for _, at in sorted(near)]


def _place(mismatch: Mismatch) -> tuple[int, str, str]:
    """Which of several mismatches to tell, whatever order the candidates come in."""
    return list(Part).index(mismatch.part), mismatch.what, mismatch.allowed


def _by_number(text: str) -> list[tuple[int, str]]:
    """A key that sorts numbers in a text by what they are worth, however many digits they have.

    >>> sorted(["v = 10", "v = 'a'", "v = 9"], key=_by_number)
    ['v = 9', 'v = 10', "v = 'a'"]
    """
    parts = re.split("([0-9]+)", text)
    numbers = parts[1::2]
    worth = [number.lstrip("0") for number in numbers]
    keys = [(0, part) for part in parts]
    keys[1::2] = [(len(number), number) for number in worth]
    return keys


def distance(wrong: list[Mismatch]) -> tuple[int, int]:
    """How far a candidate is from what was observed: by states and owners, then by all."""
    return sum(one.part in (Part.STATE, Part.OWNER) for one in wrong), len(wrong)


class RuleBroken(AssertionError):
    """No reading allows what a system did; `rule` is the rule that it broke."""

    def __init__(self, broken: RuleID, text: str) -> None:
        """Carry the rule."""
        super().__init__(text)
        self.rule = broken


@dataclass(frozen=True, slots=True)
class Slice:
    """A slice, whose last line breaks a rule.

    Args:
        trace: the slice, its lines counted on from 2.
        lines: the number that each of its lines has in the whole trace.
        violation: what its last line breaks.
        trials: how many replays it took.
        is_shortest: whether nothing of it can be spared; not if as much was tried as may be.
        related: for a wide trace, every line about the roots that the violation involves.
    """

    trace: Trace
    lines: tuple[int, ...]
    violation: Violation
    trials: int
    is_shortest: bool
    related: Trace | None = None
