"""Verdicts, reports and violations, and the functions that describe a rejected line."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

from clusckpt.files.trace_line import status_number
from clusckpt.oracle.alternative_blame import (
    CAPTURE_RULES,
    Blame,
    OtherRule,
    WrongKey,
    blame_for_key_status,
    is_unrestored,
    restore_behind_copy,
)
from clusckpt.oracle.blame import (
    NO_COPY,
    Mismatch,
    changes_at,
    is_online_trigger,
    rule_of_impossible_event,
    rule_of_mismatch,
    rule_of_removal,
    rule_of_side_effect,
    rule_that_applies,
    was_observed,
)
from clusckpt.oracle.candidates import Candidate
from clusckpt.oracle.histories.steps import Run, Step, reordered_runs
from clusckpt.oracle.key_differences import comparable
from clusckpt_model.names import fold
from clusckpt_model.rules import Part
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent, KeyEvent, MoveClusterGroup, Stopped
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID


class VerdictKind(StrEnum):
    """The verdict on a trace under one reading."""

    CONFORMS = "conforms"
    """Some run of the model explains every line."""
    VIOLATES = "violates"
    """Some line is explained by no run of the model, so it violates a rule."""
    UNDECIDED = "undecided"
    """There were too many possible states to track."""


@dataclass(frozen=True, slots=True)
class Violation:
    """A trace line that the rules do not allow.

    `got` is what the trace recorded, `allowed` lists what the model would have accepted, and `rule`
    is the violated rule. `or_else` is a second rule, if the observations cannot distinguish the
    two. `mismatch` is the observation that `got` describes, if it is about one.
    `is_about_status` is true if `got` is the status that the call returned. `has_unlisted` is true
    if there were too many states to list everything that is allowed.
    """

    line: int
    event: str
    got: str
    allowed: tuple[str, ...]
    rule: RuleID
    or_else: OtherRule | None = field(default=None, compare=False)
    mismatch: Mismatch | None = field(default=None, compare=False, repr=False)
    is_about_status: bool = field(default=False, compare=False, repr=False)
    has_unlisted: bool = field(default=False, compare=False, repr=False)

    @property
    def comparison(self) -> str:
        """What was observed and what is allowed, in one line."""
        return f"got {self.got}; allowed {' or '.join(self.allowed)}"

    def is_reproduced_by(self, other: "Violation | None") -> bool:
        """Return whether a violation in a shorter trace is this one.

        A shorter trace has fewer states, so it may list all of what this one lists only in part.
        """
        if other is None or not self.has_unlisted:
            return other == self
        return replace(other, allowed=self.allowed) == self and other.allowed[0] in self.allowed


@dataclass(frozen=True, slots=True)
class Assumption:
    """Unlogged events that are assumed to have happened right before or after a line."""

    line: int
    events: tuple[AnyEvent, ...]
    before: bool


@dataclass(frozen=True, slots=True)
class Report:
    """The result of checking one trace under one reading.

    `explained` counts the lines accepted before the first violation or the end. `violations` are in
    trace order; after each, the oracle accepts the observation as a fact and continues. For an
    undecided verdict, `decisive` describes the further observation that would decide it. `assumed`
    lists the unlogged events that were needed to explain the trace. `order` has the line numbers,
    in the accepted order, of each stretch in which that is not the file order. For a history,
    `run` has the steps in that order, of which the first `accepted` precede any violation.
    """

    reading: str
    kind: VerdictKind
    explained: int
    violations: tuple[Violation, ...] = ()
    decisive: str = ""
    assumed: tuple[Assumption, ...] = ()
    order: tuple[tuple[int, ...], ...] = ()
    run: Run | None = field(default=None, compare=False, repr=False)
    accepted: int = field(default=0, compare=False, repr=False)

    def of_run(self, steps: Sequence[TraceLine]) -> "Report":
        """Restate a report on the steps of a history in terms of the lines that they come from."""
        numbers = [step.number for step in steps]
        explained = {*numbers[: self.explained]}.difference(numbers[self.explained :])
        calls = {
            step.number: type(step.source.event).__name__
            for step in (reversed(steps) if self.violations else ())
            if isinstance(step, Step) and step.source
        }
        return replace(
            self,
            explained=len(explained),
            violations=tuple(
                replace(found, event=calls.get(found.line, found.event))
                for found in self.violations
            ),
            # A line takes its place with its last step: the death before a start can be long ago.
            order=tuple(reordered_runs([*dict.fromkeys(reversed(numbers))][::-1])),
            run=Run(steps),
            accepted=self.explained,
        )

    @property
    def violation(self) -> Violation | None:
        """The first violation."""
        return self.violations[0] if self.violations else None

    @property
    def violating_step(self) -> Step | None:
        """In a history, the step with the first violation."""
        steps = self.run[self.accepted : self.accepted + 1] if self.run and self.violations else ()
        return next((step for step in steps if isinstance(step, Step)), None)


MAX_ALLOWED_VALUES = 8
"""The most allowed values that a violation lists. Delayed captures can allow many."""


def status_name(number: int) -> str:
    """Return a status as its name and number, or only the number if the name is unknown.

    >>> status_name(183), status_name(31)
    ('ERROR_ALREADY_EXISTS (183)', '31')
    """
    known = {status.value: status.name for status in Status}
    return f"{known[number]} ({number})" if number in known else str(number)


def impossible_event(line: TraceLine) -> Violation:
    """Return the violation for an event that cannot happen in any possible state."""
    rule = rule_of_impossible_event(line.event)
    name = type(line.event).__name__
    return Violation(line.number, name, f"{name} happened", ("it cannot happen here",), rule)


def simultaneous_runs(step: Step) -> Violation:
    """Return the violation for a start or a stop while something runs that must have ended."""
    if step.source and isinstance(step.source.event, Stopped):
        order = "dependents stop first; log Stopped when the request to stop arrives"
        return Violation(step.number, "Stopped", step.overlap, (order,), RuleID.OFFLINE_STATES)
    allowed = "one node at a time; if the old run had ended, log its Stopped or Died, or raise skew"
    return Violation(step.number, "Started", step.overlap, (allowed,), RuleID.MOVE_GROUP)


def wrong_status(candidates: list[Candidate], line: TraceLine) -> Violation:
    """Return the violation for a call whose status differs from that of every outcome."""
    allowed = {
        candidate.outcome.status for candidate in candidates if candidate.outcome is not None
    }
    rule = min(candidate.outcome.rule for candidate in candidates if candidate.outcome is not None)
    or_else = None
    if isinstance(line.event, KeyEvent):
        rule, or_else = blame_for_key_status(candidates, line.event)
    got = status_name(status_number(line.returned if line.returned is not None else 0))
    names = tuple(sorted(f"returned {_status_text(status)}" for status in allowed))
    event = type(line.event).__name__
    return Violation(
        line.number, event, f"returned {got}", names, rule, or_else, is_about_status=True
    )


def _status_text(status: Status) -> str:
    if status is Status.UNSPECIFIED_FAILURE:
        return "a failing status that the documents do not name"
    return status_name(status.value)


def wrong_observation(
    before: Iterable[Candidate],
    possible: list[Candidate],
    mismatches: list[list[Mismatch]],
    line: TraceLine,
    earlier: Observation | None = None,
) -> Violation:
    """Return the violation for an observation that matches no candidate.

    The nearest candidate determines the rule to blame, and the allowed values come from all that
    are as near in resource states and owners. Matching those counts for more than matching
    contents. `before` and `earlier` are the candidates and the observation before the line.
    """

    def rank(index: int) -> tuple[object, ...]:
        first = mismatches[index][0]
        # If a registry changed, a run in which the restore happened is the better match.
        is_untouched = first.part is Part.REGISTRY and not possible[index].touches(
            first.part, first.subject
        )
        remote = remoteness(possible[index], mismatches[index])
        # So is one in which the restore came before a write, and did not overwrite it.
        changes = changes_at(possible[index].provenance, first.part, first.subject, first.where)
        is_late = changes[-2:] == [RuleID.OFFLINE_OVERWRITTEN, RuleID.RESTORE_BEFORE_ONLINE]
        return remote, is_late, is_untouched, _mismatch_sort_key(first)

    index = min(range(len(possible)), key=rank)
    mismatch = _primary_mismatch(mismatches[index], line)
    closest = distance(mismatches[index])[0]
    near = [differences for differences in mismatches if distance(differences)[0] == closest]
    mismatch, allowed = comparable(
        mismatch,
        [other for differences in near for other in differences if other.what == mismatch.what],
    )
    values = sorted(allowed, key=_natural_sort_key)
    shown = [f"{mismatch.what}: {text}" for text in values[:MAX_ALLOWED_VALUES]]
    if len(values) > MAX_ALLOWED_VALUES:
        shown.append(f"{mismatch.what}: {len(values) - MAX_ALLOWED_VALUES} more possible values")
    before = list(before)
    rule, or_else = _blame(before, possible[index], mismatch, line, earlier)
    if mismatch.part is Part.COPY and rule in CAPTURE_RULES:
        or_else = restore_behind_copy(before, possible[index], [mismatch, *mismatches[index]], line)
    return Violation(
        line=line.number,
        event=type(line.event).__name__,
        got=f"{mismatch.what}: {mismatch.got}",
        allowed=tuple(shown),
        rule=rule,
        or_else=or_else,
        mismatch=mismatch,
    )


def _primary_mismatch(mismatches: list[Mismatch], line: TraceLine) -> Mismatch:
    """Choose the mismatch to report. A move captures before it restores, so its copy is first."""
    if isinstance(line.event, MoveClusterGroup) and mismatches[0].part is Part.REGISTRY:
        return next(
            (mismatch for mismatch in mismatches if mismatch.part is Part.COPY), mismatches[0]
        )
    return mismatches[0]


_START_RULES: Final = (RuleID.ONLINE_STATES, RuleID.MOVE_GROUP, RuleID.FAILOVER)


def _blame(
    before: Iterable[Candidate],
    candidate: Candidate,
    mismatch: Mismatch,
    line: TraceLine,
    earlier: Observation | None,
) -> Blame:
    """Return the violated rule: the event's own, if it changed something that it should not."""
    event_rule = None if candidate.outcome is None else candidate.outcome.rule
    was_right = was_observed(earlier, mismatch)
    rule = mismatch.rule
    if (
        event_rule
        and was_right
        and not (rule or candidate.touches(mismatch.part, mismatch.subject))
    ):
        rule = rule_of_side_effect(candidate.state, mismatch, line.event, event_rule)
    elif (
        event_rule in _VIEW_SPECIFIC_ADDS
        and _is_in_added_copy(mismatch, line)
        and mismatch.got != NO_COPY
    ):
        rule = event_rule
    if rule is None and mismatch.part is Part.REGISTRY:
        is_start = event_rule in _START_RULES or is_online_trigger(line.event)
        if is_start and (removal := rule_of_removal(candidate.provenance, mismatch)):
            return removal, None
        return WrongKey(before, candidate, mismatch, line).blame(was_right=was_right)
    rule = rule or rule_of_mismatch(candidate.provenance, mismatch, line.event)
    return rule_that_applies(rule, candidate, mismatch, line.event), None


