"""Defer consecutive writes to one tree, so that each takes constant time.

Most lines of a long trace are writes. Applying each one to every row would be slow, and each adds
rows, because a capture may have stored any earlier version. But if all rows agree on the tree that
is written, and nothing else changes that tree, a write can be checked against the tree alone. A
*burst* collects the resulting versions, and is applied to the rows only when a line depends on
them.

For example, N1 writes Port = 1 to Port = 1000, and then crashes. Each write only appends a tree to
the burst. The crash flushes it as three writes, which `versions.summarized` chooses: any version,
any later version, and the last version. The rows then cover every copy and snapshot that the 1000
writes could have left.
"""

from collections import defaultdict
from collections.abc import Container, Iterable
from dataclasses import dataclass, field
from functools import partial
from operator import attrgetter
from typing import Final

from clusckpt.files.traces.trace_line import SUCCESS_OR_OMITTED
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.factored.cell import CellStates, place_of, valid_value
from clusckpt.oracle.following.factored.component import Component
from clusckpt.oracle.following.factored.layout import UNCOVERED, Cell
from clusckpt.oracle.following.factored.provenance import MAX_REGISTRY_CHANGES
from clusckpt.oracle.following.factored.shapes import Place
from clusckpt.oracle.following.factored.states import FactoredStates
from clusckpt.oracle.following.factored.versions import (
    Tree,
    summarized,
    summarized_apart,
    with_value,
)
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, parse_path
from clusckpt_model.registry import (
    EMPTY_KEY,
    MAX_LEVELS_PER_CALL,
    RegistryKey,
    canonical,
    delete_key,
    find,
    key_fits,
    key_path,
    observed_matches,
    put_key,
)
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Observation, ObservedKey, TraceLine


@dataclass(slots=True)
class Burst:
    """The deferred writes to one tree.

    Attributes:
        top: the node and the key at the top of the tree.
        trees: its versions, starting with the one that the cell's rows have.
        is_blocked: whether some row has an open or denied key.
        keys: the keys that were changed, for the provenance.
        paths: for each spelling of a written key, its path below `top`.
    """

    cell: Cell
    top: Place
    control: ClusterState
    trees: list[RegistryKey]
    is_blocked: bool
    is_at_rest: bool
    keys: dict[FoldedPath, None] = field(default_factory=dict)
    paths: dict[tuple[str, str, View], tuple[str, ...]] = field(default_factory=dict)


