"""Defer consecutive writes to one tree, so that each takes constant time."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial
from operator import attrgetter
from typing import Final

from clusckpt.core.names import Folded, FoldedPath, fold, parse_path
from clusckpt.core.registry import RegistryKey, canonical, find, observed_matches
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import ClusterState
from clusckpt.oracle.factored.cell import key_path, place_of, valid_value, with_value
from clusckpt.oracle.factored.component import Component
from clusckpt.oracle.factored.layout import Cell
from clusckpt.oracle.factored.provenance import MAX_REGISTRY_CHANGES
from clusckpt.oracle.factored.shapes import Place
from clusckpt.oracle.factored.states import FactoredStates
from clusckpt.oracle.factored.versions import summarized
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Observation, TraceLine


@dataclass(slots=True)
class _Burst:
    """The versions of one tree since its cell was last updated, starting with the cell's."""

    top: Place
    control: ClusterState
    trees: list[RegistryKey]
    keys: dict[FoldedPath, None] = field(default_factory=dict)
    paths: dict[tuple[str, str, View], tuple[str, ...]] = field(default_factory=dict)


class Bursts:
    """The deferred writes, by component and cell. Only an idle component has any."""

    def __init__(self) -> None:
        """Start with none."""
        self._bursts: dict[int, dict[Cell, _Burst]] = defaultdict(dict)
        self._by_key: dict[tuple[str, str, View], _Burst] = {}

    def defer(self, states: FactoredStates, line: TraceLine) -> bool:
        """Take over a line if it is a write that agrees with every state; return whether it is."""
        event, seen = line.event, line.observed
        if not isinstance(event, events.RegSetValueEx) or line.returned not in {
            None,
            0,
            "ERROR_SUCCESS",
        }:
            return False
        if seen is not None and any(_other_parts(seen)):
            return False
        name = event.node, event.key, event.view
        burst = self._by_key.get(name) or self._start(states, event)
        if burst is None or (value := valid_value(event)) is None:
            return False
        path = burst.paths[name]
        tree = with_value(burst.trees[-1], path, value)
        if seen is not None and not _agrees(seen, event, find(tree, path), burst.control):
            return False
        if tree is not burst.trees[-1]:
            burst.trees.append(tree)
            burst.keys[key_path(event.key, event.view, burst.control.platform)] = None
        return True

    def _start(self, states: FactoredStates, event: events.RegSetValueEx) -> _Burst | None:
        place = place_of(event, states.router.platform)
        cell = states.layout.cell_of_key(place.path)
        number = states.layout.cells[cell]
        component = states.components[number]
        if cell in states.layout.coupled or not component.is_idle:
            return None
        control, rows = component.products[0].control.state, component.products[0].cells[cell]
        target, *others = {rows.write_target(row, place) for row in rows.rows}
        if (
            target is None
            or others
            or not _has_one_reader(control, cell, place.owner, component.model.rules)
        ):
            return None
        top, tree = target
        burst = self._bursts[number].setdefault(cell, _Burst(top, control, [tree]))
        if burst.top != top:
            return None
        name = event.node, event.key, event.view
        burst.paths[name] = canonical(parse_path(event.key), event.view, platform=control.platform)[
            len(top.path) :
        ]
        self._by_key[name] = burst
        return burst

    def flush(
        self, states: FactoredStates, number: int, cells: Iterable[Cell | None] | None = None
    ) -> FactoredStates:
        """Apply the deferred writes of some cells of a component, or of all its cells."""
        bursts = self._bursts[number]
        due = (
            dict(bursts)
            if cells is None
            else {cell: bursts[cell] for cell in cells if cell and cell in bursts}
        )
        if due:
            states = states.mapped([number], partial(_apply_bursts, due))
        for cell in due:
            for name in bursts.pop(cell).paths:
                del self._by_key[name]
        return states


_other_parts: Final = attrgetter(
    *set(Observation.__struct_fields__) - {"registry", "states", "owners"}
)


def _agrees(
    seen: Observation,
    event: events.RegSetValueEx,
    written: RegistryKey | None,
    control: ClusterState,
) -> bool:
    """Whether an observation shows only the written key and the control state, both correctly."""
    for node, tree in seen.registry.items():
        for text, key in tree.items():
            if node != event.node or text != event.key or event.view == "32":
                return False
            if key != {event.name: event.value} and not observed_matches(written, key):
                return False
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


def _apply_bursts(bursts: Mapping[Cell, _Burst], component: Component) -> Component:
    products = []
    for product in component.products:
        changed = {}
        for cell, burst in bursts.items():
            states, context = product.cells[cell], component.context(product, cell)
            keys = tuple(burst.keys)[-MAX_REGISTRY_CHANGES:]
            for tree in summarized(burst.trees[1:]):
                states = states.closed(context).written(context, burst.top, tree, keys)
            changed[cell] = states
        products.append(product.updated(changed))
    return component.with_products(products)
