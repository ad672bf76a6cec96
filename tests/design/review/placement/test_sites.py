"""Reviews of clusters whose roles have an address in each site, or an availability group."""

import json
import shutil
from pathlib import Path

import pytest

import clusckpt
from clusckpt.importers.powershell.objects import parse_dependency_sets
from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("_in_copy")

EITHER = "[Pay IP 1] or [Pay IP 2]"
FLAT = "dependencies: [Pay IP 1, Pay IP 2]"
SET = "Set-ClusterResourceDependency -Resource 'Pay Name' -Dependency"


@pytest.fixture
def _in_copy(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(TEST_DATA / "designs/two-sites", tmp_path / "sites"))


def edited(name, old, new):
    text = Path(name).read_text()
    assert old in text
    Path(f"edited-{name}").write_text(text.replace(old, new))
    return f"edited-{name}"


@pytest.mark.parametrize(
    ("arguments", "status", "text"),
    [
        ("two-sites.json", 1, "our inference"),
        ("two-sites.json --reading live-pair", 1, "replicated to A1, A2, B1 or B2"),
        ("pasted.txt --format html", 1, "B2"),
        ("overlap.json", 1, "on B1"),
        ("no-dependencies.txt", 3, "Get-ClusterResourceDependency"),
        ("overlap-no-dependencies.txt", 3, "Get-ClusterResourceDependency"),
        ("cut-dependency.txt", 3, "Get-ClusterResourceDependency"),
        ("design.yaml", 3, "dependency_sets"),
        ("overlap.yaml", 3, "dependency_sets"),
        ("design.yaml two-sites.json", 1, "after one node fails"),
        ("design.yaml no-dependencies.txt", 3, "Get-ClusterResourceDependency"),
        ("before.json stretch.ps1", 3, "stretch.ps1:4"),
        ("and.json to-or.ps1", 3, "to-or.ps1:1"),
        ("clean.json to-or.ps1", 0, "8 resources without"),
        ("availability-groups.json", 3, "SQL Server rewrites"),
        ("clean.json --fail-on advice --fail A1", 0, "Pay to A2, B1 or B2"),
        ("default-owners.json --fail A1", 0, "paused"),
        ("and.json", 0, "Pay IP 2 (possible owners"),
        ("unrelated-disk.json", 0, "Pay Backup Disk (possible owners"),
    ],
)
def test_status_and_reason(arguments, status, text):
    result = run("review", *arguments.split())

    assert (result.returncode, result.stderr) == (status, "")
    assert text in unwrapped(result.stdout)


@pytest.mark.parametrize(
    ("sets", "status", "text"),
    [
        ("[[Pay IP 1, pay ip 2]]", 1, "share a key"),
        ("[[Pay IP 1], [Pay IP 2]]", 0, "without key collision"),
        ("[Pay IP 1, Pay IP 2]", 2, "dependency_sets: [[Disk]"),
        ("[[]]", 2, "empty dependency set"),
        ("[[Pay IP 1, Pay IP 3]]", 2, "dependency_sets"),
        ("[[Pay IP 1, Bill IP 1]]", 2, "another group"),
        ("[[Pay IP 1, Pay Service]]", 2, "cycle"),
    ],
)
def test_a_design_states_its_sets(sets, status, text):
    result = run("review", edited("overlap.yaml", FLAT, f"dependency_sets: {sets}"))

    assert result.returncode == status
    assert text in unwrapped(result.stdout + result.stderr)


def test_a_resource_without_a_node_supports_no_pass():
    review = clusckpt.review(edited("two-sites.json", "] or [", "] and ["))

    assert review.status == 3
    assert "can run on no node" in review.undecided[0].reason


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("overlap.yaml", "type: IP Address, ", ""),
        ("no-dependencies.txt", "IP Address", "IP Ad..."),
        ("availability-groups.json", "Availability Group", "Availabi..."),
    ],
)
def test_an_omitted_or_truncated_type_gives_no_pass(name, old, new):
    assert clusckpt.review(edited(name, old, new)).status == 3


