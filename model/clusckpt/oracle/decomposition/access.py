"""Access: what a line does to the trees of registries, and what it shows of trees.

What is left of the line is the same for many lines, whatever values they write, and leads to the
same states.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from clusckpt.core.names import Folded, FoldedPath, Path, fold, fold_path, parse_path
from clusckpt.core.registry import (
    EMPTY_KEY,
    RegistryKey,
    canonical,
    delete_key,
    find,
    missing_levels,
    put_key,
    value_name_fits,
    value_of,
)
from clusckpt.core.state import ClusterState
from clusckpt.files.line_contents import Content
from clusckpt.oracle.decomposition.layout import OF_KEYS, Layout, Stop
from clusckpt.oracle.observation import copy_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, ObservedKey, ObservedTree
from clusckpt_spec.formats.values import WrittenValue


class Place(msgspec.Struct, frozen=True, cache_hash=True):
    """A key of a node, or in the stored copy that a resource has of a root."""

    owner: Folded
    root: str | None
    path: Path

    def tree(self, state: ClusterState) -> RegistryKey | None:
        """The tree of a state in which the key may be; None if there is no such copy."""
        if self.root is None:
            return state.nodes[self.owner].registry
        copy = copy_of(state, self.owner, self.root)
        return copy if isinstance(copy, RegistryKey) else None


class Look(msgspec.Struct, frozen=True):
    """A place that somebody looked at, and what was there, with numbers for contents."""

    place: Place
    seen: tuple[tuple[Folded, int | Content | None], ...] | None

    def fitting(
        self, trees: Iterable[RegistryKey], depth: int, contents: Sequence[Content]
    ) -> list[RegistryKey]:
        """The trees at a depth of the path that are as seen, given the contents for the numbers."""
        found, rest = [], self.place.path[depth:]
        for tree in trees:
            key = find(tree, rest) if rest else tree
            if key is None or self.seen is None:
                if key is None and self.seen is None:
                    found.append(tree)
                continue
            for name, content in self.seen:
                value = key.values.get(name)
                there = None if value is None else (value.type, value.content)
                if there != (contents[content] if isinstance(content, int) else content):
                    break
            else:
                found.append(tree)
        return found


class Access(msgspec.Struct, frozen=True):
    """What a part has to do with a line: the key that may change, the looks, and all the rest.

    The tree that changes with the key begins at `depth`, and `shared` keys over it belong to no
    part. `key` tells the rest from that of other lines; `observed` is what was seen beside trees.
    """

    stop: Stop
    written: Place | None
    depth: int
    shared: int
    looks: tuple[Look, ...]
    observed: Observation | None
    key: bytes

    def made(self, tree: RegistryKey | None, event: AnyEvent) -> tuple[RegistryKey | None, int]:
        """What the event of a line makes of a tree, and how many keys it may create for that."""
        path = self.written.path[self.depth :] if self.written else ()
        if not path:
            return changed(tree, path, event), 0
        return changed(tree, path, event), missing_levels(tree or EMPTY_KEY, path)


def access(stop: Stop, layout: Layout, platform: Platform) -> Access:
    """What a part has to do with a line.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt.oracle.decomposition.layout import layout_of
    >>> from clusckpt_spec.formats.trace import TraceLine
    >>> seen = Observation(states={"A": "Online"}, registry={"N1": {"S": {"v": 0}}})
    >>> line = TraceLine(2, events.RegSetValueEx("N1", "S", "v", 0), 0, seen)
    >>> found = access(Stop(1, line, has_event=True), layout_of(two_nodes()), "x64")
    >>> found.written.path, [look.seen for look in found.looks]
    (('S',), [(('V', 0),)])
    """
    event, seen = stop.line.event, stop.line.observed
    written, depth, shared = None, 0, 0
    if stop.has_event and isinstance(event, OF_KEYS):
        path = canonical(parse_path(event.key), event.view, platform=platform)
        written, folded = Place(fold(event.node), None, path), fold_path(path)
        depth, shared = _levels(folded, layout.parents), _levels(folded, layout.above) - 1
    rest = None if seen is None else _without_trees(seen)
    looks = () if seen is None else tuple(_looks(seen))
    key = _encoded((_without_name(event), stop.line.returned, rest))
    return Access(stop, written, depth, shared, looks, rest, key)


def _levels(path: FoldedPath, keys: Container[FoldedPath]) -> int:
    """How far down a path the first key is that is none of these, or the last one."""
    above = (length for length in range(len(path)) if path[:length] not in keys)
    return next(above, len(path))


_encoded: Final = msgspec.msgpack.Encoder().encode


def _without_trees(seen: Observation) -> Observation:
    """What was seen beside trees, and that there is a copy."""
    stored: dict[str, dict[str, ObservedTree | None]] = {
        name: {root: None if tree is None else {} for root, tree in roots.items()}
        for name, roots in seen.stored.items()
    }
    return replace(seen, registry={}, stored=stored)


def _looks(seen: Observation) -> Iterator[Look]:
    for node, tree in seen.registry.items():
        for text, key in tree.items():
            yield Look(Place(fold(node), None, canonical(parse_path(text))), _by_name(key))
    for name, roots in seen.stored.items():
        for root, copy in roots.items():
            for text, key in (copy or {}).items():
                path = parse_path(text)[len(parse_path(root)) :]
                yield Look(Place(fold(name), root, path), _by_name(key))


def _by_name(seen: ObservedKey) -> tuple[tuple[Folded, int | Content | None], ...] | None:
    """What was seen of a key, in which whole numbers stand for contents."""
    if seen is None:
        return None
    return tuple((fold(name), _content(written)) for name, written in seen.items())


def _content(written: WrittenValue | None) -> int | Content | None:
    if written is None or isinstance(written, int):
        return written
    value = value_of("", written)
    return value.type, value.content


def _without_name(event: AnyEvent) -> AnyEvent:
    """The event without the name of the value, which makes no difference if it can be one."""
    named = events.RegSetValueEx | events.RegDeleteValue
    if isinstance(event, named) and value_name_fits(event.name):
        return replace(event, name="")
    return event


def changed(tree: RegistryKey | None, path: Path, event: AnyEvent) -> RegistryKey | None:
    """What an event makes of a tree, or of there being none, if it can happen at all.

    Args:
        tree: the tree.
        path: where in the tree the key of the event is.
        event: what happens.
    """
    there = find(tree, path) if tree and path else tree
    match event:
        case events.RegSetValueEx():
            key = (there or EMPTY_KEY).with_value(value_of(event.name, event.value))
        case events.RegCreateKeyEx() if there is None:
            key = EMPTY_KEY
        case events.RegDeleteValue() if there is not None:
            key = there.without_value(event.name)
        case events.RegDeleteTree() if tree is not None:
            return delete_key(tree, path) if path else None
        case _:
            return tree
    return put_key(tree or EMPTY_KEY, path, key) if path else key
