"""The check before the first change stops a stale script, and accepts the script's own steps."""

import pytest
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
from tests.support.design.review.design_and_output import plans_in, script_of
from tests.support.messages import assert_facts
from tests.support.powershell.repairs import APART, BOX, OWN, applied_on, design, ran, with_keys
from tests.support.powershell.stale_clusters import NODES, Layout, Member, written_files

X, Y, FIXED = r"Software\X", r"Software\Y", r"Software\Microsoft\X"
APPLY = "& $repair -Apply"


def roles(**services):
    """Return a cluster with a group for each service, given its node and its keys."""
    nodes = {f"G{name}": node for name, (node, *_) in services.items()}
    members = {name: Member(f"G{name}", [*NODES], keys) for name, (_, *keys) in services.items()}
    return Layout(nodes, members)


@pytest.fixture
def script(tmp_path):
    def generated(layout, *options, source="design"):
        return script_of(*written_files(tmp_path, layout, source), *options)

    return generated


def applied(text, layout, *nodes):
    return applied_on(nodes, text, layout.cluster(), layout.registry())


def assert_refused(result, *facts):
    assert (result.status, result.done, result.asked) == (1, [], [])
    assert_facts(result.errors, *facts)


def test_a_collision_that_has_ended_is_not_repaired():
    result = ran(with_keys(APART, A=()), "& $repair", APPLY, reviewed=APART)

    assert_refused(result, f"A does not checkpoint {X}")
    assert "-Apply would stop" in result.output


@pytest.mark.long(
    keep=["changes1-A and C would still*", "changes0-the checkpoint list of C also has"]
)
@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"C": ("N3", X, Y, r"Software\Z")}, "the checkpoint list of C also has"),
        ({"A": ("N1", X, Y)}, f"A and C would still share {Y}"),
        ({"D": ("N4", f"{X} (C)")}, "the new name is in use by D"),
        ({"D": ("N3", Y)}, "starting C on N3 would overwrite the data of D"),
        ({"A": ("N4", X)}, "GA is not on N1"),
    ],
)
def test_a_problem_on_a_later_node_stops_the_first(script, changes, reason):
    services = {"A": ("N1", X), "B": ("N2", X), "C": ("N3", X, Y)}

    assert_refused(applied(script(roles(**services)), roles(**services | changes), "N2"), reason)


def test_rule_3_is_checked_for_a_move_before_any_change(script):
    services = {"A": ("N1", FIXED, X), "B": ("N1", FIXED, Y)}
    others = {f"On{node}": (node, X, Y) for node in NODES[1:]}
    result = applied(script(roles(**services)), roles(**services, **others), "N1")

    assert_refused(result, "would overwrite the data of")


@pytest.mark.long
def test_rule_3_is_checked_as_after_the_earlier_repairs(script):
    """C keeps X, and can restart only because B has given that key up."""
    layout = roles(A=("N2", Y), B=("N1", X), C=("N1", rf"{X}\C", Y), D=("N2", rf"{X}\D"))
    result = applied(script(layout), layout, "N1")

    assert result.status == 0, result.errors
    assert result.resources["C"].checkpoints == [rf"{X}\C", f"{Y} (C)"]


@pytest.mark.long
def test_a_new_name_can_be_below_a_key_that_a_later_node_renames(script):
    layout = roles(A=("N1", rf"{X}\Sub"), B=("N2", X), C=("N3", rf"{X}\Sub"))
    result = applied(script(layout), layout, "N3", "N2")

    assert result.status == 0, result.errors
    assert result.resources["C"].checkpoints == [rf"{X}\Sub (C)"]


def test_a_replicated_collision_needs_no_common_node(script):
    layout = roles(A=("N1", X), B=("N2", X))
    layout.members |= {"Disk A": Member("GA", ["N1"]), "Disk B": Member("GB", ["N2"])}
    result = applied(script(layout, "--reading", "live-pair"), layout, "N2")

    assert (result.status, result.resources["B"].checkpoints) == (0, [OWN]), result.errors


