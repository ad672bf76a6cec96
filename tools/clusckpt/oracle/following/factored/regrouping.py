"""Build the first components, and merge components and cells when a line connects them.

Parts are kept apart only while they are independent. Merging them lists the combinations that were
implicit, so the set of states stays the same, but takes more space. There are three operations:

* Merging components combines each product of one with each of the other: 2 and 3 products become 6.
* Merging cells does the same with their rows, within each product. It happens when a new checkpoint
  overlaps their roots. The new cell also takes the keys under that root from `UNCOVERED`.
* Coupling a cell moves its data into the control state: a product in which the cell has 3 rows
  becomes 3 products without that cell.
"""

import itertools
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from math import prod

from rpds import HashTrieMap

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import (
    NO_PROVENANCE,
    Candidate,
    Provenance,
    TooManyCandidates,
    size_of,
)
from clusckpt.oracle.following.factored.cell import CellStates, Rows
from clusckpt.oracle.following.factored.component import MAX_PRODUCTS, Component, Product
from clusckpt.oracle.following.factored.layout import (
    UNCOVERED,
    Cell,
    Layout,
    LayoutTooFine,
    checkpoint_id,
    couples_roots,
    union_of,
)
from clusckpt.oracle.following.factored.projection import (
    cell_data,
    control_state,
    join,
    resource_data,
    without_cell,
)
from clusckpt.oracle.following.factored.provenance import NO_HISTORY, ChangeLog
from clusckpt.oracle.following.factored.transitions import Precision, Transitions
from clusckpt_model.names import Folded
from clusckpt_model.state import CheckpointName, ClusterState


def initial_components(
    state: ClusterState, layout: Layout, model: Transitions
) -> dict[int, Component]:
    """Split the initial state of a trace into components and cells."""
    cells: dict[int, dict[Cell, CellStates]] = defaultdict(dict)
    for cell, data in _split(state, layout):
        cells[layout.cells[cell]][cell] = CellStates({model.row(data, cell): NO_HISTORY}, model)
    groups = defaultdict(list)
    resources = defaultdict(list)
    for name, number in layout.groups.items():
        groups[number].append((name, state.groups[name]))
    for name, number in layout.resources.items():
        resources[number].append(name)
    components = {}
    for number in sorted({0, *groups}):
        control = replace(
            control_state(state, resources[number]), groups=HashTrieMap(groups[number])
        )
        components[number] = Component(
            [Product(Candidate(control, NO_PROVENANCE), cells[number])], model
        )
        if any(
            couples_roots(model.rules, len(state.resources[name].checkpoints))
            for name in resources[number]
        ):
            components[number] = _coupled(components[number], list(cells[number]))
            layout.coupled.update(cells[number])
    return components


def _split(state: ClusterState, layout: Layout) -> Iterator[tuple[Cell, ClusterState]]:
    """Yield the data of each cell, in one pass over the checkpoints."""
    names: dict[Cell, dict[Folded, list[CheckpointName]]] = defaultdict(lambda: defaultdict(list))
    for name, resource in sorted(state.resources.items()):
        for entry in sorted(resource.checkpoints):
            names[layout.by_checkpoint[checkpoint_id(name, entry.folded)]][name].append(entry)
    for cell, owned in names.items():
        resources = {name: resource_data(state.resources[name], owned[name]) for name in owned}
        keys = [(name, entry) for name in owned for entry in owned[name]]
        copies = {key: state.copies[key] for key in keys if key in state.copies}
        yield (
            cell,
            cell_data(
                replace(state, resources=HashTrieMap(resources), copies=HashTrieMap(copies)), cell
            ),
        )
    yield UNCOVERED, cell_data(without_cell(state, union_of(names)), UNCOVERED)


def combinations[T](sets: Sequence[Sequence[T]], precision: Precision) -> Iterable[tuple[T, ...]]:
    """Return the Cartesian product; when sampling, only its first and last element.

    Raises:
        TooManyCandidates: if it is too large.
    """
    if precision is Precision.SAMPLED:
        return [tuple(items[end] for items in sets) for end in (0, -1)]
    if prod(map(len, sets)) > MAX_PRODUCTS:
        raise TooManyCandidates
    return itertools.product(*sets)


def merged(components: Sequence[Component]) -> Component:
    """Return the product of several components."""
    precision = max(component.precision for component in components)
    if len(components) == 1:
        return components[0]
    sets = [component.with_precision(precision).products for component in components]
    products = [reduce(_merged_products, chosen) for chosen in combinations(sets, precision)]
    return Component(products, components[0].model, precision)


def _merged_products(first: Product, second: Product) -> Product:
    a = first.control
    b = second.control
    spend(20 + 3 * (size_of(a.state) + size_of(b.state)))
    provenance = Provenance(
        a.provenance.latest.update(b.provenance.latest), max(a.provenance.clock, b.provenance.clock)
    )
    control = Candidate(join(a.state, b.state), provenance, a.outcome or b.outcome)
    return Product(control, first.cells | second.cells, first.stale + second.stale)


