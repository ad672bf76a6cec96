"""The lower bound: a few real states of a component that has too many to list.

Thirty resources that start in any order have 3**30 states. A sample follows one order for each
choice of owner, and keeps the state in which all have begun and the one in which all have finished.
A pending resource may have restored any of its roots, so the first of those explains most data that
was read too early. Every sampled state is reached by real steps of the model, so a sample can show
that a trace conforms, but never that it violates a rule.

For example, R1 and R2 are about to start. Of the nine combinations of their states, the sample has
three: both offline, both pending, and both online. The observation steers it: if the line shows R1
as pending, R1 stops there, and the last of the three has R1 pending and R2 online.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from itertools import groupby, islice
from typing import Final

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.following.factored.component import Component, Product, insert_product
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import Observation

SAMPLE_PRODUCTS: Final = 12
_PER_CONTROL: Final = 3
_MAX_PLACEMENTS: Final = 8

_OwnerChange = events.FailoverClusterGroup | events.FailbackClusterGroup
_Beginning = events.BringOnline | events.TakeOffline
_NEVER_SAMPLED = _OwnerChange | events.DllTerminate | events.TakeSnapshot


def sampled(component: Component, seen: Observation, *, keeps_unfinished: bool) -> Component:
    """Return a few states that internal steps reach, stopping where the observation matches.

    Without `keeps_unfinished`, the states in which the Cluster service has more to do are dropped,
    unless there are no others.
    """
    if component.is_idle:
        return component.closed()
    sampler = _Sampler(component, seen)
    reached = [*sampler.runs(product) for product in component.products]
    finished = [product for product in reached if not sampler.enabled(product)]
    unfinished = [product for product in reached if sampler.enabled(product)]
    by_control: dict[object, list[Product]] = {}
    for product in finished if finished and not keeps_unfinished else (*finished, *unfinished):
        outcome = product.control.outcome
        key = product.control.state, outcome and outcome.listing, product.control.logged
        insert_product(by_control.setdefault(key, []), product)
    # One product for each control state comes first, so that no control state is crowded out.
    ranked = sorted(
        (rank, order, product)
        for order, similar in enumerate(by_control.values())
        for rank, product in enumerate(similar[:_PER_CONTROL])
    )
    fitting = sorted((product for *_, product in ranked), key=sampler.distance)
    return component.with_products(fitting[:SAMPLE_PRODUCTS])


class _Sampler:
    def __init__(self, component: Component, seen: Observation) -> None:
        self._component = component
        self._states = {fold(name): label for name, label in seen.states.items()}
        self._owners = {fold(group): fold(node) for group, node in seen.owners.items()}

    def enabled(self, product: Product) -> list[InternalEvent]:
        return self._component.model.control_events(product.control.state)

    def distance(self, product: Product) -> int:
        """Count the observed states and owners that a product contradicts."""
        spend(5 + 2 * len(self._states))
        state = product.control.state
        return sum(
            name in state.resources and not self._is_as_seen(state, name) for name in self._states
        ) + sum(
            group in state.groups and state.groups[group].owner != node
            for group, node in self._owners.items()
        )

    def _is_as_seen(self, state: ClusterState, name: Folded) -> bool:
        resource = state.resources.get(name)
        return resource is not None and self._states.get(name) == state_label(resource.state)

    def runs(self, product: Product) -> Iterator[Product]:
        """Yield the product, and the states where the service has begun and finished its work."""
        for start in self._placements(self._component.with_closed_cells(product)):
            needed = self._needed(start.control.state)
            begun = self._run(
                start,
                lambda event, needed=needed: (  # type: ignore[misc]
                    isinstance(event, _Beginning) or resource_of(event) in needed
                ),
            )
            yield from (self._run(begun, lambda _: True), begun, start)

    def _placements(self, product: Product) -> list[Product]:
        """Return the product, and what each group's move or possible failovers lead to."""
        stopped = self._stopped(product)
        placements = [product] if stopped is product else [product, stopped]
        changes = [event for event in self.enabled(stopped) if isinstance(event, _OwnerChange)]
        for group, choices in groupby(changes, lambda event: fold(event.group)):
            # A state with another owner than the observed one would be rejected anyway.
            wanted = self._owners.get(group)
            moved = [
                *self._after(before, event)
                for event in choices
                if wanted is None or fold(getattr(event, "node", wanted)) == wanted
                for before in placements
            ]
            placements = sorted((*placements, *moved), key=self.distance)[:_MAX_PLACEMENTS]
        return placements

    def _stopped(self, product: Product) -> Product:
        """Stop the moving groups, even a resource that was seen online: it can start again."""
        state = product.control.state
        leaving = {
            *state.members(group)
            for group, entry in state.groups.items()
            if entry.target is not None and self._owners.get(group, entry.target) == entry.target
        }
        if not leaving:
            return product
        blind = _Sampler(self._component, Observation())
        return blind._run(product, lambda event: resource_of(event) in leaving)

    def _needed(self, state: ClusterState) -> set[Folded]:
        """Return the resources whose states were observed, with the providers of online ones."""
        needed = {name for name in self._states if name in state.resources}
        online = state_label(ResourceState.ONLINE)
        waiting = [name for name in needed if self._states[name] == online]
        visited = set(waiting)
        while waiting:
            providers = state.resources[waiting.pop()].dependencies - visited
            visited |= providers
            waiting += (name for name in providers if name in state.resources)
        return needed | visited

    def _run(self, product: Product, allows: Callable[[InternalEvent], bool]) -> Product:
        """Take allowed steps until none is left. Each is taken once, or a restart could loop."""
        taken = Counter[InternalEvent]()
        while due := [
            event
            for event in self.enabled(product)
            if not (taken[event] or isinstance(event, _NEVER_SAMPLED)) and allows(event)
            if not self._is_as_seen(product.control.state, resource_of(event))
        ]:
            spend(3 * len(product.control.state.resources))
            before = product
            for event in due:
                if not self._is_as_seen(product.control.state, resource_of(event)):
                    for after in islice(self._after(product, event), 1):
                        product = after
                        taken[event] = 1
            if product is before:
                break
        return product

    def _after(self, product: Product, event: InternalEvent) -> Iterator[Product]:
        component = self._component
        return map(component.with_closed_cells, component.after_internal(product, event))
