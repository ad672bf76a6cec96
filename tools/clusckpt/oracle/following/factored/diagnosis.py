"""Describe a line that no state explains, and find the nearest states to continue from.

A rejected line contradicts every state, but most states differ from it in ways that would mislead a
reader. The report should compare it with the *nearest* state, and there are too many to try each.
The cells of a product are independent, so its nearest state has the nearest row of each cell. Only
the products that agree best on resource states and owners are compared.

For example, after a crash a line shows resource R online on N2, with A = 5 and B = 2. The products
in which R is offline or pending are set aside. In the remaining one, a row of B matches, but the
rows of A have 0 or 1 on N2. So `rejection` reports A = 5, with 0 and 1 as the allowed values. To
check the later lines, `forced` keeps the matching rows of B, and sets A to 5 in the nearest rows of
A.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any, Final

from msgspec import structs

from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.following.explicit.line import adopt_observation, force_event
from clusckpt.oracle.following.explicit.observation import mismatches
from clusckpt.oracle.following.factored.cell import CellStates, Rows, observed_keys, opaque_state
from clusckpt.oracle.following.factored.component import Component, Product
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.projection import join
from clusckpt.oracle.following.factored.provenance import NO_HISTORY, with_history
from clusckpt.oracle.following.rejection import (
    MAX_ALLOWED_VALUES,
    Rejection,
    remoteness,
    wrong_observation,
)
from clusckpt.oracle.verdict import Mismatch, distance
from clusckpt_model.rules import Part
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import state_label
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, TraceLine

MAX_VERSIONS: Final = 64
"""A violation is described with this many of the latest versions of a tree."""

_MIN_VERSIONS: Final = 2
_MAX_COMPARISONS: Final = 8192
"""Each version is compared with every observed value, so a large observation gets fewer."""

_PARTS: Final = list(Part)


@dataclass(frozen=True, slots=True)
class _Case:
    """Similar states of one cell, or a control state, with their mismatches."""

    candidate: Candidate
    wrong: list[Mismatch]
    rows: Rows


class Diagnosis:
    """Compares each product of a component with an observation, one cell at a time."""

    def __init__(
        self,
        component: Component,
        checks: Mapping[Cell | None, Observation],
        line: TraceLine,
        extra: ClusterState | None = None,
    ) -> None:
        """Find the mismatches. `extra` has cell data that the check of the control state needs."""
        self._component = component
        self._checks = checks
        self._line = line
        self._extra = extra
        self._order = {place: index for index, place in enumerate(_places(line.observed))}
        self._is_truncated = False
        control = [(product, self._control_case(product)) for product in component.products]
        # Agreement on states and owners comes first, so only those products can be nearest.
        least = min(distance(case.wrong)[0] for _, case in control)
        self._compared = [
            (product, {None: [case], **self._cell_cases(product)})
            for product, case in control
            if distance(case.wrong)[0] == least
        ]
        self._compared.sort(key=lambda entry: distance(self._nearest_mismatches(entry[1])))
        self._described = min((cases for _, cases in self._compared), key=_remoteness)

    def _mismatches(self, candidate: Candidate, cell: Cell | None) -> list[Mismatch]:
        line = structs.replace(self._line, observed=self._checks.get(cell))
        return list(mismatches(candidate, line, self._component.model.rules.reading))

    def _control_case(self, product: Product) -> _Case:
        control = product.control
        if self._extra:
            control = replace(control, state=join(control.state, self._extra))
        return _Case(control, self._mismatches(control, None), {})

    def _cell_cases(self, product: Product) -> dict[Cell | None, list[_Case]]:
        return {
            cell: self._cases(product, cell)
            for cell, seen in self._checks.items()
            if cell and not product.cells[cell].matching(seen).rows
        }

    def _cases(self, product: Product, cell: Cell) -> list[_Case]:
        """Compare the rows of a cell with the observation. The nearest case comes first."""
        states = product.cells[cell]
        seen = self._checks[cell]
        cases = []
        places = [place for place, _ in observed_keys(seen)]
        size = sum(len(key or ()) + 1 for _, key in observed_keys(seen))
        limit = max(_MIN_VERSIONS, min(MAX_VERSIONS, _MAX_COMPARISONS // (size + 1)))
        # Rows that look the same, and got there by the same rules, are compared once.
        groups: dict[object, Rows] = defaultdict(dict)
        for row, history in states.rows.items():
            versions = list(islice(states.expanded(row, places, limit), MAX_VERSIONS))
            self._is_truncated |= len(versions) >= limit
            for shape, trees in versions:
                spots = (states.model.locate(shape, place) for place in places)
                shown = [
                    (trees[spot[0]], spot[1]) if spot and spot[0] is not None else spot
                    for spot in spots
                ]
                groups[history, shape if seen.stored or seen.containers else None, *shown][
                    shape, trees
                ] = history
        for rows in groups.values():
            row, history = next(iter(rows.items()))
            state = join(product.control.state, opaque_state(row)[0])
            candidate = _with_starts(with_history(product.control, state, history), product)
            cases.append(_Case(candidate, self._mismatches(candidate, cell), rows))
        return sorted(cases, key=lambda case: len(case.wrong))

    def _position(self, mismatch: Mismatch) -> tuple[int, int]:
        return self._order.get(mismatch.place, len(self._order)), _PARTS.index(mismatch.part)

    def _nearest_mismatches(self, cases: Mapping[Cell | None, list[_Case]]) -> list[Mismatch]:
        """Return the mismatches of a product's nearest state, in the order of the observation."""
        return sorted(
            (wrong for cell_cases in cases.values() for wrong in cell_cases[0].wrong),
            key=self._position,
        )

    @property
    def position(self) -> tuple[int, int]:
        """Where the first mismatch is in the observation."""
        return self._position(self._nearest_mismatches(self._described)[0])

    def rejection(self, before: Component, earlier: Observation | None) -> Rejection:
        """Describe the first mismatch, given the states and the observation before the line."""
        nearest = self._described
        first = self._nearest_mismatches(nearest)[0]
        cell = next(cell for cell, cases in nearest.items() if first in cases[0].wrong)
        cases = [
            case for _, by_cell in self._compared for case in by_cell.get(cell, ()) if case.wrong
        ]
        is_truncated = self._is_truncated
        previous = (
            candidate
            for product in before.products
            for candidate in (
                [product.control]
                if cell is None
                else [case.candidate for case in self._cases(_without_history(product, cell), cell)]
            )
        )
        rejection = wrong_observation(
            previous,
            [case.candidate for case in cases],
            [case.wrong for case in cases],
            self._line,
            earlier,
        )
        if is_truncated:
            more = f"{first.what}: other values from earlier writes"
            allowed = (*rejection.allowed[:MAX_ALLOWED_VALUES], more)
            return replace(rejection, allowed=allowed, has_unlisted=True)
        return rejection

    def forced(self) -> Component:
        """Return the nearest states, changed to agree with the observation."""
        least = distance(self._nearest_mismatches(self._compared[0][1]))
        products = []
        for product, cases in self._compared:
            if distance(self._nearest_mismatches(cases)) == least:
                cells = {
                    cell: self._forced_cell(product.cells[cell], cell, cases.get(cell))
                    for cell in self._checks
                    if cell
                }
                seen = self._checks.get(None, Observation())
                products.append(
                    with_control(
                        product.updated(cells), adopt_observation(product.control.state, seen)
                    )
                )
        return self._component.with_products(products)

    def _forced_cell(self, states: CellStates, cell: Cell, cases: list[_Case] | None) -> CellStates:
        seen = self._checks[cell]
        if cases is None:
            return states.matching(seen)
        rows = {
            row: history
            for case in cases
            if len(case.wrong) == len(cases[0].wrong)
            for row, history in case.rows.items()
        }
        return states.with_rows(rows).changed(lambda state: adopt_observation(state, seen))