class Bursts:
    """The deferred writes, by component, cell and tree.

    A cell has one burst, and only while its component is at rest. A cell that follows a plan takes
    no step between the writes, so neither limit applies to it.
    """

    def __init__(self) -> None:
        """Start without deferred writes."""
        self._bursts: dict[int, dict[tuple[Cell, Place], Burst]] = defaultdict(dict)
        self._by_key: dict[tuple[str, str, View], Burst] = {}

    def cells(self, number: int) -> Iterable[Cell]:
        """Return the cells of a component that have deferred writes."""
        return {cell for cell, _ in self._bursts[number]}

    def defer(self, states: FactoredStates, line: TraceLine) -> bool:
        """Accept a write or read without the model if all states allow it; else return false."""
        event = line.event
        seen = line.observed
        if isinstance(event, events.Observe) and isinstance(line, Step) and not line.closes:
            return seen is None or self._explains(states, seen)
        if not isinstance(event, events.RegistryWrite) or (
            seen is not None and any(_other_parts(seen))
        ):
            return False
        if not isinstance(event, events.RegSetValueEx) and (
            place_of(event, states.router.platform).path in states.layout.roots_below
        ):
            return False
        name = event.node, event.key, event.view
        burst = self._by_key.get(name) or self._start(states, event)
        if burst is None or (seen and not burst.is_at_rest):
            return False
        path = burst.paths[name]
        tree = None
        if not isinstance(event, events.RegSetValueEx):
            tree = _after_other_write(burst, event, path, line.returned)
        elif line.returned in SUCCESS_OR_OMITTED and (value := valid_value(event)):
            tree = with_value(burst.trees[-1], path, value)
        if tree is None or (seen and not self._agrees(states, seen, event, burst, tree)):
            return False
        if tree is not burst.trees[-1]:
            burst.trees.append(tree)
            burst.keys[key_path(event.key, event.view, burst.control.platform)] = None
        return True

    def _agrees(
        self,
        states: FactoredStates,
        seen: Observation,
        event: events.RegistryWrite,
        burst: Burst,
        tree: RegistryKey,
    ) -> bool:
        """Return whether every state agrees with what is seen after a write that leaves `tree`."""
        for node, keys in seen.registry.items():
            for text, key in keys.items():
                if (node, text) != (event.node, event.key) or event.view == "32":
                    is_right = self._has_key(states, node, text, key, (burst, tree))
                elif isinstance(event, events.RegSetValueEx) and key == {event.name: event.value}:
                    is_right = True
                else:
                    written = find(tree, burst.paths[node, text, event.view])
                    is_right = observed_matches(written, key)
                if not is_right:
                    return False
        return _has_control_state(burst.control, seen)

    def _has_key(
        self,
        states: FactoredStates,
        node: str,
        text: str,
        key: ObservedKey,
        latest: tuple[Burst, RegistryKey],
    ) -> bool:
        """Return whether every state has some key, which no hidden step can change.

        A test may read all its keys after every write. Without this, each write would add rows.
        """
        path = key_path(text)
        layout = states.layout
        cell = layout.cell_of_key(path)
        component = states.components[number := layout.cells[cell]]
        is_plain = len(cell.roots) <= 1 and not (
            path in layout.roots_below or cell in layout.coupled
        )
        if not (is_plain and component.is_at_rest) or component.model.rules.has_side_effects:
            return False
        for burst in self._bursts[number].values():
            if burst.cell == cell and burst.top.owner == fold(node):
                top = burst.top.path
                tree = latest[1] if burst is latest[0] else burst.trees[-1]
                return lies_under(top, path) and observed_matches(find(tree, path[len(top) :]), key)
        part = Observation(registry={node: {text: key}})
        every = (product.cells[cell] for product in component.products)
        return all(rows.matching(part) is rows for rows in every)

    def _explains(self, states: FactoredStates, seen: Observation) -> bool:
        """Return whether an observation shows only trees that are being written, and correctly."""
        if seen != Observation(registry=seen.registry):
            return False
        for node, tree in seen.registry.items():
            for text, key in tree.items():
                burst = self._by_key.get((node, text, "native"))
                path = key_path(text)
                cell = states.layout.cell_of_key(path)
                if burst is None and cell in self.cells(states.layout.cells[cell]):
                    burst = self._start(states, events.RegCreateKeyEx(node, text))
                if burst is None or (cell == UNCOVERED and path in states.layout.roots_below):
                    return False
                if not observed_matches(
                    find(burst.trees[-1], burst.paths[node, text, "native"]), key
                ):
                    return False
        return True

    def _start(self, states: FactoredStates, event: events.RegistryWrite) -> Burst | None:
        """Return the burst for a write's tree, or None if the write cannot be deferred."""
        place = place_of(event, states.router.platform)
        cell = states.layout.cell_of_key(place.path)
        number = states.layout.cells[cell]
        component = states.components[number]
        if cell in states.layout.coupled:
            return None
        control = component.products[0].control.state
        cell_states = component.products[0].cells[cell]
        has_one_reader = _has_one_reader(control, cell, place.owner, component.model.rules)
        if not (cell_states.is_planned or (has_one_reader and component.is_at_rest)):
            return None
        rows = {*product.cells[cell].rows for product in component.products}
        target, *others = {cell_states.write_target(row, place) for row in rows}
        if target is None or others:
            return None
        top, tree = target
        is_blocked = any(shape.is_blocked for shape, _ in rows)
        bursts = self._bursts[number]
        if not cell_states.is_planned and (cell, top) not in bursts and cell in self.cells(number):
            return None
        new = Burst(cell, top, control, [tree], is_blocked, component.is_at_rest)
        burst = bursts.setdefault((cell, top), new)
        name = event.node, event.key, event.view
        burst.paths[name] = canonical(parse_path(event.key), event.view, platform=control.platform)[
            len(top.path) :
        ]
        self._by_key[name] = burst
        return burst

    def flush(
        self, states: FactoredStates, number: int, cells: Container[Cell | None] | None = None
    ) -> FactoredStates:
        """Apply the deferred writes of some cells of a component, or of all its cells."""
        bursts = self._bursts[number]
        due = [burst for burst in bursts.values() if cells is None or burst.cell in cells]
        if due:
            states = states.mapped([number], partial(_apply_bursts, due))
        for burst in due:
            for name in bursts.pop((burst.cell, burst.top)).paths:
                del self._by_key[name]
        return states


