"""Look up the lines of a history that need not be where the accepted run has put them.

That run is only one order. If a write of `a = 2` overlaps a read of `a = 2`, the run may explain
the read by a restore, although the write explains it too.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, partial
from itertools import accumulate
from operator import attrgetter

from clusckpt.files.traces.trace_line import is_refused_write
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.preparation.capture_delay import is_query
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.names import Folded
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine

Write = events.RegistryWrite | events.CryptGenKey


class _Timeline:
    """Some moments of one clock, sorted so that a search can stop early."""

    def __init__(self) -> None:
        self.moments: list[Moment] = []

    @cached_property
    def _by_begin(self) -> list[Moment]:
        return sorted(self.moments, key=attrgetter("first"))

    @cached_property
    def _last_to_end(self) -> list[Moment]:
        """For each position in `_by_begin`, the moment up to there that ends last."""
        return [*accumulate(self._by_begin, partial(max, key=attrgetter("last")))]

    def during(self, moment: Moment) -> Iterator[Moment]:
        end = bisect_left(self._by_begin, 1, key=partial(precedes, moment))
        for index in reversed(range(end)):
            if precedes(self._last_to_end[index], moment):
                return
            other = self._by_begin[index]
            if other.line is not moment.line and not precedes(other, moment):
                yield other


class Overlaps:
    """The writes of a run, and its calls to the cluster, by node and clock."""

    def __init__(self, run: Iterable[TraceLine] = ()) -> None:
        """Index the steps of a history. Other traces have one order, and may be streamed."""
        self._writes = defaultdict[tuple[Folded, Folded], _Timeline](_Timeline)
        self._calls = defaultdict[tuple[Folded | None, Folded], _Timeline](_Timeline)
        if not isinstance(run, Sequence):
            return
        for step in run:
            if not isinstance(step, Step):
                continue
            moment = step.moment
            if isinstance(moment.line.event, Write):
                self._writes[moment.node, moment.clock].moments.append(moment)
            elif _is_call_to_cluster(step.event):
                self._calls[step.node, moment.clock].moments.append(moment)

    def writes(self, line: TraceLine, node: Folded | None) -> Iterator[events.AnyEvent]:
        """Yield the writes on a node, or on any node, that may come before or after a line."""
        for (writer, _), timeline in self._writes.items():
            if isinstance(line, Step) and node in {None, writer}:
                others = (moment.line for moment in timeline.during(line.moment))
                yield from (other.event for other in others if not is_refused_write(other))

    def calls(self, write: TraceLine) -> Iterator[events.AnyEvent]:
        """Yield the starts, stops, backups and the like that may come before or after a write."""
        for (node, _), timeline in self._calls.items():
            if isinstance(write, Step) and node in {None, write.moment.node}:
                yield from (moment.line.event for moment in timeline.during(write.moment))


def _is_call_to_cluster(event: events.AnyEvent) -> bool:
    is_passive = isinstance(event, events.Observe | events.NodeJoin) or is_query(event)
    return not is_passive and event.traits.origin != "application"
