"""What the routes report, and what they leave alone."""

import multiprocessing
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

import clusckpt
from clusckpt.messages.interrupts import interruptible
from tests.support.classes.plain_cluster import PlainCluster, cluster_class
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/report-wording"
ADAPTER = f"""
import sys
sys.path.insert(0, {str(Path(__file__).parents[2] / "docs" / "examples")!r})
from replicator import Replicator

class ExtraKey(Replicator):
    def restore(self, node, root, copy):
        super().restore(node, root, copy)
        self.set_value(node, root + "\\\\RestoreInProgress", "Step", 3)

ExtraKey.serve()
"""


def report_lines(name, *options):
    return run("check", DATA / f"{name}.jsonl", *options).stdout.splitlines()


@pytest.mark.parametrize("name", ["eager-keys-only", "keys-at-move-only"])
def test_an_early_restore_of_trees_requires_none_of_containers(name):
    assert clusckpt.check(DATA / f"{name}.jsonl", other_readings=False).passed


def test_only_the_first_line_has_the_verdict():
    first, second, *rest = report_lines("one-violation")

    assert first.startswith(f"violates CKPT-CAPTURE-ONLINE {DATA / 'one-violation.jsonl'}:5 ")
    assert second.startswith("  At line 5 (400 s), N2 has the tree from before line 3 (2 s)")
    assert not any(line.startswith("violates") for line in rest)


def test_a_warning_follows_the_verdict_and_the_loss():
    words = [line.split()[0] for line in report_lines("warning-first", "--strict")[:3]]

    assert words == ["violates", "At", "warning"]


@pytest.mark.long(keep=["--format=junit"])
@pytest.mark.parametrize("option", ["--diagnose", "--format=junit"])
def test_a_name_cannot_forge_a_line(option):
    lines = report_lines("line-break-in-name", option)

    assert any("a\\u000aconforms b" in line for line in lines)
    assert not any(line.startswith("conforms") for line in lines)


@pytest.mark.long
def test_the_report_does_not_depend_on_the_hash_seed():
    command = [sys.executable, "-m", "clusckpt", "check", DATA / "unobserved-order.jsonl"]
    options = {"capture_output": True, "text": True, "check": False}
    first, second = (
        subprocess.run(command, env=os.environ | {"PYTHONHASHSEED": seed}, **options)  # noqa: S603, PLW1510
        for seed in "12"
    )

    assert (first.returncode, second.returncode) == (3, 3)  # The trace reads no data.
    assert "not observed" in first.stdout
    assert first.stdout == second.stdout


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.filterwarnings("ignore:This process:DeprecationWarning")
def test_sigterm_ends_a_forked_worker():
    with interruptible(signal.SIGTERM):
        worker = multiprocessing.get_context("fork").Process(target=time.sleep, args=[10])
        worker.start()
        worker.terminate()
        worker.join()

    assert worker.exitcode == -signal.SIGTERM


def test_an_exception_gives_a_report_and_a_warning():
    class Raises(PlainCluster):
        def online(self, resource):
            raise KeyError(resource)

    with pytest.warns(RuntimeWarning, match=r"(?s)Traceback.*in online.*KeyError"):
        report = clusckpt.conform(Raises, budget=5, shrink=False)

    assert report.status == 3


@pytest.mark.long(keep=["options0"])
@pytest.mark.parametrize(
    "options", [{"budget": 9}, {"suite": "quick", "cases": ["data-follows-moves"]}]
)
def test_the_stray_subkey_of_an_adapter_is_a_violation(options):
    report = clusckpt.conform([sys.executable, "-c", ADAPTER], shrink=False, **options)

    assert "restoreinprogress" in report.findings[0].got


@pytest.mark.parametrize("methods", [[], ["list_subkeys"]])
def test_a_pass_says_if_subkeys_were_not_checked(methods):
    report = clusckpt.conform(cluster_class("", methods), budget=2)

    assert report.passed
    assert ("extra subkeys were not checked" in str(report)) == (not methods)


@pytest.mark.parametrize("result", [None, "Sub", [1], ["Software\\App\\Sub"]])
@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_a_malformed_list_of_subkeys_is_a_fault(result):
    system = type("Wrong", (PlainCluster,), {"list_subkeys": lambda *_: result})
    report = clusckpt.conform(system, budget=3, shrink=False)

    assert (report.status, report.faults[0].method) == (3, "list_subkeys")
