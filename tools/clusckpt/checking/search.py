"""Decide the verdict on one trace: by the ordinary run if it can, and else by the full search."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from typing import Final, cast, get_args

from msgspec import structs

from clusckpt.checking.options import CheckOptions
from clusckpt.files.trace_line import is_extended
from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind, with_open_choices
from clusckpt.oracle.budget import (
    BASE_LINES,
    Budget,
    Progress,
    default_budget,
    work_budget,
)
from clusckpt.oracle.capture_delay import with_stated_delay
from clusckpt.oracle.histories.expansion import History, history_of
from clusckpt.oracle.ordinary import OrdinaryRun, causes
from clusckpt.oracle.passes import ORDINARY_SHARE, PASSES, Findings, shared_quick_pass, take_passes
from clusckpt.oracle.resource_failures import WithImpliedFailures, assumed_failures, recounted
from clusckpt.oracle.saved_by_conform import judge_as_saved, rulebook_for
from clusckpt.pages.descriptions import log_assumptions
from clusckpt_spec.formats.check import AssumptionRecord
from clusckpt_spec.formats.trace import Header, OwnChoice, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED, Reading

OPEN_CHOICES_SHARE: Final = 1
"""The budget for trying the open choices on a violation, relative to that of the full pass."""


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

    @property
    def is_extended(self) -> bool:
        """Whether the lines use the notations of a history. If they do, they are in memory."""
        return isinstance(self._lines, Sequence) and any(map(is_extended, self._lines))

    @contextmanager
    def budget(self, share: float = 1) -> Iterator[None]:
        """Limit the work inside a `with` block."""
        factor = share * self._factor
        with work_budget(default_budget(self._count, factor), self._progress) as budget:
            self._current = budget, factor
            yield


@dataclass(frozen=True, slots=True)
class Decision:
    """The verdict on a trace.

    Attributes:
        lines: the lines that it is about, with the events that their observations and times imply.
        judgement: the report under each reading.
        findings: what the passes found under each deciding reading.
        assumptions: what a pass needs beyond the ordinary run. Without any it is unconditional.
    """

    lines: Iterable[TraceLine]
    judgement: Judgement
    findings: Mapping[str, Findings]
    assumptions: tuple[AssumptionRecord, ...] = ()

    @property
    def has_passed(self) -> bool:
        """Whether some deciding reading explains the trace."""
        return self.judgement.kind in {JudgementKind.CONFORMS, JudgementKind.ALLOWED_ONLY_UNDER}

    @property
    def deciding(self) -> Findings:
        """The findings under the reading of the deciding report."""
        return self.findings[self.judgement.deciding_report.reading]

    def needed(self) -> tuple[AssumptionRecord, ...]:
        """Return the assumptions; if only another search passes the trace, the general one."""
        if self.has_passed:
            return self.assumptions
        return (causes.unnamed(self.deciding.run, self.deciding.ordinary),)

    @property
    def progress(self) -> tuple[int, int]:
        """A key that is greater for a decision that explains more of a trace."""
        report = self.judgement.deciding_report
        violation = report.violation
        return (2, 0) if self.has_passed else (1, 0) if violation is None else (0, report.explained)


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
        return search.with_open_choices(done) if options.tries_open_choices(header) else done
    found = (*done.assumptions, *_assumptions(done))
    return replace(done, assumptions=tuple(sorted(found, key=lambda record: record.line)))


def with_missed_choices(
    header: Header, lines: BudgetedLines, done: Decision, options: CheckOptions
) -> Header:
    """Add the choices that explain a trace to an incomplete list in its header."""
    saved = header.conform
    if done.has_passed or options.reading or not saved or saved.all_choices:
        return header
    readings = [reading for reading in options.deciding if reading.name in saved.own_choices]
    with lines.budget():
        found = with_open_choices(done.judgement, header, lines, readings).open_choices
    choices = {name: [*own] for name, own in saved.own_choices.items()}
    for entry in found:
        if (choice := f"{entry.ambiguity} {entry.choice}") in get_args(OwnChoice):
            choices[entry.reading].append(cast("OwnChoice", choice))
    completed = {name: tuple(own) for name, own in choices.items()}
    return structs.replace(header, conform=structs.replace(saved, own_choices=completed))


def _assumptions(done: Decision) -> list[AssumptionRecord]:
    """Return nothing if the ordinary run explains a trace under some reading that passes it."""
    if any(found.ordinary.kind is VerdictKind.CONFORMS for found in done.findings.values()):
        return []
    reports = [done.judgement.reports[name] for name in done.judgement.deciding]
    accepted = min(
        (report for report in reports if report.kind is VerdictKind.CONFORMS),
        key=lambda report: len(report.assumed) + len(report.order),
    )
    found = done.findings[accepted.reading]
    return causes.assumptions(found.run, found.ordinary, accepted, [*log_assumptions(accepted)])


def _verdict(found: Findings) -> Report:
    """Return the report. If it is undecided, it also gives the ordinary run's violation."""
    report = found.report
    if report.kind is not VerdictKind.UNDECIDED or not found.ordinary.violation:
        return report
    wrong = found.ordinary.violation
    finding = f"line {wrong.line} violates {wrong.rule} ({wrong.comparison})"
    decisive = f"{report.decisive}; in the ordinary run, {finding}"
    return replace(report, decisive=decisive)


