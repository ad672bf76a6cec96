"""Guess which version of a tree a node has, so that later writes apply to one tree.

After a crash, the new owner has whichever version was captured last. An observation of a few values
does not tell the versions of a large tree apart, so each later write would apply to hundreds of
them, and each further crash would multiply their number.

One run is enough to show that a trace conforms. The guess keeps the version that the next
observations agree with. A line that is rejected after a guess proves nothing.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from clusckpt.core.names import Folded, FoldedPath, fold, lies_under
from clusckpt.core.registry import RegistryKey, find, key_path, observed_matches
from clusckpt.oracle.budget import spend
from clusckpt.oracle.factored.cell import CellStates, Rows
from clusckpt.oracle.factored.shapes import Place
from clusckpt.oracle.factored.versions import Version
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import ObservedKey, TraceLine
from clusckpt_spec.formats.values import WrittenValue

MAX_WITHOUT_GUESS: Final = 16
"""So few states are cheap to follow, and writes to a small tree soon make them equal."""


def guessed(
    states: CellStates, place: Place, upcoming: Callable[[], Iterable[TraceLine]]
) -> CellStates | None:
    """Return the states with one version of the tree that holds a key; None if they are few."""
    found = _versions_at(states, place)
    return _only_version(states, place, _likeliest(*found, upcoming())) if found else None


def _versions_at(states: CellStates, place: Place) -> tuple[FoldedPath, list[RegistryKey]] | None:
    """Return the top of the tree that holds a key, and its versions, if they call for a guess."""
    spend(len(states.rows))
    found: dict[int, dict[RegistryKey | Version, None]] = {}
    for shape, trees in states.rows:
        number, depth = states.model.locate(shape, place) or (None, 0)
        if number is not None:
            found.setdefault(depth, {})[trees[number]] = None
    depth = max(found, default=0)
    versions = {
        version: None
        for tree in found.get(depth, ())
        for _, version in (tree.options() if isinstance(tree, Version) else [(0, tree)])
    }
    if len(versions) > 1 and len(versions) + len(states.rows) > MAX_WITHOUT_GUESS:
        return place.path[:depth], list(versions)
    return None


def _likeliest(
    top: FoldedPath, versions: list[RegistryKey], upcoming: Iterable[TraceLine]
) -> RegistryKey:
    """Return a version that agrees with the observations, of which earlier ones count first."""
    for path, seen in _telling_observations(top, upcoming):
        spend(len(versions))
        agreeing = [tree for tree in versions if observed_matches(find(tree, path), seen)]
        versions = agreeing or versions
        if len(versions) == 1:
            break
    return versions[-1]


def _telling_observations(
    top: FoldedPath, lines: Iterable[TraceLine]
) -> Iterator[tuple[FoldedPath, ObservedKey]]:
    """Yield each distinct observation of a value below a key, unless a write explains it.

    A write with other data does not hide the value: it may be lost in a later crash.
    """
    known: set[tuple[FoldedPath, Folded, WrittenValue | None]] = set()
    for line in lines:
        spend(1)
        if isinstance(event := line.event, events.RegSetValueEx | events.RegDeleteValue):
            path = key_path(event.key, event.view)
            known.add((path, fold(event.name), getattr(event, "value", None)))
        for tree in line.observed.registry.values() if line.observed else ():
            spend(len(tree))
            for text, seen in tree.items():
                if not lies_under(top, path := key_path(text)):
                    continue
                if not seen:
                    yield path[len(top) :], seen
                for name, data in (seen or {}).items():
                    if (path, fold(name), data) not in known:
                        known.add((path, fold(name), data))
                        yield path[len(top) :], {name: data}


def _only_version(states: CellStates, place: Place, version: RegistryKey) -> CellStates:
    """Keep the states in which the tree that holds a key is this version."""
    rows: Rows = {}
    for row, history in states.rows.items():
        number, _ = states.model.locate(row[0], place) or (None, 0)
        tree = None if number is None else row[1][number]
        if isinstance(tree, Version):
            if indexes := tuple(index for index, option in tree.options() if option == version):
                rows.setdefault(states.model.substituted(row, tree.narrowed(indexes)), history)
        elif tree == version:
            rows.setdefault(row, history)
    return states.with_rows(rows)
