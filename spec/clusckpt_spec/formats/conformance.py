"""`clusckpt-conformance/1`: the report of a conformance run."""

from typing import Final, Literal

import msgspec

from clusckpt_spec.formats.adapter import Implementation

CONFORMANCE_FORMAT: Final = "clusckpt-conformance/1"

Verdict = Literal["conforms", "violates", "undecided"]


class _Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What every structure of the format has in common."""


class RuleResult(_Part, frozen=True):
    """The result for one rule: the verdict, the executions that tested it, or why none did."""

    rule: str
    verdict: Literal["conforms", "violates", "not exercised"]
    executions: int = 0
    reason: str = ""


class FindingRecord(_Part, frozen=True):
    """A rule violation with its minimized program, as readable steps (`story`) and as a trace.

    `instead_of` lists the requested rules whose violation is reported as a violation of this rule.
    `steady` is false if rerunning the program gave a different result. `check` is the command that
    checks the saved trace, if it was saved.
    """

    rule: str
    readings: tuple[str, ...]
    got: str
    allowed: tuple[str, ...]
    story: tuple[str, ...]
    trace: tuple[str, ...]
    instead_of: tuple[str, ...] = ()
    steady: bool = True
    check: str = ""


class ReadingResult(_Part, frozen=True):
    """The verdict under one reading, with the violated rule, if any."""

    reading: str
    verdict: Verdict
    rule: str = ""


class FaultRecord(_Part, frozen=True):
    """An implementation fault: its kind, the failing call, details, advice and a count."""

    kind: str
    method: str
    detail: str
    advice: str
    times: int = 1


class TriedRecord(_Part, frozen=True):
    """The number of programs that covered a kind of data, key or life cycle, or why none did."""

    group: str
    kind: str
    programs: int = 0
    reason: str = ""


class CaseRecord(_Part, frozen=True):
    """One test case of a fixed suite. `detail` is the counterexample or the reason."""

    name: str
    verdict: Literal["conforms", "violates", "undecided", "skipped"]
    detail: str = ""


class DecidedRecord(_Part, frozen=True):
    """The choices of an ambiguity that a run ruled out.

    `specified` is the choice that windows-observed makes. `tolerated` is true if the run ruled that
    choice out but is consistent with windows-observed, because no document requires the choice.
    """

    ambiguity: str
    question: str
    possible: tuple[str, ...]
    refuted: tuple[str, ...]
    specified: str
    tolerated: bool = False


class ConformanceReport(_Part, frozen=True):
    """The complete report. `consistent` lists the readings that explain every observation.

    `findings` are violations: either no reading explains them, or no single reading explains the
    entire run. `refutations` rule out other readings and are not violations. `kit` is the clusckpt
    version, and `date` is the date of the run. `interrupted` is true if the user stopped the run
    early. `own_choices` lists the implementation's choices where the documents are silent.

    `calls` counts the completed calls by name. `unsupported` counts the calls that were skipped
    because the implementation does not support them. `undecided` counts the executions that the
    oracle could not decide.

    `resumed` is true if some results come from an earlier, unfinished run. `check` is the command
    that checks the traces of a quick suite that passed. `errors` lists the outputs that are missing
    because of an error.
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
    resumed: bool = False
    check: str = ""
    errors: tuple[str, ...] = ()
