"""`clusckpt-conformance/1`: what a conformance run has shown about an implementation."""

from typing import Final, Literal

import msgspec

from clusckpt_spec.formats.adapter import Implementation

CONFORMANCE_FORMAT: Final = "clusckpt-conformance/1"

Verdict = Literal["conforms", "violates", "undecided"]


class _Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What every structure of the format has in common."""


class RuleResult(_Part, frozen=True):
    """One rule: whether it was broken, how many executions put it to the test, why if none did."""

    rule: str
    verdict: Literal["conforms", "violates", "not exercised"]
    executions: int = 0
    reason: str = ""


class FindingRecord(_Part, frozen=True):
    """A broken rule with its shortest program, told and as a trace, line by line.

    `instead_of` has the rules that the run was asked for, and whose breach shows as that of this
    one. `steady` is false if the system answered otherwise when the program was run once more.
    """

    rule: str
    readings: tuple[str, ...]
    got: str
    allowed: tuple[str, ...]
    story: tuple[str, ...]
    trace: tuple[str, ...]
    instead_of: tuple[str, ...] = ()
    steady: bool = True


class ReadingResult(_Part, frozen=True):
    """The verdict under one reading, with the rule that is broken if one is."""

    reading: str
    verdict: Verdict
    rule: str = ""


class FaultRecord(_Part, frozen=True):
    """A fault of the implementation: what it was, at which call, how often, and what to do."""

    kind: str
    method: str
    detail: str
    advice: str
    times: int = 1


class TriedRecord(_Part, frozen=True):
    """A kind of data, key or life cycle: how many programs had it, and why if none had."""

    group: str
    kind: str
    programs: int = 0
    reason: str = ""


class CaseRecord(_Part, frozen=True):
    """One test case of a fixed suite; `detail` is the counterexample or the reason."""

    name: str
    verdict: Literal["conforms", "violates", "undecided", "skipped"]
    detail: str = ""


class DecidedRecord(_Part, frozen=True):
    """The choices of an ambiguity that a run ruled out; `specified` is that of windows-observed."""

    ambiguity: str
    question: str
    possible: tuple[str, ...]
    refuted: tuple[str, ...]
    specified: str


class ConformanceReport(_Part, frozen=True):
    """The whole report; `consistent` are the readings that explain everything that was seen.

    `findings` speak against the implementation: no reading explains them, or none the whole run.
    `refutations` tell what other readings would have, and are no violations. `kit` is the version
    of clusckpt, `date` the day, `interrupted` says that somebody ended the run early, and
    `own_choices` what the implementation chose where no document decides.
    `calls` were answered, so many of each; `unsupported` were left out, because the system said
    that it does not support them. `undecided` counts executions that the oracle gave up.
    """

    format: Literal["clusckpt-conformance/1"]
    implementation: Implementation
    verdict: Verdict
    readings: tuple[ReadingResult, ...]
    consistent: tuple[str, ...]
    rules: tuple[RuleResult, ...]
    seed: int
    budget: str
    programs: int
    executions: int
    seconds: float
    findings: tuple[FindingRecord, ...] = ()
    refutations: tuple[FindingRecord, ...] = ()
    faults: tuple[FaultRecord, ...] = ()
    undecided: int = 0
    calls: dict[str, int] = {}
    unsupported: dict[str, int] = {}
    actions: tuple[str, ...] = ()
    ambiguities: tuple[str, ...] = ()
    tried: tuple[TriedRecord, ...] = ()
    own_choices: tuple[str, ...] = ()
    interrupted: bool = False
    kit: str = ""
    date: str = ""
    programs_not_run: int = 0
    without_status: tuple[str, ...] = ()
    always_refused: tuple[str, ...] = ()
    required_not_tested: tuple[str, ...] = ()
    pairs_covered: int = 0
    pairs_not_covered: tuple[tuple[str, str], ...] = ()
    features_not_supported: tuple[str, ...] = ()
    suite: str = ""
    cases: tuple[CaseRecord, ...] = ()
    decided: tuple[DecidedRecord, ...] = ()
