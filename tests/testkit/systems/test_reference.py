"""`ReferenceCluster` passes the tests for a user's class, and the example on it works."""

import runpy

import pytest
from hypothesis.stateful import run_state_machine_as_test

from clusckpt import ReferenceCluster, conform
from clusckpt.files.errors import UnusableInput
from clusckpt.stateful import CheckpointMachine, clusters
from tests.support.model.machines import bounded


@pytest.mark.long
@pytest.mark.parametrize("budget", [12, 30])
@pytest.mark.usefixtures("awkward_data")
def test_it_passes_conform(budget):
    report = conform(ReferenceCluster, budget=budget)

    assert report.passed, str(report)


@pytest.mark.long
@pytest.mark.parametrize("examples", [10, 30])
@pytest.mark.usefixtures("awkward_data")
def test_it_passes_the_machine(examples):
    class Machine(CheckpointMachine):
        cluster, artifacts, create_system = clusters(), None, ReferenceCluster

    run_state_machine_as_test(Machine, settings=bounded(examples, 30))


@pytest.mark.long
def test_example_shrinks_the_collision():
    with pytest.raises(AssertionError, match="lost its data") as failure:
        runpy.run_path("docs/examples/test_two_instances.py", run_name="__main__")

    calls = ("state.write", "state.move", "state.reboot")
    assert sum(note.startswith(calls) for note in failure.value.__notes__) in {2, 3}


@pytest.mark.parametrize(
    "prefix",
    ["Registry::HKEY_LOCAL_MACHINE", "registry::hklm", r"Microsoft.PowerShell.Core\Registry::HKLM"],
)
def test_a_provider_path_names_the_same_key(prefix):
    cluster = ReferenceCluster()
    cluster.set_value("N1", rf"{prefix}\Software\Acme", "a", 1)

    assert cluster.read_key("N1", r"Software\Acme") == {"a": 1}
    assert cluster.read_key("N1", rf"{prefix}\Software\Acme") == {"a": 1}


@pytest.mark.parametrize(("node", "key"), [("N9", "App"), ("N1", "App\\"), ("N1", ["App"])])
def test_an_invalid_read_is_rejected_every_time(node, key):
    cluster = ReferenceCluster()
    cluster.read_key("N1", "App")

    for _ in range(2):
        with pytest.raises(UnusableInput):
            cluster.read_key(node, key)
