"""The SARIF output is valid against the official schema and stays within GitHub's subset."""

import gzip
import json
from functools import cache
from pathlib import Path
from typing import Any

import jsonschema
import msgspec
import pytest

from clusckpt.design.advice import ALL_ADVICE
from clusckpt.design.review.formats.sarif import sarif
from clusckpt.design.review.inputs.origins import find_origins
from clusckpt_spec.formats.review import Acceptance, NotKnown, UndecidedPair, Unread
from tests.support.design.review.formats.designs import (
    LONG,
    Reviewed,
    hostile,
    resource,
    reviewed,
    sql_server,
    three_findings,
)
from tests.support.messages import assert_facts
from tests.support.pages.traces import HOSTILE
from tests.support.samples import TEST_DATA

SCHEMA = TEST_DATA / "published/sarif/sarif-schema-2.1.0.json"


@cache
def validator() -> jsonschema.Draft4Validator:
    """A validator for the official SARIF schema."""
    return jsonschema.Draft4Validator(json.loads(SCHEMA.read_text(encoding="utf-8")))


def run(of: Reviewed) -> Any:
    """The only run of a valid log."""
    log = json.loads(sarif(of.document, {}))
    validator().validate(log)
    (only,) = log["runs"]
    return only


def test_levels_follow_severity() -> None:
    """A finding of severity `now` or `one-failure` is an error; the others have lower levels."""
    assert [one["level"] for one in run(three_findings())["results"]] == ["error", "error", "note"]


def test_location_is_the_line_of_the_checkpoint() -> None:
    """Each resource is placed on the line of the file that has its checkpoint."""
    of = sql_server()
    (only,) = json.loads(sarif(of.document, find_origins(of.given)))["runs"]
    lines = Path(of.given.files[0]).read_text(encoding="utf-8").splitlines()
    key = r"- key: SOFTWARE\Microsoft\SQL Server Cryptographic Provider"

    for result in only["results"]:
        places = [
            one["physicalLocation"]["region"]["startLine"]
            for one in (*result["locations"], *result["relatedLocations"])
        ]
        assert [lines[line - 1].strip() for line in places] == [key, key]
        assert places[0] != places[1]


def test_unknown_line_defaults_to_the_first_line() -> None:
    """GitHub does not show a result without a line."""
    result, advice = run(sql_server())["results"]

    assert [one["locations"][0]["physicalLocation"]["region"] for one in (result, advice)] == [
        {"startLine": 1},
        {"startLine": 1},
    ]


