"""Trials: replay a reduced trace, within a budget, to see whether it has the same violation.

The module also splits a line's results (its status and observation) into parts that can be removed
one at a time.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from hashlib import sha256
from typing import Any, Final

import msgspec

from clusckpt.files.traces.trace_checks import (
    ClusterNames,
    event_faults,
    header_faults,
    observation_faults,
)
from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.budget import is_out_of_work
from clusckpt.oracle.decision.open_choices import count_checkpoints
from clusckpt.oracle.following.factory import FollowerFactory, follower_for
from clusckpt.oracle.verdict import VerdictKind, Violation
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.events import RegistryWrite
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

ResultPath = tuple[str, ...]
"""The path to one result of a line: the observation's field, then the keys within that field."""

RETURNED: Final[ResultPath] = ("returned",)

_DEPTH_BY_FIELD: Final = {
    "states": 1,
    "owners": 1,
    "groups": 1,
    "checkpoints": 1,
    "backup_files": 1,
    "registry": 3,
    "containers": 2,
    "stored": 4,
}
"""The number of keys that lead to one result in each field. Each registry value is one result."""

_LIFECYCLE: Final = frozenset({"returned", "states", "owners", "groups"})


def is_lifecycle(part: ResultPath) -> bool:
    """Return whether a result is a status, a state or an owner, as opposed to stored data."""
    return part[0] in _LIFECYCLE


def result_paths(line: TraceLine) -> Iterator[ResultPath]:
    """Yield the path of every result that a line records.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> seen = Observation({"A": "Failed"}, registry={"N2": {"Software": {"v": 1}}})
    >>> list(result_paths(TraceLine(2, NodeCrash("N1"), 0, seen)))
    [('returned',), ('states', 'A'), ('registry', 'N2', 'Software', 'v')]
    """
    if line.returned is not None:
        yield RETURNED
    for field, value in _fields(line).items():
        yield from _leaf_paths((field,), value, _DEPTH_BY_FIELD.get(field, 0))


def keep_results(line: TraceLine, kept: Collection[ResultPath]) -> TraceLine:
    """Return a line with only the given results.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> seen = Observation({"A": "Failed", "B": "Online"}, {"G": "N1"})
    >>> keep_results(TraceLine(2, NodeCrash("N1"), 0, seen), [("states", "B")]).observed.states
    {'B': 'Online'}
    """
    seen: dict[str, Any] = {}
    fields = _fields(line)
    kept = set(kept)
    for part in result_paths(line):
        if part in kept and part != RETURNED:
            _copy_result(seen, part, fields)
    observed = msgspec.convert(seen, Observation) if seen else None
    returned = line.returned if RETURNED in kept else None
    return msgspec.structs.replace(line, returned=returned, observed=observed)


def _fields(line: TraceLine) -> dict[str, Any]:
    fields: dict[str, Any] = {} if line.observed is None else msgspec.to_builtins(line.observed)
    return fields


def _leaf_paths(part: ResultPath, value: object, levels: int) -> Iterator[ResultPath]:
    if levels == 0 or not isinstance(value, dict) or not value:
        yield part
        return
    for name, child in value.items():
        yield from _leaf_paths((*part, name), child, levels - 1)


def _copy_result(target: dict[str, Any], part: ResultPath, source: Any) -> None:  # noqa: ANN401 - any JSON
    for name in part[:-1]:
        target = target.setdefault(name, {})
        source = source[name]
    target[part[-1]] = source[part[-1]]


MAX_WORK: Final = 200_000
"""The default budget for all trials, in lines multiplied by tracked states."""

BASE_TRIAL_WORK: Final = 100
"""Each trial may use this much work, plus twice the work of the last successful trial."""


Lines = tuple[TraceLine, ...]
Progress = Callable[[int, int], None]
"""A callback that receives the number of trials so far and the number of lines in this trial."""


class BudgetExhausted(Exception):
    """The work budget for minimization has run out."""


TrialSummary = tuple[VerdictKind, tuple[int, str] | None]


@dataclass(frozen=True, slots=True)
class TrialResult:
    """The verdict of one trial, and its first violation if there is one."""

    kind: VerdictKind
    violation: Violation | None = None

    @property
    def summary(self) -> TrialSummary:
        """The verdict, with the number of the violating line and the result that it recorded.

        The allowed results are omitted, because removing an event can reduce them.
        """
        violation = self.violation
        return self.kind, None if violation is None else (violation.line, violation.got)


