"""Repair plans lose no data and quote all names, and a plan that loses data is rejected."""

import pytest
from msgspec.structs import replace

from clusckpt.design.collisions import find_conflicts
from clusckpt.design.plans import CopyKey, Property, SetOwners, render
from clusckpt.design.repairs import RepairStrategy, repair_design
from clusckpt.design.repairs import repair as repair_module
from clusckpt.design.repairs.planning import DesignIndex, narrowing_plan, renaming_plan
from clusckpt.design.repairs.verification import violation
from clusckpt.design.review import ReviewInput, document_of, review_design
from clusckpt.design.review.formats.powershell import repair_script
from clusckpt.reporting.powershell import quoted_for_powershell
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import BackupClusterDatabase, MoveClusterGroup
from tests.support.design.repairs.resources import resource
from tests.support.messages import assert_facts
from tests.support.powershell.check import faults

KEY, BOX = r"Software\X", r"1\P\K"
NODES = ("N1", "N2", "N3", "N4")
WEB = Resource("Web", "GB", dependencies=("B",))
PAIR = resource("A", KEY), resource("B", KEY)
APART, TOGETHER = ("N1", "N2"), ("N1", "N1")


def design(*resources, owners=APART):
    """Four nodes that can host everything; `owners` are those of the groups, in order."""
    groups = tuple(
        map(Group, dict.fromkeys(member.group for member in resources), owners, strict=False)
    )
    members = tuple(replace(member, possible_owners=NODES) for member in resources)
    return Cluster(CLUSTER_FORMAT, NODES, groups, members)


def repair_of(cluster, strategy=RepairStrategy.NAMES):
    """The repair of the only finding."""
    (repair,) = repair_design(cluster, find_conflicts(cluster), strategy)
    return repair


def texts(cluster, strategy=RepairStrategy.NAMES):
    """The commands of that repair."""
    return [render(step) for step in repair_of(cluster, strategy).plan]


def test_rename_plan_copies_data_offline_and_restarts():
    """The data are copied offline and checkpointed, and what went offline is started again."""
    assert texts(design(*PAIR, WEB)) == [
        "Stop-ClusterResource -Name 'B'",
        r"reg.exe copy 'HKLM\Software\X' 'HKLM\Software\X (B)' /s /f /reg:64",
        (
            r"# Configure the application of 'B' to use 'HKLM\Software\X (B)'. Do this on every "
            "node that can run it (N1, N2, N3, N4), or it writes to the wrong key after a failover."
        ),
        r"Add-ClusterCheckpoint -ResourceName 'B' -RegistryCheckpoint 'Software\X (B)'",
        (
            "Get-ClusterCheckpoint -ResourceName 'B' -RegistryCheckpoint | "
            r"Where-Object Name -eq 'Software\X' | Remove-ClusterCheckpoint -Force"
        ),
        "Start-ClusterResource -Name 'B'",
        "Start-ClusterResource -Name 'Web'",
    ]


@pytest.mark.long(keep=["owners0"])
@pytest.mark.parametrize("owners", [TOGETHER, (None, None), ("N1", None)])
def test_plan_for_shared_node_starts_with_a_backup(owners):
    """The key may hold either resource's data, so the user must check both keys."""
    found = texts(design(*PAIR, owners=owners))

    assert found[0].startswith("# Back up the cluster database")
    assert_facts(found[4], "# Check", r"'HKLM\Software\X (B)'", "data of 'B'", "correct")
    assert_facts(found[-1], "# Check", r"'HKLM\Software\X'", "data of 'A'", "correct")


def test_resource_with_two_renames_is_stopped_once():
    """A resource with two new names is taken offline once."""
    nested = [(KEY, rf"{KEY}\Y")] * 2
    found = texts(design(resource("A", *nested[0]), resource("B", *nested[1])))

    assert [sum(text.startswith(verb) for text in found) for verb in ("Stop-", "Add-")] == [1, 2]


