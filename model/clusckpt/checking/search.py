"""Decide the verdict on one trace: by the ordinary run if it can, and else by the full search."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Final

from clusckpt.checking.options import CheckOptions
from clusckpt.core.rules import Rulebook
from clusckpt.explain.traces import LossWatcher
from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind
from clusckpt.oracle.accepted_run import exact_header, is_exact
from clusckpt.oracle.budget import (
    BASE_LINES,
    Budget,
    Progress,
    default_budget,
    is_out_of_work,
    work_budget,
)
from clusckpt.oracle.capture_delay import with_stated_delay
from clusckpt.oracle.followers import Watcher, follow_watched, follower_for
from clusckpt.oracle.ordinary import OrdinaryRun, causes
from clusckpt.oracle.ordinary.run import plain_passes
from clusckpt.oracle.resource_failures import WithImpliedFailures, assumed_failures, recounted
from clusckpt.oracle.rule_coverage import BasisWatcher
from clusckpt.oracle.saved_by_conform import judge_as_saved, rulebook_for
from clusckpt.pages.descriptions import log_assumptions
from clusckpt_spec.formats.check import AssumptionRecord
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED, Reading

MAX_SEARCHED_LINES: Final = 100
"""If a trace has no slice, only this many lines are searched for a lost setting."""

ORDINARY_SHARE: Final = 0.5
"""The budget of the ordinary run, relative to that of the full search."""


class BudgetedLines:
    """The lines of a trace. Its budget grows as they are read, so they need not be counted."""

    def __init__(
        self, lines: Iterable[TraceLine], factor: float = 1, progress: Progress | None = None
    ) -> None:
        """`factor` multiplies every budget."""
        self._lines, self._factor, self._progress = lines, factor, progress
        self._count = BASE_LINES
        self._current: tuple[Budget, float] | None = None

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines."""
        for count, line in enumerate(self._lines):
            if count > self._count:
                self._count += BASE_LINES
                if self._current:
                    self._current[0].units = default_budget(self._count, self._current[1])
            yield line

    @contextmanager
    def budget(self, share: float = 1) -> Iterator[None]:
        """Limit the work inside a `with` block."""
        factor = share * self._factor
        with work_budget(default_budget(self._count, factor), self._progress) as budget:
            self._current = budget, factor
            yield


@dataclass(slots=True)
class Watchers:
    """What is collected during the pass that gives the verdict, if there is only one."""

    header: Header
    rules: Rulebook
    basis: BasisWatcher | None = None
    losses: LossWatcher | None = None

    def renewed(self) -> Sequence[Watcher]:
        """Start again for another pass."""
        self.basis = BasisWatcher()
        if self.rules.reading != WINDOWS_OBSERVED:
            return [self.basis]
        self.losses = LossWatcher(self.header, self.rules, MAX_SEARCHED_LINES)
        return [self.basis, self.losses]


@dataclass(frozen=True, slots=True)
class Decision:
    """The verdict on a trace.

    Attributes:
        lines: the lines that it is about, with the events that their observations and times imply.
        judgement: the report under each reading.
        ordinary: the ordinary run under each deciding reading, with its report.
        assumptions: what a pass needs beyond the ordinary run. Without any it is unconditional.
    """

    lines: Iterable[TraceLine]
    judgement: Judgement
    ordinary: Mapping[str, tuple[OrdinaryRun, Report]]
    watchers: Watchers | None = None
    assumptions: tuple[AssumptionRecord, ...] = ()

    @property
    def has_passed(self) -> bool:
        """Whether some deciding reading explains the trace."""
        return self.judgement.kind in {JudgementKind.CONFORMS, JudgementKind.ALLOWED_ONLY_UNDER}

    def needed(self) -> tuple[AssumptionRecord, ...]:
        """Return the assumptions; if only another search passes the trace, the general one."""
        if self.has_passed:
            return self.assumptions
        return (causes.unnamed(self.ordinary[self.judgement.deciding_report.reading][1]),)

    @property
    def progress(self) -> tuple[int, int]:
        """A key that is greater for a decision that explains more of a trace."""
        violation = self.judgement.deciding_report.violation
        return (2, 0) if self.has_passed else (1, 0) if violation is None else (0, violation.line)


def decide(header: Header, lines: BudgetedLines, options: CheckOptions) -> Decision:
    """Return the verdict. A resource failure is assumed only if the trace needs it."""
    search, implied = _Search(header, lines, options), WithImpliedFailures(lines)
    done = search.decision(implied if options.assumes_failures(header) else lines)
    if implied.failures:
        plain = search.decision(lines)
        if plain.progress >= done.progress:
            done = plain
        else:
            failures = assumed_failures(implied, plain.judgement.deciding_report)
            # Only a resource's first failure is described, and a later one may be the assumed one.
            done = replace(done, assumptions=tuple(failures) or plain.needed())
    if not done.has_passed:
        return done
    found = (*done.assumptions, *_assumptions(done))
    return replace(done, assumptions=tuple(sorted(found, key=lambda record: record.line)))


