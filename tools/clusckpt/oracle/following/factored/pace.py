"""The internal steps of the ordinary run, which `following.ordinary` defines.

The full search lets the Cluster service take any enabled step, or none. In the ordinary run, the
service finishes its work before the next line, unless the trace shows otherwise. So `_StepChooser`
classifies each step of the control state as due, optional or forbidden. `advanced` takes the steps
that are not forbidden, and keeps only the states in which none is due. Every kept state is reached
by real steps of the model, so the ordinary run is one of the allowed runs.

For example, a resource is online on N1, and a line crashes N1:

* If the line observes nothing, the failover and both steps of the start are due. The only control
  state that is kept has the resource online on N2.
* If the line shows the resource as OnlinePending, the step to Online is forbidden. The resource
  stays pending on N2, and each of its roots may or may not have been restored.

Due steps that share no data are taken in one order only, since all orders lead to the same states.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Mapping, Sequence
from enum import Enum, auto
from functools import cache, partial
from typing import Final, NamedTuple

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.candidates import TooManyCandidates, candidate_key
from clusckpt.oracle.common.partial_order import ONLINE, shares_data
from clusckpt.oracle.following.factored.component import (
    MAX_PRODUCTS,
    MAX_PRODUCTS_PER_CONTROL,
    Component,
    Product,
    TooManyControls,
    insert_product,
    shared_weight,
)
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.line_timing import OFFLINE_LABEL, LineTiming, PointInLine
from clusckpt.oracle.following.factored.postponing import cells_with_changes, enabling_steps
from clusckpt.oracle.following.factored.transitions import Precision
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import ClusterState, group_state
from clusckpt_spec.api.states import GroupState, ResourceState, group_label, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import Observation, TraceLine

PENDING: Final = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)
GROUP_PENDING: Final = group_label(GroupState.PENDING)

MAX_CONTROLS: Final = 256
"""With more control states in one line, only a sample of the ordinary run is followed."""

_QUICK_SHARED_WEIGHT: Final = 96

_STARTING, _STOPPING = map(state_label, PENDING)
_STARTED: Final = (ONLINE, _STARTING)
_LEAVING: Final = (ResourceState.ONLINE, ResourceState.OFFLINE_PENDING)
_StateChange = events.BringOnline | events.DllOnline | events.TakeOffline | events.DllOffline
_OwnerChange = events.FailoverClusterGroup | events.FailbackClusterGroup


class _Urgency(Enum):
    DUE = auto()
    OPTIONAL = auto()
    FORBIDDEN = auto()


def advanced(
    component: Component,
    pace: LineTiming,
    line: TraceLine,
    moment: PointInLine,
    used: Collection[Cell] | None = None,
) -> Component:
    """Take the steps that are due, and return the states in which none is left.

    `used` has the cells that the event or the observation after this moment depends on. Steps of a
    slow move that do not affect them are left for later. With None, no step is left.

    Raises:
        TooManyCandidates: if there are too many states on the way.
    """
    if component.is_idle:
        return component.closed()
    seen = line.observed or Observation()
    if moment is PointInLine.BEFORE_EVENT and line.event.traits.can_change(
        "states", "owners", "nodes"
    ):
        seen = Observation()  # it may show the effect of the event
    with_log = bool(seen.logged)
    count = 0
    visited: dict[object, list[Product]] = defaultdict(list)
    kept: dict[object, list[Product]] = defaultdict(list)
    for start in component.products:
        judge = _StepChooser(component, start, pace, seen, moment)
        if used is not None:
            is_delay = isinstance(line.event, events.CaptureDelayPasses)
            may_capture = is_delay and moment is PointInLine.BEFORE_EVENT
            judge.postpone_all_but([*used, *(cells_with_changes(start) if may_capture else ())])
        waiting = deque([_Successor(start, frozenset())])
        while waiting:
            product, restarts, is_redundant = waiting.popleft()
            _require_small(component, product, pace)
            product = component.with_closed_cells(product)
            key = candidate_key(product.control, with_log=with_log)
            if not insert_product(visited[key, restarts, judge.key], product):
                continue
            successors, is_finished = judge.successors(product, restarts)
            if is_finished and not is_redundant:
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
    return component.with_products([*similar for similar in kept.values()])


def _after_step(
    component: Component, product: Product, event: InternalEvent, urgency: _Urgency
) -> list[Product]:
    """Take a step. If it is due, the model adds the restores and saves that a plan lacks."""
    found = [*component.after_internal(product, event)]
    name = resource_of(event)
    if found or urgency is not _Urgency.DUE:
        return found
    cells = [c for c, states in product.cells.items() if states.is_planned and name in c.resources]
    free = component.with_closed_cells(product.with_plan(cells, is_planned=False))
    return [end.with_plan(cells) for end in component.after_internal(free, event)] if cells else []


def _require_small(component: Component, product: Product, pace: LineTiming) -> None:
    can_sample = pace.is_quick and component.precision < Precision.SAMPLED
    if can_sample and shared_weight(product) > _QUICK_SHARED_WEIGHT:
        raise TooManyCandidates


class _Successor(NamedTuple):
    """A product, with the restarts of failed resources that led to it, so that none is repeated.

    A redundant product is explored but not kept, because a kept one can reach it in a later line.
    """

    product: Product
    restarts: frozenset[InternalEvent]
    is_redundant: bool = False


class _StepChooser:
    """Decides which steps are taken from one state, at one moment of a line."""

    def __init__(
        self,
        component: Component,
        start: Product,
        pace: LineTiming,
        seen: Observation,
        moment: PointInLine,
    ) -> None:
        self._component = component
        self._pace = pace
        self._moment = moment
        self._start = state = start.control.state
        is_before_event = moment is PointInLine.BEFORE_EVENT
        self._unfinished = pace.before if is_before_event else pace.after
        self._kept_offline = pace.kept_offline_before if is_before_event else pace.kept_offline
        self._restarts = pace.restarts_before if is_before_event else pace.restarts
        self._states = {fold(name): label for name, label in seen.states.items()}
        self._owners = {fold(group): fold(node) for group, node in seen.owners.items()}
        self._groups = {fold(group): label for group, label in seen.groups.items()}
        self._shared = {*cell.resources for cell in start.cells if len(cell.resources) > 1}
        # The last line left work undone only where it had to. That may end at any time in this one.
        self._behind = frozenset[Folded]()
        if is_before_event:
            self._behind = frozenset(
                resource.group
                for resource in state.resources.values()
                if resource.state in PENDING or resource.group in pace.slow_movers
            )
        self._restarting = pace.restarts.in_progress(state)
        self._used: frozenset[Folded] | None = None
        self.key: object = (
            self._behind,
            self._restarting,
            tuple(group.owner for _, group in sorted(state.groups.items())),
        )
        """What the decisions depend on, besides the state in which they are made."""

    def postpone_all_but(self, cells: Collection[Cell]) -> None:
        """Leave out the optional steps of slow moves that these cells do not depend on."""
        self._used = frozenset(self._shared).union(*(cell.resources for cell in cells))
        self.key = self.key, self._used

    def successors(
        self, product: Product, restarts: frozenset[InternalEvent]
    ) -> tuple[list[_Successor], bool]:
        """Return the states after the next steps, and whether no step is due."""
        component = self._component
        state = product.control.state
        captures_in_one_step = component.precision is not Precision.EXACT
        possible = [
            event
            for event in component.model.control_events(state)
            if not (restarts and event in restarts)
            if not (captures_in_one_step and isinstance(event, events.TakeSnapshot))
        ]
        # A large group starts one resource at a time, so most urgencies are never needed.
        urgency = cache(partial(self._urgency, state=state))

        @cache
        def after(event: InternalEvent) -> list[_Successor]:
            is_restart = isinstance(event, events.BringOnline) and (
                state.resources[fold(event.resource)].state is ResourceState.FAILED
            )
            return [
                _Successor(successor, restarts | {event} if is_restart else restarts)
                for successor in _after_step(component, product, event, urgency(event))
                if self._pace.excuses(successor)
                # A due step that changes nothing would stay due for ever.
                if successor.control.state != state or urgency(event) is _Urgency.OPTIONAL
            ]

        if reached := self._after_independent_step(state, possible, urgency, after):
            return reached, False
        if component.is_sample:
            return [], True
        urgencies = {
            event: urgency(event) for event in possible if urgency(event) is not _Urgency.FORBIDDEN
        }
        return self._after_every_step(state, urgencies, after)

    def _after_independent_step(
        self,
        state: ClusterState,
        possible: Sequence[InternalEvent],
        urgency: Callable[[InternalEvent], _Urgency],
        after: Callable[[InternalEvent], list[_Successor]],
    ) -> list[_Successor]:
        """Return the states after the steps of one resource or group, if those can come first.

        This is a partial-order reduction. If the starts of A and B are due and share no data, both
        orders lead to the same states, so only A's steps are taken now.
        """
        for event in sorted(possible, key=lambda event: not isinstance(event, _OwnerChange)):
            if urgency(event) is not _Urgency.DUE:
                continue
            if (self._component.is_sample or self._is_independent(event, state)) and after(event):
                subject = _subject(event)
                own = (other for other in possible if _subject(other) == subject)
                reached = [
                    *after(other) for other in own if urgency(other) is not _Urgency.FORBIDDEN
                ]
                if len(reached) == 1 and not isinstance(event, _OwnerChange):
                    further = self._with_plain_steps(reached[0].product, possible)
                    return [reached[0]._replace(product=further)]
                return reached
        return []

    def _after_every_step(
        self,
        state: ClusterState,
        urgencies: Mapping[InternalEvent, _Urgency],
        after: Callable[[InternalEvent], list[_Successor]],
    ) -> tuple[list[_Successor], bool]:
        """Return the states after each step that is not postponed, and whether no step is due."""
        due = [event for event, urgency in urgencies.items() if urgency is _Urgency.DUE]
        postponed, enabling = self._postponed(state, urgencies)
        is_finished = not any(map(after, due))
        reached = []
        for event in urgencies:
            if is_finished and event in enabling:
                reached += [successor._replace(is_redundant=True) for successor in after(event)]
            elif event in enabling or event not in postponed:
                reached += after(event)
        return reached, is_finished

    def _with_plain_steps(self, product: Product, steps: Sequence[InternalEvent]) -> Product:
        """Also take each of the given steps that is due and has a single outcome.

        Each would be the only successor in its turn. Listing the possible steps again after each
        would make the start of a group quadratic in its size.
        """
        component = self._component
        for event in steps:
            state = product.control.state
            if (
                not isinstance(event, _StateChange)
                or (name := fold(event.resource)) in self._shared
            ):
                continue
            resource = state.resources[name]
            is_plain = not resource.checkpoints and resource.state is not ResourceState.FAILED
            if is_plain and self._urgency(event, state) is _Urgency.DUE:
                reached = [*component.after_internal(component.with_closed_cells(product), event)]
                if len(reached) == 1 and self._pace.excuses(reached[0]):
                    product = reached[0]
        return product

    def _postponed(
        self, state: ClusterState, urgencies: Mapping[InternalEvent, _Urgency]
    ) -> tuple[Collection[InternalEvent], Collection[InternalEvent]]:
        """Return the optional steps to postpone, and those among them that enable a needed step."""
        if self._used is None:
            return (), ()
        wanted = {name for name in self._used if name in state.resources}
        groups = set[Folded]()
        is_observed = self._moment is PointInLine.BEFORE_OBSERVATION
        for group in filter(state.groups.__contains__, self._pace.slow_movers):
            label = self._groups.get(group) if is_observed else None
            if label in {None, ONLINE, group_label(group_state(state, group))}:
                groups.add(group)
        if is_observed:
            for name, resource in state.resources.items():
                if self._seen_state(name, state) not in {None, state_label(resource.state)}:
                    wanted.add(name)
        postponed = [
            event
            for event, urgency in urgencies.items()
            if urgency is _Urgency.OPTIONAL and (name := resource_of(event)) in state.resources
            if name not in wanted and state.resources[name].group in groups
        ]
        return postponed, enabling_steps(state, wanted, postponed)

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
        is_leaving = state.is_moving(name) and state.resources[name].state in _LEAVING
        urgency = self._of_stop(name, state) if is_leaving else self._of_progress(name, state)
        if isinstance(event, _StateChange):
            return urgency
        # A restore, a save or a capture: it is due only as a part of a start or a stop that is due.
        is_part = isinstance(event, events.RestoreCheckpoint | events.CaptureCheckpoint)
        is_due = is_part and state.resources[name].state in PENDING and urgency is _Urgency.DUE
        return _Urgency.DUE if is_due else _Urgency.OPTIONAL

    def _of_owner_change(self, event: _OwnerChange, state: ClusterState) -> _Urgency:
        """Return the urgency of a step that gives a group another owner.

        Without a requested move, a line that shows the owner decides. If it shows N2, a failover to
        N2 is due, and one to N3 is forbidden. If no line does, a group leaves a crashed node at
        once, and stays on a node that is up.
        """
        group = fold(event.group)
        is_being_moved = state.groups[group].target is not None
        if is_being_moved:
            return _Urgency.FORBIDDEN if self._stays(group, state) else self._of_move(group, state)
        owner = state.groups[group].owner
        if shown := self._shown_owner(group):
            leads_there = shown != owner and fold(getattr(event, "node", shown)) == shown
            return _Urgency.DUE if leads_there else _Urgency.FORBIDDEN
        is_failover = isinstance(event, events.FailoverClusterGroup)
        if is_failover and group in self._unfinished.busy:
            return _Urgency.OPTIONAL
        if state.nodes[owner].up:
            return _Urgency.OPTIONAL if self._pace.is_spontaneous else _Urgency.FORBIDDEN
        has_slow_member = not self._pace.slow.isdisjoint(state.members(group))
        may_wait = group in self._unfinished.failovers or has_slow_member
        return _Urgency.OPTIONAL if may_wait else _Urgency.DUE

    def _stays(self, group: Folded, state: ClusterState) -> bool:
        """Return whether this line shows that a group which is being moved has not left yet.

        It does if it shows the old node as the owner. If it shows no owner, it does if it shows a
        member of the group as OfflinePending.
        """
        if group in self._owners:
            return self._owners[group] == state.groups[group].owner
        return _STOPPING in map(self._states.get, state.members(group))

    def _of_move(self, group: Folded, state: ClusterState) -> _Urgency:
        """Return the urgency of the next step by which a moving group leaves its node."""
        members = state.members(group)
        stays = self._stays(group, state)
        has_left = not stays and (
            group in self._owners or _STARTING in map(self._states.get, members)
        )
        if has_left and self._moment is PointInLine.BEFORE_OBSERVATION:
            return _Urgency.DUE
        may_wait = (
            stays
            or group in self._behind
            or self._unfinished.delays_move(group, state.groups[group].owner)
            or self._groups.get(group) == GROUP_PENDING
            or not self._pace.slow.isdisjoint(members)
        )
        return _Urgency.OPTIONAL if may_wait else _Urgency.DUE

    def _of_stop(self, name: Folded, state: ClusterState) -> _Urgency:
        """Return the urgency of the next step in stopping a resource of a moving group."""
        resource = state.resources[name]
        shown = self._seen_state(name, state)
        if shown == state_label(resource.state):
            # Online alone is also true of the new node, so it does not hold the resource here.
            if self._stays(resource.group, state):
                return _Urgency.FORBIDDEN
        elif shown and self._moment is PointInLine.BEFORE_OBSERVATION:
            return _Urgency.DUE
        return self._of_move(resource.group, state)

    def _shown_owner(self, group: Folded) -> Folded | None:
        return None if self._moment is PointInLine.AFTER_OBSERVATION else self._owners.get(group)

    def _of_progress(self, name: Folded, state: ClusterState) -> _Urgency:
        """Return the urgency of a resource's next change of state, other than a stop for a move.

        A resource stays in the state that the trace shows. Otherwise its work is due, unless the
        trace shows its group to be slow, or the resource has no reason to start.
        """
        resource = state.resources[name]
        shown = self._shown_state(name, state)
        if shown == state_label(resource.state):
            return _Urgency.FORBIDDEN
        is_offline = resource.state is ResourceState.OFFLINE
        # A restore of the database takes every resource offline. Each may restart or stay offline.
        is_after_event = self._moment is not PointInLine.BEFORE_EVENT
        has_just_restored_database = self._pace.restores_database and is_after_event
        needs_reason = resource.state is ResourceState.FAILED or (
            is_offline and name in self._kept_offline
        )
        if is_offline and has_just_restored_database:
            # A sample takes no optional step, so it restarts whatever is not seen offline.
            may_stay = (
                not self._component.is_sample or self._seen_state(name, state) == OFFLINE_LABEL
            )
            if may_stay and shown not in _STARTED:
                return _Urgency.OPTIONAL
        elif needs_reason and (urgency := self._without_reason_to_start(name, state, shown)):
            return urgency
        is_needed = shown in _STARTED and self._moment is PointInLine.BEFORE_OBSERVATION
        return _Urgency.OPTIONAL if self._is_slow(name, state) and not is_needed else _Urgency.DUE

    def _without_reason_to_start(
        self, name: Folded, state: ClusterState, shown: str | None
    ) -> _Urgency | None:
        """Return the urgency of starting a failed or offline resource, or None if it has a reason.

        A reason is a new owner, or a line that shows the resource started. For example, after a
        restore of the database at second 30, a poll of Online at second 60 starts it. One at second
        1500 does not, because that restart would overwrite all the writes in between.
        """
        group = state.resources[name].group
        owner = state.owner_of(name)
        is_failed = state.resources[name].state is ResourceState.FAILED
        must_fail_over_first = is_failed and self._shown_owner(group) not in {None, owner}
        if must_fail_over_first:
            return _Urgency.FORBIDDEN
        if owner != self._start.groups[group].owner:
            return None
        may_restart, is_too_late = self._restart_timing(name, state)
        if is_too_late and not is_failed:
            return _Urgency.OPTIONAL if self._pace.is_spontaneous else _Urgency.FORBIDDEN
        if shown in _STARTED:
            return None
        may_be_from_failover = not is_failed and not self._kept_offline[name]
        may_start = group in self._unfinished.busy if is_failed else may_be_from_failover
        may_start |= self._pace.is_spontaneous or may_restart
        return _Urgency.OPTIONAL if may_start else _Urgency.FORBIDDEN

    def _is_slow(self, name: Folded, state: ClusterState) -> bool:
        """Return whether the trace shows that the work on a resource or its group may lag."""
        group = state.resources[name].group
        return (
            self._may_stay_behind(name, state)
            or group in self._unfinished.groups
            or self._groups.get(group) == GROUP_PENDING
            or name in self._pace.slow
        )

    def _may_stay_behind(self, name: Folded, state: ClusterState) -> bool:
        """Return whether work that was left unfinished may go on.

        It may until the next event. A restart after a restore may until its deadline instead.
        """
        is_behind = state.resources[name].group in self._behind
        restarts = self._pace.restarts
        is_restart = restarts.applies(name, state, ResourceState.ONLINE_PENDING)
        # A sample takes no optional step, so it would put off every restart until the deadline.
        if is_restart and not self._component.is_sample:
            return restarts.is_in_time[name] and (is_behind or name in self._restarting)
        return is_behind

    def _restart_timing(self, name: Folded, state: ClusterState) -> tuple[bool, bool]:
        """Return whether a resource may restart unseen after a restore, and whether it is late."""
        if self._restarts.applies(name, state, ResourceState.OFFLINE):
            is_in_time = self._restarts.is_in_time[name]
            return is_in_time and self._is_point_for_restart(name, state), not is_in_time
        return False, self._pace.is_too_late_to_restart

    def _is_point_for_restart(self, name: Folded, state: ClusterState) -> bool:
        """Return whether this is between lines, or before a poll that shows the group at work."""
        group = state.resources[name].group
        labels = {self._groups.get(group), *map(self._states.get, state.members(group))}
        is_before = self._moment is not PointInLine.AFTER_OBSERVATION
        return self._pace.is_between_lines or (is_before and not labels <= {None, OFFLINE_LABEL})

    def _seen_state(self, name: Folded, state: ClusterState) -> str | None:
        """Return the state in which this line shows a resource."""
        is_online = self._groups.get(state.resources[name].group) == ONLINE
        return self._states.get(name) or (ONLINE if is_online else None)

    def _shown_state(self, name: Folded, state: ClusterState) -> str | None:
        """Return the state in which this line, or else a later one, shows a resource."""
        group = state.resources[name].group
        shown = self._seen_state(name, state)
        # An observation may come too early for a failover. Only a pending state excuses more.
        if self._moment is PointInLine.AFTER_OBSERVATION and not any(
            state.resources[member].state in PENDING for member in state.members(group)
        ):
            shown = shown if state.resources[name].state is ResourceState.FAILED else None
        is_restart = self._restarts.applies(name, state, ResourceState.ONLINE_PENDING)
        if self._moment is PointInLine.AFTER_OBSERVATION and is_restart and shown == OFFLINE_LABEL:
            shown = None  # The restart has begun since the poll.
        later, crashing = self._unfinished.states.get(name, (None, ()))
        return shown or (None if state.owner_of(name) in crashing else later)


def _subject(event: InternalEvent) -> tuple[bool, str]:
    is_group = isinstance(event, _OwnerChange)
    return is_group, getattr(event, "group" if is_group else "resource")
