"""Decide whether the rules allow a trace: by the ordinary run, or else by the full search."""

from collections.abc import Container, Iterable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from clusckpt.files.traces.trace_line import is_extended
from clusckpt.oracle.blame.causes import with_causes
from clusckpt.oracle.common.budget import BASE_LINES, Budget, Progress, default_budget, work_budget
from clusckpt.oracle.common.policy import Policy, is_from_system
from clusckpt.oracle.decision.error_search import ErrorSearch
from clusckpt.oracle.decision.judgement import Judgement, reports_by_reading
from clusckpt.oracle.decision.likely_order import CountedLines
from clusckpt.oracle.decision.open_choices import try_open_choices
from clusckpt.oracle.decision.passes import (
    ORDINARY_SHARE,
    PASSES,
    Findings,
    shared_quick_pass,
    take_passes,
)
from clusckpt.oracle.decision.result import Decision
from clusckpt.oracle.preparation.capture_delay import with_capture_delay
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt.oracle.preparation.request_errors import (
    WithRequestErrors,
    inferred_from_errors,
    meanings_of,
)
from clusckpt.oracle.preparation.resource_failures import (
    WithImpliedFailures,
    assumed_failures,
)
from clusckpt.oracle.verdict import Report
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED

OPEN_CHOICES_SHARE: Final = 1
"""The budget for trying the open choices on a violation, relative to that of the full pass."""

_MIN_OTHER_UNITS: Final = 1_000_000


