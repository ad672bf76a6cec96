"""Find what no missing event of the declared kinds can explain, without searching.

Each argument holds for a cluster of any size, any order of the lines and any number of missing
events. Where an event in the trace could invalidate an argument, the argument is not used. An event
counts as able to do whatever its traits allow, unless the argument names it and knows better.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import get_args

from clusckpt.oracle.common.calls import checkpoint_events, resource_of
from clusckpt_model.components import connected_components
from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import find, value_of
from clusckpt_model.rules import Rulebook
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.state import Checkpoint
from clusckpt_model.steps.elementary import can_host
from clusckpt_model.steps.restore import failure_log_entry
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, LoggedEvent, Observation, ObservedTree, TraceLine
from clusckpt_spec.formats.values import WrittenValue

_CHECKPOINTS: tuple[events.Effect, ...] = ("lists", "copies", "quorum")

_KEEPS_KEYS = (events.RegCreateKeyEx, events.RegSetValueEx, events.RegDeleteValue)
_KNOWN_WRITES = (*_KEEPS_KEYS, events.RegDeleteTree, events.DeleteClusterResource)
"""Of these, only RegSetValueEx writes a value, and its line shows the value."""


def _identity(name: str, written: WrittenValue) -> tuple[Folded, int, bytes]:
    value = value_of(name, written)
    return fold(name), value.type, value.content


class TraceFacts:
    """What the header and all lines so far show about the events that can have happened."""

    def __init__(self, header: Header, lines: Sequence[TraceLine], rules: Rulebook) -> None:
        """Collect the facts on demand."""
        self._header = header
        self._lines = lines
        self._rules = rules
        self._start = initial_state(header)
        self._calls = {type(line.event) for line in lines} | {
            call for call in get_args(events.AnyEvent) if call.traits.missing in header.missing
        }

    def _can_change(self, *effects: events.Effect, besides: tuple[type, ...] = ()) -> bool:
        """Return whether a logged or missing event, of another type than these, has an effect."""
        return any(call.traits.can_change(*effects) for call in self._calls.difference(besides))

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
        entries = checkpoint_events(seen)
        yield from (Observation(logged=(entry,)) for entry in entries if not self._can_log(entry))

    def _can_own(self, group: Folded, node: Folded) -> bool:
        return (
            self._start.groups[group].owner == node
            or can_host(self._start, group, node)
            or self._can_change("resources", besides=(events.CreateClusterResource,))
        )

    def _unwritten(self, tree: ObservedTree) -> Iterator[ObservedTree]:
        """Yield each value that nobody wrote. The Cluster service only copies values."""
        has_other_writes = self._can_change("registry", besides=_KNOWN_WRITES)
        if "registry" not in self._header.missing and not has_other_writes:
            for key, values in tree.items():
                for name, value in (values or {}).items():
                    if value is not None and _identity(name, value) not in self._written:
                        yield {key: {name: value}}

    @cached_property
    def _written(self) -> set[tuple[Folded, int, bytes]]:
        keys = [*tree.values() for tree in self._header.registry.values()]
        return {_identity(*named) for values in keys for named in values.items()} | {
            _identity(line.event.name, line.event.value)
            for line in self._lines
            if isinstance(line.event, events.RegSetValueEx)
        }

    @cached_property
    def _never_started(self) -> set[Folded]:
        """The resources that no request can have started, even through a dependency."""
        starts = [
            line.event
            for line in self._lines
            if line.event.traits.starts == "any"
            or isinstance(line.event, events.FailClusterResource)
        ]
        if any(event.traits.reach != "resource" for event in starts) or any(
            call.traits.starts == "any" and call.traits.missing in self._header.missing
            for call in self._calls
        ):
            return set()
        requested = {resource_of(event) for event in starts}
        edges = [
            (fold(resource.name), fold(other))
            for resource in self._header.cluster.resources
            for other in (resource.name, *resource.dependencies)
        ]
        parts = connected_components(edges)
        return {*part for part in parts if requested.isdisjoint(part)}

    def _can_log(self, entry: LoggedEvent) -> bool:
        if self._can_change(*_CHECKPOINTS, "backups"):
            return True
        return any(
            self._can_lose(checkpoint)
            if entry.id == SAVE_FAILED
            else self._can_change("access") and entry.id == failure_log_entry(name, checkpoint).id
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
            return self._can_change("containers") or any(name not in n.containers for n in nodes)
        keeps_keys: tuple[type, ...] = _KEEPS_KEYS
        if not self._rules.reading.deletion_removes_keys:
            keeps_keys += (events.DeleteClusterResource,)
        return self._can_change("registry", besides=keeps_keys) or any(
            find(node.registry, checkpoint.root) is None for node in nodes
        )