def test_files_are_relative_to_the_repository(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Paths in a repository do not depend on the working directory; other paths are absolute."""
    (tmp_path / ".git").mkdir()
    (tmp_path / "a b").mkdir()
    monkeypatch.chdir(tmp_path / "a b")
    resources = resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X")

    assert [artifact(reviewed(*resources, file=file)) for file in ("c.yaml", "/c.yaml")] == [
        {"uri": "a%20b/c.yaml", "uriBaseId": "%SRCROOT%"},
        {"uri": Path("/c.yaml").resolve().as_uri()},
    ]


def artifact(of: Reviewed) -> object:
    """Return the file that contains the only finding of a review."""
    (result,) = run(of)["results"]
    return result["locations"][0]["physicalLocation"]["artifactLocation"]


def test_fingerprint_matches_other_formats() -> None:
    """The fingerprint also appears in the only field that GitHub compares."""
    result, _ = run(sql_server())["results"]

    assert result["partialFingerprints"] == {
        "clusckpt/v1": "5decdab214d7",
        "primaryLocationLineHash": "5decdab214d7:1",
    }


def test_results_on_one_line_have_distinct_hashes() -> None:
    """This holds even for two identical messages about one file."""
    unread = (Unread("t.txt", "cut off", line, "A...") for line in (3, 9))
    document = msgspec.structs.replace(three_findings().document, unreadable=tuple(unread))
    hashes = [
        one["partialFingerprints"]["primaryLocationLineHash"]
        for one in run(Reviewed(three_findings().given, document))["results"]
    ]

    assert len(set(hashes)) == 5
    assert hashes[-2].removesuffix(":1") == hashes[-1].removesuffix(":2")


def test_rules_have_the_fields_that_github_shows() -> None:
    """Each rule has every field that GitHub shows, within its length limits."""
    log = run(sql_server())
    rules = log["tool"]["driver"]["rules"]
    texts = [one[part]["text"] for one in rules for part in ("shortDescription", "fullDescription")]

    assert [(one["id"], one["properties"]["problem.severity"]) for one in rules] == [
        ("CKPT-INSTANCES", "error"),
        ("not-known", "recommendation"),
        ("machine-wide-key", "warning"),
    ]
    assert {one["ruleId"] for one in log["results"]} < {one["id"] for one in rules}
    assert rules[0]["help"]["markdown"].startswith("> Multiple resource instances on different")
    assert max(map(len, texts)) <= 1024
    assert max(len(one.reason) for one in ALL_ADVICE) <= 1024


def test_message_links_related_locations() -> None:
    """GitHub shows a related location only if the message links it. Names form no links."""
    names = "A](1)", "B"
    (result,) = run(reviewed(*(resource(one, "N1", r"Software\X") for one in names)))["results"]
    text = result["message"]["text"]

    assert text.startswith(r"A] (1), B share Software\X: this design can lose data now. First ")
    assert text.endswith(" See also [1](1).")
    assert [(one["id"], one["message"]["text"]) for one in result["relatedLocations"]] == [
        (1, r"B checkpoints Software\X")
    ]


def test_witness_is_a_code_flow() -> None:
    result, _ = run(sql_server())["results"]
    (flow,) = result["codeFlows"]
    (thread,) = flow["threadFlows"]

    assert len(thread["locations"]) == 5
    assert thread["locations"][-1]["location"]["message"]["text"] == (
        'MoveClusterGroup(group="SQL Server (B)", node="N1"): ERROR_SUCCESS'
    )


def test_accepted_findings_open_no_alert() -> None:
    """An accepted finding is a notification of the run; every other finding is a result."""
    resources = resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X")
    (finding,) = reviewed(*resources).document.findings
    accepted = {finding.fingerprint: Acceptance("never written", "2030-01-01", "now")}
    only = run(reviewed(*resources, accepted=accepted))

    assert only["results"] == []
    assert only["invocations"][0]["toolExecutionNotifications"] == [
        {
            "level": "note",
            "message": {
                "text": f"{finding.fingerprint} is accepted until 2030-01-01: never written"
            },
        }
    ]
    assert len(run(reviewed(*resources))["results"]) == 1


def test_undecided_and_unreadable_items_are_notes() -> None:
    """They are visible, but are not errors."""
    of, reason = sql_server(), "owners are not known"
    roots = of.document.findings[0].conflicts[0].roots
    told = msgspec.structs.replace(
        of.document,
        findings=(),
        advice=(),
        undecided=(UndecidedPair(roots, "K", reason),),
        unreadable=(Unread("t.txt", "cut off", 3, "A..."),),
        not_known=(NotKnown(("A", "B"), "their lists", "Get-ClusterCheckpoint"),),
    )
    results = run(Reviewed(of.given, told))["results"]

    assert [(one["ruleId"], one["level"]) for one in results] == [("not-known", "note")] * 3
    undecided, missing, unreadable = (one["message"]["text"] for one in results)
    assert_facts(undecided, "Undecided", "SQL Server (A)", "SQL Server (B)", "K", reason, "[1](1)")
    assert_facts(missing, "Not proved", "missing", "A, B: their lists", "Get-ClusterCheckpoint")
    assert_facts(unreadable, "not be read", "cut off")
    assert results[2]["locations"][0]["physicalLocation"]["region"] == {"startLine": 3}


def test_large_review_keeps_the_most_severe_results() -> None:
    of = three_findings()
    unread = tuple(Unread("t.txt", LONG, at, LONG) for at in range(6_000))
    many = msgspec.structs.replace(of.document, unreadable=unread)
    crowd = reviewed(*(resource(f"R{at}", "N1", r"Software\X") for at in range(50)))
    log = sarif(many, {})
    results = json.loads(log)["runs"][0]["results"]
    (shared,) = run(crowd)["results"]

    assert len(results) == 5_000
    assert [one["level"] for one in results[:4]] == ["error", "error", "note", "note"]
    assert len(gzip.compress(log.encode())) < 10_000_000
    assert len(shared["relatedLocations"]) == 19
    assert "R0, R1, R2, R3, R4, R5, R6, R7 and 42 more share" in shared["message"]["text"]
    assert "The repair has 46 more changes." in shared["message"]["text"]


def test_hostile_names_keep_the_log_valid() -> None:
    """A right-to-left override in a name does not reach the log."""
    assert "\u202e" not in json.dumps(run(hostile(HOSTILE)), ensure_ascii=False)


def test_schema_check_rejects_an_unknown_level() -> None:
    """This shows that the schema check can fail."""
    log = json.loads(sarif(sql_server().document, {}))
    log["runs"][0]["results"][0]["level"] = "fatal"

    assert not validator().is_valid(log)
