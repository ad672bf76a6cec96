"""Limit the restarts after a restore of the database, in a log whose lines have only `at`.

`clusckpt_model.logs.restarts` defines the limit. A follower decides such a log without the guards,
so this module computes the same deadlines line by line. It need not look ahead: a later poll of
Offline rules out an earlier restart anyway, and `unfinished` carries a pending state backwards.
"""

from collections import defaultdict
from math import inf

from clusckpt.oracle.common.calls import call_failed, resource_of
from clusckpt.oracle.common.steps import source_of
from clusckpt.oracle.following.factored.outline import Outline
from clusckpt.oracle.following.factored.restarts import NO_RESTARTS, Restarts
from clusckpt_model.logs.cluster import ONLINE, STARTING, STOPPING
from clusckpt_model.logs.restarts import is_local_read
from clusckpt_model.logs.times import PENDING_SECONDS
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class RestartDeadlines:
    """Follows which resources may still be waiting for their restart, and until when."""

    def __init__(self, header: Header, outline: Outline) -> None:
        """Start before the first line."""
        self._outline = outline
        self._seconds = (header.pending_timeout or PENDING_SECONDS) + (header.skew or 0)
        # A backup can return a recreated resource to its old group, so it stays a member of both.
        self._members = defaultdict[Folded, set[Folded]](set)
        for resource in header.cluster.resources:
            self._members[fold(resource.group)].add(fold(resource.name))
        self._node = Folded("")  # where the database was last restored
        self._restore_line = 0  # the number of that line
        self._is_restoring = False  # whether that call may still be in progress
        # A new deadline is infinite until a line gives the time from which it counts.
        self._deadlines = dict[Folded, float]()
        self._now = -inf  # the time of the last line that has one

    def follow(self, line: TraceLine) -> Restarts:
        """Return the restarts that may come with a line, or just after it."""
        if not (line.event.traits.is_write or call_failed(line)):
            self._follow_call(line)
        if not self._deadlines:
            return NO_RESTARTS
        shown = self._shown_states(line.observed)
        for name, label in shown.items():
            if label not in {ONLINE, STOPPING}:
                self._extend(name)
            if label in {STARTING, ONLINE}:
                self._take_providers_along(name)
        source = source_of(line)
        if source.at is not None and line.number != self._restore_line:
            self._is_restoring = self._is_restoring and is_local_read(source)
            if not self._is_restoring:
                self._set_time(source.at)
        is_in_time = {name: self._now <= limit for name, limit in self._deadlines.items()}
        for name, label in shown.items():
            if label == ONLINE:
                self._end_wait(name, *self._outline.providers.get(name, ()))
        return Restarts(self._node, is_in_time)

    def _follow_call(self, line: TraceLine) -> None:
        """Begin the wait at a restore, and end it at a call that decides whether to start."""
        name = resource_of(line.event)
        match line.event:
            case events.RestoreClusterDatabase(node=node):
                self._node = fold(node)
                self._restore_line = line.number
                self._is_restoring = True
                names = set[Folded]().union(*self._members.values())
                self._deadlines = {} if line.at is None else dict.fromkeys(names, inf)
            case events.CreateClusterResource(group=group):
                self._members[fold(group)].add(name)
            case events.OnlineClusterResource():
                self._end_wait(name, *self._outline.providers.get(name, ()))
            case events.OfflineClusterResource() | events.FailClusterResource() | events.Died():
                self._end_wait(name, *self._outline.dependents.get(name, ()))
            case events.MoveClusterGroup(group=group):
                self._end_wait(*self._members[fold(group)])
            case events.NodeCrash(node=node) if fold(node) == self._node:
                self._deadlines.clear()
            case events.QuorumChange("lost"):
                self._deadlines.clear()

    def _shown_states(self, seen: Observation | None) -> dict[Folded, str]:
        """Return the state that a poll shows for each resource, or else for its group."""
        if seen is None:
            return {}
        shown = dict[Folded, str]()
        for group, label in seen.groups.items():
            shown |= dict.fromkeys(self._members[fold(group)], label)
        return shown | {fold(name): label for name, label in seen.states.items()}

    def _extend(self, name: Folded) -> None:
        """Give more time to a resource that a poll shows as not online, and to its dependents."""
        for waiting in (name, *self._outline.dependents.get(name, ())):
            if waiting in self._deadlines:
                self._deadlines[waiting] = inf

    def _take_providers_along(self, name: Folded) -> None:
        """Give the providers of a resource that has restarted as much time as it has."""
        deadline = self._deadlines.get(name, -inf)
        for provider in self._outline.providers.get(name, ()):
            if provider in self._deadlines:
                self._deadlines[provider] = max(self._deadlines[provider], deadline)

    def _set_time(self, time: float) -> None:
        self._now = time
        for name, deadline in self._deadlines.items():
            if deadline == inf:
                self._deadlines[name] = time + self._seconds

    def _end_wait(self, *names: Folded) -> None:
        for name in names:
            self._deadlines.pop(name, None)
