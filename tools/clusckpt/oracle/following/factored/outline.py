"""What the lines of a trace show about resources, without running the model.

A view (see `bounds.view`) leaves most resources out. It needs a few facts about them to know what
they may do to the resources that it keeps. The outline updates those facts line by line, and where
it is in doubt, it allows more.

For example, SQL depends on Disk. After an accepted request to bring SQL online, the persistent
state of SQL is Online. That of Disk is unknown, because the request may or may not change it. A
line that shows SQL online also shows Disk online, unless Disk may have failed in the meantime.
"""

from copy import copy
from graphlib import TopologicalSorter

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.common.calls import resource_of
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.api.states import GroupState, ResourceState, group_label, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Observation, TraceLine

_ONLINE = state_label(ResourceState.ONLINE)
_FAILED = state_label(ResourceState.FAILED)
_IMPLIED_BY_GROUP = {
    group_label(GroupState.ONLINE): _ONLINE,
    group_label(GroupState.OFFLINE): state_label(ResourceState.OFFLINE),
}


def was_accepted(line: TraceLine) -> bool:
    """Return whether a request is known to have succeeded, or to be in progress."""
    accepted = Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING
    return line.returned is not None and status_number(line.returned) in accepted


class Outline:
    """Which resources may have failed, and which ones the cluster service wants online.

    Attributes:
        providers, dependents: the direct and indirect dependencies, in both directions.
        failed: the resources that may be in the failed state.
        restores_can_fail: whether a restore may have failed some resource without a trace of it.
        persistent: each resource's persistent state: True for Online, None if it is not known.
    """

    def __init__(self, cluster: Cluster, rules: Rulebook) -> None:
        """Start with every resource offline."""
        self._rules = rules
        self._is_as_declared = True
        self._groups = {fold(entry.name): fold(entry.group) for entry in cluster.resources}
        direct = {fold(entry.name): {*map(fold, entry.dependencies)} for entry in cluster.resources}
        self.providers: dict[Folded, set[Folded]] = {}
        self.dependents: dict[Folded, set[Folded]] = {name: set() for name in direct}
        for name in TopologicalSorter(direct).static_order():
            self.providers[name] = direct[name].union(
                *map(self.providers.__getitem__, direct[name])
            )
            for provider in self.providers[name]:
                self.dependents[provider].add(name)
        self.failed: set[Folded] = set()
        self._restarting: set[Folded] = set()  # may have failed since they were last seen online
        self.restores_can_fail = rules.reading.missing_copy_is_fatal
        self.persistent: dict[Folded, bool | None] = dict.fromkeys(direct, False)

    def copy(self) -> Outline:
        """Return an outline that can record lines without affecting this one."""
        other = copy(self)
        other.failed = set(self.failed)
        other.persistent = dict(self.persistent)
        other._restarting = set(self._restarting)  # noqa: SLF001 - same class
        return other

    def add_event(self, line: TraceLine) -> None:
        """Record the event of a line."""
        event = line.event
        name = resource_of(event)
        match event:
            case events.OnlineClusterResource() | events.OfflineClusterResource():
                wanted = isinstance(event, events.OnlineClusterResource)
                along = (self.providers if wanted else self.dependents).get(name, ())
                for other in (name, *along):
                    if self.persistent.get(other) != wanted:
                        self.persistent[other] = None
                if was_accepted(line):
                    self.persistent[name] = wanted
            case events.FailClusterResource():
                self.failed.add(name)
            case events.RestoreClusterDatabase():
                self.persistent = dict.fromkeys(self.persistent)
            case _:
                self._allow_for(event.traits, name)
        if line.observed:
            self.failed.update(
                fold(other) for other, label in line.observed.states.items() if label == _FAILED
            )
        self._restarting |= self.failed

    def _allow_for(self, traits: events.Traits, name: Folded) -> None:
        """Forget whatever an event with these traits may have changed."""
        if traits.can_change("access"):
            self.restores_can_fail |= not self._rules.survives_failures
        if traits.can_change("resources"):
            self.persistent[name] = None
            self._is_as_declared = False
        if traits.starts == "any":
            self.persistent = dict.fromkeys(self.persistent)
        if name and traits.origin != "service" and traits.can_change("states"):
            self.persistent[name] = None
            self.failed.add(name)

    def states_shown(self, seen: Observation) -> dict[Folded, str]:
        """Return the observed resource states, and those that follow from the observation."""
        states = {fold(name): label for name, label in seen.states.items()}
        if not self._is_as_declared:
            return states
        groups = {fold(group): _IMPLIED_BY_GROUP.get(label) for group, label in seen.groups.items()}
        if groups:
            for name, group in self._groups.items():
                if label := groups.get(group):
                    states.setdefault(name, label)
        # A provider stops after its dependents, unless it fails.
        for name in [name for name, label in states.items() if label == _ONLINE]:
            providers = self.providers.get(name, set())
            if not self.restores_can_fail and self._restarting.isdisjoint(providers):
                states = dict.fromkeys(providers, _ONLINE) | states
        return states

    def end_line(self, line: TraceLine, states: dict[Folded, str]) -> None:
        """Record which resources are known not to be failed after a line."""
        online = {name for name, label in states.items() if label == _ONLINE}
        self._restarting -= online
        self.failed -= online
        if isinstance(line.event, events.OnlineClusterResource) and was_accepted(line):
            name = fold(line.event.resource)
            if states.get(name) != _FAILED:
                self.failed.discard(name)
