"""The plan of a conformance run, and its result."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from operator import attrgetter
from pathlib import Path
from typing import Final

from clusckpt.oracle import PRODUCT_READINGS, VerdictKind, Violation
from clusckpt.testkit.conformance.checked_run import Execution
from clusckpt.testkit.conformance.feature_coverage import Kind
from clusckpt.testkit.conformance.sandbox import DEFAULT_SANDBOX, Sandbox
from clusckpt.testkit.conformance.search import DEFAULT_BUDGET, Budget
from clusckpt.testkit.conformance.session import (
    FaultSeen,
    Session,
)
from clusckpt.testkit.conformance.swarm import Pair
from clusckpt.testkit.systems.system import SystemUnderTest
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.formats.conformance import CaseRecord, DecidedRecord
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

MOST_IN_PART: Final = 0.05
"""The share of executions that may be judged in part only, if the whole run is to be judged."""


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
    sandbox: Sandbox = DEFAULT_SANDBOX
    required: frozenset[RuleID] = frozenset()
    """The run is undecided if it does not test each of these rules."""


@dataclass(frozen=True, slots=True)
class Finding:
    """A rule that is broken, the shortest program found that shows it, and under which readings.

    `steady` says whether the program showed it again when it was run once more.
    """

    rule: RuleID
    readings: tuple[str, ...]
    execution: Execution
    steady: bool

    @property
    def counterexample(self) -> tuple[Trace, Violation]:
        """The latest violation of the rule under these readings, and the trace that ends in it."""
        reports, trace = self.execution.judgement.reports, self.execution.trace
        found = (reports[name].violation for name in self.readings if name in reports)
        violation = max(
            (broken for broken in found if broken and broken.rule is self.rule),
            key=attrgetter("line"),
        )
        lines = tuple(line for line in trace.lines if line.number <= violation.line)
        return Trace(trace.header, lines), violation


@dataclass(frozen=True, slots=True)
class Result:
    """What a run has shown.

    `findings` no reading explains; `refuted` has, for a reading that fails where another one
    explains, what refutes it, in the order in which that was seen. `programs` were run, and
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
    own_choices: Mapping[str, Mapping[AmbiguityID, str]]
    without_status: frozenset[str]
    always_refused: frozenset[str]
    interrupted: bool = False
    programs_not_run: int = 0
    pairs: frozenset[Pair] = frozenset()
    suite: str = ""
    cases: tuple[CaseRecord, ...] = ()
    decided: tuple[DecidedRecord, ...] = ()

    @property
    def required_not_tested(self) -> list[RuleID]:
        """The required rules that no program tested."""
        broken = {finding.rule for finding in self.violations}
        return sorted(rule for rule in self.plan.required - broken if not self.tested[rule])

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
        if self.is_unsure or self.interrupted or self.required_not_tested:
            return VerdictKind.UNDECIDED
        return VerdictKind.CONFORMS

    @property
    def is_unsure(self) -> bool:
        """Whether too little could be judged for anything to conform.

        Of an execution whose possible states become too many, the calls before that are judged; a
        few such executions leave out no more than a smaller budget would.
        """
        in_part = self.undecided > self.executions * MOST_IN_PART
        in_part |= any(case.verdict == "undecided" for case in self.cases)
        return bool(self.faults) or in_part or not self.calls


def session_for(system: SystemUnderTest, capabilities: Capabilities, plan: Plan) -> Session:
    """Start the session that a plan describes."""
    return Session(
        system,
        capabilities,
        plan.readings,
        sparing=plan.by_hand,
        own_choices=plan.readings == PRODUCT_READINGS,
        sandbox=plan.sandbox,
    )


_HAVE_NO_STATUS: Final = {
    "NodeCrash",
    "NodeJoin",
    "QuorumChange",
    "LoseStoredCopy",
    "CaptureDelayPasses",
}


def result_of(
    session: Session,
    plan: Plan,
    programs: int,
    seconds: float,
    findings: tuple[Finding, ...],
    refuted: Mapping[str, Finding],
) -> Result:
    """Combine the findings of a run with the counts of its session."""
    return Result(
        plan=plan,
        capabilities=session.capabilities,
        programs=programs,
        executions=session.executions,
        seconds=seconds,
        findings=findings,
        refuted=refuted,
        faults=(*session.faults, *session.unkept()),
        undecided=session.undecided,
        tested=session.tested,
        tried=session.tried,
        calls=session.calls,
        actions=frozenset(session.actions),
        unsupported=session.unsupported,
        own_choices={reading.name: session.own_choices(reading) for reading in plan.readings},
        without_status=frozenset(session.calls.keys() - session.with_status - _HAVE_NO_STATUS),
        always_refused=frozenset(
            name
            for name in session.unsupported.keys() - session.answered
            if name.split()[0] in session.capabilities.calls
        ),
    )
