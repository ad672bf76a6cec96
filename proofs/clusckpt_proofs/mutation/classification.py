"""Classify a mutant as killed, equivalent, surviving or unknown."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from functools import cached_property

from clusckpt_proofs.finite.clause import Clause
from clusckpt_proofs.finite.instance import Case
from clusckpt_proofs.mutation.disagreement import AgreementCheck
from clusckpt_proofs.mutation.equivalence import equivalent
from clusckpt_proofs.mutation.harness import Harness
from clusckpt_proofs.mutation.mutants import Mutant
from clusckpt_proofs.mutation.obligations import Prover
from clusckpt_proofs.proving.obligation import Kind, Result, Verdict

_UNDECIDED = "no difference was found, but equivalence was not proved"

_EXECUTED = (Kind.WITNESS, Kind.COUNTEREXAMPLE, Kind.NEEDED)


class Fate(StrEnum):
    """The outcome of testing a mutant."""

    PROOF = "killed by proof"
    """A proof obligation fails."""
    AGREEMENT = "killed by agreement"
    """No claim fails, but the reference model disagrees in a finite scope."""
    WITNESS = "killed by witness"
    """Only an executed obligation fails: a witness, a counterexample or a needed premise."""
    EQUIVALENT = "equivalent"
    """It is proved to be the same relation on all states that satisfy the invariants."""
    SURVIVED = "survived"
    """It differs in some state that satisfies the invariants, and nothing detects it."""
    UNKNOWN = "unknown"
    """The solver gave up, or neither found a difference nor proved equivalence."""


@dataclass(frozen=True)
class Classification:
    """The outcome for a mutant, with its evidence.

    `killers` are the claims that fail. `scope` names a scope in which the reference model
    disagrees. `failures` gives, by reading, another obligation that does not hold. `otherwise` is
    the outcome if nothing kills the mutant, and `case` is a state in which it differs from the
    original.
    """

    mutant: Mutant
    otherwise: Fate
    killers: tuple[str, ...] = ()
    scope: str | None = None
    failures: Mapping[str, Verdict] = field(default_factory=dict)
    case: Case | None = None
    reason: str = ""

    def fate(self, reading: str) -> Fate:
        """Return the outcome under one reading. Only `failures` depends on the reading."""
        if self.killers:
            return Fate.PROOF
        if self.scope is not None:
            return Fate.AGREEMENT
        verdict = self.failures.get(reading)
        if verdict is None:
            return self.otherwise
        if verdict.result is Result.UNKNOWN:
            return Fate.UNKNOWN
        return Fate.WITNESS if verdict.kind in _EXECUTED else Fate.PROOF


@dataclass
class Classifier:
    """Classifies the mutants of one action. `wide` is a larger scope for undecided mutants.

    Unless `thorough` is set, no failing claim is sought for a mutant that is already killed.
    `provers` has one entry for each reading, and checks the mutants that nothing else kills.
    """

    harness: Harness
    wide: Harness | None = None
    thorough: bool = True
    timeout_milliseconds: int = 10_000
    provers: Sequence[Prover] = ()

    def classify(self, mutant: Mutant) -> Classification:
        """Classify a mutant. A solver timeout makes it unknown."""
        try:
            return self._classify(mutant)
        except TimeoutError as timeout:
            return Classification(
                mutant, Fate.UNKNOWN, reason=f"the solver returned unknown: {timeout}"
            )

    def _classify(self, mutant: Mutant) -> Classification:
        killers = self.harness.known_broken(mutant.clause)
        scope = None if killers else self._agreement.disagreement(mutant.clause)
        if killers or scope is not None:
            if not killers and self.thorough:
                killers = self._killers(mutant.clause)
            return Classification(mutant, Fate.SURVIVED, killers, scope)
        case = _difference(self.harness, mutant.clause)
        if case is None and self._equivalent(mutant):
            return Classification(mutant, Fate.EQUIVALENT)
        if case is None and self.wide is not None:
            case = _difference(self.wide, mutant.clause)
        if case is not None and (killers := self._killers(mutant.clause)):
            return Classification(mutant, Fate.SURVIVED, killers, case=case)
        verdicts = {prover.reading.name: prover.failure(mutant) for prover in self.provers}
        failures = {name: verdict for name, verdict in verdicts.items() if verdict}
        if case is None:
            return Classification(mutant, Fate.UNKNOWN, failures=failures, reason=_UNDECIDED)
        return Classification(mutant, Fate.SURVIVED, failures=failures, case=case)

    @cached_property
    def _agreement(self) -> AgreementCheck:
        return AgreementCheck(self.harness.instance.system.specification, self.harness.clause)

    def _equivalent(self, mutant: Mutant) -> bool:
        harness = self.harness
        return equivalent(
            harness.instance.system, harness.clause, mutant, self.timeout_milliseconds
        )

    def _killers(self, mutant: Clause) -> tuple[str, ...]:
        """Return the claims that fail in a counterexample found by the solver, if there is one."""
        for harness in self._benches():
            example = harness.example(harness.broken(harness.terms, mutant))
            if example is not None:
                return example.holding
        return ()

    def _benches(self) -> Iterator[Harness]:
        yield self.harness
        if self.wide is not None:
            yield self.wide


def _difference(harness: Harness, mutant: Clause) -> Case | None:
    """Return a known or new case in which the mutant differs from the original, or None."""
    known = harness.known_differences(mutant)
    if known:
        return harness.cases[known[0]]
    example = harness.example({"differs": harness.differs(harness.terms, mutant)})
    return None if example is None else example.case