def _is_in_added_copy(mismatch: Mismatch, line: TraceLine) -> bool:
    """Return whether a mismatch is in the stored copy of the root that a control code names."""
    root = getattr(line.event, "input", None)
    return mismatch.part is Part.COPY and (root is None or fold(root) == fold(mismatch.place[-1]))


_VIEW_SPECIFIC_ADDS: Final = (RuleID.ADD_REGISTRY_32BIT, RuleID.ADD_REGISTRY_64BIT)
"""If one of these adds captures a wrong tree, it has read the wrong registry view."""


def nearest_candidates(
    possible: list[Candidate], mismatches: list[list[Mismatch]]
) -> list[Candidate]:
    """Return the candidates that are nearest to the observation, in a deterministic order."""
    least = min(map(distance, mismatches))
    near = [
        (_mismatch_sort_key(differences[0]), index)
        for index, differences in enumerate(mismatches)
        if distance(differences) == least
    ]
    return [possible[index] for _, index in sorted(near)]


def _mismatch_sort_key(mismatch: Mismatch) -> tuple[int, str, str]:
    """Return a sort key that makes the reported mismatch independent of the candidates' order."""
    return list(Part).index(mismatch.part), mismatch.what, mismatch.allowed


def _natural_sort_key(text: str) -> list[tuple[int, str]]:
    """Return a sort key that orders the numbers in a text by value, however long they are.

    >>> sorted(["v = 10", "v = 'a'", "v = 9"], key=_natural_sort_key)
    ['v = 9', 'v = 10', "v = 'a'"]
    """
    parts = re.split("([0-9]+)", text)
    numbers = parts[1::2]
    stripped = [number.lstrip("0") for number in numbers]
    keys = [(0, part) for part in parts]
    keys[1::2] = [(len(number), number) for number in stripped]
    return keys


