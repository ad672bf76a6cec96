"""Minimize a trace to a slice that violates the same rule for the same reason.

Results (statuses and observations) and events are removed differently. Removing a result is always
sound: if the rest violates the rules, so does the whole trace. Removing an event is not: without
the write that explains a value, that value becomes a new violation. So the minimizer first removes
as many results as it can while keeping every event. It then removes an event only if every
remaining result is still needed in the same way as before.

In a long trace, removing all lifecycle results (statuses, resource states and owners) would leave
too many possible states to track. Those results are removed together with their events.

Most lines of a long trace are unrelated to the violation or are repeated later. A coarse first pass
therefore keeps only the last of the events that differ only in a value, and of those only the ones
connected to the violating part of the last line.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain, groupby, islice
from typing import Final

import msgspec

from clusckpt.core.names import fold
from clusckpt.core.rules import Rulebook
from clusckpt.oracle import VerdictKind, Violation, replay
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.minimization.dependencies import Cut, connected
from clusckpt.oracle.minimization.shrinking import minimal, simpler_starts
from clusckpt.oracle.minimization.trials import (
    MOST_WORK,
    RETURNED,
    Gist,
    Lines,
    Part,
    Progress,
    Spent,
    Trials,
    is_lifecycle,
    is_usable,
    only,
    parts,
    without,
)
from clusckpt.oracle.observation_text import observed
from clusckpt.oracle.replay import LOST
from clusckpt.oracle.underspecified import width
from clusckpt.oracle.verdict import Slice
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent, RegSetValueEx
from clusckpt_spec.formats.trace import Header, Trace, TraceLine

SHORT: Final = 50
"""Up to this length, the coarse pass keeps repeated events, so that each line gets a trial."""

NARROW: Final = 4
"""With more checkpoints than this, the unrelated ones are dropped first."""

SET_UP: Final = 1_000
"""Checkpoints that a trace adds are counted in this many of its first lines."""

MORE: Final = 8
"""At first one occurrence of each event is kept. If that fails, the number grows by this factor."""


RECENT: Final = MORE * MORE
"""The whole trace is loaded into memory only if this many occurrences of each event are needed."""


def rough_cuts(header: Header, trace: Iterable[TraceLine], violation: Violation) -> Iterator[Cut]:
    """Yield subtraces that may violate the same rule, shortest first.

    Args:
        header: the cluster at the start.
        trace: the lines, which must be iterable twice.
        violation: the first violation of the trace.
    """
    lines = latest(_up_to(trace, violation.line), RECENT)
    told, most = violating_part(lines[-1], violation), 1
    while len(lines) > SHORT and len(kept := latest(lines, most)) < len(lines):
        for some in (*_of_one_value(kept, told), kept):
            for near, (*earlier, last) in connected(header, some, told):
                yield near, (*map(without_contents, earlier), last)
        most *= MORE
        if most == RECENT:
            lines = tuple(_up_to(trace, violation.line))
    for near, found in connected(header, lines, told):
        *earlier, last = found
        if len(found) > SHORT:
            yield near, (*map(without_contents, earlier), last)
        yield near, found


def _of_one_value(lines: Lines, violating: TraceLine) -> Iterator[Lines]:
    """If a single value is wrong, drop writes to other values: keep its last writes, then all."""
    match list(parts(violating)):
        case [("registry", _, _, name) | ("stored", _, _, _, name) as part]:
            *earlier, last = lines
            last = only(last, [part, *filter(is_lifecycle, parts(last))])
            writes = {
                at: one.event
                for at, one in enumerate(earlier)
                if isinstance(one.event, RegSetValueEx)
            }
            own = [at for at, write in writes.items() if fold(write.name) == fold(name)]
            last_by_key = {writes[at].key: at for at in own}
            for kept in (last_by_key.values(), own):
                left_out = writes.keys() - kept
                yield (*(one for at, one in enumerate(earlier) if at not in left_out), last)


def latest(lines: Iterable[TraceLine], most: int) -> Lines:
    """Keep the last `count` occurrences of each event, ignoring the values that are written.

    >>> from clusckpt_spec.formats.events import NodeCrash, RegSetValueEx
    >>> events = [RegSetValueEx("N1", "S", "v", at) for at in (1, 2)]
    >>> events.insert(1, NodeCrash("N1"))
    >>> lines = tuple(TraceLine(at, event) for at, event in enumerate(events, 2))
    >>> [line.number for line in latest(lines, 1)]
    [3, 4]
    """
    kept: dict[AnyEvent, deque[tuple[int, TraceLine]]] = defaultdict(lambda: deque(maxlen=most))
    for at, line in enumerate(lines):
        event = line.event
        if isinstance(event, RegSetValueEx):
            event = msgspec.structs.replace(event, value=0)
        kept[event].append((at, line))
    return tuple(line for _, line in sorted(chain.from_iterable(kept.values())))


def violating_part(line: TraceLine, violation: Violation) -> TraceLine:
    """Return a line with only the result that a violation is about.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> from clusckpt_spec.formats.trace import Observation
    >>> from clusckpt_spec.register import RuleID
    >>> seen = Observation({"A": "Failed", "B": "Online"})
    >>> found = Violation(2, "NodeCrash", "state of B: Online", (), RuleID.FAILOVER)
    >>> violating_part(TraceLine(2, NodeCrash("N1"), 0, seen), found).observed.states
    {'B': 'Online'}
    """
    if violation.got.startswith("returned "):
        return only(line, [RETURNED])
    # Only a part whose names all appear in the message can match; a line may have thousands.
    named = (part for part in parts(line) if all(name in violation.got for name in part[1:3]))
    alone = (only(line, [part]) for part in named if part != RETURNED)
    return next((one for one in alone if observed(one) == (violation.got,)), line)


def without_contents(line: TraceLine) -> TraceLine:
    """Return a line with only its lifecycle results: status, states and owners."""
    return only(line, [part for part in parts(line) if is_lifecycle(part)])


FIRST_LINE = 2
"""The number of the line after the header."""


class NotViolated(ValueError):
    """The violation to minimize is not the first violation of the trace."""


def sliced(
    header: Header,
    lines: Iterable[TraceLine],
    rules: Rulebook,
    violation: Violation,
    *,
    most_work: int = MOST_WORK,
    progress: Progress | None = None,
) -> Slice:
    """Return a minimal slice of a trace whose last line has the same violation.

    Args:
        header: the cluster at the start.
        lines: the trace; nothing after the violation is read.
        rules: the rulebook of the reading that finds the violation.
        violation: the first violation of the trace under that reading.
        most_work: the work budget. When it runs out, the best slice so far is returned.
        progress: called for every trial.

    Raises:
        NotViolated: if this is not the first violation of the trace under this reading.
    """
    trials = Trials(rules, violation, most_work, progress)
    trace = tuple(_up_to(lines, violation.line)) if isinstance(lines, Iterator) else lines
    if related := _related(header, trace, rules, violation):
        header, trace = related.header, related.lines
    slicer = _Slicer(trials, *_cut_roughly(trials, header, trace))
    slicer.narrow()
    is_shortest = slicer.has_finished()
    renumbered = tuple(
        msgspec.structs.replace(line, number=number)
        for number, line in enumerate(slicer.lines, start=FIRST_LINE)
    )
    return Slice(
        Trace(slicer.header, renumbered),
        tuple(line.number for line in slicer.lines),
        replace(violation, line=renumbered[-1].number),
        trials.count,
        is_shortest,
        related,
    )


def _related(
    header: Header, trace: Iterable[TraceLine], rules: Rulebook, wanted: Violation
) -> Trace | None:
    """Drop the unrelated roots of a wide trace. This makes trials cheap, so it is not budgeted."""
    if width(header, islice(_up_to(trace, wanted.line), SET_UP)) <= NARROW:
        return None
    lines = tuple(_up_to(trace, wanted.line))
    for near, fewer in islice(connected(header, lines, violating_part(lines[-1], wanted)), 2):
        if is_usable(near, fewer) and replay(near, fewer, rules).violation == wanted:
            return Trace(near, fewer)
    return None


def _cut_roughly(trials: Trials, header: Header, trace: Iterable[TraceLine]) -> Cut:
    """Return the first coarse subtrace with the same violation, or else the trace up to it."""
    trials.last_work = trials.wanted.line
    with suppress(Spent):
        for cut, _ in groupby(rough_cuts(header, trace, trials.wanted)):  # skip repeats
            if trials.violates_the_same(*cut):
                return cut
    return header, tuple(_up_to(trace, trials.wanted.line))


def _up_to(lines: Iterable[TraceLine], number: int) -> Iterator[TraceLine]:
    for line in lines:
        yield line
        if line.number == number:
            return
    message = f"the trace has no line {number}; slice the trace in which the violation was found"
    raise NotViolated(message)


class _Slicer:
    """Holds the best slice so far. Every update preserves the violation."""

    def __init__(self, trials: Trials, header: Header, lines: Lines) -> None:
        self._trials = trials
        self._without: list[Gist] = []
        self._with_lifecycle = False
        self._violating = lines[-1]
        self.header, self.lines = header, lines

    def has_finished(self) -> bool:
        """Shrink the slice to a fixed point. Return False if the budget ran out first."""
        try:
            before: tuple[Header, Lines] | None = None
            while before != (self.header, self.lines):
                before = self.header, self.lines
                self._with_lifecycle = False
                self._leave_out_what_is_not_connected()
                self._look_at_less(
                    lambda at, part: at < len(self.lines) - 1 and not is_lifecycle(part)
                )
                self._let_less_happen(lambda seen: bool(seen) and all(map(is_lifecycle, seen)))
                self._with_lifecycle = True
                self._look_at_less(lambda _at, _part: True)
                self._let_less_happen(lambda seen: not seen)
                self._start_simpler()
        except Spent:
            return False
        return True

    def narrow(self) -> None:
        """Remove as much as possible of the contents observed in the last line."""
        *earlier, last = self.lines
        follower = FactoredFollower(self.header, self._trials.rules)
        for line in earlier:
            self._trials.last_work += follower.breadth
            follower.follow(line)
        wanted = self._trials.wanted

        def still(kept: Iterable[Part]) -> bool:
            with suppress(*LOST):
                return follower.objection(only(last, [*kept])) == wanted
            return False

        if follower.has_ended or not still(parts(last)):
            message = (
                f"line {wanted.line} is not the first violation of {wanted.rule} under "
                f"{self._trials.rules.reading.name}; slice a violation that the oracle reports"
            )
            raise NotViolated(message)

        lifecycle = [part for part in parts(last) if is_lifecycle(part)]
        contents = tuple(part for part in parts(last) if not is_lifecycle(part))
        kept = minimal(contents, lambda fewer: still([*lifecycle, *fewer]))
        self.lines = (*earlier, only(last, [*lifecycle, *kept]))
        needed = minimal(lifecycle, lambda fewer: still([*fewer, *kept]))
        self._violating = only(last, [*needed, *kept])

    def _leave_out_what_is_not_connected(self) -> None:
        for header, lines in connected(self.header, self.lines, self._violating):
            if self._trials.violates_the_same(header, lines):
                self.header, self.lines = header, lines
                return

    def _look_at_less(self, which: Callable[[int, Part], bool]) -> None:
        """Remove as many of the selected results as possible, and keep every event."""
        lines = self.lines
        every = tuple(
            (at, part) for at, line in enumerate(lines) for part in parts(line) if which(at, part)
        )

        def having(kept: Iterable[tuple[int, Part]]) -> Lines:
            return without(lines, set(every).difference(kept))

        def still(kept: tuple[tuple[int, Part], ...]) -> bool:
            return self._kept(
                self._trials.violates_the_same(self.header, having(kept)), having(kept)
            )

        minimal(every, still)
        self._without = self._trials.without_each(
            self.header, self.lines, with_lifecycle=self._with_lifecycle
        )

    def _let_less_happen(self, may_go: Callable[[Sequence[Part]], bool]) -> None:
        """Remove as many lines as possible among those whose results satisfy a predicate."""
        earlier = self.lines[:-1]
        spare = tuple(line for line in earlier if may_go(tuple(parts(line))))
        numbers = {line.number for line in spare}
        fixed = [line for line in self.lines if line.number not in numbers]

        def still(fewer: tuple[TraceLine, ...]) -> bool:
            lines = tuple(sorted((*fixed, *fewer), key=lambda line: line.number))
            is_spared = self._is_slice(self.header, lines) and self._is_unseen(lines)
            return self._kept(is_spared, lines)

        minimal(spare, still)

    def _is_unseen(self, lines: Lines) -> bool:
        """Return whether the violation survives if the dropped lines lose only their results."""
        left = {line.number for line in lines}
        gone = [at for at, line in enumerate(self.lines) if line.number not in left]
        seen = {(at, part) for at in gone for part in parts(self.lines[at])}
        if not seen:
            return True
        found = self._trials.outcome(self.header, without(self.lines, seen))
        return found.violation == self._trials.wanted or found.kind is VerdictKind.UNDECIDED

    def _kept(self, is_slice: bool, lines: Lines) -> bool:  # noqa: FBT001 - a test result
        """Keep the lines if they are a slice, so that it is available when the budget runs out."""
        if is_slice:
            self.lines = lines
        return is_slice

    def _start_simpler(self) -> None:
        """Remove the parts of the initial cluster that the violation does not need."""
        while (
            found := next(filter(self._fits, simpler(self.header, self.lines)), None)
        ) is not None:
            self.header = found

    def _fits(self, header: Header) -> bool:
        return self._is_slice(header, self.lines)

    def _is_slice(self, header: Header, lines: Lines) -> bool:
        """Return whether the violation is the same and each result is needed just as before."""
        if not self._trials.violates_the_same(header, lines):
            return False
        found = self._trials.without_each(header, lines, with_lifecycle=self._with_lifecycle)
        return found == self._without


def simpler(header: Header, lines: Lines) -> Iterable[Header]:
    """Yield headers that each lack one element, such as a resource, root, group, node or key."""
    start = ResetParams(header.cluster, header.registry, header.containers)
    for one in simpler_starts(start, [line.event for line in lines]):
        yield msgspec.structs.replace(
            header, cluster=one.cluster, registry=one.registry, containers=one.containers
        )
