"""Which resources of a log may still be running, although the accepted run has ended them.

That run is only one of several. After `2 Stopped A N1`, it may take `4 set N1 5` for an offline
change that the next start overwrites. But the stop could as well have saved the 5, so its loss
does not test rule 2. A resource counts as ended only once the lines themselves show that.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from math import inf

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.oracle.common.calls import may_be_pending, resource_of
from clusckpt.oracle.common.steps import Step, source_of
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Observation, TraceLine


class UnseenEnds:
    """The resources that have started, and when the lines show that each has ended.

    Attributes:
        _shown: for each, the time by which a line shows it ended, or infinity.
        _logging: the resources that log `Started`, and so cannot restart unseen after a failure.
    """

    def __init__(self, cluster: Cluster, groups: Mapping[Folded, Folded]) -> None:
        """Start with every resource offline. `groups` has the present group of each resource."""
        self._groups = groups
        self._dependents = defaultdict[Folded, list[Folded]](list)
        for resource in cluster.resources:
            for provider in resource.dependencies:
                self._dependents[fold(provider)].append(fold(resource.name))
        self._shown: dict[Folded, float] = {}
        self._logging: set[Folded] = set()
        self._is_timed = False

    def may_run(self, resource: Folded, write: TraceLine) -> bool:
        """Return whether a resource may still be running at a write."""
        if not self._is_timed or resource not in self._shown:
            return False
        if write.at is None:
            return self._shown[resource] == inf
        return write.at < self._shown[resource]

    def start(self, resource: Folded) -> None:
        """Record that the accepted run has started a resource."""
        self._shown[resource] = inf

    def follow(self, step: TraceLine) -> None:
        """Take the line of a step, before its call is applied."""
        self._is_timed |= step.at is not None or (isinstance(step, Step) and step.is_timed)
        if not self._is_timed:  # Any other trace is taken to have one order.
            return
        line = source_of(step)
        name = resource_of(line.event)
        # The accepted run has such steps too, but no line of its own for them.
        is_logged_end = isinstance(line.event, events.DllOffline) and not isinstance(line, Step)
        if isinstance(line.event, events.Started):
            self._logging.add(name)
        elif isinstance(line.event, events.OnlineClusterResource):
            self.start(name)  # The accepted run may start it much later.
        elif isinstance(line.event, events.Died) or is_logged_end:
            self._end_by(name, line)
        elif type(line.event) is events.OfflineClusterResource and has_succeeded(line):
            for stopped in () if may_be_pending(line) else self._with_dependents(name):
                self._end_by(stopped, line)
        for polled in self._polled_as_ended(line.observed or Observation()):
            self._end_by(polled, line)

    def _with_dependents(self, name: Folded) -> list[Folded]:
        found = [name]
        for provider in found:  # The list grows.
            found += [own for own in self._dependents[provider] if own not in found]
        return found

    def _end_by(self, name: Folded, line: TraceLine) -> None:
        # A step can precede a write although its line is later, so times count where they exist.
        if line.at is None:
            self._shown.pop(name, None)
        elif name in self._shown:
            self._shown[name] = min(self._shown[name], line.done or line.at)

    def _polled_as_ended(self, seen: Observation) -> Iterator[Folded]:
        for name, state in seen.states.items():
            if state == "Offline" or (state == "Failed" and fold(name) in self._logging):
                yield fold(name)
        if offline := {fold(group) for group, state in seen.groups.items() if state == "Offline"}:
            yield from (name for name, group in self._groups.items() if group in offline)
