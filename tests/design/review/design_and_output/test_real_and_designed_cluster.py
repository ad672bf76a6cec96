"""Each repair, warning and sentence is about the real cluster, the designed one or their union."""

import json

import pytest

import clusckpt
from tests.support.commands import run, unwrapped
from tests.support.design.review.design_and_output import (
    NODES,
    PROMPT,
    SAMPLES,
    design_text,
    output_text,
    plans_in,
    sample,
    script_of,
    table,
    tables,
)
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

KEY = "Software\\A"
FIXED_KEY = "Software\\Microsoft\\MSMQ"


def written(path, text):
    path.write_text(text, encoding="utf-8")
    return path


def edited(tmp_path, path, old, new):
    text = path.read_text(encoding="utf-8")
    assert old in text
    return written(tmp_path / path.name, text.replace(old, new))


def member(group, *keys, owners=NODES):
    return {"group": group, "owners": owners, "keys": keys}


def files_of(tmp_path, designed, actual):
    design = written(tmp_path / "design.json", design_text(designed))
    return design, written(tmp_path / "output.txt", output_text(actual))


def report(name, *options):
    return unwrapped(run("review", *sample(name), *options).stdout)


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    ("name", "fail_on", "status", "facts"),
    [
        ("missing-checkpoint", "advice", 1, ["a checkpoint is missing", "but not to the design"]),
        ("required-key", "advice", 1, ["a checkpoint is missing"]),
        ("named-design", "now", 3, ["Sales cluster", "CLU01", "change the field name", "remove"]),
        ("full-node-names", "two-failures", 1, ["Label and Quote"]),
        ("view-from-design", "two-failures", 0, ["the design has the right registry view"]),
        ("new-node", "two-failures", 3, ["Get-ClusterOwnerNode"]),
        ("designed-group", "now", 1, ["were applied (", "leave Pick in Depot"]),
        ("regrouped", "now", 1, ["The group of Print", "after one node fails, and would"]),
        ("sides-swapped", "two-failures", 1, ["only partly applied"]),
        ("false-now", "now", 0, ["too incomplete", "Get-ClusterOwnerNode"]),
    ],
)
def test_status_and_report(name, fail_on, status, facts, order):
    document = clusckpt.review(sample(name)[::order], fail_on=fail_on)
    text = unwrapped(str(document))

    assert document.status == status
    assert_facts(text, *facts)
    assert "lose data now" not in text


@pytest.mark.parametrize("strategy", ["names", "owners"])
@pytest.mark.parametrize(
    "name", ["script-refuses", "script-renames-healthy", "script-absent-resource"]
)
def test_the_script_is_that_of_the_output_alone(name, strategy):
    design, output = sample(name)
    expected = plans_in(script_of(output, "--repair", strategy))

    assert expected
    assert plans_in(script_of(design, output, "--repair", strategy)) == expected


@pytest.mark.parametrize(
    ("name", "resource"),
    [
        ("repairs-the-running-one", "Label"),
        ("installer", "Pick"),
        ("edited-export", "Pick"),
        ("proposed-container", "Print"),
    ],
)
def test_a_proposed_collision_is_repaired_in_the_design(name, resource):
    document = clusckpt.review(sample(name))
    (finding,) = document.findings

    assert finding.severity_in_cluster == "none"
    assert [(new.resource, new.in_design) for new in finding.repair.names] == [(resource, True)]
    assert finding.repair.commands == ()
    assert "Offline during" not in str(document)
    assert plans_in(script_of(*sample(name))) == ""


@pytest.mark.parametrize("exists", [True, False])
def test_a_key_that_cannot_be_renamed_gets_other_proposed_owners(tmp_path, exists):
    actual = {"Queue": member("GA", FIXED_KEY, owners=["N1", "N2"])}
    if exists:
        actual["Mail"] = member("GC", FIXED_KEY, owners=["N3", "N4"])
    files = files_of(tmp_path, {"Mail": member("GC", FIXED_KEY)}, actual)
    repair = clusckpt.review(files).findings[0].repair

    assert [(o.resource, o.after, o.in_design) for o in repair.owners] == [
        ("Mail", ("N3", "N4"), True)
    ]
    assert repair.commands == ()


@pytest.mark.parametrize("is_separate", [True, False])
@pytest.mark.parametrize(
    "command",
    [
        "Add-ClusterCheckpoint -ResourceName Pick -RegistryCheckpoint 'SOFTWARE\\Litware\\Quote'",
        'cluster res Pick /addcheckpoints:"SOFTWARE\\Litware\\Quote"',
    ],
)
def test_the_changes_of_a_transcript_are_real(tmp_path, command, is_separate):
    _, output = sample("installer")
    start = "" if is_separate else output.read_text(encoding="utf-8") + "\n"
    transcript = written(tmp_path / "session.txt", f"{start}PS C:\\> {command}\nPS C:\\> \n")
    files = [output, transcript] if is_separate else [transcript]

    assert "Stop-Member" in plans_in(script_of(*files))


