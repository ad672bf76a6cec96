"""A state of the `calls` system is deadlocked exactly if its wait-for graph has a closed cycle."""

from functools import cache
from itertools import product

import pytest

from clusckpt_proofs.examples.witness_run import DEADLOCK, call_program, run
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.compiler import Concrete, Program
from tests.support.model.waits.wait_graph import (
    EntryPoint,
    OrdinaryCode,
    closed_cycle,
    wait_for_graph,
)
from tests.support.proofs.agreement.wait_comparison import (
    USUAL,
    CallCodes,
    WaitComparison,
    calls_of,
    compare_waits,
    reachable,
    stuck_states,
)


@cache
def calls() -> tuple[Program, Concrete]:
    """Two resource DLLs with no calls in progress."""
    return call_program(MSCS_PAGE)


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
def test_state_is_deadlocked_iff_graph_has_a_closed_cycle() -> None:
    """This holds in every state with two resources, and some states are deadlocked."""
    assert compare_waits(*calls()) == WaitComparison(states=100, stuck=20, disagreements=())


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
@pytest.mark.parametrize(("inside", "code"), list(product(EntryPoint, ControlCode)))
def test_agreement_holds_for_any_entry_point_and_code(
    inside: EntryPoint, code: ControlCode
) -> None:
    """The choice of entry point and checkpoint control code does not matter."""
    compared = compare_waits(*calls(), CallCodes(inside, code))

    assert compared.disagreements == ()


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
def test_wrong_wait_for_graph_is_detected() -> None:
    """If checkpoint codes went to resource DLLs, the graph would have cycles that no state has."""
    wrong = compare_waits(*calls(), CallCodes(checkpoint_code=OrdinaryCode.SET_PRIVATE_PROPERTIES))

    assert len(wrong.disagreements) > 0


def test_deadlock_witness_ends_in_a_cycle() -> None:
    """The last state is deadlocked and has a cycle; the previous state is not."""
    program, start = calls()
    *_, before, after = run(program, start, DEADLOCK)
    stuck = set(stuck_states(program, reachable(program, start)))

    assert (before in stuck, after in stuck) == (False, True)
    assert closed_cycle(wait_for_graph(calls_of(program, before, USUAL))) is None
    assert closed_cycle(wait_for_graph(calls_of(program, after, USUAL))) is not None
