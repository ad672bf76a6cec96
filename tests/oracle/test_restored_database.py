"""After a restore of the cluster database, a resource may stay offline or restart."""

import json

import pytest

from tests.support.commands import run

KEY = "Software\\App"
FORMS = {"conform": {"conform": {"settled": True}}, "untimed": {}, "timed": {"skew": 0}}

pytestmark = [
    pytest.mark.parametrize("form", FORMS),
    pytest.mark.parametrize("node", ["N1", "N2"]),
    pytest.mark.usefixtures("no_slices"),
]


def call(kind, **fields):
    return {"call": kind, "returned": 0, **fields}


def write(node, port):
    return call("RegSetValueEx", node=node, key=KEY, name="Port", value=port)


def read(node, port):
    return {"call": "Observe", "observed": {"registry": {node: {KEY: {"Port": port}}}}}


def shows(node, state):
    return {"observed": {"states": {"R": state}, "owners": {"G": node}}}


def poll(node, state):
    return {"call": "Observe", **shows(node, state)}


@pytest.fixture
def check(tmp_path, form, node):
    """Check some lines after a restore. The backup has the port 1, and both nodes have 2."""

    def status(*later, state=None):
        cluster = {
            "format": "clusckpt-cluster/1",
            "nodes": ["N1", "N2"],
            "groups": [{"name": "G", "owner": "N1"}],
            "resources": [{"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY}]}],
        }
        registry = {"N1": {KEY: {"Port": 1}}, "N2": {KEY: {"Port": 2}}}
        header = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry}
        seen = shows(node, state) if state else {}
        lines = [
            call("OnlineClusterResource", resource="R"),
            read("N1", 1),
            call("BackupClusterDatabase", path="D:\\b"),
            write("N1", 2),
            call("RestoreClusterDatabase", path="D:\\b", node=node, force=True, **seen),
            *later,
        ]
        if form == "timed":
            lines = [{"at": 1000 * number, **line} for number, line in enumerate(lines)]
        path = tmp_path / "trace.jsonl"
        path.write_text("".join(f"{json.dumps(x)}\n" for x in (header | FORMS[form], *lines)))
        return run("check", "--strict", "--allow-untested", path).returncode

    return status


@pytest.mark.long(keep=["*-untimed-N2", "Online-1-conform-N1", "Online-1-timed-N1"])
@pytest.mark.parametrize(("state", "port"), [("Offline", 2), ("Online", 1)])
def test_a_resource_stays_offline_or_restarts(check, node, state, port):
    assert check(read(node, port), state=state) == 0
    assert check(poll(node, state), read(node, port)) == 0
    assert check(read(node, port)) == 0


def test_a_restart_restores_the_copy_of_the_backup(check, node):
    assert check(read(node, 2), state="Online") == 1


@pytest.mark.long(keep=["conform-*"])
def test_a_later_start_restores_the_copy_of_the_backup(check, node):
    lines = write(node, 3), poll(node, "Offline"), call("OnlineClusterResource", resource="R")

    assert check(*lines, read(node, 1), state="Offline") == 0
    assert check(*lines, read(node, 3), state="Offline") == 1


@pytest.mark.long(keep=["conform-N2"])
def test_a_later_move_starts_the_resource(check, form, node):
    """A product under test need not keep the persistent state, so its resource may stay offline."""
    other = "N2" if node == "N1" else "N1"
    joined = call("NodeJoin", node=other), read(node, 2)
    move = call("MoveClusterGroup", group="G", node=other)

    assert check(*joined, move, read(other, 1), state="Offline") == 0
    assert check(*joined, move, read(other, 2), state="Offline") == (0 if form == "conform" else 1)
    assert check(*joined, move | shows(other, "Online"), read(other, 2), state="Offline") == 1


def test_a_reboot_may_start_the_resource(check, node):
    reboot = call("NodeCrash", node=node), call("NodeJoin", node=node)

    assert check(read(node, 2), *reboot, poll(node, "Online"), read(node, 1), state="Offline") == 0


@pytest.mark.long(keep=["untimed-*", "conform-N2"])
def test_a_late_restart_that_nothing_shows_does_not_excuse_a_lost_write(check, node, form):
    """A generated test allows a restart at any call, so only a state rules one out there."""
    last = [poll(node, "Offline")] if form == "conform" else []

    assert check(write(node, 3), read(node, 3), read(node, 1), *last) == 1
