"""Find the runs of a resource in a history, and the moments at which each can be captured.

The search for an order of the writes needs only two consequences of the rules:

1. While a resource is online on a node, only the logged writes change its trees there.
2. The next run begins with a version that the tree had. It is the last one if the run was saved,
   and otherwise any that is not older than the capture delay.

A run is *certain* if the model allows nothing else for it. That is so only for the events and
readings that this module lists. Any other run is a guess, which can suggest an order but cannot
show a violation. An application's log is taken at its word: a request that overlaps its `Stopped`
has neither restarted nor terminated the run.
"""

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Final, NamedTuple

from clusckpt.files.trace_line import SUCCESS_OR_OMITTED, has_status
from clusckpt.oracle.histories.accesses import Access
from clusckpt.oracle.histories.steps import Step, precedes
from clusckpt.oracle.partial_order import resource_of
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps.dependencies import resources_to_start
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN

_ONLINE: Final = state_label(ResourceState.ONLINE)

_Stop = events.OfflineClusterResource | events.FailClusterResource | events.Died
_Control = _Stop | events.OnlineClusterResource | events.MoveClusterGroup | events.NodeCrash
_Harmless = (
    events.RegistryWrite
    | events.CryptGenKey
    | events.Observe
    | events.NodeJoin
    | events.CaptureDelayPasses
    | events.BackupClusterDatabase
)


class Semantics(NamedTuple):
    """The runs of the model that a follower considers.

    `delay` is the longest capture delay in seconds, if there is one. `is_prompt` is true for the
    ordinary run, in which a start or a stop is finished when its request is.
    """

    rules: Rulebook
    delay: float | None = None
    is_prompt: bool = False


@dataclass(eq=False, slots=True)
class ResourceRun:
    """The time that a resource spends on one node.

    Attributes:
        first, start: the first step of the line that starts it, and the step that restores.
        restored: the step by which the restore is done; None if no step shows that.
        end, last: the steps at which it begins to stop, and at which it has stopped.
        is_orderly: whether it certainly ends without a failure or a termination.
    """

    node: Folded
    first: Step
    start: Step
    restored: Step | None
    end: Step | None = None
    last: Step | None = None
    is_orderly: bool = False
    is_certain: bool = True


def is_understood(step: Step) -> bool:
    """Return whether this module accounts for everything that a step can do to a registry."""
    event = step.event
    if isinstance(event, events.ClusterResourceControl):
        return not control_code(event.code).needs_all_access
    return step.closes or isinstance(event, _Control | _Harmless)


def _is_accepted(step: Step) -> bool:
    return step.returned in SUCCESS_OR_OMITTED or has_status(step, Status.ERROR_IO_PENDING)


def _is_unknown(step: Step) -> bool:
    return step.source is not None and step.source.returned == UNKNOWN