class TrialRunner:
    """Runs and counts trials under one rulebook, and compares them with the target violation.

    `last_work` is the work that the last successful trial used. A trace reproduces the violation
    only if it also satisfies `is_faithful`.
    """

    def __init__(
        self,
        rules: Rulebook,
        wanted: Violation,
        max_work: int = MAX_WORK,
        progress: Progress | None = None,
        follower: FollowerFactory = follower_for,
    ) -> None:
        """Set the rulebook, the violation to reproduce and the work budget."""
        self.rules = rules
        self.wanted = wanted
        self.follower = follower
        self.count = 0
        self.is_faithful: Callable[[Header, Lines], bool] = lambda _header, _lines: True
        self._budget = max_work
        self.last_work = 0
        self._progress = progress
        self._cache: dict[bytes, tuple[TrialResult, int]] = {}

    def reproduces(self, header: Header, lines: Lines) -> bool:
        """Return whether the first violation of a trace is exactly the target violation.

        Raises:
            BudgetExhausted: if the budget has run out.
        """
        if not (self.is_faithful(header, lines) and is_well_formed(header, lines)):
            return False
        budget = self._budget
        is_same = self.wanted.is_reproduced_by(self.outcome(header, lines).violation)
        if is_same:
            self.last_work = budget - self._budget
        return is_same

    def outcome(self, header: Header, lines: Lines) -> TrialResult:
        """Run a trial. It is undecided if it needs much more work than the last successful one.

        Raises:
            BudgetExhausted: if the budget has run out.
        """
        self.count += 1
        if self._progress is not None:
            self._progress(self.count, len(lines))
        # Each round repeats many trials of the previous one. A cached trial is still charged to
        # the budget, so that the slice does not depend on the cache.
        key = sha256(repr((header, lines)).encode()).digest()
        work = BASE_TRIAL_WORK + 2 * self.last_work
        budget = self._budget
        outcome, used = self._cache.get(key, (None, 0))
        if outcome is not None and used <= min(work, budget):
            self._budget -= used
            return outcome
        outcome = self._replay(header, lines, work)
        if outcome.kind is not VerdictKind.UNDECIDED:
            self._cache[key] = outcome, budget - self._budget
        return outcome

    def _replay(self, header: Header, lines: Lines, work: int) -> TrialResult:
        roots = count_checkpoints(header, lines)
        follower = self.follower(header, self.rules)
        for line in lines:
            used = follower.breadth + (0 if isinstance(line.event, RegistryWrite) else roots)
            self._budget = self._budget - used
            work = work - used
            if self._budget < 0:
                raise BudgetExhausted
            if work < 0:
                return TrialResult(VerdictKind.UNDECIDED)
            follower.follow(line)
            if follower.has_ended:
                break
        if is_out_of_work():
            raise BudgetExhausted
        report = report_of(follower.result())
        return TrialResult(report.kind, report.violation)

    def leave_one_out(
        self, header: Header, lines: Lines, *, with_lifecycle: bool = True
    ) -> list[TrialSummary]:
        """Run one trial for each result, with that result removed, and return their summaries.

        If the trace has only one result, no trial is run: a trace without results violates no rule.

        Args:
            header: the cluster at the start.
            lines: the trace.
            with_lifecycle: whether to also remove statuses, states and owners before the last line.

        Raises:
            BudgetExhausted: if the budget has run out.
        """
        last = len(lines) - 1
        removable = [
            (index, part)
            for index, line in enumerate(lines)
            for part in result_paths(line)
            if with_lifecycle or index == last or not is_lifecycle(part)
        ]
        is_only_result = sum(1 for line in lines for _ in result_paths(line)) == 1
        return (
            []
            if is_only_result
            else [
                self.outcome(header, remove_results(lines, {result})).summary
                for result in removable
            ]
        )


def is_well_formed(header: Header, lines: Lines) -> bool:
    """Return whether a trace passes input validation: every name that it uses is defined."""
    if next(header_faults(header), None) is not None:
        return False
    names = ClusterNames.of(header.cluster)
    for line in lines:
        if next(event_faults(line.event, names), None) is not None:
            return False
        names.learn(line.event)
        if line.observed and next(observation_faults(line.observed, names), None) is not None:
            return False
    return True


def remove_results(lines: Lines, removed: Collection[tuple[int, ResultPath]]) -> Lines:
    """Return the lines without some results, each given as a line index and a path."""
    touched = {index for index, _ in removed}
    return tuple(
        keep_results(line, [part for part in result_paths(line) if (index, part) not in removed])
        if index in touched
        else line
        for index, line in enumerate(lines)
    )
