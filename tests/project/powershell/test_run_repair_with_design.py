"""The script for a design beside the cluster's output runs on the cluster of that output."""

import pytest
from msgspec.structs import replace

from clusckpt.design.review import read_design
from tests.support.design.review.design_and_output import (
    COMPLETED,
    completed_by_design,
    files_of,
    sample,
    script_of,
)
from tests.support.messages import assert_facts
from tests.support.powershell.repairs import PRELUDE, applied_on, for_mock
from tests.support.powershell.runspaces import run_in_runspace

CORE = r"SOFTWARE\Litware\Core"
RENAMED = f"{CORE} (Quote)"


def applied(script, cluster, key=CORE, times=1):
    return run_in_runspace(
        PRELUDE + "& $repair -Apply\n" * times,
        cluster,
        {"A1": {key: {"Account": "Quote"}}},
        online=[resource.name for resource in cluster.resources],
        answers=["yes"] * 9,
        arguments={"Script": for_mock(script)},
    )


@pytest.mark.long(keep=["script-absent-resource"])
@pytest.mark.parametrize(
    "name", ["script-refuses", "script-renames-healthy", "script-absent-resource"]
)
def test_only_the_real_collision_is_repaired(name):
    design, output = sample(name)
    cluster = read_design([output]).cluster
    before = {r.name: [entry.key for entry in r.registry_checkpoints] for r in cluster.resources}
    result = applied(script_of(design, output), cluster)

    assert result.status == 0, result.errors
    assert {n: r.checkpoints for n, r in result.resources.items()} == before | {"Quote": [RENAMED]}
    assert sum(command.startswith("Stop-") for command in result.done) == 1


@pytest.fixture
def files(tmp_path):
    """A design, with output that shows only that Quote exists."""
    design, output = tmp_path / "design.yaml", tmp_path / "output.txt"
    web = (
        "  - {name: Web, group: Sales, possible_owners: [A1, A2, B1, B2], dependencies: [Quote]}\n"
    )
    text = sample("script-refuses")[0].read_text(encoding="utf-8")
    design.write_text(text + web, encoding="utf-8")
    table = "Name  State  OwnerGroup ResourceType\n----  -----  ---------- ------------\n"
    row = "Quote Online Sales      Generic Service\n"
    output.write_text(f"PS C:\\> Get-ClusterResource Quote\n\n{table}{row}", encoding="utf-8")
    return design, output


@pytest.mark.long(keep=["owners"])
@pytest.mark.parametrize("strategy", ["names", "owners"])
def test_true_facts_from_the_design_allow_the_repair_and_a_rerun(files, strategy):
    script = script_of(*files, "--repair", strategy)
    result = applied(script, read_design(files[:1]).cluster, times=2)

    assert "# - The possible owners of Pick: A1, A2, B1, B2" in script
    assert result.status == 0, result.errors
    assert result.output.count("every step as complete") == 2


def test_wrong_facts_from_the_design_stop_the_script_before_any_change(files):
    designed = read_design(files[:1]).cluster
    quote, pick, web = designed.resources
    sales, depot = designed.groups
    pick = replace(pick, group="Other", possible_owners=("B1", "B2"), registry_checkpoints=())
    cluster = replace(
        designed,
        nodes=(*designed.nodes, "C1"),
        groups=(sales, replace(depot, owner="B2"), replace(depot, name="Other")),
        resources=(quote, pick, replace(web, group="Depot", dependencies=())),
    )
    result = applied(script_of(*files), cluster, r"SOFTWARE\Wow6432Node\Litware\Core")

    assert (result.status, result.done) == (1, [])
    assert_facts(
        result.errors,
        "Pick is not in Depot",
        "Depot is not on B1",
        "Pick lacks A1",
        "Pick does not checkpoint",
        "other registry view",
    )
    # The repair depends neither on a node that its resources cannot use, nor on another member.
    assert [name for name in ("C1", "Web is", "Web does") if name in result.errors] == []


def whole_cluster(name):
    return read_design([files_of(COMPLETED / name)["whole-cluster.txt"]]).cluster


@pytest.mark.long(keep=["last-node"])
@pytest.mark.parametrize(
    ("name", "count", "strategy", "facts"),
    [
        ("unseen-disks", 2, "names", ["share no node", "Disk P", "Disk S allows only {HV1, HV2}"]),
        ("unseen-disks", 1, "owners", ["share no node", "Disk P", "Disk S"]),
        ("last-node", 2, "owners", ["Posting would keep fewer than two nodes", "Disk P"]),
    ],
    ids=["unseen-disks", "design-alone", "last-node"],
)
def test_members_that_no_file_shows_stop_the_script(name, count, strategy, facts):
    script = script_of(*completed_by_design(name)[:count], "--repair", strategy)
    result = applied_on(["HV1"], script, whole_cluster(name))

    assert (result.status, result.done, result.asked) == (1, [], [])
    assert_facts(result.errors, *facts)


@pytest.mark.long
@pytest.mark.parametrize(
    ("design", "output", "strategy"),
    [
        ("proposed-member", "proposed-member", "names"),
        ("last-node", "last-node", "names"),
        ("full-names", "full-names", "names"),
        ("full-names", "proposed-member", "owners"),
    ],
)
def test_a_difference_that_does_not_matter_allows_the_repair(design, output, strategy):
    """The second run, on another node, finds the repair complete."""
    script = script_of(
        completed_by_design(design)[0], completed_by_design(output)[1], "--repair", strategy
    )
    result = applied_on(["HV1", "HV3"], script, whole_cluster(design))
    scan, post = result.resources["Scan"], result.resources["Post"]

    assert result.output.count("every step as complete") == 2, result.errors
    assert scan.checkpoints != post.checkpoints or not {*scan.owners} & {*post.owners}


def test_a_repair_that_needs_a_proposed_disk_is_refused(tmp_path):
    original, output = completed_by_design("unseen-disks")
    disk = "  - {name: Disk P, group: Posting, possible_owners: [HV3, HV4]}\n"
    design = tmp_path / "design.yaml"
    design.write_text(original.read_text(encoding="utf-8") + disk, encoding="utf-8")
    script = script_of(design, output, "--repair", "owners")
    result = applied_on(["HV1"], script, whole_cluster("full-names"))

    assert (result.status, result.done) == (1, [])
    assert "would still share HV1, HV2" in result.errors


def test_a_collision_that_is_only_proposed_is_a_note():
    files = completed_by_design("diff-advice")
    result = applied_on(
        ["HV1"], script_of(*files), read_design(completed_by_design("unseen-role")[:1]).cluster
    )

    assert (result.status, result.done) == (0, [])
    assert_facts(result.output, "NOTE", "not in the cluster yet")
