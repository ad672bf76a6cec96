"""State the history of one root as a linearizability problem, and solve it.

Each run becomes a restore, its node's accesses, and a capture. The first copies the stored tree to
the node, and the last copies the node's tree back, at any moment that `runs` allows. If the next
run begins with an observation, the capture must find those values, so it acts as a read.

The runs are laid end to end: a time is the position of the node's latest run, followed by the
node's own clock. Clock skew then matters only for the order of the runs.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from itertools import pairwise
from typing import Final, NamedTuple

from clusckpt.oracle.budget import is_out_of_work, spend
from clusckpt.oracle.histories.accesses import RootAccesses
from clusckpt.oracle.histories.linearizability import (
    Action,
    Operation,
    Result,
    Values,
    linearize,
)
from clusckpt.oracle.histories.projection import projected, wrong_slots
from clusckpt.oracle.histories.runs import Runs
from clusckpt.oracle.histories.sections import Section, Sections
from clusckpt.oracle.histories.steps import Step, precedes

_RESTORED: Final = -1
"""A slot in which a restore identifies its run, so that the capture cannot come before it."""


class Solution(NamedTuple):
    """What the search found for one root.

    Attributes:
        placed: the ranks of the steps whose results the search has explained.
        chains: sequences of ranks that the order of the whole history should contain.
        skipped: the steps with an unknown outcome that had no effect.
        refuted: a step that no order explains, with only the observed values that show this.
    """

    root: RootAccesses
    placed: set[int]
    chains: list[list[int]]
    skipped: set[int]
    refuted: Step | None


class RootHistory:
    """The runs and accesses of one root."""

    def __init__(self, root: RootAccesses, runs: Runs | None) -> None:
        """`runs` is None for the keys that no checkpoint covers."""
        sections = Sections(root, runs)
        self._root, self._runs, self._of_node = root, runs, sections.of_node
        self._before, self._sections = sections.before, sections.of_runs

    def _operations(self, order: Sequence[Section]) -> Iterator[Operation]:
        """Yield the operations of some runs. The label of a copy is the position of its run."""
        positions = {section: position for position, section in enumerate(order)}
        positions[self._before] = -1
        for section, position in positions.items():
            spend(len(section.accesses))
            for access, begin, end, last in section.accesses:
                if access.action.needs or access.action.effects:
                    times = (position, *begin), (positions[last], *end)
                    yield Operation(*times, access.action, access.step.rank)
        for position, section in enumerate(order):
            yield from self._copies(position, section, order[position + 1 : position + 2])

    def _copies(
        self, position: int, section: Section, following: Sequence[Section]
    ) -> Iterator[Operation]:
        if section.run is None:
            return
        tree, stored = self._root.trees[section.run.node], len(self._root.trees)
        mark = {_RESTORED: position + 1}
        restore = Action(stored, tree, self._seen(section), mark, is_urgent=True)
        begin, end = section.restore
        yield Operation((position, *begin), (position, *end), restore, position)
        for successor in following:
            capture = Action(tree, stored, {**mark, **self._seen(successor)}, {})
            begin, end = section.capture
            yield Operation((position, *begin), (position, *end, 1), capture, position)

    def _seen(self, section: Section) -> Values:
        return self._root.with_implied(section.guard.action.needs) if section.guard else {}

    def _can_follow(self, section: Section, successor: Section) -> bool:
        """Test two runs by themselves, on the slots that the first one observes at its start."""
        if not section.has_clean_start or any(last is not section for *_, last in section.accesses):
            return True
        operations = [Operation((0, *b), (0, *e), a.action, 0) for a, b, e, _ in section.accesses]
        operations += self._copies(0, section, [successor])
        seen = self._seen(section)
        trees = [seen] * (len(self._root.trees) + 1)
        return linearize(projected(operations, {*seen, _RESTORED}), trees).slots is None

    def _orders(self, failed: list[int]) -> Iterator[list[Section]]:
        """Yield the orders of the runs that the clocks and each pair of runs allow.

        The caller appends to `failed` how many runs of an order were enough to rule it out. If
        there is no such order, the result is the one that gets furthest.
        """
        # Depth first, taking the next run of some node. A point from which no complete order was
        # reached is dead, whatever led to it.
        queues = [own[1:] for own in self._of_node.values()]
        can_follow, counts = cache(self._can_follow), [0] * len(queues)
        order: list[tuple[int, Section]] = []
        longest: list[Section] = []
        dead: set[object] = set()

        def options() -> list[tuple[int, Section]]:
            heads = [(n, q[counts[n]]) for n, q in enumerate(queues) if counts[n] < len(q)]
            ready = [h for h in heads if not any(_must_follow(h[1], other) for _, other in heads)]
            return sorted(ready, key=lambda head: head[1].restore, reverse=True)

        stack = [(options(), 0)]
        while stack and not is_out_of_work():
            untried, failures = stack[-1]
            if len(order) == len(self._sections):
                yield [section for _, section in order]
            if untried and not (len(failed) > failures and len(order) >= failed[-1]):
                number, section = untried.pop()
                is_dead = (*counts, number) in dead
                if not is_dead and (not order or can_follow(order[-1][1], section)):
                    order.append((number, section))
                    counts[number] += 1
                    stack.append((options(), len(failed)))
                continue
            if len(order) > len(longest):
                longest = [section for _, section in order]
            stack.pop()
            if order:
                number, _ = order.pop()
                counts[number] -= 1
                if len(failed) == failures:
                    dead.add((*counts, number))
        if not failed:
            yield [*dict.fromkeys([*longest, *self._sections])]

    def solve(self) -> Solution:
        """Search for an order of the accesses and of the runs.

        Most readings give the runs the same intervals, so they share one search.
        """
        runs, known = self._runs, self._root.solutions
        key = (
            self._before.is_certain,
            sum(len(section.accesses) for section in (self._before, *self._sections)),
            runs and (runs.semantics.rules.delays_captures, *map(runs.is_saved, runs.runs)),
            *((section.restore, section.capture, section.is_certain) for section in self._sections),
        )
        solution: Solution = known.get(key) or self._solved()
        if not is_out_of_work():
            known[key] = solution
        return solution

    def _solved(self) -> Solution:
        root, runs, failed = self._root, self._runs, list[int]()
        trees = [*map(root.initial, root.trees), root.initial(runs.owner) if runs else {}]
        is_open = bool(runs and runs.is_logged) and not all(
            _must_follow(later, earlier) for earlier, later in pairwise(self._sections)
        )
        best = None
        for order in self._orders(failed) if is_open else [self._sections]:
            operations = [*self._operations(order)]
            result = linearize(operations, trees)
            if not best or not result.stuck or len(result.order) > len(best[2].order):
                best = order, operations, result
            if not result.stuck:
                break
            failed.append(int(result.stuck.end[0]) + 2)
        order, operations, result = best or (self._sections, [], Result([]))
        stuck, refuted = self._stuck_step(order, result), None
        if stuck and result.since and not is_out_of_work():
            first = 0 if is_open else max(int(result.since.end[0]), 0)
            used = [self._before, *order][first:]
            used = [s for s in used if not (s.run and precedes(stuck, s.run.start))]
            if all(section.is_certain for section in used):
                slots = self._refuting_slots(order, operations, trees, result)
                refuted = None if slots is None else root.narrowed(stuck, slots)
        effects = {op.label: has_effect for op, has_effect in result.order if not op.action.is_copy}
        optional = (access.step.rank for access in root.accesses if access.action.is_optional)
        skipped = {rank for rank in optional if not effects.get(rank)}
        guards = (order[op.label].guard for op, _ in result.order if op.action.is_urgent)
        placed = {*effects, *(guard.step.rank for guard in guards if guard)}
        return Solution(
            root, placed, self._chains(order, operations, result, stuck), skipped, refuted
        )

    def _refuting_slots(
        self,
        order: Sequence[Section],
        operations: Sequence[Operation],
        trees: Sequence[Values],
        result: Result,
    ) -> list[int] | None:
        """Return the slots that show a violation; None if repeated restores might explain it.

        While a resource is online pending, a change can be overwritten by another restore. So any
        of those writes may be lost, and the results after the first of them prove nothing.
        """
        pending = {rank for section in order for rank in section.pending_steps()}
        if pending and self._runs and not self._runs.is_logged:
            stuck, optional = result.stuck, cache(partial(replace, needs={}, is_optional=True))
            operations = [
                op._replace(action=optional(op.action))
                if op.label in pending and not op.action.is_copy
                else op
                for op in operations
            ]
            result = linearize(operations, trees)
            if not (stuck and result.stuck and result.slots and result.stuck.end == stuck.end):
                return None
            if not all(s.is_certain for s in (self._before, *order[: int(stuck.end[0]) + 1])):
                return None
        return wrong_slots(operations, trees, result, _RESTORED)

    def _stuck_step(self, order: Sequence[Section], result: Result) -> Step | None:
        if result.stuck is None:
            return None
        *_, action, label = result.stuck
        if not action.is_copy:
            return next(a.step for a in self._root.accesses if a.step.rank == label)
        guard = order[label + (not action.effects)].guard
        return guard.step if guard else None

    def _chains(
        self,
        order: Sequence[Section],
        operations: Sequence[Operation],
        result: Result,
        stuck: Step | None,
    ) -> list[list[int]]:
        """Restate a linearization as one sequence of steps for each node, and one for the runs."""
        runs = [section.run for section in order if section.run]
        chains: dict[int, list[int]] = defaultdict(list)
        found = [[run.last.rank, later.first.rank] for run, later in pairwise(runs) if run.last]
        for (_, _, action, label), _ in result.order:
            if not action.is_copy:
                chains[action.source].append(label)
            elif action.effects:
                run = runs[label]
                chains[action.target] += [run.start.rank] if run.restored is run.start else []
            elif (run := runs[label]).end and self._runs:
                is_saved = self._runs.is_saved(run) and not run.end.opens
                if is_saved or not self._runs.semantics.rules.delays_captures:
                    chains[action.source].append(run.end.rank)
                else:  # The capture is a step of the model's own, at some time before the end.
                    found.append([*chains[action.source][-1:], (run.last or run.end).rank])
        found += chains.values()
        if stuck:
            placed = {op.label for op, _ in result.order if not op.action.is_copy}
            rest = {op.label for op in operations if not op.action.is_copy} - placed
            found += ([*chain[-1:], stuck.rank] for chain in chains.values())
            steps = (access.step for access in self._root.accesses if access.step.rank in rest)
            found += ([stuck.rank, step.rank] for step in steps if not precedes(step, stuck))
        return found


def _must_follow(section: Section, other: Section) -> bool:
    """Return whether a run cannot end before another one starts."""
    if section is other or not (section.run and other.run):
        return False
    return section.run.end is None or precedes(other.run.start, section.run.end)
