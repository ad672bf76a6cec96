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


def overview(  # noqa: C901 - one pass over the lines
    cluster: Cluster, lines: Sequence[TraceLine], named: Collection[int]
) -> dict[str, Lane]:
    """Return the lane of each node, and of "" for requests and polls. Each line has a time."""
    first = lines[0].at or 0
    length = (lines[-1].at or 0) - first or 1
    nodes = {fold(node): node for node in cluster.nodes}
    groups = {fold(resource.name): fold(resource.group) for resource in cluster.resources}
    starts = (line.event for line in lines if isinstance(line.event, events.Started))
    logging = {groups.get(fold(start.resource)) for start in starts}
    lanes = {node: Lane() for node in (*cluster.nodes, "")}
    roots = {
        fold(resource.name): [
            key_path(root.key, root.view, cluster.platform)
            for root in resource.registry_checkpoints
        ]
        for resource in cluster.resources
    }
    running: dict[tuple[Folded, str], Bar] = {}
    latest: dict[Folded, str] = {}
    polled: dict[str, tuple[str, Bar]] = {}
    for line in lines:
        place = round(100 * ((line.at or 0) - first) / length, _PLACES)
        event = line.event
        node = node_of(line, nodes)
        if event.traits.is_write:
            lanes[node].writes.add(place)
        if line.number in named:
            lanes[node].named[line.number] = place
        if isinstance(event, events.Started):
            running[fold(event.resource), node] = Bar(event.resource, place, place)
            lanes[node].bars.append(running[fold(event.resource), node])
            latest[fold(event.resource)] = node
        path: FoldedPath = ()
        if isinstance(event, events.RegistryWrite):
            path = key_path(event.key, event.view, cluster.platform)
        for own in [own for own in running if _is_of_run(event, path, own, roots, latest)]:
            running[own].end = place
            if isinstance(event, events.Stopped | events.Died | events.NodeCrash):
                del running[own]
        for resource in _seen_down(line):  # A later write is not one of this run.
            latest.pop(resource, None)
        for name, owner in _polled(line, groups, logging):
            host = nodes.get(fold(owner), "")
            former, bar = polled.pop(fold(name), ("", Bar(name, place, place)))
            if host and host != former:
                bar = Bar(name, place, place)
                lanes[host].bars.append(bar)
            if host:
                bar.end = place
                polled[fold(name)] = host, bar
    return {node: lane for node, lane in lanes.items() if lane != Lane()}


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
