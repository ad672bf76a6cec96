"""Search for a run that explains an incomplete log, best first, around a run that got stuck.

The search can insert events before any recent line, drop an earlier assumption, and reorder lines
whose order is unknown. Few changes near the rejected line come first. Any run that it finds is
valid, but finding none shows nothing.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from heapq import heappop, heappush
from itertools import count
from math import log2
from typing import Final, Generic

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.steps import Ordering, Prefix
from clusckpt.oracle.following.explicit.state_set import States
from clusckpt.oracle.following.missing.alphabet import likely_events
from clusckpt.oracle.following.missing.run import (
    Events,
    ExplainedLine,
    apply_lines,
    apply_with_inference,
    expanded,
)
from clusckpt_spec.formats.events import FailClusterResource, RegistryWrite
from clusckpt_spec.formats.trace import Header, TraceLine

MAX_BACKTRACKING_STEPS: Final = 1_500
"""The most lines and assumed events that one search applies, besides replaying the run."""

MAX_LOOKBACK: Final = 200
"""The most lines between an inserted event and the rejected line."""

_REVISED_ASSUMPTIONS: Final = 3
"""The events that could explain this many earlier lines are tried again, in other places."""

_STEPS_BEFORE_REPEATS: Final = 100
_MAX_REPEATS: Final = 32
"""Repeated failures are tried after so many steps, and only over so many lines."""

_INFERENCE_STEPS: Final = 3
"""About as many lines as `apply_with_inference` applies."""


@dataclass(frozen=True, slots=True)
class _PartialRun(Generic[States]):
    """A partial run. `pending` has the events that were assumed since its last line."""

    states: States
    prefix: Prefix
    run: tuple[ExplainedLine, ...]
    pending: Events = ()


def backtrack(
    start: States,
    header: Header,
    lines: Sequence[TraceLine],
    run: Sequence[ExplainedLine],
    rejected: int,
) -> tuple[States, list[ExplainedLine]] | None:
    """Return a run that explains all lines, with the states after it, or None if none was found.

    Args:
        start: the initial states.
        header: the header of the trace.
        lines: the lines so far.
        run: a run that explains some of them.
        rejected: the index of the line that the run cannot continue with.
    """
    return _BestFirstSearch[States](header, lines, run, rejected).result(start)


def _shows_restore(line: TraceLine) -> bool:
    return bool(line.observed and line.observed.registry) and not isinstance(
        line.event, RegistryWrite
    )


class _BestFirstSearch(Generic[States]):
    """A priority queue of moves that were not tried yet: the next line, or events to assume."""

    def __init__(
        self,
        header: Header,
        lines: Sequence[TraceLine],
        run: Sequence[ExplainedLine],
        rejected: int,
    ) -> None:
        self._header = header
        self._lines = lines
        self._run = run
        self._rejected = lines[rejected]
        self._ordering = Ordering(lines)
        self._kept = max(len(run) - MAX_LOOKBACK, 0)
        revised = [lines[step.index] for step in run[self._kept :] if step.before or step.after]
        self._events = likely_events(header, [self._rejected, *revised[-_REVISED_ASSUMPTIONS:]])
        self._queue: list[tuple[float, int, int, _PartialRun[States], int | Events]] = []
        self._counter = count()
        self._visited: set[object] = set()
        self._budget = MAX_BACKTRACKING_STEPS + len(lines) - len(run)

    def result(self, start: States) -> tuple[States, list[ExplainedLine]] | None:
        node = _PartialRun(start, self._ordering.start, ())
        anchor = None if self._kept else node
        for position, step in enumerate(self._run):
            is_recent = position >= self._kept
            if is_recent:
                self._expand(node, 0.0, tried=step.index)
            states = apply_lines(node.states, expanded(step, self._lines[step.index]))
            if states is None:
                return None
            prefix = self._ordering.next_lines(node.prefix)[step.index]
            node = _PartialRun(states, prefix, (*node.run, step) if is_recent else ())
            if is_recent and _shows_restore(self._lines[step.index]):
                anchor = node
        self._expand(node, 0.0)
        end = self._best_first(anchor)
        return (end.states, [*self._run[: self._kept], *end.run]) if end else None

    def _best_first(self, anchor: _PartialRun[States] | None) -> _PartialRun[States] | None:
        """Return the end of a whole run. `anchor` is after the last line that shows a restore."""
        repeats_at = self._budget - _STEPS_BEFORE_REPEATS
        while self._queue and self._budget > 0:
            if anchor and self._budget < repeats_at:
                if end := self._with_repeats(anchor):
                    return end
                anchor = None
            cost, _, _, node, move = heappop(self._queue)
            if isinstance(move, int):
                reached = self._after_line(node, move)
                cost += self._cost_of_line(reached, node)
            else:
                reached = self._after_events(node, move)
            if reached is None:
                continue
            if self._depth(reached) == len(self._lines):
                return reached
            self._expand(reached, cost)
        return None

    def _with_repeats(self, start: _PartialRun[States]) -> _PartialRun[States] | None:
        """Assume a failure before every remaining line, and then keep only the needed ones.

        A resource that failed several times is out of reach of the search by single insertions.
        """
        rest = self._ordering.remaining(start.prefix)
        failures = [events for events in self._events if isinstance(events[0], FailClusterResource)]
        if len(rest) <= _MAX_REPEATS:
            for events in failures:
                if best := self._through(start, rest, dict.fromkeys(rest, events)):
                    for index in rest:
                        steps = best.run[len(start.run) :]
                        fewer = {step.index: step.before for step in steps if step.index != index}
                        best = self._through(start, rest, fewer) or best
                    return best
        return None

    def _through(
        self, node: _PartialRun[States], indexes: Sequence[int], before: Mapping[int, Events]
    ) -> _PartialRun[States] | None:
        """Apply lines, each after the events that are assumed before it, if it allows them."""
        for index in indexes:
            for assumed in dict.fromkeys((before.get(index, ()), ())):
                step = ExplainedLine(index, assumed)
                if states := apply_lines(node.states, expanded(step, self._lines[index])):
                    break
            else:
                return None
            node = _PartialRun(
                states, self._ordering.next_lines(node.prefix)[index], (*node.run, step)
            )
        return node

    def _depth(self, node: _PartialRun[States]) -> int:
        return self._kept + len(node.run)

    def _cost_of_line(
        self, reached: _PartialRun[States] | None, node: _PartialRun[States]
    ) -> float:
        """Charge for inferred events, and reward a run that gets further than the stuck one."""
        if reached is None:
            return 0.0
        step = reached.run[-1]
        is_inferred = bool(step.after) or step.before != node.pending
        penalty = 0.25 if is_inferred else 0.0
        bonus = 0.5 if self._depth(node) >= len(self._run) else 0.0
        return penalty - bonus

    def _expand(self, node: _PartialRun[States], cost: float, tried: int | None = None) -> None:
        # Samples stand for the whole set. That may skip a run, which an incomplete search may do.
        samples = frozenset(sample.state for sample in node.states.samples(self._rejected))
        if (node.prefix, samples) in self._visited:
            return
        self._visited.add((node.prefix, samples))
        depth = self._depth(node)
        # An assumption costs 1, and a little more the further it is before the rejected line.
        penalty = 1 + log2(1 + max(len(self._run) - depth, 0)) / 4
        # The first of the lines that can come next is free; taking another one costs half as much.
        moves: list[tuple[float, int | Events]] = [
            (penalty / 2 if position else 0.0, index)
            for position, index in enumerate(self._ordering.next_lines(node.prefix))
            if index != tried
        ]
        moves += [(penalty, events) for events in self._events]
        spend(100 + 2 * len(moves))
        for more, move in moves:
            # Ties go to a line before any assumption, then to the longer run, then to the earlier
            # move. The search thus follows the lines to the end before it inserts again.
            rank = -depth - isinstance(move, int) * len(self._lines)
            heappush(self._queue, (cost + more, rank, next(self._counter), node, move))

    def _after_line(self, node: _PartialRun[States], index: int) -> _PartialRun[States] | None:
        line = self._lines[index]
        step = ExplainedLine(index)
        self._budget -= 1
        states = apply_lines(node.states, [line])
        if states is None:
            self._budget -= _INFERENCE_STEPS
            found = apply_with_inference(node.states, index, line, self._header.missing)
            if found is None:
                return None
            states, step = found
        step = ExplainedLine(index, node.pending + step.before, step.after)
        return _PartialRun(states, self._ordering.next_lines(node.prefix)[index], (*node.run, step))

    def _after_events(
        self, node: _PartialRun[States], events: Events
    ) -> _PartialRun[States] | None:
        self._budget -= len(events)
        states = apply_lines(node.states, [TraceLine(0, event) for event in events])
        if states is None:
            return None
        return _PartialRun(states, node.prefix, node.run, node.pending + events)
