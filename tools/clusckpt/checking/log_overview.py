"""Lay out a whole timed log on one axis: a bar for each run, and marks for lines."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from clusckpt.checking.log_table import node_of
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import TraceLine

_PLACES: Final = 1
"""Positions are percentages with this many decimals, which limits the marks of a long log."""


@dataclass(slots=True)
class Bar:
    """A run of a resource or a group, from its first line to its last."""

    name: str
    begin: float
    end: float


@dataclass(slots=True)
class Lane:
    """What one node has logged. `named` has the position of each line that the report names."""

    bars: list[Bar] = field(default_factory=list)
    writes: set[float] = field(default_factory=set)
    named: dict[int, float] = field(default_factory=dict)


def overview(
    cluster: Cluster, lines: Sequence[TraceLine], named: Collection[int]
) -> dict[str, Lane]:
    """Return the lane of each node, and of "" for requests and polls. Each line has a time."""
    first = lines[0].at or 0
    length = (lines[-1].at or 0) - first or 1
    nodes = {fold(node): node for node in cluster.nodes}
    lanes = {node: Lane() for node in (*cluster.nodes, "")}
    logged = _LoggedRuns(cluster, lanes)
    polled = _PolledRuns(cluster, lanes, lines)
    for line in lines:
        place = round(100 * ((line.at or 0) - first) / length, _PLACES)
        node = node_of(line, nodes)
        if line.event.traits.is_write:
            lanes[node].writes.add(place)
        if line.number in named:
            lanes[node].named[line.number] = place
        logged.follow(line, node, place)
        polled.follow(line, place)
    return {node: lane for node, lane in lanes.items() if lane != Lane()}


class _LoggedRuns:
    """Draws a bar from each `Started` line to the last line of that run."""

    def __init__(self, cluster: Cluster, lanes: Mapping[str, Lane]) -> None:
        self._lanes = lanes
        self._platform = cluster.platform
        self._roots = {
            fold(resource.name): [
                key_path(root.key, root.view, cluster.platform)
                for root in resource.registry_checkpoints
            ]
            for resource in cluster.resources
        }
        self._running: dict[tuple[Folded, str], Bar] = {}  # by resource and node
        self._latest_node: dict[Folded, str] = {}

    def follow(self, line: TraceLine, node: str, place: float) -> None:
        event = line.event
        if isinstance(event, events.Started):
            bar = Bar(event.resource, place, place)
            self._running[fold(event.resource), node] = bar
            self._lanes[node].bars.append(bar)
            self._latest_node[fold(event.resource)] = node
        path: FoldedPath = ()
        if isinstance(event, events.RegistryWrite):
            path = key_path(event.key, event.view, self._platform)
        for run, bar in [*self._running.items()]:
            if _is_of_run(event, path, run, self._roots, self._latest_node):
                bar.end = place
                if isinstance(event, events.Stopped | events.Died | events.NodeCrash):
                    del self._running[run]
        for resource in _seen_down(line):  # A later write is not one of this run.
            self._latest_node.pop(resource, None)


class _PolledRuns:
    """Draws a bar across the polls that show one owner, for each group without `Started` lines."""

    def __init__(
        self, cluster: Cluster, lanes: Mapping[str, Lane], lines: Sequence[TraceLine]
    ) -> None:
        self._lanes = lanes
        self._nodes = {fold(node): node for node in cluster.nodes}
        self._groups = {fold(resource.name): fold(resource.group) for resource in cluster.resources}
        starts = (line.event for line in lines if isinstance(line.event, events.Started))
        self._logging = {self._groups.get(fold(start.resource)) for start in starts}
        self._running: dict[Folded, tuple[str, Bar]] = {}  # each with its node

    def follow(self, line: TraceLine, place: float) -> None:
        for name, owner in _polled(line, self._groups, self._logging):
            former, bar = self._running.pop(fold(name), ("", Bar(name, place, place)))
            if host := self._nodes.get(fold(owner)):
                if host != former:
                    bar = Bar(name, place, place)
                    self._lanes[host].bars.append(bar)
                bar.end = place
                self._running[fold(name)] = host, bar


def _is_of_run(
    event: events.AnyEvent,
    path: FoldedPath,
    run: tuple[Folded, str],
    roots: Mapping[Folded, Sequence[FoldedPath]],
    latest: Mapping[Folded, str],
) -> bool:
    """Return whether a line is about a run. After a start elsewhere, only its own lines are."""
    resource, node = run
    is_here = fold(getattr(event, "node", None) or "") == fold(node)
    if isinstance(event, events.Alive | events.Stopped):
        return is_here and fold(event.resource) == resource
    if latest.get(resource) != node:
        return False
    if isinstance(event, events.RegistryWrite):
        return is_here and any(lies_under(root, path) for root in roots.get(resource, ()))
    if isinstance(event, events.Died):
        return fold(event.resource) == resource
    return is_here and isinstance(event, events.NodeCrash)


def _seen_down(line: TraceLine) -> list[Folded]:
    states = line.observed.states if line.observed else {}
    return [fold(name) for name, state in states.items() if state in {"Offline", "Failed"}]


def _polled(
    line: TraceLine, groups: Mapping[Folded, Folded], logging: Collection[Folded | None]
) -> Iterator[tuple[str, str]]:
    """Yield what a poll shows of the groups without `Started`, with the owner if it is online."""
    if seen := line.observed:
        owners = {fold(group): node for group, node in seen.owners.items()}
        states = [(name, groups.get(fold(name)), state) for name, state in seen.states.items()]
        states += ((name, fold(name), state) for name, state in seen.groups.items())
        for name, group, state in states:
            if group not in logging and (group in owners or state != "Online"):
                yield name, owners[group] if group and state == "Online" else ""
