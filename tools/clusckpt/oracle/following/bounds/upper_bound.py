"""Use views to show a violation that a sample cannot, and to see when a sample is complete."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import replace
from itertools import chain
from typing import Final

from msgspec import structs

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.following.bounds.one_value import OTHER_DATA, OneValue, is_reducible
from clusckpt.oracle.following.bounds.view import View, projected
from clusckpt.oracle.following.factored.cell import CellStates
from clusckpt.oracle.following.factored.component import Component, Product
from clusckpt.oracle.following.factored.layout import Cell, LayoutTooFine, union_of
from clusckpt.oracle.following.factored.states import FactoredStates, LineApplier
from clusckpt.oracle.following.factored.transitions import Precision
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.rejection import Rejection
from clusckpt_model.components import connected_components
from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

MAX_QUESTIONS: Final = 128
"""How many lines and values are examined at most. Each may cost a pass over the trace."""


class UpperBound:
    """The views of one trace. Each is created, and reads the earlier lines, only when needed."""

    def __init__(self, header: Header, rules: Rulebook) -> None:
        """Start without views."""
        self._header = header
        self._rules = rules
        self._views: dict[object, tuple[View | None, int]] = {}
        self._questions = 0

    @property
    def has_budget(self) -> bool:
        """Whether another line or value may be examined."""
        return self._questions < MAX_QUESTIONS

    def rejection(
        self, sample: FactoredStates, number: int, earlier: Sequence[TraceLine], line: TraceLine
    ) -> Rejection | None:
        """Return the rejection that a line is in some view of a component, if any.

        A view has every sampled state. It is therefore not asked what the sample can explain.
        """
        self._questions += 1
        seen = line.observed or Observation()
        units = units_of(sample, number)
        needs_snapshots = sample.needs_snapshots or seen.stored or self._rules.spreads_copies
        for unit in units:
            about = structs.replace(projected(seen, unit), states=seen.states, groups=seen.groups)
            if _explains(sample, structs.replace(line, observed=about)):
                continue
            # Snapshots multiply the states of shared roots, and few traces depend on them.
            is_coarse = len(unit.checkpoints) > 1 and not needs_snapshots
            # With a single unit, the first view would be as large as the component itself.
            for only in chain(
                [None] if len(units) > 1 else [], self._values(sample, unit, earlier, line)
            ):
                view = self.view(
                    unit, only, earlier, line, is_coarse=is_coarse, settled=sample.settled
                )
                with suppress(*UNDECIDED_ERRORS):
                    if view and (rejection := view.copy().follow(line)):
                        return _with_readable_data(rejection)
        return None

    def _values(
        self, sample: FactoredStates, unit: Cell, earlier: Sequence[TraceLine], line: TraceLine
    ) -> Iterator[OneValue]:
        """Yield each observed value of a unit that the sample cannot explain, even taken alone."""
        seen = line.observed or Observation()
        platform = self._header.cluster.platform
        if not is_reducible(self._rules, (*earlier, line)):
            return
        for node, tree in seen.registry.items():
            for key, values in tree.items():
                is_covered = not sample.layout.cell_of_key(key_path(key)).roots.isdisjoint(
                    unit.roots
                )
                if values and is_covered:
                    for name, data in values.items():
                        alone = Observation(seen.states, seen.owners, {node: {key: {name: data}}})
                        alone = structs.replace(alone, groups=seen.groups)
                        if self.has_budget and not _explains(
                            sample, structs.replace(line, observed=alone)
                        ):
                            self._questions += 1
                            yield OneValue(key_path(key), name, data, unit.roots, platform)

    def _groups(self, unit: Cell, lines: Sequence[TraceLine]) -> frozenset[Folded]:
        """Return the groups that the resources of a unit are, or were, in."""
        spend(len(lines) // 4)
        members = [(entry.name, entry.group) for entry in self._header.cluster.resources]
        members += [
            (line.event.resource, line.event.group)
            for line in lines
            if isinstance(line.event, events.CreateClusterResource)
        ]
        return frozenset(fold(group) for name, group in members if fold(name) in unit.resources)

    def view(
        self,
        unit: Cell,
        only: OneValue | None,
        earlier: Sequence[TraceLine],
        *later: TraceLine,
        is_coarse: bool = False,
        settled: bool = False,
    ) -> View | None:
        """Return a view that has followed the earlier lines; None if it cannot.

        A coarse view has no snapshots, so it cannot reject a line that depends on them.
        """
        groups = self._groups(unit, (*earlier, *later))
        key = unit, groups, only, is_coarse
        view, followed = self._views.get(key, (None, 0))
        if key not in self._views:
            view = View(self._header, self._rules, unit, groups, only, settled=settled)
            if is_coarse:
                view.states = view.states.mapped(
                    view.states.components, lambda part: part.with_precision(Precision.NO_SNAPSHOTS)
                )
        try:
            if view is not None:
                for line in earlier[followed:]:
                    view.follow(line)
        except UNDECIDED_ERRORS:
            view = None
        self._views[key] = view, len(earlier)
        return view

    def completed(
        self, sample: FactoredStates, number: int, lines: Sequence[TraceLine]
    ) -> Component | None:
        """Return a sampled component as an exact one, if the views allow no state that it lacks."""
        component = sample.components[number]
        layout = sample.layout
        is_coupled = any(layout.cells[cell] == number for cell in layout.coupled)
        if not component.is_idle or is_coupled or component.products[0].control.state.backups:
            return None
        (product,) = component.closed().products
        precision = Precision.EXACT
        for unit in units_of(sample, number):
            view = self.view(unit, None, lines, settled=sample.settled)
            if view is None or not _has_all_states(product, view, unit):
                return None
            precision = max(
                precision, *(part.precision for part in view.states.components.values())
            )
        if precision > Precision.NO_SNAPSHOTS:
            return None
        model = component.model
        cells = {
            cell: CellStates(old.rows, model, precision) for cell, old in product.cells.items()
        }
        return Component([Product(product.control, cells)], model, precision)


def units_of(states: FactoredStates, number: int) -> list[Cell]:
    """Partition a component: a unit is the cells and resources that are tied by shared data."""
    layout = states.layout
    names = [name for name, component in layout.resources.items() if component == number]
    ties = [(name, name) for name in names]
    ties += [
        (name, other)
        for name in names
        for cell in layout.cells_of(name)
        for other in cell.resources
    ]
    return [
        union_of([Cell(resources=frozenset(tied)), *(*layout.cells_of(name) for name in tied)])
        for tied in sorted(map(sorted, connected_components(ties)))
    ]


def _explains(sample: FactoredStates, line: TraceLine) -> bool:
    with suppress(LayoutTooFine, *UNDECIDED_ERRORS):
        return LineApplier(copy(sample), line, sample.route(line)).accepted() is not None
    return False


def _has_all_states(product: Product, view: View, unit: Cell) -> bool:
    """Return whether every state of a view is the projection of one of a product's states."""
    control = product.control.state
    if view.states.layout.coupled or any(view.outline.persistent[n] is None for n in view.tied):
        return False
    for number in view.states.components.keys() - {0}:
        for other in view.states.components[number].products:
            state = other.control.state
            if any(
                name not in control.groups
                or control.groups[name].owner != group.owner
                or control.groups[name].target != group.target
                for name, group in state.groups.items()
            ):
                return False
            for name in unit.resources:
                mine = control.resources.get(name)
                theirs = state.resources.get(name)
                if mine and theirs and name in view.tied:
                    theirs = replace(
                        theirs,
                        dependencies=mine.dependencies,
                        persistent_online=mine.persistent_online,
                    )
                if mine != theirs:
                    return False
            if not other.cells.keys() <= product.cells.keys() or not product.covers(other):
                return False
    cells = {cell for cell in product.cells if cell.resources & unit.resources}
    return cells <= view.states.layout.cells.keys()


def _with_readable_data(rejection: Rejection) -> Rejection:
    allowed = (text.replace(f"= {OTHER_DATA!r}", "has other data") for text in rejection.allowed)
    return replace(rejection, allowed=tuple(allowed))
