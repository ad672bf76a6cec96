"""State the history of one root as a linearizability problem, and solve it.

Each run becomes a restore, its node's accesses, and a capture. The first copies the stored tree to
the node, and the last copies the node's tree back, at any moment that `runs` allows. If the next
run begins with an observation, the capture must find those values, so it acts as a read.

The runs are laid end to end: a time is the position of the node's latest run, followed by the
node's own clock. Clock skew then matters only for the order of the runs.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from clusckpt.oracle.budget import is_out_of_work, spend
from clusckpt.oracle.histories.accesses import Access, RootAccesses
from clusckpt.oracle.histories.linearizability import (
    Action,
    Operation,
    Result,
    Time,
    Values,
    linearize,
)
from clusckpt.oracle.histories.projection import projected, wrong_slots
from clusckpt.oracle.histories.runs import ResourceRun, Runs
from clusckpt.oracle.histories.steps import Step, precedes
from clusckpt_model.names import Folded
from clusckpt_spec.formats import events

_RESTORED: Final = -1
"""A slot in which a restore identifies its run, so that the capture cannot come before it."""


@dataclass(eq=False, slots=True)
class _Section:
    """A run, or the time before a node's first run, and the accesses that begin in it.

    Attributes:
        accesses: each with its begin, its end, and the section in which it ends.
        guard: an observation of the restored tree, before any write.
        capture: the interval of the capture, if the run ends.
    """

    run: ResourceRun | None
    restore: tuple[Time, Time] = ((-inf,), (-inf,))
    accesses: "list[tuple[Access, Time, Time, _Section]]" = field(default_factory=list)
    guard: Access | None = None
    capture: tuple[Time, Time] = ((-inf,), (inf,))
    is_certain: bool = True
    has_clean_start: bool = True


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
        self._root, self._runs = root, runs
        counts = Counter((access.node, access.step.clock) for access in root.accesses)
        self._clocks = dict(place for place, _ in reversed(counts.most_common()))
        self._before = _Section(None, is_certain=runs is None or runs.is_complete)
        self._sections = [_Section(run) for run in (runs.runs if runs else ())]
        self._of_node: dict[Folded, list[_Section]] = {node: [self._before] for node in root.trees}
        for section, run in zip(self._sections, runs.runs if runs else (), strict=True):
            end = self._interval(run.restored, run.node)[1] if run.restored else (inf,)
            begin, own = self._interval(run.start, run.node)[0], self._of_node[run.node]
            section.restore = max(begin, own[-1].restore[0]), max(begin, end)
            section.is_certain = run.is_certain and begin > own[-1].restore[1]
            own.append(section)
        self._distribute()
        if runs:
            self._set_captures(runs)

    def _interval(self, step: Step, node: Folded) -> tuple[Time, Time]:
        """Return the interval of a step on the clock of a node."""
        if step.clock == self._clocks.setdefault(node, step.clock):
            return (step.begin, step.rank), (step.end, step.rank)
        return (step.begin - step.margin, -inf), (step.late, inf)

    def _distribute(self) -> None:
        begins = {node: [s.restore[0] for s in own] for node, own in self._of_node.items()}
        has_gaps = bool(self._sections) and not self._before.is_certain
        for access in self._root.accesses:
            step, node = access.step, access.node
            (begin, end), own = self._interval(step, node), self._of_node[node]
            section = own[bisect_right(begins[node], begin) - 1]
            last = own[bisect_right(begins[node], end) - 1]
            run = section.run
            if run and step is run.start and step is run.restored:
                section.guard = access
                continue
            if has_gaps and not (run and last is section and _is_during(run, step)):
                # Between its runs, the resource may have been restored and captured unseen.
                if access.writes is None:
                    continue
                for other in self._sections:
                    other.is_certain &= bool(other.run and precedes(other.run.start, step))
                spend(len(self._sections))
                section.is_certain = False
            if access.writes is not None and begin <= last.restore[1]:
                for other in own[own.index(section) + (last is not section) : own.index(last) + 1]:
                    other.has_clean_start = False
            section.accesses.append((access, begin, end, last))

    def _set_captures(self, runs: Runs) -> None:
        """Give each run the interval of its capture, and decide which runs are certain."""
        root, rules, holders = self._root, runs.semantics.rules, self._root.holders()
        has_copy, is_followed = runs.owner in holders, not rules.leaves_keys_out
        is_nested = len(root.resources) > 1
        holders |= {access.node for access, *_ in self._before.accesses if access.writes}
        # With these, a tree that a death left behind can come back after a later run.
        keeps_old_trees = is_nested or rules.remembers_node or rules.spreads_copies
        for section, run in zip(self._sections, runs.runs, strict=True):
            accesses = [access for access, *_ in section.accesses]
            writes = [access for access in accesses if access.writes is not None]
            is_deleted = any(
                isinstance(a.step.event, events.RegDeleteTree)
                and len(a.writes or ()) <= len(root.root) + is_nested * len(a.writes or ())
                for a in writes
            )
            # Without a stored copy there is no restore, and a pending change can repeat one.
            is_empty = run.node not in holders and not rules.reading.missing_copy_is_fatal
            section.is_certain &= is_followed and (has_copy or is_empty)
            if not section.has_clean_start:
                section.is_certain &= not (is_nested or rules.reading.overwrites_pending_changes)
            section.guard = section.guard or _first_read(section)
            is_saved = runs.is_saved(run) and not is_deleted
            is_followed &= is_saved or not keeps_old_trees
            holders.add(run.node)
            if not (run.end and run.last):
                continue
            begin, end = self._interval(run.end, run.node)[0], self._interval(run.last, run.node)[1]
            if not is_saved or not (section.has_clean_start or runs.is_saved_whole(run)):
                is_timely = section.has_clean_start and not is_deleted
                old = runs.captured_in_time(run, accesses) if is_timely else []
                clock = self._clocks[run.node]
                begin = max(((s.end, s.rank, 0) for s in old if s.clock == clock), default=(-inf,))
            section.capture = begin, max(begin, end, section.restore[1])
            has_copy = has_copy or (is_saved and any(_creates(run, write) for write in writes))
        for own in () if runs.is_logged else self._of_node.values():
            for section, following in pairwise(own[1:]):
                section.is_certain &= section.capture[1] < following.restore[0]

    def _operations(self, order: Sequence[_Section]) -> Iterator[Operation]:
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
        self, position: int, section: _Section, following: Sequence[_Section]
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

    def _seen(self, section: _Section) -> Values:
        return self._root.with_implied(section.guard.action.needs) if section.guard else {}

    def _can_follow(self, section: _Section, successor: _Section) -> bool:
        """Test two runs by themselves, on the slots that the first one observes at its start."""
        if not section.has_clean_start or any(last is not section for *_, last in section.accesses):
            return True
        operations = [Operation((0, *b), (0, *e), a.action, 0) for a, b, e, _ in section.accesses]
        operations += self._copies(0, section, [successor])
        seen = self._seen(section)
        trees = [seen] * (len(self._root.trees) + 1)
        return linearize(projected(operations, {*seen, _RESTORED}), trees).slots is None

    def _orders(self, failed: list[int]) -> Iterator[list[_Section]]:
        """Yield the orders of the runs that the clocks and each pair of runs allow.

        The caller appends to `failed` how many runs of an order were enough to rule it out. If
        there is no such order, the result is the one that gets furthest.
        """
        queues = [own[1:] for own in self._of_node.values()]
        can_follow, counts = cache(self._can_follow), [0] * len(queues)
        order: list[tuple[int, _Section]] = []
        longest: list[_Section] = []
        dead: set[object] = set()

        def options() -> list[tuple[int, _Section]]:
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
            bool(self._sections) or self._before.is_certain,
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
            first = 0 if is_open else max(int(result.since.end[0]) - 1, 0)
            used = [s for s in order[first:] if s.run and not precedes(stuck, s.run.start)]
            if all(section.is_certain for section in used or order[:1] or [self._before]):
                refuted = root.narrowed(stuck, wrong_slots(operations, trees, result, _RESTORED))
        effects = {op.label: has_effect for op, has_effect in result.order if not op.action.is_copy}
        optional = (access.step.rank for access in root.accesses if access.action.is_optional)
        skipped = {rank for rank in optional if not effects.get(rank)}
        guards = (order[op.label].guard for op, _ in result.order if op.action.is_urgent)
        placed = {*effects, *(guard.step.rank for guard in guards if guard)}
        return Solution(
            root, placed, self._chains(order, operations, result, stuck), skipped, refuted
        )

    def _stuck_step(self, order: Sequence[_Section], result: Result) -> Step | None:
        if result.stuck is None:
            return None
        *_, action, label = result.stuck
        if not action.is_copy:
            return next(a.step for a in self._root.accesses if a.step.rank == label)
        guard = order[label + (not action.effects)].guard
        return guard.step if guard else None

    def _chains(
        self,
        order: Sequence[_Section],
        operations: Sequence[Operation],
        result: Result,
        stuck: Step | None,
    ) -> list[list[int]]:
        """Restate a linearization as one sequence of steps for each node, and one for the runs."""
        runs = [section.run for section in order if section.run]
        chains: dict[int, list[int]] = defaultdict(list)
        for (_, _, action, label), _ in result.order:
            if not action.is_copy:
                chains[action.source].append(label)
            elif action.effects:
                run = runs[label]
                chains[action.target] += [run.start.rank] if run.restored is run.start else []
            elif (run := runs[label]).end and self._runs:
                # A stop that takes time can save at any moment, so only its begin or end is bound.
                is_at_once = self._runs.is_saved(run) and not run.end.opens
                is_binding = is_at_once or not self._runs.semantics.rules.delays_captures
                chains[action.source].append((run.end if is_binding else run.last or run.end).rank)
                if not is_binding:
                    chains[-1 - label] = chains[action.source][-2:]
                    chains[action.source].pop()
        found = [*chains.values()]
        found += ([a.last.rank, b.first.rank] for a, b in pairwise(runs) if a.last)
        if stuck:
            placed = {op.label for op, _ in result.order if not op.action.is_copy}
            rest = {op.label for op in operations if not op.action.is_copy} - placed
            found += ([*chain[-1:], stuck.rank] for tree, chain in chains.items() if tree >= 0)
            steps = (access.step for access in self._root.accesses if access.step.rank in rest)
            found += ([stuck.rank, step.rank] for step in steps if not precedes(step, stuck))
        return found


def _is_during(run: ResourceRun, step: Step) -> bool:
    return precedes(run.start, step) and not (run.last and precedes(run.last, step))


def _creates(run: ResourceRun, write: Access) -> bool:
    """Return whether a write certainly leaves a run with a tree to capture."""
    step = write.step
    is_during = (
        run.restored and precedes(run.restored, step) and run.end and precedes(step, run.end)
    )
    is_creation = isinstance(step.event, events.RegSetValueEx | events.RegCreateKeyEx)
    return bool(is_during) and is_creation and not write.action.is_optional


def _first_read(section: _Section) -> Access | None:
    """Return a read that certainly comes after the restore and before every write."""
    writes = (begin for access, begin, *_ in section.accesses if access.writes is not None)
    limit = min(writes, default=(inf,))
    for access, begin, end, last in section.accesses if section.has_clean_start else ():
        if access.step.observed and section.restore[1] < begin and end < limit and last is section:
            return access
    return None


def _must_follow(section: _Section, other: _Section) -> bool:
    """Return whether a run cannot end before another one starts."""
    if section is other or not (section.run and other.run):
        return False
    return section.run.end is None or precedes(other.run.start, section.run.end)
