"""The run of a program: its trace so far, and what each reading makes of it."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from clusckpt.core.rules import Rulebook
from clusckpt.core.steps import step
from clusckpt.files.trace_line import status_number
from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.replay import LOST
from clusckpt.oracle.underspecified import width
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.rule_coverage import Refutable
from clusckpt.testkit.conformance.tolerances import is_unspecified
from clusckpt.testkit.systems.system import Fault
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.register import RuleID

HAPPENINGS = (
    events.NodeCrash
    | events.NodeJoin
    | events.QuorumChange
    | events.LoseStoredCopy
    | events.FailClusterResource
    | events.CaptureDelayPasses
)
"""What cannot happen in every state, and is left out where it cannot: nobody is asked for it."""


@dataclass(frozen=True, slots=True)
class Execution:
    """What a system made of a program: its trace, the judgement on it, or the fault that ended it.

    `actions` are those of the transition system by which some outcome of a call is explained,
    `tested` the rules that another result would have refuted;
    `skipped` counts calls that were left out because they cannot happen where they stand, and
    `unsupported` those, by name, of which the system said that it does not support them. Its
    program is without what the implementation does not support at the start.
    """

    program: Program
    trace: Trace
    judgement: Judgement
    fault: Fault | None = None
    actions: frozenset[str] = field(default_factory=frozenset)
    skipped: int = 0
    unsupported: Counter[str] = field(default_factory=Counter)
    tested: frozenset[RuleID] = field(default_factory=frozenset)

    @property
    def violation(self) -> Report | None:
        """The report that says most, if no reading explains the trace."""
        judgement = self.judgement
        return judgement.deciding_report if judgement.kind is JudgementKind.VIOLATES else None


def is_undecided(execution: Execution) -> bool:
    """Whether no reading is known to explain an execution, and none could be ruled out."""
    kinds = {one.kind for one in execution.judgement.reports.values()}
    return VerdictKind.UNDECIDED in kinds and VerdictKind.CONFORMS not in kinds


_NARROW = 8
"""Actions are recorded for clusters with at most this many checkpoints; more add no new ones."""

Reconsider = Callable[[Rulebook, Trace], Rulebook | None]
"""Given a rulebook that rejects a trace, returns a variant that accepts it, if there is one."""


class JudgedRun:
    """The trace so far, with a follower for each reading."""

    def __init__(
        self,
        program: Program,
        rulebooks: Sequence[Rulebook],
        *,
        settled: bool = False,
        reconsider: Reconsider | None = None,
    ) -> None:
        """Begin with the cluster of a program, judged by the rulebooks of some readings.

        `settled` relies on the protocol's promise that no resource is pending after a call.
        """
        self.program, self._reconsider = program, reconsider
        self._follower = partial(FactoredFollower, program.header, settled=settled)
        self.rulebooks = {rules.reading.name: rules for rules in rulebooks}
        self.followers = {name: self._follower(rules) for name, rules in self.rulebooks.items()}
        self.lines: list[TraceLine] = []
        self.actions: set[str] = set()
        self._refutable = Refutable(program.start)
        self._kinds: set[object] = set()
        self.skipped = 0
        self.unsupported: Counter[str] = Counter()

    @property
    def has_ended(self) -> bool:
        """Whether every reading has its report."""
        return all(follower.has_ended for follower in self.followers.values())

    def can_happen(self, event: AnyEvent) -> bool:
        """Whether a call can be judged in every state that remains, under every reading.

        A happening has to be possible there, and no document may be silent on what comes of it.
        """
        if isinstance(event, events.RegistryWrite | events.CaptureDelayPasses):
            return True
        possible = (
            (state, self.rulebooks[name])
            for name, follower in self.followers.items()
            if not follower.has_ended
            for state in follower.states_for(event)
        )
        return all(
            not is_unspecified(state, event)
            and (not isinstance(event, HAPPENINGS) or bool(step(state, event, rules)))
            for state, rules in possible
        )

    def follow(self, line: TraceLine) -> None:
        """Judge one more line."""
        self.lines.append(line)
        for follower, rules in self._live()[:1]:
            self._note_actions(follower, rules, line)
        live = self._live()
        for follower, _ in live:
            follower.follow(line)
        for follower, rules in live:
            if (
                follower.has_violations
                and self._reconsider
                and (
                    other := self._reconsider(rules, Trace(self.program.header, tuple(self.lines)))
                )
            ):
                name = rules.reading.name
                self.rulebooks[name], self.followers[name] = other, self._follower(other)
                self.followers[name].follow_all(self.lines)
        self._refutable.add(line, self._live())

    def _live(self) -> list[tuple[FactoredFollower, Rulebook]]:
        return [
            (follower, self.rulebooks[name])
            for name, follower in self.followers.items()
            if not follower.has_ended
        ]

    def _note_actions(self, follower: FactoredFollower, rules: Rulebook, line: TraceLine) -> None:
        """Record the actions of the first call of each kind, in one of the possible states."""
        kind = type(line.event), getattr(line.event, "code", None), line.returned
        if kind in self._kinds or width(self.program.header) > _NARROW:
            return
        self._kinds.add(kind)
        with suppress(*LOST):
            for outcome in step(follower.sample(line), line.event, rules):
                if line.returned is None or outcome.status.satisfied_by(
                    status_number(line.returned)
                ):
                    self.actions.update(move.action for move in outcome.moves)

    def execution(self, fault: Fault | None) -> Execution:
        """What it came to."""
        reports: Mapping[str, Report] = {
            name: follower.report() for name, follower in self.followers.items()
        }
        trace = Trace(self.program.header, tuple(self.lines))
        judgement = Judgement(reports, tuple(reports))
        actions = frozenset(self.actions)
        return Execution(
            program=self.program,
            trace=trace,
            judgement=judgement,
            fault=fault,
            actions=actions,
            skipped=self.skipped,
            unsupported=self.unsupported,
            tested=frozenset(self._refutable.rules),
        )
