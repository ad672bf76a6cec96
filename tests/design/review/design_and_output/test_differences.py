"""A review says where a design and the cluster's own output differ."""

import json
import shutil

import pytest

import clusckpt
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/differs-from-design"
PROPOSAL = DATA / "design.yaml", DATA / "key-on-network-name.txt"
FAX = "Software\\Acme\\Fax"
NOT_YET = "does not have the checkpoint"


def review(*names):
    return clusckpt.review([DATA / name for name in names])


def listed(document):
    return [(d.kind, d.subject, d.in_design, d.in_output) for d in document.differences]


def edited(tmp_path, name, *replacements):
    text = (DATA / name).read_text(encoding="utf-8")
    for old, new in zip(replacements[::2], replacements[1::2], strict=True):
        assert old in text
        text = text.replace(old, new)
    path = tmp_path / f"edited-{name}"
    path.write_text(text, encoding="utf-8")
    return path


@pytest.mark.parametrize("order", [1, -1])
def test_a_finding_that_needs_both_files_keeps_its_status_and_fingerprint(order):
    document = review(*PROPOSAL[::order])
    (finding,) = document.findings

    assert (document.status, finding.severity, finding.fingerprint) == (1, "now", "537112af4708")
    assert (finding.needs_both, finding.severity_in_cluster) == (True, "none")
    assert finding.repair.names
    assert listed(document) == [
        ("registry checkpoint", "Fax", (FAX,), ()),
        ("registry checkpoint", "Fax Name", (), (FAX,)),
        ("resource", "Fax Name", (), ("Fax Name",)),
    ]
    assert {(d.design_file, d.output_file) for d in document.differences} == {
        tuple(map(str, PROPOSAL))
    }


@pytest.mark.parametrize("form", ["text", "markdown", "html", "sarif", "powershell"])
def test_each_format_first_says_what_the_cluster_does_not_have(form):
    text = unwrapped(run("review", *PROPOSAL, "--format", form).stdout.replace("\n#", " "))

    assert "lose data now" not in text
    assert_facts(text, "needs both", "design.yaml", "key-on-network-name.txt", NOT_YET, "proposal")


@pytest.mark.parametrize("form", ["svg", "dot"])
def test_a_graph_marks_the_key(form):
    assert "not in the cluster" in run("review", *PROPOSAL, "--format", form).stdout


def test_the_repair_script_leaves_the_healthy_cluster_alone():
    script = run("review", *PROPOSAL, "--format", "powershell").stdout

    assert "\n$Plans = @()\n" in script
    assert_facts(script.partition("\n$Unrepaired = ")[2], "537112af4708")


def test_a_fleet_does_not_say_that_data_can_be_lost_now(tmp_path):
    (tmp_path / "fleet" / "a").mkdir(parents=True)
    for path in PROPOSAL:
        shutil.copy(path, tmp_path / "fleet" / "a")
    done = run("review", "--fleet", tmp_path / "fleet", "--jobs", "1", "--output", tmp_path / "out")
    page = (tmp_path / "out" / "summary.html").read_text(encoding="utf-8")

    assert done.returncode == 1
    assert "lose data now" not in unwrapped(done.stdout) + page
    assert NOT_YET in page


def test_pseudonyms_hide_the_differences_and_keep_their_meaning(tmp_path):
    done = run("review", *PROPOSAL, "--stand-ins", tmp_path / "names.json", "--format", "json")
    (finding,) = json.loads(done.stdout)["findings"]

    assert (finding["needs_both"], len(finding["differences"])) == (True, 3)
    assert [word for word in ("Fax", "Acme", "design.yaml", ".txt") if word in done.stdout] == []


@pytest.mark.parametrize("form", ["text", "markdown", "html", "sarif", "powershell"])
def test_a_checkpoint_that_the_cluster_lacks_is_listed_in_a_pass(form):
    done = run("review", DATA / "design.yaml", DATA / "checkpoint-absent.txt", "--format", form)

    assert done.returncode == 0
    assert_facts(unwrapped(done.stdout), NOT_YET, "Fax", "design.yaml", "checkpoint-absent.txt")


