"""The conformance run: programs within a budget, and what they show about an implementation."""

import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Final

import msgspec

from clusckpt.oracle.blame import blamed_instead, may_be_blamed
from clusckpt.testkit.conformance.checked_run import Execution
from clusckpt.testkit.conformance.manual_programs import programs_by_hand
from clusckpt.testkit.conformance.program import Program, shortened
from clusckpt.testkit.conformance.programs import callable_events, scenarios_for
from clusckpt.testkit.conformance.result import Finding, Plan, Result, result_of, session_for
from clusckpt.testkit.conformance.search import PORTION, Aim, Enough, search
from clusckpt.testkit.conformance.session import (
    Session,
    SystemLost,
    broken_rule,
    keep,
    kept,
)
from clusckpt.testkit.conformance.swarm import Swarm
from clusckpt.testkit.systems.system import Guided, SystemUnderTest
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.register import RuleID

_PORTIONS_PER_SWARM: Final = 100
"""With a large budget, all pairs of features are covered again after this many portions."""

Progress = Callable[[int], None]
"""Told the number of programs so far."""


def run(
    system: SystemUnderTest,
    capabilities: Capabilities,
    plan: Plan,
    progress: Progress = lambda _: None,
) -> Result:
    """Search for programs whose answers no reading explains, within the budget.

    Ctrl-C ends the search; what it has shown so far is the result.

    Args:
        system: what is tested; it has answered `initialize` already.
        capabilities: what it answered.
        plan: what to do.
        progress: told how far it has come.
    """
    session = session_for(system, capabilities, plan)
    conductor = _Conductor(session, plan, progress)
    began = time.monotonic()
    conductor.search()
    result = result_of(
        session,
        plan,
        conductor.programs - conductor.not_run,
        time.monotonic() - began,
        tuple(conductor.found),
        conductor.refuted,
    )
    return replace(
        result,
        interrupted=conductor.interrupted,
        programs_not_run=conductor.not_run,
        pairs=frozenset(conductor.swarm.covered),
    )


