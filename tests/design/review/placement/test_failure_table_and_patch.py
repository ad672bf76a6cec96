"""The failure table, the patch and the record of a review say what is true."""

import hashlib
import json
import re
import subprocess
from pathlib import Path
from random import Random

import pytest

import clusckpt
from clusckpt.design.advice.definitions import example_design
from clusckpt.design.review.formats import page
from clusckpt.design.review.formats.diff import diff
from clusckpt.files.keys.doubtful_keys import doubt_about
from tests.support.commands import run
from tests.support.samples import TEST_DATA, matching
from tests.support.suite.programs import program

DATA = TEST_DATA / "designs/node-failures"


def review(name, *options):
    return run("review", str(DATA / name), *options)


@pytest.mark.parametrize("form", ["markdown", "html"])
@pytest.mark.parametrize(
    ("arguments", "texts"),
    [
        ("last-preferred-owner.yaml --fail N4", ["SCAN to N1, N2 or N3", "on N1 (possible)"]),
        ("spare-node.yaml", ["only preferred owners keep Fax and Scan apart", "KB299631"]),
        ("design.yaml --fail N1", ["FAX to N2, N3 or N4"]),
        ("one-group.yaml", ["One checkpoint"]),
    ],
)
def test_report_has_every_target_and_alternative(arguments, texts, form):
    shown = review(*arguments.split(), "--format", form).stdout

    assert [text for text in texts if text not in shown] == []


def test_text_offers_one_checkpoint():
    assert "One checkpoint" in review("one-group.yaml").stdout


@pytest.mark.parametrize(
    "path", [*matching(DATA, "*.ps1"), *matching(DATA, "*.cmd")], ids=lambda p: p.name
)
def test_script_gets_its_status(path):
    assert clusckpt.review(DATA / "design.yaml", path).status == 3 * ("run-once" in path.name)


def test_named_instances_are_literal_and_variables_are_not():
    services = "SYSTEM\\CurrentControlSet\\Services"
    literal = [rf"{services}\Relay$Sales", rf"{services}\MSMQ$sales", r"Software\Acme$Prod1\A"]
    variables = ["$Name", "App_$Sales", "App$env:X", "App$InstanceName", "App$($x)", "App$i"]

    assert clusckpt.review(DATA / "two-queues.yaml").status == 0
    assert [*filter(doubt_about, literal)] == []
    assert all(doubt_about(f"Software\\{name}") for name in variables)


@pytest.mark.parametrize(
    "key",
    [
        r"SYSTEM\CurrentControlSet\Services\CertSvc",
        r"SOFTWARE\Microsoft\Exchange\BackupInformation",
        r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider",
    ],
)
def test_required_checkpoint_is_no_warning(key):
    assert [a.id for a in clusckpt.review(example_design(key)).advice if a.level == "warning"] == []


def test_diff_names_what_it_leaves():
    result = review("no-repair.yaml", "--format", "diff")

    assert (result.stdout, result.stderr.split(":")[0]) == ("", "not repaired")


def patched(text, name, strategy):
    """Return the reviews of a design before and after its patch."""
    Path(name).write_text(text, "utf-8")
    before = clusckpt.review(name, repair=strategy)
    subprocess.run([program("patch"), "-sp0"], input=diff(before, [name]).encode(), check=True)  # noqa: S603
    return before, clusckpt.review(name)


def test_patch_moves_the_group(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    assert patched((DATA / "same-node.yaml").read_text(), "d.yaml", "owners")[1].status == 0


def drawn_design(rng):
    nodes, groups, resources = [f"N{n}" for n in range(rng.randint(4, 6))], [], []
    keys = [
        "Software\\A",
        "HKLM\\SOFTWARE\\a",
        "Software\\A\\Sub",
        "Software\\B",
        "Software\\Q$Sales",
    ]
    for group in ("G", "H", "I")[: rng.randint(2, 3)]:
        hosts = rng.sample(nodes, rng.randint(3, len(nodes)))
        groups.append({"name": group, "owner": min(hosts), "preferred_owners": hosts[:2]})
        for number in range(rng.choice((1, 1, 2))):
            roots = [{"key": rng.choice(keys)}]
            resources.append(
                {
                    "name": f"{group}{number}",
                    "group": group,
                    "possible_owners": hosts,
                    "registry_checkpoints": roots,
                    "required_keys": roots * (rng.random() < 0.2),
                    "crypto_checkpoints": ["1\\\\Box"] * (rng.random() < 0.3),
                }
            )
    return {
        "format": "clusckpt-cluster/1",
        "nodes": nodes,
        "groups": groups,
        "resources": resources,
    }


@pytest.mark.gate_cases("[0-6]-*")
@pytest.mark.parametrize("strategy", ["names", "owners"])
@pytest.mark.parametrize("seed", range(20))
def test_patch_removes_its_findings_and_adds_no_doubt(seed, strategy, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    design = drawn_design(Random(seed))  # noqa: S311 - seeded test data
    before, after = patched(json.dumps(design, indent=1), "d.json", strategy)
    left = [{*f.resources} for f in before.findings if f.repair and f.repair.refusal]

    assert all(any({*f.resources} <= old for old in left) for f in after.findings if f.conflicts)
    assert (after.undecided, after.not_known) == ((), ())
    assert {a.id for a in after.advice if a.level == "warning"} <= {a.id for a in before.advice}


def test_restore_is_drawn_before_the_capture_that_it_causes(monkeypatch):
    monkeypatch.setattr(page, "figure", lambda _name, diagram, **_: diagram)
    (finding,) = clusckpt.review(DATA / "spare-node.yaml", witness=True).findings
    last = page.witness_figure(finding, clusckpt.MSCS_PAGE_RULES).steps[-1]

    assert [move.kind for move in last.moves][:2] == ["restore", "capture"]


@pytest.mark.parametrize("form", ["markdown", "html"])
def test_record_has_the_input_and_every_checkpoint(form):
    path = DATA / "production.yaml"
    record = review(path.name, "--format", form).stdout.rpartition("What was reviewed")[2]

    assert hashlib.sha256(path.read_bytes()).hexdigest() in record
    for resource in clusckpt.load_cluster(path).resources:
        for key in (*(e.key for e in resource.registry_checkpoints), *resource.crypto_checkpoints):
            assert re.search(f"{re.escape(resource.name)}.*{re.escape(key)}.*PRD-N", record)


def test_only_a_resource_with_a_warning_is_marked():
    path = DATA / "production.yaml"
    report = clusckpt.review(path)
    html = clusckpt.review_html(report, path)
    warned = {p.partition(": ")[0] for a in report.advice if a.level == "warning" for p in a.places}

    assert {*re.findall("!</span> <bdi>(.*?)<", html)} == warned & {*report.free} != set()
    assert hashlib.sha256(path.read_bytes()).hexdigest() in html
