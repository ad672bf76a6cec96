"""Detect traces that a reading rejects but that the sources do not rule out.

A reading makes one choice wherever the sources disagree or are silent. `OPEN_CHOICES` lists the
other choices that no source forbids. If some of them explain a rejected trace, the verdict is
`unspecified`, and `conform` takes them as the implementation's own. A reading that the user
names is applied as it is.

A choice counts only after the situation that it is about. For example, A30 excuses nothing in a
program that moves no offline resource. The choices that restore early (A30, A31) permit such a
restore for each key or container, and never require it. A31 never writes to a node on which a
resource with an overlapping root is online.
"""

from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from functools import partial
from types import UnionType
from typing import Final

from clusckpt.oracle.common.budget import is_out_of_work
from clusckpt.oracle.common.policy import rulebook_for, system_header, varied, with_choice
from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.decision.judgement import Judgement, JudgementKind, OpenChoice
from clusckpt.oracle.decision.passes import ordinary_report, take_passes
from clusckpt.oracle.decision.situations import relevant_ambiguities
from clusckpt.oracle.preparation.prepared_trace import Exceptions, PreparedTrace, prepare
from clusckpt.oracle.verdict import Report, RuleBroken, VerdictKind
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Part, Rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

_CODE = ClusterResourceControl
_BACKUP = events.BackupClusterDatabase | events.RestoreClusterDatabase
_FAILURE = events.FailClusterResource | events.NodeCrash
_OWNER_CHANGE = (
    _FAILURE
    | events.MoveClusterGroup
    | events.NodeJoin
    | events.FailoverClusterGroup
    | events.FailbackClusterGroup
)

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
    (AmbiguityID.A37, "all-may-be-waived", _CODE),
    (AmbiguityID.A41, "listed-without-copy", _CODE),
    (AmbiguityID.A43, "before-2008", _CODE),
    (AmbiguityID.A25, "fatal", events.Hindrance),
    (AmbiguityID.A25, "logged-and-survived", events.Hindrance),
    (AmbiguityID.A26, "all-or-nothing", events.Hindrance | events.LoseStoredCopy),
    (AmbiguityID.A28, "good-copy-kept", events.Hindrance),
    (AmbiguityID.A27, "fatal", events.OnlineClusterResource),
    (AmbiguityID.A30, "at-move", _OWNER_CHANGE),
    (AmbiguityID.A31, "eager", events.Event),
    (AmbiguityID.A35, "all-cpt", _BACKUP),
    (AmbiguityID.A35, "all-cpr", _BACKUP),
    (AmbiguityID.A39, "monitored", events.CryptGenKey),
    (AmbiguityID.A42, "two-steps", events.DeleteClusterResource),
    (AmbiguityID.A43, "since-2008", _BACKUP),
)
"""Choices that no source rules out, each with the event types without which it cannot show."""

MAX_TRIALS: Final = 512
"""The most combinations of choices that are tried on one violation."""


class Unspecified(RuleBroken):
    """The reading does not allow what the system under test did, but no source rules it out."""


class ChoicesUntried(RuleBroken):
    """The reading does not allow what the system did, and not every open choice was tried."""


def failure_of(judgement: Judgement, broken: RuleID, text: str) -> RuleBroken:
    """Return the exception that fails a test, given the description of the violation."""
    if judgement.kind is JudgementKind.UNDECIDED:
        note = "undecided whether an open choice explains it: that search reached its limit"
        return ChoicesUntried(broken, f"{text}\n   note     {note}")
    if judgement.kind is not JudgementKind.UNSPECIFIED:
        return RuleBroken(broken, text)
    choices = (
        f"  {found.ambiguity}  {AMBIGUITIES[found.ambiguity].question} Allowed by: {found.choice}"
        for found in judgement.open_choices
    )
    head = "unspecified: the sources do not rule it out"
    return Unspecified(broken, "\n".join((head, *choices, "Without that choice:", text)))


def with_open_choices(
    judgement: Judgement,
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    fixed: Container[str] = (),
) -> Judgement:
    """Downgrade a violation to unspecified if open choices explain the trace.

    If the search for them is cut short, the verdict becomes undecided.

    Args:
        judgement: the result of `judge` for the trace.
        header: the cluster at the start.
        lines: the same lines again.
        readings: the deciding readings. The one that explains the most lines is varied first.
        fixed: ambiguities not to vary.
    """
    if judgement.kind is not JudgementKind.VIOLATES:
        return judgement
    lines = tuple(lines) if isinstance(lines, Iterator) else lines
    return try_open_choices(
        judgement, prepare(header, lines, WINDOWS_OBSERVED_RULES), readings, fixed
    )


def try_open_choices(
    judgement: Judgement, trace: PreparedTrace, readings: Sequence[Reading], fixed: Container[str]
) -> Judgement:
    """Like `with_open_choices`, for a trace that has been prepared."""
    if judgement.kind is not JudgementKind.VIOLATES:
        return judgement
    reports = dict(judgement.reports)
    all_tried = True
    rejecting = [reading for reading in readings if reading.name in reports]
    for reading in sorted(rejecting, key=lambda reading: -reports[reading.name].explained):
        rules = rulebook_for(trace.header, reading)
        report = reports[reading.name]
        search = ChoiceSearch(rules, partial(_test, trace, report), fixed)
        solutions = [*search.solutions(rules, conflict_of(trace.under(rules), report))]
        if solutions:
            needed = (*differences(other, rules) for other in solutions)
            found = tuple(OpenChoice(reading.name, *pair) for pair in dict.fromkeys(needed))
            return replace(judgement, open_choices=found, all_tried=search.is_complete)
        if not search.is_complete:
            reports[reading.name] = undecided_by_choices(report)
            all_tried = False
    return replace(judgement, reports=reports, all_tried=all_tried)