def distance(mismatches: list[Mismatch]) -> tuple[int, int]:
    """Count a candidate's mismatches: first those in resource states and owners, then all."""
    return sum(mismatch.part in (Part.STATE, Part.OWNER) for mismatch in mismatches), len(
        mismatches
    )


def remoteness(candidate: Candidate, mismatches: list[Mismatch]) -> tuple[int, int, int]:
    """Like `distance`, but a candidate that has finished its restores is nearer in any case.

    Compared with one that has not, the values that a restore brought would look wrong.
    """
    states, total = distance(mismatches)
    return states, sum(is_unrestored(candidate.state, wrong) for wrong in mismatches), total


class RuleBroken(AssertionError):
    """No reading allows what the system under test did. `rule` is the violated rule."""

    def __init__(self, broken: RuleID, text: str) -> None:
        """Store the violated rule and the message."""
        super().__init__(text)
        self.rule = broken


@dataclass(frozen=True, slots=True)
class Slice:
    """A minimized trace whose last line violates a rule.

    Args:
        trace: the minimized trace, with its lines renumbered from 2.
        lines: the number of each of those lines in the original trace.
        violation: the violation at the last line.
        trials: the number of replays that minimization used.
        is_shortest: whether nothing more can be removed; false if the budget ran out.
        steps: for a history, the step that each line of the slice is.
    """

    trace: Trace
    lines: tuple[int, ...]
    violation: Violation
    trials: int
    is_shortest: bool
    steps: tuple[TraceLine, ...] = ()
