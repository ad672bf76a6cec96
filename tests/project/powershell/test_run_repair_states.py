"""The repair script on a cluster with two sites, paused or down nodes, and members that are off."""

from copy import deepcopy

import pytest
from msgspec.structs import replace

from clusckpt_spec.formats.cluster import Group
from tests.support.messages import assert_facts
from tests.support.powershell.conditions import Conditions, run_under
from tests.support.powershell.repairs import APART, OWN, SHARED, design, ran, script_for
from tests.support.powershell.stale_clusters import AVAILABILITY_GROUP, NODES, Layout, Member

APPLY = "& $repair -Apply"
RENAMED = Layout(
    {"GA": "N2", "GB": "N1"},
    {
        "A": Member("GA", [*NODES], [SHARED]),
        "B": Member("GB", [*NODES], [SHARED]),
        "Web": Member("GB", [*NODES], needs=[["B"]]),
    },
)
"""B gets a new key on N1, where the script runs."""

FIXED = r"Software\Microsoft\X"
MOVED = Layout(
    {"GA": "N2", "GB": "N1"},
    {
        "A": Member("GA", ["N1", "N2"], [FIXED]),
        "B": Member("GB", ["N1", "N3", "N4"], [FIXED]),
        "Web": Member("GB", [*NODES], needs=[["B"]]),
    },
)
"""The key cannot be renamed, so GB moves to N3 or N4."""


def run(reviewed, *steps, real=None, **states):
    script = script_for(reviewed.cluster())
    return run_under(Conditions(**states), real or reviewed, script, *steps)


def online(result):
    return {name for name, resource in result.resources.items() if resource.state == "Online"}


def with_addresses(layout):
    """Return a cluster whose B needs one of two addresses. One name looks like an expression."""
    real = deepcopy(layout)
    addresses = {"Keys": Member("GB", ["N1"]), "Keys] and [2": Member("GB", [*NODES[1:]])}
    real.members |= addresses
    real.members["B"].needs = [[*addresses]]
    return real


@pytest.mark.long(keep=["no target"])
@pytest.mark.parametrize(
    ("layout", "states", "facts"),
    [
        (RENAMED, {"nodes": {"N1": "Paused"}}, ["N1 is paused"]),
        (RENAMED, {"failed": {"B"}}, ["B has failed"]),
        (MOVED, {"nodes": {"N3": "Paused", "N4": "Down"}}, ["N3 is paused", "N4 is down"]),
    ],
    ids=["paused owner", "failed", "no target"],
)
def test_a_step_that_cannot_succeed_stops_the_script_before_any_change(layout, states, facts):
    result = run(layout, "& $repair", APPLY, **states)

    assert (result.status, result.done, result.asked) == (1, [], [])
    assert_facts(result.errors, *facts)
    assert "-Apply would stop" in result.output
    assert "Next, on" not in result.output


@pytest.mark.long(keep=["other group"])
@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ("(Get-ClusterNode N1).State = 'Paused'", "N1 is paused"),
        ("(Get-Mocked B).OwnerGroup = Get-ClusterGroup GA", "B is no longer in GB"),
    ],
    ids=["paused", "other group"],
)
def test_the_undo_stops_nothing_that_it_cannot_start(change, reason):
    result = run(RENAMED, APPLY, change, f"{APPLY} -Back")

    assert (online(result), result.resources["B"].checkpoints) == ({"A", "B", "Web"}, [OWN])
    assert reason in result.errors


@pytest.mark.long
def test_a_move_avoids_a_paused_node_and_leaves_a_failed_member_alone():
    result = run(MOVED, "& $repair", APPLY, nodes={"N3": "Paused"}, failed={"Web"})

    assert (result.status, result.groups["GB"].owner, online(result)) == (0, "N4", {"A", "B"})
    assert result.output.count("GB has no node to fail over to, because N3 is paused") == 2
    assert "Web is left in the state Failed" in result.output


@pytest.mark.long
def test_a_role_moves_to_the_site_of_its_other_address():
    result = run(MOVED, APPLY, real=with_addresses(MOVED))

    assert (result.status, online(result)) == (0, {"A", "B", "Web", "Keys] and [2"}), result.errors
    assert "may then also start Keys] and [2" in result.asked[-1]


@pytest.mark.long(keep=["layout0-1"])
@pytest.mark.parametrize(("layout", "status"), [(MOVED, 1), (RENAMED, 0)])
def test_a_failed_address_matters_only_if_a_step_needs_it(layout, status):
    result = run(layout, APPLY, real=with_addresses(layout), failed={"Keys] and [2"})

    assert (result.status, bool(result.done)) == (status, status == 0)
    assert ("Keys] and [2 has failed" in result.errors) == (status == 1)


@pytest.mark.long(keep=["no-nodes0-expected0"])
@pytest.mark.parametrize(
    ("consent", "nodes", "expected"),
    [("no", {}, {"A"}), ("yes", {}, {"A", "B", "Web"}), ("yes", {"N1": "Paused"}, {"A"})],
)
def test_an_offline_role_is_repaired_and_starts_only_with_consent(consent, nodes, expected):
    result = run(RENAMED, f"$Consent = '{consent}'", APPLY, stopped={"B"}, nodes=nodes)

    assert (result.status, result.resources["B"].checkpoints) == (0, [OWN]), result.errors
    assert online(result) == expected


@pytest.mark.long
@pytest.mark.parametrize("option", ["", "-Back"])
@pytest.mark.parametrize("layout", [RENAMED, MOVED], ids=["rename", "move"])
def test_a_failure_that_the_script_caused_does_not_block_it(layout, option):
    fail = "(Get-Mocked B).StandInBroken = $true; Invoke-Ignoring"
    result = run(layout, fail, "(Get-Mocked B).StandInBroken = $false", f"{APPLY} {option}")

    assert_facts(result.output, "find out why B has failed", "Next, on N1")
    assert (result.status, online(result)) == (0, {"A", "B", "Web"}), result.errors


@pytest.mark.long(keep=["layout0-1"])
@pytest.mark.parametrize(("layout", "status"), [(MOVED, 1), (RENAMED, 0)])
def test_a_role_with_an_unseen_availability_group_can_only_get_a_new_key(layout, status):
    real = deepcopy(layout)
    real.members["AG"] = Member("GB", ["N1"], type=AVAILABILITY_GROUP)
    result = run(layout, APPLY, real=real)

    assert (result.status, bool(result.done)) == (status, status == 0)
    assert ("has the availability group AG" in result.errors) == (status == 1)


def test_the_computer_name_can_be_the_first_15_characters_of_the_node():
    node = "a-production-node"
    groups = (APART.groups[0], Group("GB", node))
    cluster = replace(design("N3", (node, "N3")), groups=groups)
    registry = {node: {SHARED: {"Account": "data"}}}
    result = ran(cluster, "$env:COMPUTERNAME = 'A-PRODUCTION-NO'", APPLY, registry=registry)

    assert (result.status, result.resources["B"].checkpoints) == (0, [OWN]), result.errors