@dataclass(frozen=True, slots=True)
class _Search:
    header: Header
    source: BudgetedLines
    options: CheckOptions

    def decision(self, lines: Iterable[TraceLine]) -> Decision:
        """Check some form of the lines under every reading."""
        header, deciding = self.header, self.options.deciding
        given = lines
        if header.skew is not None or self.source.is_extended:
            given = list(lines)
            lines = history_of(header, given) or given
        findings = {
            reading.name: take_passes(
                OrdinaryRun(header, lines, rulebook_for(header, reading)),
                self.source.budget,
                is_strict=self.options.strict,
            )
            for reading in deciding
        }
        reports = {name: _verdict(found) for name, found in findings.items()}
        reports |= self._others(
            lines, [other for other in self.options.readings if other not in deciding]
        )
        ordered = {reading.name: reports[reading.name] for reading in self.options.readings}
        judgement = Judgement(ordered, tuple(reading.name for reading in deciding))
        return Decision(
            given if given is not lines else with_stated_delay(header, lines), judgement, findings
        )

    def with_open_choices(self, done: Decision) -> Decision:
        """Make a violation unspecified if an open choice explains the trace."""
        # Choices that field reports have settled stay, even if the documents leave them open.
        settled = () if self.options.by_all else WINDOWS_OBSERVED.reasons
        with self.source.budget(OPEN_CHOICES_SHARE):
            judgement = with_open_choices(
                done.judgement, self.header, done.deciding.run.lines, self.options.deciding, settled
            )
        return replace(done, judgement=judgement)

    def _others(self, lines: Iterable[TraceLine], readings: Sequence[Reading]) -> dict[str, Report]:
        """Check the readings that do not decide. They share a pass over the lines, and a budget."""
        if not readings:
            return {}
        header = self.header
        runs = [OrdinaryRun(header, lines, rulebook_for(header, other)) for other in readings]
        if isinstance(lines, History):
            take = partial(take_passes, budget=self.source.budget, is_strict=self.options.strict)
            return {run.rules.reading.name: take(run).report for run in runs}
        with self.source.budget(ORDINARY_SHARE * len(runs)):
            reports = shared_quick_pass(runs)
        rest = [other for other in readings if other.name not in reports]
        if self.options.strict:
            runs = [run for run in runs if run.rules.reading.name not in reports]
            take = partial(
                take_passes, budget=self.source.budget, is_strict=True, passes=PASSES[:1]
            )
            return reports | {run.rules.reading.name: take(run).ordinary for run in runs}
        lines = with_stated_delay(header, lines)
        with self.source.budget(len(rest)):
            found = judge_as_saved(header, lines, rest).reports
        return reports | {name: self._recounted(report, lines) for name, report in found.items()}

    def _recounted(self, report: Report, lines: Iterable[TraceLine]) -> Report:
        is_plain = lines is self.source or (
            isinstance(lines, WithImpliedFailures) and not lines.failures
        )
        return report if is_plain else recounted(report, lines)
