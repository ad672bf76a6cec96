"""The reference model disagrees with mutants in a finite scope, but not with the original."""

import pytest

from clusckpt_proofs.agreement import FINITE_SCOPES
from clusckpt_proofs.finite.clause import Clause, straight_line
from clusckpt_proofs.mutation.disagreement import AgreementCheck, ScopeCheck
from clusckpt_proofs.mutation.mutants import Mutant, mutants
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.actions.lifecycle import delete
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem

SYSTEM = TransitionSystem(CHECKPOINTS, MSCS_PAGE, unbounded())


@pytest.fixture(scope="module")
def clause() -> Clause:
    """The clause of a deletion."""
    return straight_line(SYSTEM, delete)


@pytest.fixture(scope="module")
def ground(clause: Clause) -> ScopeCheck:
    """The deletion on the smallest scope."""
    return ScopeCheck(next(one for one in FINITE_SCOPES if one.name == "nested roots"), clause)


@pytest.fixture(scope="module")
def slips(clause: Clause) -> dict[str, Mutant]:
    """Every mutant of the clause, by its name without the action prefix."""
    return {one.name.partition("/")[2]: one for one in mutants(SYSTEM, clause)}


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE", "CKPT-DELETE-STATES")
@pytest.mark.parametrize(
    "name",
    [
        "guard/drop-guard/0",  # It happens where the model does nothing.
        "guard/negate/0",  # It does not happen where the model does it.
        "checkpoint.1/drop-update/0",  # It comes to another state.
        "registry/skip-frame/0",  # It may come to another state.
    ],
)
def test_model_disagrees_with_mutated_deletion(
    ground: ScopeCheck, slips: dict[str, Mutant], name: str
) -> None:
    """The model detects a changed guard or effect."""
    assert ground.disagrees(slips[name].clause)


def test_model_agrees_with_original_clause(ground: ScopeCheck, clause: Clause) -> None:
    assert not ground.disagrees(clause)


def test_history_variables_are_skipped(clause: Clause, slips: dict[str, Mutant]) -> None:
    """The model has no history variables."""
    mutant = slips["inconsistent.1/drop-update/0"]

    assert AgreementCheck(CHECKPOINTS, clause).disagreement(mutant.clause) is None
