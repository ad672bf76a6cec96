"""Run each family of programs in turn, until the budget is spent or a rule is violated."""

import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import count, islice, takewhile
from random import Random
from typing import Final

import msgspec

from clusckpt.oracle import PRODUCT_READINGS, Report
from clusckpt.testkit.conformance.execution.calls import MoreCalls
from clusckpt.testkit.conformance.execution.checked_run import Execution, calls_of
from clusckpt.testkit.conformance.generators.clusters import walk_start
from clusckpt.testkit.conformance.generators.configuration_programs import configuration_programs
from clusckpt.testkit.conformance.generators.duty_programs import selected_pairings
from clusckpt.testkit.conformance.generators.generations import generation_programs
from clusckpt.testkit.conformance.generators.histories import HistoryProgram, history_programs
from clusckpt.testkit.conformance.generators.large_programs import (
    LONG_HISTORY_NOTE,
    WIDE_KEY_NOTE,
    is_too_slow_for_large_programs,
    long_programs,
    wide_programs,
)
from clusckpt.testkit.conformance.generators.manual_programs import select_manual_programs
from clusckpt.testkit.conformance.generators.program_builder import plain_start
from clusckpt.testkit.conformance.generators.refusals import refusal_programs
from clusckpt.testkit.conformance.generators.rule_programs import rule_programs, unread_programs
from clusckpt.testkit.conformance.generators.search import BATCH_SIZE, Batch, StopSearch, search
from clusckpt.testkit.conformance.generators.shapes import Shape
from clusckpt.testkit.conformance.generators.strategies import callable_events, scenarios_for
from clusckpt.testkit.conformance.generators.swarm import Swarm
from clusckpt.testkit.conformance.generators.updates import update_programs
from clusckpt.testkit.conformance.generators.walk import WALK_RULES, random_walk
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.awkward_search import (
    AwkwardResult,
    AwkwardSearch,
    prepare_catalogue,
)
from clusckpt.testkit.conformance.suites.endings import Stop, is_selected
from clusckpt.testkit.conformance.suites.faults import SystemLost
from clusckpt.testkit.conformance.suites.outages import Repeat
from clusckpt.testkit.conformance.suites.result import Finding, Plan
from clusckpt.testkit.conformance.suites.saved_programs import save_last_program, saved_programs
from clusckpt.testkit.conformance.suites.session import Session, broken_rule
from clusckpt.testkit.conformance.suites.shape_search import run_duty_programs
from clusckpt.testkit.conformance.suites.shrinking import Shrinker
from clusckpt.testkit.systems.methods import ALL_OPERATIONS, feature_operations_of, operations_of
from clusckpt.testkit.systems.system import PROMPT_FAULTS, FaultKind, ShowsProgress
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.register import RuleID

_BATCHES_PER_SWARM: Final = 100
"""With a large budget, all pairs of features are covered again after this many batches."""

MAX_CONSECUTIVE_NOT_RUN: Final = 100
"""Refused programs do not count against the budget, so the run ends after this many in a row."""

MIN_BUDGET_FOR_CATALOGUE: Final = 10
"""A run of fewer programs is a smoke test, and leaves out the duties and the awkward data."""

MIN_BUDGET_FOR_EARLY_RESTORE: Final = 50
"""A shorter run may be a first try on real hardware, so it does not begin by restoring a backup."""

_BATCHES_BEFORE_CATALOGUE: Final = 3
"""A bug that affects all data should show first, because a short program shrinks faster."""

_PROGRAMS_BEFORE_HISTORIES: Final = 100
"""From here on, the small histories take the place of random walks until all have run."""

Progress = Callable[[int], None]
"""A callback that receives the number of programs run so far."""


