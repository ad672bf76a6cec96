"""Which resources of a timed log may still be running, although the accepted run has ended them.

That run is only one of several. After `2 Stopped A N1`, it may take `4 set N1 5` for an offline
change that the next start overwrites. But the stop could as well have saved the 5, so its loss
does not test rule 2. A resource counts as ended only once the lines themselves show that.
"""

from collections.abc import Iterator, Mapping
from math import inf

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.oracle.common.calls import may_be_pending, resource_of
from clusckpt.oracle.common.steps import Step, source_of
from clusckpt_model.logs.times import STOP_SECONDS
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine


class UnseenEnds:
    """The resources that have started, and whose end no line has shown.

    Attributes:
        _until: for each, the time by which its stop is usually over, or infinity without a stop.
        _logging: the resources that log `Started`, and so cannot restart unseen after a failure.
    """

    def __init__(self, groups: Mapping[Folded, Folded], pending_timeout: float | None) -> None:
        """Start with every resource offline. `groups` has the group of each resource."""
        self._groups = groups
        self._stop_seconds = min(STOP_SECONDS, pending_timeout or inf)
        self._until: dict[Folded, float] = {}
        self._logging: set[Folded] = set()
        self._is_timed = False

    def may_run(self, resource: Folded, write: TraceLine) -> bool:
        """Return whether a resource may still be running at a write."""
        if not self._is_timed or resource not in self._until:
            return False
        return write.at is None or write.at <= self._until[resource]

    def start(self, resource: Folded) -> None:
        """Record that the accepted run has started a resource."""
        self._until[resource] = inf

    def follow(self, step: TraceLine) -> None:
        """Take the line of a step, before its call is applied."""
        self._is_timed |= isinstance(step, Step) and step.is_timed
        if not self._is_timed:  # The calls of any other trace finish, and have one order.
            return
        line = source_of(step)
        name = resource_of(line.event)
        if isinstance(line.event, events.Started):
            self._logging.add(name)
        elif name in self._until and has_succeeded(line):
            self._note_call(name, line)
        for polled in self._polled_as_ended(line.observed or Observation()):
            self._end_by(polled, line)

    def _note_call(self, name: Folded, line: TraceLine) -> None:
        is_stop = isinstance(line.event, events.OfflineClusterResource)  # or `Stopped`
        is_under_way = may_be_pending(line) or isinstance(line.event, events.Stopped)
        if isinstance(line.event, events.Died) or (is_stop and not is_under_way):
            self._end_by(name, line)
        elif is_stop and line.at is not None:
            usual_end = (line.done or line.at) + self._stop_seconds
            self._until[name] = min(self._until[name], usual_end)

    def _end_by(self, name: Folded, line: TraceLine) -> None:
        # A step can precede a write although its line is later, so times count where they exist.
        if line.at is None:
            self._until.pop(name, None)
        elif name in self._until:
            self._until[name] = min(self._until[name], line.done or line.at)

    def _polled_as_ended(self, seen: Observation) -> Iterator[Folded]:
        for name, state in seen.states.items():
            if state == "Offline" or (state == "Failed" and fold(name) in self._logging):
                yield fold(name)
        if offline := {fold(group) for group, state in seen.groups.items() if state == "Offline"}:
            yield from (name for name, group in self._groups.items() if group in offline)