def test_a_node_that_a_member_excludes_is_not_kept_for_failover():
    reviewed = design("N3", NODES[:4])
    disk = Resource("Disk", "GB", possible_owners=NODES[1:4])
    real = replace(reviewed, resources=(*reviewed.resources, disk))
    result = ran(real, APPLY, reviewed=reviewed, online=["A", "B"], strategy=RepairStrategy.OWNERS)

    assert_refused(result, "GB would keep fewer than two nodes")


def test_a_declined_run_does_not_excuse_a_later_difference():
    """It leaves a folder behind, as does a run that has removed the old container itself."""
    remove = "$global:StandIn.Resources[1].StandInCheckpoints = @()"
    cluster = design("N3", crypto_checkpoints=(BOX,))
    result = ran(cluster, "Invoke-Ignoring", remove, APPLY, answers=("yes", "no", "yes", "yes"))

    assert (result.status, result.done) == (1, [])
    assert "B does not checkpoint" in result.errors


@pytest.mark.long
def test_a_rerun_continues_without_a_container_and_after_a_failover():
    interrupt = "Set-Fault 'Add-ClusterCheckpoint' { exit 130 }; Invoke-Ignoring"
    failover = "Move-ClusterGroup -Name GA -Node N2"
    cluster = design("N3", crypto_checkpoints=(BOX,))
    result = ran(
        cluster, interrupt, "Enter-Node N2; Invoke-Ignoring; Enter-Node N1", failover, APPLY
    )

    assert (result.status, result.resources["B"].checkpoints) == (0, [f"{BOX} (B)"])
    assert "differs" not in result.output


@pytest.mark.long
def test_the_failover_of_a_later_group_does_not_keep_a_service_offline(script):
    layout = roles(A=("N1", X), B=("N2", X), C=("N3", X))
    fault = "Set-Fault 'reg copy' { Move-ClusterGroup -Name GC -Node N4; exit 130 }"
    result = applied_on(["N2", "N2"], script(layout), layout.cluster(), layout.registry(), fault)

    assert (result.resources["B"].state, result.resources["B"].checkpoints) == ("Online", [OWN])
    assert (result.status, result.resources["C"].checkpoints) == (1, [X])


@pytest.mark.long(keep=["both"])
@pytest.mark.parametrize("source", ["design", "output", "both", "groups"])
def test_a_name_with_a_no_break_space_is_repaired(script, source):
    name = "B\u00a0B"
    layout = roles(**{"A": ("N1", X), name: ("N2", X)})
    web = Resource("Web", f"G{name}", dependencies=(name,))
    real = replace(layout.cluster(), resources=(*layout.cluster().resources, web))
    result = applied_on(["N2"], script(layout, source=source), real, layout.registry())
    (key,) = result.resources[name].checkpoints

    assert (result.status, result.resources["Web"].state) == (0, "Online"), result.errors
    assert f"to use 'HKLM\\{key}'" in result.output


@pytest.mark.parametrize(("names", "reason"), [("A", "only look the same"), ("AB", "look-alike")])
def test_a_key_with_a_no_break_space_is_not_taken_for_the_plain_one(names, reason):
    plain = (RegistryCheckpoint(f"{X} 1"),)
    reviewed = with_keys(APART, A=plain, B=plain)
    real = with_keys(reviewed, **dict.fromkeys(names, (RegistryCheckpoint(f"{X}\u00a01"),)))

    assert_refused(ran(real, APPLY, reviewed=reviewed), reason)


@pytest.mark.long(keep=['A"-owners'])
@pytest.mark.parametrize(("name", "strategy"), [('A"', "owners"), ("A\u202e", "names")])
def test_a_repair_with_an_unusable_name_is_left_out_as_a_whole(script, name, strategy):
    layout = roles(**{name: ("N1", X)}, B=("N2", X), C=("N1", Y), D=("N2", Y))
    text = script(layout, "--repair", strategy)
    result = applied(text, layout, "N2")

    assert "'GB'" not in plans_in(text)
    assert (result.status, bool(result.done)) == (1, True)
    assert_facts(result.output, "NOT REPAIRED", "repair it manually")
