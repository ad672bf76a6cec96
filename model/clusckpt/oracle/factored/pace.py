"""The internal steps of the ordinary run, which `oracle.ordinary` defines.

The full search lets the Cluster service take any enabled step, or none. Here each step of the
control state is due, optional or forbidden, and only states without a due step are kept. Every
kept state is reached by real steps of the model, so the ordinary run is one of the allowed runs.
"""

from collections import defaultdict, deque
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cache
from typing import Final

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import ClusterState
from clusckpt.oracle.budget import spend
from clusckpt.oracle.candidates import TooManyCandidates, candidate_key
from clusckpt.oracle.factored.component import (
    MAX_PRODUCTS,
    MAX_PRODUCTS_PER_CONTROL,
    Component,
    Product,
    TooManyControls,
    insert_product,
    shared_weight,
)
from clusckpt.oracle.factored.transitions import Precision
from clusckpt.oracle.partial_order import ONLINE, shares_data
from clusckpt_spec.api.states import GroupState, ResourceState, group_label, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import Observation, TraceLine

PENDING: Final = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)
GROUP_PENDING: Final = group_label(GroupState.PENDING)

MAX_CONTROLS: Final = 256
"""With more control states in one line, only a sample of the ordinary run is followed."""

_QUICK_SHARED_WEIGHT: Final = 96

_STARTED: Final = (ONLINE, state_label(ResourceState.ONLINE_PENDING))
_OwnerChange = events.FailoverClusterGroup | events.FailbackClusterGroup


class Moment(Enum):
    """When, within one line, the Cluster service takes steps."""

    BEFORE_EVENT = auto()
    BEFORE_OBSERVATION = auto()
    AFTER_OBSERVATION = auto()


class _Urgency(Enum):
    DUE = auto()
    OPTIONAL = auto()
    FORBIDDEN = auto()


@dataclass(frozen=True, slots=True)
class Unfinished:
    """What later lines show to be unfinished at some point of a trace.

    A resource stays in its state of `states`, unless it is on one of the nodes given with that
    state: those crash first, so the later line is about another start. Any part of a group in
    `groups` may be behind, and so may the failover of a group in `failovers`.
    """

    states: Mapping[Folded, tuple[str, frozenset[Folded]]] = field(default_factory=dict)
    groups: frozenset[Folded] = frozenset()
    failovers: frozenset[Folded] = frozenset()


@dataclass(slots=True)
class Pace:
    """What the trace says about the current line. The follower updates it.

    Attributes:
        before, after: what is unfinished before and after the line.
        is_quick: whether large shared cells are sampled, which is enough to show most passes.
        is_inserted: whether the trace does not have this line, so it ends no work.
        parked_before, parked: before and after the line, the resources that a request took offline,
            although the model may start them again for a dependent's persistent state. The value
            is false if a failover may have done so.
        slow, is_spontaneous: to find out why a trace is not ordinary, these resources may take
            any time, and there may be restarts and moves that nothing shows.
    """

    before: Unfinished = Unfinished()
    after: Unfinished = Unfinished()
    is_quick: bool = False
    is_inserted: bool = False
    parked_before: Mapping[Folded, bool] = field(default_factory=dict)
    parked: Mapping[Folded, bool] = field(default_factory=dict)
    slow: frozenset[Folded] = frozenset()
    is_spontaneous: bool = False


