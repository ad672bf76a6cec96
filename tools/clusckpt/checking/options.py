"""The options that decide how a trace is checked."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import invalid_argument, shell_command
from clusckpt.oracle import WINDOWS_READINGS
from clusckpt.oracle.common import Policy, is_from_system
from clusckpt.oracle.decision import BudgetedLines, Decision, decide
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID

ALL: Final = "all"
"""The name that selects every built-in reading."""

MAX_BUDGET: Final = 1_000_000


def checked_budget(place: str, factor: object) -> float:
    """Return a factor for the work budget.

    Raises:
        UnusableInput: if it is not a positive number of at most `MAX_BUDGET`.
    """
    if (
        isinstance(factor, bool)
        or not isinstance(factor, int | float)
        or not 0 < factor <= MAX_BUDGET
    ):
        allowed = f"a number above 0, up to {MAX_BUDGET}"
        raise UnusableInput(
            place, None, invalid_argument(factor), allowed, "use 10 for ten times the work"
        )
    return factor


@dataclass(frozen=True, slots=True)
class CheckOptions:
    """The options of `clusckpt check` and `clusckpt.check`.

    Attributes:
        reading: the only reading to use, if the user selected one.
        reading_argument: the value of `--reading` that selects it.
        by_all: whether the trace passes if any Windows reading allows it.
        assume_failures: whether a resource that is observed as Failed may have failed for a reason
            of its own. None selects the default, see `Policy.for_trace`.
        other_readings: whether to replay every trace under the readings that do not decide. If
            false, they check violations only.
        evidence: whether to report which ambiguity choices the trace supports or refutes.
        writes_slice: whether the slice will be written, which gives it a larger budget.
        strict: whether only the ordinary run may explain the trace.
        budget: the factor by which the work budget is multiplied.
        required: the rules that some trace must test.
        status_only: whether to leave out the advice, the slice and the other readings, on which
            the exit status does not depend.
        allow_untested: whether a trace may pass although it shows nothing.
        default: the reading that decides if the user selected none.
    """

    reading: Reading | None = None
    reading_argument: str | None = None
    by_all: bool = False
    assume_failures: bool | None = None
    other_readings: bool = True
    evidence: bool = False
    writes_slice: bool = False
    strict: bool = False
    budget: float = 1
    required: frozenset[RuleID] = frozenset()
    status_only: bool = False
    default: Reading = WINDOWS_OBSERVED
    allow_untested: bool = False

    @property
    def deciding(self) -> tuple[Reading, ...]:
        """The readings that determine the verdict."""
        if self.reading is not None:
            return (self.reading,)
        return WINDOWS_READINGS if self.by_all else (self.default,)

    @property
    def readings(self) -> tuple[Reading, ...]:
        """The readings under which every trace is replayed."""
        is_every = self.by_all or self.other_readings or self.evidence
        return tuple(READINGS.values()) if is_every and self.reading is None else self.deciding

    def policy(self, header: Header) -> Policy:
        """Return the policy for the trace that has this header."""
        policy = Policy.for_trace(
            header,
            self.deciding,
            is_named=self.reading is not None or self.default is not WINDOWS_OBSERVED,
            reported=self.readings,
            strict=self.strict,
            assume_failures=self.assume_failures,
            budget=self.budget,
            allow_untested=self.allow_untested,
        )
        is_log = not (is_from_system(header) or header.from_test)
        is_allowed = is_log and self.assume_failures is not False
        return replace(policy, allows_outside_causes=is_allowed)

    def named(self, name: str) -> Reading:
        """Return the reading that a report names."""
        return self.reading or READINGS[name]

    def command(self, paths: Sequence[str], reading: str | None = None) -> str:
        """Return the command that checks a trace with these options, under one reading if given."""
        reading = self.reading_argument or reading
        flags = {None: (), True: ("--assume-failures",), False: ("--no-assume-failures",)}
        # With `all`, the default is off, but it would be on under the reading that is named here.
        is_flipped = self.by_all and reading == WINDOWS_OBSERVED.name
        failures = bool(self.assume_failures) if is_flipped else self.assume_failures
        chosen = ("--reading", reading) if reading else ()
        strict = ("--strict",) if self.strict else ()
        untested = ("--allow-untested",) if self.allow_untested else ()
        budget = () if self.budget == 1 else ("--budget", f"{self.budget:g}")
        return shell_command(
            ("clusckpt", "check", *strict, *untested, *chosen, *flags[failures], *budget, *paths)
        )


def decision_for(header: Header, lines: BudgetedLines, options: CheckOptions) -> Decision:
    """Return the rules' own verdict under the options of `check`, with its assumptions."""
    return decide(header, lines, options.policy(header)).with_assumptions()
