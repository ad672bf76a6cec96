"""Witnesses are executed, and a vacuous claim fails its witness obligation."""

from dataclasses import replace

import pytest
from z3 import BoolVal

from clusckpt_proofs import Result
from clusckpt_proofs.examples.witness_run import checkpoint_program, checkpoint_witness_run, run
from clusckpt_proofs.examples.witnesses import witness_obligations
from clusckpt_proofs.proving.decode import differences, instance_name
from clusckpt_spec.readings import MSCS_PAGE, READINGS, Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Claim, Invariant
from clusckpt_spec.system.state import State, online
from clusckpt_spec.system.symbols import DELETED
from clusckpt_spec.system.terms import Term


def test_schedule_with_a_disabled_step_is_an_error() -> None:
    """The error identifies the step."""
    program, start = checkpoint_program(MSCS_PAGE)

    with pytest.raises(
        ValueError, match=r"step 1 of the run, \('begin_offline', \(0,\)\), is not enabled"
    ):
        run(program, start, (("begin_offline", (0,)),))


def test_premises_that_cannot_be_met_fail() -> None:
    """An invariant about what is online and deleted is vacuous, and its witness fails."""

    def vacuous(s: State, r: Term) -> Claim:
        premises = {"online": online(s, r), "deleted": s.status(r) == DELETED}
        return Claim(premises, BoolVal(val=False))

    claim = Invariant("vacuous", (RuleID.DELETED_WITH_RESOURCE,), (("r", "resource"),), vacuous)
    specification = replace(CHECKPOINTS, invariants=(claim,), theorems=())
    chosen = [one for one in witness_obligations(specification, MSCS_PAGE) if "vacuous" in one.name]

    assert [one.verdict().result for one in chosen] == [Result.FAILS]


def test_step_description_names_arguments_and_changes() -> None:
    program, start = checkpoint_program(MSCS_PAGE)
    witness_run = checkpoint_witness_run(MSCS_PAGE)
    states = run(program, start, witness_run[:1])

    assert instance_name(program, witness_run[0]) == "write(N1, K1, D2)"
    assert list(differences(program, *states)) == ["registry(N1, K1): absent -> D2"]


def test_offline_pending_state_is_described_by_name() -> None:
    program, start = checkpoint_program(MSCS_PAGE)
    witness_run = checkpoint_witness_run(MSCS_PAGE)
    number = witness_run.index(("begin_offline", (0,)))
    states = run(program, start, witness_run)[number : number + 2]

    assert "status(R1): online -> offline pending" in list(differences(program, *states))


@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
def test_witness_run_covers_exactly_the_actions_of_its_reading(reading: Reading) -> None:
    done = {name for name, _ in checkpoint_witness_run(reading)}

    assert done == {action.name for action in CHECKPOINTS.actions_under(reading)}
