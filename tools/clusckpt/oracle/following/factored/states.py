"""The possible states of a whole cluster, and the effect of one line on them.

`LineApplier` adds the states that internal steps reach, applies the event, adds such states again,
and drops those that contradict the observation. If none is left, it repeats the line to describe
the violation. The docstring of this package has an example.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial, reduce
from itertools import chain, islice
from typing import Final

from msgspec import structs
from rpds import HashTrieMap

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.common.calls import call_failed, resource_of
from clusckpt.oracle.common.candidates import Candidate, TooManyCandidates
from clusckpt.oracle.common.partial_order import observed_online
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.explicit.line import is_pending_move
from clusckpt.oracle.following.explicit.observation import ObservationComparer
from clusckpt.oracle.following.factored.cell import (
    mark_line_start,
    observed_keys,
    place_of,
)
from clusckpt.oracle.following.factored.class_steps import (
    excluded_before_call,
    excluded_in_call,
    shows_placement,
)
from clusckpt.oracle.following.factored.component import (
    MAX_PRODUCTS,
    Component,
    Inexact,
    Overflow,
    Product,
    TooManyControls,
)
from clusckpt.oracle.following.factored.diagnosis import Diagnosis, with_forced_event
from clusckpt.oracle.following.factored.layout import (
    UNCOVERED,
    Cell,
    Layout,
    LayoutTooFine,
    initial_layout,
)
from clusckpt.oracle.following.factored.line_timing import LineTiming, PointInLine
from clusckpt.oracle.following.factored.pace import advanced
from clusckpt.oracle.following.factored.projection import backup_contents, checkpoint_lists, join
from clusckpt.oracle.following.factored.provenance import NO_HISTORY
from clusckpt.oracle.following.factored.regrouping import initial_components, merged, with_data
from clusckpt.oracle.following.factored.routing import Checks, Route, Router
from clusckpt.oracle.following.factored.sampling import sampled
from clusckpt.oracle.following.factored.shapes import Place
from clusckpt.oracle.following.factored.transitions import Precision, Transitions
from clusckpt.oracle.following.rejection import Rejection, impossible_event, wrong_status
from clusckpt_model.names import fold, join_path
from clusckpt_model.registry import EMPTY_KEY, find, put_key
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent, KeyEvent
from clusckpt_spec.formats.trace import Observation, TraceLine


@dataclass(slots=True)
class FactoredStates:
    """The product of all components.

    `keeps_going` is whether the follower continues from the nearest states after a violation.
    `settled` means that each call finishes within its line; see `line.has_finished`.
    `needs_snapshots` is set once a line depends on the moment at which a copy was stored.
    `max_controls` limits the control states of a component that is followed exactly.
    `keeps_unfinished` makes a sample keep states in which the cluster service is behind.
    With a `pace`, only the ordinary run is followed.
    `is_trial` is set after a guess, when nobody reads the description of a violation.
    `is_class` adds the promises of a Python class to those of `settled`.
    """

    components: dict[int, Component]
    layout: Layout
    router: Router
    keeps_going: bool
    settled: bool
    needs_snapshots: bool = False
    max_controls: int = MAX_PRODUCTS
    keeps_unfinished: bool = True
    pace: LineTiming | None = None
    is_trial: bool = False
    is_class: bool = False

    def with_components(self, changed: Mapping[int, Component]) -> FactoredStates:
        """Return a copy with some components replaced."""
        return FactoredStates(
            {**self.components, **changed},
            self.layout,
            self.router,
            self.keeps_going,
            self.settled,
            self.needs_snapshots,
            self.max_controls,
            self.keeps_unfinished,
            self.pace,
            self.is_trial,
            self.is_class,
        )

    def route(self, line: TraceLine) -> Route:
        """Return where a line applies."""
        return self.router.route(line, self.components)

    def mapped(
        self, numbers: Iterable[int], change: Callable[[Component], Component]
    ) -> FactoredStates:
        """Apply a function to some components, and name the one that overflows."""
        changed = {}
        for number in numbers:
            try:
                changed[number] = change(self.components[number])
            except TooManyCandidates as error:
                raise Overflow([number], isinstance(error, TooManyControls)) from None
        return self.with_components(changed)

    @property
    def breadth(self) -> int:
        """The size of the largest component: over its products, the rows of the largest cell."""
        return max(
            sum(
                max((len(states.rows) for states in product.cells.values()), default=1)
                for product in component.products
            )
            for component in self.components.values()
        )

    def after(
        self, line: TraceLine, earlier: Observation | None = None
    ) -> tuple[FactoredStates, Rejection | None]:
        """Return the states after a line; if there are none, the nearest ones and the rejection."""
        is_refuted = isinstance(line, Step) and line.is_refuted
        return LineApplier(self, line, self.route(line)).result(earlier, trusts_sample=is_refuted)

    def cell_states(
        self, number: int, cell: Cell | None, rows: int | None = None
    ) -> list[ClusterState]:
        """Return each control state of a component with each state of one cell.

        A symbolic tree is represented by its latest version. `rows` limits the states of the cell.
        """
        joined: list[ClusterState] = []
        for product in self.components[number].products:
            control = product.control.state
            if cell and cell in product.cells:
                states = product.cells[cell]
                states = states.with_rows(dict(islice(states.rows.items(), rows)))
                joined += [join(control, data) for data, _ in states.states(1)]
            else:
                joined.append(control)
        return joined

    def samples(self, line: TraceLine) -> list[Candidate]:
        """Return two possible states of the components that a line involves."""
        return [self.sample(self.route(line).components, end) for end in (0, -1)]

    def sample(self, numbers: Iterable[int], end: int = -1) -> Candidate:
        """Return a state of some components where the service has done least (0) or most (-1)."""
        chosen = []
        for component in map(self.components.__getitem__, numbers):
            products = sorted(
                component.products, key=lambda product: product.control.provenance.clock
            )
            chosen.append(Component([products[end]], component.model))
        (product,) = merged(chosen).products
        cells = [
            states.with_rows(dict([list(states.rows.items())[end]])).states(1)[0]
            for states in product.cells.values()
        ]
        return with_data(product.control, cells)


def initial_states(
    state: ClusterState, model: Transitions, *, keeps_going: bool, settled: bool = False
) -> FactoredStates:
    """Return the factored form of one state."""
    layout = initial_layout(state)
    router = Router(layout, model.rules, state.platform)
    return FactoredStates(
        initial_components(state, layout, model), layout, router, keeps_going, settled
    )


def _needs_snapshots(traits: events.Traits) -> bool:
    return traits.reach == "checkpoint" or traits.can_change("copies", "quorum", "backups")


_Stage = tuple[FactoredStates, Checks, ClusterState | None]
"""States, checks to apply to them, and data from other cells that the checks need."""


class LineApplier:
    """Applies one line: internal steps, the event, internal steps again, and the observation."""

    def __init__(self, states: FactoredStates, line: TraceLine, route: Route) -> None:
        """Take the internal steps before the event."""
        self._line = line
        self._route = route
        self._seen = seen = line.observed or Observation()
        self._status = None if line.returned is None else status_number(line.returned)
        self._with_log = bool(seen.logged)
        self._trusts_sample = False
        self._failing: list[int] = []
        self._states = states
        self._before = self._begun(states)
        self.mismatched: set[Cell] = set()

    def _begun(self, states: FactoredStates) -> FactoredStates:
        def begun(component: Component) -> Component:
            if states.pace:
                return self._advanced(component.begin_line(), states.pace, PointInLine.BEFORE_EVENT)
            return component.begin_line().closed(
                with_log=self._with_log,
                max_controls=states.max_controls,
                excluded=excluded_before_call(self._seen) if states.is_class else (),
            )

        before = states.mapped(self._route.components, begun)
        before.needs_snapshots |= bool(self._seen.stored or self._seen.logged) or _needs_snapshots(
            self._line.event.traits
        )
        return before

    def _advanced(self, component: Component, pace: LineTiming, moment: PointInLine) -> Component:
        used = self._used_cells(moment) if pace.slow_movers else None
        return advanced(component, pace, self._line, moment, used)

    def _used_cells(self, moment: PointInLine) -> Collection[Cell] | None:
        """Return the cells that the line goes on to use; None if every resource may matter.

        A *cell* has the data of one root, or of several that overlap (see `layout`). The steps of a
        slow move that change other cells are left for later, which keeps the states few. For
        example, a read of root A needs the restore of A, but not yet that of B. With all cells,
        steps that change no data can still wait; with None, no step can.
        """
        route = self._route
        layout = self._states.layout
        event = self._line.event
        if moment is PointInLine.AFTER_OBSERVATION:
            return ()
        if moment is PointInLine.BEFORE_OBSERVATION:
            checked = filter(None, chain.from_iterable(route.checks.values()))
            return layout.cells if self._with_log or route.parents else [*layout.coupled, *checked]
        if isinstance(event, events.CaptureDelayPasses):
            return layout.coupled
        if event.traits.reach == "cluster" or self._states.router.is_above_a_root(event):
            return layout.cells
        if event.traits.can_change("states", "resources"):
            return None
        cells = layout.cells_of(resource_of(event))
        return [*cells, route.cell] if route.cell else cells

    def result(
        self, earlier: Observation | None, *, trusts_sample: bool = False
    ) -> tuple[FactoredStates, Rejection | None]:
        """Return the states after the line; if there are none, the nearest ones and the rejection.

        Raises:
            Inexact: if only a sample rejects the line, unless `trusts_sample` is set.
        """
        if (states := self.accepted()) is not None:
            return states, None
        if self._states.is_trial and not trusts_sample:
            self._exact(self._failing)
            return self._states, impossible_event(self._line)
        # Blame has to tell this line's changes from older ones, so run it again with a marker.
        marked = self._states.mapped(
            self._route.components,
            lambda component: component.map_cells(partial(mark_line_start, self.mismatched)),
        )
        self._before = self._begun(marked)
        self._trusts_sample = trusts_sample
        return self._rejected(earlier)

    def accepted(self) -> FactoredStates | None:
        """Return the states that explain the line, or None."""
        states = self._after_event(self._status)
        self._failing = self._empty_components(states)
        if self._failing:
            return None
        states = self._closed(states)
        for stage in self._stages():
            states = self._filtered(*stage(states))
            self._failing = self._empty_components(states)
            if self._failing:
                return None
        return self._finished(states)

    def _finished(self, states: FactoredStates) -> FactoredStates:
        """In the ordinary run, finish the work that the observation came too early for."""
        if states.pace is None or self._line.observed is None:
            return states
        finish = partial(self._advanced, pace=states.pace, moment=PointInLine.AFTER_OBSERVATION)
        return states.mapped(self._route.components, finish)

    def _rejected(self, earlier: Observation | None) -> tuple[FactoredStates, Rejection | None]:
        """Return the nearest states and the rejection."""
        states = self._after_event(self._status)
        line = self._line
        rejection = None
        if failing := self._exact(self._empty_components(states)):
            states, rejection = self._wrong_result(failing[0])
        else:
            states = self._closed(states)
        for stage in self._stages():
            unfiltered, checks, extra = stage(states)
            states = self._filtered(unfiltered, checks, extra)
            diagnoses = {
                number: Diagnosis(unfiltered.components[number], checks[number], line, extra)
                for number in self._empty_components(states)
            }
            if diagnoses and rejection is None:
                _, first = min(
                    (diagnoses[number].position, number) for number in self._exact(diagnoses)
                )
                rejection = diagnoses[first].rejection(self._before.components[first], earlier)
            if rejection and not states.keeps_going:
                return unfiltered, rejection
            states = states.with_components(
                {number: diagnosis.forced() for number, diagnosis in diagnoses.items()}
            )
        return states, rejection

    def _wrong_result(self, failing_component: int) -> tuple[FactoredStates, Rejection]:
        """Reject a line whose status no outcome has. Also return the states to go on from."""
        line = self._line
        with_any_status = self._after_event(None)
        products = with_any_status.components[failing_component].products
        if not products:  # The event cannot happen at all, but the trace says that it did.
            force = partial(with_forced_event, event=line.event)
            return self._before.mapped([failing_component], force), impossible_event(line)
        rejection = wrong_status([product.control for product in products], line)
        if call_failed(line):  # A call that reports a failure is taken to have changed nothing.
            return self._before, rejection
        return with_any_status, rejection

    def _empty_components(self, states: FactoredStates) -> list[int]:
        return [
            number for number in self._route.components if not states.components[number].products
        ]

    def _exact(self, failing: Collection[int]) -> list[int]:
        """Return the components whose failure proves a violation; raise if there is none."""
        if self._trusts_sample:
            return [*failing]
        components = self._before.components
        strict = self._before.needs_snapshots or components[0].model.rules.spreads_copies
        limit = Precision.EXACT if strict else Precision.NO_SNAPSHOTS
        exact = [number for number in failing if components[number].precision <= limit]
        worst = max(self._route.components, key=lambda number: components[number].precision)
        if exact == [0] and components[worst].precision > limit:
            # Component 0 judges parent keys and backups with facts from all the others.
            raise Inexact(worst)
        if failing and not exact:
            raise Inexact(min(failing))
        return exact

    def _after_event(self, status: int | None) -> FactoredStates:
        states = self._before
        line = self._line
        slow_move = is_pending_move(line) and not states.settled
        if slow_move and states.pace and isinstance(line.event, events.MoveClusterGroup):
            component = states.components[self._route.targets[0]]
            group = fold(line.event.group)
            slow_move = states.pace.admits_slow_move(component, group, self._seen)
        after = after_event(states, line.event, status, self._route, slow_move=slow_move)
        return after.mapped(self._route.targets, states.pace.excused) if states.pace else after

    def _closed(self, states: FactoredStates) -> FactoredStates:
        online = observed_online(self._line)
        # The service may be behind just after a request, or an observation may show that it is.
        is_recent = self._line.observed is not None or not isinstance(self._line.event, KeyEvent)

        def closed(component: Component) -> Component:
            if states.pace:
                return self._advanced(component, states.pace, PointInLine.BEFORE_OBSERVATION)
            if component.is_sample:
                keeps_unfinished = states.keeps_unfinished or is_recent
                return sampled(component, self._seen, keeps_unfinished=keeps_unfinished)
            controls = (product.control.state for product in component.products)
            event = self._line.event
            return component.closed(
                online,
                with_log=self._with_log,
                max_controls=states.max_controls,
                excluded=excluded_in_call(event, self._seen, controls) if states.is_class else (),
                failover_restarts=states.is_class and not shows_placement(self._seen),
            )

        states = states.mapped(self._route.components, closed)
        settled = partial(
            Component.settled,
            event=self._line.event,
            is_partial=bool(states.pace),
            is_class=states.is_class,
        )
        return states.mapped(self._route.components if states.settled else (), settled)

    def _stages(self) -> Iterator[Callable[[FactoredStates], _Stage]]:
        """Order the checks of an observation. Single cells come first, to leave fewer states."""
        if self._route.checks:
            yield lambda states: (states, self._route.checks, None)
        if self._route.parents:
            yield self._parent_key_stage
        for name in self._seen.checkpoints:
            yield partial(self._checkpoint_list_stage, name)
        if self._seen.backup_files:
            yield self._backup_stage

    def _parent_key_stage(self, states: FactoredStates) -> _Stage:
        seen = Observation(registry=self._route.parents)
        states = _with_parents(states, [place for place, _ in observed_keys(seen)])
        return states, {0: {None if UNCOVERED in states.layout.coupled else UNCOVERED: seen}}, None

    def _checkpoint_list_stage(self, name: str, states: FactoredStates) -> _Stage:
        seen = Observation(checkpoints={name: self._seen.checkpoints[name]})
        lists = _certain(states, states.layout.cells_of(fold(name)), checkpoint_lists)
        return states, {states.layout.component_of(name): {None: seen}}, lists

    def _backup_stage(self, states: FactoredStates) -> _Stage:
        parts = [_certain(states, states.layout.cells, backup_contents)]
        for number in sorted(states.components.keys() - {0}):
            contents = {
                backup_contents(product.control.state)
                for product in states.components[number].products
            }
            if len(contents) > 1:
                raise LayoutTooFine([0, number])
            parts += contents
        return (
            states,
            {0: {None: Observation(backup_files=self._seen.backup_files)}},
            reduce(join, parts),
        )

    def _filtered(
        self, states: FactoredStates, checks: Checks, extra: ClusterState | None
    ) -> FactoredStates:
        changed = {}
        for number, parts in checks.items():
            component = states.components[number]
            products = component.products
            if None in parts:
                sight = ObservationComparer(
                    structs.replace(self._line, observed=parts[None]), component.model.rules.reading
                )
                products = [
                    product
                    for product in products
                    if not any(
                        sight.mismatches(
                            with_data(product.control, [(extra, NO_HISTORY)])
                            if extra
                            else product.control
                        )
                    )
                ]
            kept = []
            for product in products:
                cells = {
                    cell: product.cells[cell].matching(seen) for cell, seen in parts.items() if cell
                }
                if wrong := [cell for cell, matching in cells.items() if not matching.rows]:
                    self.mismatched.update(wrong)
                else:
                    kept.append(product.updated(cells))
            changed[number] = component.with_products(kept)
        return states.with_components(changed)


def after_event(
    states: FactoredStates,
    event: AnyEvent,
    status: int | None,
    route: Route | None = None,
    *,
    slow_move: bool = False,
) -> FactoredStates:
    """Apply an event without any internal step, and keep the outcomes that return `status`.

    With `slow_move`, a move may only have begun.
    """
    route = route or states.route(TraceLine(0, event))
    targets = route.targets
    cell = route.cell
    if states.router.is_above_a_root(event):
        place = place_of(event, states.router.platform)
        states = _with_parents(states, [place])
        if isinstance(event, events.RegDeleteTree):
            states = _deleted_below(states, place, event)
    if cell is not None:
        return states.mapped(targets, lambda component: component.step_cell(cell, event, status))
    lists = None
    if (
        isinstance(event, events.ClusterResourceControl)
        and not control_code(event.code).needs_all_access
    ):
        lists = _certain(states, states.layout.cells_of(fold(event.resource)), checkpoint_lists)
    return states.mapped(
        targets, lambda component: component.step(event, status, lists, slow_move=slow_move)
    )


def _shapes(states: FactoredStates, cell: Cell) -> set[ClusterState]:
    """Return the states that show the structure of a cell's data."""
    products = states.components[states.layout.cells[cell]].products
    if cell in states.layout.coupled:
        return {product.control.state for product in products}
    return {shape.state for product in products for shape, _ in product.cells[cell].rows}


