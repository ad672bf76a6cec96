"""The steps of a history, and the orders that their intervals allow."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from heapq import heappop, heappush
from itertools import accumulate, chain, pairwise
from math import inf
from typing import Final

from clusckpt.oracle.common.budget import spend
from clusckpt_model.names import Folded, FoldedPath
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import UNKNOWN, TraceLine

NOT_PENDING: Final = "not pending"
"""A group state that only a step can observe: the group has finished moving and starting."""


class Step(TraceLine, frozen=True, gc=False):
    """One event of the model, with the number and the times of the line that it comes from.

    Attributes:
        begin, end: the interval in which it takes effect. Lines without a time have one too.
        margin, late: how far another clock can differ, and the end as such a clock can show it.
        rank: identifies the step, and orders equal times of one clock.
        thread: steps of one thread happen in the order of their ranks.
        source: the line that it comes from.
        variant: which of the ways to take the step this is.
        opens: the group of a call that is in progress from this step on.
        closes: whether this step ends the call that its thread opened, if it opened one.
        node: the node of the application whose log implies the step.
        overlap: for a start or a stop, what shows that something was still running which must not.
        is_refuted: whether the linearizability search has shown that no order explains it.
        group: the group that it is about, if any.
        planned: a restore or capture for the model to take here, if it can.
        planned_roots: from here on, these roots are restored and captured only as planned.
    """

    begin: float = 0
    end: float = 0
    late: float = 0
    rank: int = 0
    thread: int = 0
    source: TraceLine | None = None
    variant: int = 0
    opens: Folded | None = None
    closes: bool = False
    margin: float = 0
    node: Folded | None = None
    overlap: str = ""
    is_refuted: bool = False
    group: Folded | None = None
    planned: InternalEvent | None = None
    planned_roots: tuple[FoldedPath, ...] = ()

    @property
    def is_unknown(self) -> bool:
        """Whether its call may have had no effect."""
        return self.source is not None and self.source.returned == UNKNOWN


def is_planned(line: TraceLine) -> bool:
    """Return whether a line is a restore or capture that a plan has added."""
    return isinstance(line, Step) and line.planned is not None


class Run(tuple[TraceLine, ...]):
    """Lines or steps whose order is fixed, whatever their times say."""

    __slots__ = ()


def precedes(first: Step, second: Step) -> bool:
    """Return whether one step is before another in every order."""
    if first.thread == second.thread:
        return first.rank < second.rank
    if first.clock == second.clock:
        return (first.end, first.rank) < (second.begin, second.rank)
    return first.late < second.begin


Prefix = tuple[tuple[int, tuple[int, ...]], ...]
"""The steps that have happened: for each clock, the first so many, except those listed."""


class Ordering:
    """The partial order of some steps, which are named by their index."""

    def __init__(self, lines: Sequence[TraceLine]) -> None:
        """Take steps in a possible order. Plain lines have only the order that they are in."""
        self._steps = steps = [
            line if isinstance(line, Step) else Step(line.number, line.event, rank=index)
            for index, line in enumerate(lines)
        ]
        clocks: dict[str | None, list[int]] = defaultdict(list)
        for index in sorted(range(len(steps)), key=lambda i: (steps[i].begin, steps[i].rank)):
            clocks[steps[index].clock].append(index)
        self._chains = list(clocks.values())
        self.start: Prefix = ((0, ()),) * len(clocks)

    def next_lines(self, prefix: Prefix) -> dict[int, Prefix]:
        """Return the indexes of the steps that can come next, ascending, with the new prefixes."""
        heads = [self._heads(clock, *done) for clock, done in enumerate(prefix)]
        deadline = min((late for _, late in heads), default=inf)
        found = {}
        for clock, (places, _) in enumerate(heads):
            count, left_out = prefix[clock]
            # Each new prefix can list every other step that is ready.
            spend(len(places) * (len(places) + len(left_out)) // 8)
            for place in places:
                index = self._chains[clock][place]
                if self._steps[index].begin <= deadline:
                    waiting = [other for other in left_out if other != place]
                    done = max(count, place + 1), (*waiting, *range(count, place))
                    found[index] = (*prefix[:clock], done, *prefix[clock + 1 :])
        spend(5 + len(prefix) + len(prefix) * len(found) // 50)
        return dict(sorted(found.items()))

    def _heads(self, clock: int, count: int, left_out: Sequence[int]) -> tuple[list[int], float]:
        """Return the steps that nothing on their own clock precedes, and the clock's first end."""
        indexes = self._chains[clock]
        first_end: tuple[float, float] = inf, inf
        late, heads = inf, dict[int, int]()
        for place in chain(left_out, range(count, len(indexes))):
            step = self._steps[indexes[place]]
            if (step.begin, step.rank) > first_end:
                break
            first_end, late = min(first_end, (step.end, step.rank)), min(late, step.late)
            heads.setdefault(step.thread, place)
        return list(heads.values()), late

    def remaining(self, prefix: Prefix) -> list[int]:
        """Return the steps after a prefix, in the order in which they were given."""
        return sorted(
            indexes[place]
            for indexes, (count, left_out) in zip(self._chains, prefix, strict=True)
            for place in chain(left_out, range(count, len(indexes)))
        )


