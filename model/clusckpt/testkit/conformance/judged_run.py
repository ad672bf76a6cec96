"""The run of a program: its trace so far, and what each reading makes of it."""

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from clusckpt.core.names import fold
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import ClusterState
from clusckpt.core.steps import step
from clusckpt.core.steps.elementary import RUNNING
from clusckpt.files.trace_line import status_number
from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.replay import LOST
from clusckpt.oracle.tested import rules_of_line
from clusckpt.testkit.conformance.program import Program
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
    `tested` the rules that determined what came under the first reading;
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


def is_unwritten(state: ClusterState, event: AnyEvent) -> bool:
    """Whether no document says what comes of a call in a state.

    A database is restored on a node whose service is stopped; a resource is created in a group
    whose owner is down, or the group is moved to that owner; a resource fails on which another,
    running one depends.
    """
    match event:
        case events.RestoreClusterDatabase(node=node):
            return not state.nodes[fold(node)].up
        case events.CreateClusterResource(group=group):
            owner = state.groups.get(fold(group))
            return owner is not None and not state.nodes[owner.owner].up
        case events.MoveClusterGroup(group=group, node=str(node)):
            its_owner = state.groups[fold(group)].owner
            return its_owner == fold(node) and not state.nodes[its_owner].up
        case events.FailClusterResource(resource=resource):
            return any(
                fold(resource) in one.dependencies and one.state in RUNNING
                for one in state.resources.values()
            )
        case _:
            return False


def is_undecided(execution: Execution) -> bool:
    """Whether no reading is known to explain an execution, and none could be ruled out."""
    kinds = {one.kind for one in execution.judgement.reports.values()}
    return VerdictKind.UNDECIDED in kinds and VerdictKind.CONFORMS not in kinds


class JudgedRun:
    """The trace so far, with a follower for each reading."""

    def __init__(self, program: Program, rulebooks: Sequence[Rulebook]) -> None:
        """Begin with the cluster of a program, judged by the rulebooks of some readings."""
        self.program = program
        self.rulebooks = {rules.reading.name: rules for rules in rulebooks}
        self.followers = {
            name: FactoredFollower(program.header, rules) for name, rules in self.rulebooks.items()
        }
        self.lines: list[TraceLine] = []
        self.actions: set[str] = set()
        self.tested: set[RuleID] = set()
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
        if isinstance(event, events.RegistryWrite):
            return True
        possible = (
            (state, self.rulebooks[name])
            for name, follower in self.followers.items()
            if not follower.has_ended
            for state in follower.states_for(event)
        )
        return all(
            not is_unwritten(state, event)
            and (not isinstance(event, HAPPENINGS) or bool(step(state, event, rules)))
            for state, rules in possible
        )

    def follow(self, line: TraceLine) -> None:
        """Judge one more line."""
        self.lines.append(line)
        for name, follower in self.followers.items():
            if not follower.has_ended:
                self._note_actions(follower, self.rulebooks[name], line)
            follower.follow(line)
        self._note_tested(line)

    def _note_actions(self, follower: FactoredFollower, rules: Rulebook, line: TraceLine) -> None:
        """Record the actions that explain a call's status in one of the possible states."""
        if isinstance(line.event, events.RegSetValueEx):
            self.actions.add("write")
            return
        with suppress(*LOST):
            for outcome in step(follower.sample(line), line.event, rules):
                if line.returned is None or outcome.status.satisfied_by(
                    status_number(line.returned)
                ):
                    self.actions.update(move.action for move in outcome.moves)

    def _note_tested(self, line: TraceLine) -> None:
        """Note which rules a line puts to the test; later readings are not asked about that."""
        first = next(iter(self.followers.values()))
        report = first.report()
        if report.violation is not None:
            self.tested.add(report.violation.rule)
        elif not first.has_ended:
            self.tested.update(rules_of_line(first, line))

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
            tested=frozenset(self.tested),
        )
