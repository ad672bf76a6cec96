"""Convert log sightings to a trace, so that the oracle can check them against the rules.

A log shows failures and saves but not what led to them. The trace header declares what is missing,
and the oracle infers it. A failed save is recorded with event 1080, which accompanies it
(KB897666).

A cluster log names a key but not its resource, and event 1121 names a container but not its
provider. The design supplies the rest if exactly one checkpoint matches.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.events import ROOT_DELETED
from clusckpt.messages.text import escaped, listed, quoted
from clusckpt_model.initial import crypto_checkpoint, registry_checkpoint
from clusckpt_model.names import Folded, fold, join_path
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.state import Checkpoint, CheckpointKind
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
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
class MatchedSighting:
    """A sighting with the resource and checkpoint that it refers to."""

    sighting: Sighting
    resource: Resource
    checkpoint: Checkpoint


@dataclass(frozen=True, slots=True)
class OmittedSighting:
    """A sighting that was left out of the trace, with the name of its `log` and the reason."""

    log: str
    sighting: Sighting
    reason: str


class CheckpointIndex:
    """The checkpoints of a cluster, indexed by the names that a log may use for them."""

    def __init__(self, cluster: Cluster) -> None:
        """Index the checkpoints of a cluster."""
        self._nodes = frozenset(map(fold, cluster.nodes))
        self._named: dict[Folded, list[tuple[Resource, Checkpoint]]] = defaultdict(list)
        for resource in cluster.resources:
            for entry in resource.registry_checkpoints:
                checkpoint = registry_checkpoint(entry, cluster.platform)
                self._named[fold(entry.key)].append((resource, checkpoint))
            for given in resource.crypto_checkpoints:
                for name in {given, given.split("\\", 2)[-1]}:
                    self._named[fold(name)].append((resource, crypto_checkpoint(given)))

    def match(self, sighting: Sighting) -> MatchedSighting | str:
        """Return the unique checkpoint of a sighting, or the reason why there is none."""
        if sighting.kind in (SightingKind.NOT_WRITTEN, SightingKind.NOT_FOUND):
            return "the entry may not concern the stored copy of a checkpoint"
        if not sighting.about:
            return "the entry names no key or key container"
        if sighting.node and fold(sighting.node) not in self._nodes:
            return f"the cluster has no node {quoted(sighting.node)}"
        about = quoted(sighting.about)
        owner = fold(sighting.resource)
        candidates = [
            pair for pair in self._named.get(fold(sighting.about), ()) if _has_name(pair[0], owner)
        ]
        if not candidates:
            of = f" of {quoted(sighting.resource)}" if owner else ""
            return f"the cluster has no checkpoint {about}{of}"
        if len(candidates) > 1:
            names = listed(resource.name for resource, _ in candidates)
            return f"{about} is checkpointed by several resources: {names}"
        return MatchedSighting(sighting, *candidates[0])


def _has_name(resource: Resource, name: Folded) -> bool:
    """Return whether a resource has this name or ID. An empty name matches every resource."""
    return not name or name in {fold(resource.name), fold(resource.id)}


NOT_LOGGED: Final[tuple[Missing, ...]] = ("registry", "lifecycle", "ownership", "hindrances")
"""What logs do not show: registry writes, online and offline steps, moves and blocked keys."""

DEFAULT_SKEW: Final = 300.0
"""The default clock skew in seconds, which is the most that Kerberos tolerates in a domain."""

_MAX_CLOCK_NAME: Final = 255


@dataclass(frozen=True, slots=True)
class _Occurrence:
    """The first or last occurrence of a sighting, timed by the clock of a node or a log."""

    matched: MatchedSighting
    at: datetime | None
    clock: str


def trace_from_logs(
    cluster: Cluster, logs: Mapping[str, Iterable[Sighting]], skew: float = DEFAULT_SKEW
) -> tuple[Trace, tuple[OmittedSighting, ...]]:
    r"""Return a trace of the sightings, and the sightings that had to be omitted from it.

    A repeated sighting produces two lines, for its first and last occurrences.

    Args:
        cluster: the design at the time when the logs were written.
        logs: the sightings by log name. Sightings that name no node use a separate clock per log.
        skew: how far the clocks of two nodes may disagree, in seconds.

    >>> from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint, Resource
    >>> sql = Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint("Software\\Acme"),))
    >>> cluster = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), (sql,))
    >>> entry = Sighting(SightingKind.NOT_RESTORED, node="N1", about="Software\\Acme", event=1024)
    >>> [line.event for line in trace_from_logs(cluster, {"System.xml": [entry]})[0].lines]
    [RestoreCheckpoint(resource='SQL', checkpoint='Software\\Acme')]
    """
    index = CheckpointIndex(cluster)
    occurrences = list[_Occurrence]()
    omitted = list[OmittedSighting]()
    for name, log in logs.items():
        for sighting in log:
            result = _match_for_trace(sighting, index, alone=len(logs) == 1)
            if isinstance(result, str):
                omitted.append(OmittedSighting(name, sighting, result))
                continue
            clock = sighting.node or escaped(name)[-_MAX_CLOCK_NAME:]
            occurrences.append(_Occurrence(result, sighting.at, clock))
            if sighting.times > 1:
                occurrences.append(_Occurrence(result, sighting.last, clock))
    lines = tuple(_lines(occurrences))
    several = len({line.clock for line in lines}) > 1
    known = [occurrence.matched for occurrence in occurrences]
    return Trace(_header(cluster, known, skew if several else None), lines), tuple(omitted)


def _match_for_trace(
    sighting: Sighting, index: CheckpointIndex, *, alone: bool
) -> MatchedSighting | str:
    """Match a sighting to its checkpoint, or return the reason why it cannot be in the trace."""
    if sighting.kind is SightingKind.NOT_SAVED and sighting.status not in {None, ROOT_DELETED}:
        return f"no published rule explains status {sighting.status}"
    result = index.match(sighting)
    if (
        isinstance(result, MatchedSighting)
        and not alone
        and not (sighting.at and sighting.at.tzinfo)
    ):
        return "the entry has no time zone, so it cannot be ordered relative to the other logs"
    return result


def _lines(occurrences: list[_Occurrence]) -> Iterator[TraceLine]:
    """Yield trace lines in time order, or in input order if the times are not all comparable."""
    moments = [occurrence.at for occurrence in occurrences if occurrence.at is not None]
    zoned = {moment.tzinfo is not None for moment in moments}
    if len(moments) < len(occurrences) or len(zoned) != 1:
        for number, occurrence in enumerate(occurrences, 2):
            yield TraceLine(number, _event(occurrence.matched), None, _observed(occurrence.matched))
        return
    start = min(moments)
    timed = sorted(zip(moments, occurrences, strict=True), key=lambda pair: pair[0])
    for number, (moment, occurrence) in enumerate(timed, 2):
        at = (moment - start).total_seconds()
        event = _event(occurrence.matched)
        observed = _observed(occurrence.matched)
        yield TraceLine(number, event, None, observed, at, occurrence.clock)


def _event(matched: MatchedSighting) -> CaptureCheckpoint | RestoreCheckpoint:
    restored = matched.sighting.kind is SightingKind.NOT_RESTORED
    tried = RestoreCheckpoint if restored else CaptureCheckpoint
    return tried(matched.resource.name, matched.checkpoint.given)


def _observed(matched: MatchedSighting) -> Observation:
    """Return what a sighting shows: the owner node and, for a failure, the logged event."""
    resource = matched.resource
    given = matched.checkpoint.given
    node = matched.sighting.node
    owners = {resource.group: node} if node else {}
    if matched.sighting.kind is SightingKind.SAVED:
        return Observation(owners=owners)
    number = SAVE_FAILED
    if matched.sighting.kind is SightingKind.NOT_RESTORED:
        registry = matched.checkpoint.name.kind is CheckpointKind.REGISTRY
        number = REGISTRY_RESTORE_FAILED if registry else CRYPTO_RESTORE_FAILED
    return Observation(owners=owners, logged=(LoggedEvent(number, resource.name, given),))


def _header(cluster: Cluster, known: Iterable[MatchedSighting], skew: float | None) -> Header:
    """Return a header in which every node initially has each key and container."""
    checkpoints = [matched.checkpoint for matched in known]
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
