"""Reduce registry data to one question: can this value have this data?

A tree with a long history of unobserved writes has too many possible versions. If all other values
are forgotten, and all other data of this value are taken as equal, each tree has a few versions.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from clusckpt.oracle.following.factored.cell import valid_value
from clusckpt_model.names import FoldedPath, fold, join_path
from clusckpt_model.registry import key_path, value_of
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import ObservedKey, ObservedTree, TraceLine
from clusckpt_spec.formats.values import WrittenTree, WrittenValue

OTHER_DATA: Final = "any other data"
_SCRATCH_NAME: Final = "\0"

Alternatives = list[Sequence[AnyEvent]]
"""Sequences of events, of which one has the effect that a line had."""


def is_reducible(rules: Rulebook, lines: Sequence[TraceLine]) -> bool:
    """Return whether one value can be followed without the others.

    Handles and filters depend on other keys. Eager replication follows a change to any value.
    """
    is_blocked = any(isinstance(line.event, events.Hindrance) for line in lines)
    return not (is_blocked or rules.leaves_keys_out or rules.spreads_copies)


@dataclass(frozen=True, slots=True)
class OneValue:
    """Simplifies trees and writes to whether one registry value has one given content.

    Only this value's key, the roots and their parents are kept.
    """

    key: FoldedPath
    name: str
    data: WrittenValue | None
    roots: frozenset[FoldedPath]
    platform: Platform

    def _kept_parent(self, path: FoldedPath) -> FoldedPath:
        """Return the longest prefix of a path that is kept."""
        while not any(kept[: len(path)] == path for kept in (self.key, *self.roots)):
            path = path[:-1]
        return path

    def _is_the_value(self, path: FoldedPath, name: str) -> bool:
        return path == self.key and fold(name) == fold(self.name)

    def _reduced(self, data: WrittenValue) -> WrittenValue:
        is_same = self.data is not None and value_of("", data) == value_of("", self.data)
        return data if is_same else OTHER_DATA

    def tree(self, tree: WrittenTree) -> WrittenTree:
        """Return an initial registry without the data that does not affect the one value."""
        reduced: WrittenTree = {}
        for key, values in tree.items():
            if parent := self._kept_parent(path := key_path(key)):
                reduced.setdefault(join_path(parent), {}).update(
                    (self.name, self._reduced(data))
                    for name, data in values.items()
                    if self._is_the_value(path, name)
                )
        return reduced

    def observed(self, tree: ObservedTree) -> ObservedTree:
        """Return an observed registry without the data that does not affect the one value."""
        return {
            key: self._observed_key(path, values)
            for key, values in tree.items()
            if self._kept_parent(path := key_path(key)) == path
        }

    def _observed_key(self, path: FoldedPath, values: ObservedKey) -> ObservedKey:
        if values is None:
            return None
        return {
            name: None if data is None else self._reduced(data)
            for name, data in values.items()
            if self._is_the_value(path, name)
        }

    def touched(self, node: str, path: FoldedPath) -> Sequence[AnyEvent]:
        """Return events that leave a tree as it is, but count as a change and cause a capture."""
        key = join_path(path)
        return (
            events.RegSetValueEx(node, key, _SCRATCH_NAME, 0),
            events.RegDeleteValue(node, key, _SCRATCH_NAME),
        )

    def alternatives(self, event: events.RegistryWrite) -> Alternatives:
        """Return what a write can mean for the reduced data. A forgotten change is optional."""
        path = key_path(event.key, event.view, self.platform)
        parent = self._kept_parent(path)
        node = event.node
        key = join_path(parent)
        touched = self.touched(event.node, parent)
        match event:
            case events.RegSetValueEx(name=name, value=data):
                first: AnyEvent = events.RegCreateKeyEx(node, key)
                if self._is_the_value(path, name):
                    first = events.RegSetValueEx(node, key, self.name, self._reduced(data))
                may_be_refused: Alternatives = [] if valid_value(event) else [()]
                return [(first,), (first, *touched), *may_be_refused]
            case events.RegDeleteValue(name=name) if self._is_the_value(path, name):
                return [(event,)]
            case events.RegDeleteTree() | events.RegCreateKeyEx() if parent == path:
                return [(event,)]
            case events.RegCreateKeyEx():
                return [(), (events.RegCreateKeyEx(node, key),), touched]
            case _:
                return [(), touched]
