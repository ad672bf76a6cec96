"""`clusckpt-check/1`: the report of `clusckpt check`, with a verdict for each trace."""

from typing import Any, ClassVar, Final, Literal

import msgspec
from msgspec import UNSET, UnsetType

from clusckpt_spec.formats.result import Result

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
    """Another rule that may be the violated one, and the `decisive` observation."""

    rule: str
    decisive: str


class ViolationRecord(_Part, frozen=True):
    """An `event` that violates a rule: the observed result (`got`) and the `allowed` ones.

    `sentence` and `source` state the rule. `or_else` is set if the observations do not show which
    of two rules is violated, such as that of the capture and that of the restore. The first line of
    `cause` says what was seen, and any others what may have caused it.
    """

    rule: str
    line: int
    event: str
    got: str
    allowed: tuple[str, ...]
    sentence: str
    source: str
    or_else: OtherRuleRecord | None = None
    cause: str = ""


class AssumedEvents(_Part, frozen=True):
    """Unlogged `events` that are assumed just `before` or after a line to explain the trace."""

    line: int
    before: bool
    events: tuple[dict[str, Any], ...]


class AssumptionRecord(_Part, frozen=True):
    """What a trace needs but does not show (`text`), and the `decisive` observation."""

    kind: AssumptionKind
    line: int
    text: str
    decisive: str


class InferenceRecord(_Part, frozen=True):
    """What a pass infers although no line states it (`text`), and the `resources` that it concerns.

    It happened `after` one line and `before` another; line 1 is the header. For a request that
    returned an error, both are its own line.
    """

    kind: Literal["failure", "failover", "refused request", "uncertain request"]
    resources: tuple[str, ...]
    after: int
    before: int
    text: str


class ReadingReport(_Part, frozen=True):
    """The verdict under one reading.

    `explained` is the number of lines accepted before the first violation or the end of the trace.
    `decisive` says why a trace is undecided, and what would decide it. `reason` is the stable code
    for that. Its `violations` are then only possible. Only reports up to 0.17.0 have `assumed`.
    `order` has the line numbers, in the accepted order, of each stretch that was reordered.
    """

    reading: str
    verdict: ReadingVerdict
    explained: int
    violations: tuple[ViolationRecord, ...] = ()
    assumed: tuple[AssumedEvents, ...] = ()
    decisive: str = ""
    order: tuple[tuple[int, ...], ...] = ()
    reason: str = ""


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
    """The basis of a `conforms` verdict: the rules tested, and the trees `not_looked_at`.

    `first_lines` is set if only that many lines of a long trace were examined.
    """

    rules: tuple[str, ...]
    not_looked_at: tuple[TreeNotRead, ...]
    first_lines: int | None = None


INSERTED: Final = 0
"""The `line` of a step that no line of the trace has, such as the end of the capture delay."""


class ToldLine(_Part, frozen=True):
    """A line of a trace, with a plain-text description (`told`).

    `is_implied` marks a move or a request that is implied by a later entry for the same line.
    `line` is 0 for a step that was inserted.
    """

    line: int
    told: str
    is_implied: bool = False


class SliceRecord(_Part, frozen=True):
    """The `lines` that reproduce the first violation; `is_shortest` if minimization finished."""

    is_shortest: bool
    lines: tuple[ToldLine, ...]


class ChoiceEvidence(_Part, frozen=True):
    """The choices of one ambiguity that a trace has `supported` or `refuted`."""

    ambiguity: str
    question: str
    supported: tuple[str, ...]
    refuted: tuple[str, ...]


class EvidenceRecord(_Part, frozen=True):
    """A trace's evidence on the ambiguities, relative to a reading that explains it (`next_to`).

    `outcome` says whether the source of the trace reports its outcome.
    """

    next_to: str | None
    outcome: Literal["reported", "inferred"]
    ambiguities: tuple[ChoiceEvidence, ...]


class LogFile(_Part, frozen=True):
    """The `path` of one file of a trace. The report numbers its `lines` from `first_line` on."""

    path: str
    first_line: int
    lines: int