@pytest.mark.parametrize(
    "change",
    [
        ("> Get-ClusterCheckpoint", "> Get-ClusterCheckpoint -ResourceName Print"),
        ("> Get-ClusterCheckpoint", "> Get-ClusterCheckpoint | Select-Object -First 1"),
        ("Print    Software", "Fax      Software\\Acme\\F...\nPrint    Software"),
    ],
    ids=["one resource", "filtered", "cut"],
)
def test_incomplete_output_shows_no_missing_checkpoint(tmp_path, change):
    assert listed(review("design.yaml", edited(tmp_path, "checkpoint-absent.txt", *change))) == []


def test_a_collision_under_the_owners_of_the_output_is_a_finding_that_names_it():
    document = review("apart.yaml", "owners-widened.txt")
    (finding,) = document.findings

    assert (document.status, document.unreadable, document.undecided) == (1, (), ())
    assert (finding.severity, finding.severity_in_cluster) == ("one-failure", None)
    assert listed(document) == [("possible owners", "Fax", ("N1", "N2"), ("N1", "N2", "N3"))]
    assert_facts(unwrapped(str(document)), "Finding 1", "N3", "owners-widened.txt allows")


def test_a_collision_under_the_owners_of_the_design_is_a_finding_that_names_it(tmp_path):
    design = edited(tmp_path, "apart.yaml", "[N1, N2]", "[N1, N2, N4]")
    document = review(design, edited(tmp_path, "owners-widened.txt", "N2, N3}", "N2}"))
    (finding,) = document.findings

    assert (document.status, finding.needs_both, finding.severity_in_cluster) == (1, False, "none")
    assert_facts(unwrapped(str(document)), "Finding 1", "N4", "edited-apart.yaml allows")


def test_a_proposal_does_not_hide_the_milder_collision_of_today(tmp_path):
    scan = "  - {name: Scan, group: GA, registry_checkpoints: [{key: Software\\Acme\\Engine}]}\n"
    design = edited(tmp_path, "apart.yaml", "resources:\n", f"resources:\n{scan}")
    document = review(design, "owners-widened.txt")
    (finding,) = document.findings

    assert (finding.severity, finding.severity_in_cluster) == ("now", "one-failure")
    assert "lose data now" not in unwrapped(str(document))
    assert "can lose data after one node fails" in unwrapped(str(document))


def test_a_group_that_has_moved_does_not_prevent_a_pass():
    document = review("design.yaml", "group-has-moved.txt")

    assert (document.status, document.unreadable) == (0, ())


@pytest.mark.parametrize("order", [1, -1])
def test_the_severity_uses_the_owner_in_the_output(tmp_path, order):
    design = edited(tmp_path, "design.yaml", "Acme\\Print", "Acme\\Fax")
    moved = edited(tmp_path, "group-has-moved.txt", "GA   N2", "GA   N3")

    assert review(design).findings[0].severity == "one-failure"
    assert review(*[design, moved][::order]).findings[0].severity == "now"


@pytest.mark.parametrize("design", [[], ["design.yaml"]])
def test_two_outputs_that_contradict_each_other_prevent_a_pass(design):
    document = review(*design, "checkpoint-absent.txt", "group-has-moved.txt")

    assert document.status == 3
    assert_facts(document.unreadable[0].reason, "owner", '"GA"')


def test_contradictory_owner_lists_are_named_and_not_asked_for_again(tmp_path):
    narrow = edited(tmp_path, "owners-widened.txt", "N2, N3}", "N2}")
    document = review(narrow, edited(tmp_path, "owners.csv", "N1,N2,N3,N4", "N1"))
    text = unwrapped(str(document))

    assert document.status == 3
    assert "Get-ClusterOwnerNode" not in text
    assert_facts(text, "possible owners", '"Fax"', "another file")


