"""Test that ClusterAdapter.ps1 refuses to change keys, nodes and roles that it did not create."""

import json

import pytest
from msgspec.structs import replace

from clusckpt.testkit.systems.rpc import encode_request
from clusckpt_spec.formats.cluster import Group, Resource
from clusckpt_spec.formats.events import NodeCrash, NodeJoin, RegDeleteTree
from tests.support.powershell.adapter import CLUSTER, HERE, KEY, SCRIPT, SERVICE, START, SUB
from tests.support.powershell.harness import run

RESET = ("reset", START)
KEY_32 = r"Software\WOW6432Node\Acme"


def send(requests, registry, cluster=HERE, setup="", **arguments):
    """Return the final state and each request's error message, or "" if it succeeded."""
    given = b"".join(encode_request(number, *request) for number, request in enumerate(requests))
    result = run(
        SCRIPT.replace("Set-StrictMode", f"{setup}\nSet-StrictMode", 1),
        cluster,
        registry,
        arguments={"AllowedRoots": [KEY], **arguments},
        given=given.decode(),
    )
    responses = [json.loads(line) for line in result.output.splitlines()]
    assert (result.errors, len(responses)) == ("", len(requests))
    return result, [response.get("error", {}).get("message", "") for response in responses]


@pytest.mark.long(keep=["True-*Sub"])
@pytest.mark.parametrize(
    ("root", "existing"), [(KEY, KEY), (KEY, SUB), (KEY, KEY_32), (KEY_32, KEY)]
)
@pytest.mark.parametrize("keep_state", [True, False])
def test_existing_root_is_refused(root, existing, keep_state):
    """A key on the last node stops every request before the first node is changed."""
    registry = {"N1": {}, "N2": {existing: {"InstalledInstances": "X"}}}
    requests = [("initialize", {}), RESET, ("RegDeleteTree", RegDeleteTree("N2", existing))]
    result, errors = send(requests, registry, AllowedRoots=[root], KeepState=keep_state)

    assert all(error.startswith("choose other AllowedRoots") for error in errors)
    assert all("already exists on N2" in error for error in errors)
    assert (result.registry, result.done) == (registry, [])


@pytest.mark.long
def test_root_from_an_earlier_run_is_accepted():
    """The journal shows that the adapter created the key."""
    start = replace(START, registry={"N2": {KEY: {"Mode": "old"}}})
    killed, _ = send([("reset", start)], {}, KeepState=True)
    result, errors = send([("initialize", {}), RESET], killed.registry)

    assert KEY in killed.registry["N2"]
    assert errors == ["", ""]
    assert [key for tree in result.registry.values() for key in tree if key != "Software"] == []


@pytest.mark.long
def test_copy_in_an_older_journal_is_restored():
    """Released adapters saved an existing root instead of refusing it."""
    journal, entry = r"Software\ClusckptSaved", "64 SOFTWARE%5CACME"
    left = {journal: {entry: "copied"}, rf"{journal}\{entry}": {"Old": 1}, KEY: {"Test": 1}}
    result, errors = send([RESET], {"N1": left})

    assert errors == [""]
    assert result.registry["N1"] == {KEY: {"Old": 1}}


@pytest.mark.long(keep=["Paused-*"])
@pytest.mark.parametrize(("state", "start_type"), [("Down", 4), ("Down", 2), ("Paused", 2)])
def test_stopped_node_is_left_alone(state, start_type):
    """No request and no cleanup step starts the node or changes its service."""
    registry = {"N1": {}, "N2": {SERVICE: {"Start": start_type}}}
    requests = [
        ("initialize", {}),
        RESET,
        ("NodeJoin", NodeJoin("N2")),
        ("NodeCrash", NodeCrash("N2")),
    ]
    setup = f"$global:StandIn.Nodes[1].State = '{state}'"
    result, errors = send(requests, registry, setup=setup, AllowNodeCrash=True)

    assert all("N2" in error and "Start or resume it" in error for error in errors)
    assert (result.nodes["N2"], result.registry, result.done) == (state, registry, [])


def test_disabled_service_of_a_running_node_stays_disabled():
    """The adapter could not restart such a node, so it does not crash it."""
    requests = [RESET, ("NodeJoin", NodeJoin("N2")), ("NodeCrash", NodeCrash("N2"))]
    result, errors = send(requests, {"N2": {SERVICE: {"Start": 4}}}, AllowNodeCrash=True)

    assert errors[:2] == ["", ""]
    assert "its cluster service is disabled" in errors[2]
    assert (result.nodes["N2"], result.registry["N2"][SERVICE]) == ("Up", {"Start": 4})


@pytest.mark.long(keep=["None"])
@pytest.mark.parametrize("switch", ["AllowNodeCrash", "AllowRoleFailover", None])
def test_crash_is_declared_and_made_only_with_its_own_switch(switch):
    """A client that ignores the declared calls cannot stop a node either."""
    requests = [("initialize", {}), RESET, ("NodeCrash", NodeCrash("N2"))]
    switches = {switch: True} if switch else {}
    result, (*_, error) = send(requests, {}, KeepState=True, **switches)
    calls = json.loads(result.output.splitlines()[0])["result"]["calls"]
    is_allowed = switch == "AllowNodeCrash"

    assert calls.count("NodeCrash") == is_allowed
    assert {"MoveClusterGroup", "list_subkeys"} < set(calls)
    assert ("NodeCrash" in error) != is_allowed
    assert result.nodes == {"N1": "Up", "N2": "Down" if is_allowed else "Up"}


@pytest.mark.long(keep=["False"])
@pytest.mark.parametrize("allowed", [True, False])
def test_crash_of_a_node_with_other_roles_needs_the_parameter(allowed):
    """Without -AllowRoleFailover, the node stays up and keeps its group."""
    requests = [RESET, ("NodeCrash", NodeCrash("N2"))]
    switches = {"KeepState": True, "AllowNodeCrash": True, "AllowRoleFailover": allowed}
    result, (_, error) = send(requests, {}, CLUSTER, **switches)

    assert ("Cluster Group" in error and "-AllowRoleFailover" in error) != allowed
    assert (result.nodes["N2"], result.groups["Cluster Group"].owner) == (
        ("Down", "N1") if allowed else ("Up", "N2")
    )


@pytest.mark.long(keep=["g [[]1]-Other"])
@pytest.mark.parametrize(("group", "resource"), [("g [1]", "Other"), ("Other", "R [1]")])
def test_name_of_another_group_or_resource_is_refused(group, resource):
    """The reset would otherwise fail halfway, or add a dependency to the other resource."""
    cluster = replace(HERE, groups=(Group(group),), resources=(Resource(resource, group),))
    result, (error,) = send([RESET], {}, cluster)

    assert error.startswith("rename the ")
    assert (result.registry, result.done) == ({"N1": {}, "N2": {}}, [])
