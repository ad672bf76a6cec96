"""Sightings retold as a trace of a cluster, so that the oracle can judge what a log says.

A log shows failures and saves, and nothing of what led to them: the header says so, and the oracle
assumes what is missing. A save that fails stands with event 1080, which goes with it (KB897666).

A cluster log names a key and not its resource, and event 1121 names a container and not its
provider; the cluster knows the rest, if there is just one such checkpoint.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from clusckpt.core.initial import crypto_checkpoint, registry_checkpoint
from clusckpt.core.names import Folded, fold, join_path
from clusckpt.core.rules.capture import SAVE_FAILED
from clusckpt.core.state import Checkpoint, CheckpointKind
from clusckpt.core.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
from clusckpt.files.messages import escaped, listed, quoted
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.events import ROOT_DELETED
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.events import CaptureCheckpoint, RestoreCheckpoint
from clusckpt_spec.formats.trace import (
    TRACE_FORMAT,
    Header,
    LoggedEvent,
    Missing,
    Observation,
    Trace,
    TraceLine,
)
from clusckpt_spec.formats.values import WrittenTree


@dataclass(frozen=True, slots=True)
class Placed:
    """A sighting with its resource and its checkpoint."""

    sighting: Sighting
    resource: Resource
    checkpoint: Checkpoint


@dataclass(frozen=True, slots=True)
class LeftOut:
    """A sighting that belongs to no checkpoint of the cluster for certain, and why.

    `log` is the name of the log that it is from.
    """

    log: str
    sighting: Sighting
    reason: str


class Places:
    """The checkpoints of a cluster, by what a log may call them."""

    def __init__(self, cluster: Cluster) -> None:
        """Look up every name of the cluster once."""
        self._nodes = frozenset(map(fold, cluster.nodes))
        self._named: dict[Folded, list[tuple[Resource, Checkpoint]]] = defaultdict(list)
        for resource in cluster.resources:
            for entry in resource.registry_checkpoints:
                checkpoint = registry_checkpoint(entry, cluster.platform)
                self._named[fold(entry.key)].append((resource, checkpoint))
            for given in resource.crypto_checkpoints:
                for name in {given, given.split("\\", 2)[-1]}:
                    self._named[fold(name)].append((resource, crypto_checkpoint(given)))

    def place(self, sighting: Sighting) -> Placed | str:
        """Find the one checkpoint that a sighting is about, or say why there is none."""
        if sighting.kind in (SightingKind.NOT_WRITTEN, SightingKind.NOT_FOUND):
            return "the entry may not concern the stored copy of a checkpoint"
        if not sighting.about:
            return "the entry names no key or key container"
        if sighting.node and fold(sighting.node) not in self._nodes:
            return f"the cluster has no node {quoted(sighting.node)}"
        about, owner = quoted(sighting.about), fold(sighting.resource)
        found = [one for one in self._named.get(fold(sighting.about), ()) if _is_of(one[0], owner)]
        if not found:
            of = f" of {quoted(sighting.resource)}" if owner else ""
            return f"the cluster has no checkpoint {about}{of}"
        if len(found) > 1:
            names = listed(resource.name for resource, _ in found)
            return f"{about} is checkpointed by several resources: {names}"
        return Placed(sighting, *found[0])


def _is_of(resource: Resource, name: Folded) -> bool:
    """Whether a resource has this name or identifier; any has, if none is told."""
    return not name or name in {fold(resource.name), fold(resource.id)}


NOT_LOGGED: Final[tuple[Missing, ...]] = ("registry", "lifecycle", "ownership", "hindrances")
"""What logs do not show: who wrote, what was brought online, what moved, who held a key."""

SKEW: Final = 300.0
"""Seconds. Clocks of one domain agree so far, or nobody could log on (Kerberos)."""

_LONGEST_CLOCK: Final = 255


@dataclass(frozen=True, slots=True)
class _Step:
    """A sighting when it was first or when it was last seen, by the clock of a node or a log."""

    placed: Placed
    at: datetime | None
    clock: str


def trace_of(
    cluster: Cluster, logs: Mapping[str, Iterable[Sighting]], skew: float = SKEW
) -> tuple[Trace, tuple[LeftOut, ...]]:
    r"""Retell what logs say of a cluster; what belongs to none of its checkpoints is left out.

    A sighting that was repeated stands there twice: when it was first and when it was last seen.

    Args:
        cluster: as it was designed when the logs were written.
        logs: the sightings of each log, by a name for it; it has a clock of its own where it does
            not say which node wrote it.
        skew: how far the clocks of two nodes may disagree, in seconds.

    >>> from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint, Resource
    >>> sql = Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint("Software\\Acme"),))
    >>> cluster = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), (sql,))
    >>> seen = Sighting(SightingKind.NOT_RESTORED, node="N1", about="Software\\Acme", event=1024)
    >>> [line.event for line in trace_of(cluster, {"System.xml": [seen]})[0].lines]
    [RestoreCheckpoint(resource='SQL', checkpoint='Software\\Acme')]
    """
    places, steps, left_out = Places(cluster), list[_Step](), list[LeftOut]()
    for name, log in logs.items():
        for sighting in log:
            found = _told(sighting, places, alone=len(logs) == 1)
            if isinstance(found, str):
                left_out.append(LeftOut(name, sighting, found))
                continue
            clock = sighting.node or escaped(name)[-_LONGEST_CLOCK:]
            steps.append(_Step(found, sighting.at, clock))
            if sighting.times > 1:
                steps.append(_Step(found, sighting.last, clock))
    lines = tuple(_lines(steps))
    several = len({line.clock for line in lines}) > 1
    known = [step.placed for step in steps]
    return Trace(_header(cluster, known, skew if several else None), lines), tuple(left_out)


def _told(sighting: Sighting, places: Places, *, alone: bool) -> Placed | str:
    """Place a sighting, or say why nobody knows what it means or when it was."""
    if sighting.kind is SightingKind.NOT_SAVED and sighting.status not in {None, ROOT_DELETED}:
        return f"no published rule explains status {sighting.status}"
    found = places.place(sighting)
    if isinstance(found, Placed) and not alone and not (sighting.at and sighting.at.tzinfo):
        return "the entry has no time zone, so it cannot be ordered relative to the other logs"
    return found


def _lines(steps: list[_Step]) -> Iterator[TraceLine]:
    """The lines in the order of time, or as they stand if the time of one is not known."""
    moments = [step.at for step in steps if step.at is not None]
    zoned = {moment.tzinfo is not None for moment in moments}
    if len(moments) < len(steps) or len(zoned) != 1:
        for number, step in enumerate(steps, 2):
            yield TraceLine(number, _event(step.placed), None, _observed(step.placed))
        return
    start = min(moments)
    timed = sorted(zip(moments, steps, strict=True), key=lambda pair: pair[0])
    for number, (moment, step) in enumerate(timed, 2):
        at = (moment - start).total_seconds()
        event, seen = _event(step.placed), _observed(step.placed)
        yield TraceLine(number, event, None, seen, at, step.clock)


def _event(placed: Placed) -> CaptureCheckpoint | RestoreCheckpoint:
    restored = placed.sighting.kind is SightingKind.NOT_RESTORED
    tried = RestoreCheckpoint if restored else CaptureCheckpoint
    return tried(placed.resource.name, placed.checkpoint.given)


def _observed(placed: Placed) -> Observation:
    """What was seen: the node that owned the resource, and if it failed, the event that says so."""
    resource, given, node = placed.resource, placed.checkpoint.given, placed.sighting.node
    owners = {resource.group: node} if node else {}
    if placed.sighting.kind is SightingKind.SAVED:
        return Observation(owners=owners)
    number = SAVE_FAILED
    if placed.sighting.kind is SightingKind.NOT_RESTORED:
        registry = placed.checkpoint.name.kind is CheckpointKind.REGISTRY
        number = REGISTRY_RESTORE_FAILED if registry else CRYPTO_RESTORE_FAILED
    return Observation(owners=owners, logged=(LoggedEvent(number, resource.name, given),))


def _header(cluster: Cluster, known: Iterable[Placed], skew: float | None) -> Header:
    """The header: at the start every node has each key and container, with contents unknown."""
    checkpoints = [placed.checkpoint for placed in known]
    keys: WrittenTree = {join_path(entry.root): {} for entry in checkpoints if entry.root}
    containers = {entry.given: "initial contents" for entry in checkpoints if not entry.root}
    return Header(
        TRACE_FORMAT,
        cluster,
        title="Checkpoint events from logs",
        registry=dict.fromkeys(cluster.nodes, keys) if keys else {},
        containers=dict.fromkeys(cluster.nodes, containers) if containers else {},
        missing=NOT_LOGGED,
        skew=skew,
    )
