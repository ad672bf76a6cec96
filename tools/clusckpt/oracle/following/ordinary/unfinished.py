"""Find the work that a trace shows to be unfinished, before the line that shows it.

A resource that is seen pending at line 9 was pending at line 8 too, and back to the line that
started it. A logged internal step, such as `DllOnline`, shows the same. So the lines are read
backwards, and what they show is carried up to the first one that can have restarted the resource.

A move that returned `ERROR_IO_PENDING` lasts for as long as polls show the old owner. In a trace
with `done`, such a request or a failover can last until the next poll that shows it finished, if
that comes within the pending time. So after a start at second 1 and a poll of `Online` at second
40, the restore may overwrite a write at second 2. A read of the registry before that poll ends the
work, unless a later poll shows it unfinished.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.common.calls import call_failed, checkpoint_events, resource_of
from clusckpt.oracle.following.explicit.line import is_pending_move
from clusckpt.oracle.following.explicit.logged_failures import RESTORE_FAILED
from clusckpt.oracle.following.factored.line_timing import Unfinished
from clusckpt.oracle.following.factored.outline import Outline
from clusckpt.oracle.following.factored.pace import GROUP_PENDING, PENDING
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.placements import Placements
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_STARTING, _STOPPING = _PENDING = tuple(map(state_label, PENDING))
_OFFLINE: Final = state_label(ResourceState.OFFLINE)
_STATE_BEFORE: Final[Mapping[type[events.Event], str]] = {
    events.BringOnline: _OFFLINE,
    events.TakeOffline: state_label(ResourceState.ONLINE),
    events.RestoreCheckpoint: _STARTING,
    events.DllOnline: _STARTING,
    events.DllOffline: _STOPPING,
    events.DllTerminate: _STOPPING,
}
"""The state that a logged step shows its resource to have been in."""

_MoveStep = (
    events.TakeOffline | events.DllOffline | events.DllTerminate | events.FailoverClusterGroup
)


def unfinished_work(
    cluster: Cluster, lines: Iterable[TraceLine], rules: Rulebook
) -> dict[int, Unfinished]:
    """Return what is unfinished after a line, by its index, for each line that changes that.

    Index -1 stands for the start. The result is empty if the trace shows nothing as unfinished.
    """
    relevant = [
        (index, line, moves)
        for index, (line, moves) in enumerate(_with_moves(lines))
        if not isinstance(line.event, events.RegistryWrite)
        or _shows_progress(line.observed)
        or (moves and line.observed)
    ]
    reader = _Reader(cluster, rules)
    groups = [*_groups_after(cluster, (line for _, line, _ in relevant))]
    work = Unfinished()
    found = {}
    for index, line, moves in reversed(relevant):
        reader.groups = groups.pop()
        earlier = reader.before_event(reader.before_observation(work, line.observed), line)
        if moves or work.moves:
            earlier = replace(earlier, moves=reader.slow_moves(work.moves, line, moves))
        if earlier != work:
            found[index] = work
            found[-1] = earlier
            work = earlier
    return found


def _groups_after(
    cluster: Cluster, lines: Iterable[TraceLine]
) -> Iterator[Mapping[Folded, Folded]]:
    """Yield the group of each resource after each line. A recreated one can have another."""
    placements = Placements(initial_state(Header(format="clusckpt-trace/1", cluster=cluster)))
    groups = {name: placement.group for name, placement in placements.latest.items()}
    for line in lines:
        if placements.follow(line):
            groups = {name: placement.group for name, placement in placements.latest.items()}
        yield groups


_Moves = Mapping[Folded, Folded | None]
"""Groups whose latest move returned 997, each with the node that the call named."""
_SlowMoves = Mapping[Folded, Folded | None]
"""Groups whose move a later line shows as unfinished, each with its polled owner.

