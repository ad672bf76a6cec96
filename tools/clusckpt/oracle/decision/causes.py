"""Say what would explain a trace that the rules allow, if the ordinary run does not.

There is always an assumption, and it gives the ordinary run's violation. Its cause is named only if
the ordinary run with just that cause explains the whole trace, within a small budget.
`advice` finds what to record.
"""

from bisect import bisect_left
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import groupby, islice, pairwise
from typing import Final

from msgspec import structs

from clusckpt.oracle.common.budget import BASE_UNITS, OutOfWork, spend, work_budget
from clusckpt.oracle.common.reasons import IN_A_LOG, Spelling
from clusckpt.oracle.common.steps import source_of
from clusckpt.oracle.decision.advice import NOTHING, Gaps
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.decision.passes import Findings, ordinary_report
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.preparation.resource_failures import is_failure
from clusckpt.oracle.verdict import Report, VerdictKind, Violation
from clusckpt_model.logs.times import capture_seconds
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import AssumptionKind, AssumptionRecord
from clusckpt_spec.formats.trace import TraceLine

MAX_LINES: Final = 2_000
"""No cause is named in a longer trace."""

MAX_CAUSES: Final = 3
_RECENT_TIMES: Final = 8

_Excuse = tuple[AssumptionRecord, Report]
"""An assumption, and the report on the ordinary run without it."""


def finding(report: Report) -> str:
    """Say why the ordinary run does not explain a trace."""
    if report.violation is None:
        return f"the ordinary run is undecided: {report.decisive}"
    violation = report.violation
    return f"line {violation.line} violates {violation.rule} (got {violation.got})"


def assumptions(trace: PreparedTrace, ordinary: Report) -> list[AssumptionRecord]:
    """Return what would explain a trace that the rules allow, but its `ordinary` run does not."""
    named = _causes_within_budget(trace, ordinary) if ordinary.violation else None
    if not named:
        return [unnamed(trace, ordinary)]
    advice = str(Gaps(trace))
    return [structs.replace(_otherwise(*found), decisive=advice) for found in named]


def unnamed(trace: PreparedTrace, ordinary: Report) -> AssumptionRecord:
    """Return the assumption for a cause that was not found."""
    violation = ordinary.violation
    advice = to_record(Gaps(trace), ordinary, IN_A_LOG) or NOTHING
    if violation is None:
        text = f"the cluster may have been slow or acted unseen; {finding(ordinary)}"
        numbers = (
            number for number, _ in groupby(line.number for line in ordinary.run or trace.lines)
        )
        *_, number = islice(numbers, ordinary.explained + 1)
        return AssumptionRecord("unusual run", number, text, advice)
    text = "the cluster was slow, or did something that the trace does not show"
    return _otherwise(AssumptionRecord("unusual run", violation.line, text, advice), ordinary)


def to_record(gaps: Gaps, ordinary: Report, spelling: Spelling) -> str:
    """Return what would rule out every other run, or "" if no observation can."""
    if (violation := ordinary.violation) and is_failure(violation):
        return f"FailClusterResource before line {violation.line}, if the resource failed itself"
    return gaps.to_record(spelling)


def suggestion(found: Findings) -> str:
    """Say what would explain the violation of a strict check, or return "" if nothing is found."""
    trace = found.trace
    ordinary = found.ordinary
    if trace.history and found.search and found.is_refuted:
        if found.search.holds_for_every_run and not found.search.needs_deadlines:
            return ""
        lenient = replace(trace, header=structs.replace(trace.header, capture_delay=None))
        if GuardSearch(lenient, is_ordinary=False).refuted_line:
            return ""
    named = _causes_within_budget(trace, ordinary)
    if not named:
        return ""
    causes = ", and ".join(record.text for record, _ in named)
    gaps = Gaps(trace).to_record(IN_A_LOG)
    return f"the trace is allowed if {causes}" + (f"; to decide, record {gaps}" if gaps else "")


