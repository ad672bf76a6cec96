"""The description of an obligation that a certificate directory must contain."""

from collections.abc import Callable
from dataclasses import dataclass

from clusckpt_proofs.recheck.records import Run
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class RequiredObligation:
    """A required obligation: its kind, its rules and the expected contents of its files."""

    kind: str
    rules: tuple[RuleID, ...]
    refutation: Callable[[], list[Term]] | None = None
    """Builds the terms that the SMT-LIB file of a proof must assert."""
    shows: Callable[[Run], bool] | None = None
    """Returns whether a run makes the claim that this obligation needs."""