class _Conductor:
    """Leads the search, round by round: each round ends with a finding or with the budget."""

    def __init__(self, session: Session, plan: Plan, progress: Progress) -> None:
        self.session, self.plan, self.progress = session, plan, progress
        self.programs = self.not_run = 0
        self.swarm = Swarm(session.capabilities, plan.seed)
        self._latest: Execution | None = None
        self.lost = self.ended = self.interrupted = False
        self.found: list[Finding] = []
        self.refuted: dict[str, Finding] = {}
        self.known: set[RuleID] = set()
        self.made: set[int] = set()
        self.shortest: tuple[RuleID, Execution] | None = None
        kinds = callable_events(session.capabilities.calls)
        self.scenarios = scenarios_for(kinds, plan.rules)
        seconds = plan.budget.seconds
        self.deadline = None if seconds is None else time.monotonic() + seconds

    def search(self) -> None:
        """Find whatever the budget allows, of different rules, and what refutes single readings."""
        try:
            if self.plan.by_hand:
                self._search_by_hand()
            else:
                self._search()
        except KeyboardInterrupt:
            self.interrupted = True
        self._search_refutations()

    def _search(self) -> None:
        portion = in_vain = 0
        self.found += self._findings_of_kept()
        while not self._is_over(in_vain) and (not self.found or self.plan.keep_going):
            # The simplest program of each scenario comes first: it gives the clearest failure.
            if portion >= len(self.scenarios) and self.swarm.has_untried_pairs:
                self._search_swarm()
                continue
            if portion % _PORTIONS_PER_SWARM == 0:
                self.swarm.restart()
            self.shortest, made = None, self.programs
            search(self._aim(portion), self._broken)
            self.found += self._findings_of_portion()
            portion += 1
            in_vain = 0 if self.programs > made else in_vain + 1

    def _search_swarm(self) -> None:
        self._latest = None
        self.found += self._findings_of(self.swarm.program())
        self._record_pairs()

    def _record_pairs(self) -> None:
        if self._latest is not None:
            self.swarm.record(self._latest)

    def _findings_of_portion(self) -> list[Finding]:
        """What the last search ended with: one finding or none."""
        if self.shortest is None:
            return []
        rule, execution = self.shortest
        self.known.add(rule)
        finding = self._finding(rule, execution)
        if self.plan.database is not None:
            keep(self.plan.database, rule, finding.execution.program)
        return [finding]

    def _findings_of_kept(self) -> list[Finding]:
        """What the programs that an earlier run has kept still break."""
        programs = () if self.plan.database is None else kept(self.plan.database, self.plan.sandbox)
        return [finding for program in programs for finding in self._findings_of(program)]

    def _findings_of(self, program: Program) -> list[Finding]:
        """What a program breaks that is not known yet."""
        self.shortest = None
        with suppress(Enough):
            self._broken(program)
        return self._findings_of_portion()

    def _search_by_hand(self) -> None:
        """Search with a person, who is told how far the run has come."""
        session, plan = self.session, self.plan
        programs = [*programs_by_hand(session.capabilities, plan.readings[0], plan.rules)]
        programs = programs[: plan.budget.programs]
        for number, program in enumerate(programs, start=1):
            if isinstance(session.system, Guided):
                session.system.begins(number, len(programs), len(program.events))
            self.found += self._findings_of(program)
            if self._is_over() or (self.found and not plan.keep_going):
                return

    def _aim(self, portion: int) -> Aim:
        """The scenarios take turns to be in focus: first with their simplest program each."""
        calls, seed = self.session.capabilities.calls, self.plan.seed + portion
        fixed = self.session.capabilities.nodes, self.session.capabilities.platform
        if not self.scenarios:
            return Aim(calls, None, seed, PORTION, *fixed)
        turn, at = divmod(portion, len(self.scenarios))
        return Aim(calls, self.scenarios[at], seed, PORTION + 1 if turn else 1, *fixed)

    def _search_refutations(self) -> None:
        """For each reading that another one outlived, find the shortest program that refutes it."""
        for name, execution in self.session.refuted.items():
            rule = broken_rule(execution.judgement.reports[name])
            if rule is not None:
                self.refuted[name] = self._refutation(name, rule, execution)

    def _is_over(self, in_vain: int = 0) -> bool:
        """Whether nothing is left to do, or no scenario had a new program the last time."""
        if in_vain > len(self.scenarios):
            return True
        programs = self.plan.budget.programs
        used_up = programs is not None and self.programs >= programs
        late = self.programs > 0 and self._is_late
        return self.lost or self.ended or self.interrupted or used_up or late

    @property
    def _is_late(self) -> bool:
        return self.deadline is not None and time.monotonic() >= self.deadline

    def _broken(self, program: Program) -> RuleID | None:
        """What a program breaks; also the books on programs and on single readings."""
        if self.shortest is None and self._is_over():
            raise Enough
        said = hash(msgspec.json.encode(program))
        if said in self.made:  # the simplest of a scenario comes in every turn
            return None
        execution = self._executed(program)
        self.made.add(said)
        self._latest = execution
        if self.shortest is None:
            self.programs += 1
            self.not_run += not execution.trace.lines
            self.progress(self.programs)
        rule = broken_rule(execution.violation)
        if rule is None:
            self._note_refuted(execution)
        if rule is None or not self._matters(rule) or rule in self.known:
            return None
        if self._is_shorter(execution, rule):
            self.shortest = rule, execution
        return rule

    def _is_shorter(self, execution: Execution, rule: RuleID) -> bool:
        """Whether an execution is the first to break a rule, or a shorter one for the same rule."""
        if self.shortest is None:
            return True
        known, shortest = self.shortest
        return rule is known and len(execution.trace.lines) < len(shortest.trace.lines)

    def _executed(self, program: Program) -> Execution:
        try:
            return self.session.executed(program)
        except SystemLost:
            self.lost = True
            raise Enough from None

    def _matters(self, rule: RuleID) -> bool:
        rules, observes = self.plan.rules, self.session.capabilities.observes
        # Without stored copies, what is blamed on a capture may have been the restore.
        either = {rule, blamed_instead(observes).get(rule)} if "stored" not in observes else {rule}
        return not rules or not either.isdisjoint(may_be_blamed(rules, observes))

    def _note_refuted(self, execution: Execution) -> None:
        for name, report in execution.judgement.reports.items():
            rule = broken_rule(report)
            if rule is not None and self._matters(rule):
                self.session.refuted.setdefault(name, execution)
        everything = len(self.session.refuted) == len(self.plan.readings)
        if everything and not self.plan.keep_going:
            self.ended = True
            raise Enough

    def _finding(self, rule: RuleID, execution: Execution) -> Finding:
        names = tuple(reading.name for reading in self.plan.readings)
        return self._spared(rule, names, execution, self.session.executed)

    def _refutation(self, name: str, rule: RuleID, execution: Execution) -> Finding:
        if self.lost or self.interrupted:
            return Finding(rule, (name,), execution, steady=self.interrupted)
        again = partial(self.session.broken_by, name=name)
        return self._spared(rule, (name,), execution, again)

    def _spared(
        self,
        rule: RuleID,
        readings: tuple[str, ...],
        first: Execution,
        again: Callable[[Program], Execution],
    ) -> Finding:
        """The finding without whatever can be spared, and whether it comes again.

        A person is not asked to do it again, and the time of the budget includes the shortening.
        """
        if self.plan.by_hand:
            return Finding(rule, readings, first, steady=True)
        seen, program = [first], first.program

        def still(one: Program) -> bool:
            if self._is_late and len(seen) > 1:
                return False
            execution = again(one)
            if broken_rule(execution.violation) is not rule:
                return False
            seen.append(execution)
            return True

        try:
            steady = still(program)
            if steady:
                shorter = shortened(program, still)
                steady = self._is_late or still(shorter)
        except SystemLost:
            self.lost, steady = True, False
        except KeyboardInterrupt:  # what was found so far is to be told
            self.interrupted, steady = True, len(seen) > 1
        return Finding(rule, readings, seen[-1], steady)
