"""`clusckpt check` with the default reading: verdicts, output formats and rule coverage."""

import json
import re
from importlib.resources import files
from pathlib import Path
from xml.etree import ElementTree as ET

import msgspec
import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli.app import app
from clusckpt.oracle.coverage import basis
from clusckpt_spec.formats.check import CheckReport
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.project.schemas import validator_for
from tests.support.releases.stored import has_all
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/published-incidents"
MOVED = DATA / "01-lab-value-follows-move.jsonl"
LOST = DATA / "02-altered-change-lost.jsonl"
EDITED_OFFLINE = DATA / "04-lab-offline-write-lost.jsonl"

ANSWERS = {
    "01-lab-value-follows-move": None,
    "02-altered-change-lost": "CKPT-CAPTURE-ONLINE",
    "04-lab-offline-write-lost": None,
    "07-altered-change-followed": "CKPT-CAPTURE-ONLINE",
    "07-lab-key-recreated": None,
    "no-grandchildren": "CKPT-CAPTURE-ONLINE",
    "type-lost": "CKPT-RESTORE-BEFORE-ONLINE",
}
"""The rule that each trace breaks, if it breaks one."""

ONLINE = {
    "call": "OnlineClusterResource",
    "resource": "Probe App",
    "observed": {"states": {"Probe App": "Online"}},
}
WRITE = {
    "call": "RegSetValueEx",
    "node": "NODE-A",
    "key": "HKLM:\\SOFTWARE\\Probe",
    "name": "Intent",
    "value": "v2",
}
STALE = {
    "states": {"Probe App": "Online"},
    "registry": {"NODE-C": {"SOFTWARE\\Probe": {"Intent": "created"}}},
}
MOVE = {"call": "MoveClusterGroup", "group": "Probe", "node": "NODE-C"}


def _run(*arguments: str | Path) -> Result:
    return CliRunner().invoke(app, ["check", *map(str, arguments)])


def _written(folder: Path, *lines: dict[str, object]) -> Path:
    """A trace on the cluster of the lab."""
    header = MOVED.read_text(encoding="utf-8").splitlines()[0]
    path = folder / "trace.jsonl"
    path.write_text("\n".join([header, *map(json.dumps, lines)]) + "\n", encoding="utf-8")
    return path


@pytest.mark.long(keep=["01-lab-value-follows-move-None", "04-lab-offline-write-lost-None"])
@pytest.mark.parametrize(("name", "broken"), ANSWERS.items())
def test_text_json_and_junit_report_the_expected_verdict(name: str, broken: str | None) -> None:
    """Measured behaviour conforms and its opposite violates, in all three formats."""
    path = DATA / f"{name}.jsonl"
    text, in_json, in_junit = (_run(path, "--format", form) for form in ("text", "json", "junit"))
    (document,) = json.loads(in_json.stdout)["traces"]
    failure = ET.fromstring(in_junit.stdout).find("testcase/failure")  # noqa: S314 - our own

    assert {one.exit_code for one in (text, in_json, in_junit)} == {0 if broken is None else 1}
    assert text.stdout.startswith("conforms " if broken is None else "violates ")
    assert broken is None or text.stdout.startswith(f"violates {broken} ")
    assert document["verdict"] == ("conforms" if broken is None else "violates")
    assert (failure is None) is (broken is None)


def test_an_incident_that_needs_an_assumption_is_undecided() -> None:
    """No line shows that the start after the reboot had not yet restored the key."""
    result = _run(DATA / "10-t1118-missing-semicolon.jsonl")

    assert result.exit_code == 3
    assert "SQL Server was still pending after line 7 (NodeJoin)" in result.stdout


def test_violation_notes_that_ms_cmrp_would_allow_it() -> None:
    """A lost change that only the protocol document allows is still a violation."""
    result = _run(LOST)

    assert "  note     ms-cmrp would allow it, but the default reading does not\n" in (
        result.stdout
    )


def test_a_loss_that_only_some_readings_allow() -> None:
    """That verdict is a pass, so a trace with nothing but the loss is undecided."""
    assert _run(LOST, "--reading", "all").stdout.startswith("undecided ")
    allowed = check_by_the_rules(LOST, reading="all")
    assert str(allowed).startswith("allowed only under readings {ms-cmrp} ")


