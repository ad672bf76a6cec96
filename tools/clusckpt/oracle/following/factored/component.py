"""The possible states of one component, as a union of products.

Listing every combination of the cells' states would take exponential space. A *product* stores one
control state and a set of rows for each cell, and stands for all their combinations.

A cell takes restores and captures on its own. A step of the control state is taken by all affected
cells together, and is possible only if each of them has a row that allows it. For example, a
starting resource has roots A and B, each restored or not: four states in one product. The step to
Online keeps only the restored row of each cell, so its result is a product again.

`Component.closed` explores such steps breadth first. To keep the union small, `insert_product`
drops a product that another one contains, and merges two that differ in only one cell. With rows
a1, a2 of A and b1, b2 of B:

    {a1} x {b1} and {a2} x {b1} become {a1, a2} x {b1}.
    {a1} x {b1} and {a2} x {b2} stay apart: one product would also have a1 with b2.
"""

import dataclasses
from collections import defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cache, reduce
from itertools import islice, takewhile
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import (
    Candidate,
    NoLikelyState,
    TooManyCandidates,
    candidate_key,
)
from clusckpt.oracle.following.explicit.line import has_finished
from clusckpt.oracle.following.factored.cell import CellStates, both_ends
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.projection import join
from clusckpt.oracle.following.factored.reach import affected_cells, cause_of
from clusckpt.oracle.following.factored.transitions import Context, Precision, Transitions
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_model.steps.dependencies import in_dependency_order
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent, InternalEvent

MAX_PRODUCTS: Final = 4096
MAX_PRODUCTS_PER_CONTROL: Final = 128
"""Products with the same control state are compared pairwise, so fewer of them are kept."""

_MAX_SAMPLED_PRODUCTS: Final = 48
_MAX_AT_REST: Final = 64
_SMALL_CONTROL: Final = 16
_SHAPES_PER_CONTROL: Final = 4
"""A low limit on control states also lowers the limit on the shapes of shared cells."""


_START = events.BringOnline | events.DllOnline


@dataclasses.dataclass
class Overflow(TooManyCandidates):
    """Some components have too many states for their precision."""

    components: Collection[int]
    is_of_controls: bool = False


@dataclasses.dataclass
class Inexact(NoLikelyState):
    """No remaining state of a component explains a line, but some states were dropped."""

    component: int


class TooManyControls(TooManyCandidates):
    """The resources of a component can be in too many combinations of states."""


class Product(Struct, frozen=True):
    """A control state with any combination of the cells' states.

    `stale` lists the cells whose internal steps have not been explored since they changed.
    """

    control: Candidate
    cells: dict[Cell, CellStates]
    stale: tuple[Cell, ...] = ()

    def updated(self, cells: dict[Cell, CellStates], control: Candidate | None = None) -> Product:
        """Return the product with other states for some cells."""
        return Product(control or self.control, self.cells | cells, (*self.stale, *cells))

    def with_plan(self, cells: Collection[Cell], *, is_planned: bool = True) -> Product:
        """Set whether some cells take only the restores and captures that `ordering` planned."""
        chosen = {cell: states for cell, states in self.cells.items() if cell in cells}
        return self.updated(
            {c: CellStates(s.rows, s.model, s.precision, is_planned) for c, s in chosen.items()}
        )

    def covers(self, other: Product) -> bool:
        """Whether each cell's states include those of another product."""
        mine = self.cells
        return all(
            mine[cell] is states or mine[cell].covers(states)
            for cell, states in other.cells.items()
        )