def _remoteness(cases: Mapping[Cell | None, list[_Case]]) -> list[int]:
    parts = [remoteness(nearest.candidate, nearest.wrong) for nearest, *_ in cases.values()]
    return [sum(counts) for counts in zip(*parts, strict=True)]


def _with_starts(candidate: Candidate, product: Product) -> Candidate:
    """Add the changes of resource states to a cell's provenance. They show what has run."""
    provenance = candidate.provenance
    control = product.control.provenance.latest
    latest = provenance.latest
    for name in candidate.state.resources:
        if changes := control.get(place := (Part.STATE, name, None)):
            latest = latest.insert(place, changes)
    return replace(candidate, provenance=replace(provenance, latest=latest))


def _without_history(product: Product, cell: Cell) -> Product:
    states = product.cells[cell]
    return product.updated({cell: states.with_rows(dict.fromkeys(states.rows, NO_HISTORY))})


def with_control(product: Product, state: ClusterState) -> Product:
    """Force another control state on a product; the cells follow the resources' new states."""
    before = product.control.state
    labels: dict[str, Any] = {
        name: state_label(resource.state)
        for name, resource in state.resources.items()
        if resource.state is not before.resources[name].state
    }
    cells = {
        cell: states
        if cell.resources.isdisjoint(labels)
        else states.changed(
            lambda data: adopt_observation(join(before, data), Observation(states=labels))
        )
        for cell, states in product.cells.items()
    }
    return product.updated(cells, replace(product.control, state=state))


def _places(seen: Observation | None) -> Iterator[tuple[str, ...]]:
    if seen is not None:
        for part in ("states", "owners"):
            yield from ((part, name) for name in getattr(seen, part))
        for part in ("registry", "containers", "stored"):
            for owner, names in getattr(seen, part).items():
                yield from ((part, owner, name) for name in names)


def with_forced_event(component: Component, event: AnyEvent) -> Component:
    """Apply an event that the rules do not allow, so that the check can go on after it."""
    products = []
    for product in component.products:
        forced = force_event([product.control], event)[0]
        products.append(with_control(product, forced.state))
    return component.with_products(products)