class SearchLoop:
    """Runs batches of programs, and collects and shrinks the violations that they find.

    Attributes:
        session: executes and checks the programs.
        plan: the settings of the run.
        progress: called after each program with the number of programs run so far.
        programs: how many programs were tried, without those that come on top of the budget.
        not_run: how many of `programs` left an empty trace. They do not use up the budget.
        all_programs: how many programs left a trace, including those on top of the budget.
        stop: why the search has stopped. It is `Stop.UNKNOWN` until then.
        swarm: generates the swarm programs, and records the pairs of features that they cover.
        _latest: the execution that `_run` returns. Each call of `_run` first resets it to None.
        _unshrunk: the whole execution, if `_latest` had to be shrunk to be decided.
        ended: whether the search must stop because the system has raised an exception, or because
            every reading is refuted. It stays false with `plan.keep_going`.
        shrinker: shrinks violations and faults. It also records Ctrl-C and the loss of the system.
        findings: the violations of every reading, at most one for each rule.
        refuted: the counterexample to each refuted reading, by name. `search` fills it at its end.
        known_rules: the rules of the findings before and after shrinking. A further violation of
            one of them is not a new finding.
        seen_programs: the hashes of the programs so far, to skip repeats. No walk is skipped.
        _unreplayed: the saved programs that have yet to run.
        _failure: the rule and the execution of a new violation, until `_add_finding` takes it.
        scenarios: the scenarios for the system's calls and the selected rules.
        _operations, _feature_operations: the names of the basic operations, and of those in
            `FEATURE_OPERATIONS`, that the system supports.
        _can_walk: whether the system has the calls for a random walk, and the selection of rules,
            if there is one, includes a rule that walks test.
        _walks: how many random walks were tried, including the long programs of small histories
            that took their place.
        _history_programs: the programs of small histories that have yet to run.
        histories: how many small histories those programs had at the start.
        histories_run: how many small histories were in programs whose calls were all made.
        untested_shapes: the shapes that the selected rules have, and that no program has tested.
        awkward: what the awkward data has shown.
        _random: the random number generator of the walks, seeded by the plan.
        deadline: the `time.monotonic` value at which the time budget ends, or None without one.
    """

    def __init__(self, session: Session, plan: Plan, progress: Progress) -> None:
        """Prepare the search. No program runs until `search` is called."""
        self.session = session
        self.plan = plan
        self.progress = progress
        self.programs = self.not_run = self.all_programs = 0
        self.stop = Stop.UNKNOWN
        self.swarm = Swarm(session.capabilities, plan.seed)
        self._latest: Execution | None = None
        self._unshrunk: Execution | None = None
        self.awkward = AwkwardResult()
        self.ended = False
        self.shrinker = Shrinker(plan.max_shrinks if plan.shrink else 0, lambda: self._is_late)
        self.findings: list[Finding] = []
        self.refuted: dict[str, Finding] = {}
        self.known_rules: set[RuleID] = set()
        self.seen_programs: set[int] = set()
        self._unreplayed: list[Program] = []
        self._failure: tuple[RuleID, Execution] | None = None
        kinds = callable_events(session.capabilities.calls)
        self.scenarios = scenarios_for(kinds, plan.rules)
        self._operations = operations_of(session.capabilities)
        self._feature_operations = feature_operations_of(session.capabilities)
        self._can_walk = {"set_value", "online"} <= {*self._operations} and (
            not plan.rules or not WALK_RULES.isdisjoint(plan.rules)
        )
        self._walks = self.histories_run = 0
        self._history_programs = self._histories(session.capabilities.nodes or 3)
        self.histories = sum(entry.histories for entry in self._history_programs)
        has_duties = any(selected_pairings(ALL_OPERATIONS, plan.rules)) and not plan.by_hand
        self.untested_shapes = tuple(Shape) if has_duties else ()
        self._random = Random(plan.seed)  # noqa: S311 - not used for security
        seconds = plan.budget.seconds
        self.deadline = None if seconds is None else time.monotonic() + seconds

    def search(self) -> None:
        """Find violations of distinct rules, then counterexamples to individual readings."""
        try:
            if self.plan.by_hand:
                self._search_by_hand()
            else:
                self._search()
                self._search_catalogue_after_faults()
            self.stop = self._finish()
        except SystemLost:
            self.stop = Stop.SYSTEM_LOST
            self.shrinker.lost = True
        except KeyboardInterrupt as interrupt:
            self.stop = Stop.INTERRUPTED
            self.shrinker.interrupt = interrupt
        for index, found in enumerate([] if self.plan.by_hand else [*self.session.faults]):
            if found.sent is not None:
                self.session.faults[index] = self.shrinker.shrunk_fault(
                    found, self.session.run_for_fault
                )
        for name, execution in self.session.refuted.items():
            if rule := broken_rule(execution.judgement.reports[name]):
                self.refuted[name] = self._refutation(name, rule, execution)

    def _finish(self) -> Stop:
        """Return why the search has stopped. After refusals, that repeats some calls."""
        if self.findings:
            return Stop.FAILURE
        stop = self._reason_to_stop() or Stop.NO_PROGRAM_LEFT
        is_regular = stop in {Stop.BUDGET_USED, Stop.NO_PROGRAM_LEFT}
        if is_regular and not self.plan.by_hand:  # A person is never asked to repeat a program.
            return self.session.outages.outage(self._repeat) or stop
        return stop

    def _repeat(self, repeat: Repeat) -> None:
        with suppress(StopSearch):
            self._new_violation(self._execute(repeat.program, lambda _: ()))
        self._add_finding()

    def _search(self) -> None:
        """Run the saved programs, those of the rules and of the duties, and then generated ones.

        With four scenarios, the first round is: scenarios 1 to 3, the catalogue, scenario 4, the
        configurations and the error paths. After it, walks alternate with swarm programs until
        those have tried every pair of features, and then with further batches of the scenarios.
        """
        batch = idle_batches = 0
        self._replay_saved_failures()
        first_round = self._search_rules() + len(self.scenarios)
        if self._has_fixed_programs:
            self._search_duties()
        # The search also ends if a full round of scenarios gives no new program.
        while not self._must_stop and idle_batches <= len(self.scenarios):
            # The simplest program of each scenario comes first: it gives the clearest failure.
            # After that, half of the programs are random walks.
            is_first_round = batch < len(self.scenarios)
            is_walk_due = 2 * self._walks <= self.programs - first_round
            if not is_first_round and is_walk_due and self._can_walk:
                self._search_walk()
                continue
            if not is_first_round and self.swarm.has_untried_pairs:
                self._search_swarm()
                continue
            if batch % _BATCHES_PER_SWARM == 0:
                self.swarm.restart()
            made = self.programs
            search(self._batch(batch), self._check_program)
            self._add_finding()
            batch += 1
            idle_batches = 0 if self.programs > made else idle_batches + 1
            if batch == min(_BATCHES_BEFORE_CATALOGUE, len(self.scenarios)):
                self._search_catalogue()
            if batch == len(self.scenarios) and self.programs:
                if self.plan.budget.programs is None:
                    self._search_duties()
                self._search_configurations()
                self._search_error_paths()

    def _replay_saved_failures(self) -> None:
        """Run every saved program. Only in a smoke test do they count towards the budget."""
        if self.plan.database is None:
            return
        # All are read first, because a new failure may replace the file of another rule.
        for program in saved_programs(self.plan.database, self.plan.sandbox):
            if program not in self._unreplayed:
                self._unreplayed.append(program)
        programs_before = self.programs
        while self._unreplayed and self._run(self._unreplayed[0]):
            del self._unreplayed[0]
        if self._has_fixed_programs and not self.findings:
            self.programs = programs_before

    def _search_rules(self) -> int:
        """Run one short program for each rule, and return how many of them count as programs.

        Like the catalogue, they come on top of the budget, so they displace no random program.
        A smoke test runs nothing on top.
        """
        start = self._plain_start(self.session.capabilities.nodes or 2)
        programs_before = self.programs
        not_run_before = self.not_run
        # Only the programs for rule 1 have a crash, as the first scenario for that rule has.
        for program in rule_programs(start, self._early_operations, self.plan.rules):
            if not self._must_stop:
                self._run(program)
        if self._has_fixed_programs and not self._must_stop:
            self.programs = programs_before
            self.not_run = not_run_before
        return self.programs - programs_before

    def _search_duties(self) -> None:
        tested = run_duty_programs(
            self._run_on_top, self.session.capabilities, self._early_operations, self.plan
        )
        self.untested_shapes = tuple(shape for shape in self.untested_shapes if shape not in tested)

    @property
    def _has_fixed_programs(self) -> bool:
        return (self.plan.budget.programs or 0) >= MIN_BUDGET_FOR_CATALOGUE

    @property
    def _early_operations(self) -> set[str]:
        operations = {*self._operations, *self._feature_operations}
        is_wanted = RuleID.IN_BACKUP in self.plan.rules
        if not (self.session.is_class or is_wanted or self._has_large_budget):
            operations.discard("restore_backup")
        return operations

    @property
    def _has_large_budget(self) -> bool:
        budget = self.plan.budget
        return budget.seconds is None and (budget.programs or 0) >= MIN_BUDGET_FOR_EARLY_RESTORE

    @property
    def _wants_catalogue(self) -> bool:
        is_smoke_test = self.plan.budget.programs and not self._has_fixed_programs
        return self._can_walk and not (is_smoke_test or self.awkward.is_due)

    def _search_catalogue(self) -> None:
        """Run awkward data, and the programs that read only at the end, on top of the budget."""
        session = self.session
        plan = self.plan
        if not (self._wants_catalogue and (self.programs or self.all_programs)) or self._must_stop:
            return
        self.awkward.is_due = True
        start = self._plain_start(session.capabilities.nodes or 2)
        confined = plan.sandbox.confine(Program(start, ())).start
        programs = prepare_catalogue(session, confined)
        probe = partial(self._probe, resets=count()) if session.is_class else None
        awkward = AwkwardSearch(self.awkward, self._run_whole, probe, plan.keep_going)
        for program in programs[: plan.budget.programs]:
            awkward.check(program)
        self._run_beyond_budget(unread_programs(start, self._operations, plan.rules))
        if is_too_slow_for_large_programs(session.capabilities):
            return
        excluded = (*session.capabilities.excluded_inputs, *session.predicates)
        updates = update_programs(confined, self._operations, excluded)
        self._run_beyond_budget(islice(updates, plan.budget.programs))
        self._run_large(wide_programs(start, excluded), WIDE_KEY_NOTE)
        self._run_large(long_programs(start, self._operations, excluded), LONG_HISTORY_NOTE)

    def _run_large(self, programs: Iterable[Program], note: str) -> None:
        """Run programs on top of the budget. A failure gets the note, as shrinking hides sizes."""
        findings = self.findings
        faults = self.session.faults
        known_findings = len(findings)
        known_faults = len(faults)
        self._run_beyond_budget(programs)
        findings[known_findings:] = [replace(new, note=note) for new in findings[known_findings:]]
        faults[known_faults:] = [replace(new, note=note) for new in faults[known_faults:]]

    def _search_catalogue_after_faults(self) -> None:
        """With `keep_going`, write the awkward data even after a series of exceptions."""
        session = self.session
        are_prompt = all(found.fault.kind in PROMPT_FAULTS for found in session.faults)
        if self.plan.keep_going and self._wants_catalogue and session.keeps_failing and are_prompt:
            session.resume(session.faults[-1].program)
            self.shrinker.lost = False
            self._search_catalogue()
            raise SystemLost

    def _run_whole(self, program: Program) -> Execution | None:
        self._unshrunk = None
        if self.plan.keep_going and self.session.is_class and not self._must_stop:
            self.session.resume(program)
        execution = self._run_on_top(program)
        return self._unshrunk or execution

    def _probe(self, program: Program, resets: Iterator[int]) -> Execution | None:
        if next(resets) >= self.plan.max_shrinks or self._is_late or self.shrinker.interrupted:
            return None
        return self.session.run_for_fault(program)

    def _search_configurations(self) -> None:
        start = self._plain_start(self.session.capabilities.nodes or 2)
        operations = (*self._operations, *self._feature_operations)
        self._run_beyond_budget(configuration_programs(start, operations))

    def _search_error_paths(self) -> None:
        session = self.session
        if not self._has_large_budget or self._must_stop:
            return
        start = self._plain_start(session.capabilities.nodes or 2)
        calls = session.accepted_events
        shows_copies = "stored" in session.capabilities.observes
        self._run_beyond_budget(
            generation_programs(start, calls, is_class=session.is_class, shows_copies=shows_copies)
        )
        if not session.is_class:  # A class has no status with which to refuse a call.
            self._run_beyond_budget(refusal_programs(start, calls, shows_copies=shows_copies))

    def _run_beyond_budget(self, programs: Iterable[Program]) -> None:
        for program in takewhile(lambda _: not self._must_stop, programs):
            self._run_on_top(program)

    def _run_on_top(self, program: Program) -> Execution | None:
        """Run a program that does not count towards the budget, unless the search must stop."""
        if self._must_stop:
            return None
        supported = self.session.capabilities.calls
        counts = self.programs, self.not_run
        calls = tuple(call for call in program.events if type(call).__name__ in supported)
        execution = self._run(msgspec.structs.replace(program, events=calls))
        self.programs, self.not_run = counts
        return execution

    def _plain_start(self, size: int) -> ResetParams:
        return plain_start(size, self.session.capabilities.platform or "x64")

    def _histories(self, nodes: int) -> list[HistoryProgram]:
        start = self._plain_start(nodes)
        own = self.session.capabilities
        is_wanted = self._can_walk and not self.plan.by_hand
        calls = (*self._operations, *own.calls)
        excluded = (*own.excluded_inputs, *self.session.predicates)
        return history_programs(start, calls, excluded, any_cluster=True) if is_wanted else []

    def _search_histories(self) -> None:
        """Run the next program. Its histories count only if the system has made every call."""
        program, histories, is_short = self._history_programs.pop(0)
        counts = self.programs, self.not_run, self._walks - 1
        made = len(calls_of(execution.trace.lines)) if (execution := self._run(program)) else 0
        if is_short:
            self.programs, self.not_run, self._walks = counts
        self.histories_run += histories if made == len(program.events) else 0
        if not (made or self.histories_run) and program.start.cluster.nodes[2:]:
            self._history_programs = self._histories(2)  # It may refuse a third node.

    @property
    def _must_stop(self) -> bool:
        return bool(self._reason_to_stop() or (self.findings and not self.plan.keep_going))

    def _search_walk(self) -> None:
        self._walks += 1
        if self._history_programs and self.programs - self.not_run >= _PROGRAMS_BEFORE_HISTORIES:
            self._search_histories()
            return
        capabilities = self.session.capabilities
        start = walk_start(self._random, capabilities.nodes, capabilities.platform)
        operations = self._operations
        if self.session.is_class:
            operations = [*operations, *self._feature_operations]
        walk = partial(random_walk, operations=operations, random=self._random)
        self._run(Program(start, ()), walk)

    def _search_swarm(self) -> None:
        if execution := self._run(self.swarm.program()):
            self.swarm.record(execution)

    def _run(self, program: Program, walk: MoreCalls | None = None) -> Execution | None:
        """Run a program and add its finding. Return None if it was not executed."""
        self._latest = None
        with suppress(StopSearch):
            self._check_program(program, walk)
        self._add_finding()
        return self._latest

    def _add_finding(self) -> None:
        """Shrink and save the latest program's violation, if it is of a new rule."""
        if self._failure is None:
            return
        (rule, execution) = self._failure
        self._failure = None
        names = tuple(reading.name for reading in self.plan.readings)
        finding = self._shrink(
            Finding(rule, names, execution, steady=True), self.session.run_program
        )
        self.known_rules |= {rule, finding.found_as}
        # Shrinking may have shown that it is the other rule that was left open.
        if all(known.found_as is not finding.found_as for known in self.findings):
            self.findings.append(finding)
            save_last_program(self.plan.database, self.findings)

    def _search_by_hand(self) -> None:
        """Run the manual programs, and show the person the progress."""
        session = self.session
        plan = self.plan
        programs = [*select_manual_programs(session.capabilities, plan.readings[0], plan.rules)]
        programs = programs[: plan.budget.programs]
        for number, program in enumerate(programs, start=1):
            if isinstance(session.system, ShowsProgress):
                session.system.start_program(number, len(programs), len(program.events))
            self._run(program)
            if self._must_stop:
                return

    def _batch(self, batch: int) -> Batch:
        """Return a batch's settings. Scenarios take turns, each with its simplest program first."""
        own = self.session.capabilities
        focus = None
        size = BATCH_SIZE
        if self.scenarios:
            turn, index = divmod(batch, len(self.scenarios))
            focus = self.scenarios[index]
            size = BATCH_SIZE + 1 if turn else 1
        return Batch(own.calls, focus, self.plan.seed + batch, size, own.nodes, own.platform)

    def _reason_to_stop(self) -> Stop | None:
        if self.shrinker.interrupted:
            return Stop.INTERRUPTED
        if self.shrinker.lost:
            return Stop.SYSTEM_LOST
        if self.ended:
            return Stop.FAILURE
        if self.session.outages.refused_programs >= MAX_CONSECUTIVE_NOT_RUN:
            return Stop.NO_PROGRAM_LEFT
        programs = self.plan.budget.programs
        is_used_up = programs is not None and self.programs - self.not_run >= programs
        is_late = self.programs > 0 and self._is_late
        if self._unreplayed:
            return Stop.SAVED_FAILURES_LEFT if is_late else None
        return Stop.BUDGET_USED if is_used_up or is_late else None

    @property
    def _is_late(self) -> bool:
        return self.deadline is not None and time.monotonic() >= self.deadline

    def _check_program(self, program: Program, walk: MoreCalls | None = None) -> RuleID | None:
        """Run and count a program, and return the rule that it violates if that is new."""
        if self._reason_to_stop():
            raise StopSearch
        digest = hash(msgspec.json.encode(program))
        # Each batch starts with its scenario's simplest program.
        if walk is None and digest in self.seen_programs:
            return None
        self._latest = execution = self._execute(program, walk or (lambda _: ()))
        self.seen_programs.add(digest)
        if execution.fault and execution.fault.kind is FaultKind.RAISES:
            self.ended |= not self.plan.keep_going
        self.programs += 1
        self.not_run += not execution.trace.lines
        self.all_programs += bool(execution.trace.lines)
        self.progress(self.programs - self.not_run)
        return self._new_violation(execution)

    def _new_violation(self, execution: Execution) -> RuleID | None:
        """Keep a violation for `_add_finding`, and return its rule, if that is selected and new."""
        report = execution.violating_report
        rule = broken_rule(report)
        if rule is None:
            self._note_refuted(execution)
        if rule is None or not self._matters(report) or rule in self.known_rules:
            return None
        self._failure = rule, execution
        return rule

    def _execute(self, program: Program, more: MoreCalls) -> Execution:
        self.session.budget_used = self.programs - self.not_run
        reduce = None if self.plan.by_hand else self._shorter_violation
        try:
            return self.session.run_program(program, more=more, reduce=reduce)
        except SystemLost:
            self.shrinker.lost = True
            raise StopSearch from None

    def _shorter_violation(self, execution: Execution, name: str) -> Execution | None:
        """Shrink a rejected program that was too long to try every open choice, and try again."""
        again = partial(self.session.run_under_reading, name=name, tries_choices=False)
        if (rule := broken_rule(execution.violating_report)) is None:
            return None
        shrinker = Shrinker(self.plan.max_shrinks, lambda: self._is_late)
        finding = Finding(rule, (name,), execution, steady=True)
        shrunk = shrinker.shrunk(finding, again, repeats_first=False)
        if shrinker.interrupt:
            raise shrinker.interrupt
        if shrinker.lost:
            raise SystemLost
        if shrunk.execution is execution:
            return None
        short = self.session.run_program(shrunk.execution.program)
        reports = short.judgement.reports
        if all(reports[reading.name].violation for reading in self.session.active_readings()):
            self._unshrunk = execution
            return short
        self._note_refuted(short)
        return None

    def _matters(self, report: Report | None) -> bool:
        if report is None or report.violation is None:
            return False
        return is_selected(report.violation, self.plan.rules, self.session.capabilities.observes)

    def _note_refuted(self, execution: Execution) -> None:
        for name, report in execution.judgement.reports.items():
            if self._matters(report):
                self.session.refuted.setdefault(name, execution)
        everything = len(self.session.refuted) == len(self.plan.readings)
        if everything and not self.plan.keep_going:
            self.ended = True
            raise StopSearch

    def _refutation(self, name: str, rule: RuleID, execution: Execution) -> Finding:
        """Shrink the counterexample of a reading that failed while another one conformed."""
        finding = Finding(rule, (name,), execution, steady=True)
        is_decisive = len(self.session.refuted) == len(self.plan.readings) and not self.findings
        if self.plan.readings == PRODUCT_READINGS and not is_decisive:
            return finding  # Nobody asked about this one.
        return self._shrink(finding, partial(self.session.run_under_reading, name=name))

    def _shrink(self, finding: Finding, again: Callable[[Program], Execution]) -> Finding:
        """Shrink a violation, and check that it is reproducible.

        Manual runs are never repeated. Shrinking counts against the time budget.
        """
        return finding if self.plan.by_hand else self.shrinker.shrunk(finding, again)