def with_data(control: Candidate, cells: Sequence[tuple[ClusterState, ChangeLog]]) -> Candidate:
    """Join a control state with one state of each of some cells."""
    spend(50 * len(cells))
    changes = (*history.changes for _, history in cells)
    state = reduce(join, (data for data, _ in cells), control.state)
    return replace(control, state=state, provenance=control.provenance.after(changes))


def multiplied_out(components: Mapping[int, Component], limit: int) -> list[Candidate]:
    """List every state of a cluster.

    Raises:
        TooManyCandidates: if there are more than `limit`, or if some were dropped.
    """
    sizes = (
        sum(
            prod(len(states.rows) for states in product.cells.values())
            for product in component.products
        )
        for component in components.values()
    )
    if prod(sizes) > limit or any(component.precision for component in components.values()):
        raise TooManyCandidates
    whole = merged(list(components.values()))
    return [product.control for product in _coupled(whole, list(whole.products[0].cells)).products]


def _coupled(component: Component, cells: Sequence[Cell]) -> Component:
    products: list[Product] = []
    for product in component.products:
        rest = dict(product.cells)
        sets = [rest.pop(cell).states() for cell in cells if cell in rest]
        for chosen in combinations(sets, component.precision):
            products.append(Product(with_data(product.control, chosen), rest, tuple(rest)))
            if len(products) > MAX_PRODUCTS:
                raise TooManyCandidates
    return component.with_products(products)


def _with_cell(
    component: Component,
    cell: Cell,
    replaced: Sequence[Cell],
    uncovered: tuple[ClusterState, ChangeLog],
) -> Component:
    """Replace cells by a larger one, which also takes data that was uncovered."""
    model = component.model
    products = []
    for product in component.products:
        cells = dict(product.cells)
        rows: Rows = {}
        for chosen in combinations(
            [[uncovered], *(cells.pop(old).states() for old in replaced)], component.precision
        ):
            spend(100 * len(chosen))
            data = reduce(join, (state for state, _ in chosen))
            rows[model.row(data, cell)] = reduce(model.extended, (history for _, history in chosen))
        cells[cell] = CellStates(rows, model, component.precision)
        stale = (cell, *(other for other in product.stale if other in cells))
        products.append(Product(product.control, cells, stale))
    return component.with_products(products)


class Regrouping:
    """One requested change of the layout. `numbers` are the components that it merges."""

    def __init__(
        self, layout: Layout, components: Mapping[int, Component], request: LayoutTooFine
    ) -> None:
        """Work out which cells and components are involved."""
        self._layout = layout
        self._components = dict(components)
        self._request = request
        self._replaced = layout.overlapping(request.new_cell) if request.new_cell else []
        self._couple = list(request.couple)
        self._uncovered = self._known_uncovered() if request.new_cell else None
        if request.new_cell and self._uncovered is None:
            self._couple += UNCOVERED, *self._replaced
        cells = (*self._replaced, *self._couple)
        self.numbers = sorted({*request.components, *(layout.cells[cell] for cell in cells)})

    def _known_uncovered(self) -> tuple[ClusterState, ChangeLog] | None:
        """Return the uncovered data, unless it has several possible states."""
        if UNCOVERED in self._layout.coupled:
            return None
        states = dict(
            state
            for product in self._components[0].products
            for state in product.cells[UNCOVERED].states()
        )
        return states.popitem() if len(states) == 1 else None

    def apply(self) -> dict[int, Component]:
        """Change the layout and return the new components.

        Raises:
            TooManyCandidates: if the result is too large. The layout is then unchanged.
        """
        layout = self._layout
        components = self._components
        new = self._request.new_cell
        number = self.numbers[0]
        couple = self._couple
        components[number] = merged([components.pop(old) for old in self.numbers])
        if new and self._uncovered:
            cell = union_of([new, *self._replaced])
            self._split_from_uncovered(cell, *self._uncovered)
            if layout.coupled.intersection(self._replaced):
                couple = [cell]
        if couple:
            components[number] = _coupled(components[number], couple)
        if len(self.numbers) > 1:
            layout.merge(self.numbers)
        layout.coupled.update(couple)
        if new and (added := layout.add(new, number)) and couple:
            layout.coupled.add(added)
        if self._request.new_resource:
            layout.resources[self._request.new_resource] = number
        return components

    def _split_from_uncovered(
        self, cell: Cell, uncovered: ClusterState, history: ChangeLog
    ) -> None:
        components = self._components
        number = self.numbers[0]
        replaced = [old for old in self._replaced if old not in self._layout.coupled]
        components[number] = _with_cell(
            components[number], cell, replaced, (cell_data(uncovered, cell), history)
        )
        home = components[0]
        row = home.model.row(without_cell(uncovered, cell), UNCOVERED)
        rest = {UNCOVERED: CellStates({row: history}, home.model, home.precision)}
        components[0] = home.with_products([product.updated(rest) for product in home.products])