def undecided_by_choices(report: Report) -> Report:
    """Restate a violation for which not every open choice could be tried."""
    wrong = report.violations[0]
    problem = (
        f"line {wrong.line} violates {wrong.rule} ({wrong.comparison}), unless a choice that no "
        "source forbids explains it. The search for one reached a limit"
    )
    remedy = Remedy.everywhere("name a reading to skip it")
    return report.undecided(Reason(ReasonCode.TOO_MANY_CHOICES, problem, remedy))


@dataclass(frozen=True, slots=True)
class Conflict:
    """Choices that together make a line a violation, and how many lines came before it."""

    choices: Mapping[AmbiguityID, str]
    explained: int

    def blaming(self, changes: Sequence[tuple[AmbiguityID, str]]) -> Conflict:
        """Add some choices, unless the conflict already has one of them."""
        has_one = any(name in self.choices for name, _ in changes)
        return self if has_one else Conflict({**self.choices, **dict(changes)}, self.explained)

    def excludes(self, rules: Rulebook) -> bool:
        """Return whether a rulebook makes all these choices."""
        return all(rules.reading[name] == choice for name, choice in self.choices.items())


def conflict_of(trace: PreparedTrace, report: Report) -> Conflict:
    """Return the choices of a rulebook on which its violation may depend."""
    names = relevant_ambiguities(trace, report)
    return Conflict({name: trace.rules.reading[name] for name in names}, report.explained)


def differences(rules: Rulebook, other: Rulebook) -> list[tuple[AmbiguityID, str]]:
    """Return the choices of a rulebook that another one does not make."""
    return [pair for pair in rules.reading.choices.items() if other.reading[pair[0]] != pair[1]]


@dataclass
class ChoiceSearch:
    """A best-first search for a combination of open choices.

    A solution must differ from a rejected combination in one of the choices of its `Conflict`, so
    only those are varied. The combination that explains the most lines is varied first, and one
    that repeats a known conflict needs no test.

    Attributes:
        base: the reading's own choices, to which the search can return.
        test: returns why a rulebook is rejected, or else whether it conforms or is undecided.
        fixed: the ambiguities not to vary.
        is_complete: false if a solution may have been missed.
    """

    base: Rulebook
    test: Callable[[Rulebook], Conflict | VerdictKind]
    fixed: Container[str] = ()
    is_complete: bool = True

    def solutions(self, start: Rulebook, conflict: Conflict) -> Iterator[Rulebook]:
        """Yield the first solution, and those that differ from it only in its last choice."""
        rejected = [(start, conflict)]
        seen = {start.reading}
        is_solved = False
        known = [conflict]
        while rejected and not is_solved:
            rejected.sort(key=lambda pair: -pair[1].explained)
            for other in self._neighbours(*rejected.pop(0)):
                if other.reading in seen:
                    continue
                if len(seen) > MAX_TRIALS:
                    self.is_complete = False
                    return
                seen.add(other.reading)
                result = next((c for c in known if c.excludes(other)), None) or self.test(other)
                if isinstance(result, Conflict):
                    # A change that spoils an earlier line is tried again after each other change.
                    if result.explained >= conflict.explained:
                        rejected.append((other, result))
                    known.append(result.blaming(differences(other, start)))
                elif result is VerdictKind.CONFORMS:
                    is_solved = True
                    yield other
                else:
                    self.is_complete = False

    def _neighbours(self, rules: Rulebook, conflict: Conflict) -> Iterator[Rulebook]:
        base_choices = differences(self.base, rules)
        for name, choice in (*base_choices, *(entry[:2] for entry in OPEN_CHOICES)):
            if name not in self.fixed and conflict.choices.get(name, choice) != choice:
                yield varied(self.base, with_choice(rules.reading, name, choice))


def _test(given: PreparedTrace, first: Report, rules: Rulebook) -> Conflict | VerdictKind:
    trace = given.under(rules)
    line = first.violations[0].line
    step = first.violating_step
    if trace.history and step and not trace.header.missing:
        search = GuardSearch(trace, is_ordinary=False)
        if step.broken or search.refuted_line == line:
            return conflict_of(trace, first)
    if is_out_of_work():
        return VerdictKind.UNDECIDED
    report = trial(trace, line)
    return conflict_of(trace, report) if report.violation else report.kind


def trial(trace: PreparedTrace, line: int) -> Report:
    """Check a trace, which its reading rejects at a line, under a variant of that reading.

    If the variant's ordinary run rejects a registry tree at that line too, the cluster must not
    also be slow, because a choice and a slow cluster together can excuse a lost write. What is left
    then is a recovery from a logged failure that the trace does not show.
    """
    trace = replace(trace, exceptions=Exceptions(failed_restores=True))
    ordinary = ordinary_report(trace)
    violation = ordinary.violation
    if ordinary.kind is VerdictKind.CONFORMS:
        return ordinary
    mismatch = violation.mismatch if violation and violation.line == line else None
    if mismatch and mismatch.part is Part.REGISTRY:
        if not any(isinstance(step.event, _FAILURE) for step in trace.lines):
            return ordinary
        trace = replace(trace, header=system_header(trace.header))
    return take_passes(trace, lambda _: nullcontext()).report


def count_checkpoints(header: Header, lines: Iterable[TraceLine] = ()) -> int:
    """Count the checkpoints at the start of a trace, and those that its control codes name."""
    named = {
        (line.event.resource, line.event.input)
        for line in lines
        if isinstance(line.event, ClusterResourceControl)
    }
    return len(named) + sum(
        len(resource.registry_checkpoints) + len(resource.crypto_checkpoints)
        for resource in header.cluster.resources
    )
