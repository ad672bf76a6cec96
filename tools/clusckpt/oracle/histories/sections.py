"""Divide the accesses to one root among its runs, and find when each is restored and captured.

All times are on the clock of the run's node. A step with another clock is widened by the skew.
"""

from bisect import bisect_right
from collections import Counter
from dataclasses import dataclass, field
from itertools import pairwise
from math import inf

from clusckpt.oracle.budget import spend
from clusckpt.oracle.histories.accesses import Access, RootAccesses
from clusckpt.oracle.histories.linearizability import (
    Time,
)
from clusckpt.oracle.histories.runs import ResourceRun, Runs
from clusckpt.oracle.histories.steps import Step, precedes
from clusckpt_model.names import Folded, lies_under
from clusckpt_spec.formats import events


@dataclass(eq=False, slots=True)
class Section:
    """A run, or the time before a node's first run, and the accesses that begin in it.

    Attributes:
        accesses: each with its begin, its end, and the section in which it ends.
        guard: an observation of the restored tree, before any write.
        capture: the interval of the capture, if the run ends.
        early: the accesses that overlap the restore.
    """

    run: ResourceRun | None
    restore: tuple[Time, Time] = ((-inf,), (-inf,))
    accesses: "list[tuple[Access, Time, Time, Section]]" = field(default_factory=list)
    guard: Access | None = None
    capture: tuple[Time, Time] = ((-inf,), (inf,))
    is_certain: bool = True
    early: list[tuple[Access, Time, Time]] = field(default_factory=list)

    @property
    def has_clean_start(self) -> bool:
        """Whether no write overlaps the restore."""
        return all(access.writes is None for access, *_ in self.early)

    def pending_steps(self) -> list[int]:
        """Return the writes that overlap the restore, and the reads that may see them by then."""
        writes = (begin for access, begin, _ in self.early if access.writes is not None)
        first = min(writes, default=(inf, inf))
        return [access.step.rank for access, _, end in self.early if end >= first]


class Sections:
    """The sections of one root: `before`, one for each run in `of_runs`, and the same by node."""

    def __init__(self, root: RootAccesses, runs: Runs | None) -> None:
        """`runs` is None for the keys that no checkpoint covers."""
        self._root, self._runs = root, runs
        counts = Counter((access.node, access.step.clock) for access in root.accesses)
        self._clocks = dict(place for place, _ in reversed(counts.most_common()))
        self.before = Section(None, is_certain=not runs or runs.is_complete or bool(runs.runs))
        self.of_runs = [Section(run) for run in (runs.runs if runs else ())]
        self.of_node: dict[Folded, list[Section]] = {node: [self.before] for node in root.trees}
        for section, run in zip(self.of_runs, runs.runs if runs else (), strict=True):
            end = self._interval(run.restored, run.node)[1] if run.restored else (inf,)
            begin, own = self._interval(run.start, run.node)[0], self.of_node[run.node]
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
        begins = {node: [s.restore[0] for s in own] for node, own in self.of_node.items()}
        has_gaps = self._runs and self.of_runs and not self._runs.is_complete
        for access in self._root.accesses:
            step, node = access.step, access.node
            (begin, end), own = self._interval(step, node), self.of_node[node]
            first, final = (bisect_right(begins[node], time) - 1 for time in (begin, end))
            section, last = own[first], own[final]
            run = section.run
            if run and step is run.start and step is run.restored:
                section.guard = access
                continue
            if has_gaps and not (run and last is section and _is_during(run, step)):
                # Between its runs, the resource may have been restored and captured unseen.
                if access.writes is None:
                    continue
                for other in self.of_runs:
                    other.is_certain &= bool(other.run and precedes(other.run.start, step))
                spend(len(self.of_runs))
                section.is_certain = False
            for other in own[first : final + 1]:
                if begin <= other.restore[1]:
                    other.early.append((access, begin, end))
            section.accesses.append((access, begin, end, last))

    def _set_captures(self, runs: Runs) -> None:
        """Give each run the interval of its capture, and decide which runs are certain."""
        root, rules, holders = self._root, runs.semantics.rules, self._root.holders()
        has_copy, is_followed = runs.owner in holders, not rules.leaves_keys_out
        is_nested = len(root.resources) > 1
        holders |= {access.node for access, *_ in self.before.accesses if access.writes}
        # With these, a tree that a death left behind can come back after a later run.
        keeps_old_trees = is_nested or rules.remembers_node or rules.spreads_copies
        for section, run in zip(self.of_runs, runs.runs, strict=True):
            accesses = [access for access, *_ in section.accesses]
            writes = [access for access in accesses if access.writes is not None]
            # The Cluster service may stop watching a deleted root.
            is_deleted = any(
                isinstance(write.step.event, events.RegDeleteTree)
                and any(lies_under(write.writes or (), path) for path in root.paths)
                for write in writes
            )
            # Without a stored copy there is no restore.
            is_empty = run.node not in holders and not rules.reading.missing_copy_is_fatal
            section.is_certain &= is_followed and (has_copy or is_empty)
            section.is_certain &= section.has_clean_start or not is_nested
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
        for own in () if runs.is_logged else self.of_node.values():
            for section, following in pairwise(own[1:]):
                section.is_certain &= section.capture[1] < following.restore[0]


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


def _first_read(section: Section) -> Access | None:
    """Return a read that certainly comes after the restore and before every write."""
    writes = (begin for access, begin, *_ in section.accesses if access.writes is not None)
    limit = min(writes, default=(inf,))
    for access, begin, end, last in section.accesses if section.has_clean_start else ():
        if access.step.observed and section.restore[1] < begin and end < limit and last is section:
            return access
    return None