@pytest.mark.parametrize("lines_before", [0, 60])
@pytest.mark.parametrize(
    "ends",
    [
        [MOVE | {"observed": STALE}],
        [
            {"call": "CaptureDelayPasses"},
            {"call": "NodeCrash", "node": "NODE-A", "observed": STALE},
        ],
    ],
)
def test_lost_change_violates_early_or_late_in_a_trace(
    tmp_path: Path,
    lines_before: int,
    ends: list[dict[str, object]],
) -> None:
    """This holds after a move and after a crash."""
    # No other node is left to which the resource might have gone instead.
    crash = {"call": "NodeCrash", "node": "NODE-B"}
    before = [WRITE | {"name": "Other", "value": at % 7} for at in range(lines_before)]
    path = _written(tmp_path, crash, ONLINE, *before, WRITE, *ends)

    assert _run(path).exit_code == 1


CAPTURE, RESTORE = "CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE"


def _with_copy(value: str) -> dict[str, object]:
    key = "SOFTWARE\\Probe"
    return STALE | {"stored": {"Probe App": {key: {key: {"Intent": value}}}}}


@pytest.mark.long(
    keep=[
        "old value arrives-*",
        "nothing arrives-mscs-page",
        "good copy-mscs-page",
        "after a wait-mscs-page",
    ]
)
@pytest.mark.parametrize("reading", ["windows-observed", "mscs-page"])
@pytest.mark.parametrize(
    ("before", "seen", "rules"),
    [
        ([], STALE, (CAPTURE, RESTORE)),
        ([{"call": "CaptureDelayPasses"}], STALE, (CAPTURE, RESTORE)),
        ([WRITE | {"node": "NODE-C", "value": "created"}], STALE, (RESTORE, CAPTURE)),
        ([], STALE | {"registry": {"NODE-C": {"SOFTWARE\\Probe": None}}}, (RESTORE, CAPTURE)),
        ([], _with_copy("v2"), (RESTORE, None)),
    ],
    ids=["old value arrives", "after a wait", "node keeps its own", "nothing arrives", "good copy"],
)
def test_lost_change_is_blamed_on_capture_or_restore(
    tmp_path: Path,
    reading: str,
    before: list[dict[str, object]],
    seen: dict[str, object],
    rules: tuple[str, str | None],
) -> None:
    """Both rules are named, the likelier first, unless the stored copy was observed."""
    path = _written(tmp_path, ONLINE, WRITE, *before, MOVE | {"observed": seen})
    (document,) = json.loads(_run(path, "--reading", reading, "--format", "json").stdout)["traces"]
    (violation,) = document["violations"]

    assert (violation["rule"], violation.get("or_else", {}).get("rule")) == rules


@pytest.mark.parametrize("form", ["text", "junit", "html"])
def test_report_names_the_observation_that_separates_two_rules(form: str) -> None:
    told = "to tell them apart, record "
    told += "the stored copy of SOFTWARE\\Probe of Probe App ("

    assert told in unwrapped(_run(LOST, "--format", form).stdout)


def test_conforming_verdict_lists_the_rules_tested() -> None:
    """The report has only the verdict and the tested rules."""
    assert _run(MOVED).stdout == (
        f"conforms {MOVED} (4 events, windows-observed)\n"
        "  rules tested   CKPT-KB-RESTORE-AT-ONLINE, CKPT-MOVE-GROUP, CKPT-ONLINE-STATES,\n"
        "                 CKPT-RESTORE-BEFORE-ONLINE\n"
        "  Microsoft's rules tested: restore (rule 3)\n"
    )


def test_long_trace_without_observations_reports_no_rule_tested(tmp_path: Path) -> None:
    """The trace has 300 writes and no observation."""
    path = _written(tmp_path, *[WRITE] * 300)

    assert "rules tested   none; no return value" in _run(path, "--reading", "mscs-page").stdout


@pytest.mark.parametrize(
    ("last", "told"),
    [
        (WRITE, "rules tested   none; no return value"),
        (ONLINE, "rules tested   CKPT-"),
    ],
)
def test_rule_coverage_past_the_limit_is_reported_as_partial(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, last: dict[str, object], told: str
) -> None:
    """The report claims that no rule was tested only if no later line could test one."""
    monkeypatch.setattr(basis, "MAX_BASIS_STATES", 5)

    assert told in _run(_written(tmp_path, *[WRITE] * 20, last)).stdout


