"""Sort the lines of application logs into lifetimes.

A *lifetime* is a `Started` line with the later lines of its resource on its node.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from math import inf

from msgspec.structs import replace

from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.preparation.intervals import ROUNDING, Call, begin_of, margin_of
from clusckpt.oracle.preparation.polls import (
    MAX_PENDING_SECONDS,
    OFFLINE,
    ONLINE,
    PENDING,
    STARTING,
    STOPPING,
    Poll,
    Request,
    group_of,
    is_accepted,
    is_pending,
    polls_in,
)
from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_model.rules.restore import touches
from clusckpt_model.state import Checkpoint
from clusckpt_model.steps.dependencies import resources_to_start
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Header


@dataclass(eq=False, slots=True)
class Lifetime:
    """The application on one node, from a start to its end.

    Attributes:
        calls: the later calls and reads on that node that concern the resource's keys.
        polls: the lines that show a state of the resource, with that state.
        death: a logged `Died` or `FailClusterResource`.
        crash: a logged event that stopped the node before the lifetime was over.
        restart: the next start on the same node.
        previous, following: the resource's lifetimes before and after this one, on any node.
        causes: the operator's requests that led to the start.
        requests: those that ask it to stop.
        outage: a logged failure or database restore since the previous start.
        rejoins: whether the node had to join the cluster again, and no line says so.
        successor: a start that ends it, of this resource or of its group on another node.
        bounds: the lines that show it to be over.
    """

    resource: Folded
    node: str
    start: Call
    stop: Call | None = None
    calls: list[Call] = field(default_factory=list)
    polls: list[tuple[Call, str]] = field(default_factory=list)
    death: Call | None = None
    crash: Call | None = None
    restart: Call | None = None
    previous: "Lifetime | None" = field(default=None, repr=False)
    following: "Lifetime | None" = field(default=None, repr=False)
    causes: list[Call] = field(default_factory=list)
    requests: list[Call] = field(default_factory=list)
    outage: Call | None = None
    rejoins: bool = False
    successor: Call | None = None
    bounds: list[Call] = field(default_factory=list)

    @property
    def latest_end(self) -> float:
        """The time after which the application can make no more calls."""
        ends = [call.end for call in (*self.bounds, self.crash) if call]
        return min([*ends, self.stop.end + MAX_PENDING_SECONDS if self.stop else inf])


def start_time(lifetime: Lifetime) -> float:
    """Return the sort key of a lifetime."""
    return lifetime.start.begin


class Lifetimes:
    """The lifetimes of a trace, each list in the order of the times.

    Attributes:
        logged: the resources that log `Started` or `Stopped`.
        stops: each `Stopped`, and whether another line may have stopped the resource before it.
        writes: the changes to a resource's keys on a node, whoever made them.
        polls: by group, the lines that show its owner or states.
        due: by the index of an operator's request, the time of the line that it led to.
    """

    def __init__(
        self, header: Header, calls: Sequence[Call], groups: Mapping[Folded, Folded]
    ) -> None:
        """Read calls that are sorted by time, and extend the intervals of some requests."""
        self.state, self.margin, self.groups = initial_state(header), margin_of(header), groups
        own = (call.line.event for call in calls if isinstance(call.line.event, events.RunEvent))
        self.logged = {fold(event.resource) for event in own}
        self.of_group: dict[Folded, list[Lifetime]] = defaultdict(list)
        self.of_resource: dict[Folded, list[Lifetime]] = defaultdict(list)
        self.stops: list[tuple[Call, events.Stopped, bool]] = []
        self.writes: dict[tuple[Folded, Folded], list[Call]] = defaultdict(list)
        self.polls: dict[Folded, list[tuple[Call, Poll]]] = defaultdict(list)
        self.joins: dict[Folded, list[Call]] = defaultdict(list)
        self.due: dict[int, float] = {}
        self.providers, self.sharers = cache(self._providers), cache(self._sharers)
        self.needed_by = cache(self._needed_by)
        self._users = cache(self._resources_with_key)
        self._on_node: dict[Folded, dict[Folded, Lifetime]] = defaultdict(dict)
        self._crashes: dict[Folded, list[Call]] = defaultdict(list)
        self._requests: dict[Folded | None, list[Call]] = defaultdict(list)
        self._operated: set[Folded | None] = set()
        self._crashed: set[Folded] = set()
        self._reloaded: dict[Folded, Call] = {}
        self._has_new_roots = False
        # A resource without a log of its own runs where the operator's lines last put it.
        self._owners = {name: group.owner for name, group in self.state.groups.items()}
        self._unlogged_online: set[Folded] = set()
        self._of_unlogged: set[int] = set()
        for call in calls if self.logged else ():
            self._read(call)
        lifetimes = [lifetime for same in self.of_group.values() for lifetime in same]
        for lifetime in lifetimes:
            self._ignore_lagging_polls(lifetime)
            self._find_end(lifetime)
        for call in calls if lifetimes else ():
            for group, poll in polls_in(call.line.observed, groups).items():
                self.polls[group].append((call, poll))

    def is_before(self, first: Call, second: Call, time: float | None = None) -> bool:
        """Return whether a call certainly ends before another begins, or before its given time."""
        time = second.begin if time is None else time
        if first.clock == second.clock:
            return (first.end, first.index) < (time, second.index)
        return first.end + self.margin < time

    def may_be_of_another(self, call: Call, lifetime: Lifetime) -> bool:
        """Return whether another resource that covers a call's key was running on the node."""
        event, others = call.line.event, self.sharers(lifetime.resource)
        if others and isinstance(event, events.KeyEvent):
            others = others.intersection(self._users(event.key, event.view))
        for name in others:
            count = bisect_right(self.of_resource[name], call.end, key=start_time)
            for other in self.of_resource[name][max(count - 2, 0) : count]:
                is_here = fold(other.node) == fold(lifetime.node)
                if is_here and call.begin <= other.latest_end + self.margin:
                    return True
        return bool(others) and call.index in self._of_unlogged

    def _read(self, call: Call) -> None:
        event, seen = call.line.event, call.line.observed
        if isinstance(event, events.KeyEvent):
            self._note(call, fold(event.node), self._users(event.key, event.view))
        elif isinstance(event, events.Started):
            self._start(call, event)
        elif isinstance(event, events.Stopped):
            self._stop(call, event)
        elif isinstance(event, Request):
            self._read_request(call, event)
        else:
            self._read_other(call)
        if seen is None:
            return
        for node, tree in seen.registry.items() if isinstance(event, events.Observe) else ():
            for key in tree:
                self._note(call, fold(node), self._users(key, "native"))
        for group, poll in polls_in(seen, self.groups).items():
            self._read_poll(call, group, poll)

    def _read_poll(self, call: Call, group: Folded, poll: Poll) -> None:
        if poll.owner:
            self._owners[group] = poll.owner
        for lifetime in self._latest(group):
            is_here = poll.owner in {None, fold(lifetime.node)}
            label = poll.state_of(lifetime.resource) if is_here else OFFLINE
            if label and call is not lifetime.start and call is not lifetime.stop:
                lifetime.polls.append((call, label))

    def _latest(self, group: Folded | None) -> list[Lifetime]:
        members = (name for name in sorted(self.logged) if self.groups[name] == group)
        return [lifetime for name in members for lifetime in self.of_resource[name][-1:]]

    def _note(self, call: Call, node: Folded, users: Sequence[Folded]) -> None:
        here, event = self._on_node[node], call.line.event
        is_read = isinstance(event, events.Observe)
        # The header lacks the roots that the trace adds.
        for name in users or (sorted(self.logged) if self._has_new_roots else ()):
            if event.traits.is_write:
                self.writes[name, node].append(call)
            if name in self._unlogged_online and self._owners[self.groups[name]] == node:
                self._of_unlogged.add(call.index)
            # A read with another clock is somebody else's.
            if name in here and not (is_read and call.clock != here[name].start.clock):
                here[name].calls.append(call)

    def _read_other(self, call: Call) -> None:
        """Note what the operator or the environment did."""
        event, nodes = call.line.event, self.state.nodes
        match event:
            case events.CryptGenKey(node, container):
                self._note(call, fold(node), self._resources_with_container(container))
            case events.NodeCrash(node):
                self._crash(call, [fold(node)])
            case events.RestoreClusterDatabase(node=node) if is_accepted(call.line):
                self._crash(call, [*nodes])
                self._crashed.remove(fold(node))
                self._reloaded = dict.fromkeys(self.logged, call)
            case events.QuorumChange("lost"):
                self._crash(call, [*nodes])
            case events.NodeJoin(node) if is_accepted(call.line):
                self._crashed.discard(fold(node))
                self.joins[fold(node)].append(call)
            case events.FailClusterResource(resource) | events.Died(resource):
                for lifetime in self.of_resource[fold(resource)][-1:]:
                    lifetime.death = lifetime.death or call
            case events.ClusterResourceControl():
                self._has_new_roots = True

    def _crash(self, call: Call, nodes: Sequence[Folded]) -> None:
        self._crashed.update(nodes)
        for node in nodes:
            self._crashes[node].append(call)

    def _read_request(self, call: Call, event: Request) -> None:
        group, name = group_of(event, self.groups), resource_of(event)
        is_start = isinstance(event, events.OnlineClusterResource)
        self._operated.add(None if is_start else group)
        if not (group and is_accepted(call.line)):
            return
        waiting = self._requests[group]
        waiting[:] = [r for r in waiting if is_start or not _is_start_request(r)]
        waiting.append(call)
        if name and name not in self.logged:
            (self._unlogged_online.add if is_start else self._unlogged_online.discard)(name)
        target = fold(getattr(event, "node", None) or "")
        self._owners[group] = target or self._owners.get(group, target)
        for lifetime in self._latest(group):
            if not is_start and name in {"", lifetime.resource} and target != fold(lifetime.node):
                lifetime.requests.append(call)

    def _start(self, call: Call, event: events.Started) -> None:
        name, node = fold(event.resource), fold(event.node)
        group, new = self.groups[name], Lifetime(name, event.node, call)
        if earlier := self._on_node[node].get(name):
            earlier.restart = call
        for previous in self.of_resource[name][-1:]:
            new.previous, previous.following = previous, new
        waiting, old = self._requests[group], new.previous
        moves = [r for r in waiting if isinstance(r.line.event, events.MoveClusterGroup)]
        own = [move for move in moves if fold(getattr(move.line.event, "node", "") or node) == node]
        for move in () if own else moves:
            stop = old.stop if old else None
            if stop and self.is_before(move, stop) and self.is_before(stop, call):
                waiting.remove(move)  # The group went elsewhere, so the move is over.
        new.causes = own + [
            request
            for request in filter(_is_start_request, waiting)
            if name in self.needed_by(resource_of(request.line.event))
            if not (old and self.is_before(request, old.stop or old.death or old.start))
        ]
        self._lead_to(call, [r for r in new.causes if resource_of(r.line.event) in {"", name}])
        new.rejoins, new.outage = node in self._crashed, self._reloaded.pop(name, None)
        self._crashed.discard(node)
        self._on_node[node][name], self._owners[group] = new, node
        self.of_group[group].append(new)
        self.of_resource[name].append(new)

    def _stop(self, call: Call, event: events.Stopped) -> None:
        name, node = fold(event.resource), fold(event.node)
        group, lifetime = self.groups[name], self._on_node[node].get(name)
        own = (r for r in self._requests[group] if resource_of(r.line.event) == name)
        self._lead_to(call, [request for request in own if not _is_start_request(request)])
        is_in_doubt = group in self._operated or bool(self._crashes[node])
        is_over = lifetime is None or bool(lifetime.stop or lifetime.death)
        self.stops.append((call, event, is_in_doubt or is_over))
        if lifetime:
            lifetime.stop = lifetime.stop or call

    def _lead_to(self, call: Call, requests: Sequence[Call]) -> None:
        """Let requests that have no known end take effect as late as the line that they led to."""
        for request in requests:
            if request.line.done is None or is_pending(request.line):
                request.end = max(request.end, call.end + ROUNDING)
                request.line = replace(request.line, returned=None, done=call.line.at)
            self.due[request.index] = min(call.end + ROUNDING, request.end)
            self._requests[group_of(request.line.event, self.groups)].remove(request)

    def _ignore_lagging_polls(self, lifetime: Lifetime) -> None:
        """Drop the pending states that were seen just after `Started` or just before `Stopped`.

        The Cluster service learns of a start after the application, and of a stop before it.
        """
        start, stop, following = lifetime.start, lifetime.stop, lifetime.following
        end = stop or lifetime.death
        limit = end.begin if end else (start.end + start_time(following)) / 2 if following else inf
        inside = [(call, label) for call, label in lifetime.polls if start.end < call.begin < limit]
        for edge, polls, state in ((start, inside, STARTING), (stop, inside[::-1], STOPPING)):
            for call, label in polls if edge else ():
                is_near = edge and abs(call.begin - edge.begin) <= MAX_PENDING_SECONDS
                if not (is_near and label in {state, PENDING} and (seen := call.line.observed)):
                    break
                name, group = lifetime.resource, self.groups[lifetime.resource]
                states = {r: state for r, state in seen.states.items() if fold(r) != name}
                groups = {g: state for g, state in seen.groups.items() if fold(g) != group}
                call.line = replace(call.line, observed=replace(seen, states=states, groups=groups))
                lifetime.polls = [poll for poll in lifetime.polls if poll[0] is not call]

    def _find_end(self, lifetime: Lifetime) -> None:
        """Work out what ended a lifetime, now that all starts and crashes are known."""
        last, crashes = lifetime.stop or lifetime.start, self._crashes[fold(lifetime.node)]
        first = bisect_left(crashes, 1, key=lambda crash: not self.is_before(crash, last))
        # Within the clock skew, a crash that seems to precede a start is taken to do so.
        crash = next((c for c in crashes[first : first + 2] if c.end >= lifetime.start.begin), None)
        possible, certain = self._successors(lifetime)
        bounds = [*filter(None, (certain, lifetime.restart, lifetime.death))]
        bounds += [
            poll
            for poll, label in lifetime.polls
            if label not in {ONLINE, STOPPING, PENDING} and self.is_before(last, poll)
        ][:1]
        if stop := lifetime.stop:
            ended = (r for r in lifetime.requests if r.line.returned is not None)
            bounds += [r for r in ended if r.end > stop.end and not is_pending(r.line)][:1]
        if crash and lifetime.restart and crash.begin > lifetime.restart.begin:
            crash = None
        if crash and any(self.is_before(bound, crash) for bound in bounds):
            crash = None
        lifetime.crash, lifetime.bounds, lifetime.successor = crash, bounds, certain or possible
        if following := lifetime.following:
            following.outage = following.outage or crash or lifetime.death

    def _successors(self, own: Lifetime) -> tuple[Call | None, Call | None]:
        """Return the first start that may end a lifetime, and the first that certainly does."""
        lifetimes, possible = self.of_group[self.groups[own.resource]], None
        first = bisect_left(lifetimes, own.start.begin - self.margin, key=start_time)
        for other in map(lifetimes.__getitem__, range(first, len(lifetimes))):
            is_rival = other.resource == own.resource or fold(other.node) != fold(own.node)
            if is_rival and other is not own and not self.is_before(other.start, own.start):
                possible = possible or other.start
                if self.is_before(own.start, other.start):
                    return possible, other.start
        return possible, None

    def polls_between(self, group: Folded, begin: float, end: float) -> list[tuple[Call, Poll]]:
        """Return the polls of a group that begin between two times."""
        polls = self.polls[group]
        first, last = (bisect_left(polls, t, key=lambda p: begin_of(p[0])) for t in (begin, end))
        return polls[first:last]

    def _needed_by(self, name: Folded) -> list[Folded]:
        """Return a resource and its dependencies."""
        return resources_to_start(self.state, name) if name in self.state.resources else [name]

    def _providers(self, name: Folded) -> list[Folded]:
        """Return the dependencies that have no log, and so start and die with a resource."""
        return [other for other in self.needed_by(name) if other not in {name, *self.logged}]

    def checkpoints(self, name: Folded) -> list[Checkpoint]:
        """Return the checkpoints of a resource and of its `providers`."""
        resources = map(self.state.resources.get, (name, *self.providers(name)))
        return [entry for found in resources if found for entry in found.checkpoints.values()]

    def _sharers(self, name: Folded) -> frozenset[Folded]:
        """Return the other resources that checkpoint some of the same data."""
        own = self.checkpoints(name)
        return frozenset(
            other
            for other, resource in self.state.resources.items()
            if other not in {name, *self.providers(name)}
            if any(
                touches(theirs, mine) for theirs in resource.checkpoints.values() for mine in own
            )
        )

    def _resources_with_container(self, container: str) -> list[Folded]:
        return [
            name
            for name in sorted(self.state.resources)
            if container_id(container) in {container_id(e.given) for e in self.checkpoints(name)}
        ]

    def _resources_with_key(self, key: str, view: View) -> list[Folded]:
        path = key_path(key, view, self.state.platform)
        return [
            name
            for name in sorted(self.state.resources)
            if any(e.root and overlap(e.folded_root, path) for e in self.checkpoints(name))
        ]


def _is_start_request(call: Call) -> bool:
    return isinstance(call.line.event, events.OnlineClusterResource)
