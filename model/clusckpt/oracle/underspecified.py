"""Detect traces that every built-in reading rejects but that the documents do not rule out.

A reading makes one choice wherever the documents disagree or are silent. If changing a single
choice explains a trace, the trace contradicts no document, and its verdict is `unspecified`.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import Final

from clusckpt.core.rules import Rulebook, rulebook
from clusckpt.oracle.budget import is_out_of_work
from clusckpt.oracle.evidence import record_ambiguities, with_choice
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.histories.expansion import history_of
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import Header, Trace, TraceLine
from clusckpt_spec.readings import Reading


def reports_by_reading(
    header: Header,
    lines: Iterable[TraceLine],
    rulebooks: Iterable[Rulebook],
    *,
    keep_going: bool = False,
) -> dict[str, Report]:
    """Return the report under each reading, by name. The lines are read once.

    Args:
        header: the cluster at the start.
        lines: the events with their statuses and observations, read only as far as needed.
        rulebooks: the rulebooks of the readings to check the trace under.
        keep_going: whether to continue after the first violation.
    """
    followers = {
        rules.reading.name: FactoredFollower(header, rules, keep_going=keep_going)
        for rules in rulebooks
    }
    history = history_of(header, lines)
    if history or len(followers) == 1:
        return {name: follower.follow_all(history or lines) for name, follower in followers.items()}
    for line in lines if followers else ():
        for follower in followers.values():
            follower.follow(line)
        if all(follower.has_ended for follower in followers.values()):
            break
    return {name: follower.report() for name, follower in followers.items()}


MAX_SEARCH_LINES: Final = 2_000
"""The budget, in lines, for all trials. A trial uses the lines up to its first violation."""


LINES_PER_ROOT: Final = 4
"""The cost of a checkpoint in a trial, in lines."""


def count_checkpoints(header: Header, lines: Iterable[TraceLine] = ()) -> int:
    """Count the checkpoints at the start of a trace, and those that its control codes name."""
    named = {
        (line.event.resource, line.event.input)
        for line in lines
        if isinstance(line.event, ClusterResourceControl)
    }
    return len(named) + sum(
        len(resource.registry_checkpoints) + len(resource.crypto_checkpoints)
        for resource in header.cluster.resources
    )


@dataclass(frozen=True, slots=True)
class OpenChoice:
    """A choice that the documents leave open and that makes a reading explain a trace."""

    reading: str
    ambiguity: AmbiguityID
    choice: str


@dataclass(frozen=True, slots=True)
class OpenChoices:
    """The open choices that were found. `is_complete` is false if a limit cut the search short."""

    found: tuple[OpenChoice, ...] = ()
    is_complete: bool = True


def open_choices(
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    settled: Container[str] = (),
    minimized: Trace | None = None,
) -> OpenChoices:
    """Return the single choices that explain a trace, for the first reading that has any.

    Args:
        header: the cluster at the start.
        lines: the trace, which none of the readings explains.
        readings: the readings to vary, one choice at a time, the most likely first.
        settled: ambiguities not to vary.
        minimized: a short trace with the same violation, on which each choice is tried first.
    """
    trace = Trace(header, tuple(islice(lines, MAX_SEARCH_LINES)))
    short, work, is_complete = minimized or trace, 0, True
    for reading in readings:
        choices: list[OpenChoice] = []
        for open_choice in alternative_choices(reading, short.header, short.lines):
            if open_choice.ambiguity in settled:
                continue
            other = with_choice(reading, open_choice.ambiguity, open_choice.choice)
            for tried in (short, trace) if minimized else (trace,):
                report = _trial(tried, other)
                work += (
                    report.explained
                    + 1
                    + count_checkpoints(tried.header, tried.lines) * LINES_PER_ROOT
                )
                is_complete &= report.kind is not VerdictKind.UNDECIDED
                if report.kind is not VerdictKind.CONFORMS:
                    break
            else:
                if len(trace.lines) < MAX_SEARCH_LINES:
                    choices.append(open_choice)
            if work >= MAX_SEARCH_LINES or is_out_of_work():
                return OpenChoices(tuple(choices), is_complete=False)
        if choices:
            return OpenChoices(tuple(choices))
    return OpenChoices(is_complete=is_complete and not is_out_of_work())


MAX_TRIAL_STATES: Final = 20_000
"""A trial ends undecided after this many states, summed over its lines."""


def _trial(trace: Trace, reading: Reading) -> Report:
    follower, states = FactoredFollower(trace.header, rulebook(reading)), 0
    if history := history_of(trace.header, trace.lines):
        return follower.follow_all(history)
    for line in trace.lines:
        follower.follow(line)
        if follower.has_ended:
            break
        states += follower.breadth
        if states > MAX_TRIAL_STATES:
            return replace(follower.report(), kind=VerdictKind.UNDECIDED)
    return follower.report()


def alternative_choices(
    reading: Reading, header: Header, trace: Sequence[TraceLine]
) -> Iterator[OpenChoice]:
    """Yield each other choice that could change the verdict, most recently consulted first."""
    _, asked = record_ambiguities(lambda rules: reports_by_reading(header, trace, [rules]), reading)
    for ambiguity in reversed(asked):
        for choice in AMBIGUITIES[ambiguity].choices:
            if choice.name != reading[ambiguity]:
                yield OpenChoice(reading.name, ambiguity, choice.name)