class LogWarning(_Part, frozen=True):
    """A defect of the log (`text`), which could explain a violation or hide one."""

    kind: Literal[
        "cut line",
        "lost lines",
        "duplicate",
        "no start",
        "no log",
        "times",
        "clocks",
        "other messages",
        "no events",
        "no write",
        "logger",
        "no target",
    ]
    line: int
    text: str


class LossRecord(_Part, frozen=True):
    """Data that a run has lost although the rules allow that, and the line that shows it.

    `writes` are the lines of the lost writes. There are none if the line `shown_by` starts another
    instance, which overwrites the key.
    """

    shown_by: int
    writes: tuple[int, ...] = ()


class TraceReport(_Part, frozen=True, kw_only=True):
    """The verdict on one trace.

    If a single reading was selected, `explained`, `violations`, `assumed`, `decisive` and `order`
    contain its report. Otherwise `readings` has one report per reading, `deciding` names those that
    determine the verdict, and `consistent_with` those that explain the trace. `violations` then
    repeats those of the deciding reading, if no reading passes the trace. `silences` lists other
    choices that would explain it, and `all_choices_tried` is false if a limit ended that search.
    An undecided trace always has the `decisive` and the `reason` of the deciding reading.

    `assumptions` lists what would explain an undecided trace; for another verdict, it lists the
    resource failures that it assumes. `strict` is true if only the ordinary run was checked.
    `rests_on` is the basis of a pass, `slice` reproduces a violation, and `again` is the command
    that reproduces the verdict. `advice` is about data that was lost although the rules allow it.
    Under windows-observed, `lost_setting` says where the last lost setting was written and lost,
    and `recovery` has the steps that recover it. `evidence` is set with `--evidence`.
    `inferred` lists the failures, failovers and refusals that a pass takes from polls and errors.
    `warnings` lists defects of the log. `files` is set if the trace was read from several files.
    `untested` is the code of the reason that `--allow-untested` has accepted in a pass.
    `losses` has the lines of each loss that `advice` describes.
    """

    trace: str
    warnings: tuple[LogWarning, ...] = ()
    verdict: TraceVerdict
    again: str
    assumptions: tuple[AssumptionRecord, ...] = ()
    reading: str = ""
    explained: int | UnsetType = UNSET
    violations: tuple[ViolationRecord, ...] = ()
    assumed: tuple[AssumedEvents, ...] = ()
    decisive: str = ""
    reason: str = ""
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
    files: tuple[LogFile, ...] = ()
    inferred: tuple[InferenceRecord, ...] = ()
    untested: str = ""
    losses: tuple[LossRecord, ...] = ()


class AgainstReading(_Part, frozen=True):
    """The first trace that a reading does not explain, and its verdict."""

    reading: str
    trace: str
    verdict: ReadingVerdict


class TogetherReport(_Part, frozen=True):
    """The readings that are `consistent_with` all traces, and a trace `against` each other one."""

    consistent_with: tuple[str, ...]
    against: tuple[AgainstReading, ...]


class UnreadableTrace(_Part, frozen=True):
    """A file that is not a valid trace: the problem (`got`), what is `allowed`, a hint (`next`).

    A simple problem also has a one-line `summary`.
    """

    trace: str
    got: str
    allowed: str
    next: str
    line: int | None = None
    summary: str = ""


class CheckReport(_Part, Result, frozen=True):
    """The complete report. Every input is listed in either `traces` or `unreadable`.

    `together` is set for several traces under several readings. `required_not_tested` has the rules
    of `--require` that no trace tested, unless one violates, and `how_to_test` the advice for each.
    """

    format: Literal["clusckpt-check/1"]
    traces: tuple[TraceReport, ...]
    together: TogetherReport | None = None
    unreadable: tuple[UnreadableTrace, ...] = ()
    required_not_tested: tuple[str, ...] = ()
    how_to_test: tuple[str, ...] = ()

    _renderer: ClassVar[str] = "clusckpt.checking.text:as_text"

    @property
    def status(self) -> int:
        """The exit status: 2 unreadable, else 1 violation, else 3 undecided or untested, else 0."""
        verdicts = {trace.verdict for trace in self.traces}
        if self.unreadable:
            return 2
        if "violates" in verdicts:
            return 1
        return 3 if self.required_not_tested or verdicts & {"undecided", "unspecified"} else 0
