"""Underspecified: what no shipped reading allows, and the documents do not rule out.

Every reading makes one choice wherever the documents differ or are silent. If a trace is explained
once a single choice is made otherwise, then it breaks no document: it is unspecified.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Final

from clusckpt.core.rules import Rulebook, rulebook
from clusckpt.oracle.clock_skew import skew_windows
from clusckpt.oracle.decomposition import follower_for
from clusckpt.oracle.decomposition.layout import near_the_end
from clusckpt.oracle.evidence import asking, with_choice
from clusckpt.oracle.search_mode import SearchMode
from clusckpt.oracle.verdict import Report
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import Reading


def reports_on(
    header: Header,
    lines: Iterable[TraceLine],
    rulebooks: Iterable[Rulebook],
    mode: SearchMode = SearchMode.EVERY,
    *,
    goes_on: bool = False,
) -> dict[str, Report]:
    """The report under each reading, by its name; each line is read once and not kept.

    Args:
        header: the cluster at the start.
        lines: the events with what was returned and observed; read no further than needed.
        rulebooks: those of the readings to judge by.
        mode: how many of the possible states are followed.
        goes_on: whether a trace is followed on after its first violation.
    """
    followers = {
        rules.reading.name: follower_for(header, rules, goes_on=goes_on, mode=mode)
        for rules in rulebooks
    }
    if followers:
        for window in skew_windows(lines, header.skew):
            all_ended = True
            for follower in followers.values():
                follower.follow_window(window)
                all_ended &= follower.has_ended
            if all_ended:
                break
    return {name: one.report() for name, one in followers.items()}


MOST_LINES: Final = 2_000
"""So many lines are followed in all; each choice takes those up to where it breaks a rule."""


@dataclass(frozen=True, slots=True)
class OpenChoice:
    """A choice that the documents leave open, with which a reading explains a trace."""

    reading: str
    ambiguity: AmbiguityID
    choice: str


@dataclass(frozen=True, slots=True)
class OpenChoices:
    """The choices that were found; whether every choice was tried, or the trace is too long."""

    found: tuple[OpenChoice, ...] = ()
    is_complete: bool = True


def open_choices(
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    settled: Container[str] = (),
) -> OpenChoices:
    """The single choices that would explain a trace, next to the first reading that has any.

    Args:
        header: the cluster at the start.
        lines: the trace, which none of the readings explains.
        readings: those of which one choice at a time is changed, the likeliest first.
        settled: ambiguities of which no other choice is tried.
    """
    tried = _Tried(header)
    trace = tuple(islice(lines, MOST_LINES))
    for reading in readings:
        explained = tried.explained(reading, trace)
        if explained == len(trace):
            # The rule is broken further on: every choice would seem to explain what was read.
            return OpenChoices(is_complete=False)
        near = near_the_end(header, trace[: explained + 1])
        found: list[OpenChoice] = []
        for open_choice in next_to(reading, header, near):
            if open_choice.ambiguity in settled:
                continue
            other = with_choice(reading, open_choice.ambiguity, open_choice.choice)
            if all(tried.explained(other, part) == len(part) for part in (near, trace)):
                found.append(open_choice)
            if tried.lines >= MOST_LINES:
                return OpenChoices(tuple(found), is_complete=False)
        if found:
            return OpenChoices(tuple(found))
    return OpenChoices()


class _Tried:
    """Trials of readings, with the number of lines that they took."""

    def __init__(self, header: Header) -> None:
        self._header = header
        self.lines = 0

    def explained(self, reading: Reading, trace: Sequence[TraceLine]) -> int:
        """How many lines a likely run explains."""
        reports = reports_on(self._header, trace, [rulebook(reading)], SearchMode.LIKELY)
        explained = reports[reading.name].explained
        self.lines += explained + 1
        return explained


def next_to(reading: Reading, header: Header, trace: Sequence[TraceLine]) -> Iterator[OpenChoice]:
    """Every other choice that can make a difference, those that were asked for last first."""
    _, asked = asking(lambda rules: reports_on(header, trace, [rules], SearchMode.LIKELY), reading)
    for ambiguity in reversed(asked):
        for choice in AMBIGUITIES[ambiguity].choices:
            if choice.name != reading[ambiguity]:
                yield OpenChoice(reading.name, ambiguity, choice.name)
