"""Replace `exact` in an observation by `null` for each value that the key could have besides.

`whole_tree` also becomes `null` for each other subkey that it could have.
The model has only the keys and values that the trace names, so the two say the same.

If a key has many names over time, as a queue does, that would be quadratic. Only the names that
were in use around the observation are then listed, and a `WholeKey` rules out the others.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from sys import intern
from typing import Final

from msgspec.structs import replace

from clusckpt_model.names import SEPARATOR, Folded, FoldedPath, fold, parse_path
from clusckpt_model.registry import canonical, key_path
from clusckpt_model.registry.serialization import WholeKey
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.events import RegCreateKeyEx, RegSetValueEx
from clusckpt_spec.formats.trace import Header, ObservedTree, TraceLine

MAX_LISTED_NAMES: Final = 256

_REACH: Final = 4
"""A name is in use for so many observations of its key before and after a line that has it."""


class _Names:
    """The names of one key's values or subkeys, in all and between each two observations of it."""

    def __init__(self) -> None:
        self.spellings: dict[Folded, str] = {}
        self.periods: list[set[Folded]] = [set()]
        self.observed = 0

    def add(self, name: str) -> None:
        self.spellings.setdefault(folded := fold(name), name)
        self.periods[-1].add(folded)

    def to_list(self) -> tuple[Mapping[Folded, str], bool]:
        """Return the names for the next observation, and whether they are all."""
        self.observed += 1
        if len(self.spellings) <= MAX_LISTED_NAMES:
            return self.spellings, True
        near = self.periods[max(self.observed - _REACH, 0) : self.observed + _REACH]
        names = {name: self.spellings[name] for period in near for name in period}
        return names, len(names) == len(self.spellings)


class ValueNames:
    """The names of the values and subkeys that each key can have, in the trace so far."""

    def __init__(self, header: Header) -> None:
        """Start with the values of a header."""
        self._platform = header.cluster.platform
        self._names: dict[FoldedPath, _Names] = defaultdict(_Names)
        self._subkeys: dict[FoldedPath, _Names] = defaultdict(_Names)
        self._learnt: set[tuple[str, View]] = set()
        for tree in header.registry.values():
            self._learn_tree(tree)

    def learn(self, line: TraceLine) -> None:
        """Add what a line writes, and what it shows: a write may be missing."""
        event = line.event
        if isinstance(event, RegSetValueEx | RegCreateKeyEx):
            self._learn_key(event.key, event.view)
        if isinstance(event, RegSetValueEx):
            path = key_path(event.key, event.view, self._platform)
            self._names[path].add(event.name)
        if line.observed:
            for tree in line.observed.registry.values():
                self._learn_tree(tree)
                if _is_whole(line):
                    for path in map(key_path, tree):
                        self._names[path].periods.append(set())
                        self._subkeys[path].periods.append(set())
                        self._learnt.clear()

    def _learn_tree(self, tree: Mapping[str, Mapping[str, object] | None]) -> None:
        for key, values in tree.items():
            if values is not None:
                self._learn_key(key, "native")
            for name, value in (values or {}).items():
                if value is not None:
                    self._names[key_path(key)].add(name)

    def _learn_key(self, key: str, view: View) -> None:
        """Add a key with its ancestors, which a write creates too."""
        if (key, view) not in self._learnt:
            self._learnt.add((key, view))
            path = key_path(key, view, self._platform)
            for depth, name in enumerate(canonical(parse_path(key), view, platform=self._platform)):
                self._subkeys[path[:depth]].add(name)

    def expanded(self, line: TraceLine) -> TraceLine:
        """Return a line without `exact` and `whole_tree`."""
        seen = line.observed
        if seen is None or not (seen.exact or seen.whole_tree):
            return line
        whole = self._whole_tree if seen.whole_tree else self._whole
        registry = {node: whole(tree, ["native"]) for node, tree in seen.registry.items()}
        # The keys of a stored copy are spelled in the view in which the root was added.
        stored = {
            name: {root: copy and whole(copy, ["native", "32"]) for root, copy in copies.items()}
            for name, copies in seen.stored.items()
        }
        seen = replace(seen, registry=registry, stored=stored, exact=None, whole_tree=None)
        return replace(line, observed=seen)

    def _whole_tree(self, tree: ObservedTree, views: Sequence[View]) -> ObservedTree:
        """Add only the topmost absent keys, because their subkeys cannot exist without them."""
        whole = self._whole(_with_ancestors(tree), views)
        listed = set(map(key_path, whole))
        for key in [key for key, values in whole.items() if values is not None]:
            path = key_path(key)
            parent = parse_path(key)
            others, is_complete = self._to_list(self._subkeys, key, views)
            if not is_complete:
                whole_key = whole[key] = WholeKey(whole[key] or {})
                whole_key.subkeys = frozenset(other[-1] for other in listed if other[:-1] == path)
            for folded, name in sorted(others.items()):
                if (*path, folded) not in listed:
                    whole[intern(SEPARATOR.join((*parent, name)))] = None
        return whole

    def _whole(self, tree: ObservedTree, views: Sequence[View]) -> ObservedTree:
        whole = dict(tree)
        for key, values in tree.items():
            if values is not None:
                others, is_complete = self._to_list(self._names, key, views)
                listed = set(map(fold, values))
                named = values | {
                    name: None for folded, name in sorted(others.items()) if folded not in listed
                }
                whole[key] = named if is_complete else WholeKey(named)
        return whole

    def _to_list(
        self, names: Mapping[FoldedPath, _Names], key: str, views: Sequence[View]
    ) -> tuple[Mapping[Folded, str], bool]:
        first, *others = (names[key_path(key, view, self._platform)] for view in views)
        return (first.spellings | others[0].spellings, True) if others else first.to_list()


def _is_whole(line: TraceLine) -> bool:
    return line.observed is not None and bool(line.observed.exact or line.observed.whole_tree)


def _with_ancestors(tree: ObservedTree) -> ObservedTree:
    """Add the keys that lie between two listed keys, without values."""
    whole = dict(tree)
    listed = set(map(key_path, tree))
    for key in [key for key, values in tree.items() if values is not None]:
        path = key_path(key)
        for depth in range(1, len(path)):
            if path[: depth - 1] in listed and path[:depth] not in listed:
                listed.add(path[:depth])
                whole[SEPARATOR.join(parse_path(key)[:depth])] = {}
    return whole


def with_whole_keys(header: Header, lines: Sequence[TraceLine]) -> Sequence[TraceLine]:
    """Return the lines of a trace without `exact` and `whole_tree`."""
    if not any(map(_is_whole, lines)):
        return lines
    names = ValueNames(header)
    expanded = list(lines)
    by_time = sorted(range(len(lines)), key=lambda index: lines[index].at or 0)
    for index in by_time:
        names.learn(lines[index])
    for index in by_time:
        expanded[index] = names.expanded(lines[index])
    return expanded
