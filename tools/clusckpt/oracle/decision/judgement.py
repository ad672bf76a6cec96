"""Check a trace under several readings in one pass, and combine their verdicts."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

from clusckpt.oracle.blame.causes import with_causes
from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.policy import rulebook_for
from clusckpt.oracle.common.reasons import Reason
from clusckpt.oracle.decision.passes import full_report
from clusckpt.oracle.following.factory import follower_for, follower_for_any_rules
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import KB174070, MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED, Reading

WINDOWS_READINGS: Final = (MSCS_PAGE, KB174070, MS_CMRP, WINDOWS_OBSERVED)
"""The readings that describe Windows. A trace of a Windows cluster should satisfy one of them."""


PRODUCT_READINGS: Final = (MSCS_PAGE, KB174070, WINDOWS_OBSERVED)
"""One of these must explain all traces of a product. [MS-CMRP] is omitted: it allows data loss."""


class JudgementKind(StrEnum):
    """The combined verdict of the deciding readings."""

    CONFORMS = "conforms"
    """Every deciding reading explains the trace."""
    ALLOWED_ONLY_UNDER = "allowed only under readings"
    """Some deciding readings explain the trace. The others reject it or are undecided."""
    VIOLATES = "violates"
    """No deciding reading explains the trace."""
    UNSPECIFIED = "unspecified"
    """No deciding reading explains the trace, but one would with another, open choice."""
    UNDECIDED = "undecided"
    """No deciding reading is known to explain the trace, and at least one is undecided."""


@dataclass(frozen=True, slots=True)
class OpenChoice:
    """A choice that the documents leave open and that makes a reading explain a trace."""

    reading: str
    ambiguity: AmbiguityID
    choice: str


@dataclass(frozen=True, slots=True)
class Judgement:
    """The reports on one trace, by reading name, and their combined verdict.

    `deciding` names the readings that determine the verdict. If none of them explains the trace,
    `open_choices` lists the choices with which one would, and `all_tried` is whether every
    combination was tried. `undoubted` is the judgement that `doubted` has made undecided.
    """

    reports: Mapping[str, Report]
    deciding: tuple[str, ...]
    open_choices: tuple[OpenChoice, ...] = ()
    all_tried: bool = True
    undoubted: Judgement | None = field(default=None, compare=False, repr=False)

    def doubted(self, reason: Reason) -> Judgement:
        """Return this judgement as undecided. Its violations are kept, as possible ones."""
        kind = VerdictKind.CONFORMS if self.has_passed else self.deciding_report.kind
        reports = {
            name: replace(report, kind=VerdictKind.UNDECIDED, reason=reason)
            if report.kind is kind
            else report
            for name, report in self.reports.items()
        }
        return replace(self, reports=reports, open_choices=(), undoubted=self)

    def withheld(self, reason: Reason) -> Judgement:
        """Return this judgement as undecided. A report keeps its violation only as a detail."""
        reports = dict(self.doubted(reason).reports)
        for name, report in reports.items():
            if report.reason and (wrong := report.violation):
                detail = f"otherwise line {wrong.line} violates {wrong.rule} ({wrong.comparison})"
                reports[name] = report.undecided(reason.with_detail(detail))
        return Judgement(reports, self.deciding)

    @property
    def by_the_rules(self) -> Judgement:
        """Whether the rules allow the trace, however little it shows."""
        return self.undoubted or self

    @property
    def consistent(self) -> tuple[str, ...]:
        """The names of the readings that explain every line."""
        reports = self.reports.items()
        return tuple(name for name, report in reports if report.kind is VerdictKind.CONFORMS)

    @property
    def undecided(self) -> tuple[str, ...]:
        """The names of the readings whose verdict is undecided."""
        reports = self.reports.items()
        return tuple(name for name, report in reports if report.kind is VerdictKind.UNDECIDED)

    @property
    def kind(self) -> JudgementKind:
        """The combined verdict."""
        kinds = {self.reports[name].kind for name in self.deciding}
        if kinds == {VerdictKind.CONFORMS}:
            return JudgementKind.CONFORMS
        if VerdictKind.CONFORMS in kinds:
            return JudgementKind.ALLOWED_ONLY_UNDER
        if VerdictKind.UNDECIDED in kinds:
            return JudgementKind.UNDECIDED
        return JudgementKind.UNSPECIFIED if self.open_choices else JudgementKind.VIOLATES

    @property
    def has_passed(self) -> bool:
        """Whether some deciding reading explains the trace."""
        return any(self.reports[name].passed for name in self.deciding)

    @property
    def deciding_report(self) -> Report:
        """The deciding report that explains the most lines; undecided reports take precedence."""
        reports = [self.reports[name] for name in self.deciding]
        undecided = [report for report in reports if report.kind is VerdictKind.UNDECIDED]
        return max(undecided or reports, key=lambda report: report.explained)


def judge(
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    deciding: Sequence[Reading] = WINDOWS_READINGS,
    *,
    keep_going: bool = True,
) -> Judgement:
    """Check a trace under several readings at once.

    Args:
        header: the cluster at the start.
        lines: the events with their statuses and observations; each is read once.
        readings: the readings to check the trace under.
        deciding: the readings that determine the combined verdict.
        keep_going: whether to continue after the first violation.
    """
    trace = prepare(header, lines, WINDOWS_OBSERVED_RULES)
    return judge_prepared(trace, readings, deciding, keep_going=keep_going)


def judge_prepared(
    trace: PreparedTrace,
    readings: Sequence[Reading],
    deciding: Sequence[Reading] = WINDOWS_READINGS,
    *,
    keep_going: bool = False,
) -> Judgement:
    """Like `judge`, for a trace that has been prepared."""
    traces = [trace.under(rulebook_for(trace.header, reading)) for reading in readings]
    found = reports_by_reading(traces, keep_going=keep_going)
    by_name = {trace.rules.reading.name: trace for trace in traces}
    reports = {name: with_causes(by_name[name], report) for name, report in found.items()}
    return Judgement(
        reports, tuple(reading.name for reading in deciding if reading.name in reports)
    )


def reports_by_reading(
    traces: Sequence[PreparedTrace], *, keep_going: bool = False
) -> dict[str, Report]:
    """Return the report on one trace under each of some readings. The lines are read once."""
    if len(traces) <= 1 or _needs_whole_trace(traces[0]):
        return {trace.rules.reading.name: _report(trace, keep_going=keep_going) for trace in traces}
    followers = {
        trace.rules.reading.name: follower_for(trace.header, trace.rules, keep_going=keep_going)
        for trace in traces
    }
    for line in traces[0].lines:
        for follower in followers.values():
            follower.follow(line)
        if all(follower.has_ended for follower in followers.values()):
            break
    return {name: report_of(follower.result()) for name, follower in followers.items()}


def replay(header: Header, lines: Iterable[TraceLine], rules: Rulebook) -> Report:
    """Check a trace until its end, its first violation, or a limit that leaves it undecided."""
    trace = prepare(header, lines, rules)
    return with_causes(trace, _report(trace))


def _needs_whole_trace(trace: PreparedTrace) -> bool:
    header = trace.header
    return bool(trace.history or header.missing) or header.capture_delay is not None


def _report(trace: PreparedTrace, *, keep_going: bool = False) -> Report:
    """Like `full_report`, but if it can, it reads the lines once, and counts every one."""
    if _needs_whole_trace(trace):
        return full_report(trace, keep_going=keep_going)
    follower = follower_for_any_rules(trace.header, trace.rules, keep_going=keep_going)
    return report_of(follower.follow_all(trace.lines))
