"""A passing machine reports what it could have refuted, and warns about what it did not test."""

import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test
from msgspec.structs import replace

from clusckpt.stateful import CheckpointMachine, CoverageWarning, clusters
from clusckpt.stateful.coverage import situations, take_reports
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt_spec.formats import events
from tests.support.model.machines import bounded
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.stateful.journal_replicator import Replicator
from tests.support.stateful.machine_runs import machine_summary


def run_machine(factory=Replicator, **attributes):
    """Run a few examples."""
    members = {"create_system": staticmethod(factory), **attributes}
    run_state_machine_as_test(type("Few", (CheckpointMachine,), members), settings=bounded(8, 30))


@pytest.mark.long
def test_a_complete_system_tests_capture_and_restore():
    """There is no warning."""
    run_machine()
    (report,) = take_reports()

    assert report.startswith("Few: 8 examples with ")
    assert "CKPT-CAPTURE-ONLINE, CKPT-OFFLINE-OVERWRITTEN, CKPT-RESTORE-BEFORE-ONLINE" in report
    assert "Not tested" not in report.splitlines()[0]
    assert "shared roots, nested roots" in report
    assert "three nodes. Set `cluster = clusters(dependencies=False)`" in report


@pytest.mark.parametrize(
    ("left_out", "missing"),
    [(("wait",), r"needs wait\(\)$"), (("crash", "fail"), r"needs crash\(\) or fail\(\)$")],
)
def test_the_warning_names_the_missing_method(left_out, missing):
    """An orderly move saves the tree, so it does not test capture."""
    with pytest.warns(CoverageWarning, match=missing):
        run_machine(left_out=left_out)

    (report,) = take_reports()
    assert report.splitlines()[0].endswith("Not tested: capture")
    assert f"Not tested: {', '.join(left_out)}. Remove each from `left_out`" in report


def test_the_failure_names_the_cluster():
    """A cluster without a checkpoint tests no rule, so the machine fails with that advice."""
    cluster = CheckpointMachine.cluster
    bare = replace(cluster, resources=(replace(cluster.resources[0], registry_checkpoints=()),))

    with pytest.raises(AssertionError, match=r"refuted no rule.*use a `cluster` with"):
        run_machine(cluster=bare, left_out=("add_checkpoint",))


def test_the_failure_does_not_ask_for_what_the_machine_has():
    """One step is too few, but the cluster and the system are sufficient."""
    short = type("Short", (CheckpointMachine,), {"create_system": Replicator})

    with pytest.raises(AssertionError, match=r"refuted no rule.*: run more examples or steps"):
        run_state_machine_as_test(short, settings=bounded(1, 1))


def write(key, node="N1"):
    """Return a write."""
    return events.RegSetValueEx(node, key, "v", 1)


@pytest.mark.parametrize(
    ("second", "calls", "reached"),
    [
        ("a", [write("A")], {"shared roots"}),
        ("A", [events.OfflineClusterResource("R2"), write("A")], set()),
        ("A\\B", [write("A\\B")], {"nested roots"}),
        ("A\\B", [write("A")], set()),
        ("AB", [write("A"), write("AB")], {"two roots at once"}),
        ("AB", [write("A"), events.CaptureDelayPasses(), write("AB")], set()),
        ("AB", [write("C", node) for node in ("N1", "N2", "N3")], {"three nodes"}),
    ],
)
def test_situations_follow_from_the_calls(second, calls, reached):
    """A cluster in which a situation is merely possible does not count as covering it."""
    cluster = walk_cluster([("R1", "G1", ["A"]), ("R2", "G1", [second])], ("N1", "N2", "N3"), "N1")
    starts = [events.OnlineClusterResource(name) for name in ("R1", "R2")]

    assert set(situations(cluster, starts + calls)) == reached


@pytest.mark.long
@pytest.mark.usefixtures("awkward_data")
def test_only_user_supplied_values_are_written():
    """A system that supports two numbers gets no near-copy of them."""
    written = set()

    class Recording(Replicator):
        def set_value(self, node, key, name, value):
            written.add(value)
            super().set_value(node, key, name, value)

    run_machine(Recording, values=st.sampled_from((1, 2)))

    assert {1, 2} <= written <= {1, 2, "first on N1", "first"}  # also the initial values


@pytest.mark.long
def test_pytest_prints_the_report_and_the_warning(tmp_path):
    """Without `wait`, the example replicator cannot test capture."""
    examples = Path(__file__).parents[2] / "docs" / "examples"
    (tmp_path / "replicator.py").write_bytes((examples / "replicator.py").read_bytes())
    (tmp_path / "test_it.py").write_text(
        (examples / "test_replicator.py").read_text()
        + "ReplicatorMachine.left_out = ('wait',)\n"
        + "from hypothesis import settings\n"
        + "TestReplicator.settings = settings(TestReplicator.settings, max_examples=3)\n"
    )
    command = [sys.executable, "-m", "pytest", "-q", "test_it.py"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)  # noqa: S603

    assert done.returncode == 0
    assert "ReplicatorMachine: 3 examples with " in done.stdout
    assert "set_writable. Implement each in your system." in done.stdout
    assert "CoverageWarning: ReplicatorMachine does not test capture" in done.stdout


@pytest.mark.long
def test_a_shared_key_is_not_tested_in_one_group():
    """A fixed program gives a second resource the same key, but the two can never be apart."""
    kind = type("System", (FullReplicator,), {"checkpoint_features": ["deletion"]})
    summary = machine_summary(create_system=kind, large_trees=False)

    assert summary.count("(rule 6)") == 1
    assert "shared key (rule 6): this needs two resources with one key, in groups" in summary


@pytest.mark.long
def test_a_shared_key_is_tested_on_the_clusters_that_the_summary_advises():
    drawn = clusters(dependencies=False)
    summary = machine_summary(create_system=Replicator, cluster=drawn, large_trees=False)

    assert "CKPT-INSTANCES" in summary.splitlines()[0]


def test_a_machine_with_its_own_reset_says_why_it_ran_no_fixed_program():
    def reset(self, cluster):
        CheckpointMachine.reset(self, cluster)

    summary = machine_summary(create_system=Replicator, reset=reset)

    assert "without the fixed programs: the machine overrides" in summary