_NOT_FOUND: Final = frozenset({None, Status.ERROR_FILE_NOT_FOUND.value, "ERROR_FILE_NOT_FOUND"})


def _after_other_write(
    burst: Burst,
    event: events.RegCreateKeyEx | events.RegDeleteValue | events.RegDeleteTree,
    path: tuple[str, ...],
    returned: int | str | None,
) -> RegistryKey | None:
    """Return the tree after a call, or None if the call needs the model or has a wrong status."""
    tree = burst.trees[-1]
    key = find(tree, path)
    if isinstance(event, events.RegCreateKeyEx):
        whole = canonical(parse_path(event.key), event.view, platform=burst.control.platform)
        if (
            returned not in SUCCESS_OR_OMITTED
            or not key_fits(whole)
            or len(path) > MAX_LEVELS_PER_CALL
        ):
            return None
        return put_key(tree, path, EMPTY_KEY) if key is None else tree
    if key is None or (
        isinstance(event, events.RegDeleteValue) and fold(event.name) not in key.values
    ):
        return tree if returned in _NOT_FOUND else None
    if returned not in SUCCESS_OR_OMITTED:
        return None
    if isinstance(event, events.RegDeleteValue):
        return put_key(tree, path, key.without_value(event.name))
    # Deleting the top key changes the shape, and so does deleting an open or denied key.
    return delete_key(tree, path) if path and not burst.is_blocked else None


_other_parts: Final = attrgetter(
    *set(Observation.__struct_fields__) - {"registry", "states", "owners"}
)


def _has_control_state(control: ClusterState, seen: Observation) -> bool:
    """Return whether a control state has the states and the owners that an observation shows."""
    for name, label in seen.states.items():
        resource = control.resources.get(fold(name))
        if resource is None or state_label(resource.state) != label:
            return False
    for name, owner in seen.owners.items():
        group = control.groups.get(fold(name))
        if group is None or group.owner != fold(owner):
            return False
    return True


def _has_one_reader(control: ClusterState, cell: Cell, node: Folded, rules: Rulebook) -> bool:
    """Whether only these writes change the tree, and at most one checkpoint keeps old versions."""
    resources = [name for name, _ in cell.checkpoints if name in control.resources]
    if any(control.resources[name].state is ResourceState.ONLINE_PENDING for name in resources):
        return False
    readers = [name for name in resources if control.owner_of(name) == node]
    if rules.spreads_copies or rules.remembers_node:
        return len(readers) == len(resources) <= 1
    return len(readers) <= 1 or not (rules.delays_captures or rules.severs_deleted_roots)


def _apply_bursts(bursts: Iterable[Burst], component: Component) -> Component:
    products = []
    for product in component.products:
        changed: dict[Cell, CellStates] = {}
        for burst in bursts:
            cell = burst.cell
            states = changed.get(cell, product.cells[cell])
            context = component.context(product, cell)
            keys = tuple(burst.keys)[-MAX_REGISTRY_CHANGES:]
            writes: Iterable[Tree] = summarized(burst.trees[1:])
            if component.model.rules.spreads_copies:
                # Replication compares each new copy with the previous one.
                known = {*trees for _, trees in states.rows}
                writes = summarized_apart(burst.trees[1:], known)
            for tree in writes:
                states = states.closed(context).written(context, burst.top, tree, keys)
            changed[cell] = states
        products.append(product.updated(changed))
    return component.with_products(products)
