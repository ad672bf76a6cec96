"""A mutant counts as equivalent only if its relation is proved equal to the original's."""

import pytest
import z3

from clusckpt_proofs.finite.clause import straight_line
from clusckpt_proofs.mutation.equivalence import equivalent
from clusckpt_proofs.mutation.mutants import mutants
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term
from tests.support.proofs.mutation.relation import relation
from tests.support.proofs.mutation.toy import LAMPS, SYSTEM

CALL_SYSTEM = TransitionSystem(CALLS, MSCS_PAGE, unbounded())


def _same(one: Term, other: Term) -> bool:
    solver = z3.Solver()
    solver.add(z3.Xor(one, other))
    return bool(solver.check() == z3.unsat)


def test_only_the_redundant_guard_mutant_is_equivalent() -> None:
    """Exactly one mutant of `dim` is proved equivalent."""
    clause = straight_line(SYSTEM, LAMPS.actions[1])
    proved = [one.name for one in mutants(SYSTEM, clause) if equivalent(SYSTEM, clause, one, 5_000)]

    assert proved == ["dim/guard/drop-guard/1"]


@pytest.mark.parametrize("name", [entry.name for entry in CALLS.actions])
def test_unchanged_clause_has_the_relation_of_its_action(name: str) -> None:
    action = next(entry for entry in CALLS.actions if entry.name == name)
    clause = straight_line(CALL_SYSTEM, action)

    assert _same(relation(CALL_SYSTEM, clause), CALL_SYSTEM.relations[name])


def test_every_mutant_has_a_different_relation() -> None:
    """The comparison above finds every mutant of an action."""
    clause = straight_line(CALL_SYSTEM, CALLS.actions[0])
    every = list(mutants(CALL_SYSTEM, clause))

    assert every
    assert not any(
        _same(relation(CALL_SYSTEM, one.clause), CALL_SYSTEM.relations["call_entry_point"])
        for one in every
    )