def test_a_script_that_ends_a_collision_has_not_run_yet(tmp_path):
    _, output = sample("script-refuses")
    removal = 'cluster res Pick /removecheckpoints:"SOFTWARE\\Litware\\Core"\n'
    script = written(tmp_path / "fix.cmd", removal)
    document = clusckpt.review(output, script)

    assert document.status == 1
    assert_facts(" ".join(document.assumptions), "script ends", "Pick, Quote", "Until it has run")
    assert plans_in(script_of(output, script)) == plans_in(script_of(output))


def test_a_script_beside_a_design_and_output_is_proposed_too():
    design, output = sample("repairs-the-running-one")
    (finding,) = clusckpt.review(design, output, sample("installer")[0]).findings

    assert (finding.severity_in_cluster, finding.condition) == ("none", "applied")
    assert [new.resource for new in finding.repair.names] == ["Label", "Pick"]


@pytest.mark.parametrize("name", ["Pick", "Renamed"])
def test_an_edited_export_gives_the_result_of_the_design_without_ids(tmp_path, name):
    design, output = sample("edited-export")
    path = edited(tmp_path, design, '"Pick"', f'"{name}"')
    with_ids = clusckpt.review(path, output)
    content = json.loads(path.read_text(encoding="utf-8"))
    for resource in content["resources"]:
        del resource["id"]

    assert with_ids.differences
    assert clusckpt.review(written(path, json.dumps(content)), output) == with_ids


def test_an_export_beside_a_design_is_output():
    export, _ = sample("edited-export")
    design, _ = sample("repairs-the-running-one")

    assert {d.output_file for d in clusckpt.review(design, export).differences} == {str(export)}


@pytest.mark.parametrize("collides_alone", [True, False])
def test_two_listings_that_disagree_get_only_a_repair_that_one_needs(tmp_path, collides_alone):
    old = {"A": member("GA", KEY), "B": member("GB")}
    new = {"A": old["A"] if collides_alone else member("GA"), "B": member("GB", KEY)}
    files = [written(tmp_path / f"{n}.txt", output_text(c)) for n, c in enumerate((old, new))]
    text = unwrapped(str(clusckpt.review(files)))

    assert_facts(text, "listings of the cluster disagree", "of B is in 1.txt, but not in 0.txt")
    assert ("can lose data" in text) == collides_alone
    assert plans_in(script_of(*files)) == plans_in(script_of(files[1]))


def test_a_disk_in_only_one_listing_hides_no_collision_of_the_other(tmp_path):
    new = {"A": member("GA", KEY), "B": member("GC", KEY, owners=["N3", "N4"])}
    old = new | {"Disk": member("GA", owners=["N1", "N2"])}
    files = [written(tmp_path / f"{n}.txt", output_text(c)) for n, c in enumerate((old, new))]

    assert clusckpt.review(files).status == 1


def test_a_design_of_new_resources_fits_output_in_several_files(tmp_path):
    design, output = sample("repairs-the-running-one")
    tables = output.read_text(encoding="utf-8").split("PS C:")[1:-1]
    files = [written(tmp_path / f"{n}.txt", f"PS C:{table}") for n, table in enumerate(tables)]
    (finding,) = clusckpt.review(design, *files).findings

    assert (finding.severity_in_cluster, finding.condition) == ("none", "applied")


@pytest.mark.parametrize("other", ["A1", "A1.lab.example"])
def test_an_ambiguous_short_name_is_not_the_full_one(tmp_path, other):
    design, output = sample("full-node-names")
    design = edited(tmp_path, design, "nodes: [", f"nodes: [{other}, ")
    nodes = clusckpt.review(design, output).nodes

    assert {"A1", "A1.corp.example", "A2"} <= {*nodes}
    assert "A2.corp.example" not in nodes


@pytest.mark.parametrize(
    ("shown", "expected"),
    [("N1", {"N1"}), ("N1.lab.example", {"N1.lab.example", "N1.corp.example"})],
)
def test_a_name_in_another_domain_is_another_node(tmp_path, shown, expected):
    resources = {"A": member("GA", KEY, owners=["N1", "N2"])}
    designed = design_text(resources).replace("N1", "N1.corp.example")
    design = written(tmp_path / "design.json", designed)
    groups = table("Get-ClusterGroup", ["Name", "OwnerNode", "State"], [("GA", shown, "Online")])
    output = written(tmp_path / "output.txt", groups + PROMPT)
    nodes = clusckpt.review(design, output).nodes

    assert {node for node in nodes if node.startswith("N1")} == expected


@pytest.mark.parametrize("lists_checkpoints", [False, True])
def test_the_cluster_has_the_designed_containers_unless_its_list_lacks_them(
    tmp_path, lists_checkpoints
):
    resources = {"A": member("GA", KEY), "B": member("GB")}
    designed = json.loads(design_text(resources))
    for resource in designed["resources"]:
        resource["crypto_checkpoints"] = ["1\\Provider\\Box"]
    shown = tables(resources)
    if not lists_checkpoints:
        del shown["checkpoints"]
    design = written(tmp_path / "design.json", json.dumps(designed))
    output = written(tmp_path / "output.txt", "".join(shown.values()) + PROMPT)
    (finding,) = clusckpt.review(design, output).findings

    assert [conflict.proposed for conflict in finding.conflicts] == [lists_checkpoints]


