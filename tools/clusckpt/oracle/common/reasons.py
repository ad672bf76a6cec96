"""`Reason`: why a trace is undecided, as data. docs/reference/verdicts.md lists the codes."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final, NamedTuple, Self


class ReasonCode(StrEnum):
    """The stable name of a reason. Each has a row in `conclusion.table`."""

    MISSED_CALL = "missed-call"
    CUT_LINE = "cut-line"
    MISSING_EVENTS = "missing-events"
    WORK_BUDGET = "work-budget"
    TOO_MANY_STATES = "too-many-states"
    TOO_MANY_CHOICES = "too-many-choices"
    NOT_COVERED = "not-covered"
    IDLE_ALTERNATIVE = "idle-alternative"
    BETWEEN_POLLS = "between-polls"
    UNEXPECTED_LINE = "unexpected-line"
    NO_END_TIMES = "no-end-times"
    UNASKED_STOP = "unasked-stop"
    UNUSUAL_RUN = "unusual-run"
    SLOW_STOP = "slow-stop"
    STOP_OR_DEATH = "stop-or-death"
    UNDATED_DEATH = "undated-death"
    LOST_WRITE = "lost-write"
    OMITTED_VALUE = "omitted-value"
    BUSY_DIGEST = "busy-digest"
    OUTSIDE_CHECKPOINTS = "outside-checkpoints"
    ONLY_LOSSES = "only-losses"
    NOTHING_READ = "nothing-read"
    NOTHING_TESTED = "nothing-tested"


class Spelling(NamedTuple):
    """How a user writes the options and fields that a remedy names. `strict` may not exist."""

    strict: str
    whole_tree: str
    partial_read: str
    untested: str

    def or_strict(self, advice: str, condition: str) -> str:
        """Return some advice, with strict mode as the alternative on a route that has it."""
        return f"{advice}, or use {self.strict} if {condition}" if self.strict else advice


IN_A_LOG: Final = Spelling("--strict", '"whole_tree": true', '"exact": false', "--allow-untested")
IN_A_TEST: Final = Spelling(
    "--clusckpt-strict", "whole_tree=True", "exact=False", "the marker checkpoint_untested"
)
IN_REPLAY: Final = Spelling("", "whole_tree=True", "exact=False", "allow_untested=True")


class Remedy(NamedTuple):
    """What gets a verdict, for each route."""

    check: str = ""
    replay: str = ""
    saw: str = ""
    watch: str = ""

    @classmethod
    def everywhere(cls, text: str) -> Self:
        """Return a remedy that is the same on every route."""
        return cls(text, text, text, text)

    @classmethod
    def spelled(cls, write: Callable[[Spelling], str]) -> Self:
        """Return a remedy whose routes differ only in how options and fields are written."""
        in_a_test = write(IN_A_TEST)
        return cls(write(IN_A_LOG), write(IN_REPLAY), in_a_test, in_a_test)


@dataclass(frozen=True, slots=True)
class Reason:
    """Why a trace is undecided. `str` gives the sentence that `check` prints.

    `details` add what is known of the trace, such as the violation of its ordinary run.
    """

    code: ReasonCode
    problem: str
    remedy: Remedy = Remedy()  # noqa: RUF009 - it is immutable
    details: tuple[str, ...] = ()

    def with_detail(self, detail: str) -> Self:
        """Return this reason with a further detail."""
        return replace(self, details=(*self.details, detail))

    def or_else(self, other: Remedy) -> Self:
        """Return this reason with a second remedy."""
        both = map("; ".join, zip(self.remedy, other, strict=True))
        return replace(self, remedy=Remedy(*both))

    def for_replay(self) -> Self:
        """Return this reason as `replay` reports it, which lacks most options of `check`."""
        return replace(self, remedy=Remedy.everywhere(self.remedy.replay))

    def in_a_test(self, *, is_watched: bool) -> str:
        """Return the sentence that pytest prints."""
        return self._sentence(self.remedy.watch if is_watched else self.remedy.saw)

    def __str__(self) -> str:
        return self._sentence(self.remedy.check)

    def _sentence(self, remedy: str) -> str:
        return "; ".join(filter(None, (self.problem, remedy, *self.details)))


_SHORTER_TEST: Final = (
    "to get a verdict, split the test into shorter ones, or save checkpoint_oracle.text() in a "
    "file and run clusckpt check --budget 10 on it"
)
"""pytest has no option for the budget, and `watch` chooses what to record."""


def out_of_work(line: int) -> Reason:
    """Return the reason for a search whose budget ran out."""
    for_check = "to get a verdict, raise it with --budget"
    remedy = Remedy(for_check, "to get a verdict, split the trace", _SHORTER_TEST, _SHORTER_TEST)
    return Reason(ReasonCode.WORK_BUDGET, f"the work budget ran out at line {line}", remedy)


def too_many_states(problem: str, advice: str) -> Reason:
    """Return the reason for a follower that could not keep all states."""
    text = f"to get a verdict, {advice}"
    return Reason(ReasonCode.TOO_MANY_STATES, problem, Remedy(text, text, text, _SHORTER_TEST))


def also_out_of_work(reason: Reason, line: int) -> Reason:
    """Add to a reason that the budget ran out at a later line."""
    for_check = f"{reason.remedy.check}; also, {out_of_work(line)}"
    remedy = Remedy(for_check, reason.remedy.replay, _SHORTER_TEST, _SHORTER_TEST)
    return replace(reason, remedy=remedy)
