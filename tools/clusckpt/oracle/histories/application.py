"""Replace `Started` and `Stopped` by the requests and deaths that they imply.

| Line | Events |
|---|---|
| `Started` | move the group to the node, and bring the resource online |
| `Stopped` | take the resource offline |
| no `Stopped` before the next start | `Died` |

A *run* lasts from `Started` to the next of these lines for the same resource and node. Nobody logs
when a run dies, so it dies right after the last line that shows it alive. A later death could only
add captures, and those can happen at once anyway.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from math import inf
from typing import Final

from msgspec.structs import replace

from clusckpt.files.trace_line import SUCCESS_OR_OMITTED, has_status
from clusckpt.oracle.histories.intervals import Call, margin_of
from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_model.steps.dependencies import resources_to_start
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_ONLINE: Final = state_label(ResourceState.ONLINE)


@dataclass(slots=True)
class _Run:
    """A run of the application on one node.

    Attributes:
        last: the latest call that shows the run alive.
        unfinished: its calls that never returned.
        successor: the start that shows it to be over, unless it logs `Stopped`.
        until: the time up to which a call can belong to it.
    """

    resource: Folded
    node: str
    last: Call
    unfinished: list[Call] = field(default_factory=list)
    successor: Call | None = None
    until: float = inf

    def note(self, call: Call) -> None:
        if call.begin > self.until:
            return
        if call.is_open:
            self.unfinished.append(call)
        if _alive_at(call) >= _alive_at(self.last):
            self.last = call


def _alive_at(call: Call) -> float:
    return call.begin if call.is_open else call.end


class ApplicationView:
    """The lines that stand for each `Started` and `Stopped` of a trace.

    Attributes:
        implied: by the index of such a line, the lines that replace it.
        deaths: by the index of the last line of a run that died, the start that shows its death,
            and the lines that cause it.
    """

    def __init__(self, header: Header, calls: Sequence[Call]) -> None:
        """Read the calls in the order of their times, and shorten or extend some intervals."""
        self.implied: dict[int, list[TraceLine]] = {}
        self.deaths: dict[int, list[tuple[Call, list[TraceLine]]]] = defaultdict(list)
        self._state, self._margin = initial_state(header), margin_of(header)
        self._names = {name: resource.name for name, resource in self._state.resources.items()}
        self._groups = {fold(entry.name): entry.group for entry in header.cluster.resources}
        own = [call.line.event for call in calls if isinstance(call.line.event, events.RunEvent)]
        self._logged = {fold(event.resource) for event in own}
        if not own:
            return
        self._providers = cache(self._unlogged_providers)
        self._writers = cache(self._resources_with_key)
        self._runs: dict[Folded, dict[Folded, _Run]] = defaultdict(dict)
        self._requests: list[Call] = []
        self._operated: set[Folded] = set()
        self._crashed: set[Folded] = set()
        self._has_new_roots = False
        for call in sorted(calls, key=lambda call: (call.begin, call.clock)):
            self._read(call)
        for runs in self._runs.values():
            for run in runs.values():
                self._end_without_stop(run)

    def _read(self, call: Call) -> None:
        event, seen = call.line.event, call.line.observed
        if isinstance(event, events.RegistryWrite):
            runs = self._runs[fold(event.node)]
            for name in runs.keys() & self._writers(
                event.key, event.view, is_open=self._has_new_roots
            ):
                runs[name].note(call)
        elif isinstance(event, events.Started):
            self._start(call, event)
        elif isinstance(event, events.Stopped):
            self._stop(call, event)
        elif isinstance(event, events.MoveClusterGroup):
            self._read_request(call, event.group)
        elif isinstance(event, events.OfflineClusterResource):
            self._read_request(call, self._groups.get(fold(event.resource), ""))
        else:
            self._read_other(call)
        for resource, label in seen.states.items() if seen else ():
            for run in self._live_runs(resource) if label == _ONLINE else ():
                run.note(call)

    def _live_runs(self, resource: str) -> list[_Run]:
        found = (runs.get(fold(resource)) for runs in self._runs.values())
        return [run for run in found if run and run.successor is None]

    def _read_other(self, call: Call) -> None:
        """Note what the operator or the environment did."""
        event = call.line.event
        match event:
            case events.CryptGenKey(node, container):
                for name, run in self._runs[fold(node)].items():
                    if container_id(container) in self._containers(name):
                        run.note(call)
            case events.NodeCrash(node):
                # The log has the death of these runs already.
                self._runs[fold(node)].clear()
                self._crashed.add(fold(node))
            case events.FailClusterResource(resource):
                for run in self._live_runs(resource):
                    del self._runs[fold(run.node)][run.resource]
            case events.CreateClusterResource(resource, group):
                self._names[fold(resource)], self._groups[fold(resource)] = resource, group
            case events.ClusterResourceControl():
                self._has_new_roots = True

    def _read_request(self, call: Call, group: str) -> None:
        """Note a request to move or to stop, and whether it can last beyond its line."""
        self._operated.add(fold(group))
        is_accepted = call.line.returned in SUCCESS_OR_OMITTED and call.line.done is None
        if is_accepted or has_status(call.line, Status.ERROR_IO_PENDING):
            self._requests.append(call)

    def _start(self, call: Call, event: events.Started) -> None:
        name, node, line = fold(event.resource), fold(event.node), call.line
        group = self._groups.get(name, event.resource)
        for place, runs in self._runs.items():
            for run in runs.values():
                is_left = place != node and fold(self._groups.get(run.resource, "")) == fold(group)
                if run.successor is None and (run.resource == name or is_left):
                    run.successor, run.until = call, call.end + self._margin
        if previous := self._runs[node].get(name):
            self._end_without_stop(previous)
        self._runs[node][name] = _Run(name, event.node, call)
        self._extend_requests(call, events.MoveClusterGroup, "group", group)
        lines = [TraceLine(line.number, events.MoveClusterGroup(group, event.node))]
        if node in self._crashed:
            self._crashed.remove(node)
            lines.insert(0, TraceLine(line.number, events.NodeJoin(event.node), "unknown"))
        seen = _with_own_state(line.observed, event, group, _ONLINE)
        online = events.OnlineClusterResource(event.resource)
        self.implied[call.index] = [*lines, TraceLine(line.number, online, None, seen)]

    def _stop(self, call: Call, event: events.Stopped) -> None:
        name, line = fold(event.resource), call.line
        group = self._groups.get(name, event.resource)
        run = self._runs[fold(event.node)].pop(name, None)
        for unfinished in run.unfinished if run else ():
            unfinished.end = min(unfinished.end, call.begin)
        self._extend_requests(call, events.OfflineClusterResource, "resource", name)
        lines = []
        if run is None or fold(group) in self._operated:
            # The application ran until now, whatever the operator had asked for.
            seen = Observation({event.resource: _ONLINE}, {group: event.node})
            lines.append(TraceLine(line.number, events.Observe(), None, seen))
        seen = _with_own_state(line.observed, event, group, None)
        offline = events.OfflineClusterResource(event.resource)
        self.implied[call.index] = [*lines, TraceLine(line.number, offline, 0, seen)]

    def _extend_requests(self, call: Call, kind: type, field: str, name: str) -> None:
        """Let the operator's requests that led to a line take effect as late as that line."""
        for request in self._requests[:]:
            event = request.line.event
            if isinstance(event, kind) and fold(getattr(event, field)) == fold(name):
                request.end = max(request.end, call.end)
                request.line = replace(request.line, returned=None, done=call.line.at)
                self._requests.remove(request)

    def _end_without_stop(self, run: _Run) -> None:
        """Record the death of a run, unless it lasts until the end of the trace."""
        if run.successor is None:
            return
        for call in run.unfinished:
            call.end = max(call.begin, min(call.end, _alive_at(run.last)))
        number, name = run.successor.line.number, self._names.get(run.resource, run.resource)
        here = Observation(owners={self._groups[run.resource]: run.node})
        lines = [TraceLine(number, events.Died(name), None, here)]
        lines += (
            TraceLine(number, events.Died(self._names[provider]))
            for provider in self._dying_providers(run, run.successor)
        )
        self.deaths[run.last.index].append((run.successor, lines))

    def _dying_providers(self, run: _Run, successor: Call) -> Iterator[Folded]:
        """Yield the providers that may have died with a run, because no log shows otherwise."""
        has_moved = fold(getattr(successor.line.event, "node", "")) != fold(run.node)
        others = self._logged - {run.resource}
        for provider in self._providers(run.resource):
            if has_moved or not any(provider in self._providers(other) for other in others):
                yield provider

    def _unlogged_providers(self, name: Folded) -> list[Folded]:
        needed = resources_to_start(self._state, name) if name in self._state.resources else []
        return [provider for provider in needed if provider not in self._logged]

    def _containers(self, name: Folded) -> set[Folded]:
        return {
            container_id(entry.given)
            for owner in (name, *self._providers(name))
            if owner in self._state.resources
            for entry in self._state.resources[owner].checkpoints.values()
        }

    def _resources_with_key(self, key: str, view: View, *, is_open: bool) -> list[Folded]:
        """Return whose runs a write belongs to. `is_open`: the header may lack its checkpoint."""
        path, resources = key_path(key, view, self._state.platform), self._state.resources
        found = [
            name
            for name in sorted(self._logged & {*resources})
            if any(
                entry.root and overlap(entry.folded_root, path)
                for owner in (name, *self._providers(name))
                for entry in resources[owner].checkpoints.values()
            )
        ]
        return found or (sorted(self._logged) if is_open else [])


def _with_own_state(
    seen: Observation | None, event: events.RunEvent, group: str, state: str | None
) -> Observation:
    """Add what the line itself says. The application may see its own resource as pending."""
    seen, name = seen or Observation(), fold(event.resource)
    states = {other: label for other, label in seen.states.items() if fold(other) != name}
    owners = {other: node for other, node in seen.owners.items() if fold(other) != fold(group)}
    own = {event.resource: state} if state else {}
    return replace(seen, states=states | own, owners=owners | {group: event.node})