def test_an_expression_may_have_ids():
    by_id = "[c3932a5a-fdc5-51c3-aa38-4030f0954dc0] OR [655F5EC8-d985-5c72-96ff-87098347dec5]"

    assert clusckpt.review(edited("two-sites.json", EITHER, by_id)).status == 1


def test_and_inside_or_is_an_unknown_expression():
    assert parse_dependency_sets("([A] and [B]) or [C]") is None
    assert parse_dependency_sets("(([A] or [B (1)]) and [C])") == (("A", "B (1)"), ("C",))


def test_outputs_that_disagree_about_the_operator_give_no_pass():
    assert clusckpt.review("and.json", "overlap.json").status in {1, 3}


def test_a_proposed_or_is_a_difference_that_causes_the_finding():
    design = edited("overlap.yaml", FLAT, "dependency_sets: [[Pay IP 1, Pay IP 2]]")
    (finding,) = clusckpt.review(design, "and.json").findings
    hidden = run("review", design, "and.json", "--stand-ins", "names.json")

    assert finding.conflicts[0].proposed
    assert [d.in_design for d in finding.differences] == [("Pay IP 1 or Pay IP 2",)]
    assert hidden.returncode == 1
    assert "Pay" not in hidden.stdout


@pytest.mark.parametrize(
    ("output", "script", "status"),
    [
        ("before.json", f"{SET} '[Pay IP 1]'", 0),
        ("before.json", f"{SET} $expression", 3),
        ("clean.json", f"{SET} $expression", 0),
        ("and.json", f"{SET} $expression", 3),
        ("unrelated-disk.json", f"$e = '[Pay IP 1] or [Pay Backup Disk]'\n{SET} $e", 3),
        ("and.json", "Remove-ClusterResourceDependency 'Pay Name' 'Pay IP 1'", 3),
    ],
)
def test_an_edit_of_dependencies_counts_only_where_it_can_matter(output, script, status):
    Path("edit.ps1").write_text(script)

    assert clusckpt.review(output, "edit.ps1").status == status


def test_a_transcript_needs_the_dependencies_after_an_edit():
    listed = Path("overlap-no-dependencies.txt").read_text()
    listed += (
        "Get-ClusterResource | Get-ClusterResourceDependency\n\n"
        "Resource DependencyExpression\n-------- --------------------\n"
        "Pay Name ([Pay IP 1]) and ([Pay IP 2])\n\nPS C:\\> "
    )
    Path("late.txt").write_text(f"{listed}{SET} '{EITHER}'\nPS C:\\> ")
    Path("early.txt").write_text(f"PS C:\\> {SET} '{EITHER}'\n{listed}")

    assert [clusckpt.review(name).status for name in ("late.txt", "early.txt")] == [3, 0]


def test_an_export_has_only_the_sets_that_say_more_than_a_list():
    exported = json.loads(run("export", "overlap.json", "--to", "cluster").stdout)

    assert [r["name"] for r in exported["resources"] if "dependency_sets" in r] == ["Pay Name"]


def test_a_repair_separates_the_upper_bounds():
    unknown = edited("repair.json", f"({EITHER})", "([Pay IP 1] or [Pay...")
    (finding,) = clusckpt.review(unknown, repair="owners").findings
    kept = {change.group: set(change.after) for change in finding.repair.owners}

    assert kept["Pay"].isdisjoint(kept["Bill"])
    assert len(kept["Pay"] - {"DR"}) >= 2


def test_no_repair_narrows_a_role_with_an_availability_group():
    roles = edited("repair.json", "Network Name", "SQL Server Availability Group")
    (finding,) = clusckpt.review(roles, repair="owners").findings

    assert finding.repair.names
    assert not finding.repair.owners
    assert "Microsoft warns" in " ".join(finding.repair.costs)


def test_both_graphs_use_the_union():
    hosts = clusckpt.collision_graph("two-sites.json").successors("Pay Service")

    assert set(hosts) >= {"A1", "A2", "B1", "B2"}
    assert clusckpt.resource_graph("two-sites.json").edges["Pay Service", "Bill Service"]["certain"]