def test_slice_of_a_long_trace_omits_unrelated_values(tmp_path: Path) -> None:
    """Only writes of the lost value remain, and other readings are checked on the slice."""
    others = [WRITE | {"name": f"Other{at % 3}", "value": at} for at in range(600)]
    values = {"Intent": "created", "Other0": 597, "Other1": 598, "Other2": 599}
    seen = STALE | {"registry": {"NODE-C": {"SOFTWARE\\Probe": values}}}
    told = _run(_written(tmp_path, ONLINE, WRITE, *others, MOVE | {"observed": seen})).stdout

    assert re.findall(r"^ +line (\d+): ", told, re.MULTILINE) == ["2", "3", "604"]
    assert "  ms-cmrp would allow these lines, but " in told


@pytest.mark.parametrize("options", [(), ("--reading", "windows-observed")])
def test_recreated_key_warning_applies_to_remove_item(
    tmp_path: Path, options: tuple[str, ...]
) -> None:
    """The warning does not depend on the name of the deleting call."""
    text = (DATA / "07-lab-key-recreated.jsonl").read_text(encoding="utf-8")
    path = tmp_path / "trace.jsonl"
    path.write_text(text.replace("RegDeleteTree", "Remove-Item"), encoding="utf-8")

    assert "New-Item -Force deletes an existing key" in unwrapped(_run(path, *options).stdout)


def test_trace_without_observations_reports_no_rule_tested(tmp_path: Path) -> None:
    """Nothing is observed after the move."""
    path = _written(tmp_path, {**ONLINE, "observed": None}, WRITE, MOVE)
    (document,) = json.loads(_run(path, "--format", "json").stdout)["traces"]

    verdict, cause, *_, tested, unobserved, by_number = _run(path).stdout.splitlines()
    assert verdict == f"undecided {path}: nothing-tested"
    assert cause.startswith("  cause    no read shows a newly written value")
    assert_facts(tested, "  rules tested   none", "no return value or observation")
    assert by_number == "  Microsoft's rules tested: none"
    assert_facts(
        unobserved, "  not observed   SOFTWARE\\Probe", "NODE-C", "service wrote", "line 4"
    )
    assert document["rests_on"] == {
        "rules": [],
        "not_looked_at": [{"line": 4, "root": "SOFTWARE\\Probe", "node": "NODE-C"}],
    }


def test_failed_state_is_treated_as_an_unrelated_failure(tmp_path: Path) -> None:
    """The trace does not need to record the failure event."""
    seen = {"states": {"Probe App": "Failed"}, "registry": {"NODE-C": {"Software\\Other": None}}}
    path = _written(tmp_path, ONLINE | {"observed": seen})
    result = _run(path, "--allow-untested")

    assert result.exit_code == 0
    assert (
        " Probe App was Failed after line 2; this is treated as an unrelated resource failure"
        in (result.stdout)
    )


def test_lost_setting_prints_recovery_steps_or_a_hint() -> None:
    """A single trace gets the full steps; with several, the explain command is printed."""
    alone = _run(EDITED_OFFLINE, "--diagnose").stdout
    beside = _run(MOVED, EDITED_OFFLINE, "--diagnose").stdout

    assert "\nWhat to do now\n" in alone
    assert "What to do now" not in beside
    assert beside.endswith(
        f"  a setting was lost; for recovery steps, run: clusckpt explain --file {EDITED_OFFLINE}\n"
    )


def test_missing_header_error_shows_an_example_header(tmp_path: Path) -> None:
    """The file begins with an event or with arbitrary text."""
    path = tmp_path / "trace.jsonl"
    told = []
    for text in (json.dumps(ONLINE), "SQL went offline"):
        path.write_text(f"{text}\n", encoding="utf-8")
        told.append(_run(path).stderr)

    assert told[0].startswith(f"clusckpt: {path}:1: an event instead of a trace header\n")
    assert told[1].startswith(f"clusckpt: {path}:1: invalid JSON ")
    assert all(
        'begin the file with a line such as {"format": "clusckpt-trace/1"' in one for one in told
    )


@pytest.fixture
def broken(tmp_path: Path) -> tuple[Path, str, str]:
    """A file with a typo in its second line, and its message in reports and on stderr."""
    path = _written(tmp_path, {"call": "NodeCrash", "nod": "NODE-A"})
    problem = f'{path}:2: unknown field "nod" at nod'
    expected, hint = 'the fields "call", "node"', 'did you mean "node"?'
    return (
        path,
        f"{problem}; expected {expected} ({hint})",
        f"clusckpt: {problem}\n  expected: {expected}\n  hint: {hint}\n",
    )


