"""`ReferenceCluster` passes the tests for a user's class, and the example on it works."""

import runpy

import pytest
from hypothesis.stateful import run_state_machine_as_test

from clusckpt import ReferenceCluster, conform
from clusckpt.stateful import CheckpointMachine, clusters
from tests.support.machines import bounded
from tests.support.selection import sizes


@pytest.mark.parametrize("budget", sizes(12, 30))
def test_it_passes_conform(budget):
    report = conform(ReferenceCluster, budget=budget)

    assert report.passed, str(report)


@pytest.mark.parametrize("examples", sizes(10, 30))
def test_it_passes_the_machine(examples):
    class Machine(CheckpointMachine):
        cluster, artifacts, create_system = clusters(), None, ReferenceCluster

    run_state_machine_as_test(Machine, settings=bounded(examples, 30))


def test_example_shrinks_the_collision():
    with pytest.raises(AssertionError, match="lost its data") as failure:
        runpy.run_path("docs/examples/test_two_instances.py", run_name="__main__")

    calls = ("state.write", "state.move", "state.reboot")
    assert sum(note.startswith(calls) for note in failure.value.__notes__) in {2, 3}
