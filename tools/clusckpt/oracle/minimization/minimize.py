"""Minimize a trace to a slice that violates the same rule for the same reason.

Results (statuses and observations) and events are removed differently. Removing a result is always
sound: if the rest violates the rules, so does the whole trace. Removing an event is not: without
the write that explains a value, that value becomes a new violation. So the minimizer first removes
as many results as it can while keeping every event. It then removes an event only if every
remaining result is still needed in the same way as before.

A slice also keeps the origin of a wrong value (see `origins`). Reports print its lines without its
simplified header, so the lines must reproduce the violation under the original header as well.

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
from functools import reduce
from itertools import chain, groupby, islice
from typing import Final

import msgspec

from clusckpt.oracle.blame.violations import report_of, violation_of
from clusckpt.oracle.common.budget import is_out_of_work
from clusckpt.oracle.decision.open_choices import count_checkpoints
from clusckpt.oracle.explanation.observation_text import describe_observation
from clusckpt.oracle.following.factory import FollowerFactory, follower_for
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.key_differences import EXCERPT
from clusckpt.oracle.minimization.dependencies import Subtrace, connected_subtraces
from clusckpt.oracle.minimization.origins import sighting_of
from clusckpt.oracle.minimization.shrinking import minimal_subsequence, simpler_starts
from clusckpt.oracle.minimization.trials import (
    MAX_WORK,
    RETURNED,
    BudgetExhausted,
    Lines,
    Progress,
    ResultPath,
    TrialRunner,
    TrialSummary,
    is_lifecycle,
    is_well_formed,
    keep_results,
    remove_results,
    result_paths,
)
from clusckpt.oracle.verdict import Slice, VerdictKind, Violation
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent, RegSetValueEx
from clusckpt_spec.formats.trace import Header, Trace, TraceLine

MAX_SHORT_TRACE_LINES: Final = 50
"""Up to this length, the coarse pass keeps repeated events, so that each line gets a trial."""

MAX_NARROW_CHECKPOINTS: Final = 4
"""With more checkpoints than this, the unrelated ones are dropped first."""

SETUP_LINES: Final = 1_000
"""Checkpoints that a trace adds are counted in this many of its first lines."""

GROWTH_FACTOR: Final = 8
"""At first one occurrence of each event is kept. If that fails, the number grows by this factor."""


RECENT_OCCURRENCES: Final = GROWTH_FACTOR * GROWTH_FACTOR
"""The whole trace is loaded into memory only if this many occurrences of each event are needed."""


def coarse_subtraces(
    header: Header, trace: Iterable[TraceLine], violation: Violation, lines: Lines
) -> Iterator[Subtrace]:
    """Yield subtraces that may violate the same rule, shortest first.

    Args:
        header: the cluster at the start.
        trace: the lines, which must be iterable twice.
        violation: the first violation of the trace.
        lines: the last `RECENT_OCCURRENCES` occurrences of each event up to the violation.
    """
    violating = violating_part(lines[-1], violation)
    occurrences = 1
    while len(lines) > MAX_SHORT_TRACE_LINES:
        kept = latest_occurrences(lines, occurrences)
        for subset in (*_wrong_value_subsets(kept, violating), kept):
            if len(subset) == len(lines):
                continue
            for smaller_header, (*earlier, last) in connected_subtraces(header, subset, violating):
                yield smaller_header, (*map(without_contents, earlier), last)
        if len(kept) == len(lines):
            break
        occurrences *= GROWTH_FACTOR
        if occurrences == RECENT_OCCURRENCES:
            lines = tuple(_lines_through(trace, violation.line))
    for smaller_header, subtrace in connected_subtraces(header, lines, violating):
        *earlier, last = subtrace
        if len(subtrace) > MAX_SHORT_TRACE_LINES:
            yield smaller_header, (*map(without_contents, earlier), last)
        yield smaller_header, subtrace


def _wrong_value_subsets(lines: Lines, violating: TraceLine) -> Iterator[Lines]:
    """If only values are wrong, drop writes to other values: keep their last writes, then all."""
    parts = list(result_paths(violating))
    if not parts or not all(map(_is_value, parts)):
        return
    *earlier, last = lines
    last = keep_results(last, [*parts, *filter(is_lifecycle, result_paths(last))])
    names = {fold(part[-1]) for part in parts}
    writes = {
        index: line.event
        for index, line in enumerate(earlier)
        if isinstance(line.event, RegSetValueEx)
    }
    same_name = [index for index, write in writes.items() if fold(write.name) in names]
    last_by_value = {(writes[index].key, fold(writes[index].name)): index for index in same_name}
    for kept in (last_by_value.values(), same_name):
        left_out = writes.keys() - kept
        yield (*(line for index, line in enumerate(earlier) if index not in left_out), last)


def _is_value(part: ResultPath) -> bool:
    return (part[0], len(part)) in {("registry", 4), ("stored", 5)}


def latest_occurrences(lines: Iterable[TraceLine], count: int) -> Lines:
    """Keep the last `count` occurrences of each event, ignoring the values that are written.

    >>> from clusckpt_spec.formats.events import NodeCrash, RegSetValueEx
    >>> events = [RegSetValueEx("N1", "S", "v", at) for at in (1, 2)]
    >>> events.insert(1, NodeCrash("N1"))
    >>> lines = tuple(TraceLine(at, event) for at, event in enumerate(events, 2))
    >>> [line.number for line in latest_occurrences(lines, 1)]
    [3, 4]
    """
    kept: dict[AnyEvent, deque[tuple[int, TraceLine]]] = defaultdict(lambda: deque(maxlen=count))
    for index, line in enumerate(lines):
        event = line.event
        if isinstance(event, RegSetValueEx):
            event = msgspec.structs.replace(event, value=0)
        kept[event].append((index, line))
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
    if violation.is_about_status:
        return keep_results(line, [RETURNED])
    if (wrong := violation.mismatch) and len(names := wrong.seen or ()) > 1:
        values = [
            part
            for part in filter(_is_value, result_paths(line))
            if part[: len(wrong.place)] == wrong.place and part[-1] in names
        ]
        return keep_results(line, values) if values else line
    # Only a part whose names all appear in the message can match; a line may have thousands.
    named = (
        part for part in result_paths(line) if all(name in violation.got for name in part[1:3])
    )
    got = violation.got.partition(EXCERPT)[0]
    alone = (keep_results(line, [part]) for part in named if part != RETURNED)
    return next((reduced for reduced in alone if describe_observation(reduced) == (got,)), line)


def without_contents(line: TraceLine) -> TraceLine:
    """Return a line with only its lifecycle results: status, states and owners."""
    return keep_results(line, [part for part in result_paths(line) if is_lifecycle(part)])


FIRST_LINE = 2
"""The number of the line after the header."""


class NotViolated(ValueError):
    """The violation to minimize is not the first violation of the trace."""


def minimize_trace(
    header: Header,
    lines: Iterable[TraceLine],
    rules: Rulebook,
    violation: Violation,
    *,
    max_work: int = MAX_WORK,
    progress: Progress | None = None,
    follower: FollowerFactory = follower_for,
    needed: Lines = (),
) -> Slice:
    """Return a minimal slice of a trace whose last line has the same violation.

    Args:
        header: the cluster at the start.
        lines: the trace; nothing after the violation is read.
        rules: the rulebook of the reading that finds the violation.
        violation: the first violation of the trace under that reading.
        max_work: the work budget. When it runs out, the best slice so far is returned.
        progress: called for every trial.
        follower: what replays a trial.
        needed: lines that the slice must keep, because they show the cause.

    Raises:
        NotViolated: if this is not the first violation of the trace under this reading.
    """
    trials = TrialRunner(rules, violation, max_work, progress, follower)
    trace = tuple(_lines_through(lines, violation.line)) if isinstance(lines, Iterator) else lines
    start = header
    whole = trace
    if related := _related_trace(header, trace, trials, needed):
        header = related.header
        trace = related.lines
    slicer = _Slicer(trials, *_coarse_pass(trials, header, trace, needed))
    is_shortest = slicer.shrink()
    if (
        slicer.header != start
        and not violation.is_reproduced_by(_violation(start, slicer.lines, trials))
        and not is_out_of_work()
    ):
        # A line became unnecessary only because the header was simplified.
        trials, count = TrialRunner(rules, violation, max_work, progress, follower), trials.count
        trials.count = count
        slicer = _Slicer(trials, *_coarse_pass(trials, start, whole, needed, keeps_header=True))
        is_shortest = slicer.shrink()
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
    )


def _violation(header: Header, lines: Lines, trials: TrialRunner) -> Violation | None:
    return report_of(trials.follower(header, trials.rules).follow_all(lines)).violation


def _related_trace(
    header: Header, trace: Iterable[TraceLine], trials: TrialRunner, needed: Lines
) -> Trace | None:
    """Drop the unrelated roots of a wide trace. This makes trials cheap, so it is not budgeted."""
    wanted = trials.wanted
    if (
        count_checkpoints(header, islice(_lines_through(trace, wanted.line), SETUP_LINES))
        <= MAX_NARROW_CHECKPOINTS
    ):
        return None
    lines = tuple(_lines_through(trace, wanted.line))
    for smaller_header, connected in islice(
        connected_subtraces(header, lines, violating_part(lines[-1], wanted)), 2
    ):
        fewer = reduce(_with_line, needed, connected)
        if is_well_formed(smaller_header, fewer) and wanted.is_reproduced_by(
            _violation(smaller_header, fewer, trials)
        ):
            return Trace(smaller_header, fewer)
    return None


def _coarse_pass(
    trials: TrialRunner,
    header: Header,
    trace: Iterable[TraceLine],
    needed: Lines,
    *,
    keeps_header: bool = False,
) -> Subtrace:
    """Return the first coarse subtrace with the same violation, or else the trace up to it.

    This also sets the origin that all trials must keep and, with `keeps_header`, their header.
    """
    wanted = trials.wanted
    platform = header.cluster.platform
    recent = latest_occurrences(_lines_through(trace, wanted.line), RECENT_OCCURRENCES)
    sighting = sighting_of(violating_part(recent[-1], wanted), platform)
    write = origin = None
    if sighting is not None:
        write = sighting.last_write(recent, platform)
        write = write or sighting.last_write(_lines_through(trace, wanted.line), platform)
        origin = sighting.origin(header, _with_line(recent, write), write)
    trials.is_faithful = lambda smaller, lines: (
        (smaller == header or not keeps_header)
        and {line.number for line in needed} <= {line.number for line in lines}
        and (sighting is None or sighting.origin(smaller, lines, write) == origin)
    )
    trials.last_work = wanted.line
    subtraces = (
        (header if keeps_header else smaller, reduce(_with_line, (write, *needed), lines))
        for smaller, lines in coarse_subtraces(header, trace, wanted, recent)
    )
    with suppress(BudgetExhausted):
        for subtrace, _ in groupby(subtraces):  # skip repeats
            if trials.reproduces(*subtrace):
                return subtrace
    return header, tuple(_lines_through(trace, wanted.line))


def _with_line(lines: Lines, needed: TraceLine | None) -> Lines:
    """Return the lines with one more, without its results, unless they include it."""
    if needed is None or any(line.number == needed.number for line in lines):
        return lines
    return tuple(sorted((*lines, keep_results(needed, ())), key=lambda line: line.number))


def _lines_through(lines: Iterable[TraceLine], number: int) -> Iterator[TraceLine]:
    for line in lines:
        yield line
        if line.number == number:
            return
    message = f"the trace has no line {number}; slice the trace in which the violation was found"
    raise NotViolated(message)


class _Slicer:
    """Holds the best slice so far. Every update preserves the violation."""

    def __init__(self, trials: TrialRunner, header: Header, lines: Lines) -> None:
        self._trials = trials
        self._baseline: list[TrialSummary] = []
        self._with_lifecycle = False
        self._violating = lines[-1]
        self.header = header
        self.lines = lines

    def shrink(self) -> bool:
        """Shrink the slice to a fixed point. Return False if the budget ran out first."""
        try:
            self._reduce_last_line()
            before: tuple[Header, Lines] | None = None
            while before != (self.header, self.lines):
                before = self.header, self.lines
                self._with_lifecycle = False
                self._remove_unconnected()
                self._remove_results(
                    lambda index, part: index < len(self.lines) - 1 and not is_lifecycle(part)
                )
                self._remove_events(lambda seen: bool(seen) and all(map(is_lifecycle, seen)))
                self._with_lifecycle = True
                self._remove_results(lambda _index, _part: True)
                self._remove_events(lambda seen: not seen)
                self._simplify_header()
        except BudgetExhausted:
            return False
        return True

    def _reduce_last_line(self) -> None:
        """Remove as much as possible of the contents observed in the last line."""
        *earlier, last = self.lines
        follower = self._trials.follower(self.header, self._trials.rules)
        for line in earlier:
            self._trials.last_work += follower.breadth
            follower.follow(line)
        wanted = self._trials.wanted

        def still_violates(kept: Iterable[ResultPath]) -> bool:
            with suppress(*UNDECIDED_ERRORS):
                rejection = follower.rejection_if_next(keep_results(last, [*kept]))
                return wanted.is_reproduced_by(violation_of(rejection) if rejection else None)
            return False

        if follower.has_ended or not still_violates(result_paths(last)):
            if is_out_of_work():
                raise BudgetExhausted
            message = (
                f"line {wanted.line} is not the first violation of {wanted.rule} under "
                f"{self._trials.rules.reading.name}; slice a violation that the oracle reports"
            )
            raise NotViolated(message)

        lifecycle = [part for part in result_paths(last) if is_lifecycle(part)]
        contents = tuple(part for part in result_paths(last) if not is_lifecycle(part))
        kept = minimal_subsequence(contents, lambda fewer: still_violates([*lifecycle, *fewer]))
        self.lines = (*earlier, keep_results(last, [*lifecycle, *kept]))
        needed = minimal_subsequence(lifecycle, lambda fewer: still_violates([*fewer, *kept]))
        self._violating = keep_results(last, [*needed, *kept])

    def _remove_unconnected(self) -> None:
        for header, lines in connected_subtraces(self.header, self.lines, self._violating):
            if self._trials.reproduces(header, lines):
                self.header = header
                self.lines = lines
                return

    def _remove_results(self, is_removable: Callable[[int, ResultPath], bool]) -> None:
        """Remove as many of the selected results as possible, and keep every event."""
        lines = self.lines
        removable = tuple(
            (index, part)
            for index, line in enumerate(lines)
            for part in result_paths(line)
            if is_removable(index, part)
        )

        def keeping(kept: Iterable[tuple[int, ResultPath]]) -> Lines:
            return remove_results(lines, set(removable).difference(kept))

        def still_violates(kept: tuple[tuple[int, ResultPath], ...]) -> bool:
            return self._accept_if(
                self._trials.reproduces(self.header, keeping(kept)), keeping(kept)
            )

        minimal_subsequence(removable, still_violates)
        self._baseline = self._trials.leave_one_out(
            self.header, self.lines, with_lifecycle=self._with_lifecycle
        )

    def _remove_events(self, is_removable: Callable[[Sequence[ResultPath]], bool]) -> None:
        """Remove as many lines as possible among those whose results satisfy a predicate."""
        earlier = self.lines[:-1]
        removable = tuple(line for line in earlier if is_removable(tuple(result_paths(line))))
        numbers = {line.number for line in removable}
        fixed = [line for line in self.lines if line.number not in numbers]

        def still_violates(fewer: tuple[TraceLine, ...]) -> bool:
            lines = tuple(sorted((*fixed, *fewer), key=lambda line: line.number))
            is_valid = self._is_slice(self.header, lines) and self._removed_results_are_redundant(
                lines
            )
            return self._accept_if(is_valid, lines)

        minimal_subsequence(removable, still_violates)

    def _removed_results_are_redundant(self, lines: Lines) -> bool:
        """Return whether the violation survives if the dropped lines lose only their results."""
        kept = {line.number for line in lines}
        removed = [index for index, line in enumerate(self.lines) if line.number not in kept]
        results = {(index, part) for index in removed for part in result_paths(self.lines[index])}
        if not results:
            return True
        trial = self._trials.outcome(self.header, remove_results(self.lines, results))
        is_same = self._trials.wanted.is_reproduced_by(trial.violation)
        return is_same or trial.kind is VerdictKind.UNDECIDED

    def _accept_if(self, is_slice: bool, lines: Lines) -> bool:  # noqa: FBT001 - a test result
        """Keep the lines if they are a slice, so that it is available when the budget runs out."""
        if is_slice:
            self.lines = lines
        return is_slice

    def _simplify_header(self) -> None:
        """Remove the parts of the initial cluster that the violation does not need."""
        while (
            header := next(
                filter(self._is_slice_with_header, simpler_headers(self.header, self.lines)), None
            )
        ) is not None:
            self.header = header

    def _is_slice_with_header(self, header: Header) -> bool:
        return self._is_slice(header, self.lines)

    def _is_slice(self, header: Header, lines: Lines) -> bool:
        """Return whether the violation is the same and each result is needed just as before."""
        if not self._trials.reproduces(header, lines):
            return False
        summaries = self._trials.leave_one_out(header, lines, with_lifecycle=self._with_lifecycle)
        return summaries == self._baseline


def simpler_headers(header: Header, lines: Lines) -> Iterable[Header]:
    """Yield headers that each lack one element, such as a resource, root, group, node or key."""
    start = ResetParams(header.cluster, header.registry, header.containers)
    for simpler_start in simpler_starts(start, [line.event for line in lines]):
        yield msgspec.structs.replace(
            header,
            cluster=simpler_start.cluster,
            registry=simpler_start.registry,
            containers=simpler_start.containers,
        )
