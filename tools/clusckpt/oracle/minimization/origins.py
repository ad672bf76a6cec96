"""Find where a wrong registry value came from, so that minimization keeps its origin.

Two traces can end in the same mismatch for different reasons. Without the write of a stale value,
that value appears from nowhere. Without the checkpoint, a wrong restore looks like a lost write.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass

from clusckpt.oracle.minimization.dependencies import event_entities, key_entities
from clusckpt.oracle.minimization.trials import Lines, result_paths
from clusckpt_model.names import FoldedPath, fold, lies_under
from clusckpt_model.registry import value_of
from clusckpt_spec.api.control_codes import UnknownControlCode, control_code
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl, RegSetValueEx
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.formats.values import WrittenValue


@dataclass(frozen=True, slots=True)
class Origin:
    """What explains an observation of a key.

    Attributes:
        has_write: whether the trace has the line that wrote the observed value.
        is_initial: whether no line wrote the value, but an initial registry has it.
        is_checkpointed: whether a checkpoint covers the key at the start, or a line adds one.
    """

    has_write: bool
    is_initial: bool
    is_checkpointed: bool


@dataclass(frozen=True, slots=True)
class Sighting:
    """One observed key and, unless `value` is None, one of its values."""

    key: FoldedPath
    name: str = ""
    value: WrittenValue | None = None

    def last_write(self, lines: Iterable[TraceLine], platform: Platform) -> TraceLine | None:
        """Return the last line that writes the observed value, on any node."""
        found = None
        if self.value is not None:
            for line in lines:
                event = line.event
                if (
                    isinstance(event, RegSetValueEx)
                    and self._is_value(event.name, event.value)
                    and self.key in _paths(event.key, event.view, platform)
                ):
                    found = line
        return found

    def origin(self, header: Header, lines: Lines, write: TraceLine | None) -> Origin:
        """Return the origin in a part of a trace, given the whole trace's write of the value."""
        platform = header.cluster.platform
        has_write = write is not None and any(line.number == write.number for line in lines)
        is_initial = write is None and any(
            self._is_value(name, value) and self.key in _paths(key, "native", platform)
            for tree in header.registry.values()
            for key, values in tree.items()
            for name, value in values.items()
        )
        is_checkpointed = any(lies_under(root, self.key) for root in _roots(header, lines))
        return Origin(has_write, is_initial, is_checkpointed)

    def _is_value(self, name: str, value: WrittenValue) -> bool:
        return (
            self.value is not None
            and fold(name) == fold(self.name)
            and value_of(self.name, value) == value_of(self.name, self.value)
        )


def sighting_of(violating: TraceLine, platform: Platform) -> Sighting | None:
    """Return what a line observed, if its only result is one key or value of a node or a copy."""
    seen = violating.observed
    if seen is None:
        return None
    match list(result_paths(violating)):
        case [("registry", node, key, *names)]:
            values = seen.registry[node][key]
        case [("stored", resource, root, key, *names)]:
            values = (seen.stored[resource][root] or {})[key]
        case _:
            return None
    name = names[0] if names else ""
    paths = _paths(key, "native", platform)
    return next((Sighting(path, name, (values or {}).get(name)) for path in paths), None)


def _paths(key: str, view: View, platform: Platform) -> Iterator[FoldedPath]:
    return (path for _, path in key_entities(key, view, platform))


def _roots(header: Header, lines: Lines) -> Iterator[FoldedPath]:
    """Yield the roots at the start, and those that the lines try to add."""
    platform = header.cluster.platform
    for resource in header.cluster.resources:
        for root in resource.registry_checkpoints:
            yield from _paths(root.key, root.view, platform)
    for line in lines:
        if _adds_root(line.event):
            entities = event_entities(line.event, platform)
            yield from (path for kind, path in entities if kind == "key")


def _adds_root(event: AnyEvent) -> bool:
    if isinstance(event, ClusterResourceControl):
        with suppress(UnknownControlCode):
            return control_code(event.code).name.startswith("ADD_REGISTRY")
    return False
