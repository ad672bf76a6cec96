"""The first failure of a user's class is a minimal violation, after few resets."""

import re
from functools import partial

import pytest
from hypothesis import seed
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.stateful import RuleBroken, clusters
from clusckpt.stateful.coverage import UNREPORTED
from tests.support.model.machines import bounded
from tests.support.stateful import shipping_replicator
from tests.support.stateful.replicators import machine_for
from tests.support.stateful.write_behind_manager import Manager


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("number", range(3))
@pytest.mark.usefixtures("machine_steps")
def test_a_write_that_is_lost_after_a_failover_is_a_violation_of_five_calls(number, tmp_path):
    resets = []

    def factory(cluster, registry):
        resets.append(bool(UNREPORTED) and UNREPORTED[-1].has_failed)
        return Manager(cluster, registry)

    UNREPORTED.clear()
    members = {"cluster": clusters(nodes=3, dependencies=False), "artifacts": tmp_path}
    machine = seed(number)(type("Machine", (machine_for(factory),), members))
    with pytest.raises(RuleBroken) as failure:
        run_state_machine_as_test(machine, settings=bounded(100, 50))
    steps = "\n".join(failure.value.__notes__)
    (trace,) = tmp_path.glob("*.jsonl")

    assert failure.type is RuleBroken
    assert re.findall(r"state\.(?!reset\(|teardown)(\w+)", steps) in (
        ["online", "crash", "set_value", "wait", "crash"],
        ["online", "set_value", "crash", "wait", "crash"],  # The dead node's tree is captured.
    )
    assert re.search(r"name='\w+', value=1\)", steps)
    assert sum(resets) < 200
    assert clusckpt.check(trace, other_readings=False).status == 1


def test_conform_adopts_no_choice_for_that_lost_write():
    assert clusckpt.conform(Manager, shrink=False).verdict == "violates"


@pytest.mark.long
@pytest.mark.parametrize("bug", shipping_replicator.BUGS)
def test_bugs_in_shipped_operations_are_found(bug):
    system = partial(shipping_replicator.Replicator, bug=bug)

    assert clusckpt.conform(system, seed=0, shrink=False).verdict == "violates"


@pytest.mark.long
def test_correctly_merged_operations_conform():
    system = partial(shipping_replicator.Replicator, variant="merges_writes_into_the_last")

    assert clusckpt.conform(system, budget=25).passed