class BudgetedLines:
    """The lines of a trace. Its budget grows as they are read, so they need not be counted."""

    def __init__(
        self,
        lines: Iterable[TraceLine],
        factor: float | None = 1,
        progress: Progress | None = None,
        dropped: int = 0,
    ) -> None:
        """`factor` multiplies every budget, and None lifts it. The `dropped` lines count too."""
        self._dropped = dropped
        self._lines = lines
        self._factor = factor
        self._progress = progress
        self._count = max(dropped // BASE_LINES, 1) * BASE_LINES
        self.spent = 0
        self._current: tuple[Budget, float] | None = None

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines."""
        for count, line in enumerate(self._lines, self._dropped):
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
        if self._factor is None:
            yield
            return
        factor = share * self._factor
        with work_budget(default_budget(self._count, factor), self._progress) as budget:
            self._current = budget, factor
            yield
        self.spent += budget.spent


def decide(header: Header, lines: BudgetedLines, policy: Policy) -> Decision:
    """Return the rules' own verdict. `conclusion.conclude` can still make it undecided."""
    header = policy.header(header)
    search = _Decider(header, lines, policy)
    done = search.with_errors() if policy.allows_outside_causes else search.with_failures(lines)
    if not done.has_passed:
        with lines.budget(OPEN_CHOICES_SHARE):
            judgement = decide_rejected(done.deciding.trace, policy, done.judgement)
        return replace(done, judgement=judgement)
    return done


def decide_rejected(trace: PreparedTrace, policy: Policy, rejection: Judgement) -> Judgement:
    """Return the verdict on a trace that the full search has rejected."""
    if not policy.tries_open_choices:
        return rejection
    readings = [rules.reading for rules in policy.rulebooks]
    # Field reports decide some choices for a log under the default reading, but not for a product.
    fixed: Container[str] = (
        () if is_from_system(trace.header) or len(readings) > 1 else WINDOWS_OBSERVED.reasons
    )
    if policy.calls_finish:  # A deletion in two steps has finished too.
        fixed = (AmbiguityID.A42,)
    return try_open_choices(rejection, trace, readings, fixed)


def _verdict(found: Findings) -> Report:
    """Return the report. If it is undecided, it also gives the ordinary run's violation."""
    report = found.report
    if report.reason is None or not found.ordinary.violation:
        return report
    wrong = found.ordinary.violation
    finding = f"line {wrong.line} violates {wrong.rule} ({wrong.comparison})"
    return replace(report, reason=report.reason.with_detail(f"in the ordinary run, {finding}"))


@dataclass(frozen=True, slots=True)
class _Decider:
    header: Header
    source: BudgetedLines
    policy: Policy

    def with_errors(self) -> Decision:
        """Check the lines with the likeliest meaning for each error of a request, then with others.

        A plain trace is first checked as it is read, which takes each error as a refusal.
        """
        source = self.source
        rules = self.policy.rulebooks[0]
        meanings = meanings_of(self.header, list(source), rules) if source.is_extended else {}
        first = WithRequestErrors(source, {number: own[0] for number, own in meanings.items()})
        done = self._with_meanings(first)
        if not first.errors or done.has_passed_outright:
            return done
        meanings = meanings or meanings_of(self.header, list(source), rules)
        return ErrorSearch(self._with_meanings, first, meanings, done).best()

    def _with_meanings(self, lines: WithRequestErrors) -> Decision:
        done = self.with_failures(lines)
        return replace(done, errors=tuple(inferred_from_errors(self.header, lines)))

    def with_failures(self, lines: Iterable[TraceLine]) -> Decision:
        """Check the lines. A resource failure is assumed only if they need it."""
        implied = WithImpliedFailures(lines)
        done = self.decision(implied if self.policy.assumes_failures else lines)
        if not implied.failures:
            return done
        plain = self.decision(lines)
        if plain.progress >= done.progress:
            return plain
        failures = assumed_failures(implied, plain.judgement.deciding_report)
        # Only a resource's first failure is described, and a later one may be the assumed one.
        wrong = None if failures else plain.judgement.deciding_report.violation
        excused = wrong if wrong and wrong.is_about_data else None
        return replace(done, assumptions=tuple(failures) or plain.needed(), excused_data=excused)

    def decision(self, lines: Iterable[TraceLine]) -> Decision:
        """Check some form of the lines under every reading."""
        header = self.header
        policy = self.policy
        trace = prepare(
            header, list(lines) if self.source.is_extended else lines, policy.rulebooks[0]
        )
        trace = replace(trace, allows_failures=policy.allows_outside_causes)
        take = partial(
            take_passes,
            budget=self.source.budget,
            is_strict=policy.strict,
            fills_gaps=True,
            passes=PASSES[:1] if policy.is_probe else PASSES,
        )
        findings = {rules.reading.name: take(trace.under(rules)) for rules in policy.rulebooks}
        reports = {name: _verdict(found) for name, found in findings.items()}
        reported = {rules.reading.name: rules for rules in policy.reported}
        others = [trace.under(rules) for name, rules in reported.items() if name not in reports]
        reports |= self._others(others) if others else {}
        every = reported | {name: found.trace.rules for name, found in findings.items()}
        ordered = {name: reports[name] for name in every}
        if not policy.is_probe:
            ordered = {name: with_causes(trace.under(every[name]), reports[name]) for name in every}
        marked = with_capture_delay(trace, trace.lines, is_ordinary=policy.strict)
        lines = trace.history.lines if trace.history else marked
        return Decision(lines, Judgement(ordered, tuple(findings)), findings)

    def _others(self, traces: Sequence[PreparedTrace]) -> dict[str, Report]:
        """Check the readings that do not decide. They share a pass over the lines, and a budget."""
        policy = self.policy
        given = traces[0]
        take = partial(take_passes, budget=self.source.budget, is_strict=policy.strict)
        if given.history:
            # A reading that the guards do not cover could otherwise use every budget.
            units = 2 * self.source.spent + _MIN_OTHER_UNITS
            reports = {}
            for trace in traces:
                with work_budget(int(units * policy.budget)) if policy.budget else nullcontext():
                    reports[trace.rules.reading.name] = take(trace).report
            return reports
        with self.source.budget(ORDINARY_SHARE * len(traces)):
            reports = shared_quick_pass(traces)
        traces = [trace for trace in traces if trace.rules.reading.name not in reports]
        if policy.strict and not policy.calls_finish:
            return reports | {
                trace.rules.reading.name: take(trace, passes=PASSES[:1]).ordinary
                for trace in traces
            }
        if given.header.capture_delay is not None:
            return reports | {trace.rules.reading.name: take(trace).report for trace in traces}
        lines = CountedLines(given.lines)
        with self.source.budget(len(traces)):
            found = reports_by_reading(
                [replace(trace, lines=lines) for trace in traces], keep_going=True
            )
        return reports | {name: lines.recounted(report) for name, report in found.items()}
