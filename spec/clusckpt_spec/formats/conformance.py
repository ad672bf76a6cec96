"""`clusckpt-conformance/1`: the report of a conformance run."""

from pkgutil import resolve_name
from typing import ClassVar, Final, Literal

import msgspec

from clusckpt_spec.formats.adapter import Implementation
from clusckpt_spec.formats.result import Result
from clusckpt_spec.formats.values import WrittenValue

CONFORMANCE_FORMAT: Final = "clusckpt-conformance/1"

NOT_SELECTED: Final = "not selected by --case"
"""The `detail` of a case that is skipped because the user named other cases."""

Verdict = Literal["conforms", "violates", "undecided"]
Symptom = Literal["changed data", "changed type", "missing", "new", "exception"]

_TEXT_MODULE: Final = "clusckpt.testkit.conformance.reports.text"


class _Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """What every structure of the format has in common."""


class RuleResult(_Part, frozen=True):
    """The verdict on one rule, with the `executions` that could have refuted it, or the reason."""

    rule: str
    verdict: Literal["conforms", "violates", "not exercised"]
    executions: int = 0
    reason: str = ""


class FindingRecord(_Part, frozen=True):
    """A rule violation with its minimized program, as readable steps (`story`) and as a trace.

    `got` is the observed result, and `allowed` has all allowed ones. `instead_of` lists the
    requested rules whose violation is reported as a violation of this rule.
    `steady` is false if rerunning the program gave a different result. `check` is the command that
    checks the saved trace, if it was saved. `or_else` is a second rule that may be the violated
    one, if the observations do not show which. `partly_shrunk` is true if shrinking was stopped.
    `case` names the case of a fixed suite. `regression_test` is Python source, for a class.
    The first line of `cause` says what was seen, and any others what may have caused it.
    `rule` is that of the likeliest cause. If the search found and shrank the violation under
    another rule, that is `found_as`.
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
    or_else: str = ""
    partly_shrunk: bool = False
    case: str = ""
    regression_test: tuple[str, ...] = ()
    cause: str = ""
    found_as: str = ""


class DamagedValue(_Part, frozen=True):
    """An awkward value that did not arrive as it was `written`, or that raised an `error`.

    `symptom` says how it differs. `type` is that of the written data, or of what `arrived` if the
    value is new. `kind` is the narrowest kind of input that would exclude the value, if any.
    """

    symptom: Symptom
    key: str
    name: str
    type: str
    written: WrittenValue | None = None
    arrived: WrittenValue | None = None
    kind: str = ""
    error: str = ""


class ReadingResult(_Part, frozen=True):
    """The verdict under one reading, with the violated rule, if any."""

    reading: str
    verdict: Verdict
    rule: str = ""


class FaultRecord(_Part, frozen=True):
    """An adapter fault: its `method`, a `detail`, `advice`, and how many `times` it happened.

    `story` has the program that causes it, and the traceback or standard error.
    """

    kind: str
    method: str
    detail: str
    advice: str
    times: int = 1
    story: tuple[str, ...] = ()


class TriedRecord(_Part, frozen=True):
    """The `programs` that covered one kind in a `group`, such as data, or why none did."""

    group: str
    kind: str
    programs: int = 0
    reason: str = ""


class CaseRecord(_Part, frozen=True):
    """One test case of a fixed suite. `detail` is the counterexample or the reason.

    If the result comes from an earlier run, `earlier` is its time, in UTC and ISO 8601.
    """

    name: str
    verdict: Literal["conforms", "violates", "undecided", "skipped"]
    detail: str = ""
    earlier: str = ""


class DecidedRecord(_Part, frozen=True):
    """The choices of an ambiguity that a run `refuted`, and those that remain `possible`.

    `specified` is the choice that windows-observed makes. `tolerated` is true if the run ruled that
    choice out but is consistent with windows-observed, because no document requires the choice.
    """

    ambiguity: str
    question: str
    possible: tuple[str, ...]
    refuted: tuple[str, ...]
    specified: str
    tolerated: bool = False


class ConformanceReport(_Part, Result, frozen=True):
    """The complete report. `consistent` lists the readings that explain every observation.

    `findings` are violations: either no reading explains them, or no single reading explains the
    entire run. `refutations` rule out other readings and are not violations. `kit` is the clusckpt
    version, and `date` is the date of the run. `interrupted` is true if the user stopped the run
    early. `own_choices` lists the implementation's choices where the documents are silent.

    `programs`, `executions` and `seconds` measure the run; shrinking executes a program several
    times. `programs_not_run` could not be set up, and do not use the budget. `undecided` counts the
    executions that the oracle could not decide; more than 5% makes the run undecided. `faults` are
    failures of the adapter itself.

    `calls` counts the completed calls by name. `unsupported` counts the calls that were skipped
    because the implementation does not support them, and `refusals` has its first message for
    each. `always_refused` calls never succeeded, and those `without_status` never returned one.
    `actions` lists the actions of the transition system that were taken, `tried` the kinds of data,
    and `pairs_covered`, `pairs_not_covered` and `features_not_supported` the pairwise coverage.
    `required_not_tested` lists the rules of `--require` that were not tested, and
    `excluded_inputs` the kinds of input that were left out.
    `additions` are the methods or calls that would let a run test more, the most useful first.
    `without_subkeys` is true if extra subkeys were not checked, for lack of `list_subkeys`.
    `without_extra_values` is true if only the value names of each program were read.
    `error_paths` has the programs for refused calls and for two generations of data: by name, why
    each was not tested, or an empty string if it was.
    `shapes_not_tested` are the simple situations, such as a third node, in which the fixed programs
    did not check the duties. `is_smoke_test` is true if the budget was too small for any of them.
    `small_histories` counts those that ran, and `possible_histories` all that the system allows.

    `damaged_values` lists the awkward values that failed, unless `ordinary_value_fails` too.
    `values_not_tried` counts those that never reached a restore, for any reason, in a run that was
    to write them. Of those, predicates left out `values_excluded`. `types_not_written` are the
    common types of which no value was written because of a predicate.

    `suite` is the version of a fixed suite, `cases` has its results, and `decided` the ambiguities
    that it probed. `resumed` is true if some results come from an earlier, unfinished run. `check`
    is the command that checks the traces of a quick suite that passed. `errors` lists the outputs
    that are missing because of an error.

    `undecided_because` has the reasons for that verdict. `selected_rules` are those of `--rules`;
    the verdict covers only these, and `unselected_violations` has a program, not shrunk, for each
    other rule that was violated. A `shutdown_fault` came after the last program, and does not
    affect the verdict.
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
    refusals: dict[str, str] = {}
    excluded_inputs: tuple[str, ...] = ()
    without_subkeys: bool = False
    additions: tuple[str, ...] = ()
    small_histories: int = 0
    possible_histories: int = 0
    undecided_because: tuple[str, ...] = ()
    selected_rules: tuple[str, ...] = ()
    unselected_violations: tuple[FindingRecord, ...] = ()
    shutdown_fault: str = ""
    without_extra_values: bool = False
    error_paths: dict[str, str] = {}
    shapes_not_tested: tuple[str, ...] = ()
    is_smoke_test: bool = False
    damaged_values: tuple[DamagedValue, ...] = ()
    ordinary_value_fails: bool = False
    values_not_tried: int = 0
    values_excluded: int = 0
    types_not_written: tuple[str, ...] = ()

    _renderer: ClassVar[str] = f"{_TEXT_MODULE}:as_text"

    @property
    def status(self) -> int:
        """The exit status: 0 conforms, 1 violates, 3 undecided, or 130 if it was interrupted."""
        return 130 if self.interrupted else {"conforms": 0, "violates": 1}.get(self.verdict, 3)

    def lines(self, *, coverage: bool = False) -> tuple[str, ...]:
        """Return the lines of the text report. `coverage` adds what was tested."""
        return tuple(resolve_name(f"{_TEXT_MODULE}:python_text")(self, coverage=coverage))

    def caveats(self) -> tuple[str, ...]:
        """Return the lines that qualify the verdict: what was not tested, and any errors."""
        return tuple(resolve_name(f"{_TEXT_MODULE}:caveats")(self))
