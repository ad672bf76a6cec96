"""`TraceCase`: a trace with the rules' own verdict. Costly facts are computed on demand."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import dataclass, replace
from enum import Flag, auto
from functools import cached_property
from typing import Self

from clusckpt.oracle.common.budget import OutOfWork, default_budget, work_budget
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.policy import Policy, is_from_system
from clusckpt.oracle.common.reasons import Reason
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.conclusion.writes import TrackedLines, Writes
from clusckpt.oracle.coverage import VerdictBasis, basis_of
from clusckpt.oracle.decision import Decision, LiveCheck
from clusckpt.oracle.decision.judgement import Judgement
from clusckpt.oracle.preparation.idle_checkpoints import IdleCheckpoints
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, TraceLine


class TraceSource(Flag):
    """Who chose the lines of a trace."""

    LOG = auto()
    SAW = auto()
    """A test that calls `saw`."""
    WATCH = auto()
    SAVED = auto()
    """`conform` or the machine, which has judged its own evidence, or a test before 0.19.0."""

    @classmethod
    def of(cls, header: Header) -> TraceSource:
        """Return the source that a header states."""
        if is_from_system(header):
            return cls.WATCH if header.from_test else cls.SAVED
        return cls.SAW if header.from_test else cls.LOG


@dataclass(frozen=True)
class TraceCase:
    """What the rows of the table look at.

    Attributes:
        found: the judgement of the search.
        decide: checks the whole trace. `replay` must not do that after a violation in file order,
            because it has stopped reading there.
        lines: the lines as they were logged. `idle` has noted them all.
        may_be_timed: whether a later line can belong before an earlier one.
        unseen: a cut line, a missed call or a doubt about the times, if the route knows of one.
    """

    found: Judgement
    decide: Callable[[], Decision]
    lines: Iterable[TraceLine]
    policy: Policy
    idle: IdleCheckpoints
    source: TraceSource
    may_be_timed: bool = True
    unseen: Reason | None = None

    @classmethod
    def of_decision(
        cls,
        done: Decision,
        lines: Iterable[TraceLine],
        policy: Policy,
        idle: IdleCheckpoints,
        unseen: Reason | None = None,
    ) -> Self:
        """Return the case of a whole trace."""
        source = TraceSource.of(done.deciding.trace.header)
        return cls(done.judgement, lambda: done, lines, policy, idle, source, unseen=unseen)

    @classmethod
    def of_live(
        cls,
        live: LiveCheck,
        idle: IdleCheckpoints,
        source: TraceSource,
        unseen: Reason | None = None,
    ) -> Self:
        """Return the case of the lines so far."""
        return cls(
            live.judgement,
            lambda: live.decision,
            live.lines,
            live.policy,
            idle,
            source,
            live.is_history,
            unseen,
        )

    @cached_property
    def judgement(self) -> Judgement:
        """The rules' own verdict. A certain violation hides those that `idle` may explain."""
        reports = self.found.reports.items()
        certain = {name: self.idle.without_doubtful_violations(report) for name, report in reports}
        return replace(self.found, reports=certain)

    @cached_property
    def decision(self) -> Decision:
        """The result of checking the whole trace."""
        return self.decide()

    @cached_property
    def writes(self) -> Writes | None:
        """What became of each write, if the rules allow the trace."""
        if self.source is TraceSource.SAVED or not self.decision.has_passed:
            return None
        return writes_of(self.decision, self.lines)

    @cached_property
    def basis(self) -> VerdictBasis | None:
        """What a pass has tested, up to the first of Microsoft's rules 2 to 7 at least."""
        with suppress(OutOfWork):
            return basis_of(self.decision.passing, self.budget, frozenset())
        return None

    @property
    def known_basis(self) -> VerdictBasis | None:
        """The `basis`, if a row has needed it. A report then need not search again."""
        return self.basis if "basis" in vars(self) else None

    def budget(self) -> AbstractContextManager[object]:
        """Return a context that limits a further search as the full search was limited."""
        factor = self.policy.budget
        count = self.judgement.deciding_report.explained
        return work_budget(default_budget(count, factor)) if factor else nullcontext()


def writes_of(done: Decision, lines: Iterable[TraceLine]) -> Writes:
    """Follow the lines in the order that the oracle has accepted."""
    trace = done.passing.trace
    if not trace.history:
        known = lines.writes if isinstance(lines, TrackedLines) else None
        return known or Writes(trace.header).follow_all(lines)
    run = [*(done.passing.report.run or trace.lines)]
    by_number = {line.number: line for line in lines}
    places = _places(run, by_number)
    by_place = {places[number]: line for number, line in by_number.items() if number in places}
    writes = Writes(trace.header, is_timed=trace.history.is_timed)
    for place, step in enumerate(run):
        source = by_number.get(step.number)
        if place in by_place:
            writes.follow(by_place[place])
        elif source and source.event.traits.origin != "request":
            # A read can show a failover before the poll or the `Started` line that implies it.
            writes.infer(step.event, source)
    return writes.follow_all(line for line in by_number.values() if line.number not in places)


def _places(run: Sequence[TraceLine], by_number: Mapping[int, TraceLine]) -> dict[int, int]:
    """Return the place in the run at which each line is followed.

    A line can have several steps. Its place is that of its call. If the run has replaced the call
    by other steps, a request comes before them all, and any other line after them.
    """
    places = dict[int, int]()
    for place, step in enumerate(run):
        line = by_number.get(step.number)
        if not (line and line.event.traits.origin == "request" and line.number in places):
            places[step.number] = place
    for place, step in reversed([*enumerate(run)]):
        if isinstance(step, Step) and step.source and _is_call_of(step.source, step):
            places[step.number] = place
    return places


def _is_call_of(line: TraceLine, step: Step) -> bool:
    """A `Started` line also has the steps of providers, and of a start that it does not observe."""
    if isinstance(line.event, events.Started):
        return step.observed is not None and resource_of(step.event) == resource_of(line.event)
    return step.event is line.event