class Runs:
    """The runs of one resource, in the order of their times.

    Attributes:
        owner: the node that hosts the resource at the start of the trace.
        is_logged: whether they come from the application's view. Clock skew can then reorder them.
        is_complete: whether the resource is certainly offline everywhere between them.
    """

    def __init__(
        self, state: ClusterState, name: Folded, steps: Sequence[Step], semantics: Semantics
    ) -> None:
        """Read the steps of the resource's group and of the cluster, other than plain writes."""
        self._state, self._name, self.semantics = state, name, semantics
        self._group = group = state.resources[name].group
        self.owner = state.owner_of(name)
        self._needed = {*resources_to_start(state, name)}
        self._needing = {r for r in state.members(group) if name in resources_to_start(state, r)}
        self._waits = [s for s in steps if isinstance(s.event, events.CaptureDelayPasses)]
        self.runs: list[ResourceRun] = []
        starts = [step for step in steps if step.node and self._starts(step)]
        self.is_logged, self.is_complete = bool(starts), not semantics.rules.has_side_effects
        if starts:
            self._read_logs(steps, starts)
        else:
            self._read_requests(steps)

    def _starts(self, step: Step) -> bool:
        event = step.event
        is_start = isinstance(event, events.OnlineClusterResource)
        return is_start and resource_of(step.event) in self._needing and _is_accepted(step)

    def _stops(self, step: Step, node: Folded) -> bool:
        """Return whether a step can stop the resource on a node."""
        event = step.event
        if isinstance(event, events.NodeCrash):
            return fold(event.node) == node
        if not _is_accepted(step):
            return False
        if isinstance(event, events.MoveClusterGroup):
            return fold(event.node or "") != node
        return isinstance(event, _Stop) and resource_of(step.event) in self._needed

    def _read_logs(self, steps: Sequence[Step], starts: Sequence[Step]) -> None:
        """Pair each start with the next end on its node, which clock skew does not affect."""
        name, latest = self._name, dict[Folded, ResourceRun]()
        has_own_log = any(resource_of(step.event) == name for step in starts)
        firsts = {step.thread: step for step in reversed(steps)}
        lasts = {step.thread: step for step in steps}
        others: list[tuple[ResourceRun, Step]] = []
        for step in steps:
            run = latest.get(step.node or Folded(""))
            is_own = resource_of(step.event) == name
            if step.node and self._starts(step) and (is_own or not has_own_log):
                if has_own_log or run is None or run.end:
                    latest[step.node] = ResourceRun(step.node, firsts[step.thread], step, step)
                    self.runs.append(latest[step.node])
            elif run and is_own and isinstance(step.event, _Stop):
                run.is_certain &= run.end is None or run.end.node != run.node
                run.end, run.last = step, lasts[step.thread]
                is_finished = not step.opens or isinstance(run.last.event, events.DllOffline)
                run.is_orderly = is_finished and not isinstance(step.event, events.Died)
            elif isinstance(step.event, _Control):
                self.is_complete &= bool(step.node) and len(self._needed | self._needing) == 1
                for run in latest.values():
                    if self._stops(step, run.node) and not (run.last and precedes(run.last, step)):
                        others.append((run, step))
                        self._interrupt(run, step, has_own_log=has_own_log)
        for run, step in others:
            run.is_certain &= not _may_disturb(step, run)
        is_ordered = all(precedes(a, b) for a, b in pairwise(starts) if a.node != b.node)
        for run in self.runs:
            run.is_certain &= has_own_log or is_ordered

    def _interrupt(self, run: ResourceRun, step: Step, *, has_own_log: bool) -> None:
        """End a run at somebody else's step, unless its own log ends it."""
        is_move = isinstance(step.event, events.MoveClusterGroup)
        is_crash = isinstance(step.event, events.NodeCrash)
        is_failure = resource_of(step.event) == self._name and step.event.traits.origin == "tool"
        if run.end is None and (is_crash or is_failure or (is_move and not has_own_log)):
            run.end = run.last = step
            run.is_orderly = is_move
            run.is_certain &= not _is_unknown(step) and (not is_move or bool(step.node))
        elif is_crash and run.end and run.end.opens and not run.is_orderly:
            run.last = step

    def _read_requests(self, steps: Sequence[Step]) -> None:
        """Follow the operator's requests. The runs are certain up to the first unclear one."""
        owner, previous = self.owner, None
        is_prompt = self.semantics.is_prompt and not any(map(_shows_delay, steps))
        is_certain = is_prompt or not self._state.groups[self._group].preferred
        lasting = {step.thread for step in steps if step.closes}
        for position, step in enumerate(steps):
            run = self.runs[-1] if self.runs and self.runs[-1].end is None else None
            event, has_succeeded = step.event, has_status(step, Status.ERROR_SUCCESS)
            starts, stops = self._starts(step), self._stops(step, owner)
            if isinstance(event, _Control) and _is_accepted(step) and self._concerns(step):
                is_ordered = previous is None or precedes(previous, step)
                is_certain &= is_ordered and self._is_clear(step)
                for earlier in () if is_certain else self.runs[-2:]:
                    earlier.is_certain = False
                previous = step
            if run and stops:
                run.end = run.last = step
                run.restored = run.restored or (step if event.traits.origin == "request" else None)
                run.is_certain &= run.restored is not None
                run.is_orderly = event.traits.origin == "request" and (
                    is_prompt or step.thread not in lasting
                )
            if stops and isinstance(event, events.MoveClusterGroup | events.NodeCrash):
                owner, is_known = self._destination(steps, position, owner)
                starts, run, has_succeeded = run is not None, None, False
                is_certain &= is_known
            if starts and run is None:
                run = ResourceRun(owner, step, step, step if is_prompt or has_succeeded else None)
                run.is_certain = is_certain
                self.runs.append(run)
            is_later = run and (step.thread == run.start.thread or precedes(run.start, step))
            if run and is_later and run.restored is None and self._shows_online(step):
                run.restored = step
        self.is_complete &= is_certain or bool(self.runs)

    def _concerns(self, step: Step) -> bool:
        return (
            not resource_of(step.event) or resource_of(step.event) in self._needed | self._needing
        )

    def _is_clear(self, step: Step) -> bool:
        """Return whether a request has one possible effect on where the resource runs."""
        has_succeeded = has_status(step, Status.ERROR_SUCCESS)
        if isinstance(step.event, events.OfflineClusterResource):
            return has_succeeded and len(self._needed | self._needing) == 1
        if isinstance(step.event, events.OnlineClusterResource):
            owner, resource = self.owner, self._state.resources[self._name]
            can_start = not self.runs and owner in resource.possible_owners
            return not _is_unknown(step) and (step.returned is not None or can_start)
        if isinstance(step.event, events.NodeCrash):
            return not _is_unknown(step)
        return has_succeeded and isinstance(step.event, events.MoveClusterGroup)

    def _destination(self, steps: Sequence[Step], index: int, old: Folded) -> tuple[Folded, bool]:
        """Return where a move or a crash takes the group, and whether that is more than a guess."""
        cause = steps[index]
        if isinstance(cause.event, events.MoveClusterGroup) and cause.event.node:
            return fold(cause.event.node), True
        others = sorted({*self._state.nodes} - {old}) or [old]
        for step in map(steps.__getitem__, range(index, len(steps))):
            if step is not cause and isinstance(step.event, _Control | events.NodeJoin):
                break
            if step.observed and (step is cause or precedes(cause, step)):
                owners = {fold(group): fold(node) for group, node in step.observed.owners.items()}
                if owner := owners.get(self._group):
                    return owner, owner != old
                if self._shows_online(step) and len(self._state.nodes) == 2:  # noqa: PLR2004
                    return others[0], True
                read = {*map(fold, step.observed.registry)}
                others = [node for node in others if node in read] or others
        return others[0], False

    def _shows_online(self, step: Step) -> bool:
        states = step.observed.states.items() if step.observed and not step.closes else ()
        return any(fold(name) == self._name and label == _ONLINE for name, label in states)

    def is_saved(self, run: ResourceRun) -> bool:
        """Return whether the next run gets every change that was made before this one stopped."""
        return not self.semantics.rules.delays_captures or self.is_saved_whole(run)

    def is_saved_whole(self, run: ResourceRun) -> bool:
        """Return whether that includes the changes that were made while it was starting."""
        return run.is_orderly and self.semantics.rules.saves_at_offline

    def captured_in_time(self, run: ResourceRun, accesses: Iterable[Access]) -> list[Step]:
        """Return the writes of an unsaved run that were captured because enough time passed."""
        delay, end = self.semantics.delay, run.end
        if end is None or self.semantics.rules.reading.may_skip_capture:
            return []
        count = bisect_left(self._waits, end.begin, key=lambda step: step.begin)
        waits = [w for w in self._waits[max(count - 4, 0) : count + 1] if precedes(w, end)]
        waits = [wait for wait in waits if not _is_unknown(wait)][-1:]
        # No capture is due while the resource is offline pending.
        limit = None if delay is None or end.at is None else end.at - delay

        def is_old(step: Step) -> bool:
            done = step.at if step.done is None else step.done
            is_overdue = limit is not None and done is not None and done < limit
            return is_overdue or any(precedes(step, wait) for wait in waits)

        steps = (access.step for access in accesses if not access.action.is_optional)
        return [step for step in steps if is_old(step) and precedes(step, end)]


def _may_disturb(step: Step, run: ResourceRun) -> bool:
    """Return whether somebody else's step may have stopped a logged run before its end."""
    # A request that overlaps the stop is its cause. One before a death may have saved the tree.
    is_cause = run.end and not precedes(step, run.end)
    is_requested = not step.node and not isinstance(step.event, events.NodeCrash)
    has_died = run.end and isinstance(run.end.event, events.Died)
    is_inside = precedes(run.start, step) and not is_cause and (run.end or is_requested)
    return step is not run.end and bool(is_inside or (is_requested and has_died))


def _shows_delay(step: Step) -> bool:
    """Return whether a step may let the ordinary run leave work unfinished."""
    seen = None if step.closes else step.observed
    labels = [*seen.states.values(), *seen.groups.values()] if seen else []
    is_busy = has_status(step, Status.ERROR_INVALID_STATE) or bool(seen and seen.logged)
    return is_busy or any("Pending" in label for label in labels)
