"""Check trace lines whose order is unknown because of clock skew.

Logs of several nodes are merged by clocks that disagree. Lines from one clock are in order. The
order of two lines from different clocks is known only if they are further apart than the skew. A
line without a timestamp keeps its position in the file.

A window is a run of lines whose order is not fully known. Only the resulting states matter, so the
search enumerates how many lines of each clock may have happened, not their permutations.
"""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass
from heapq import heappop, heappush
from itertools import accumulate, groupby, pairwise
from typing import Final, Generic

from clusckpt.oracle.budget import spend
from clusckpt.oracle.candidates import MAX_CANDIDATES, NoLikelyState
from clusckpt.oracle.state_set import States
from clusckpt_spec.formats.trace import TraceLine

MAX_ORDER_STEPS: Final = 10_000
"""The most lines that are applied in the search of all orders of one window."""

SAMPLE_PREFIXES: Final = 8
"""Beyond a limit, the search continues with this many prefixes, those nearest to file order."""

_ROUNDING: Final = 1e-6
"""A margin in seconds, so that two times exactly `skew` apart stay unordered as floats."""

Window = tuple[TraceLine, ...]

Prefix = tuple[int, ...]
"""The lines that have happened, as the number of lines of each clock."""

_ClockTime = tuple[tuple[int, float], int]
"""A time, as a section of the file and the seconds, and the number of its clock."""


def _is_timed(line: TraceLine) -> bool:
    return line.at is not None and line.clock is not None


