"""The upper bound: follow a few resources alone, and let the others do whatever they might.

A *view* runs the reference model on a small cluster: resources that share data, and one stand-by
for the rest of each group. Its states include the projection of every real state, so a line that
the view rejects is a violation. What the omitted resources can do to the kept ones is allowed:

* A failed one lets the group fail over. The stand-by is failed whenever one of them may be.
* A dependent makes a resource start. Its persistent state is then taken as either value.
* A provider that goes offline or fails may take a resource with it.
* A pending one can make a request fail. A request without a success status may have had no effect.
* A request can be pending for the sake of an omitted one.
* A running one delays a move. That needs no allowance, because every step of a move can wait.
"""

from collections.abc import Iterator
from copy import copy, deepcopy
from dataclasses import replace
from functools import partial, reduce
from itertools import product as cartesian_product

from msgspec import structs

from clusckpt.files.traces.trace_line import has_status
from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import NoLikelyState
from clusckpt.oracle.following.bounds.one_value import Alternatives, OneValue
from clusckpt.oracle.following.explicit.line import is_pending_move
from clusckpt.oracle.following.factored.component import Component, Overflow
from clusckpt.oracle.following.factored.layout import Cell, LayoutTooFine
from clusckpt.oracle.following.factored.outline import Outline, was_accepted
from clusckpt.oracle.following.factored.retries import regrouped, with_lower_precision
from clusckpt.oracle.following.factored.routing import Router
from clusckpt.oracle.following.factored.states import (
    FactoredStates,
    LineApplier,
    after_event,
    initial_states,
)
from clusckpt.oracle.following.factored.transitions import transitions_for
from clusckpt.oracle.following.rejection import Rejection
from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, lies_under, overlap
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps.elementary import set_persistent_state
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import AnyEvent, KeyEvent
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_NO_EVENT: Alternatives = [()]
_Capture = events.CaptureCheckpoint | events.TakeSnapshot | events.StoreSnapshot
_Request = (
    events.OnlineClusterResource | events.OfflineClusterResource | events.DeleteClusterResource
)


def _stand_by(group: str) -> Folded:
    return fold(f"\0{group}")


def projected(seen: Observation, unit: Cell) -> Observation:
    """Return the owners in an observation, and the part about the data of a unit."""
    registry = {
        node: {
            key: values
            for key, values in tree.items()
            if any(lies_under(root, key_path(key)) for root in unit.roots)
        }
        for node, tree in seen.registry.items()
    }
    containers = {
        node: {name: keys for name, keys in named.items() if container_id(name) in unit.containers}
        for node, named in seen.containers.items()
    }
    return Observation(
        owners=seen.owners,
        registry={node: tree for node, tree in registry.items() if tree},
        containers={node: named for node, named in containers.items() if named},
        stored={name: roots for name, roots in seen.stored.items() if fold(name) in unit.resources},
        checkpoints={
            name: keys for name, keys in seen.checkpoints.items() if fold(name) in unit.resources
        },
    )


