"""Test that ClusterAdapter.ps1 restores the cluster to its original state."""

import json
import subprocess
import sys

import pytest

from clusckpt.testkit.systems.rpc import encode_request
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    NodeCrash,
    OnlineClusterResource,
    RegOpenKeyEx,
)
from tests.support.model.drive import ADD
from tests.support.powershell.adapter import (
    CLUSTER,
    FOREIGN,
    KEY,
    REGISTRY,
    SCRIPT,
    SERVICE,
    START,
)
from tests.support.powershell.harness import ENVIRONMENT, LONG_RUN, final_state, prepare, run

WINDOWS = {SERVICE: {"Start": 3}, r"Software\WOW6432Node\Microsoft": {"Kept": "yes"}}
BEFORE = {node: {**tree, **WINDOWS} for node, tree in REGISTRY.items()}
CRASHES_ALLOWED = {"AllowNodeCrash": True, "AllowRoleFailover": True}
CRASH = OnlineClusterResource("R [1]"), RegOpenKeyEx("N1", KEY), NodeCrash("N2")


def state(end):
    """Everything that the adapter has to restore."""
    return end.nodes, end.groups, end.resources, end.registry


@pytest.fixture(scope="module")
def untouched():
    """The state after an empty script."""
    return state(run("", CLUSTER, BEFORE, online=("Name",)))


def send(*events, ending=(), majority=False, **arguments):
    """Reset twice, then make the calls."""
    requests = [
        ("reset", START),
        ("reset", START),
        *((type(event).__name__, event) for event in events),
        *ending,
    ]
    given = b"".join(encode_request(number, *request) for number, request in enumerate(requests))
    return run(
        SCRIPT,
        CLUSTER,
        BEFORE,
        online=("Name",),
        arguments={"AllowedRoots": [KEY], **CRASHES_ALLOWED, **arguments},
        given=given.decode(),
        majority=majority,
    )


@pytest.mark.long(keep=["end of input"])
@pytest.mark.parametrize("ending", [[("shutdown", {})], []], ids=["shutdown", "end of input"])
def test_a_crash_is_undone(untouched, ending):
    """The node, its start type, its groups and the keys are back."""
    left = send(*CRASH, ending=ending)

    assert "error" not in left.output
    assert left.errors == ""
    assert state(left) == untouched


@pytest.mark.long
def test_the_next_run_restores_what_a_killed_one_left():
    """The journal is on the nodes."""
    killed = send(*CRASH, KeepState=True)
    assert killed.nodes["N2"] == "Down"
    assert killed.registry["N2"][SERVICE] == {"Start": 4}
    for tree in killed.registry.values():
        del tree[KEY][""]  # the mock's start file cannot name a default value

    left = run(SCRIPT, CLUSTER, killed.registry, arguments={"AllowedRoots": [KEY]})

    assert left.registry == BEFORE


def test_a_crash_that_loses_quorum_is_undone(untouched):
    """No cluster cmdlet works until the service is enabled and started."""
    left = send(*CRASH, majority=True)

    assert '"returned":5925' in left.output
    assert (left.errors, state(left)) == ("", untouched)


@pytest.mark.long
def test_the_next_run_restores_quorum():
    """It takes the names of the nodes from -Nodes."""
    disabled = {SERVICE: {"Start": 4}, r"Software\ClusckptSaved": {"ClusSvc": "Manual"}}
    registry = {**BEFORE, "N2": {**BEFORE["N2"], **disabled}}
    arguments = {"AllowedRoots": [KEY], "Nodes": ["N1,N2"]}
    left = run(SCRIPT, CLUSTER, registry, arguments=arguments, majority=True, down=("N2",))

    assert (left.errors, left.nodes["N2"]) == ("", "Up")
    assert left.registry["N2"][SERVICE] == {"Start": 3}


def test_a_foreign_key_is_not_checkpointed():
    """A restore would overwrite it."""
    assert "outside AllowedRoots" in send(ClusterResourceControl("R [1]", ADD, FOREIGN)).output


@pytest.mark.long(keep=["*Else", "*Microsoft"])
@pytest.mark.parametrize(
    "root",
    [FOREIGN, FOREIGN + r"\Sub", r"Software\Microsoft", r"System\CurrentControlSet\Services"],
)
def test_a_root_in_use_is_refused(untouched, root):
    """Keys of Windows and of other resources are not deleted."""
    left = send(AllowedRoots=[root])

    assert "AllowedRoots" in left.output + left.errors
    assert '"result"' not in left.output
    assert state(left) == untouched


SOME_CASES = ("add-list-delete", "captured-while-online", "node-crash")
WITHOUT_CMDLETS = {
    "backup-files",
    "blocked-restore",
    "32-bit-view",
    "key-container",
    "quorum-loss",
    "database-restore",
}


@pytest.mark.long
@pytest.mark.parametrize("cases", [SOME_CASES, ()], ids=["some cases", "all cases"])
def test_the_quick_suite_passes_and_leaves_no_change(untouched, tmp_path, monkeypatch, cases):
    """Only cases that no cmdlet can run are skipped."""
    for name, value in (ENVIRONMENT | LONG_RUN).items():
        monkeypatch.setenv(name, value)
    prefix = r"Software\ClusckptTest"
    adapter = prepare(
        tmp_path,
        SCRIPT,
        CLUSTER,
        BEFORE,
        online=("Name",),
        arguments={"AllowedRoots": [prefix], "Nodes": ["N2,N1"], **CRASHES_ALLOWED},
    )
    options = ["--suite", "quick", "--allow", "crashes", "--key-prefix", prefix, "--format", "json"]

    options += [f"--case={name}" for name in cases]
    done = subprocess.run(  # noqa: S603
        [sys.executable, "-m", "clusckpt", "conform", *options, "--", *adapter],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )

    results = json.loads(done.stdout)["cases"]
    chosen = [case for case in results if not cases or case["name"] in cases]
    assert done.returncode == 0, [case for case in chosen if case["verdict"] != "conforms"]
    assert [case["name"] for case in chosen if case["verdict"] != "conforms"] == [
        case["name"] for case in chosen if case["name"] in WITHOUT_CMDLETS
    ]
    assert state(final_state(tmp_path)) == untouched
