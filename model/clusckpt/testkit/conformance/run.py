"""The conformance run: programs within a budget, and what they show about an implementation."""

import time
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

import msgspec

from clusckpt.oracle import PRODUCT_READINGS, VerdictKind
from clusckpt.oracle.blame import blamed_instead, may_be_blamed
from clusckpt.testkit.conformance.by_hand import programs_by_hand
from clusckpt.testkit.conformance.judged_run import Execution
from clusckpt.testkit.conformance.program import Program, shortened
from clusckpt.testkit.conformance.programs import callable_events, scenarios_for
from clusckpt.testkit.conformance.search import DEFAULT_BUDGET, PORTION, Aim, Budget, Enough, search
from clusckpt.testkit.conformance.session import (
    FaultSeen,
    Session,
    SystemLost,
    broken_rule,
    keep,
    kept,
)
from clusckpt.testkit.conformance.tried import Kind
from clusckpt.testkit.systems.system import Guided, SystemUnderTest
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

MOST_IN_PART: Final = 0.05
"""The share of executions that may be judged in part only, if the whole run is to be judged."""

Progress = Callable[[int], None]
"""Told the number of programs so far."""


@dataclass(frozen=True, slots=True)
class Plan:
    """What a run is to do: the readings to judge by, the budget, the seed, the rules to look for.

    No rules means all. `keep_going` looks for further rules after the first that is broken.
    By the readings of products, an implementation may also choose for itself where no document
    decides; a reading that somebody names is followed to the letter.
    `by_hand` spares a person: there are only as many programs as test further rules, none is run
    twice, and nothing is looked at that the oracle knows.
    """

    readings: tuple[Reading, ...] = PRODUCT_READINGS
    budget: Budget = DEFAULT_BUDGET
    seed: int = 0
    rules: frozenset[RuleID] = frozenset()
    database: Path | None = None
    keep_going: bool = False
    by_hand: bool = False


@dataclass(frozen=True, slots=True)
class Finding:
    """A rule that is broken, the shortest program found that shows it, and under which readings.

    `steady` says whether the program showed it again when it was run once more.
    """

    rule: RuleID
    readings: tuple[str, ...]
    execution: Execution
    steady: bool


@dataclass(frozen=True, slots=True)
class Result:
    """What a run has shown.

    `findings` no reading explains; `refuted` has, for a reading that fails where another one
    explains, what refutes it, in the order in which that was seen. `programs` were made, and
    `executions` include those of shrinking. `tried` counts the programs that had a kind of data,
    key or life cycle. `unsupported` are calls that the implementation does not support, and that
    were left out. `own_choices` has, by reading, the ambiguities in which the implementation chose
    otherwise. `interrupted` says that somebody ended the run early.
    """

    plan: Plan
    capabilities: Capabilities
    programs: int
    executions: int
    seconds: float
    findings: tuple[Finding, ...]
    refuted: Mapping[str, Finding]
    faults: tuple[FaultSeen, ...]
    undecided: int
    tested: Counter[RuleID]
    tried: Counter[Kind]
    calls: Counter[str]
    actions: frozenset[str]
    unsupported: Counter[str]
    own_choices: Mapping[str, frozenset[AmbiguityID]]
    interrupted: bool = False

    @property
    def violations(self) -> tuple[Finding, ...]:
        """What speaks against the implementation.

        Where a reading explains each program, but none of them the whole run, that is what refuted
        the reading that lasted longest.
        """
        if self.findings or self.consistent:
            return self.findings
        return tuple(self.refuted.values())[-1:]

    @property
    def consistent(self) -> tuple[str, ...]:
        """The readings that explain everything that was seen."""
        broken = {name for one in self.findings for name in one.readings} | set(self.refuted)
        names = (reading.name for reading in self.plan.readings)
        return tuple(name for name in names if name not in broken)

    @property
    def verdict(self) -> VerdictKind:
        """Violates if no reading explains everything; undecided if too little could be judged."""
        if not self.consistent:
            return VerdictKind.VIOLATES
        if self.is_unsure or self.interrupted:
            return VerdictKind.UNDECIDED
        return VerdictKind.CONFORMS

    @property
    def is_unsure(self) -> bool:
        """Whether too little could be judged for anything to conform.

        Of an execution whose possible states become too many, the calls before that are judged; a
        few such executions leave out no more than a smaller budget would.
        """
        in_part = self.undecided > self.executions * MOST_IN_PART
        return bool(self.faults) or in_part or not self.calls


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
    session = Session(
        system,
        capabilities,
        plan.readings,
        sparing=plan.by_hand,
        own_choices=plan.readings == PRODUCT_READINGS,
    )
    conductor = _Conductor(session, plan, progress)
    began = time.monotonic()
    conductor.search()
    return Result(
        plan=plan,
        capabilities=capabilities,
        programs=conductor.programs,
        executions=session.executions,
        seconds=time.monotonic() - began,
        findings=tuple(conductor.found),
        refuted=conductor.refuted,
        faults=(*session.faults, *session.unkept()),
        undecided=session.undecided,
        tested=session.tested,
        tried=session.tried,
        calls=session.calls,
        actions=frozenset(session.actions),
        unsupported=session.unsupported,
        own_choices={name: frozenset(made) for name, made in session.own_choices.items()},
        interrupted=conductor.interrupted,
    )


class _Conductor:
    """Leads the search, round by round: each round ends with a finding or with the budget."""

    def __init__(self, session: Session, plan: Plan, progress: Progress) -> None:
        self.session, self.plan, self.progress = session, plan, progress
        self.programs = 0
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
            self.shortest, made = None, self.programs
            search(self._aim(portion), self._broken)
            self.found += self._findings_of_portion()
            portion += 1
            in_vain = 0 if self.programs > made else in_vain + 1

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
        programs = () if self.plan.database is None else kept(self.plan.database)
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
        if not self.scenarios:
            return Aim(calls, None, seed, PORTION)
        turn, at = divmod(portion, len(self.scenarios))
        return Aim(calls, self.scenarios[at], seed, PORTION + 1 if turn else 1)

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
        if self.shortest is None:
            self.programs += 1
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
