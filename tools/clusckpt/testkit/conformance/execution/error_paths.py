"""Make the calls of a program that tests an error path, and judge only what it is about.

We test checkpoints, not argument checks. So at a call that the model must or may refuse, any
failing status is a refusal, and only wrong data after it is a violation. Anything else that is
unexpected there ends the program as *not tested*. The model decides which calls those are, so a
program keeps its tolerance when it is shrunk.
"""

from collections.abc import Callable, Sequence
from typing import Final

from msgspec.structs import replace

from clusckpt.files.traces.trace_checks import ClusterNames, event_faults
from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.oracle.blame import REFUSED_WITH
from clusckpt.oracle.following import UNDECIDED_ERRORS, FactoredFollower
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.programs.program import continues_burst
from clusckpt.testkit.conformance.programs.sandbox import SIBLING_BACKUPS
from clusckpt.testkit.systems.system import FaultKind, SystemFault, SystemUnderTest
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Answer
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, ObservedTree, TraceLine

SUCCESSES: Final = frozenset({Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING})

_SOME_FAILURE: Final = 31
"""ERROR_GEN_FAILURE, which the model allows only where it allows every failing status."""

ObserveAfter = Callable[[AnyEvent, Answer, bool], TraceLine]
"""Returns the line of a call. The flag is true if another write follows, so nothing is read."""


class _NotTested(Exception):
    """The system has left the model in a way that breaks no checkpoint rule."""