class Component(Struct, frozen=True):
    """A union of products. Methods raise `TooManyCandidates` when a limit is exceeded."""

    products: Sequence[Product]
    model: Transitions
    precision: Precision = Precision.EXACT

    def with_products(self, products: list[Product]) -> Component:
        """Return a copy of this component with the given products in place of its own."""
        spend(5 + 5 * len(products))
        if self.is_sample:
            products = both_ends(products, _MAX_SAMPLED_PRODUCTS)
        elif len(products) > MAX_PRODUCTS:
            raise TooManyCandidates
        return Component(products, self.model, self.precision)

    def context(self, product: Product, cell: Cell) -> Context:
        """Return the control state that a cell of a product runs in."""
        return self.model.context(product.control.state, cell.resources)

    @property
    def is_sample(self) -> bool:
        """Whether states have been dropped, so that a mismatch proves nothing."""
        return self.precision >= Precision.FEW_CONTROLS

    @property
    def is_idle(self) -> bool:
        """Whether the control state is known, and changes only on request."""
        return len(self.products) == 1 and not self.model.control_events(
            self.products[0].control.state
        )

    @property
    def is_at_rest(self) -> bool:
        """Like `is_idle`, but the persistent states, which a request leaves open, may differ."""
        if len(self.products) == 1:
            return self.is_idle
        return len(self.products) <= _MAX_AT_REST and self.model.is_at_rest(
            tuple(product.control.state for product in self.products)
        )

    def begin_line(self) -> Component:
        """Forget the outcome and the log entries of the previous line."""
        spend(30 + 5 * len(self.products))
        products = []
        for product in self.products:
            state = product.control.state
            provenance = product.control.provenance
            products.append(
                replace(product, control=Candidate(state, provenance, began=provenance.clock))
            )
        return replace(self, products=products)

    def closed(
        self,
        online: frozenset[Folded] = frozenset(),
        *,
        with_log: bool = False,
        max_controls: int = MAX_PRODUCTS,
        excluded: tuple[type[AnyEvent], ...] = (),
        failover_restarts: bool = False,
    ) -> Component:
        """Add every state that the cluster service can reach by itself.

        In a sample, only the cells take steps here; `sampling` advances the control state.

        For example, N1 has crashed while a resource was online there. The result also has the
        resource on N2: offline, starting and online. If `FailoverClusterGroup` is excluded, it has
        only the first state.

        Args:
            online: resources that were seen online; states in which they are not may be left out.
            with_log: whether states that differ only in their log entries are kept apart.
            max_controls: with more control states than this, `TooManyControls` is raised.
            excluded: the kinds of step that the service does not take.
            failover_restarts: whether a failed resource leaves a running node only to restart.
        """
        # A low limit asks for a quick attempt, and large shared cells make every step slow.
        if max_controls < MAX_PRODUCTS and self.precision < Precision.SAMPLED:
            weight = max(map(shared_weight, self.products), default=0)
            if weight > max_controls * _SHAPES_PER_CONTROL:
                raise TooManyCandidates
        if self.is_idle or self.is_sample:
            return replace(self, products=[*map(self.with_closed_cells, self.products)])
        known: dict[object, list[Product]] = defaultdict(list)
        waiting = deque(self.products)
        take_step = self._after_restarting_step if failover_restarts else self.after_internal
        count = 0
        while waiting:
            product = self.with_closed_cells(waiting.popleft())
            similar = known[candidate_key(product.control, with_log=with_log)]
            if not insert_product(similar, product):
                continue  # All its states are known, and so are their successors.
            state = product.control.state
            possible = self.model.control_events(state)
            if excluded:
                possible = [event for event in possible if not isinstance(event, excluded)]
            possible = _ample(product, possible, online, self.model.rules) or possible
            # Each subset of the resources that can start or stop leads to another control state.
            starting = sum(isinstance(event, _START | events.TakeOffline) for event in possible)
            if max(len(known), 2**starting) > max_controls:
                raise TooManyControls
            successors = [
                after
                for event in possible
                # Only the exact precision, which is 0, follows a capture in two steps.
                if not (self.precision and isinstance(event, events.TakeSnapshot))
                for after in take_step(product, event)
            ]
            # Steps of a large control state are slow, so fewer of them are explored.
            size = sum(1 + len(resource.checkpoints) for resource in state.resources.values())
            count += 1 + len(successors) * size // _SMALL_CONTROL
            count += sum(
                states.weight for cell, states in product.cells.items() if len(cell.resources) > 1
            )
            if count > MAX_PRODUCTS or len(similar) > MAX_PRODUCTS_PER_CONTROL:
                raise TooManyCandidates
            waiting += successors
        return self.with_products([*similar for similar in known.values()])

    def _after_restarting_step(self, product: Product, event: InternalEvent) -> list[Product]:
        """Take a step. After a failover from a node that is up, begin the starts of the group."""
        products = [*self.after_internal(product, event)]
        state = product.control.state
        if not isinstance(event, events.FailoverClusterGroup):
            return products
        group = fold(event.group)
        if state.nodes[state.groups[group].owner].up:
            for name in in_dependency_order(state, group):
                start = events.BringOnline(state.resources[name].name)
                products = [
                    after
                    for before in products
                    for after in [*self.after_internal(before, start)] or [before]
                ]
        return products

    def settled(self, event: AnyEvent, *, is_partial: bool, is_class: bool) -> Component:
        """Keep the states in which a call has finished, or all if it cannot finish.

        Raises:
            NoLikelyState: if there is none, but the states are only a part of the possible ones.
        """
        products = [
            product
            for product in self.products
            if has_finished(product.control, event, is_class=is_class)
        ]
        if self.products and not products and (is_partial or self.is_sample):
            raise NoLikelyState
        return self.with_products(products) if products else self

    def with_closed_cells(self, product: Product) -> Product:
        """Add the states that the restores and captures of each cell can reach."""
        if not product.stale:
            return product
        closed = {
            cell: product.cells[cell].closed(self.context(product, cell)) for cell in product.stale
        }
        return Product(product.control, product.cells | closed)

    def after_internal(self, product: Product, event: InternalEvent) -> Iterator[Product]:
        """Yield the results of an internal step of the control state."""
        for outcome in self.model.control_outcomes(product.control.state, event):
            if after := self._synchronized(product, event, outcome, product.control.outcome):
                yield after

    def step(
        self,
        event: AnyEvent,
        status: int | None,
        lists: ClusterState | None = None,
        *,
        slow_move: bool = False,
    ) -> Component:
        """Apply an event to the control state, and keep the outcomes that return `status`.

        `lists` has the checkpoint lists of the cells, for a control code that reads them.
        With `slow_move`, a move may only have begun. No cell takes part in that outcome.
        """
        products = []
        for product in self.products:
            state = product.control.state
            for outcome in self.model.control_outcomes(
                join(state, lists) if lists else state, event, slow_move=slow_move
            ):
                if status is None or outcome.status.satisfied_by(status):
                    bare = dataclasses.replace(outcome, state=state) if lists else outcome
                    if after := self._synchronized(product, event, bare, bare):
                        products.append(after)
        return self.with_products(products)

    def _synchronized(
        self, product: Product, event: AnyEvent, outcome: Outcome, reported: Outcome | None
    ) -> Product | None:
        """Let the cells follow one outcome of the control state; None if one of them cannot."""
        spend(20 + len(product.cells) // 4)
        before = product.control
        changed = {}
        cause = cause_of(before.state, event)
        starts = isinstance(event, events.MoveClusterGroup | events.BringOnline)
        # Every member of a group has a say in where it fails back.
        sees_all = isinstance(event, events.FailbackClusterGroup)
        for cell in affected_cells(before.state, product.cells, event, outcome):
            own_cause = None if cause in cell.resources else cause
            context = self.model.context(
                before.state, None if sees_all else cell.resources, own_cause, starts=starts
            )
            target = self.model.control(outcome.state, context.resources)
            # The status of a call to another resource can depend on resources that are left out.
            is_own_call = own_cause is None or own_cause in context.resources
            groups = [
                after
                for label, after in product.cells[cell].step(context, event).items()
                if label.control is target and (label.status is outcome.status or not is_own_call)
            ]
            if not groups:
                return None
            changed[cell] = reduce(_union, groups)
        provenance = before.provenance.after(outcome.changes)
        return product.updated(
            changed,
            Candidate(
                outcome.state, provenance, reported, before.logged | outcome.logged, before.began
            ),
        )

    def step_cell(self, cell: Cell, event: AnyEvent, status: int | None) -> Component:
        """Apply an event to one cell, and keep the outcomes that return `status`."""
        if self.products and cell not in self.products[0].cells:
            return self.step(event, status)
        products = []
        for product in self.products:
            before = product.control
            for label, states in (
                product.cells[cell].step(self.context(product, cell), event).items()
            ):
                if status is None or label.status.satisfied_by(status):
                    outcome = Outcome(label.status, before.state, label.rule)
                    provenance = before.provenance.after(label.list_changes)
                    control = Candidate(
                        before.state, provenance, outcome, before.logged, before.began
                    )
                    products.append(product.updated({cell: states}, control))
        return self.with_products(products)

    def step_cells(self, cells: Iterable[Cell], event: AnyEvent) -> Component:
        """Apply an event to each given cell that is not coupled, ignoring the event's status."""
        products = []
        for product in self.products:
            changed = {
                cell: reduce(
                    _union, product.cells[cell].step(self.context(product, cell), event).values()
                )
                for cell in cells
                if cell in product.cells
            }
            products.append(product.updated(changed))
        return self.with_products(products)

    def map_cells(self, change: Callable[[CellStates], CellStates]) -> Component:
        """Apply a function to the states of every cell."""
        once = cache(change)
        return self.with_products(
            [
                product.updated({cell: once(states) for cell, states in product.cells.items()})
                for product in self.products
            ]
        )

    def without_backup(self, path: Folded) -> Component:
        """Forget a backup. States that differ only in its contents become one."""

        def forgotten(state: ClusterState) -> ClusterState:
            return dataclasses.replace(state, backups=state.backups.discard(path))

        if path not in self.products[0].control.state.backups:
            return self
        products = [
            replace(
                old, control=dataclasses.replace(old.control, state=forgotten(old.control.state))
            )
            for old in self.products
        ]
        return self.with_products(products).map_cells(lambda states: states.changed(forgotten))

    def with_precision(self, precision: Precision) -> Component:
        """Drop the states that a lower precision does not keep."""

        def reduced(states: CellStates) -> CellStates:
            rows = {
                row: history
                for row, history in states.rows.items()
                if not _has_snapshots(row[0].state)
            }
            return CellStates({}, self.model, precision, states.is_planned).with_rows(
                rows or states.rows
            )

        if precision is self.precision:
            return self
        if precision is Precision.FEW_CONTROLS:
            return Component([], self.model, precision).with_products([*self.products])
        products = [
            product for product in self.products if not _has_snapshots(product.control.state)
        ]
        return Component(products or self.products, self.model, precision).map_cells(reduced)


def shared_weight(product: Product) -> int:
    """Return the weight of the heaviest cell that several checkpoints share."""
    shared = (states for cell, states in product.cells.items() if len(cell.checkpoints) > 1)
    return max((states.weight for states in shared), default=0)


def _sharing(product: Product) -> set[Folded]:
    """Return the resources that share a cell with another."""
    return {*cell.resources for cell in product.cells if len(cell.resources) > 1}


def _has_snapshots(state: ClusterState) -> bool:
    return any(resource.snapshots for resource in state.resources.values())


def _union(first: CellStates, second: CellStates) -> CellStates:
    return first.with_rows(first.rows | second.rows | first.rows)


def insert_product(products: list[Product], new: Product) -> bool:
    """Add a product to those with the same control state; return whether it adds any state."""
    spend(10 + len(products) * len(new.cells))
    if any(old.covers(new) for old in products):
        return False
    products[:] = [old for old in products if not new.covers(old)]
    for index, old in enumerate(products):
        differing = (
            cell
            for cell, states in new.cells.items()
            if states is not old.cells[cell] and states.rows.keys() != old.cells[cell].rows.keys()
        )
        cell, *others = islice(differing, 2)
        if not others:
            products[index] = Product(
                old.control, old.cells | {cell: _union(old.cells[cell], new.cells[cell])}
            )
            return True
    products.append(new)
    return True


def _ample(
    product: Product, possible: Sequence[InternalEvent], online: frozenset[Folded], rules: Rulebook
) -> list[InternalEvent]:
    """Partial-order reduction: return a step that must happen and commutes with all others.

    A resource that was seen online has to start. If nothing can fail or fail back, then its
    group can fail over and it can begin before other resources do anything. If it shares no cell,
    it can finish first too.
    """
    state = product.control.state
    if not online or len(possible) == 1:
        return []
    if any(
        resource.checkpoints or resource.state is ResourceState.FAILED
        for resource in state.resources.values()
    ):
        return []
    shared = _sharing(product)
    for event in possible:
        if isinstance(event, events.BringOnline | events.DllOnline):
            name = fold(event.resource)
            commutes = name not in shared or isinstance(event, events.BringOnline)
            if name in online and commutes and not _may_fail_back(state, name):
                return [event]
    failovers = [event for event in possible if isinstance(event, events.FailoverClusterGroup)]
    if not rules.has_side_effects:
        for failover in failovers:
            if not online.isdisjoint(state.members(fold(failover.group))):
                return [event for event in failovers if event.group == failover.group]
    return []


def _may_fail_back(state: ClusterState, resource: Folded) -> bool:
    group = state.groups[state.resources[resource].group]
    return any(state.nodes[node].up for node in takewhile(group.owner.__ne__, group.preferred))