class Ordering:
    """The partial order that clocks and timestamps impose on some lines.

    Each line has an interval, and precedes the lines of other clocks whose intervals begin after
    its own ends. If a clock steps back, the intervals around the step are widened, so that the
    timestamps cannot contradict the order of that clock's lines.
    """

    def __init__(self, lines: Sequence[TraceLine], skew: float | None) -> None:
        """Order lines that are given with those of each clock in file order."""
        clocks: dict[str | None, list[int]] = defaultdict(list)
        times: list[tuple[int, float]] = []
        section = 0
        for index, line in enumerate(lines):
            is_fixed = skew is None or not _is_timed(line)
            # A line without a time has a section of its own, so no line can pass it.
            times.append((section + is_fixed, line.at or 0.0))
            section += 2 * is_fixed
            clocks[None if is_fixed else line.clock].append(index)
        self._chains = list(clocks.values())
        self._begin: dict[int, tuple[int, float]] = {}
        self._end: dict[int, tuple[int, float]] = {}
        margin = (skew or 0.0) + _ROUNDING
        for chain in self._chains:
            own = [times[index] for index in chain]
            self._begin.update(zip(reversed(chain), accumulate(reversed(own), min), strict=True))
            ends = ((part, at + margin) for part, at in accumulate(own, max))
            self._end.update(zip(chain, ends, strict=True))
        self.start: Prefix = (0,) * len(self._chains)

    def _heads(self, prefix: Prefix) -> list[tuple[int, int]]:
        """Return the index of each clock's next line, with the number of that clock."""
        return sorted(
            (chain[done], clock)
            for clock, (chain, done) in enumerate(zip(self._chains, prefix, strict=True))
            if done < len(chain)
        )

    def next_lines(self, prefix: Prefix) -> dict[int, Prefix]:
        """Return the indexes of the lines that can come next, ascending, with the new prefixes."""
        heads = self._heads(prefix)
        deadline = min((self._end[index] for index, _ in heads), default=(0, 0.0))
        ready = [(index, clock) for index, clock in heads if self._begin[index] <= deadline]
        spend(5 + len(prefix) + len(prefix) * len(ready) // 50)
        return {
            index: (*prefix[:clock], prefix[clock] + 1, *prefix[clock + 1 :])
            for index, clock in ready
        }

    def remaining(self, prefix: Prefix) -> Iterator[int]:
        """Yield the lines after a prefix in the possible order that is nearest to file order."""
        chains = [chain[done:] for chain, done in zip(self._chains, prefix, strict=True)]
        following = dict(pair for chain in chains for pair in pairwise(chain))
        # The earliest end among the lines that are left only grows, so a ready line stays ready.
        ends = sorted(((self._end[i], i) for chain in chains for i in chain), reverse=True)
        waiting = sorted((self._begin[chain[0]], chain[0]) for chain in chains if chain)
        ready: list[int] = []
        done: set[int] = set()
        while ends:
            while waiting and waiting[0][0] <= ends[-1][0]:
                heappush(ready, heappop(waiting)[1])
            done.add(index := heappop(ready))
            yield index
            if index in following:
                heappush(waiting, (self._begin[following[index]], following[index]))
            while ends and ends[-1][1] in done:
                ends.pop()

    def windows(self) -> Iterator[list[int]]:
        """Split the nearest order wherever every line before precedes every line after."""
        order = list(self.remaining(self.start))
        clocks = {index: clock for clock, chain in enumerate(self._chains) for index in chain}
        ends = _best_two([(self._end[i], clocks[i]) for i in order], largest=True)
        begins = _best_two([(self._begin[i], clocks[i]) for i in reversed(order)], largest=False)
        start = 0
        for stop, (before, after) in enumerate(zip(ends, [*begins[-2::-1], []], strict=False), 1):
            if all(end < begin for end, one in before for begin, other in after if one != other):
                yield order[start:stop]
                start = stop


def _best_two(times: Iterable[_ClockTime], *, largest: bool) -> list[list[_ClockTime]]:
    """Return the two extreme times of different clocks after each time.

    Only different clocks are compared, and one of the two differs from any given clock.
    """
    best: list[list[_ClockTime]] = [[]]
    for time in times:
        first, *others = sorted([*best[-1], time], reverse=largest)
        best.append([first, *[other for other in others if other[1] != first[1]][:1]])
    return best[1:]


def skew_windows(lines: Iterable[TraceLine], skew: float | None) -> Iterator[Window]:
    """Split lines into windows, so that the order between windows is known.

    The lines of a window are in a possible order. Any later line with a timestamp may belong before
    them, so the trace is read ahead to the next line without one.

    Args:
        lines: the lines, in file order.
        skew: how far two clocks may disagree, in seconds; None if the file is in order.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> moments = [(0.0, "N1"), (9.0, "N1"), (9.5, "N1"), (10.0, "N2"), (20.0, "N2")]
    >>> lines = [TraceLine(n, NodeCrash("N1"), None, None, *m) for n, m in enumerate(moments, 2)]
    >>> [[line.number for line in window] for window in skew_windows(lines, 2.0)]
    [[2], [3, 4, 5], [6]]
    """
    if skew is None:
        yield from zip(lines, strict=True)
        return
    for is_timed, section in groupby(lines, _is_timed):
        if not is_timed:
            yield from zip(section, strict=True)
            continue
        timed = list(section)
        for window in Ordering(timed, skew).windows():
            yield tuple(timed[index] for index in window)


def reordered_runs(numbers: Sequence[int]) -> Iterator[tuple[int, ...]]:
    """Yield each shortest run of line numbers that departs from file order.

    >>> list(reordered_runs([2, 5, 3, 4, 6, 8, 7]))
    [(5, 3, 4), (8, 7)]
    """
    distinct, start = list(dict.fromkeys(numbers)), 0
    pairs = zip(accumulate(distinct, max), sorted(distinct), strict=True)
    for end, (highest, in_file) in enumerate(pairs, 1):
        if highest == in_file:
            if end - start > 1:
                yield tuple(distinct[start:end])
            start = end


@dataclass(frozen=True, slots=True)
class OrderSearch(Generic[States]):
    """The result of applying a window in every order.

    `states` are those after the longest accepted prefix, and `rest` has the lines after it. If all
    lines were accepted, `order` has them in one accepted order, unless a limit prevented finding
    one. `is_complete` is false if some orders were not tried.
    """

    states: States
    rest: Window
    order: Window
    is_complete: bool


def apply_in_every_order(
    states: States, window: Window, skew: float | None, *, first_only: bool = False
) -> OrderSearch[States]:
    """Apply a window's lines in every possible order, or only in the first that is accepted.

    Raises:
        TooManyCandidates: if the number of possible states exceeds the limit.
        TooManyOrders: if bringing a resource online has too many possible outcomes.
        NoLikelyState: if no order matches, but some were tried on only a sample of the states.
    """
    ordering = Ordering(window, skew)
    layer = {ordering.start: states}
    sources: dict[Prefix, list[Prefix]] = defaultdict(list)
    distance = {ordering.start: 0}
    steps, is_complete, inconclusive = 0, True, None
    for _ in window:
        reached: dict[Prefix, States] = {}
        for prefix, before in layer.items():
            for index, longer in ordering.next_lines(prefix).items():
                steps += 1
                try:
                    after, violation = before.after(window[index])
                except NoLikelyState as reason:
                    inconclusive = reason
                    continue
                if violation is None:
                    reached[longer] = reached[longer].union(after) if longer in reached else after
                    sources[longer].append(prefix)
                    distance[longer] = distance[prefix] + index
        if not reached:
            if inconclusive is not None:
                raise inconclusive
            break
        kept = sorted(reached, key=distance.__getitem__)
        breadth = sum(found.breadth for found in reached.values())
        if first_only or steps > MAX_ORDER_STEPS or breadth > MAX_CANDIDATES:
            del kept[1 if first_only else SAMPLE_PREFIXES :]
        is_complete &= len(kept) == len(reached)
        layer = {prefix: reached[prefix] for prefix in kept}
    prefix, after = next(iter(layer.items()))
    rest = tuple(window[index] for index in ordering.remaining(prefix))
    order = () if rest else _accepted_order(states, window, ordering, _ancestors(prefix, sources))
    return OrderSearch(after, rest, order, is_complete)


def _ancestors(end: Prefix, sources: dict[Prefix, list[Prefix]]) -> set[Prefix]:
    found, stack = set(), [end]
    while stack:
        if (prefix := stack.pop()) not in found:
            found.add(prefix)
            stack += sources[prefix]
    return found


def _accepted_order(
    states: States, window: Window, ordering: Ordering, useful: Container[Prefix]
) -> Window:
    """Return one accepted order, found depth first: a union of states does not record one."""
    order: list[TraceLine] = []
    stack = [(states, iter(ordering.next_lines(ordering.start).items()))]
    budget = len(window) + MAX_ORDER_STEPS
    while stack and budget and len(order) < len(window):
        before, choices = stack[-1]
        choice = next((choice for choice in choices if choice[1] in useful), None)
        if choice is None:
            stack.pop()
            del order[-1:]
            continue
        budget -= 1
        try:
            after, violation = before.after(window[choice[0]])
        except NoLikelyState:
            continue
        if violation is None:
            order.append(window[choice[0]])
            stack.append((after, iter(ordering.next_lines(choice[1]).items())))
    return tuple(order) if len(order) == len(window) else ()
