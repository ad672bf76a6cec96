"""What a line and the later ones show about the timing of the work that is in progress."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Final

from clusckpt.oracle.common.partial_order import ONLINE
from clusckpt.oracle.following.explicit.logged_failures import are_logged, failed_restores
from clusckpt.oracle.following.factored.component import (
    Component,
    Product,
)
from clusckpt.oracle.following.factored.restarts import NO_RESTARTS, Restarts
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats.trace import LoggedEvent, Observation

OFFLINE_LABEL: Final = state_label(ResourceState.OFFLINE)
_STOPPING: Final = state_label(ResourceState.OFFLINE_PENDING)


class PointInLine(Enum):
    """When, within one line, the Cluster service takes steps."""

    BEFORE_EVENT = auto()
    BEFORE_OBSERVATION = auto()
    AFTER_OBSERVATION = auto()


@dataclass(frozen=True, slots=True)
class Unfinished:
    """What later lines show to be unfinished at some point of a trace.

    A resource stays in its state of `states`, unless it is on one of the nodes given with that
    state: those crash first, so the later line is about another start. Any part of a group in
    `groups` may be behind, including every step of a move, and so may the failover of a group in
    `failovers`. A moving group in `moves` may still be on its old node. If a node is given, a later
    line shows the group there, which counts only if that is the old node. A group in `busy`
    has a call in progress, during which it may also fail over and restart.
    """

    states: Mapping[Folded, tuple[str, frozenset[Folded]]] = field(default_factory=dict)
    groups: frozenset[Folded] = frozenset()
    failovers: frozenset[Folded] = frozenset()
    moves: Mapping[Folded, Folded | None] = field(default_factory=dict)
    busy: frozenset[Folded] = frozenset()

    def delays_move(self, group: Folded, owner: Folded) -> bool:
        """Return whether a group may take any time to leave a node."""
        return group in self.groups or (group in self.moves and self.moves[group] in {None, owner})


@dataclass(slots=True)
class LineTiming:
    """What the trace shows of the cluster's progress at a line. The follower updates it.

    Attributes:
        before, after: what is unfinished before and after the line.
        is_quick: whether large shared cells are sampled, which is enough to show most passes.
        logged: the events that this line logs, each of which excuses one failed restore. With None,
            any restore may fail. The cell of a logged failure is coupled, so no other cell has one.
        kept_offline_before, kept_offline: before and after the line, the resources that a request
            took offline, although the model may start them again for a dependent's persistent
            state. The value is false if a failover may have done so.
        restores_database: whether this line restores the database. That takes every resource
            offline, and each may restart within the line or be kept offline.
        is_too_late_to_restart: whether the pending time has passed since then, in a timed log.
        restarts_before, restarts: before and after the line, the limits in a log with only `at`.
        is_between_lines: whether the line has not begun. Such a restart can then come unseen.
        slow, is_spontaneous: to find out why a trace is not ordinary, these resources may take
            any time, and there may be restarts and moves that nothing shows.
        slow_movers: the groups for which `admits_slow_move` has been true.
    """

    before: Unfinished = Unfinished()
    after: Unfinished = Unfinished()
    is_quick: bool = False
    logged: Sequence[LoggedEvent] | None = None
    kept_offline_before: Mapping[Folded, bool] = field(default_factory=dict)
    kept_offline: Mapping[Folded, bool] = field(default_factory=dict)
    slow: frozenset[Folded] = frozenset()
    is_spontaneous: bool = False
    slow_movers: frozenset[Folded] = frozenset()
    restores_database: bool = False
    is_too_late_to_restart: bool = False
    restarts_before: Restarts = NO_RESTARTS
    restarts: Restarts = NO_RESTARTS
    is_between_lines: bool = False

    def excuses(self, product: Product) -> bool:
        """Return whether this line logs every restore that has failed in it."""
        failures = failed_restores(product.control.logged)
        return not failures or self.logged is None or are_logged(failures, self.logged)

    def excused(self, component: Component) -> Component:
        """Drop the states in which a restore has failed without being logged."""
        return component.with_products([*filter(self.excuses, component.products)])

    def admits_slow_move(self, component: Component, group: Folded, seen: Observation) -> bool:
        """Decide whether a move that returned 997 is followed step by step, and record that.

        It is if this line or a later one may need it. Otherwise the group moves in one step.
        """
        states = (product.control.state for product in component.products)
        if not any(self._shows_slow_move(s, group, seen) for s in states):
            return False
        self.slow_movers |= {group}
        return True

    def _shows_slow_move(self, state: ClusterState, group: Folded, seen: Observation) -> bool:
        if group not in state.groups:
            return False
        owner = state.groups[group].owner
        members = state.members(group)
        shown = {name: label for name, (label, _) in self.after.states.items()}
        now = {fold(name): label for name, label in seen.states.items()}
        running = [name for name in members if state.resources[name].state is ResourceState.ONLINE]
        return (
            self.after.delays_move(group, owner)
            or not self.slow.isdisjoint(members)
            or any(now.get(name) == _STOPPING for name in running)
            or any(now.get(name, shown.get(name)) == OFFLINE_LABEL for name in running)
            or any((fold(name), fold(node)) == (group, owner) for name, node in seen.owners.items())
            or any(fold(name) == group and label != ONLINE for name, label in seen.groups.items())
        )
