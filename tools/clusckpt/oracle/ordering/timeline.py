"""The accesses to one root on the clock of each node, and one time axis for all nodes."""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from heapq import merge
from itertools import accumulate, pairwise
from math import inf
from operator import attrgetter, itemgetter
from typing import Final, NamedTuple

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.ordering.accesses import Access, RootAccesses
from clusckpt.oracle.ordering.linearizability import Time
from clusckpt.oracle.ordering.stays import Interval, Stay
from clusckpt_model.names import Folded

ALWAYS: Final[Time] = (-inf, -inf)
NEVER: Final[Time] = (inf, inf)


class Timed(NamedTuple):
    """An access with its interval. A time is in seconds, followed by a rank that orders ties."""

    access: Access
    begin: Time
    end: Time


class Timeline:
    """The accesses of each node by their ends. A step with another clock is widened by the skew."""

    def __init__(self, root: RootAccesses) -> None:
        """The clock of a node is the one that most of its accesses have."""
        counts = Counter((access.node, access.step.clock) for access in root.accesses)
        self.root, self.clocks = root, dict(place for place, _ in reversed(counts.most_common()))
        self.of_node: dict[Folded, list[Timed]] = {node: [] for node in root.trees}
        for access in root.accesses:
            self.of_node[access.node].append(
                Timed(access, *self._interval(access.step, access.node))
            )
        self._earliest: dict[Folded, list[Time]] = {}
        for node, own in self.of_node.items():
            own.sort(key=attrgetter("end"))
            # Calls that never returned are last, and are left out so that they hide no other begin.
            finite = own[: bisect_left(own, (inf,), key=attrgetter("end"))]
            self._earliest[node] = [*accumulate((t.begin for t in reversed(finite)), min)][::-1]

    def _interval(self, step: Step, node: Folded) -> tuple[Time, Time]:
        if step.clock == self.clocks.setdefault(node, step.clock):
            return (step.begin, step.rank), (step.end, step.rank)
        return (step.begin - step.margin, -inf), (step.late, inf)

    def between(self, first: Step | None, last: Step | None, node: Folded) -> tuple[Time, Time]:
        """Return the interval from the begin of one step to the end of another."""
        begin = self._interval(first, node)[0] if first else ALWAYS
        return begin, self._interval(last, node)[1] if last else NEVER

    def overlapping(self, node: Folded, begin: Time, end: Time) -> Iterator[Access]:
        """Yield the accesses that can take effect in an interval."""
        own, earliest = self.of_node[node], self._earliest[node]
        first, stop = bisect_left(own, begin, key=attrgetter("end")), bisect_right(earliest, end)
        candidates = own[first:stop] + own[len(earliest) :]
        spend(1 + len(candidates) // 4)
        return (timed.access for timed in candidates if timed.begin <= end)

    def ended(self, node: Folded, after: Time, by: float) -> Iterator[Timed]:
        """Yield the accesses that end in an interval, the latest first."""
        own = self.of_node[node]
        first, stop = (bisect_right(own, t, key=attrgetter("end")) for t in (after, (by, inf)))
        return map(own.__getitem__, reversed(range(first, stop)))


class CommonTime:
    """Puts the nodes on one axis, in the manner of a Lamport clock.

    Nodes affect each other only through a stored copy. When a resource arrives, the clock of its
    new node is advanced past that of the old one by the skew. Every capture that can precede the
    restore then does so on this axis too, unless two resources pass each other: see `doubts`.
    """

    def __init__(self, timeline: Timeline, orders: Sequence[Sequence[Stay]], skew: float) -> None:
        """Take the stays of each resource in their order."""
        self._shifts: dict[Folded, list[tuple[Time, float]]] = defaultdict(lambda: [(ALWAYS, 0)])
        moves = [*merge(*map(pairwise, orders), key=lambda pair: pair[1].start.begin)]
        moves = [(old, new) for old, new in moves if old.node != new.node]
        for old, new in moves:
            since, shift = self._shifts[new.node][-1]
            since = max(since, timeline.between(new.start, None, new.node)[0])
            shift = max(shift, self._shifts[old.node][-1][1] + new.start.margin)
            self._shifts[new.node].append((since, shift))
        self.doubts: list[Interval] = []
        for old, new in moves if skew and len(orders) > 1 else ():
            saved = timeline.between(None, old.last, old.node)[1]
            begun = timeline.between(new.start, None, new.node)[0]
            if self._shift(old.node, saved) + skew > self._shift(new.node, begun):
                self.doubts.append((new.first.begin, max(saved[0], new.start.end)))

    def _shift(self, node: Folded, time: Time) -> float:
        shifts = self._shifts[node]
        return shifts[bisect_right(shifts, time, key=itemgetter(0)) - 1][1]

    def of(self, node: Folded, time: Time) -> Time:
        """Convert a time of a node. The third part orders what happens within one step."""
        return time[0] + self._shift(node, time), time[1], 0
