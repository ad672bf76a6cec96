"""A review of partial output says what it takes from the design, and when that is refuted."""

import json

import pytest

import clusckpt
from tests.support.commands import run, unwrapped
from tests.support.design.review.design_and_output import (
    COMPLETED,
    NODES,
    PROMPT,
    completed_by_design,
    files_of,
    script_of,
    table,
    tables,
)
from tests.support.design.review.partial_inputs import written_files
from tests.support.messages import assert_facts
from tests.support.powershell.check import faults

DESIGN = COMPLETED / "unseen-role" / "design.yaml"
ASSUMED = "assumes that the design lists every resource"
ALL_OWNERS = "Get-ClusterResource | Get-ClusterOwnerNode"
FORMS = ["text", "markdown", "html"]


def written(path, text):
    path.write_text(text, encoding="utf-8")
    return path


def groups(name, **properties):
    columns = ["Name", "OwnerNode", "State", *properties]
    return table("Get-ClusterGroup", columns, [(name, "HV2", "Online", *properties.values())])


def checkpoints(command):
    return table(command, ["Resource", "Name"], [("Other", "SOFTWARE\\Other")])


@pytest.mark.parametrize(
    ("name", "status", "facts"),
    [
        ("installer-crash", 3, [ALL_OWNERS]),
        (
            "unseen-role",
            3,
            ['role "Fax"', "add the role", "resources", "run Get-ClusterCheckpoint"],
        ),
        ("new-role-only", 3, ['role "Posting"']),
        ("proposed-disk", 1, ["not have the resource Disk P", "not have the resource Disk S"]),
        ("owners-not-shown", 1, ["but design.yaml does not", "According to the design, this"]),
        ("diff-advice", 1, ["The cluster does not have this collision", ASSUMED]),
    ],
)
def test_status_and_report(name, status, facts):
    done = run("review", *completed_by_design(name))
    text = unwrapped(done.stdout)

    assert done.returncode == status
    assert_facts(text, *facts)
    assert (ASSUMED in text) == (ASSUMED in facts)
    assert ("According to the design" in text) == (name == "owners-not-shown")


@pytest.mark.parametrize("name", ["german-core-groups.txt", "virtual-machine.txt"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "ascii"])
def test_a_group_that_can_hide_nothing_allows_a_pass(tmp_path, name, encoding):
    text = (COMPLETED / "harmless-extras" / name).read_text(encoding="utf-8")
    (tmp_path / name).write_bytes(text.encode(encoding, "replace"))
    review = clusckpt.review(DESIGN, tmp_path / name)

    assert review.status == 0
    assert ASSUMED in " ".join(review.assumptions)


OUTPUTS = {
    "role": (groups("Fax"), 3),
    "other case": (groups("POSTING"), 0),
    "core name": (groups("Available Storage"), 0),
    "French": (groups("Groupe du cluster"), 0),
    "similar name": (groups("Cluster Group 2"), 3),
    "core type": (groups("Quorum", GroupType="Cluster"), 0),
    "core type by number": (groups("SDDC-Gruppe", GroupType="123"), 0),
    "role type": (groups("Quorum", GroupType="GenericService"), 3),
    "is core": (groups("Quorum", IsCoreGroup="True"), 0),
    "is not core": (groups("Quorum", IsCoreGroup="False"), 3),
    "cut core name": (groups("Available St..."), 0),
    "cut role": (groups("Fax Server Pr..."), 3),
    "only in the prompt": (
        checkpoints("Get-ClusterGroup Fax | Get-ClusterResource | Get-ClusterCheckpoint"),
        3,
    ),
    "all checkpoints": (groups("Fax") + checkpoints("Get-ClusterCheckpoint"), 0),
    "some checkpoints": (
        groups("Fax") + checkpoints("Get-ClusterCheckpoint -ResourceName Other"),
        3,
    ),
}


@pytest.mark.parametrize(("output", "status"), OUTPUTS.values(), ids=OUTPUTS)
def test_only_a_role_with_unknown_checkpoints_refutes_the_design(tmp_path, output, status):
    path = written(tmp_path / "cluster.txt", groups("Scanning") + output + PROMPT)
    review = clusckpt.review(DESIGN, path)

    assert review.status == status
    assert ("add the role" in unwrapped(str(review))) == (status == 3)


@pytest.mark.parametrize("form", FORMS)
def test_a_role_without_resources_in_the_design_is_named(tmp_path, form):
    resources = {"App": {"group": "GA", "owners": NODES, "keys": ["Software\\A"]}}
    output = groups("Fax") + groups("Cluster Group") + PROMPT
    files = written_files(tmp_path, resources, output.replace("HV2", "N2 "))
    design = json.loads(files[0].read_text(encoding="utf-8"))
    design["groups"] += ["Fax", "Cluster Group", "Proposed"]
    written(files[0], json.dumps(design))
    done = run("review", *files, "--format", form)
    hidden = run("review", *files, "--format", form, "--stand-ins", tmp_path / "names.json")

    assert (done.returncode, hidden.returncode) == (0, 0)
    assert "roles of the output: Fax." in unwrapped(done.stdout)
    assert "Fax" not in hidden.stdout


