"""Guess one of several states that are slow to follow together.

One run is enough to show that a trace conforms, so the follower may drop states that it probably
does not need. A line that is rejected after a guess proves nothing, so `decision.passes` then
follows the trace again without guesses.

For example, N1 writes Port = 1 to Port = 100 and crashes, so N2 may have restored any of these
versions. The next line writes another value on N2, which would have to be applied to each of them.
`with_one_version` looks ahead, finds a line that reads Port = 40, and keeps only that version.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import persistent_names
from clusckpt.oracle.following.factored.cell import CellStates, Rows
from clusckpt.oracle.following.factored.component import Component
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.shapes import Place
from clusckpt.oracle.following.factored.versions import Version
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import RegistryKey, find, key_path, observed_matches
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import ObservedKey, TraceLine
from clusckpt_spec.formats.values import WrittenValue

MAX_WITHOUT_GUESS: Final = 16
"""So few states are cheap to follow, and writes to a small tree soon make them equal."""


def with_fewest_persistent(component: Component, tolerated: int) -> Component | None:
    """Keep only the control state in which the fewest resources have the persistent state Online.

    A request that also starts or stops other resources may or may not change their persistent
    states, so each such request doubles the control states. Return None if there are at most
    `tolerated` of them, or if they differ in more than that.
    """
    if len(component.products) <= tolerated or not component.is_at_rest:
        return None
    states = {product.control.state for product in component.products}
    if len(states) <= tolerated:
        return None
    chosen = min(states, key=lambda state: (len(names := persistent_names(state)), names))
    return component.with_products(
        [product for product in component.products if product.control.state == chosen]
    )


def with_one_version(
    component: Component, cell: Cell, place: Place, upcoming: Callable[[], Iterable[TraceLine]]
) -> Component | None:
    """Guess which version of a key's tree was captured; None if there are few versions.

    After a crash, the new owner has whichever version was captured last. An observation of a few
    values does not tell the versions of a large tree apart, so each later write would apply to
    hundreds of them, and each further crash would multiply their number. The guess is a version
    that the next observations agree with.
    """
    if cell not in component.products[0].cells or not component.is_at_rest:
        return None
    found = _versions_at(component, cell, place)
    if found is None:
        return None
    version = _likeliest(*found, upcoming())
    kept = (
        product.updated({cell: _only_version(product.cells[cell], place, version)})
        for product in component.products
    )
    return component.with_products([product for product in kept if product.cells[cell].rows])


def _versions_at(
    component: Component, cell: Cell, place: Place
) -> tuple[FoldedPath, list[RegistryKey]] | None:
    """Return the path and the versions of the tree that has a key, or None if there are few."""
    rows = {row: None for product in component.products for row in product.cells[cell].rows}
    spend(len(rows))
    found: dict[int, dict[RegistryKey | Version, None]] = {}
    for shape, trees in rows:
        number, depth = component.model.locate(shape, place) or (None, 0)
        if number is not None:
            found.setdefault(depth, {})[trees[number]] = None
    depth = max(found, default=0)
    versions = {
        version: None
        for tree in found.get(depth, ())
        for _, version in (tree.options() if isinstance(tree, Version) else [(0, tree)])
    }
    if len(versions) > 1 and len(versions) + len(rows) > MAX_WITHOUT_GUESS:
        return place.path[:depth], list(versions)
    return None


def _likeliest(
    top: FoldedPath, versions: list[RegistryKey], upcoming: Iterable[TraceLine]
) -> RegistryKey:
    """Return the version that best fits the upcoming observations. Earlier ones take priority."""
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
        if line.observed:
            for tree in line.observed.registry.values():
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
