"""A start and a capture end, and systems that stall fail the proof."""

from dataclasses import replace

import pytest
import z3

from clusckpt_proofs.examples.broken_clusters import (
    ADDED,
    INSTANCES,
    KEY,
    ONLINE,
    R1,
    R2,
    keeps,
    sets,
    start,
)
from clusckpt_proofs.examples.rule_checks import Execution
from clusckpt_proofs.proving.liveness import termination_obligations
from clusckpt_proofs.proving.obligation import Result
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.system.state import NEVER
from clusckpt_spec.system.symbols import Scope, enumerated, unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import ground


def disabled(step, *_):
    return replace(step, guard=NEVER)


STALLING = {
    "never comes online": (MSCS_PAGE, {"complete_online": disabled}, "start_ends/enabled"),
    "never restores": (WINDOWS_OBSERVED, {"restore": disabled}, "start_ends/enabled"),
    "restores forever": (MSCS_PAGE, {"restore": keeps("restored")}, "start_ends/decreases/restore"),
    "starts again when a node joins": (
        MSCS_PAGE,
        {"join": sets(restored=lambda *_: NEVER)},
        "start_ends/stable/join",
    ),
    "never captures": (
        WINDOWS_OBSERVED,
        {"capture": disabled, "store_snapshot": disabled},
        "capture_ends/enabled",
    ),
    "forgets a change when a node joins": (
        WINDOWS_OBSERVED,
        {"join": sets(dirty=lambda *_: NEVER)},
        "capture_ends/stable/join",
    ),
    "reads forever": (
        WINDOWS_OBSERVED,
        {"take_snapshot": keeps("snapshot")},
        "capture_ends/decreases/take_snapshot",
    ),
}


@pytest.mark.parametrize("reading", [MSCS_PAGE, WINDOWS_OBSERVED], ids=lambda one: one.name)
def test_every_premise_holds(reading):
    system = TransitionSystem(Execution(reading, ()).program.specification, reading, unbounded())
    results = {one.name: one.verdict().result for one in termination_obligations(system)}

    assert set(results.values()) == {Result.HOLDS}
    assert f"{reading.name}/checkpoints/progress/start_ends/decreases/restore" in results


@pytest.mark.parametrize("name", STALLING)
def test_a_system_that_stalls_fails_the_proof(name):
    """The obligation has a counterexample in a small cluster."""
    reading, changes, failing = STALLING[name]
    specification = Execution(reading, (), changes).program.specification
    system = TransitionSystem(specification, reading, enumerated(Scope(2, 1, 1, 3)))
    (obligation,) = (one for one in termination_obligations(system) if one.name.endswith(failing))
    solver = z3.Solver()
    solver.add([ground(term) for term in obligation.refutation()])

    assert solver.check() == z3.sat


def test_a_system_that_restores_forever_satisfies_the_page():
    """Only the proof of progress rejects it."""
    run = Execution(
        MSCS_PAGE, (*ADDED, *start(R1)[:2], start(R1)[1]), STALLING["restores forever"][1]
    )

    assert run.states[-1] == run.states[-2]
    assert run.violated() == []


def test_colliding_resources_can_undo_each_others_restores_forever():
    """So a colliding resource must count as a disturbance."""
    both_pending = (*ADDED, *INSTANCES[len(ONLINE) : -3], start(R1)[0], start(R2)[0])
    in_turn = (("restore", (R1, KEY)), ("restore", (R2, KEY)))
    states = Execution(MSCS_PAGE, both_pending + in_turn * 2).states

    assert states[-1] == states[-3]