def test_plan_restarts_all_of_many_dependents():
    """All are started again, although only the nearest are replayed."""
    many = [replace(WEB, name=f"Web {number}") for number in range(200)]

    assert texts(design(*PAIR, *many))[-200:] == [
        f"Start-ClusterResource -Name '{dependent.name}'" for dependent in many
    ]


def test_plan_uses_native_path_of_32bit_key():
    """The key is copied and added under its native path, which a cmdlet accepts."""
    found = texts(design(resource("A", (KEY, "32")), resource("B", (KEY, "32"))))

    assert r"'HKLM\Software\Wow6432Node\X' 'HKLM\Software\Wow6432Node\X (B)'" in found[1]
    assert found[3].endswith(r"-RegistryCheckpoint 'Software\Wow6432Node\X (B)'")
    assert r"Name -eq 'Software\X'" in found[4]


def test_plan_names_container_by_type_provider_and_key():
    """The application must create the keys of the new container."""
    found = texts(design(resource("A", crypto=(BOX,)), resource("B", crypto=(BOX,))))

    assert found[0].startswith("# Back up the cluster database")
    assert_facts(
        found[2],
        "# Do not apply this repair if 'B' is a network name",
        "Configure the application of 'B' to create and use the machine container 'K (B)'",
    )
    assert found[3].endswith(
        "-CryptoCheckpoint | Where-Object Name -eq 'P' | Remove-ClusterCheckpoint -Force"
    )
    assert found[4] == (
        "Add-ClusterCheckpoint -ResourceName 'B' -CryptoCheckpointName 'P' -CryptoCheckpointType 1 "
        "-CryptoCheckpointKey 'K (B)'"
    )


def test_container_plan_on_shared_node_needs_the_old_keys():
    """The application needs its own old keys before it can encrypt its data again."""
    found = texts(design(*(resource(name, crypto=(BOX,)) for name in "AB"), owners=TOGETHER))

    assert found[2] == r"# Check that '1\P\K' holds the keys of 'B'."
    assert "Configure the application of 'B' to create" in found[3]


def test_removal_is_omitted_if_it_affects_another_container():
    """Remove-ClusterCheckpoint would remove it too, so that command is not printed."""
    found = texts(design(resource("A", crypto=(BOX,)), resource("B", crypto=(BOX, r"1\P\Other"))))

    assert found[3].startswith(r"# Remove the checkpoint '1\P\K' of 'B' with the control code")


def test_group_is_moved_before_its_owner_is_removed():
    """A group is moved only if its current node is removed from its possible owners."""
    assert [text.split()[0] for text in texts(design(*PAIR), RepairStrategy.OWNERS)] == [
        "Set-ClusterOwnerNode"
    ] * 2
    plan = repair_of(design(*PAIR, owners=TOGETHER), RepairStrategy.OWNERS).plan
    kinds = [type(step.action) for step in plan]

    assert kinds.count(MoveClusterGroup) == 1
    assert kinds[0] is BackupClusterDatabase
    assert kinds.index(MoveClusterGroup) < kinds.index(SetOwners)


def without(text):
    """A fault: the steps whose command contains a text are left out."""
    return lambda steps: [(scope, step) for scope, step in steps if text not in render(step)]


def copied_last(steps):
    """A fault: the data are copied after the old checkpoint is removed."""
    copy = next(entry for entry in steps if isinstance(entry[1].action, CopyKey))
    others = [entry for entry in steps if entry is not copy]
    return [*others[:-2], copy, *others[-2:]]


