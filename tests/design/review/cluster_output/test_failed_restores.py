"""A failed restore or a pending overwrite is a warning, and appears in the headline."""

import json
import shutil

import pytest

import clusckpt
from clusckpt.files.designs.cluster_file import dump_cluster
from tests.support.commands import run
from tests.support.design.coverage import cases
from tests.support.design.coverage.cases import advice_ids, cluster, reg_file, resource, review_json
from tests.support.design.review.exports import COPY, SHARED, SQL
from tests.support.samples import TEST_DATA

FAILED = TEST_DATA / "cluster-output/events-and-logs/design.yaml", cases.DATA / "21-viewer.txt"


@pytest.mark.parametrize(
    ("form", "headline"),
    [
        ("text", "Review of design.yaml: passes; a restore failed;"),
        ("markdown", "**! No key collision, but a restore failed**"),
        ("html", "</span> No key collision, but a restore failed</p>"),
    ],
)
def test_failed_restore_in_the_headline(form, headline):
    """The default exit status stays 0."""
    done = run("review", *FAILED, "--format", form)

    assert done.returncode == 0
    assert headline in done.stdout
    assert "their data" not in done.stdout


def test_failed_restore_is_a_warning(tmp_path):
    """It fails `--fail-on advice`, also with pseudonyms."""
    hidden = review_json(*FAILED, "--fail-on", "advice", "--stand-ins", tmp_path / "names.json")

    assert run("review", *FAILED, "--fail-on", "advice").returncode == 1
    assert (hidden["status"], advice_ids(hidden)) == (1, ["failed-restore"])
    assert not any(name in json.dumps(hidden) for name in ("Acme", "App Service", "NODE2"))


def test_sarif_points_at_the_log():
    """The result is located in the log, not in the design."""
    (result,) = json.loads(run("review", *FAILED, "--format", "sarif").stdout)["runs"][0]["results"]

    assert (result["ruleId"], result["level"]) == ("failed-restore", "warning")
    assert result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"].endswith(
        "21-viewer.txt"
    )


def test_sarif_doubles_literal_braces(tmp_path):
    """Formatting the messages without arguments gives back the key (SARIF 3.11.5)."""
    design = tmp_path / "design.json"
    shared = cluster(
        *(resource(name, name, r"SOFTWARE\{0}", possible_owners=("N1",)) for name in "AB")
    )
    design.write_text(dump_cluster(shared), encoding="utf-8")
    texts = []

    def collect(item):
        texts.extend(item[name] for name in ("text", "markdown") if name in item)
        return item

    json.loads(run("review", design, "--witness", "--format", "sarif").stdout, object_hook=collect)

    assert r"SOFTWARE\{0}" in "".join(texts).format()


def test_fleet_headline_counts_failed_restores(tmp_path):
    for name, paths in (("failed", FAILED), ("healthy", [cases.HEALTHY])):
        (tmp_path / name).mkdir()
        for path in paths:
            shutil.copy(path, tmp_path / name)
    done = run("review", "--fleet", tmp_path, "--jobs", "1")

    assert done.returncode == 0
    assert "2 clusters: 2 passed; in failed, a restore failed" in " ".join(done.stdout.split())


def test_pending_overwrite_is_a_warning(tmp_path):
    files = SQL / "CLUSDB", COPY, reg_file(tmp_path / "live.reg", {SHARED: {"Token": "hunter2"}})
    hidden = review_json(*files, "--stand-ins", tmp_path / "names.json")

    assert "the next online overwrites settings" in " ".join(run("review", *files).stdout.split())
    assert "pending-overwrite" in advice_ids(hidden)
    assert not any(text in json.dumps(hidden) for text in ("hunter2", "Token", "live.reg"))


def test_a_stale_passive_node_is_no_pending_overwrite(tmp_path):
    """Only the owner's export can hold settings that were never captured."""
    design = tmp_path / "design.json"
    run("export", SQL / "CLUSDB", "--to", "cluster", "--output", design)
    content = json.loads(design.read_bytes())
    owner, passive = content["nodes"]
    content["groups"] = [group | {"owner": owner} for group in content["groups"]]
    design.write_text(json.dumps(content), encoding="utf-8")

    def is_warned(node):
        export = reg_file(tmp_path / f"{node}.reg", {SHARED: {"Mode": "old"}})
        review = clusckpt.review(design, SQL / "CLUSDB", COPY, export)
        return "pending-overwrite" in [advice.id for advice in review.advice]

    assert (is_warned(owner), is_warned(passive)) == (True, False)