def _causes_within_budget(trace: PreparedTrace, ordinary: Report) -> list[_Excuse] | None:
    first = list(islice(trace.lines, MAX_LINES + 1))
    if len(first) <= MAX_LINES:
        with suppress(OutOfWork), work_budget(BASE_UNITS // 4):
            return _assumed_causes(replace(trace, lines=first), ordinary)
    return None


def _otherwise(record: AssumptionRecord, ordinary: Report) -> AssumptionRecord:
    return structs.replace(record, text=f"{record.text}; otherwise {finding(ordinary)}")


@dataclass(frozen=True, slots=True)
class _Cause:
    """A cause of a violation: the trace with that cause assumed, and its record for the report."""

    trace: PreparedTrace
    record: AssumptionRecord


def _assumed_causes(trace: PreparedTrace, report: Report) -> list[_Excuse] | None:
    """Assume one cause for each violation in turn, and return the records of those causes.

    For example, a late capture may explain line 5, and then a slow start line 9. The result is None
    unless the trace conforms with all of them. `report` is the ordinary run's.
    """
    records = list[_Excuse]()
    while report.violation is not None and len(records) < MAX_CAUSES:
        cause = next(_CauseFinder(trace, report.violation).causes(), None)
        if cause is None:
            return None
        records.append((cause.record, report))
        trace = cause.trace
        report = _report(trace)
    if report.kind is not VerdictKind.CONFORMS:
        return None
    return records


def _report(trace: PreparedTrace) -> Report:
    spend(sum(20 for _ in trace.lines))  # A follower defers writes, which costs it nothing.
    return ordinary_report(trace)


class _CauseFinder:
    """Finds causes with which the ordinary run gets past one violation."""

    def __init__(self, trace: PreparedTrace, violation: Violation) -> None:
        self._trace = trace
        self._violation = violation
        self._lines = list(trace.lines)
        self._end = max(i for i, line in enumerate(self._lines) if line.number == violation.line)
        self._earlier = self._lines[: self._end + 1]

    def causes(self) -> Iterator[_Cause]:
        """Yield the causes that help. Those that the trace itself suggests come first."""
        yield from filter(self._helps, self._suggested())
        names = self._candidates()
        for name in names:
            yield from self._slow({name: names[name]})
        yield from filter(self._helps, [self._unseen_restart()])
        yield from self._slow(names) if len(names) > 1 else ()

    def _helps(self, cause: _Cause) -> bool:
        report = _report(cause.trace)
        if report.violation is None:
            return report.kind is VerdictKind.CONFORMS
        return all(line.number != report.violation.line for line in self._earlier)

    def _cause(self, kind: AssumptionKind, text: str, **changes: bool) -> _Cause:
        trace = replace(self._trace, exceptions=replace(self._trace.exceptions, **changes))  # type: ignore[arg-type]
        return _Cause(trace, AssumptionRecord(kind, self._violation.line, text, ""))

    def _suggested(self) -> Iterator[_Cause]:
        number = self._violation.line
        if any(isinstance(line.event, events.Hindrance) for line in self._earlier):
            yield self._cause(
                "failed restore",
                f"a restore failed by line {number}, because a key or container was open or "
                "protected",
                failed_restores=True,
            )
        if any(line.at is not None for line in self._earlier):
            yield self._cause(
                "late capture",
                f"a change was not captured in {duration(self._shown_delay())}",
                late_captures=True,
            )

    def _shown_delay(self) -> float:
        """Return a capture delay that the trace is known to need at least.

        The two longest gaps between recent lines are tried. A gap counts if the violation remains
        with a slightly shorter delay. If neither does, the result is the delay of the ordinary run.
        """
        # Whether the beats of a long log were dropped must make no difference.
        lines = (
            line for line in self._earlier if not isinstance(source_of(line).event, events.Alive)
        )
        times = [line.at for line in lines if line.at is not None][-_RECENT_TIMES:]
        bound = capture_seconds(self._trace.header)
        for gap in sorted((later - earlier for earlier, later in pairwise(times)), reverse=True)[
            :2
        ]:
            delay = gap - (self._trace.header.skew or 0)
            header = structs.replace(self._trace.header, capture_delay=max(delay * 0.999, bound))
            if (
                delay > bound
                and _report(replace(self._trace, header=header)).violation == self._violation
            ):
                return delay
        return bound

    def _unseen_restart(self) -> _Cause:
        return self._cause(
            "unlogged events",
            "an unlogged restart of a failed resource, or an unlogged move, came before line "
            f"{self._violation.line}",
            unseen_restarts=True,
        )

    def _candidates(self) -> dict[Folded, str]:
        """Return the names of the resources, first those that the violation mentions."""
        got = fold(self._violation.got)
        resources = self._trace.header.cluster.resources
        ranked = sorted(
            resources,
            key=lambda entry: (
                -max(
                    (len(root.key) for root in entry.registry_checkpoints if fold(root.key) in got),
                    default=0,
                ),
                fold(entry.name) not in got,
            ),
        )
        created = [
            line.event.resource
            for line in self._earlier
            if isinstance(line.event, events.CreateClusterResource)
        ]
        return {fold(name): name for name in (*(entry.name for entry in ranked), *created)}

    def _slow(self, names: dict[Folded, str]) -> Iterator[_Cause]:
        """Find the last line from which on some resources have to be slow."""
        requests = [
            line
            for line in reversed(self._earlier)
            if not isinstance(line.event, events.RegistryWrite | events.CaptureDelayPasses)
        ]
        if not requests or not self._helps(self._slow_from(requests[-1], names)):
            return
        index = bisect_left(
            requests,
            True,  # noqa: FBT003 - the value to find
            hi=len(requests) - 1,
            key=lambda line: self._helps(self._slow_from(line, names)),
        )
        yield self._slow_from(requests[index], names)

    def _slow_from(self, line: TraceLine, names: dict[Folded, str]) -> _Cause:
        exceptions = self._trace.exceptions
        number = line.number
        slow = dict.fromkeys(names, number) | dict(exceptions.slow)
        is_one = len(names) == 1
        subject = next(iter(names.values())) if is_one else "some resources"
        is_crash = isinstance(line.event, events.NodeCrash)
        state = (
            "had not started again" if is_crash else f"{'was' if is_one else 'were'} still pending"
        )
        record = AssumptionRecord(
            "pending",
            number,
            f"{subject} {state} after line {number} ({type(line.event).__name__})",
            "",
        )
        return _Cause(replace(self._trace, exceptions=replace(exceptions, slow=slow)), record)


def duration(seconds: float) -> str:
    """Return a time in round units.

    >>> duration(86399), duration(60), duration(0.5)
    ('24 hours', '60 seconds', '0.5 seconds')
    """
    for unit, size in (("hours", 3600), ("minutes", 60)):
        if seconds >= 2 * size:
            return f"{int(seconds / size + 0.01)} {unit}"
    return f"{seconds:g} seconds"
