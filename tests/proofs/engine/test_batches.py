"""Obligations get the same verdicts in a batch as on their own."""

import pytest
from z3 import And, Bool, Not

from clusckpt_proofs import Kind, Obligation, Result, obligations
from clusckpt_proofs.proving import unbounded
from clusckpt_proofs.proving.batches import Batch, discharge_all, plan_batches
from clusckpt_proofs.proving.unbounded import proof, unbounded_obligations
from clusckpt_spec.readings import KB174070, MSCS_PAGE
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.terms import Term
from tests.support.proofs.undecided import script_solvers, undecided

RULES = (RuleID.NOT_PASSED_TO_DLL,)


def _step(name: str, *terms: Term) -> Obligation:
    return proof(f"some/calls/step/{name}/action", Kind.STEP, RULES, lambda: list(terms))


def test_batch_results_match_individual_results() -> None:
    chosen = list(unbounded_obligations(CALLS, MSCS_PAGE))
    together = list(discharge_all(chosen))

    assert [one.name for one in together] == [one.name for one in chosen]
    assert [one.result for one in together] == [one.verdict().result for one in chosen]


def test_false_obligation_fails_in_a_batch() -> None:
    """It fails even after obligations with the same premises were proved."""
    flag, other = Bool("flag"), Bool("other")
    batch = Batch()
    results = [
        batch.verdict(one).result
        for one in (
            _step("follows", flag, Not(flag)),
            _step("does_not", flag, Not(other)),
            _step("follows_again", flag, Not(flag)),
        )
    ]

    assert results == [Result.HOLDS, Result.FAILS, Result.HOLDS]


def test_the_same_terms_are_proved_once() -> None:
    """Readings with the same terms share one proof, and the verdict names the other."""
    first, second = (
        next(iter(unbounded_obligations(CALLS, reading))) for reading in (MSCS_PAGE, KB174070)
    )
    _, shared = discharge_all([first, second])

    assert shared.result is Result.HOLDS
    assert shared.story == (f"same formula and proof as {first.name}",)


def test_proof_is_not_shared_if_a_term_differs() -> None:
    flag, other = Bool("flag"), Bool("other")
    first, second = discharge_all([_step("one", flag, Not(flag)), _step("two", other, Not(other))])

    assert first.result is second.result is Result.HOLDS
    assert second.story == ()


def test_solver_timeout_gives_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unbounded, "TIMEOUT_MILLISECONDS", 100)

    assert [one.result for one in discharge_all([undecided()])] == [Result.UNKNOWN]


def test_solver_is_shared_until_it_gives_up(monkeypatch):
    """After a timeout, another check in the same solver can crash Z3."""
    checked = script_solvers(monkeypatch, gives_up=lambda number: number == 1)
    flags = [Bool(name) for name in "abcd"]
    steps = [_step(str(flag), And(flags), Not(flag)) for flag in flags]

    results = [one.result for one in discharge_all(steps)]

    first, gave_up, alone, third, fourth = checked
    assert results == [Result.HOLDS] * 4
    assert gave_up is first
    assert alone is not gave_up
    assert third is not gave_up
    assert fourth is third


def test_every_obligation_is_in_exactly_one_batch() -> None:
    every = obligations([MSCS_PAGE, KB174070])
    planned = plan_batches(every)

    assert sorted(position for some in planned for position in some) == list(range(len(every)))
    assert len(planned) > 2


def test_proofs_of_an_action_share_a_batch() -> None:
    """One batch holds the action's proofs under both readings."""
    every = obligations([MSCS_PAGE, KB174070])
    ending = "/step/one_code_at_a_time/answer"
    both = {number for number, one in enumerate(every) if one.name.endswith(ending)}

    assert len(both) == 2
    assert any(both <= set(some) for some in plan_batches(every))