def test_an_omitted_role_hides_no_warning_and_matters_to_a_design_without_checkpoints(tmp_path):
    resources = {"App": {"group": "GA", "owners": NODES, "keys": []}}
    files = written_files(tmp_path, resources, tables(resources)["groups"] + PROMPT)
    design = json.loads(files[0].read_text(encoding="utf-8"))
    design["resources"][0]["required_keys"] = ["Software\\A"]
    written(files[0], json.dumps(design))
    review = clusckpt.review(files)

    assert (review.status, [advice.id for advice in review.advice]) == (1, ["missing-checkpoint"])
    assert clusckpt.review(files, fail_on="never").status == 3


@pytest.mark.parametrize("name", ["unseen-role", "owners-not-shown", "installer-crash"])
def test_pseudonyms_keep_the_status_and_hide_every_name(tmp_path, name):
    done = run("review", *completed_by_design(name), "--stand-ins", tmp_path / "names.json")

    assert done.returncode == clusckpt.review(completed_by_design(name)).status
    assert [word for word in ("Fax", "Post", "Tailspin", "HV") if word in done.stdout] == []


@pytest.mark.parametrize(
    ("old", "new", "is_complete"),
    [
        (ALL_OWNERS, f"{ALL_OWNERS} | ft -AutoSize", True),
        (ALL_OWNERS, f"{ALL_OWNERS} | select -First 2", False),
        (ALL_OWNERS, f"Get-ClusterGroup Scanning, Posting | {ALL_OWNERS}", False),
        (ALL_OWNERS, "Get-ClusterResource Scan, Post | Get-ClusterOwnerNode", False),
        (ALL_OWNERS, "Get-ClusterResource *s* | Get-ClusterOwnerNode", False),
        (ALL_OWNERS, "Get-ClusterResource | ? State -eq Online | Get-ClusterOwnerNode", False),
        (f"PS C:\\> {ALL_OWNERS}", "", False),
        ("HV3, HV4}", "HV3...}", False),
        ("Post          {", "Po...         {", False),
    ],
)
def test_only_an_undamaged_unfiltered_owner_table_lists_everything(tmp_path, old, new, is_complete):
    design, output = completed_by_design("proposed-disk")
    path = written(tmp_path / output.name, output.read_text(encoding="utf-8").replace(old, new))

    assert (
        "Disk S" in [d.subject for d in clusckpt.review(design, path).differences]
    ) == is_complete


def test_the_advice_for_a_diff_exports_only_the_output():
    design, output = completed_by_design("diff-advice")
    advice = run("review", design, output, "--format", "diff").stdout

    assert f"clusckpt export {output} --to" in advice
    assert design.name not in advice


@pytest.mark.parametrize("form", FORMS)
def test_unknown_owners_are_said_to_allow_a_collision(form):
    done = run("review", COMPLETED / "two-instances.yaml", "--format", form)

    assert done.returncode == 3
    assert "they collide unless possible owners keep them apart" in unwrapped(done.stdout)


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    ("output", "status", "sentence"),
    [
        ("whole-cluster.txt", 1, "The script ends the collision of Post"),
        ("cluster.txt", 0, "Until the script has run, Post"),  # It only may collide today.
    ],
    ids=["whole-cluster.txt", "cluster.txt"],
)
def test_a_report_begins_with_the_collision_that_a_script_would_end(
    tmp_path, form, output, status, sentence
):
    removal = 'cluster res Post /removecheckpoints:"SOFTWARE\\Tailspin\\Engine"\n'
    files = files_of(COMPLETED / "proposed-member")[output], written(tmp_path / "fix.cmd", removal)
    done = run("review", *files, "--format", form)
    opening = done.stdout.partition("Assumptions")[0]

    assert (done.returncode, sentence in opening) == (status, True)


def test_a_real_collision_is_that_of_the_cluster():
    files = completed_by_design("full-names")

    assert "This cluster can lose data" in run("review", *files, "--format", "html").stdout
    assert "This design can lose data" in run("review", files[0], "--format", "markdown").stdout


def test_a_script_has_the_same_check_whatever_the_files():
    design, output = completed_by_design("last-node")
    whole = output.with_name("whole-cluster.txt")
    scripts = [
        script_of(*files) for files in ([design], [whole], [design, output], [design, whole])
    ]
    (check,) = {text.partition("\n$Colliding =")[2].partition("\n$Plans")[0] for text in scripts}

    assert_facts(check, "Name = 'Post'", "Name = 'Scan'", "a common node")
    assert faults(scripts[2]) == []


def test_a_proposed_finding_is_unrepaired_beside_a_real_one_without_repair(tmp_path):
    fixed = {"owners": NODES, "keys": ["Software\\Microsoft\\MSMQ"], "group": "GA"}
    other = {"owners": NODES, "keys": ["Software\\A"], "group": "GB"}
    actual = {"A": fixed, "B": fixed, "C": other}
    files = written_files(tmp_path, actual | {"D": other}, "".join(tables(actual).values()))
    unrepaired = script_of(*files).partition("\n$Unrepaired = ")[2].partition("\n$Missing")[0]

    assert unrepaired.count("'finding ") == 2