class ErrorPath:
    """The execution of one such program.

    Attributes:
        _down: the nodes that are down, in the order in which they stopped.
        _is_forming: whether every node has stopped, and some have yet to join again.
        _has_refused: whether a call has failed, which may have changed a persistent state.
        _unanswered: a call that may have been refused, but returned no status.
        _is_in_burst: whether the present call is a write that another one follows.
        _registries: each node's data when it was last observed.
    """

    def __init__(self, system: SystemUnderTest, run: CheckedRun, observe: ObserveAfter) -> None:
        """Start after the reset. `observe` returns the line of a call that has been made."""
        self._system = system
        self._run = run
        self._observe = observe
        self._nodes = run.program.start.cluster.nodes
        self._down: list[str] = []
        self._quorum = "online"
        self._is_forming = False
        self._has_refused = False
        self._unanswered = ""
        self._is_in_burst = False
        self._registries: dict[str, ObservedTree] = {}

    def make_calls(self, calls: Sequence[AnyEvent], names: ClusterNames) -> None:
        """Make the calls that can happen, and leave the cluster with all nodes and its quorum."""
        run = self._run
        for index, event in enumerate(calls):
            if run.has_ended:
                break
            self._is_in_burst = continues_burst(calls, index)
            try:
                if next(event_faults(event, names), None) or not run.can_happen(event):
                    run.skipped += 1
                elif line := self._call(event):
                    run.follow(line)
            except _NotTested as reason:
                run.not_tested = f"{type(event).__name__}: {reason}"
                break
            except UNDECIDED_ERRORS:
                run.not_tested = "there were too many possible states"
                break
        self._recover(calls)

    def _call(self, event: AnyEvent) -> TraceLine | None:
        """Make a call, and return what is to be judged of it."""
        run = self._run
        is_request = event.traits.origin in {"request", "tool"}
        if is_request and self._is_forming and len(self._down) < len(self._nodes):
            reason = "the cluster may still be waiting for a node"
            raise _NotTested(reason)
        is_refusable = is_request and any(_may_refuse(f, event) for f in run.live_followers)
        is_new_path = (
            isinstance(event, events.BackupClusterDatabase) and event.path in SIBLING_BACKUPS
        )
        stops_all = len(self._down_after(event)) == len(self._nodes)
        is_tolerated = is_refusable or is_new_path or stops_all or self._is_forming
        line = self._line_of(event, is_tolerated=is_tolerated or bool(self._unanswered))
        if line is None:
            return None
        if has_succeeded(line):
            # Without a status, only the model knows that a restore has stopped no node.
            if line.returned is not None or self._all_allow(TraceLine(0, event, 0)):
                self._note(event)
        elif isinstance(event, events.NodeJoin) and self._is_forming and self._down[1:]:
            return None  # The node has refused to form the cluster, so it is still down.
        elif (is_new_path and not is_refusable) or event.traits.origin == "environment":
            reason = f"it failed with status {line.returned}"
            raise _NotTested(reason)
        judged = self._judged_part(line, is_refusable=is_refusable)
        self._registries |= _seen(line).registry
        return judged

    def _line_of(self, event: AnyEvent, *, is_tolerated: bool) -> TraceLine | None:
        run = self._run
        name = type(event).__name__
        run.sent.append(event)
        try:
            return self._observe(event, self._system.call(event), self._is_in_burst)
        except SystemFault as error:
            fault = error.fault
            is_skipped = fault.kind is FaultKind.UNSUPPORTED and fault.method != "observe"
            if is_tolerated or (is_skipped and event.traits.risk):
                run.needs_restart = not is_skipped
                raise _NotTested(fault.detail) from error
            if not is_skipped:
                raise
            # The other calls may still show a loss.
            run.not_tested = f"{name}: {fault.detail}"
            run.sent.pop()
            return None
        except Exception as error:  # An adapter in this process has no other way to fail.
            if not is_tolerated:
                raise
            raise _NotTested(repr(error)) from error

    def _down_after(self, event: AnyEvent) -> list[str]:
        match event:
            case events.NodeCrash():
                return [*self._down, event.node]
            case events.NodeJoin():
                return [node for node in self._down if node != event.node]
            case events.RestoreClusterDatabase():
                return [node for node in self._nodes if node != event.node]
            case events.QuorumChange(quorum="lost"):
                return [*self._nodes]
            case _:
                return self._down

    def _note(self, event: AnyEvent) -> None:
        self._down = self._down_after(event)
        if len(self._down) in {0, len(self._nodes)}:
            self._is_forming = bool(self._down)
        if isinstance(event, events.QuorumChange):
            self._quorum = event.quorum

    def _judged_part(self, line: TraceLine, *, is_refusable: bool) -> TraceLine:
        event = line.event
        if self._is_forming:
            line = replace(line, observed=self._start_while_forming(line))
        if self._unanswered and not self._all_allow(line):
            reason = f"the model lacks this result, but {self._unanswered} returned no status"
            raise _NotTested(reason)
        if is_refusable and not has_succeeded(line):
            self._has_refused = True
            return self._refusal(line)
        if is_refusable and not self._all_allow(line):
            return self._unexpected_success(line)
        if is_refusable and line.returned is None:
            self._unanswered = type(event).__name__
        # A refused request may have changed whether the resource starts by itself. The program
        # asks for a start next, and its data is judged.
        may_start = event.traits.origin == "environment" and event.traits.starts != "none"
        if self._has_refused and may_start and not self._all_allow(line):
            return replace(line, observed=Observation())
        return line

    def _unexpected_success(self, line: TraceLine) -> TraceLine:
        """Return what to judge of a call that could be refused, and whose result the model lacks.

        After a refusal, the program moves and starts the resource to show its data. If only the
        data is unexpected, that of the start is judged.
        """
        without_data = replace(line, observed=replace(_seen(line), registry={}, stored={}))
        if not (self._has_refused and line.returned is not None and self._all_allow(without_data)):
            reason = "it returned no failing status, and the model lacks its result"
            raise _NotTested(reason)
        return line if isinstance(line.event, events.OnlineClusterResource) else without_data

    def _refusal(self, line: TraceLine) -> TraceLine:
        """Return a refused call without what we do not test: its exact status and its output."""
        if not all(_may_refuse(follower, line.event) for follower in self._run.live_followers):
            reason = "only some readings refuse it"
            raise _NotTested(reason)
        seen = replace(_seen(line), output=None, bytes_returned=None)
        line = replace(line, observed=seen)
        if not self._all_allow(replace(line, observed=None)):
            line = replace(line, returned=None, extra={REFUSED_WITH: line.returned})
        rejecting = [f for f in self._run.live_followers if f.rejection_if_next(line)]
        data = replace(line, observed=replace(seen, states={}, owners={}, groups={}))
        if any(follower.rejection_if_next(data) is None for follower in rejecting):
            reason = "the refusal changed states or owners, but no data"
            raise _NotTested(reason)
        if not (rejecting or self._is_forming) and self._registries.keys() - {
            *seen.registry,
            *self._down,
        }:
            reason = "the refusal stopped a node, but changed no data"
            raise _NotTested(reason)
        return data if rejecting else line

    def _start_while_forming(self, line: TraceLine) -> Observation:
        """Return what shows a start on a node that has joined. One that waits has old data."""
        seen = _seen(line)
        node = line.event.node if isinstance(line.event, events.NodeJoin) else ""
        if node not in seen.registry:
            return Observation()
        registry = {node: seen.registry[node]}
        online = {name: state for name, state in seen.states.items() if state == "Online"}
        if online and {*seen.owners.values()} == {node}:
            return Observation(states=online, owners=seen.owners, registry=registry)
        has_changed = registry[node] != self._registries.get(node, registry[node])
        may_have_started = bool(online) or not seen.states
        return Observation(registry=registry if has_changed and may_have_started else {})

    def _all_allow(self, line: TraceLine) -> bool:
        """What is tolerated must not rule out a reading, which the rest of the run may need."""
        return not any(follower.rejection_if_next(line) for follower in self._run.live_followers)

    def _recover(self, calls: Sequence[AnyEvent]) -> None:
        """Undo the disruptions of a program that has ended early. The next reset does the rest."""
        joins = [events.NodeJoin(node) for node in reversed(self._down)]
        recovery: list[AnyEvent] = [join for join in joins if join in calls]
        if self._quorum != "online":
            recovery.insert(0, events.QuorumChange("online"))
        for event in recovery:
            try:
                self._system.call(event)
            except SystemFault:
                self._run.needs_restart = True


def _seen(line: TraceLine) -> Observation:
    return line.observed or Observation()


def _may_refuse(follower: FactoredFollower, event: AnyEvent) -> bool:
    rejection = follower.rejection_if_next(TraceLine(0, event, _SOME_FAILURE))
    if rejection is None:
        return True
    outcomes = (candidate.outcome for candidate in rejection.after)
    return any(outcome and outcome.status not in SUCCESSES for outcome in outcomes)