@pytest.mark.parametrize(("owners", "status"), [("A1, A2", 0), ("A1, A2, C1", 3)])
def test_a_new_node_matters_only_if_both_resources_may_use_it(tmp_path, owners, status):
    table = (
        "PS C:\\> Get-ClusterResource Quote | Get-ClusterOwnerNode\n\n"
        f"ClusterObject OwnerNodes\n------------- ----------\nQuote         {{{owners}}}\n\n"
    )
    files = *sample("new-node"), written(tmp_path / "owners.txt", table)

    assert clusckpt.review(files).status == status


def test_the_cluster_does_not_get_an_owner_from_the_design_that_its_output_rules_out():
    folder = TEST_DATA / "cluster-output/partial"
    document = clusckpt.review(
        folder / "no-collision.json", folder / "owners-cut-contradict-collector.txt"
    )

    assert (len(document.differences), document.advice) == (1, ())


def test_an_accepted_finding_shows_its_present_severity():
    done = run("review", *sample("baseline"), "--baseline", SAMPLES / "baseline" / "baseline.yaml")

    assert done.returncode == 0
    assert "can lose data after one node fails" in unwrapped(done.stdout)


def test_the_script_leaves_out_the_real_part_of_an_accepted_finding(tmp_path):
    files = sample("script-absent-resource")
    (finding,) = clusckpt.review(files).findings
    original = SAMPLES / "baseline" / "baseline.yaml"
    baseline = edited(tmp_path, original, "37affad8baed", finding.fingerprint)

    assert "nothing to repair" in script_of(*files, "--baseline", baseline)


def test_a_finding_lists_no_difference_that_does_not_cause_it():
    document = clusckpt.review(sample("script-refuses"))

    assert (len(document.differences), document.findings[0].differences) == (2, ())


def test_the_case_of_a_key_is_no_difference():
    assert clusckpt.review(sample("key-case")).differences == ()


def test_a_checkpoint_that_the_design_lacks_collides_in_the_cluster():
    (finding,) = clusckpt.review(sample("unplanned-checkpoint")).findings

    assert (finding.severity_in_cluster, finding.condition) == (None, None)
    assert finding.repair.commands


def test_a_checkpoint_that_the_cluster_lacks_collides_in_the_applied_design(tmp_path):
    actual = {"A": member("GA", KEY), "B": member("GB")}
    files = files_of(tmp_path, actual | {"B": member("GB", KEY)}, actual)
    (finding,) = clusckpt.review(files).findings

    assert (finding.condition, finding.needs_both) == ("applied", False)


@pytest.mark.parametrize(("form", "row_start"), [("html", "<tr>"), ("markdown", "\n- ")])
def test_the_record_ticks_only_checkpoints_that_the_cluster_has(tmp_path, form, row_start):
    files = files_of(tmp_path, {"A": member("GA", KEY, "Software\\New")}, {"A": member("GA", KEY)})
    record = run("review", *files, "--format", form).stdout.rpartition("What was reviewed")[2]
    rows = [row.partition("</tr>")[0] for row in record.split(row_start) if "Software\\" in row]

    assert ["✔" in row for row in rows] == [True, False]


@pytest.mark.parametrize("form", ["text", "html", "markdown", "powershell"])
def test_a_renamed_resource_gives_two_sentences_once(tmp_path, form):
    files = files_of(tmp_path, {"New": member("GA", KEY)}, {"Old": member("GA", KEY)})
    text = unwrapped(run("review", *files, "--format", form).stdout)

    assert text.count("does not have the ") == 2
    assert "currently do not" not in text


def test_pseudonyms_hide_the_facts_from_the_design(tmp_path):
    options = "--stand-ins", tmp_path / "names.json"
    text = report("new-node", *options) + report("new-node", *options, "--format", "powershell")

    assert "Taken from the design" in text
    assert [word for word in ("Pick", "Litware", "B1") if word in text] == []


def test_a_resource_that_a_script_creates_hides_no_missing_checkpoint(tmp_path):
    document = json.loads(design_text({"Fax": member("GA", KEY)}))
    document["resources"][0]["required_keys"] = ["Software\\B"]
    design = written(tmp_path / "design.json", json.dumps(document))
    listing = output_text({"Other": member("GB")}).partition("Get-ClusterResource |")[0]
    output = written(tmp_path / "output.txt", listing)
    command = "Add-ClusterResource -Name New -Group GA -ResourceType 'Generic Service'\n"
    script = written(tmp_path / "install.ps1", command)
    (alone,) = clusckpt.review(design).advice

    assert alone.id == "missing-checkpoint"
    assert alone.fingerprint in [
        a.fingerprint for a in clusckpt.review(design, output, script).advice
    ]