The owner is None if a pending state or a logged step shows it instead.
"""


def _with_moves(lines: Iterable[TraceLine]) -> Iterator[tuple[TraceLine, _Moves]]:
    """Yield each line with the moves that may be in progress before it."""
    moves: _Moves = {}
    for line in lines:
        yield line, moves
        event = line.event
        if isinstance(event, events.MoveClusterGroup) and is_pending_move(line):
            moves = {**moves, fold(event.group): fold(event.node) if event.node else None}
        elif moves and not call_failed(line):
            moves = {
                group: node for group, node in moves.items() if not _ends_move(event, group, node)
            }


def _ends_move(event: events.Event, group: Folded, target: Folded | None) -> bool:
    """Return whether the owner and the states after an event may have another cause than a move."""
    if isinstance(event, events.NodeCrash):
        return target in {None, fold(event.node)}
    if event.traits.can_change("owners"):
        return fold(getattr(event, "group", group)) == group
    return event.traits.can_change("nodes") and event.traits.can_change("states")


def _shows_progress(seen: Observation | None) -> bool:
    return seen is not None and bool(seen.states or seen.groups or checkpoint_events(seen))


class _Reader:
    """Computes the work that is unfinished before a line, from what is unfinished after it."""

    def __init__(self, cluster: Cluster, rules: Rulebook) -> None:
        self._outline = Outline(cluster, rules)
        self.groups: Mapping[Folded, Folded] = {}  # of each resource, at the current line

    def before_observation(self, work: Unfinished, seen: Observation | None) -> Unfinished:
        """Replace what later lines show with what this observation shows."""
        if seen is None:
            return work
        states = {fold(name): label for name, label in seen.states.items()}
        shown = {fold(group): label for group, label in seen.groups.items()}
        busy = {self.groups.get(name) for name, label in states.items() if label in _PENDING}
        # A resource that waits for a pending one is unfinished too, whatever its own state is.
        held = {name: label for name, label in states.items() if self.groups.get(name) in busy}
        for entry in seen.logged or ():
            if entry.id in RESTORE_FAILED and entry.resource:
                held[fold(entry.resource)] = _STARTING
        kept = {name: value for name, value in work.states.items() if name not in states}
        pending = {group for group, label in shown.items() if label == GROUP_PENDING}
        return Unfinished(
            kept | {name: (label, frozenset()) for name, label in held.items()},
            work.groups.difference(shown) | pending,
            work.failovers,
            work.moves,
        )

    def _with_moves_shown(
        self, later: _SlowMoves, seen: Observation, owners: Mapping[Folded, Folded]
    ) -> dict[Folded, Folded | None]:
        """Add what a poll shows about each group.

        A group with a pending member gets None: its move is unfinished. A group that does not have
        None gets its polled owner: its move is unfinished unless the call named that node.
        """
        found = dict(later)
        for name, label in seen.states.items():
            if label in _PENDING and fold(name) in self.groups:
                found[self.groups[fold(name)]] = None
        for group, node in owners.items():
            if found.get(group, node) is not None:
                found[group] = node
        return found

    def slow_moves(self, later: _SlowMoves, line: TraceLine, requested: _Moves) -> _SlowMoves:
        """Return the moves that are known to be unfinished before a line.

        Args:
            later: those after the line, since the log is read backwards.
            line: the line.
            requested: the moves that were requested before the line, each with its target.
        """
        event = line.event
        seen = line.observed or Observation()
        owners = {fold(group): fold(node) for group, node in seen.owners.items()}
        found = self._with_moves_shown(later, seen, owners)
        name = resource_of(event)
        subject = fold(getattr(event, "group", "")) or self.groups.get(name, name)
        if isinstance(event, _MoveStep) and subject in requested:
            # After a failure, a failover to another node is no part of the move.
            if not hasattr(event, "node") or requested[subject] in {None, fold(event.node)}:
                found[subject] = None
        elif event.traits.origin != "service" and not call_failed(line):
            if event.traits.can_change("owners"):
                found.pop(subject, None)
            elif event.traits.can_change("states"):
                found = _shown_by_owners(found, owners, subject)
        return {
            group: node
            for group, node in found.items()
            if group in requested and (node is None or node != requested[group])
        }

    def before_event(self, work: Unfinished, line: TraceLine) -> Unfinished:
        """Drop the work that an event started, and add what the event shows."""
        event = line.event
        name = resource_of(event)
        group = fold(getattr(event, "group", "")) or self.groups.get(name, name)
        if call_failed(line):
            is_busy = status_number(line.returned or 0) == Status.ERROR_INVALID_STATE
            return replace(work, groups=work.groups | {group}) if is_busy else work
        if label := _STATE_BEFORE.get(type(event)):
            return replace(work, states={**work.states, name: (label, frozenset())})
        match event:
            case events.CaptureCheckpoint() | events.TakeSnapshot() | events.StoreSnapshot():
                # It may be the save that belongs to a stop.
                return replace(work, states={name: (_STOPPING, frozenset()), **work.states})
            case events.NodeCrash(node):
                states = {
                    other: (label, crashing | {fold(node)})
                    for other, (label, crashing) in work.states.items()
                }
                return replace(work, states=states, groups=frozenset())
            case events.NodeJoin():
                work = replace(work, failovers=frozenset())
            case events.RestoreClusterDatabase():
                work = Unfinished()
            case events.OnlineClusterResource() if line.returned is not None:
                # The request would have failed if the resource had been pending already.
                states = {
                    other: value
                    for other, value in work.states.items()
                    if other != name or value[0] != _STARTING
                }
                work = replace(work, states=states)
        return self._before_request(work, event, name, group)

    def _before_request(
        self, work: Unfinished, event: events.Event, name: Folded, group: Folded
    ) -> Unfinished:
        """A start that later lines show did not begin before a request to stop, and vice versa."""
        labels = (_STARTING, _OFFLINE)
        failovers = work.failovers
        match event:
            case events.OnlineClusterResource():
                ended = {name, *self._outline.providers.get(name, ())}
                labels = (_STOPPING, state_label(ResourceState.ONLINE))
            case events.OfflineClusterResource() | events.FailClusterResource():
                ended = {name, *self._outline.dependents.get(name, ())}
            case events.DeleteClusterResource():
                ended = {name}
            case (
                events.MoveClusterGroup()
                | events.FailoverClusterGroup()
                | events.FailbackClusterGroup()
            ):
                ended = {other for other, its_group in self.groups.items() if its_group == group}
                is_failover = isinstance(event, events.FailoverClusterGroup)
                failovers = failovers | {group} if is_failover else failovers - {group}
            case _:
                return work
        is_restart = not isinstance(
            event, events.OnlineClusterResource | events.OfflineClusterResource
        )
        states = {
            other: value
            for other, value in work.states.items()
            if other not in ended or not (is_restart or value[0] in labels)
        }
        return Unfinished(states, work.groups - {group}, failovers, work.moves)


def _shown_by_owners(
    moves: _SlowMoves, owners: Mapping[Folded, Folded], subject: Folded
) -> dict[Folded, Folded | None]:
    """Return the slow moves before an event that changes states in one group, or in all.

    The event may be why a resource is pending, so there only an owner still shows a slow move.
    """
    kept = {}
    for group, node in moves.items():
        if subject and group != subject:
            kept[group] = node
        elif owner := owners.get(group) or node:
            kept[group] = owner
    return kept
