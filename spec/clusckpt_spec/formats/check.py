"""`clusckpt-check/1`: what `clusckpt check` came to, trace by trace."""

from typing import Any, Final, Literal

import msgspec
from msgspec import UNSET, UnsetType

CHECK_FORMAT: Final = "clusckpt-check/1"

ReadingVerdict = Literal["conforms", "violates", "undecided"]
"""What a trace comes to under one reading."""

TraceVerdict = Literal[
    "conforms", "violates", "undecided", "allowed only under readings", "unspecified"
]
"""What it comes to under all that decide."""


class _Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What every structure of the format has in common."""


class OtherRuleRecord(_Part, frozen=True):
    """A rule that may be the broken one instead, and the observation that would tell."""

    rule: str
    decisive: str


class ViolationRecord(_Part, frozen=True):
    """A line that no rule allows: what came, what was allowed, and the rule with its source."""

    rule: str
    line: int
    event: str
    got: str
    allowed: tuple[str, ...]
    sentence: str
    source: str
    or_else: OtherRuleRecord | None = None


class AssumedEvents(_Part, frozen=True):
    """Events, as in a trace, that it lacks and that explain it, right before or after a line."""

    line: int
    before: bool
    events: tuple[dict[str, Any], ...]


class ReadingReport(_Part, frozen=True):
    """The verdict under one reading; `explained` lines came before the end or a violation."""

    reading: str
    verdict: ReadingVerdict
    explained: int
    violations: tuple[ViolationRecord, ...] = ()
    assumed: tuple[AssumedEvents, ...] = ()
    decisive: str = ""


class SilenceRecord(_Part, frozen=True):
    """A choice that no reading makes and that would explain the trace, next to a reading."""

    reading: str
    ambiguity: str
    choice: str


class TreeNotRead(_Part, frozen=True):
    """A tree that the cluster service wrote on a node, and that nobody looked at."""

    line: int
    root: str
    node: str


class RestsOn(_Part, frozen=True):
    """What the verdict that a trace conforms rests on."""

    rules: tuple[str, ...]
    not_looked_at: tuple[TreeNotRead, ...]


class ToldLine(_Part, frozen=True):
    """A line of the trace, in words."""

    line: int
    told: str


class SliceRecord(_Part, frozen=True):
    """The few lines that explain the first violation."""

    is_shortest: bool
    lines: tuple[ToldLine, ...]


class ChoiceEvidence(_Part, frozen=True):
    """What a trace says about one question that the documents leave open."""

    ambiguity: str
    question: str
    supported: tuple[str, ...]
    refuted: tuple[str, ...]


class EvidenceRecord(_Part, frozen=True):
    """What a trace says about all of them, next to a reading that explains it, if one does."""

    next_to: str | None
    outcome: Literal["reported", "inferred"]
    ambiguities: tuple[ChoiceEvidence, ...]


class TraceReport(_Part, frozen=True, kw_only=True):
    """The verdict on one trace.

    If one reading was chosen, its report stands here field by field, from `reading` to `decisive`;
    else `readings` has those of all, with `consistent_with` and `silences`. `again` is the command
    that shows the verdict again.
    """

    trace: str
    verdict: TraceVerdict
    again: str
    reading: str = ""
    explained: int | UnsetType = UNSET
    violations: tuple[ViolationRecord, ...] = ()
    assumed: tuple[AssumedEvents, ...] = ()
    decisive: str = ""
    consistent_with: tuple[str, ...] | UnsetType = UNSET
    silences: tuple[SilenceRecord, ...] | UnsetType = UNSET
    readings: tuple[ReadingReport, ...] | UnsetType = UNSET
    rests_on: RestsOn | None = None
    advice: tuple[str, ...] = ()
    slice: SliceRecord | None = None
    evidence: EvidenceRecord | None = None


class AgainstReading(_Part, frozen=True):
    """The first trace that a reading does not explain, and the verdict on it."""

    reading: str
    trace: str
    verdict: ReadingVerdict


class TogetherReport(_Part, frozen=True):
    """What several traces come to, if one implementation left them all."""

    consistent_with: tuple[str, ...]
    against: tuple[AgainstReading, ...]


class UnreadableTrace(_Part, frozen=True):
    """A file that is no trace: what came, at which line if it is about one, and what to do next."""

    trace: str
    got: str
    allowed: str
    next: str
    line: int | None = None


class CheckReport(_Part, frozen=True):
    """The whole report: every trace is in `traces` or in `unreadable`."""

    format: Literal["clusckpt-check/1"]
    traces: tuple[TraceReport, ...]
    together: TogetherReport | None = None
    unreadable: tuple[UnreadableTrace, ...] = ()