def advanced(component: Component, pace: Pace, line: TraceLine, moment: Moment) -> Component:
    """Take the steps that are due, and return the states in which none is left.

    Raises:
        TooManyCandidates: if there are too many states on the way.
    """
    if component.is_idle:
        return component.closed()
    seen = line.observed or Observation()
    if moment is Moment.BEFORE_EVENT and line.event.traits.can_change("states", "owners", "nodes"):
        seen = Observation()  # it may show the effect of the event
    with_log, count = bool(seen.logged), 0
    visited: dict[object, list[Product]] = defaultdict(list)
    kept: dict[object, list[Product]] = defaultdict(list)
    for start in component.products:
        judge = _Judge(component, start, pace, seen, moment)
        waiting = deque([(start, frozenset[InternalEvent]())])
        while waiting:
            product, restarts = waiting.popleft()
            _require_small(component, product, pace)
            product = component.with_closed_cells(product)
            key = candidate_key(product.control, with_log=with_log)
            if not insert_product(visited[key, restarts, judge.key], product):
                continue
            successors, is_finished = judge.successors(product, restarts)
            if is_finished:
                insert_product(kept[key], product)
            count += 1 + len(successors)
            spend(20 + len(product.control.state.resources))
            if not component.is_sample and len(kept) > MAX_CONTROLS:
                raise TooManyControls
            if not component.is_sample and (
                count > MAX_PRODUCTS or len(kept.get(key, ())) > MAX_PRODUCTS_PER_CONTROL
            ):
                raise TooManyCandidates
            waiting += successors[:1] if component.is_sample else successors
    return component.with_products([product for similar in kept.values() for product in similar])


def _require_small(component: Component, product: Product, pace: Pace) -> None:
    can_sample = pace.is_quick and component.precision < Precision.SAMPLED
    if can_sample and shared_weight(product) > _QUICK_SHARED_WEIGHT:
        raise TooManyCandidates


_Successor = tuple[Product, frozenset[InternalEvent]]
"""A state, and the restarts of failed resources that led to it. None is tried twice."""


