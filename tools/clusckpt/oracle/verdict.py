"""Verdicts, reports and violations, and the functions that describe a rejected line."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final, NamedTuple

from clusckpt.oracle.common.reasons import Reason
from clusckpt.oracle.common.steps import Step, reordered_stretches
from clusckpt_model.names import Folded
from clusckpt_model.registry import RegistryKey
from clusckpt_model.rules import Part
from clusckpt_model.rules.clause import Where
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.check import InferenceRecord
from clusckpt_spec.formats.trace import ObservedKey, Trace, TraceLine
from clusckpt_spec.register import RuleID


class VerdictKind(StrEnum):
    """The verdict on a trace under one reading."""

    CONFORMS = "conforms"
    """Some run of the model explains every line."""
    VIOLATES = "violates"
    """Some line is explained by no run of the model, so it violates a rule."""
    UNDECIDED = "undecided"
    """The lines show too little, or there were too many possible states to track."""


@dataclass(frozen=True, slots=True)
class Mismatch:
    """One difference between an observation and a candidate state.

    `what` describes the part of the state, `got` is the observed value, and `allowed` is the
    candidate's value. `place` is the path to the part within the observation. `rule` is set if the
    violated rule does not depend on how the part got its value. For a key, `seen` has the
    observed values that differ, and `expected` is the candidate's key.
    """

    part: Part
    subject: Folded
    where: Where
    what: str
    got: str
    allowed: str
    place: tuple[str, ...] = ()
    rule: RuleID | None = None
    seen: ObservedKey = field(default=None, compare=False, repr=False)
    expected: RegistryKey | None = field(default=None, compare=False, repr=False)


DATA_PARTS: Final = (Part.REGISTRY, Part.CONTAINER, Part.COPY)

NO_COPY: Final = "no copy"
"""The text that describes a missing stored copy."""


@dataclass(frozen=True, slots=True)
class OtherRule:
    """A second rule that could be the violated one, and the observation that would decide."""

    rule: RuleID
    decisive: str

    def __str__(self) -> str:
        return f"{self.rule}; to distinguish the two, record {self.decisive}"


class PossibleCause(NamedTuple):
    """A fault that would explain what was seen, and its rules. It has none if it is no fault.

    If it is the first cause, the report opens with its `occasion`, such as "after A was deleted".
    """

    template: str
    rules: tuple[RuleID, ...]
    needs_wrong_copy: bool = False
    occasion: str = ""


class Decisive(NamedTuple):
    """What to record to tell the possible causes apart. `is_copy` if a stored copy is enough."""

    template: str
    is_copy: bool = False


@dataclass(frozen=True, slots=True)
class Cause:
    """One sentence that says what was seen, and the `possible` causes, the likeliest first.

    All words are templates for `str.format`, because each report refers to a line in its own way.
    The lines among the `fields` are those that a minimal trace must keep. It need not keep those
    among the `further_fields`, which only the less likely causes name.
    """

    template: str
    fields: Mapping[str, str | TraceLine]
    possible: tuple[PossibleCause, ...] = ()
    decisive: Decisive | None = None
    further_fields: Mapping[str, str | TraceLine] = field(default_factory=dict)

    @property
    def lines(self) -> list[TraceLine]:
        """The lines that the cause needs."""
        return [value for value in self.fields.values() if isinstance(value, TraceLine)]


@dataclass(frozen=True, slots=True)
class Violation:
    """A trace line that the rules do not allow.

    `got` is what the trace recorded, `allowed` lists what the model would have accepted, and `rule`
    is the violated rule. `or_else` is a second rule, if the observations cannot distinguish the
    two. `mismatch` is the observation that `got` describes, if it is about one, and
    `mismatches` are all the differences of that line.
    `is_about_status` is true if `got` is the status that the call returned. `has_unlisted` is true
    if there were too many states to list everything that is allowed.

    `nearest` is the state that the mismatch compares with. `suspects` are the rules that last
    changed the wrong part of it. The `cause` can clear them, and then `rule` is another one.
    If `rule` was renamed after the likeliest cause, `original` is the violation before that.
    """

    line: int
    event: str
    got: str
    allowed: tuple[str, ...]
    rule: RuleID
    or_else: OtherRule | None = field(default=None, compare=False)
    mismatch: Mismatch | None = field(default=None, compare=False, repr=False)
    mismatches: Sequence[Mismatch] = field(default=(), compare=False, repr=False)
    is_about_status: bool = field(default=False, compare=False, repr=False)
    has_unlisted: bool = field(default=False, compare=False, repr=False)
    nearest: ClusterState | None = field(default=None, compare=False, repr=False)
    suspects: tuple[RuleID, ...] = field(default=(), compare=False, repr=False)
    cause: Cause | None = field(default=None, compare=False, repr=False)
    original: Violation | None = field(default=None, compare=False, repr=False)

    @property
    def as_found(self) -> Violation:
        """The violation before it was renamed. Shrinking must keep this rule, and not the name.

        The likeliest cause in a long run is often wrong. Shrinking by its rule would keep the very
        calls that suggest it.
        """
        return self.original or self

    def named_after_cause(self) -> Violation:
        """Return the violation under the first rule of its likeliest cause."""
        if self.first_cause_rules[:1] in {(), (self.rule,)}:
            return self
        name = self.first_cause_rules[0]
        other = self.or_else
        if other and other.rule is name:
            other = replace(other, rule=self.rule)
        return replace(self, rule=name, or_else=other, original=self)

    @property
    def rules(self) -> frozenset[RuleID]:
        """The rules that a verdict may name for this violation."""
        other = [self.or_else.rule] if self.or_else else []
        return frozenset((self.rule, self.as_found.rule, *self.suspects, *other))

    @property
    def is_about_data(self) -> bool:
        """Whether a key, a key container or a stored copy is wrong."""
        return self.mismatch is not None and self.mismatch.part in DATA_PARTS

    @property
    def first_cause_rules(self) -> tuple[RuleID, ...]:
        """The rules of the likeliest cause, if any cause is listed."""
        return self.cause.possible[0].rules if self.cause and self.cause.possible else ()

    @property
    def comparison(self) -> str:
        """What was observed and what is allowed, in one line."""
        return f"got {self.got}; allowed {' or '.join(self.allowed)}"

    def is_reproduced_by(self, other: Violation | None) -> bool:
        """Return whether a violation in a shorter trace is this one.

        A shorter trace has fewer states, so it may list all of what this one lists only in part.
        """
        if other is None:
            return False
        # A trial looks for no cause.
        has_same_suspect = self.suspects and self.suspects[0] in other.suspects[:1]
        if has_same_suspect or other.as_found.rule is self.as_found.rule:
            other = replace(other, rule=self.rule)
        if not self.has_unlisted:
            return other == self
        return replace(other, allowed=self.allowed) == self and other.allowed[0] in self.allowed


@dataclass(frozen=True, slots=True)
class Report:
    """The result of checking one trace under one reading.

    `explained` counts the lines accepted before the first violation or the end. `violations` are in
    trace order; after each, the oracle accepts the observation as a fact and continues. For an
    undecided verdict, `reason` has the `code`, the problem and the remedy. A `note` says why a
    pass shows nothing, if that was allowed, or which choice would excuse a product's violation.
    `order` has the line numbers, in the accepted order, of each stretch in which that is not the
    file order. For a history,
    `run` has the steps in that order, of which the first `accepted` precede any violation, and
    `inferred` has the failures and failovers of a passing run that no line states.
    """

    reading: str
    kind: VerdictKind
    explained: int
    violations: tuple[Violation, ...] = ()
    reason: Reason | None = None
    order: tuple[tuple[int, ...], ...] = ()
    run: Sequence[TraceLine] | None = field(default=None, compare=False, repr=False)
    accepted: int = field(default=0, compare=False, repr=False)
    inferred: tuple[InferenceRecord, ...] = field(default=(), compare=False, repr=False)
    note: str = field(default="", compare=False, repr=False)

    @property
    def decisive(self) -> str:
        """The reason as a sentence, or "" if the trace is decided."""
        return str(self.reason) if self.reason else ""

    def undecided(self, reason: Reason) -> Report:
        """Return this report as undecided, without its violations."""
        return replace(self, kind=VerdictKind.UNDECIDED, violations=(), reason=reason)

    @property
    def passed(self) -> bool:
        """Whether the trace conforms. An undecided trace did not pass."""
        return self.kind is VerdictKind.CONFORMS

    def __bool__(self) -> bool:
        """Return `passed`, so that `assert report` fails unless the trace conforms."""
        return self.passed

    def of_run(self, steps: Sequence[TraceLine]) -> Report:
        """Restate a report on the steps of a history in terms of the lines that they come from."""
        numbers = [step.number for step in steps]
        explained = {*numbers[: self.explained]}.difference(numbers[self.explained :])
        calls = {}
        if self.violations:
            calls = {
                step.number: type(step.source.event).__name__
                for step in reversed(steps)
                if isinstance(step, Step) and step.source
            }
        return replace(
            self,
            explained=len(explained),
            violations=tuple(
                replace(found, event=calls.get(found.line, found.event))
                for found in self.violations
            ),
            # A line takes its place with its last step: the death before a start can be long ago.
            order=tuple(reordered_stretches([*dict.fromkeys(reversed(numbers))][::-1])),
            run=steps,
            accepted=self.explained,
        )

    @property
    def violation(self) -> Violation | None:
        """The first violation."""
        return self.violations[0] if self.violations else None

    @property
    def violating_step(self) -> Step | None:
        """In a history, the step with the first violation."""
        steps = self.run[self.accepted : self.accepted + 1] if self.run and self.violations else ()
        return next((step for step in steps if isinstance(step, Step)), None)


def status_name(number: int) -> str:
    """Return a status as its name and number, or only the number if the name is unknown.

    >>> status_name(183), status_name(31)
    ('ERROR_ALREADY_EXISTS (183)', '31')
    """
    known = {status.value: status.name for status in Status}
    return f"{known[number]} ({number})" if number in known else str(number)


class RuleBroken(AssertionError):
    """No reading allows what the system under test did. `rule` is the violated rule."""

    def __init__(self, broken: RuleID, text: str) -> None:
        """Store the violated rule and the message."""
        super().__init__(text)
        self.rule = broken


@dataclass(frozen=True, slots=True)
class Slice:
    """A minimized trace whose last line violates a rule.

    Args:
        trace: the minimized trace, with its lines renumbered from 2.
        lines: the number of each of those lines in the original trace.
        violation: the violation at the last line.
        trials: the number of replays that minimization used.
        is_shortest: whether nothing more can be removed; false if the budget ran out.
        steps: for a history, the step that each line of the slice is.
    """

    trace: Trace
    lines: tuple[int, ...]
    violation: Violation
    trials: int
    is_shortest: bool
    steps: tuple[TraceLine, ...] = ()


def format_names(names: Iterable[str]) -> str:
    """Return names as a mismatch lists them."""
    return ", ".join(sorted(names)) or "none"


def distance(mismatches: list[Mismatch]) -> tuple[int, int]:
    """Count a candidate's mismatches: first those in resource states and owners, then all."""
    return sum(mismatch.part in (Part.STATE, Part.OWNER) for mismatch in mismatches), len(
        mismatches
    )


def mismatch_sort_key(mismatch: Mismatch) -> tuple[int, str, str]:
    """Return a sort key that makes the reported mismatch independent of the candidates' order."""
    return list(Part).index(mismatch.part), mismatch.what, mismatch.allowed