class _Gate:
    """Lets a step pass once every step that ends before it begins has been placed."""

    def __init__(
        self, intervals: Iterable[tuple[tuple[float, int], tuple[float, int], int]]
    ) -> None:
        self._begins = sorted(intervals, reverse=True)
        self._ends = sorted(((end, index) for _, end, index in self._begins), reverse=True)

    def passing(self, is_placed: Sequence[bool]) -> Iterator[int]:
        begins, ends = self._begins, self._ends
        while ends and is_placed[ends[-1][1]]:
            ends.pop()
        while begins and begins[-1][0] <= ends[-1][0]:
            yield begins.pop()[2]


def _graph(
    steps: Sequence[Step], chains: Iterable[Sequence[int]]
) -> tuple[dict[int, list[int]], list[int], list[int]]:
    """Return, by index, the successors of each step, its priority and its predecessor count."""
    places = {step.rank: index for index, step in enumerate(steps)}
    # A step that has to move forward goes just before the step that it has to precede.
    priority, unmet = [*range(len(steps))], [0] * len(steps)
    successors: dict[int, list[int]] = defaultdict(list)
    for ranks in chains:
        for later, earlier in pairwise(map(places.__getitem__, reversed(ranks))):
            if earlier != later:
                successors[earlier].append(later)
                priority[earlier] = min(priority[earlier], priority[later])
                unmet[later] += 1
    return successors, priority, unmet


def arranged(steps: Sequence[Step], chains: Iterable[Sequence[int]], eager: int = 0) -> list[Step]:
    """Return a possible order that contains some sequences of ranks, and is near the given order.

    This is a topological sort. Where the sequences contradict the times, the times win. The last
    `eager` steps are placed as early as the sequences allow.
    """
    successors, priority, unmet = _graph(steps, chains)
    asap = len(steps) - eager
    # The times hold a step back at two gates, and behind the previous step of its thread.
    clocks, held, next_in_thread = defaultdict(list), [2] * len(steps), {}
    for index, step in enumerate(steps):
        clocks[step.clock].append(((step.begin, step.rank), (step.end, step.rank), index))
    for first, second in pairwise(sorted((s.thread, s.rank, n) for n, s in enumerate(steps))):
        if first[0] == second[0]:
            next_in_thread[first[2]] = [second[2]]
            held[second[2]] += 1
    gates = {clock: _Gate(intervals) for clock, intervals in clocks.items()}
    shared = _Gate(((step.begin, 0), (step.late, 0), index) for index, step in enumerate(steps))
    is_placed, ready, order = [False] * len(steps), list[tuple[bool, int, int]](), list[Step]()
    freed = [index for gate in (shared, *gates.values()) for index in gate.passing(is_placed)]
    for _ in steps:
        for index in freed:
            held[index] -= 1
            if not held[index]:
                heappush(ready, (unmet[index] > 0, priority[index], index))
        while is_placed[index := heappop(ready)[2]]:
            pass
        is_placed[index] = True
        order.append(steps[index])
        freed = [*shared.passing(is_placed), *gates[steps[index].clock].passing(is_placed)]
        freed += next_in_thread.get(index, ())
        for later in successors.get(index, ()):
            unmet[later] -= 1
            if not (unmet[later] or held[later]):
                heappush(ready, (False, -1 if later >= asap else priority[later], later))
    return order


def windows(steps: Sequence[Step]) -> Iterator[tuple[Step, ...]]:
    """Split a possible order wherever every step before precedes every step after."""
    if not steps:
        return
    # On each side of a cut, only the extreme steps of two clocks need to be compared.
    ends = accumulate(([step] for step in steps), _latest_ends)
    begins = [*accumulate(([step] for step in reversed(steps)), _earliest_begins)]
    start = 0
    for stop, (before, after) in enumerate(zip(ends, [*begins[-2::-1], []], strict=True), 1):
        if all(precedes(first, second) for first in before for second in after):
            yield tuple(steps[start:stop])
            start = stop


def _latest_ends(known: list[Step], new: list[Step]) -> list[Step]:
    return _two_clocks(sorted(known + new, key=lambda step: (-step.end, -step.rank)))


def _earliest_begins(known: list[Step], new: list[Step]) -> list[Step]:
    return _two_clocks(sorted(known + new, key=lambda step: (step.begin, step.rank)))


def _two_clocks(steps: list[Step]) -> list[Step]:
    return [steps[0], *[step for step in steps if step.clock != steps[0].clock][:1]]


def reordered_stretches(numbers: Sequence[int]) -> Iterator[tuple[int, ...]]:
    """Yield each shortest stretch of line numbers that departs from file order.

    >>> list(reordered_stretches([2, 5, 3, 4, 6, 8, 7]))
    [(5, 3, 4), (8, 7)]
    """
    distinct, start = list(dict.fromkeys(numbers)), 0
    pairs = zip(accumulate(distinct, max), sorted(distinct), strict=True)
    for end, (highest, in_file) in enumerate(pairs, 1):
        if highest == in_file:
            if end - start > 1:
                yield tuple(distinct[start:end])
            start = end