def test_a_proposed_resource_without_owners_needs_no_more_output(tmp_path):
    scan = f"  - {{name: Scan, group: GC, registry_checkpoints: [{{key: {FAX}}}]}}\n"
    changes = "resources:\n", f"resources:\n{scan}", "groups:\n", "groups:\n  - {name: GC}\n"
    document = review(edited(tmp_path, "design.yaml", *changes), "checkpoint-absent.txt")
    (pair,) = document.undecided

    assert (pair.command, "possible_owners: [" in pair.reason) == ("", True)


def test_a_key_in_another_view_is_a_difference_and_both_views_count(tmp_path):
    ids = "- name: Fax", "- id: A\n    name: Fax", "- name: Print", "- id: B\n    name: Print"
    in_32bit = "Acme\\Fax", "Acme\\Print\n        view: '32'"
    both_32bit = "Software\\Acme\\Print\n", "Software\\Acme\\Print\n        view: '32'\n"
    output = edited(tmp_path, "design.yaml", *ids, *both_32bit, *in_32bit).rename(
        tmp_path / "o.yaml"
    )
    document = review("design.yaml", output)

    assert [finding.resources for finding in document.findings] == [("Fax", "Print")]
    assert {d.view for d in document.differences if d.subject == "Print"} == {"native", "32"}


@pytest.mark.parametrize("form", ["csv", "json"])
def test_exported_owners_are_one_table(tmp_path, form):
    """A network name is usually named like its group, so only the other rows show the kind."""
    owners = DATA / "owners.csv"
    if form == "json":
        names = "GA", "Fax", "GB", "Print"
        rows = [{"ClusterObject": name, "OwnerNodes": ["N1", "N2", "N3", "N4"]} for name in names]
        owners = tmp_path / "owners.json"
        owners.write_text(json.dumps(rows), encoding="utf-8")
    document = review("all-but-owners.txt", owners)

    assert (document.status, document.undecided, document.unreadable) == (1, (), ())


@pytest.mark.parametrize(("ending", "count"), [("", 1), ("\n", 1), ("\nPS C:\\> ", 0)])
def test_a_table_that_no_prompt_ends_is_assumed_to_be_complete(tmp_path, ending, count):
    document = review(
        edited(tmp_path, "last-row-not-copied.txt", "\\Print\n", f"\\Print\n{ending}")
    )

    assert document.status == 0
    assert sum("assumed to be complete: checkpoints" in t for t in document.assumptions) == count


def test_each_export_in_a_file_is_a_table_of_its_own(tmp_path):
    """The second has only names of groups, so it must not limit the network names."""
    header = '"ClusterObject","OwnerNodes"'
    resources = '"Fax","N1,N2,N3,N4"', '"Print","N1,N2,N3,N4"'
    owners = tmp_path / "owners.csv"
    lines = header, *resources, header, '"GA","N1,N2"', '"GB","N3,N4"', ""
    owners.write_text("\n".join(lines), encoding="utf-8")

    assert review("all-but-owners.txt", owners).status == 3


OWNERS = """Get-ClusterOwnerNode

ClusterObject OwnerNodes
------------- ----------
Fax           {N1}"""
DEPENDENCIES = """Get-ClusterResourceDependency

Resource DependencyExpression
-------- --------------------
Fax"""


@pytest.mark.parametrize("output", [OWNERS, DEPENDENCIES], ids=["owners", "dependencies"])
def test_a_last_table_of_owners_or_dependencies_needs_no_assumption(tmp_path, output):
    """Those of a resource that it does not list are unknown anyway."""
    ending = f"\\Print\n\nPS C:\\> Get-ClusterResource | {output}\n"
    document = review(edited(tmp_path, "last-row-not-copied.txt", "\\Print\n", ending))

    assert [text for text in document.assumptions if "assumed to be complete" in text] == []
