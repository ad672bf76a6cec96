"""Choose the calls of a long trace that bear on a violation, without replaying it.

The choice is for a reader. Unlike a minimized trace, it need not reproduce the violation.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import groupby, islice
from typing import Final

from clusckpt.oracle.minimization.dependencies import (
    Entity,
    dependency_edges,
    event_entities,
    key_entities,
    observed_entities,
)
from clusckpt.oracle.verdict import Mismatch, Violation
from clusckpt_model.components import connected_components
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, overlap
from clusckpt_model.registry import Value, value_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.formats.values import WrittenValue

MAX_WRONG_VALUES: Final = 3
"""How many wrong values of a key are traced to their writes."""

Data = tuple[int, bytes] | None
"""The type and bytes of a value, or None if there is no such value."""


class Focus:
    """What a violation is about: some resources and, if it concerns data, a key and its values.

    Attributes:
        subjects: the entities that the wrong result is about.
        related: the entities that can affect them.
    """

    def __init__(self, trace: Trace, violation: Violation) -> None:
        """Analyze the trace up to the violating line."""
        numbers = [line.number for line in trace.lines]
        end = numbers.index(violation.line) + 1 if violation.line in numbers else len(numbers)
        self._header = trace.header
        self._mismatch = violation.mismatch
        self._platform = trace.header.cluster.platform
        self._events = [line.event for line in trace.lines[:end]]
        self._named = [event_entities(event, self._platform) for event in self._events]
        self.subjects = self._subjects(trace.lines[end - 1]) if end else frozenset[Entity]()
        self._keys = _keys(self.subjects)
        self._values = dict(islice(_wrong_values(self._mismatch), MAX_WRONG_VALUES))
        together = {*filter(None, self._named), *(frozenset({one}) for one in self.subjects)}
        components = connected_components(list(dependency_edges(trace.header.cluster, together)))
        self.related = self.subjects.union(
            *(component for component in components if not self.subjects.isdisjoint(component))
        )

    def _subjects(self, line: TraceLine) -> frozenset[Entity]:
        mismatch = self._mismatch
        if mismatch is None or not mismatch.place:
            return self._named[-1]
        subjects = observed_entities(mismatch.place, self._platform)
        if mismatch.place[0] != "stored":
            return subjects
        _, resource, root = mismatch.place
        # The place ends at the copy, and the key in it is named only by the description.
        copy = line.observed.stored.get(resource, {}).get(root) if line.observed else None
        named = (key for key in copy or () if mismatch.what.endswith(f", key {key}"))
        key = max(named, key=len, default=root)
        views: tuple[View, ...] = ("native", "32")
        return subjects.union(*(key_entities(key, view, self._platform) for view in views))

    def overlaps(self, key: str, view: View = "native") -> bool:
        """Return whether a key is the violation's key, or lies above or below it."""
        return self._overlap(key_entities(key, view, self._platform))

    def _overlap(self, entities: Iterable[Entity]) -> bool:
        return any(overlap(path, key) for path in _keys(entities) for key in self._keys)

    def initial_rank(self, key: str, name: str, value: WrittenValue | None) -> int:
        """Return 2 for an initial value that is observed or expected, 1 if it is related, or 0."""
        paths = _keys(key_entities(key, "native", self._platform))
        if not self._values:
            return int(self._is_below(paths))
        data = _data(value)
        if self._keys.isdisjoint(paths) or fold(name) not in self._values:
            return 0
        return 2 if data in self._values[fold(name)] else 1

    def steps(self, limit: int) -> list[int]:
        """Return the indexes of at most `limit` calls, in order.

        The violating call and the writes behind the wrong and the expected data come first. The
        other places go to the related calls that are nearest to those.
        """
        essential = list(dict.fromkeys(index for index in self._essential() if index >= 0))[:limit]
        related = [index for index in range(len(self._events)) if self._is_related(index)]
        # The first and the last call of a burst represent it.
        groups = groupby(related, lambda index: _burst(self._events[index]))
        bursts = ([*burst] for _, burst in groups)
        others = sorted(
            {index for burst in bursts for index in (burst[0], burst[-1])}.union(essential)
        )
        anchors = [bisect_left(others, index) for index in essential]
        nearest = sorted(
            range(len(others)), key=lambda at: (min(abs(at - other) for other in anchors), -at)
        )
        return sorted(others[at] for at in nearest[:limit])

    def _essential(self) -> Iterator[int]:
        """Yield the indexes of the calls that must be shown, or -1 for one that does not exist."""
        yield len(self._events) - 1
        node = self._mismatch.subject if self._mismatch else ""
        for name, (got, expected) in self._values.items():
            changes = dict(self._changes(name))
            origins = [index for index, data in changes.items() if data == got]
            yield max(origins) if origins else self._stray_write(got)
            yield _last(index for index in origins if self._node(index) == node)
            yield _last(index for index, data in changes.items() if data == expected)
            yield _last(changes)
        writes = [index for index, event in enumerate(self._events) if event.traits.is_write]
        mismatch = self._mismatch
        if mismatch is None or not mismatch.seen or mismatch.expected is None:
            # The violation can be about whether the key exists, or about a key container.
            relevant = [
                index
                for index in writes
                if self._is_below(_keys(self._named[index])) or self._named[index] & self.subjects
            ]
            yield from (*relevant[:1], *relevant[-1:], _last(filter(self._deletes_key, writes)))

    def _changes(self, name: Folded) -> Iterator[tuple[int, Data]]:
        """Yield each call that sets or deletes a value of the key on any node, and its result."""
        for index, event in enumerate(self._events):
            if self._deletes_key(index):
                yield index, None
            elif self._value_name(index) == name:
                yield index, _data(getattr(event, "value", None))

    def _stray_write(self, got: Data) -> int:
        """Return the last write of some data to any key or name, unless the key started with it."""
        is_initial = any(
            self.initial_rank(key, name, value) and _data(value) == got
            for tree in self._header.registry.values()
            for key, values in tree.items()
            for name, value in values.items()
        )
        return _last(
            index
            for index, event in enumerate(() if is_initial or got is None else self._events)
            if isinstance(event, events.RegSetValueEx) and _data(event.value) == got
        )

    def _is_related(self, index: int) -> bool:
        event = self._events[index]
        named = self._named[index]
        if isinstance(event, events.RegistryWrite):
            if self._deletes_key(index):
                return True
            if self._values:
                return self._value_name(index) in self._values
            # Without a key, a deleted root can still explain a state, a status or a log entry.
            is_removal = isinstance(event, events.RegDeleteTree) and bool(named & self.related)
            return self._is_below(_keys(named)) if self._keys else is_removal
        if isinstance(event, events.ClusterResourceControl) and self._keys and _keys(named):
            return self._overlap(named) or not self.subjects.isdisjoint(named)
        return not named or not self.subjects or not self.related.isdisjoint(named)

    def _is_below(self, paths: Iterable[FoldedPath]) -> bool:
        return any(lies_under(key, path) for path in paths for key in self._keys)

    def _deletes_key(self, index: int) -> bool:
        return isinstance(self._events[index], events.RegDeleteTree) and any(
            lies_under(path, key) for path in _keys(self._named[index]) for key in self._keys
        )

    def _value_name(self, index: int) -> Folded | None:
        """Return the name that a call sets or deletes in the violation's key, if any."""
        event = self._events[index]
        if not isinstance(event, events.RegSetValueEx | events.RegDeleteValue):
            return None
        return None if self._named[index].isdisjoint(self.subjects) else fold(event.name)

    def _node(self, index: int) -> Folded:
        return fold(getattr(self._events[index], "node", ""))


def _wrong_values(mismatch: Mismatch | None) -> Iterator[tuple[Folded, tuple[Data, Data]]]:
    """Yield the name of each wrong value, with its observed and its expected data."""
    if mismatch is None:
        return
    expected = mismatch.expected.values if mismatch.expected else {}
    seen = dict.fromkeys(sorted(expected)) if mismatch.seen is None else mismatch.seen
    for name, value in seen.items():
        yield fold(name), (_data(value), _data(expected.get(fold(name))))


def _data(written: WrittenValue | Value | None) -> Data:
    if written is None:
        return None
    value = written if isinstance(written, Value) else value_of("", written)
    return value.type, value.content


def _keys(entities: Iterable[Entity]) -> set[FoldedPath]:
    return {name for kind, name in entities if kind == "key"}


def _burst(event: AnyEvent) -> object:
    """Return what the calls of a burst share: the node of writes, or else the whole call."""
    return event.node if isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx) else event


def _last(indexes: Iterable[int]) -> int:
    return max(indexes, default=-1)