class _Judge:
    """Decides which steps are taken from one state, at one moment of a line."""

    def __init__(
        self, component: Component, start: Product, pace: Pace, seen: Observation, moment: Moment
    ) -> None:
        self._component, self._pace, self._moment = component, pace, moment
        self._start = state = start.control.state
        self._unfinished = pace.before if moment is Moment.BEFORE_EVENT else pace.after
        self._parked = pace.parked_before if moment is Moment.BEFORE_EVENT else pace.parked
        self._states = {fold(name): label for name, label in seen.states.items()}
        self._owners = {fold(group): fold(node) for group, node in seen.owners.items()}
        self._groups = {fold(group): label for group, label in seen.groups.items()}
        self._shared = {
            name for cell in start.cells if len(cell.resources) > 1 for name in cell.resources
        }
        # The last line left work undone only where it had to. That may end at any time in this one.
        is_first = moment is Moment.BEFORE_EVENT or pace.is_inserted
        self._behind = frozenset(
            resource.group
            for resource in (state.resources.values() if is_first else ())
            if resource.state in PENDING
        )
        self.key = self._behind, tuple(group.owner for _, group in sorted(state.groups.items()))
        """What the decisions depend on, besides the state in which they are made."""

    def successors(
        self, product: Product, restarts: frozenset[InternalEvent]
    ) -> tuple[list[_Successor], bool]:
        """Return the states after the next steps, and whether no step is due."""
        component, state = self._component, product.control.state
        urgencies = {
            event: urgency
            for event in component.model.control_events(state)
            if event not in restarts
            if not (component.precision and isinstance(event, events.TakeSnapshot))
            if (urgency := self._urgency(event, state)) is not _Urgency.FORBIDDEN
        }

        @cache
        def after(event: InternalEvent) -> list[_Successor]:
            is_restart = isinstance(event, events.BringOnline) and (
                state.resources[fold(event.resource)].state is ResourceState.FAILED
            )
            return [
                (successor, restarts | {event} if is_restart else restarts)
                for successor in component.after_internal(product, event)
                if successor.control.state != state or urgencies[event] is _Urgency.OPTIONAL
            ]

        due = [event for event, urgency in urgencies.items() if urgency is _Urgency.DUE]
        # Partial-order reduction: a step that shares no data with others can come first.
        for event in sorted(due, key=lambda event: not isinstance(event, _OwnerChange)):
            own = [other for other in urgencies if _subject(other) == _subject(event)]
            if (component.is_sample or self._is_independent(event, state)) and after(event):
                return [successor for other in own for successor in after(other)], False
        taken = {event: after(event) for event in ([] if component.is_sample else urgencies)}
        is_finished = not any(taken.get(event) for event in due)
        return [successor for group in taken.values() for successor in group], is_finished

    def _is_independent(self, event: InternalEvent, state: ClusterState) -> bool:
        if isinstance(event, _OwnerChange | events.BringOnline | events.DropStoredCopies):
            return True
        name = fold(event.resource)
        return name not in self._shared and not shares_data(state, name)

    def _urgency(self, event: InternalEvent, state: ClusterState) -> _Urgency:
        if isinstance(event, _OwnerChange):
            return self._of_owner_change(event, state)
        if isinstance(event, events.DllTerminate):
            return _Urgency.FORBIDDEN
        if isinstance(event, events.DropStoredCopies):
            return _Urgency.DUE
        name = fold(event.resource)
        urgency = self._of_progress(name, state)
        if isinstance(event, events.BringOnline | events.DllOnline | events.DllOffline):
            return urgency
        # A restore, a save or a capture: it is due only as a part of a start or a stop that is due.
        is_part = isinstance(event, events.RestoreCheckpoint | events.CaptureCheckpoint)
        is_due = is_part and state.resources[name].state in PENDING and urgency is _Urgency.DUE
        return _Urgency.DUE if is_due else _Urgency.OPTIONAL

    def _of_owner_change(self, event: _OwnerChange, state: ClusterState) -> _Urgency:
        group = fold(event.group)
        owner, shown = state.groups[group].owner, self._shown_owner(group)
        if shown == owner or (shown and fold(getattr(event, "node", shown)) != shown):
            return _Urgency.FORBIDDEN
        if shown:
            return _Urgency.DUE
        if state.nodes[owner].up:
            return _Urgency.OPTIONAL if self._pace.is_spontaneous else _Urgency.FORBIDDEN
        may_wait = group in self._unfinished.failovers or not self._pace.slow.isdisjoint(
            state.members(group)
        )
        return _Urgency.OPTIONAL if may_wait else _Urgency.DUE

    def _shown_owner(self, group: Folded) -> Folded | None:
        return None if self._moment is Moment.AFTER_OBSERVATION else self._owners.get(group)

    def _of_progress(self, name: Folded, state: ClusterState) -> _Urgency:
        """Decide whether a resource leaves its state."""
        resource = state.resources[name]
        group, owner = resource.group, state.owner_of(name)
        shown = self._shown_state(name, state)
        if shown == state_label(resource.state):
            return _Urgency.FORBIDDEN
        is_failed = resource.state is ResourceState.FAILED
        if is_failed or (resource.state is ResourceState.OFFLINE and name in self._parked):
            if is_failed and self._shown_owner(group) not in {None, owner}:
                return _Urgency.FORBIDDEN  # it fails over first
            if shown not in _STARTED and owner == self._start.groups[group].owner:
                may_start = self._pace.is_spontaneous or not (is_failed or self._parked[name])
                return _Urgency.OPTIONAL if may_start else _Urgency.FORBIDDEN
        may_wait = (
            group in self._behind
            or group in self._unfinished.groups
            or self._groups.get(group) == GROUP_PENDING
            or name in self._pace.slow
        )
        is_needed = shown in _STARTED and self._moment is Moment.BEFORE_OBSERVATION
        return _Urgency.OPTIONAL if may_wait and not is_needed else _Urgency.DUE

    def _shown_state(self, name: Folded, state: ClusterState) -> str | None:
        """Return the state in which this line, or else a later one, shows a resource."""
        group = state.resources[name].group
        shown = self._states.get(name) or (ONLINE if self._groups.get(group) == ONLINE else None)
        # An observation may come too early for a failover. Only a pending state excuses more.
        if self._moment is Moment.AFTER_OBSERVATION and not any(
            state.resources[member].state in PENDING for member in state.members(group)
        ):
            shown = shown if state.resources[name].state is ResourceState.FAILED else None
        later, crashing = self._unfinished.states.get(name, (None, ()))
        return shown or (None if state.owner_of(name) in crashing else later)


def _subject(event: InternalEvent) -> tuple[bool, str]:
    is_group = isinstance(event, _OwnerChange)
    return is_group, getattr(event, "group" if is_group else "resource")