class View:
    """Follows the resources of `unit`, which has all their checkpoints, or only one value of it."""

    def __init__(
        self,
        header: Header,
        rules: Rulebook,
        unit: Cell,
        groups: frozenset[Folded],
        only: OneValue | None = None,
        *,
        settled: bool = False,
    ) -> None:
        """Start at the beginning of a trace. `groups` are all that the resources are ever in.

        `settled` means that every move ends within its line.
        """
        spend(500 + 100 * len(header.cluster.resources))
        self._groups = groups
        self._restricting = set[Folded]()
        self._unit = unit
        self._only = only
        self._cluster = header.cluster
        self.outline = outline = Outline(header.cluster, rules)
        self.tied = [
            name
            for name in sorted(unit.resources & outline.providers.keys())
            if not outline.providers[name] | outline.dependents[name] <= unit.resources
        ]
        if only and len(unit.checkpoints) > 1:
            # A restore that changes only forgotten values can still cause a capture.
            rules = replace(rules, captures_any_time=True)
        self.states = initial_states(
            initial_state(self._reduced(header)), transitions_for(rules), keeps_going=True
        )
        self._is_settled = settled
        self._relaxation: object = None
        self._earlier: Observation | None = None

    def copy(self) -> View:
        """Return a view that can follow a line without affecting this one."""
        other = copy(self)
        states = self.states
        other.outline = self.outline.copy()
        layout = deepcopy(states.layout)
        router = Router(layout, states.components[0].model.rules, states.router.platform)
        other.states = replace(states, layout=layout, router=router)
        return other

    def _reduced(self, header: Header) -> Header:
        cluster = header.cluster
        start = initial_state(structs.replace(header, registry={}))
        kept = [
            structs.replace(entry, dependencies=tuple(filter(self._has, entry.dependencies)))
            for entry in cluster.resources
            if self._has(entry.name)
        ]
        groups = [
            structs.replace(group, owner=start.groups[fold(group.name)].owner)
            for group in cluster.groups
            if fold(group.name) in self._groups
        ]
        stand_bys = []
        for group in groups:
            omitted = [name for name in start.members(fold(group.name)) if not self._has(name)]
            hosts = set(start.nodes).intersection(
                *(start.resources[name].possible_owners for name in omitted)
            )
            self._restricting.update(
                name for name in omitted if start.resources[name].possible_owners < {*start.nodes}
            )
            owners = tuple(sorted(hosts))
            stand_bys.append(Resource(_stand_by(group.name), group.name, possible_owners=owners))
        registry = {
            node: {key: values for key, values in tree.items() if self._has_key(key)}
            for node, tree in header.registry.items()
        }
        if self._only:
            registry = {node: self._only.tree(tree) for node, tree in registry.items()}
        cluster = structs.replace(cluster, groups=tuple(groups), resources=(*kept, *stand_bys))
        return structs.replace(header, cluster=cluster, registry=registry)

    def _has(self, resource: str) -> bool:
        return fold(resource) in self._unit.resources

    def _has_key(self, key: str) -> bool:
        return any(overlap(root, key_path(key)) for root in self._unit.roots)

    def follow(self, line: TraceLine) -> Rejection | None:
        """Apply a line, and return the rejection that it is in every real state, if any.

        Raises:
            TooManyCandidates, TooManyOrders, NoLikelyState: if the view is too large itself.
        """
        outline = self.outline
        event = line.event
        if isinstance(event, events.DeleteClusterResource) and (
            fold(event.resource) in self._restricting
        ):
            raise NoLikelyState  # the stand-by's possible owners may be too few from now on
        spend(30 + 2 * len(self._cluster.resources))
        outline.add_event(line)
        if self.tied and outline.restores_can_fail:
            raise NoLikelyState  # a provider's failed restore may stop a kept resource at any time
        shown = outline.states_shown(line.observed or Observation())
        seen = self._own_part(line.observed or Observation(), shown)
        alternatives, is_exact = self._alternatives(line)
        relaxation = self._others_may_fail, [*map(self._persistent_states, self.tied)]
        rejection = None
        if alternatives != _NO_EVENT or seen != Observation() or relaxation != self._relaxation:
            projected = TraceLine(
                line.number, line.event, line.returned if is_exact else None, seen
            )
            slow_move = is_pending_move(line) and not self._is_settled
            rejection = self._apply(projected, alternatives, slow_move=slow_move)
            self._relaxation = relaxation
            self._earlier = seen
        outline.end_line(line, shown)
        return rejection

    def _apply(
        self, line: TraceLine, alternatives: Alternatives, *, slow_move: bool
    ) -> Rejection | None:
        request = None
        while True:
            try:
                if request is not None:
                    self.states = regrouped(self.states, request)
                    request = None
                relaxed = self._relaxed(self.states)
                applier = _Applier(self, relaxed, line, alternatives, slow_move=slow_move)
                self.states, rejection = applier.result(self._earlier)
            except LayoutTooFine as needed:
                request = needed
            except Overflow as overflow:
                self.states = with_lower_precision(self.states, overflow)
                if any(component.is_sample for component in self.states.components.values()):
                    raise  # a sample cannot reject a line
            else:
                return rejection

    def _own_part(self, seen: Observation, states: dict[Folded, str]) -> Observation:
        part = structs.replace(
            projected(seen, self._unit),
            states={str(name): label for name, label in states.items() if self._has(name)},
            owners={name: node for name, node in seen.owners.items() if fold(name) in self._groups},
        )
        if self._only is None:
            return part
        registry = {node: self._only.observed(tree) for node, tree in part.registry.items()}
        return structs.replace(part, registry=registry, stored={})

    def _alternatives(self, line: TraceLine) -> tuple[Alternatives, bool]:  # noqa: PLR0911 - one for each kind of event
        """Return what a line's event can mean for the view, and whether its status must fit."""
        event = line.event
        if isinstance(event, KeyEvent):
            return self._key_alternatives(event), False
        if isinstance(event, events.ContainerEvent):
            is_kept = container_id(event.container) in self._unit.containers
            return [(event,)] if is_kept else _NO_EVENT, is_kept
        name = getattr(event, "resource", None)
        if name is not None and not self._has(name):
            return self._stops_of_dependents(event), False
        if (stops := self._stops_of_dependents(event)) != _NO_EVENT:
            return [(*first, *call) for first in stops for call in ((), (event,))], False
        if hasattr(event, "group") and fold(event.group) not in self._groups:
            return _NO_EVENT, False
        if isinstance(event, events.MoveClusterGroup):
            return ([(event,)], True) if was_accepted(line) else ([(), (event,)], False)
        if isinstance(event, _Request) and fold(event.resource) in self.tied:
            is_exact = not has_status(line, Status.ERROR_IO_PENDING)
            return ([(event,)], is_exact) if was_accepted(line) else ([(), (event,)], False)
        if self._only and isinstance(event, _Capture):
            # It may be due to a difference in data that the view has forgotten.
            return [(), (event,)], False
        if isinstance(event, events.ClusterResourceControl) and not was_accepted(line):
            return [(), (event,)], False
        return [(event,)], True

    def _key_alternatives(self, event: KeyEvent) -> Alternatives:
        path = key_path(event.key, event.view, self._cluster.platform)
        if any(lies_under(root, path) for root in self._unit.roots):
            if self._only and isinstance(event, events.RegistryWrite):
                return self._only.alternatives(event)
            return [(event,)]
        is_above = any(lies_under(path, root) for root in self._unit.roots)
        return [(event,)] if is_above and isinstance(event, events.RegDeleteTree) else _NO_EVENT

    def _stops_of_dependents(self, event: AnyEvent) -> Alternatives:
        """List the stops that a provider can cause through resources that the view omits."""
        if not isinstance(event, events.OfflineClusterResource | events.FailClusterResource):
            return _NO_EVENT
        providers = self.outline.providers
        stopped = [name for name in self.tied if fold(event.resource) in providers[name]]
        stopped.sort(key=lambda name: -len(providers[name]))
        spend(2 ** len(stopped))
        options = ([(), (events.OfflineClusterResource(name),)] for name in stopped)
        return [sum(chosen, ()) for chosen in cartesian_product(*options)]

    @property
    def _others_may_fail(self) -> bool:
        return self.outline.restores_can_fail or not self.outline.failed <= self._unit.resources

    def _persistent_states(self, name: Folded) -> tuple[bool, ...]:
        """Return the persistent states to try for a resource: True for Online, False for Offline.

        The resource is *tied*: it has a provider or a dependent that the view leaves out. Such a
        dependent can make it start, which the view imitates with the persistent state Online.
        """
        persistent = self.outline.persistent
        if persistent[name]:
            return (True,)
        wanted = (persistent[other] for other in (name, *self.outline.dependents[name]))
        return (False,) if all(value is False for value in wanted) else (False, True)

    def _relaxed(self, states: FactoredStates) -> FactoredStates:
        """Give the stand-bys and the persistent states every value that they may have."""

        def relaxed(component: Component) -> Component:
            return component.with_products(
                [
                    product.updated({}, replace(product.control, state=state))
                    for product in component.products
                    for state in self._relaxed_controls(product.control.state)
                ]
            )

        return states.mapped(states.components, relaxed)

    def _relaxed_controls(self, state: ClusterState) -> Iterator[ClusterState]:
        wanted = ResourceState.FAILED if self._others_may_fail else ResourceState.OFFLINE
        for name in map(_stand_by, state.groups):
            if state.resources[name].state is not wanted:
                state = state.with_resource(name, replace(state.resources[name], state=wanted))
        tied = [name for name in self.tied if name in state.resources]
        for values in cartesian_product(*map(self._persistent_states, tied)):
            spend(20 + 20 * len(tied))
            changed = state
            for name, online in zip(tied, values, strict=True):
                if state.resources[name].persistent_online is not online:
                    changed = set_persistent_state(changed, [name], online=online)
            yield changed

    def after_any(
        self,
        states: FactoredStates,
        alternatives: Alternatives,
        status: int | None,
        *,
        slow_move: bool,
    ) -> FactoredStates:
        """Return the union of the states after each alternative, relaxed again."""
        after = partial(after_event, status=status, slow_move=slow_move)
        results = [reduce(after, sequence, states) for sequence in alternatives]
        united = {
            number: component.with_products(
                [*result.components[number].products for result in results]
            )
            for number, component in results[0].components.items()
            if any(result.components[number] is not component for result in results)
        }
        return self._relaxed(results[0].with_components(united))


class _Applier(LineApplier):
    """Applies a line to a view, with alternatives in place of its event."""

    def __init__(
        self,
        view: View,
        states: FactoredStates,
        line: TraceLine,
        alternatives: Alternatives,
        *,
        slow_move: bool,
    ) -> None:
        self._view = view
        self._alternatives = alternatives
        self._slow_move = slow_move
        # The line's own event may name a resource that the view does not have.
        route = states.route(structs.replace(line, event=events.CaptureDelayPasses()))
        super().__init__(states, line, route)

    def _after_event(self, status: int | None) -> FactoredStates:
        return self._view.after_any(
            self._before, self._alternatives, status, slow_move=self._slow_move
        )
