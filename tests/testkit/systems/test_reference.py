"""`ReferenceCluster` passes the tests for a user's class, and the example on it works."""

import runpy

import pytest
from hypothesis.stateful import run_state_machine_as_test

from clusckpt import ReferenceCluster, conform
from clusckpt.stateful import CheckpointMachine, clusters
from tests.support.machines import bounded


def test_it_passes_conform():
    report = conform(ReferenceCluster, budget=30)

    assert report.passed, str(report)


def test_it_passes_the_machine():
    class Machine(CheckpointMachine):
        cluster, artifacts, create_system = clusters(), None, ReferenceCluster

    run_state_machine_as_test(Machine, settings=bounded(30, 30))


def test_example_shrinks_the_collision():
    with pytest.raises(AssertionError, match="lost its data") as failure:
        runpy.run_path("docs/examples/test_two_instances.py", run_name="__main__")

    calls = ("state.write", "state.move", "state.reboot")
    assert sum(note.startswith(calls) for note in failure.value.__notes__) in {2, 3}
