"""The follower that the commands use. It retries a line if the layout or precision must change."""

import dataclasses
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import TypeVar

from clusckpt.core.initial import initial_state
from clusckpt.core.rules import Rulebook, rulebook
from clusckpt.core.state import ClusterState
from clusckpt.oracle.candidates import MAX_CANDIDATES, Candidate, TooManyCandidates
from clusckpt.oracle.clock_skew import Window
from clusckpt.oracle.factored.bursts import Bursts
from clusckpt.oracle.factored.component import Component
from clusckpt.oracle.factored.layout import Cell, LayoutTooFine, checkpoint_id, initial_layout
from clusckpt.oracle.factored.provenance import with_history
from clusckpt.oracle.factored.regrouping import Regrouping, initial_components, multiplied_out
from clusckpt.oracle.factored.routing import Router
from clusckpt.oracle.factored.states import FactoredStates, Inexact, Overflow
from clusckpt.oracle.factored.transitions import Precision, transitions_for
from clusckpt.oracle.replay import MAX_NAMED_RESOURCES, BaseFollower, Follower
from clusckpt.oracle.verdict import Report
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_T = TypeVar("_T")


class FactoredFollower(BaseFollower[FactoredStates]):
    """Gives the verdicts of `Follower` at a cost that is linear in the number of disjoint roots."""

    def __init__(
        self, header: Header, rules: Rulebook, *, goes_on: bool = False, settled: bool = False
    ) -> None:
        """Start with the cluster of a header. `settled`: no resource is pending after a line."""
        model = transitions_for(rules)
        state = initial_state(header)
        layout = initial_layout(state)
        states = FactoredStates(
            initial_components(state, layout, model),
            layout,
            Router(layout, model.rules, state.platform),
            repairs=goes_on,
            settled=settled,
        )
        super().__init__(header, model.rules, states, goes_on=goes_on)
        self._bursts = Bursts()
        self._last: TraceLine | None = None
        self._deferred: TraceLine | None = None

    def follow(self, line: TraceLine) -> None:
        """Check one more line, unless the report is final."""
        self._last = line
        if not self.has_ended and self._bursts.defer(self._states, line):
            self._last_observation, self._deferred = line.observed, line
            self._explained += not self._violations
        else:
            super().follow(line)

    def follow_window(self, window: Window) -> None:
        """Check lines of unknown order. In an incomplete log, each component has its own order."""
        if len(window) == 1:
            self.follow(window[0])
            return
        parts: dict[tuple[int, ...], list[TraceLine]] = defaultdict(list)
        if self._header.missing and not self.has_ended:
            routes = self._attempt(lambda states: [*map(states.route, window)], window)
            for line, route in zip(window, routes, strict=True):
                parts[tuple(route.components)].append(line)
        is_separable = parts and all(len(numbers) == 1 for numbers in parts)
        for lines in parts.values() if is_separable else [window]:
            super().follow_window(tuple(lines))

    def _attempt(self, operation: Callable[[FactoredStates], _T], lines: Sequence[TraceLine]) -> _T:
        """Run an operation, with a coarser layout or a lower precision if it needs one."""
        request = None
        while True:
            try:
                if request is not None:
                    self._regroup(request)
                    request = None
                for line in lines:
                    self._flush(line)
                return operation(self._states)
            except LayoutTooFine as needed:
                request = needed
            except Overflow as overflow:
                components = self._states.components
                best = min(components[number].precision for number in overflow.components)
                if best is Precision.SAMPLED:
                    raise
                lower = Precision(best + 1) if self._rules.delays_captures else Precision.SAMPLED
                self._states = self._states.with_components(
                    {
                        number: components[number].with_precision(
                            max(lower, components[number].precision)
                        )
                        for number in overflow.components
                    }
                )

    def _flush(self, line: TraceLine) -> None:
        """Apply the deferred writes that a line can depend on."""
        route = self._states.route(line)
        is_local = (
            isinstance(line.event, events.RegSetValueEx)
            and route.cell not in self._states.layout.coupled
            and not route.parents
            and not self._header.missing
        )
        for number in route.components:
            checks = route.checks.get(number, {})
            cells = [route.cell, *checks] if is_local and None not in checks else None
            self._states = self._bursts.flush(self._states, number, cells)

    def _flush_all(self, numbers: Iterable[int]) -> FactoredStates:
        for number in numbers:
            self._states = self._bursts.flush(self._states, number)
        return self._states

    def _regroup(self, request: LayoutTooFine) -> None:
        states = self._flush_all(self._states.components)
        regrouping = Regrouping(states.layout, states.components, request)
        try:
            self._states = dataclasses.replace(
                states,
                components=regrouping.apply(),
                router=Router(states.layout, self._rules, states.router.platform),
            )
        except TooManyCandidates:
            raise Overflow(regrouping.numbers) from None

    def _would_decide(self, reason: Exception, line: TraceLine) -> str:
        layout = self._states.layout
        numbers = [reason.component] if isinstance(reason, Inexact) else self._states.components
        spelling = {
            checkpoint_id(resource.name, root.key): root.key
            for resource in self._header.cluster.resources
            for root in resource.registry_checkpoints
        }
        roots = {
            spelling.get(checkpoint, checkpoint[1])
            for cell, number in layout.cells.items()
            if number in numbers and (len(cell.checkpoints) > 1 or cell in layout.coupled)
            for checkpoint in cell.checkpoints
        }
        problem = f"too many states remain possible at line {line.number}"
        if roots:
            return (
                f"{problem}: the roots {_format_names(roots)} depend on each other; observe their "
                "stored copies and resources more often, or check fewer of them at once"
            )
        names = {
            resource.name
            for resource in self._header.cluster.resources
            if layout.component_of(resource.name) in numbers
        }
        return f"{problem}; observe the states and owners of {_format_names(names)} more often"

    def inspect(self, read: Callable[[FactoredStates], _T], line: TraceLine) -> _T:
        """Read the states, with all writes applied in the components that a line involves."""
        return self._attempt(
            lambda states: read(self._flush_all(states.route(line).components)), ()
        )

    def sample(self, line: TraceLine) -> ClusterState:
        """Return the most advanced state of the components that a line involves."""
        return self.inspect(lambda states: states.sample(states.route(line).components), line).state

    def candidates(self, limit: int = MAX_CANDIDATES) -> list[Candidate]:
        """Multiply out all possible states, which is feasible for a small cluster only.

        Raises:
            TooManyCandidates: if there are more than `limit`.
        """
        states = self._attempt(lambda states: self._flush_all(states.components), ())
        if self._last is not None:
            # Internal steps are explored on demand, so they are missing where a line did not reach.
            reached = () if self._last is self._deferred else states.route(self._last).components
            states = states.mapped(states.components.keys() - reached, Component.closed)
        return multiplied_out(states.components, limit)

    def states_for(self, event: AnyEvent) -> list[ClusterState]:
        """Return the possible states of the part of the cluster that decides an event's status."""
        line = TraceLine(0, event)

        def read(states: FactoredStates) -> list[ClusterState]:
            route = states.route(line)
            return states.cell_states(route.targets[0], route.cell)

        return self._attempt(read, [line])

    def outlines(self, event: events.RegSetValueEx) -> list[ClusterState]:
        """Return one state of a write's cell for each possible control state.

        Deferred writes are not applied, so the tree that they change may be out of date.
        """

        def read(states: FactoredStates) -> list[ClusterState]:
            route = states.route(TraceLine(0, event))
            if not states.components[route.targets[0]].is_idle:
                states = states.mapped(route.targets, Component.closed)
            return states.cell_states(route.targets[0], route.cell, rows=1)

        return self._attempt(read, ())

    def witnesses(self, line: TraceLine) -> Iterator[tuple[list[Candidate], TraceLine]]:
        """Split the line just followed, and yield each part with the provenance that explains it.

        The candidates have control state only. The service has done most in the last one.
        """
        states, seen = self._states, line.observed or Observation()
        if line is self._deferred and not (seen.states or seen.owners):
            return
        route = states.route(line)
        parts: list[tuple[int, Cell | None, Observation | None]] = [(route.targets[0], None, None)]
        parts += [
            (number, cell, part)
            for number, checks in route.checks.items()
            for cell, part in checks.items()
        ]
        parts += [
            (states.layout.component_of(name), None, Observation(checkpoints={name: names}))
            for name, names in seen.checkpoints.items()
        ]
        if seen.backup_files:
            parts.append((0, None, Observation(backup_files=seen.backup_files)))
        for number, cell, part in parts:
            products = sorted(
                states.components[number].products,
                key=lambda product: product.control.provenance.clock,
            )
            candidates = [product.control for product in products]
            if cell is not None:
                if line is self._deferred:
                    continue
                histories = {
                    history: None
                    for product in products
                    for history in product.cells[cell].rows.values()
                }
                candidates = [
                    with_history(candidates[-1], candidates[-1].state, history)
                    for history in histories
                ]
            yield (
                candidates,
                TraceLine(line.number, line.event, None if part else line.returned, part),
            )


def _format_names(names: Collection[str]) -> str:
    more = (
        f" and {len(names) - MAX_NAMED_RESOURCES} more" if len(names) > MAX_NAMED_RESOURCES else ""
    )
    return ", ".join(sorted(names)[:MAX_NAMED_RESOURCES]) + more


def replay(header: Header, lines: Iterable[TraceLine], rules: Rulebook) -> Report:
    """Check a trace until its end, its first violation, or a limit that leaves it undecided.

    Factoring is valid for the clauses of readings. A rulebook with clauses of its own uses the
    reference follower.
    """
    is_standard = dataclasses.replace(rules, of_product=False) == rulebook(rules.reading)
    if not is_standard:
        return Follower(header, rules).follow_all(lines)
    return FactoredFollower(header, rules).follow_all(lines)
