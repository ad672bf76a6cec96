"""The explanation of an obligation gives its rules, its claim, its steps and its outcome."""

from clusckpt_proofs import Result, obligations
from clusckpt_proofs.explanation import Explanation, explain_obligation
from clusckpt_spec.readings import MSCS_PAGE


def _explained(name: str) -> Explanation:
    return explain_obligation(next(one for one in obligations([MSCS_PAGE]) if one.name == name))


def test_counterexample_is_explained_step_by_step() -> None:
    """The explanation names the rule, the claim, the initial state and each change."""
    told = _explained("mscs-page/checkpoints/needed/own_data_while_online/no conflict")
    start, step = told.rows

    assert told.result is Result.HOLDS
    assert told.rules[0].startswith("CKPT-INSTANCES: ")
    assert "Without the premise 'no conflict', the invariant is violated:" in told.says
    assert start.what == "start"
    assert any(fact.startswith("status(R") and fact.endswith(" = online") for fact in start.facts)
    assert step.what.startswith("1. restore(R")
    assert any(fact.startswith("registry(N") and " -> " in fact for fact in step.facts)
    assert told.ending == "The final state violates own_data_while_online."


def test_witness_is_explained_from_an_initial_state() -> None:
    told = _explained("mscs-page/calls/witness/pass_on")

    assert told.rows[0].facts == ("an initial state",)
    assert [row.what for row in told.rows if "pass_on(" in row.what] == ["5. pass_on(R1, R2)"]
    assert told.ending == "Step 5 executes pass_on."


def test_witness_names_the_step_that_meets_the_premises() -> None:
    invariant = _explained("mscs-page/checkpoints/witness/own_data_while_online")
    theorem = _explained("mscs-page/checkpoints/witness/restore_brings_the_copy")

    assert "All premises of own_data_while_online hold" in invariant.ending
    assert "All premises of restore_brings_the_copy hold" in theorem.ending


def test_deadlock_witness_ends_at_the_blocked_control_code() -> None:
    told = _explained("mscs-page/calls/witness/ordinary_code_closes_a_cycle")

    assert told.ending == "The action answer is not enabled in the final state."


def test_a_proof_has_no_steps() -> None:
    """The explanation states that the proof holds for any size."""
    told = _explained("mscs-page/calls/initial/passed_means_issued")

    assert told.rows == ()
    assert told.says == ("Proved for any number of nodes, resources and keys.",)