def _certain(
    states: FactoredStates, cells: Iterable[Cell], summary: Callable[[ClusterState], ClusterState]
) -> ClusterState:
    """Join one summary of each uncoupled cell. A cell with several has to be coupled first."""
    by_cell = {
        cell: set(map(summary, _shapes(states, cell)))
        for cell in cells
        if cell not in states.layout.coupled
    }
    if uncertain := [cell for cell, summaries in by_cell.items() if len(summaries) > 1]:
        raise LayoutTooFine(couple=uncertain)
    return reduce(join, chain.from_iterable(by_cell.values()), _NOTHING)


_NOTHING: Final = ClusterState(HashTrieMap(), HashTrieMap(), HashTrieMap())


def _with_parents(states: FactoredStates, places: Iterable[Place]) -> FactoredStates:
    """Make `UNCOVERED` show whether keys above a root exist: a restore may have created them."""
    layout = states.layout
    doubts = {place: _cells_that_may_have(states, place) for place in places}
    certain = [place for place, cells in doubts.items() if cells is None]

    def created(state: ClusterState) -> ClusterState:
        for place in certain:
            registry = state.nodes[place.owner].registry
            if not find(registry, place.path):
                state = state.with_registry(place.owner, put_key(registry, place.path, EMPTY_KEY))
        return state

    def create(product: Product) -> Product:
        if UNCOVERED in layout.coupled:
            return product.updated(
                {}, replace(product.control, state=created(product.control.state))
            )
        return product.updated({UNCOVERED: product.cells[UNCOVERED].changed(created)})

    if certain:  # All at once, because each change rebuilds every state of the cell.
        states = states.mapped([0], lambda home: home.with_products([*map(create, home.products)]))
    for place, uncertain in doubts.items():
        absent = Observation(registry={place.owner: {join_path(place.path): None}})
        if uncertain and (
            UNCOVERED in layout.coupled
            or any(
                product.cells[UNCOVERED].matching(absent).rows
                for product in states.components[0].products
            )
        ):
            raise LayoutTooFine(couple=[UNCOVERED, *uncertain])
    return states


def _cells_that_may_have(states: FactoredStates, place: Place) -> list[Cell] | None:
    """Return the cells below a key that have it in only some states, or None if one always has."""
    layout = states.layout
    uncertain = []
    for cell in layout.cells_below(place.path):
        exists = {
            find(state.nodes[place.owner].registry, place.path) is not None
            for state in _shapes(states, cell)
        }
        if exists == {True}:
            return None
        if True in exists and not (layout.coupled >= {cell, UNCOVERED} and layout.cells[cell] == 0):
            uncertain.append(cell)
    return uncertain


def _deleted_below(states: FactoredStates, place: Place, event: AnyEvent) -> FactoredStates:
    """Apply the deletion of a key to every cell below it."""
    layout = states.layout
    cells = layout.cells_below(place.path)
    coupled = {layout.cells[cell] for cell in cells if cell in layout.coupled}
    states = states.mapped(
        {layout.cells[cell] for cell in cells}, lambda component: component.step_cells(cells, event)
    )
    # The caller applies it to the control state that has `UNCOVERED`.
    coupled -= {0} if UNCOVERED in layout.coupled else set()
    return states.mapped(coupled, lambda component: component.step(event, None))