def _assumptions(done: Decision) -> list[AssumptionRecord]:
    """Return nothing if the ordinary run explains a trace under some reading that passes it."""
    if any(report.kind is VerdictKind.CONFORMS for _, report in done.ordinary.values()):
        return []
    reports = [done.judgement.reports[name] for name in done.judgement.deciding]
    accepted = min(
        (report for report in reports if report.kind is VerdictKind.CONFORMS),
        key=lambda report: len(report.assumed) + len(report.order),
    )
    run, ordinary = done.ordinary[accepted.reading]
    return causes.assumptions(run, ordinary, accepted, [*log_assumptions(accepted)])


@dataclass(frozen=True, slots=True)
class _Search:
    header: Header
    source: BudgetedLines
    options: CheckOptions

    def decision(self, lines: Iterable[TraceLine]) -> Decision:
        """Check some form of the lines under every reading."""
        header, deciding = self.header, self.options.deciding
        reports, ordinary, watchers = {}, {}, None
        for reading in deciding:
            run = OrdinaryRun(header, lines, rulebook_for(header, reading))
            if len(deciding) == 1:
                watchers = Watchers(exact_header(header), run.rules)
            first = self._ordinary(run, watchers)
            ordinary[reading.name] = run, first
            reports[reading.name], is_watched = self._final(run, first, watchers)
            watchers = watchers if is_watched else None
        reports |= self._others(
            lines, [other for other in self.options.readings if other not in deciding]
        )
        ordered = {reading.name: reports[reading.name] for reading in self.options.readings}
        judgement = Judgement(ordered, tuple(reading.name for reading in deciding))
        return Decision(with_stated_delay(header, lines), judgement, ordinary, watchers)

    def _ordinary(self, run: OrdinaryRun, watchers: Watchers | None = None) -> Report:
        keep_going = self.options.strict
        with self.source.budget(ORDINARY_SHARE):
            report = run.report(
                keep_going=keep_going, watch=watchers.renewed if watchers else tuple
            )
            if watchers and report.kind is VerdictKind.UNDECIDED and not is_out_of_work():
                # Looking at the states applies deferred writes early, which can cost precision.
                watchers.basis = watchers.losses = None
                report = run.report(keep_going=keep_going)
        return report

    def _final(
        self, run: OrdinaryRun, ordinary: Report, watchers: Watchers | None = None
    ) -> tuple[Report, bool]:
        """Return the report under one reading, and whether the watchers saw its pass."""
        is_strict = self.options.strict
        if ordinary.kind is VerdictKind.CONFORMS or (is_strict and ordinary.violation):
            return ordinary, True
        header, lines = self.header, with_stated_delay(self.header, run.lines)
        is_watched = watchers is not None and is_exact(header)
        with self.source.budget():
            follower = follower_for(header, run.rules, keep_going=True)
            if watchers and is_watched:
                report = follow_watched(follower, lines, watchers.renewed())
            else:
                report = follower.follow_all(lines)
            if is_watched and report.kind is VerdictKind.UNDECIDED and not is_out_of_work():
                follower, is_watched = follower_for(header, run.rules, keep_going=True), False
                report = follower.follow_all(lines)
        report = self._recounted(report, lines)
        if is_strict and not report.violation:
            return ordinary, False
        if report.kind is VerdictKind.UNDECIDED and ordinary.violation:
            decisive = f"{report.decisive}; in the ordinary run, {causes.finding(ordinary)}"
            return replace(report, decisive=decisive), False
        return report, is_watched

    def _others(self, lines: Iterable[TraceLine], readings: Sequence[Reading]) -> dict[str, Report]:
        """Check the readings that do not decide. They share a pass over the lines, and a budget."""
        if not readings:
            return {}
        header = self.header
        runs = [OrdinaryRun(header, lines, rulebook_for(header, other)) for other in readings]
        with self.source.budget(ORDINARY_SHARE * len(runs)):
            reports = plain_passes(runs)
        rest = [other for other in readings if other.name not in reports]
        if self.options.strict:
            runs = [run for run in runs if run.rules.reading.name not in reports]
            return reports | {run.rules.reading.name: self._ordinary(run) for run in runs}
        lines = with_stated_delay(header, lines)
        with self.source.budget(len(rest)):
            found = judge_as_saved(header, lines, rest).reports
        return reports | {name: self._recounted(report, lines) for name, report in found.items()}

    def _recounted(self, report: Report, lines: Iterable[TraceLine]) -> Report:
        is_plain = lines is self.source or (
            isinstance(lines, WithImpliedFailures) and not lines.failures
        )
        return report if is_plain else recounted(report, lines)
