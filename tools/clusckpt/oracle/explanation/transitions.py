"""Find the writes that may have come while their resource was starting, stopping or moving.

A run that explains a log has picked one order, in which such a write may look like an offline
change. So this module reads only the log. Each request, poll or step is a *sign* of where a
resource is, and a start or a stop lies in a *window* between two consecutive signs:

- after a sign that shows it pending, as a request that returns 997 does, for the pending time;
- before a sign that shows a change which no earlier line has announced;
- within a request that returns 0.

No verdict depends on this. Where the owner is not known, a window covers every possible owner.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cache
from math import inf
from typing import Final, NamedTuple

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.oracle.blame.seen_trees import SeenTrees
from clusckpt.oracle.common.calls import call_failed, may_be_pending
from clusckpt.oracle.coverage.written_data import written_slot
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import FAILED, OFFLINE, ONLINE, PENDING, STARTING, STOPPING, Write
from clusckpt_model.logs.moments import Moment, by_end, earliest_from, first_not_before, precedes
from clusckpt_model.logs.times import PENDING_SECONDS
from clusckpt_model.names import Folded, fold
from clusckpt_model.steps.dependencies import transitive_dependencies
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

PendingWrites = dict[tuple[int, Folded], str]
"""By the line of a write and a resource, `STARTING` or `STOPPING`. If both may be so, the first."""

_Nodes = frozenset[Folded]
_NOWHERE: Final[_Nodes] = frozenset()

_STATE_AFTER: Final[dict[type[events.Event], str]] = {
    events.BringOnline: STARTING,
    events.DllOnline: ONLINE,
    events.TakeOffline: STOPPING,
    events.Stopped: STOPPING,
    events.DllOffline: OFFLINE,
    events.DllTerminate: OFFLINE,
}


class _Sign(NamedTuple):
    """The nodes on which a resource may be online, stopping and starting after a line."""

    moment: Moment
    online: _Nodes = _NOWHERE
    stopping: _Nodes = _NOWHERE
    starting: _Nodes = _NOWHERE

    @property
    def nodes(self) -> _Nodes:
        return self.online | self.stopping | self.starting


class _Window(NamedTuple):
    """Two moments, and two times, between which a resource may stop or start on some nodes."""

    first: Moment
    last: Moment
    stopping: _Nodes
    starting: _Nodes
    earliest: float = -inf
    latest: float = inf


def writes_in_transitions(trace: PreparedTrace) -> PendingWrites:
    """Return the successful writes to a checkpoint that may overlap a start, a stop or a move."""
    signs = _Signs(trace.header)
    others = _moments(trace, are_writes=False)
    for moment in sorted(others, key=lambda moment: (moment.early, moment.first)):
        signs.read(moment)
    windows = signs.finish()
    ends = {name: [window.last for window in own] for name, own in windows.items()}
    begins = {name: earliest_from([w.first for w in own]) for name, own in windows.items()}
    trees = SeenTrees(initial_state(trace.header))
    found: PendingWrites = {}
    resources: dict[object, set[Folded]] = {}
    for write in _moments(trace, are_writes=True) if windows else ():
        line = write.line
        if isinstance(line.event, Write) and has_succeeded(line):
            place = getattr(line.event, "key", None), getattr(line.event, "view", None)
            if place not in resources or place[0] is None:  # This is the slow part.
                (key, _), _ = written_slot(trace.header, line.event)
                resources[place] = windows.keys() & {own.resource for own in trees.covering(key)}
            for name in resources[place]:
                if states := {*_states_at(write, windows[name], begins[name], ends[name])}:
                    found[line.number, name] = STARTING if STARTING in states else STOPPING
    return found


def _states_at(
    write: Moment, windows: list[_Window], begins: list[Moment], ends: list[Moment]
) -> Iterator[str]:
    """Yield the pending states that a resource may have on the node of a write.

    The windows are sorted by their `ends`. `begins` has the earliest beginning from each one on.
    """
    for index in range(first_not_before(ends, write), len(windows)):
        window = windows[index]
        if precedes(write, begins[index]):
            return
        is_in_time = window.earliest <= write.end and write.begin <= window.latest
        if is_in_time and not (precedes(write, window.first) or precedes(window.last, write)):
            if write.node in window.starting:
                yield STARTING
            if write.node in window.stopping:
                yield STOPPING


def _moments(trace: PreparedTrace, *, are_writes: bool) -> Iterator[Moment]:
    """Yield the writes, or all lines that can be signs. Writes need not be in memory."""

    def is_wanted(line: TraceLine) -> bool:
        is_write = isinstance(line.event, Write)
        return is_write if are_writes else not is_write or line.observed is not None

    if trace.history:
        return (moment for moment in trace.history.moments if is_wanted(moment.line))
    return (_at_place(line, rank) for rank, line in enumerate(trace.lines) if is_wanted(line))


def _at_place(line: TraceLine, rank: float) -> Moment:
    """Return the moment of a line that only its place in the file orders."""
    node = fold(getattr(line.event, "node", None) or "")
    begin, end = (-inf, inf) if line.at is None else (line.at, line.at)
    place = rank, 0, 0
    return Moment(line, node, Folded(""), begin, end, place, place, place, place)


_BEGINNING: Final = _at_place(TraceLine(0, events.Observe()), -inf)
_END: Final = _at_place(TraceLine(0, events.Observe()), inf)


class _Signs:
    """Turns the signs of each resource with a checkpoint into windows."""

    def __init__(self, header: Header) -> None:
        state = initial_state(header)
        self._pending_time = (header.pending_timeout or PENDING_SECONDS) + (header.skew or 0)
        self._nodes = frozenset(state.nodes)
        self._owners = {name: frozenset({group.owner}) for name, group in state.groups.items()}
        self._groups = {name: resource.group for name, resource in state.resources.items()}
        self._providers = cache(lambda name: {name, *transitive_dependencies(state, [name])})
        self._members = defaultdict[Folded, list[Folded]](list)
        self._latest: dict[Folded, _Sign] = {}
        self._requests: dict[Folded, Moment] = {}  # the latest for each resource
        self._windows = defaultdict[Folded, list[_Window]](list)
        for name, resource in state.resources.items():
            if resource.checkpoints:
                self._members[resource.group].append(name)
                self._latest[name] = _Sign(_BEGINNING)

    def finish(self) -> dict[Folded, list[_Window]]:
        """Return the windows of each resource that has any, in the order of their ends."""
        for name in self._latest:
            self._announce(name, _Sign(_END))
        return {
            name: sorted(windows, key=lambda window: by_end(window.last))
            for name, windows in self._windows.items()
        }

    def read(self, moment: Moment) -> None:
        """Take the call of a line, and then its observation."""
        event = moment.line.event
        name = fold(getattr(event, "resource", ""))
        if isinstance(event, events.Started):
            self._started(moment, name)
        elif state := _STATE_AFTER.get(type(event)):
            if self._is_news(name, moment):
                self._announce(name, self._sign(name, moment, state))
        elif isinstance(event, events.OnlineClusterResource | events.OfflineClusterResource):
            self._start_or_stop(moment, name)
        elif isinstance(event, events.MoveClusterGroup):
            self._move(moment, fold(event.group))
        elif isinstance(event, events.FailoverClusterGroup | events.FailbackClusterGroup):
            self._owners[fold(event.group)] = frozenset({moment.node}) & self._nodes or self._nodes
        elif not call_failed(moment.line):
            self._restart(moment, name)
        if moment.line.observed:
            self._poll(moment, moment.line.observed)

    def _announce(self, name: Folded, sign: _Sign) -> None:
        """Take a sign that says nothing about the time before it."""
        before = self._latest[name]
        if before.stopping or before.starting:
            # A move has a stop and a start, and each may take the pending time.
            phases = bool(before.stopping) + bool(before.starting)
            latest = before.moment.end + phases * self._pending_time
            window = _Window(before.moment, sign.moment, before.stopping, before.starting)
            self._windows[name].append(window._replace(latest=latest))
        self._latest[name] = sign

    def _discover(self, name: Folded, sign: _Sign) -> None:
        """Take a sign that shows what has happened at some time since the one before."""
        before = self._latest[name]
        self._announce(name, sign)
        if not sign.online or sign.online != before.online:
            stopping = before.online | sign.stopping
            starting = sign.online | sign.starting
            if stopping or starting:
                self._windows[name].append(_Window(before.moment, sign.moment, stopping, starting))

    def _is_news(self, name: Folded, moment: Moment) -> bool:
        """A line that overlaps a request may show the state from before that request."""
        request = self._requests.get(name, _BEGINNING)
        return name in self._latest and (request is moment or precedes(request, moment))

    def _sign(self, name: Folded, moment: Moment, state: str) -> _Sign:
        owners = self._owners[self._groups[name]]
        before = self._latest[name]
        # After the request for a move, `owners` is the target already.
        stopping = before.stopping or before.online or owners
        signs = {
            ONLINE: _Sign(moment, online=owners),
            STARTING: _Sign(moment, starting=owners),
            STOPPING: _Sign(moment, stopping=stopping, starting=before.starting),
            PENDING: _Sign(moment, stopping=stopping, starting=owners),
        }
        return signs.get(state, _Sign(moment))

    def _started(self, moment: Moment, name: Folded) -> None:
        node = frozenset({moment.node})
        if self._is_news(name, moment):
            self._owners[self._groups[name]] = node
            window = _Window(self._latest[name].moment, moment, _NOWHERE, node)
            self._announce(name, _Sign(moment, node))
            self._windows[name].append(window._replace(earliest=moment.begin - self._pending_time))

    def _request(self, name: Folded, pending: _Sign) -> None:
        moment = pending.moment
        self._windows[name].append(_Window(moment, moment, pending.stopping, pending.starting))
        if not call_failed(moment.line):
            self._requests[name] = moment
            finished = _Sign(moment, pending.starting)
            self._announce(name, pending if may_be_pending(moment.line) else finished)

    def _start_or_stop(self, moment: Moment, requested: Folded) -> None:
        is_start = isinstance(moment.line.event, events.OnlineClusterResource)
        for name in self._members.get(self._groups.get(requested, Folded("")), ()):
            before = self._latest[name]
            if is_start and not before.online and name in self._providers(requested):
                self._request(name, self._sign(name, moment, STARTING))
            elif not is_start and before.nodes and requested in self._providers(name):
                self._request(name, _Sign(moment, stopping=before.nodes))

    def _move(self, moment: Moment, group: Folded) -> None:
        owners = self._owners.get(group, _NOWHERE)
        targets = frozenset({moment.node}) if moment.node else self._nodes - owners or self._nodes
        if len(owners) == 1 and owners == targets:
            return
        if has_succeeded(moment.line):
            self._owners[group] = targets
        elif not call_failed(moment.line):
            self._owners[group] = owners | targets
        for name in self._members.get(group, ()):
            if nodes := self._latest[name].nodes:
                self._request(name, _Sign(moment, stopping=nodes, starting=targets))

    def _restart(self, moment: Moment, failed: Folded) -> None:
        """Let the resources that a failure hits start again, on any node."""
        event = moment.line.event
        groups: Iterable[Folded] = ()
        if isinstance(event, events.FailClusterResource | events.Died) and failed in self._groups:
            groups = [self._groups[failed]]
        elif isinstance(event, events.NodeCrash | events.RestoreClusterDatabase):
            is_crash = isinstance(event, events.NodeCrash)
            groups = [
                g for g, nodes in self._owners.items() if moment.node in nodes or not is_crash
            ]
        for group in groups:
            self._owners[group] = self._nodes
            for name in self._members.get(group, ()):
                if nodes := self._latest[name].nodes:
                    self._announce(name, _Sign(moment, stopping=nodes, starting=self._nodes))

    def _poll(self, moment: Moment, seen: Observation) -> None:
        states: dict[Folded, str] = {}
        shown = {fold(group): frozenset({fold(node)}) for group, node in seen.owners.items()}
        for group, owner in shown.items():
            members = self._members.get(group, ())
            if all(self._is_news(name, moment) for name in members):
                self._owners[group] = owner
            for name in members:
                if (online := self._latest[name].online) and online != owner:
                    states[name] = ONLINE if owner <= online else STARTING
        for group_name, state in seen.groups.items():
            if state in {ONLINE, OFFLINE, PENDING}:
                states |= dict.fromkeys(self._members.get(fold(group_name), ()), state)
        states |= {fold(name): state for name, state in seen.states.items()}
        for name, state in states.items():
            if self._is_news(name, moment):
                self._polled(name, moment, state, has_owner=self._groups[name] in shown)

    def _polled(self, name: Folded, moment: Moment, state: str, *, has_owner: bool) -> None:
        before = self._latest[name]
        is_requested = before.moment is self._requests.get(name)
        is_moving = is_requested and before.stopping and before.starting
        is_early = moment.begin <= before.moment.end + self._pending_time
        if state == ONLINE and is_moving and is_early and not has_owner:
            return  # The move may not have stopped it yet.
        if not has_owner and _is_unannounced(before, state):
            self._owners[self._groups[name]] = self._nodes  # Its cause may move the group too.
        self._discover(name, self._sign(name, moment, state))


def _is_unannounced(before: _Sign, state: str) -> bool:
    """Return whether a poll shows a failure, or a stop or a start that no line has begun."""
    if before.online:
        return state != ONLINE
    return state == FAILED or (state in {STARTING, ONLINE} and not before.starting)
