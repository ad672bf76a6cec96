"""Search the guards for a run of a history, and let the model describe or confirm it.

`engines.engine_for` says what the search proves. The model replays the run to say what is wrong
with a rejected line, and to confirm a run that has actions from outside the definition.
"""

from collections.abc import Iterator, Sequence
from copy import copy
from dataclasses import replace
from functools import cached_property
from itertools import product
from typing import Any, Final

from msgspec import structs

from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.budget import is_out_of_work
from clusckpt.oracle.common.reasons import Reason, ReasonCode, out_of_work
from clusckpt.oracle.common.steps import Step, without_call
from clusckpt.oracle.decision.engines import Engine, engine_for, history_of
from clusckpt.oracle.decision.likely_order import Attempt, NewFollower
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.factory import is_standard
from clusckpt.oracle.following.follower import BaseFollower
from clusckpt.oracle.following.ordinary.follower import OrdinaryFollower
from clusckpt.oracle.following.rejection import FollowerResult, Rejection, broken_guard
from clusckpt.oracle.ordering.broken_guards import (
    late_line,
    narrowed,
    overlap_in,
    with_broken_guard,
)
from clusckpt.oracle.ordering.covered_choices import loose_choices, uncovered_choices
from clusckpt.oracle.ordering.inferences import inferences
from clusckpt.oracle.ordering.linearizability import Result, Stuck, linearize
from clusckpt.oracle.ordering.polled_stops import may_end_stop_too_early
from clusckpt.oracle.ordering.problem import Problem
from clusckpt.oracle.ordering.relaxations import has_snapshot, search_for_run
from clusckpt.oracle.ordering.run_steps import RunSteps, is_termination, with_unknown_writes
from clusckpt.oracle.ordering.unaffected_reads import reduced_to_read
from clusckpt.oracle.preparation.capture_delay import WithCaptureDelay, with_capture_delay
from clusckpt.oracle.preparation.prepared_trace import Exceptions, PreparedTrace
from clusckpt.oracle.verdict import DATA_PARTS, Report, VerdictKind, Violation
from clusckpt_model.logs import gaps
from clusckpt_model.logs.actions import Action, Guard
from clusckpt_model.logs.cluster import FAILED, OFFLINE, STOPPING
from clusckpt_model.logs.lifetimes import logged_death
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.logs.times import Gap
from clusckpt_model.rules import Part
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import LoggedEvent, TraceLine
from clusckpt_spec.readings import READINGS

_NOT_COVERED: Final = (
    "the verdict depends on timing, and the search of the guards does not cover {}"
)

_CHECKED_PARTS: Final = frozenset({*DATA_PARTS, Part.STATE, Part.OWNER})


