"""Find what no missing event of the declared kinds can explain, without searching.

Each argument holds for a cluster of any size, any order of the lines and any number of missing
events. Where an event in the trace could invalidate an argument, the argument is not used.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from types import UnionType

from msgspec.structs import replace

from clusckpt.core.components import connected_components
from clusckpt.core.containers import container_id
from clusckpt.core.initial import initial_state
from clusckpt.core.names import Folded, fold
from clusckpt.core.registry import find, value_of
from clusckpt.core.rules import Rulebook
from clusckpt.core.rules.capture import SAVE_FAILED
from clusckpt.core.state import Checkpoint
from clusckpt.core.steps.elementary import can_host
from clusckpt.core.steps.restore import failure_log_entry
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, LoggedEvent, Observation, ObservedTree, TraceLine
from clusckpt_spec.formats.values import WrittenValue

_STARTS_A_RESOURCE = events.OnlineClusterResource | events.FailClusterResource

_CHANGES_CHECKPOINTS = (
    events.ClusterResourceControl | events.QuorumEvent | events.RestoreClusterDatabase
)

_CONTROL_EVENTS = (
    _STARTS_A_RESOURCE
    | events.OfflineClusterResource
    | events.CreateClusterResource
    | events.DeleteClusterResource
    | events.MoveClusterGroup
    | events.NodeCrash
    | events.NodeJoin
    | events.FailoverClusterGroup
    | events.FailbackClusterGroup
    | events.BringOnline
    | events.DllOnline
    | events.DllOffline
    | events.DllTerminate
)


def _identity(name: str, written: WrittenValue) -> tuple[Folded, int, bytes]:
    value = value_of(name, written)
    return fold(name), value.type, value.content


class TraceFacts:
    """What the header and all lines so far show about the events that can have happened."""

    def __init__(self, header: Header, lines: Sequence[TraceLine], rules: Rulebook) -> None:
        """Collect the facts on demand."""
        self._header, self._lines, self._rules = header, lines, rules
        self._start = initial_state(header)
        self._calls = {type(line.event) for line in lines}

    def _has(self, kind: type | UnionType) -> bool:
        return any(issubclass(call, kind) for call in self._calls)

    def is_never_enabled(self, event: events.AnyEvent) -> bool:
        """Return whether the reading has no state in which the Cluster service takes this step."""
        rules, reading = self._rules, self._rules.reading
        if isinstance(event, events.RestoreCheckpoint):
            is_continuous = reading.product.restore_when == "continuous"
            return is_continuous and not self._has(_CHANGES_CHECKPOINTS)
        # A capture is a step of its own only if it can be delayed or is optional.
        return isinstance(event, events.CaptureCheckpoint) and not (
            not reading.captures_immediately
            or reading.may_capture_pending_changes
            or reading.restore_may_trigger_capture
            or rules.may_follow_anew
            or rules.of_product
            or rules.captures_any_time
            or self._has(events.QuorumEvent)
        )

    def impossible_part(self, line: TraceLine) -> Observation | None:
        """Return a part of a line's observation that no missing event can explain, if any."""
        return None if line.observed is None else next(self._impossible_parts(line.observed), None)

    def _impossible_parts(self, seen: Observation) -> Iterator[Observation]:
        for name, label in seen.states.items():
            if label != "Offline" and fold(name) in self._never_started:
                yield Observation(states={name: label})
        for group, node in seen.owners.items():
            if not self._can_own(fold(group), fold(node)):
                yield Observation(owners={group: node})
        for node, tree in seen.registry.items():
            yield from (Observation(registry={node: part}) for part in self._unwritten(tree))
        for name, roots in seen.stored.items():
            for root, copy in roots.items():
                for part in self._unwritten(copy or {}):
                    yield Observation(stored={name: {root: part}})
        entries = seen.logged or ()
        yield from (Observation(logged=(entry,)) for entry in entries if not self._can_log(entry))

    def _can_own(self, group: Folded, node: Folded) -> bool:
        return (
            self._start.groups[group].owner == node
            or can_host(self._start, group, node)
            or self._has(events.DeleteClusterResource | events.RestoreClusterDatabase)
        )

    def _unwritten(self, tree: ObservedTree) -> Iterator[ObservedTree]:
        """Yield each value that nobody wrote. The Cluster service only copies values."""
        if "registry" not in self._header.missing:
            for key, values in tree.items():
                for name, value in (values or {}).items():
                    if value is not None and _identity(name, value) not in self._written:
                        yield {key: {name: value}}

    @cached_property
    def _written(self) -> set[tuple[Folded, int, bytes]]:
        keys = [values for tree in self._header.registry.values() for values in tree.values()]
        return {_identity(*named) for values in keys for named in values.items()} | {
            _identity(line.event.name, line.event.value)
            for line in self._lines
            if isinstance(line.event, events.RegSetValueEx)
        }

    @cached_property
    def _never_started(self) -> set[Folded]:
        """The resources that no request can have started, even through a dependency."""
        if "lifecycle" in self._header.missing or self._has(events.RestoreClusterDatabase):
            return set()
        requested = {
            fold(line.event.resource)
            for line in self._lines
            if isinstance(line.event, _STARTS_A_RESOURCE)
        }
        edges = [
            (fold(resource.name), fold(other))
            for resource in self._header.cluster.resources
            for other in (resource.name, *resource.dependencies)
        ]
        parts = connected_components(edges)
        return {name for part in parts if requested.isdisjoint(part) for name in part}

    @property
    def _can_block(self) -> bool:
        return "hindrances" in self._header.missing or self._has(events.Hindrance)

    def _can_log(self, entry: LoggedEvent) -> bool:
        if self._has(_CHANGES_CHECKPOINTS | events.BackupClusterDatabase):
            return True
        return any(
            self._can_lose(checkpoint)
            if entry.id == SAVE_FAILED
            else self._can_block and entry.id == failure_log_entry(name, checkpoint).id
            for name, resource in self._start.resources.items()
            if fold(entry.resource or name) == name and name not in self._never_started
            for checkpoint in resource.checkpoints.values()
            if entry.about is None or fold(entry.about) == fold(checkpoint.given)
        )

    def _can_lose(self, checkpoint: Checkpoint) -> bool:
        """Return whether a root or container can be absent on some node, so a capture fails."""
        nodes = self._start.nodes.values()
        if not checkpoint.root:
            name = container_id(checkpoint.given)
            return self._has(events.CryptGenKey) or any(name not in n.containers for n in nodes)
        return (
            "registry" in self._header.missing
            or self._has(events.RegDeleteTree)
            or any(find(node.registry, checkpoint.root) is None for node in nodes)
        )

    def without_data(self) -> tuple[Header, list[TraceLine]] | None:
        """Return the trace about states and owners alone, if writes cannot affect those.

        Writes affect them only through a restore that fails. If none can, a violation of this
        trace, which has no missing writes, is a violation of the whole trace.
        """
        start, header = self._start, self._header
        lacks_copy = any(
            (name, checkpoint) not in start.copies
            for name in start.resources
            for checkpoint in self._rules.restores(start, name)
        )
        if lacks_copy or self._can_block or self._has(_CHANGES_CHECKPOINTS):
            return None
        resources = tuple(
            replace(resource, registry_checkpoints=(), crypto_checkpoints=())
            for resource in header.cluster.resources
        )
        bare = Header(
            header.format,
            replace(header.cluster, resources=resources),
            missing=tuple(kind for kind in header.missing if kind != "registry"),
            skew=header.skew,
        )
        return bare, [_control_line(line) for line in self._lines]


def _control_line(line: TraceLine) -> TraceLine:
    if (seen := line.observed) is not None:
        seen = Observation(states=seen.states, owners=seen.owners, groups=seen.groups)
    if isinstance(line.event, _CONTROL_EVENTS):
        return replace(line, observed=seen)
    return replace(line, event=events.CaptureDelayPasses(), returned=None, observed=seen)
