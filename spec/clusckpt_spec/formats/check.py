"""`clusckpt-check/1`: the report of `clusckpt check`, with a verdict for each trace."""

from typing import Any, Final, Literal

import msgspec
from msgspec import UNSET, UnsetType

CHECK_FORMAT: Final = "clusckpt-check/1"

ReadingVerdict = Literal["conforms", "violates", "undecided"]
"""The verdict on a trace under one reading."""

TraceVerdict = Literal[
    "conforms", "violates", "undecided", "allowed only under readings", "unspecified"
]
"""The combined verdict on a trace under all deciding readings."""

AssumptionKind = Literal[
    "pending",
    "failed restore",
    "resource failure",
    "unlogged events",
    "order",
    "late capture",
    "unusual run",
]
"""Why the ordinary run does not explain a trace. It is an `unusual run` if no cause was found."""


class _Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What every structure of the format has in common."""


class OtherRuleRecord(_Part, frozen=True):
    """Another rule that may be the violated one, and the observation that would decide."""

    rule: str
    decisive: str


class ViolationRecord(_Part, frozen=True):
    """A trace line that violates a rule: the actual and allowed results, and the rule's text."""

    rule: str
    line: int
    event: str
    got: str
    allowed: tuple[str, ...]
    sentence: str
    source: str
    or_else: OtherRuleRecord | None = None


class AssumedEvents(_Part, frozen=True):
    """Unlogged events that must be assumed just before or after a line to explain the trace."""

    line: int
    before: bool
    events: tuple[dict[str, Any], ...]


class AssumptionRecord(_Part, frozen=True):
    """Something that a passing trace needs but does not show, and the observation that decides."""

    kind: AssumptionKind
    line: int
    text: str
    decisive: str


class ReadingReport(_Part, frozen=True):
    """The verdict under one reading.

    `explained` is the number of lines accepted before the first violation or the end of the trace.
    `order` has the line numbers, in the accepted order, of each window that had to be reordered.
    """

    reading: str
    verdict: ReadingVerdict
    explained: int
    violations: tuple[ViolationRecord, ...] = ()
    assumed: tuple[AssumedEvents, ...] = ()
    decisive: str = ""
    order: tuple[tuple[int, ...], ...] = ()


class SilenceRecord(_Part, frozen=True):
    """A choice that no built-in reading makes, but that would let `reading` explain the trace."""

    reading: str
    ambiguity: str
    choice: str


class TreeNotRead(_Part, frozen=True):
    """A tree that the Cluster service wrote to a node and that the trace never observes."""

    line: int
    root: str
    node: str


class RestsOn(_Part, frozen=True):
    """The basis of a `conforms` verdict: the rules exercised and the trees never observed.

    `first_lines` is set if only that many lines of a long trace were examined.
    """

    rules: tuple[str, ...]
    not_looked_at: tuple[TreeNotRead, ...]
    first_lines: int | None = None


class ToldLine(_Part, frozen=True):
    """A trace line with a plain-text description."""

    line: int
    told: str


class SliceRecord(_Part, frozen=True):
    """The trace lines needed to reproduce the first violation."""

    is_shortest: bool
    lines: tuple[ToldLine, ...]


class ChoiceEvidence(_Part, frozen=True):
    """The choices of one ambiguity that a trace supports or refutes."""

    ambiguity: str
    question: str
    supported: tuple[str, ...]
    refuted: tuple[str, ...]


class EvidenceRecord(_Part, frozen=True):
    """A trace's evidence on the ambiguities, relative to a reading that explains it (`next_to`)."""

    next_to: str | None
    outcome: Literal["reported", "inferred"]
    ambiguities: tuple[ChoiceEvidence, ...]


class TraceReport(_Part, frozen=True, kw_only=True):
    """The verdict on one trace.

    If a single reading was selected, the fields from `reading` to `order` contain its report.
    Otherwise `readings` contains one report per reading, and `consistent_with` and `silences` are
    set; `violations` then repeats those of the deciding reading, if no reading passes the trace.
    `again` is the command that reproduces the verdict. `strict` is true if only the ordinary run
    was checked. `errors` lists the parts of the report that an internal error left out.
    """

    trace: str
    verdict: TraceVerdict
    again: str
    assumptions: tuple[AssumptionRecord, ...] = ()
    reading: str = ""
    explained: int | UnsetType = UNSET
    violations: tuple[ViolationRecord, ...] = ()
    assumed: tuple[AssumedEvents, ...] = ()
    decisive: str = ""
    order: tuple[tuple[int, ...], ...] = ()
    deciding: tuple[str, ...] = ()
    consistent_with: tuple[str, ...] | UnsetType = UNSET
    silences: tuple[SilenceRecord, ...] | UnsetType = UNSET
    readings: tuple[ReadingReport, ...] | UnsetType = UNSET
    all_choices_tried: bool = True
    rests_on: RestsOn | None = None
    advice: tuple[str, ...] = ()
    lost_setting: tuple[str, ...] = ()
    recovery: tuple[str, ...] = ()
    slice: SliceRecord | None = None
    evidence: EvidenceRecord | None = None
    strict: bool = False
    errors: tuple[str, ...] = ()


class AgainstReading(_Part, frozen=True):
    """The first trace that a reading does not explain, and its verdict."""

    reading: str
    trace: str
    verdict: ReadingVerdict


class TogetherReport(_Part, frozen=True):
    """The combined result for several traces from the same implementation."""

    consistent_with: tuple[str, ...]
    against: tuple[AgainstReading, ...]


class UnreadableTrace(_Part, frozen=True):
    """A file that is not a valid trace: the problem, the expected input, a hint and the line."""

    trace: str
    got: str
    allowed: str
    next: str
    line: int | None = None
    summary: str = ""


class CheckReport(_Part, frozen=True):
    """The complete report. Every input is listed in either `traces` or `unreadable`."""

    format: Literal["clusckpt-check/1"]
    traces: tuple[TraceReport, ...]
    together: TogetherReport | None = None
    unreadable: tuple[UnreadableTrace, ...] = ()

    @property
    def status(self) -> int:
        """The exit status: 2 unreadable, else 1 violation, else 3 without a verdict, else 0."""
        verdicts = {trace.verdict for trace in self.traces}
        if self.unreadable:
            return 2
        if "violates" in verdicts:
            return 1
        return 3 if verdicts & {"undecided", "unspecified"} else 0
