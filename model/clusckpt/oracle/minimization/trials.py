"""Trials: replay a reduced trace, within a budget, to see whether it has the same violation.

The module also splits a line's results (its status and observation) into parts that can be removed
one at a time.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from hashlib import sha256
from typing import Any, Final

import msgspec

from clusckpt.core.rules import Rulebook
from clusckpt.files.trace_checks import (
    ClusterNames,
    event_faults,
    header_faults,
    observation_faults,
)
from clusckpt.oracle import VerdictKind, Violation
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.underspecified import width
from clusckpt_spec.formats.events import RegistryWrite
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

Part = tuple[str, ...]
"""The path to one result of a line: the observation's field, then the keys within that field."""

RETURNED: Final[Part] = ("returned",)

_LEVELS: Final = {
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


def is_lifecycle(part: Part) -> bool:
    """Return whether a result is a status, a state or an owner, as opposed to stored data."""
    return part[0] in _LIFECYCLE


def parts(line: TraceLine) -> Iterator[Part]:
    """Yield the path of every result that a line records.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> seen = Observation({"A": "Failed"}, registry={"N2": {"Software": {"v": 1}}})
    >>> list(parts(TraceLine(2, NodeCrash("N1"), 0, seen)))
    [('returned',), ('states', 'A'), ('registry', 'N2', 'Software', 'v')]
    """
    if line.returned is not None:
        yield RETURNED
    for field, held in _fields(line).items():
        yield from _below((field,), held, _LEVELS.get(field, 0))


def only(line: TraceLine, kept: Collection[Part]) -> TraceLine:
    """Return a line with only the given results.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> seen = Observation({"A": "Failed", "B": "Online"}, {"G": "N1"})
    >>> only(TraceLine(2, NodeCrash("N1"), 0, seen), [("states", "B")]).observed.states
    {'B': 'Online'}
    """
    seen: dict[str, Any] = {}
    fields, kept = _fields(line), set(kept)
    for part in parts(line):
        if part in kept and part != RETURNED:
            _put(seen, part, fields)
    observed = msgspec.convert(seen, Observation) if seen else None
    returned = line.returned if RETURNED in kept else None
    return msgspec.structs.replace(line, returned=returned, observed=observed)


def _fields(line: TraceLine) -> dict[str, Any]:
    fields: dict[str, Any] = {} if line.observed is None else msgspec.to_builtins(line.observed)
    return fields


def _below(part: Part, held: object, levels: int) -> Iterator[Part]:
    if levels == 0 or not isinstance(held, dict) or not held:
        yield part
        return
    for name, below in held.items():
        yield from _below((*part, name), below, levels - 1)


def _put(seen: dict[str, Any], part: Part, held: Any) -> None:  # noqa: ANN401 - any JSON
    for name in part[:-1]:
        seen, held = seen.setdefault(name, {}), held[name]
    seen[part[-1]] = held[part[-1]]


MOST_WORK: Final = 200_000
"""The default budget for all trials, in lines multiplied by tracked states."""

LEAST_WORK: Final = 100
"""Each trial may use this much work, plus twice the work of the last successful trial."""


Lines = tuple[TraceLine, ...]
Progress = Callable[[int, int], None]
"""A callback that receives the number of trials so far and the number of lines in this trial."""


class Spent(Exception):
    """The work budget for minimization has run out."""


Gist = tuple[VerdictKind, tuple[int, str] | None]


@dataclass(frozen=True, slots=True)
class Outcome:
    """The verdict of one trial, and its first violation if there is one."""

    kind: VerdictKind
    violation: Violation | None = None

    @property
    def gist(self) -> Gist:
        """The verdict, with the number of the violating line and the result that it recorded.

        The allowed results are omitted, because removing an event can reduce them.
        """
        found = self.violation
        return self.kind, None if found is None else (found.line, found.got)


class Trials:
    """Runs and counts trials under one rulebook, and compares them with the target violation.

    `last_work` is the work that the last successful trial used.
    """

    def __init__(
        self,
        rules: Rulebook,
        wanted: Violation,
        most_work: int = MOST_WORK,
        progress: Progress | None = None,
    ) -> None:
        """Set the rulebook, the violation to reproduce and the work budget."""
        self.rules, self.wanted = rules, wanted
        self.count = 0
        self._left = most_work
        self.last_work = 0
        self._progress = progress
        self._known: dict[bytes, tuple[Outcome, int]] = {}

    def violates_the_same(self, header: Header, lines: Lines) -> bool:
        """Return whether the first violation of a trace is exactly the target violation.

        Raises:
            Spent: if the budget has run out.
        """
        if not is_usable(header, lines):
            return False
        left = self._left
        is_same = self.outcome(header, lines).violation == self.wanted
        if is_same:
            self.last_work = left - self._left
        return is_same

    def outcome(self, header: Header, lines: Lines) -> Outcome:
        """Run a trial. It is undecided if it needs much more work than the last successful one.

        Raises:
            Spent: if the budget has run out.
        """
        self.count += 1
        if self._progress is not None:
            self._progress(self.count, len(lines))
        # Each round repeats many trials of the previous one. A cached trial is still charged to
        # the budget, so that the slice does not depend on the cache.
        key = sha256(repr((header, lines)).encode()).digest()
        work, left = LEAST_WORK + 2 * self.last_work, self._left
        outcome, used = self._known.get(key, (None, 0))
        if outcome is not None and used <= min(work, left):
            self._left -= used
            return outcome
        outcome = self._replayed(header, lines, work)
        if outcome.kind is not VerdictKind.UNDECIDED:
            self._known[key] = outcome, left - self._left
        return outcome

    def _replayed(self, header: Header, lines: Lines, work: int) -> Outcome:
        roots = width(header, lines)
        follower = FactoredFollower(header, self.rules)
        for line in lines:
            used = follower.breadth + (0 if isinstance(line.event, RegistryWrite) else roots)
            self._left, work = self._left - used, work - used
            if self._left < 0:
                raise Spent
            if work < 0:
                return Outcome(VerdictKind.UNDECIDED)
            follower.follow(line)
            if follower.has_ended:
                break
        report = follower.report()
        return Outcome(report.kind, report.violation)

    def without_each(
        self, header: Header, lines: Lines, *, with_lifecycle: bool = True
    ) -> list[Gist]:
        """Run one trial for each result, with that result removed, and return their summaries.

        If the trace has only one result, no trial is run: a trace without results violates no rule.

        Args:
            header: the cluster at the start.
            lines: the trace.
            with_lifecycle: whether to also remove statuses, states and owners before the last line.

        Raises:
            Spent: if the budget has run out.
        """
        last = len(lines) - 1
        every = [
            (at, part)
            for at, line in enumerate(lines)
            for part in parts(line)
            if with_lifecycle or at == last or not is_lifecycle(part)
        ]
        alone = sum(1 for line in lines for _ in parts(line)) == 1
        return [] if alone else [self.outcome(header, without(lines, {one})).gist for one in every]


def is_usable(header: Header, lines: Lines) -> bool:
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


def without(lines: Lines, left_out: Collection[tuple[int, Part]]) -> Lines:
    """Return the lines without some results, each given as a line index and a path."""
    touched = {at for at, _ in left_out}
    return tuple(
        only(line, [part for part in parts(line) if (at, part) not in left_out])
        if at in touched
        else line
        for at, line in enumerate(lines)
    )