class GuardSearch:
    """One search of the guards: for the ordinary run, or for any run."""

    def __init__(
        self,
        trace: PreparedTrace,
        *,
        is_ordinary: bool,
        checks_data: bool = True,
        usual: frozenset[Gap] = frozenset(),
    ) -> None:
        """Run the search. Without `checks_data`, it only proposes an order to the model.

        The run must fill the `usual` gaps in the usual way.
        """
        history = history_of(trace)
        self._trace = trace
        self._history = history
        self._is_ordinary = is_ordinary
        self._checks_data = checks_data
        self._problem = Problem(
            trace, history, is_ordinary=is_ordinary, checks_data=checks_data, usual=usual
        )
        self._engine = engine_for(self._problem.log, checks_data=checks_data)
        self._found: Result = search_for_run(self._problem, may_split=self._engine is Engine.GUARDS)

    @cached_property
    def _uncovered(self) -> list[str]:
        return uncovered_choices(self._problem.log)

    @property
    def _has_own_choice(self) -> bool:
        """Whether a reading file has a choice that the guards lack, and that can matter."""
        return self._trace.rules.reading.name not in READINGS and bool(self._uncovered)

    def _named_choices(self) -> str:
        """Name the choices of a reading file that the guards leave to the model, if any."""
        if self._trace.rules.reading.name in READINGS:
            return ""
        choices = " or ".join(self._uncovered or loose_choices(self._problem.log))
        return choices and f"the choice {choices}"

    def _with_choices(self, why: Reason | None) -> Reason | None:
        choices = self._named_choices()
        return why.with_detail(f"the guards do not enforce {choices}") if why and choices else why

    def _why_undecided(self, wrong: Violation | Rejection | None = None) -> Reason:
        """Say what the guards do not cover, and what is wrong in the order that was tried."""
        uncovered = self._named_choices() or "an event of this trace or its reading"
        why = Reason(ReasonCode.NOT_COVERED, _NOT_COVERED.format(uncovered))
        if wrong:
            return why.with_detail(f"in one order, line {wrong.line} {wrong.comparison}")
        return why

    @property
    def has_run(self) -> bool:
        """Whether some run of the guards takes every line."""
        return self._found.is_decided and self._found.stuck is None

    @cached_property
    def refuted_line(self) -> int | None:
        """The number of the line that no run can take, if that is proved."""
        stuck = self._found.stuck
        if stuck and self._found.is_decided and self._engine is not Engine.MODEL_IN_GUARDS_ORDER:
            return self._moment(stuck).line.number
        return None

    def confirms(self, attempt: Attempt) -> bool:
        """Return whether no run takes the line that a follower has rejected in the only order."""
        wrong = attempt.report.violation
        return bool(attempt.no_run_gets_further and wrong and wrong.line == self.refuted_line)

    @property
    def needs_deadlines(self) -> bool:
        """Whether the proof that there is no run has used a time limit."""
        return "deadline" in self._found.guards

    @property
    def deciding_gaps(self) -> list[Gap]:
        """The gaps whose usual filling may be the reason why no run was found."""
        log = self._problem.log
        used = self._found.guards if self.refuted_line else gaps.GUARDS.values()
        # A write has no deadline if an unlogged crash may come first, so that gap has two guards.
        is_polled = log.has_polls and "deadline" in used
        found = [gap for gap, guard in gaps.GUARDS.items() if guard in used]
        found += [Gap.TIME_OF_DEATH] if is_polled and Gap.TIME_OF_DEATH not in found else []
        return [gap for gap in found if gap in log.usual]

    @property
    def holds_for_every_run(self) -> bool:
        """Whether the proof that there is no run uses nothing that only the ordinary run needs."""
        is_stated = self._trace.header.capture_delay is not None
        return self._problem.has_only_time_limits and (is_stated or not self.needs_deadlines)

    @property
    def has_snapshots(self) -> bool:
        """Whether a line can see that a capture takes two steps, and the run may need that."""
        is_needed = not self.has_run or has_snapshot(self._found.run)
        return self._problem.has_snapshots and is_needed

    @property
    def exceptions(self) -> Exceptions:
        """What the model needs to replay a run, whose failures the guards have checked.

        Those are failed restores and failed resources.
        """
        given = self._trace.exceptions
        log = self._problem.log
        is_checked = log.is_timed and self.has_run
        has_failed = any(log.lines(FAILED, resource) for resource in log.resources.values())
        return replace(
            given,
            failed_restores=given.failed_restores or bool(self._problem.logged_failures),
            unseen_restarts=given.unseen_restarts or (is_checked and has_failed),
        )

    def stop_that_a_crash_excuses(self, start: Step) -> TraceLine | None:
        """Return the last `Stopped` before a start, if a crash after it would explain the start.

        Only the run from the beginning of that lifetime on is searched again.
        """
        log = self._problem.log
        run = self._found.run
        event = start.moment.line.event
        resource = log.resource_of(event) if isinstance(event, events.Started) else None
        starts_and_stops = [
            (position, moment)
            for position, (moment, action, _, _) in enumerate(run)
            if moment and isinstance(action.event, events.RunEvent)
            if log.resource_of(action.event) is resource and moment is not start.moment
        ]
        if not (
            resource
            and starts_and_stops[1:]
            and isinstance(starts_and_stops[-1][1].line.event, events.Stopped)
        ):
            return None
        (position, _), (_, stop) = starts_and_stops[-2:]
        rest = copy(self._problem)
        taken = {moment for moment, *_ in run[:position]}
        rest.initial = run[position].before
        rest.final = Action()
        rest.moments = [
            part
            for part in rest.moments
            if not (part[0] in taken or precedes(start.moment, part[0]))
        ]
        crash = logged_death(log, stop, resource, OFFLINE).needs(
            "crash", resource.state.is_(STOPPING)
        )
        rest.hidden = [*rest.hidden, crash]
        found = linearize(rest)
        return stop.line if found.is_decided and not found.stuck else None

    def _moment(self, stuck: Stuck | None) -> Moment:
        if stuck is None:
            return self._history.moments[0]
        return stuck.taken.moment or self._history.moments[-1]

    def report(self, create: NewFollower, attempt: Attempt | None) -> Report:
        """Return the verdict, in view of what the followers have found if they were asked.

        `create` makes the follower for this kind of run.
        """
        if attempt and self.confirms(attempt):
            return attempt.report  # A replay of the nearest run would only say the same again.
        result = self.result(create) or self._in_some_order(create)
        report = report_of(result)
        if report.kind is VerdictKind.CONFORMS and self.has_run:
            report = replace(report, inferred=tuple(inferences(self._problem, self._found.run)))
        if attempt is None or not self._found.is_decided:
            return report
        own = attempt.report
        # The same calls then have the same violation with times and without.
        if attempt.no_run_gets_further and own.violation and own.explained >= report.explained:
            return own
        if not attempt.disproves(report):
            return report
        return attempt.eager.undecided(self._why_undecided(attempt.eager.violation))

    def _in_some_order(self, create: NewFollower) -> FollowerResult:
        """Let the model check the data, in an order that the other guards allow.

        This is the fallback if the guards and the model disagree on the first run. The guards cover
        rare events and readings only in part, so their idea of the data can be the wrong one.
        """
        order = GuardSearch(
            self._trace,
            is_ordinary=self._is_ordinary,
            checks_data=False,
            usual=self._problem.log.usual,
        )
        name = self._trace.rules.reading.name
        return order.result(create) or FollowerResult(
            name, VerdictKind.UNDECIDED, 0, (), self._why_undecided()
        )

    def result(self, create: NewFollower) -> FollowerResult | None:
        """Return the verdict, or None if the guards and the model disagree."""
        found = self._found
        name = self._trace.rules.reading.name
        if not found.is_decided:
            steps = self._steps(is_planned=False)
            why = self._with_choices(out_of_work(self._moment(found.stuck).line.number))
            explained = max(len(steps) - 1, 0)
            return FollowerResult(name, VerdictKind.UNDECIDED, explained, (), why, run=steps)
        if found.stuck:
            return self._violation(found.stuck, create)
        if self._engine is Engine.GUARDS:
            self._found = found._replace(run=with_unknown_writes(self._problem, found.run))
            run = self._with_delay(self._steps(is_planned=self._plans[0]))
            return FollowerResult(name, VerdictKind.CONFORMS, len(run), run=run)
        return self._confirmed(create)

    def _confirmed(self, create: NewFollower) -> FollowerResult:
        """Let the model check a run that has actions from outside the definition."""
        results = []
        # A termination is first replayed as a stop. But the model may save as soon as that begins.
        endings = (False, True) if self._has_termination else (False,)
        for dies_at_stop, is_planned in product(endings, self._plans):
            steps = self._steps(is_planned=is_planned, dies_at_stop=dies_at_stop)
            results.append(self._followed(create(), steps))
            if results[-1].kind is not VerdictKind.CONFORMS:
                continue
            if may_end_stop_too_early(self._problem.log, self._found.run):
                why = self._why_undecided()
                return replace(results[-1], kind=VerdictKind.UNDECIDED, why_undecided=why)
            return results[-1]
        best = max(results, key=_progress)
        if (wrong := best.rejection) is None:
            return replace(best, why_undecided=self._with_choices(best.why_undecided))
        if self._is_certain(best):
            return best
        why = self._why_undecided(wrong)
        return replace(best, kind=VerdictKind.UNDECIDED, rejections=(), why_undecided=why)

    @property
    def _has_termination(self) -> bool:
        """Whether the run has a step that the model lacks: a stop without a save."""
        return any(is_termination(self._problem.log, taken) for taken in self._found.run)

    @cached_property
    def _plans(self) -> tuple[bool, ...]:
        """The values of `is_planned` with which to replay the run, in order; see `RunSteps`."""
        if self._trace.rules.has_side_effects or not is_standard(self._trace.rules):
            return (False,)
        # A plan leaves the deadlines to the guards, which have none for a capture after a restore.
        rules = self._trace.rules
        is_late = rules.delays_captures and rules.reading.restore_triggers_capture
        if is_late or self._has_own_choice:
            return (False,)
        return (True, False) if self._history.is_long_with_shared_keys else (False, True)

    def _steps(self, *, is_planned: bool, dies_at_stop: bool = False) -> list[Step]:
        """Return the steps of the run. If it is stuck, the last one belongs to that line."""
        stuck = self._found.stuck
        history = self._history
        last = [stuck.taken] if stuck and stuck.taken.moment else []
        run = [*self._found.run, *last]
        steps = RunSteps(
            self._problem,
            history,
            run,
            is_planned=is_planned,
            is_rejected=bool(last),
            dies_at_stop=dies_at_stop,
            has_checked_data=self._engine is not Engine.MODEL_IN_GUARDS_ORDER,
        ).steps
        # An entry of the event log can come later than its start. The guards have matched the two.
        if entries := self._problem.logged_failures:
            end = len(steps) - len(last)
            steps[:end] = (_without_entries(step, entries) for step in steps[:end])
        if stuck is None:
            return steps
        moment = self._moment(stuck)
        while last and steps[1:] and steps[-1].closes and not steps[-1].observed:
            if steps[-2].source is not moment.line:
                break
            steps.pop()
        if not steps or steps[-1].source is not moment.line:
            steps.append(without_call(history.step(moment, len(steps))))
        return steps

    def _violation(self, stuck: Stuck, create: NewFollower) -> FollowerResult | None:
        is_proved = self.refuted_line is not None
        steps = self._steps(is_planned=self._plans[0])
        cut = overlap_in(self._problem.log, stuck, steps)
        if cut := cut or (self._ignored_request(stuck, steps) if is_proved else None):
            return self._with_broken_guard(cut)
        for result in self._replays(stuck, steps, create, is_proved=is_proved):
            if result.rejection and result.run and result.explained == len(result.run) - 1:
                if is_proved:
                    return self._with_unknown_writes(result, stuck, create)
                return result if self._is_certain(result) else None
            # The model checks more than the guards do, so it can find an earlier violation.
            if (
                result.rejection
                and self._engine is not Engine.GUARDS
                and self._is_certain(result, needs_unchecked=True)
            ):
                return result
        if is_proved:
            return self._with_broken_guard(
                [*steps[:-1], with_broken_guard(self._problem.log, stuck, steps[-1])]
            )
        return None

    def _with_unknown_writes(
        self, result: FollowerResult, stuck: Stuck, create: NewFollower
    ) -> FollowerResult:
        """Also list the values that are allowed if the writes that never returned took effect."""
        (wrong,) = result.rejections[:1]
        other = copy(self)
        run = with_unknown_writes(self._problem, self._found.run)
        if run is self._found.run or wrong.mismatch is None:
            return result
        other._found = self._found._replace(run=run)  # noqa: SLF001 - a copy of this object
        steps = other._steps(is_planned=self._plans[0])  # noqa: SLF001
        found = next(other._replays(stuck, steps, create, is_proved=True), result).rejection  # noqa: SLF001
        if found is None or (found.line, found.got) != (wrong.line, wrong.got):
            return result
        allowed = tuple(dict.fromkeys((*wrong.allowed, *found.allowed)))
        return replace(result, rejections=(replace(wrong, allowed=allowed, has_unlisted=True),))

    def _ignored_request(self, stuck: Stuck, steps: list[Step]) -> list[Step] | None:
        """Return the steps up to a line that shows a request not to have been carried out."""
        seen = steps[-1].moment.line.observed
        if "linger" in self._found.guards and seen and seen.owners:
            # The nearest run avoids that guard in some odd way, so the model would mislead.
            lingers = stuck._replace(condition=Guard("linger", ()))
            return [*steps[:-1], with_broken_guard(self._problem.log, lingers, steps[-1])]
        if late := late_line(self._problem.log, stuck):
            step = self._history.step(late[0], len(steps))
            return [
                *steps,
                structs.replace(step, event=events.Observe(), observed=None, broken=late[1]),
            ]
        return None

    def _replays(
        self, stuck: Stuck, first: list[Step], create: NewFollower, *, is_proved: bool
    ) -> Iterator[FollowerResult]:
        """Yield the model's verdicts on the nearest run, the most precise attempt first."""
        can_narrow = self._history.has_choices and is_proved and stuck.observed
        for is_planned in self._plans:
            *steps, whole = (
                first if is_planned == self._plans[0] else self._steps(is_planned=is_planned)
            )
            whole = structs.replace(whole, is_refuted=is_proved)
            for last in (narrowed(whole, stuck), whole) if can_narrow else (whole,):
                if is_out_of_work():
                    return
                result = self._followed(
                    self._describer() if is_proved else create(), [*steps, last]
                )
                yield result
                if result.explained < len(steps):
                    break

    def _followed(self, follower: BaseFollower[Any], steps: Sequence[Step]) -> FollowerResult:
        """Follow steps in their order, up to the first one that is rejected."""
        lines = self._with_delay(steps)
        follower.expect_steps(lines)
        for line in lines:
            follower.follow(line)
            if follower.unaccepted:
                break
        return follower.result().of_run(lines)

    def _with_delay(self, steps: Sequence[Step]) -> Sequence[TraceLine]:
        """Add the captures that the delay requires, unless a plan or a full quorum decides."""
        if self._problem.may_be_full or (steps and steps[0].planned_roots):
            return steps
        return [*self._delayed(steps)]

    def _delayed(self, steps: Sequence[Step]) -> WithCaptureDelay:
        lines = with_capture_delay(self._trace, steps, is_ordinary=self._is_ordinary)
        # If the guards have not checked the data, only an eager capture is certainly in time.
        lines.is_eager = not self._checks_data
        return lines

    def _is_too_eager(self) -> bool:
        """Return whether a replay forces a capture before it is due, and so allows too little."""
        if self._checks_data or self._problem.may_be_full:
            return False
        lines = self._delayed(self._steps(is_planned=False))
        return any(lines.has_early_capture for _ in lines)

    def _describer(self) -> ProductFollower:
        trace = self._trace
        exceptions = self.exceptions
        if not self._is_ordinary:
            exceptions = replace(exceptions, failed_restores=True)
        follower = OrdinaryFollower(trace.header, trace.rules, exceptions=exceptions)
        return follower if self._problem.has_snapshots else follower.without_snapshots()

    def _with_broken_guard(self, steps: Sequence[Step]) -> FollowerResult:
        name = self._trace.rules.reading.name
        return FollowerResult(
            name, VerdictKind.VIOLATES, len(steps) - 1, (broken_guard(steps[-1]),), run=steps
        )

    def _is_refuted_without_choices(self, wrong: Rejection) -> bool:
        """Return whether the guards refute a read on the part of the log that they cover."""
        step = wrong.source
        if not (isinstance(step, Step) and wrong.mismatch and wrong.mismatch.part is Part.REGISTRY):
            return False
        _, node, key = wrong.mismatch.place
        reduced = reduced_to_read(self._trace, self._problem.log, step.moment, node, key)
        if reduced is None:
            return False
        search = GuardSearch(reduced, is_ordinary=self._is_ordinary)
        stuck = search._found.stuck
        is_wrong_data = stuck is not None and stuck.condition.name == "data"
        return is_wrong_data and search.refuted_line == step.moment.line.number

    def _is_certain(self, result: FollowerResult, *, needs_unchecked: bool = False) -> bool:
        """Return whether the model's rejection of a line in one order holds for every order.

        It does if the guards do not check that part of the line, and no change overlaps the line.
        """
        wrong = result.rejections[0]
        step = wrong.source
        is_checked = wrong.mismatch and wrong.mismatch.part in _CHECKED_PARTS
        if (
            not isinstance(step, Step)
            or step.event is not step.moment.line.event
            or is_checked
            or step.event.traits.is_write
        ):
            # Under another choice, the hidden steps of the guards' run may be the wrong ones.
            if self._has_own_choice and self._is_refuted_without_choices(wrong):
                return True
            has_other_runs = self._history.has_choices or self._has_own_choice
            has_other_runs |= self.has_run and self._checks_data and self._has_termination
            return not (has_other_runs or needs_unchecked or self._is_too_eager())
        moment = step.moment
        return all(
            not other.is_open and (precedes(other, moment) or precedes(moment, other))
            for other in self._problem.log.other_lines
            if other.line is not moment.line and other.line.event.traits.changes
        )


def _without_entries(step: Step, entries: frozenset[LoggedEvent]) -> Step:
    """Return a step that does not observe some entries of the event log."""
    if not (step.observed and step.observed.logged):
        return step
    others = tuple(entry for entry in step.observed.logged if entry not in entries)
    return structs.replace(step, observed=structs.replace(step.observed, logged=others or None))


def _progress(result: FollowerResult) -> tuple[int, bool]:
    rest = (result.run or ())[result.explained :]
    return rest[0].number if rest else 0, bool(result.rejection)