def test_unreadable_trace_does_not_stop_the_other_checks(broken: tuple[Path, str, str]) -> None:
    """The other traces are checked, the error is listed, and the status is 2."""
    path, reason, stderr = broken
    text, in_json, in_junit = (
        _run(MOVED, path, LOST, "--format", form) for form in ("text", "json", "junit")
    )
    document = json.loads(in_json.stdout)
    suite = ET.fromstring(in_junit.stdout)  # noqa: S314 - our own
    (error,) = suite.findall("testcase/error")

    assert {one.exit_code for one in (text, in_json, in_junit)} == {2}
    assert text.stdout.startswith(f"conforms {MOVED} ")
    assert f"violates {CAPTURE} {LOST}:4 " in text.stdout
    assert text.stdout.endswith(f"\nunreadable {reason}\n")
    assert text.stderr == ""
    assert [one["verdict"] for one in document["traces"]] == ["conforms", "violates"]
    assert document["unreadable"] == [
        {
            "trace": str(path),
            "got": 'unknown field "nod" at nod',
            "allowed": 'the fields "call", "node"',
            "next": 'did you mean "node"?',
            "line": 2,
        }
    ]
    assert (suite.attrib["tests"], suite.attrib["failures"], suite.attrib["errors"]) == (
        ("3", "1", "1")
    )
    assert error.attrib == {"type": "unreadable", "message": reason}
    assert in_json.stderr == in_junit.stderr == stderr


def test_only_json_is_printed_if_all_traces_are_unreadable(broken: tuple[Path, str, str]) -> None:
    path, _, stderr = broken
    text, page, in_json = (_run(path, path, "--format", form) for form in ("text", "html", "json"))

    assert (text.stdout, page.stdout) == ("", "")
    assert text.stderr == page.stderr == stderr * 2
    assert len(json.loads(in_json.stdout)["unreadable"]) == 2


@pytest.mark.long(keep=["options3"])
@pytest.mark.parametrize(
    "options", [(), ("--evidence",), ("--reading", "all"), ("--reading", "ms-cmrp")]
)
def test_json_report_matches_its_schema(
    broken: tuple[Path, str, str], options: tuple[str, ...]
) -> None:
    """The report also round-trips through `CheckReport` without losing a field."""
    schema = files("clusckpt_spec").joinpath("schemas", "check-1.schema.json")
    validator = validator_for(json.loads(schema.read_text(encoding="utf-8")))
    paths = (MOVED, LOST, DATA / "07-lab-key-recreated.jsonl", broken[0])
    document = json.loads(_run(*paths, *options, "--format", "json").stdout)
    read = msgspec.convert(document, CheckReport)

    assert [error.message for error in validator.iter_errors(document)] == []
    assert has_all(json.loads(msgspec.json.encode(read)), document)


EXPORTS = TEST_DATA / "cluster-output/exports"
DESIGN = '{"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}'


@pytest.mark.parametrize(
    "content",
    [
        b"# ours\nformat: clusckpt-cluster/1\nnodes: [N1]\n",
        DESIGN.encode(),
        DESIGN.replace(", ", ",\r\n").encode("utf-16"),
        (EXPORTS / "sql-key-management/cluster.reg").read_bytes(),
        (EXPORTS / "logs/events-german.csv").read_bytes(),
    ],
    ids=["yaml", "json", "utf-16", "reg", "log"],
)
def test_a_design_or_export_suggests_review(tmp_path, content):
    """The file is recognized by its contents."""
    path = tmp_path / "cluster"
    path.write_bytes(content)
    result = run("check", path)

    assert result.returncode == 2
    assert f"  hint: run clusckpt review {path};" in result.stderr


@pytest.mark.parametrize(
    "text", ["", "hello", '{"call": "NodeCrash", "node": "N1"}', '{"format": "clusckpt-trace/1", ']
)
def test_a_damaged_trace_does_not_suggest_review(tmp_path, text):
    path = tmp_path / "trace.jsonl"
    path.write_text(text, encoding="utf-8")
    result = run("check", path)

    assert result.returncode == 2
    assert "design, export or log" not in result.stderr


def test_a_missing_file_is_one_line():
    """The message leads with the file and the problem."""
    assert run("check", "nofile.yaml").stderr == "clusckpt: nofile.yaml: file not found\n"
