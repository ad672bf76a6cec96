"""The data types of the proof engine: obligations and their results."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from time import perf_counter

import z3

from clusckpt_proofs.recheck.records import Run
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.solver import using_main_context
from clusckpt_spec.system.terms import Term

Refutation = Callable[[], list[Term]]
"""Builds terms that are unsatisfiable together if and only if the claim is valid."""


class Kind(StrEnum):
    """The kind of statement that an obligation establishes."""

    INITIAL = "initial"
    """An invariant holds in every initial state."""
    STEP = "step"
    """An action preserves an invariant, for any number of nodes, resources and keys."""
    THEOREM = "theorem"
    """An action satisfies a theorem, for any number of nodes, resources and keys."""
    PROGRESS = "progress"
    """A premise of a liveness property holds, for any number of nodes, resources and keys."""
    COLLISION = "collision"
    """The schedule that loses a resource's data can be executed, for any conflict."""
    COUNTEREXAMPLE = "counterexample"
    """An executed run violates a published rule that the reading does not guarantee."""
    WITNESS = "witness"
    """An executed run enables an action or meets a claim's premises, so it is not vacuous."""
    NEEDED = "needed"
    """A premise is necessary: without it, the invariant has a counterexample."""


class Result(StrEnum):
    """The result of discharging an obligation. Unknown is never a pass."""

    HOLDS = "holds"
    FAILS = "fails"
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class Answer:
    """The result of an obligation, with its evidence.

    `story` holds lines of text for the user. `run` is the run that was executed, if any, and
    `satisfied` holds the terms that the solver satisfied to find it.
    """

    result: Result
    story: tuple[str, ...] = ()
    run: Run | None = None
    satisfied: tuple[Term, ...] = ()


CLAUSE_ERRORS = (
    AttributeError,
    LookupError,
    NameError,
    RecursionError,
    TypeError,
    ValueError,
    z3.Z3Exception,
)
"""What a wrong clause can raise when it is built, compiled or executed."""


def failure(error: Exception) -> Answer:
    """Return the answer for one of `CLAUSE_ERRORS`. Re-raise it if Z3 ran out of memory."""
    if isinstance(error, z3.Z3Exception) and "memory" in str(error):
        raise error
    prefix = "" if type(error) is ValueError else f"{type(error).__name__} in the specification: "
    return Answer(Result.FAILS, (f"{prefix}{error}",))


@dataclass(frozen=True)
class Obligation:
    """A statement to establish, named `reading/specification/kind/subject`.

    `discharge` checks it, and is called through `answer`. An obligation that a solver proves also
    has a `refutation`, from which its certificate is written. That is None for obligations that are
    checked by execution.
    """

    name: str
    kind: Kind
    rules: tuple[RuleID, ...]
    discharge: Callable[[], Answer]
    refutation: Refutation | None = None

    @using_main_context()
    def answer(self) -> Answer:
        """Discharge the obligation. It fails if the specification cannot be built or executed."""
        try:
            return self.discharge()
        except CLAUSE_ERRORS as error:
            return failure(error)

    def verdict(self) -> Verdict:
        """Discharge the obligation and return its timed verdict."""
        start = perf_counter()
        answer = self.answer()
        return self.to_verdict(answer, perf_counter() - start)

    def to_verdict(self, answer: Answer, seconds: float) -> Verdict:
        """Combine an answer with the name, kind and rules of this obligation."""
        return Verdict(self.name, self.kind, self.rules, answer.result, seconds, answer.story)


@dataclass(frozen=True)
class Verdict:
    """The reported outcome of one obligation. `seconds` is informational; no test asserts it."""

    name: str
    kind: Kind
    rules: tuple[RuleID, ...]
    result: Result
    seconds: float
    story: tuple[str, ...]
