"""Trials: parts of a trace replayed, to see whether the same violation comes out of them."""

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
"""Where a thing stands: the field, then the names below it; `RETURNED` is the status."""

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
"""How many names lead to one thing; each value of a key is one."""

_LIFECYCLE: Final = frozenset({"returned", "states", "owners", "groups"})


def is_lifecycle(part: Part) -> bool:
    """Whether it says how things went (statuses, states, owners), and not what was stored."""
    return part[0] in _LIFECYCLE


def parts(line: TraceLine) -> Iterator[Part]:
    """Everything that a line says of what came out.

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
    """The line with these of its parts and no others.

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
"""So much is tried before the best slice so far is taken: lines, times the states followed."""

LEAST_WORK: Final = 100
"""So much every trial may take; beyond that, twice what the last success took."""


Lines = tuple[TraceLine, ...]
Progress = Callable[[int, int], None]
"""Told how many trials there were, and how many lines are left."""


class Spent(Exception):
    """As much was tried as may be."""


Gist = tuple[VerdictKind, tuple[int, str] | None]


@dataclass(frozen=True, slots=True)
class Outcome:
    """What comes of a replay: the verdict, and the first violation if there is one."""

    kind: VerdictKind
    violation: Violation | None = None

    @property
    def gist(self) -> Gist:
        """The verdict with the line that contradicts the rules and what it says.

        What the rules allow instead is left out: it may become less with every event that goes.
        """
        found = self.violation
        return self.kind, None if found is None else (found.line, found.got)


class Trials:
    """Replays under one rulebook, counted, and held against the violation that is looked for.

    `last_work` is what the last success took.
    """

    def __init__(
        self,
        rules: Rulebook,
        wanted: Violation,
        most_work: int = MOST_WORK,
        progress: Progress | None = None,
    ) -> None:
        """Take the rulebook, the violation, and how much may be tried."""
        self.rules, self.wanted = rules, wanted
        self.count = 0
        self._left = most_work
        self.last_work = 0
        self._progress = progress
        self._known: dict[bytes, tuple[Outcome, int]] = {}

    def violates_the_same(self, header: Header, lines: Lines) -> bool:
        """Whether the first violation of a trace is the one that is looked for, word for word.

        Raises:
            Spent: if no more may be tried.
        """
        if not is_usable(header, lines):
            return False
        left = self._left
        is_same = self.outcome(header, lines).violation == self.wanted
        if is_same:
            self.last_work = left - self._left
        return is_same

    def outcome(self, header: Header, lines: Lines) -> Outcome:
        """What comes of a replay; undecided, if it takes much more than the last success.

        Raises:
            Spent: if no more may be tried.
        """
        self.count += 1
        if self._progress is not None:
            self._progress(self.count, len(lines))
        # Each round of shortening asks much of what the one before it asked. It counts as work all
        # the same, so that no slice depends on what is remembered.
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
        """What comes of a trace without any one of the things that were seen.

        One that is alone is not left out: nothing that is seen contradicts no rule.

        Args:
            header: the cluster at the start.
            lines: the trace.
            with_lifecycle: whether statuses, states and owners before the last line are meant too.

        Raises:
            Spent: if no more may be tried.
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
    """Whether a trace is one that can be read: every name that it uses is known."""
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
    """The lines without these parts, each with the place of its line."""
    touched = {at for at, _ in left_out}
    return tuple(
        only(line, [part for part in parts(line) if (at, part) not in left_out])
        if at in touched
        else line
        for at, line in enumerate(lines)
    )