@pytest.mark.long(
    keep=[
        "owners-owners8-<lambda>-violated8",
        "owners-*",
        "names-owners3-copied_last-violated3",
        "names-owners1-<lambda>-violated1",
    ]
)
@pytest.mark.parametrize(
    ("strategy", "owners", "fault", "violated"),
    [
        (RepairStrategy.NAMES, APART, without("'Web'"), {Property.KEEPS_ONLINE}),
        (RepairStrategy.NAMES, APART, without("Add-"), {Property.FIXES}),
        (
            RepairStrategy.NAMES,
            APART,
            without("Remove-"),
            {Property.FIXES, Property.KEEPS_GOOD_COPY},
        ),
        (RepairStrategy.NAMES, APART, copied_last, {Property.RUNS, Property.FIXES}),
        (RepairStrategy.NAMES, TOGETHER, without("Back up"), {Property.KEEPS_GOOD_COPY}),
        (RepairStrategy.NAMES, TOGETHER, without("data of 'A'"), {Property.FIXES}),
        (RepairStrategy.NAMES, TOGETHER, without("data of 'B'"), {Property.FIXES}),
        (
            RepairStrategy.NAMES,
            TOGETHER,
            without("Remove-"),
            {Property.FIXES, Property.KEEPS_GOOD_COPY},
        ),
        (RepairStrategy.OWNERS, APART, without("Set-"), {Property.FIXES, Property.KEEPS_GOOD_COPY}),
        (RepairStrategy.OWNERS, TOGETHER, without("Move-"), {Property.RUNS}),
        (RepairStrategy.OWNERS, TOGETHER, without("Back up"), {Property.KEEPS_GOOD_COPY}),
        (RepairStrategy.OWNERS, TOGETHER, without("On every node"), {Property.KEEPS_GOOD_COPY}),
    ],
)
def test_replay_rejects_a_faulty_plan(strategy, owners, fault, violated):
    """Each step is necessary, and so is its position in the plan."""
    cluster = design(*PAIR, WEB, owners=owners)
    layout, conflicts = DesignIndex(cluster), find_conflicts(cluster).conflicts
    repair = repair_of(cluster, strategy)
    if strategy is RepairStrategy.NAMES:
        steps = list(renaming_plan(layout, repair.renamed, conflicts))
    else:
        steps = list(narrowing_plan(layout, repair.narrowed, conflicts))

    assert violation(layout, steps, conflicts, repair.renamed) is None
    assert violation(layout, fault(steps), conflicts, repair.renamed) in violated


def test_a_rejected_plan_is_not_printed(monkeypatch):
    """The review has the reason instead of commands, and the script changes nothing."""
    for plan, fault in ((renaming_plan, without("Start-")), (narrowing_plan, without("Set-"))):
        monkeypatch.setattr(repair_module, plan.__name__, lambda *a, p=plan, f=fault: f(p(*a)))
    cluster = design(*PAIR)
    review = review_design(ReviewInput(cluster, ("design",)))
    document = document_of(review)
    repair = document.findings[0].repair

    assert (repair.names, repair.owners, repair.commands) == ((), (), ())
    assert repair.refusal.startswith("with new names, replay on the model does not show that every")
    assert "$Plans = @()" in repair_script(review, document)


@pytest.mark.parametrize("strategy", RepairStrategy)
@pytest.mark.parametrize("name", ["B", "Bob's", "B [1]", "$B"])
def test_plan_commands_match_the_cmdlet_reference(name, strategy):
    """This holds for any resource name."""
    members = (resource(called, KEY, crypto=(BOX,)) for called in ("#", name))
    cluster = design(*members, owners=TOGETHER)
    repairs = repair_design(cluster, find_conflicts(cluster), strategy)
    script = "\n".join(render(step) for repair in repairs for step in repair.plan)

    assert ("Add-Cluster" if strategy is RepairStrategy.NAMES else "Move-Cluster") in script
    assert faults(script) == []


def test_only_single_quote_characters_are_doubled() -> None:
    """Every character that ends a single-quoted PowerShell string is doubled, and no other."""
    assert quoted_for_powershell("a'; Remove-Item C:\\ #") == "'a''; Remove-Item C:\\ #'"
    for quote in "\u2018\u2019\u201a\u201b":
        assert quoted_for_powershell(f"{quote}$x") == f"'{quote * 2}$x'"
    assert quoted_for_powershell('"$x`') == "'\"$x`'"
