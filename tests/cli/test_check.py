"""`clusckpt check` with the default reading: verdicts, output formats and rule coverage."""

import json
import re
from importlib.resources import files
from pathlib import Path
from xml.etree import ElementTree as ET

import msgspec
import pytest
from jsonschema import Draft202012Validator
from typer.testing import CliRunner, Result

from clusckpt.cli.app import app
from clusckpt.oracle import rule_coverage, underspecified
from clusckpt_spec.formats.check import CheckReport
from tests.commands import run
from tests.test_released import RELEASED, has_all

DATA = Path(__file__).parents[1] / "data" / "incidents"
MOVED = DATA / "01-lab-value-follows-move.jsonl"
LOST = DATA / "02-altered-change-lost.jsonl"
EDITED_OFFLINE = DATA / "04-lab-offline-write-lost.jsonl"

ANSWERS = {
    "01-lab-value-follows-move": None,
    "02-altered-change-lost": "CKPT-CAPTURE-ONLINE",
    "04-lab-offline-write-lost": None,
    "07-altered-change-followed": "CKPT-CAPTURE-ONLINE",
    "07-lab-key-recreated": None,
    "10-t1118-missing-semicolon": None,
    "no-grandchildren": "CKPT-RESTORE-BEFORE-ONLINE",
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


@pytest.mark.parametrize(("name", "broken"), ANSWERS.items())
def test_every_format_has_the_right_answer(name: str, broken: str | None) -> None:
    """What was measured conforms, its opposite is refused: in text, JSON and JUnit alike."""
    path = DATA / f"{name}.jsonl"
    text, in_json, in_junit = (_run(path, "--format", form) for form in ("text", "json", "junit"))
    (document,) = json.loads(in_json.stdout)["traces"]
    failure = ET.fromstring(in_junit.stdout).find("testcase/failure")  # noqa: S314 - our own

    assert {one.exit_code for one in (text, in_json, in_junit)} == {0 if broken is None else 1}
    assert text.stdout.startswith("conforms " if broken is None else f"violates {broken} ")
    assert document["verdict"] == ("conforms" if broken is None else "violates")
    assert (failure is None) is (broken is None)


def test_what_a_document_allows_is_told_beside_it() -> None:
    """That the protocol document lets a change be lost excuses nobody, and is said."""
    result = _run(LOST)

    assert "  note     ms-cmrp would allow it, but observed Windows behaviour differs\n" in (
        result.stdout
    )
    assert _run(LOST, "--reading", "all").stdout.startswith(
        "allowed only under readings {ms-cmrp} "
    )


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
def test_a_lost_change_is_a_violation_wherever_it_stands(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    lines_before: int,
    ends: list[dict[str, object]],
) -> None:
    """Early in a trace and beyond what is tried again, after an orderly move and after a crash."""
    monkeypatch.setattr(underspecified, "MAX_SEARCH_LINES", 50)
    # No other node is left to which the resource might have gone instead.
    crash = {"call": "NodeCrash", "node": "NODE-B"}
    before = [WRITE | {"name": "Other", "value": at % 7} for at in range(lines_before)]
    path = _written(tmp_path, crash, ONLINE, *before, WRITE, *ends)

    assert _run(path).exit_code == 1


CAPTURE, RESTORE = "CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE"


def _with_copy(value: str) -> dict[str, object]:
    key = "SOFTWARE\\Probe"
    return STALE | {"stored": {"Probe App": {key: {key: {"Intent": value}}}}}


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
def test_a_capture_or_a_restore(
    tmp_path: Path,
    reading: str,
    before: list[dict[str, object]],
    seen: dict[str, object],
    rules: tuple[str, str | None],
) -> None:
    """Both are named, the likelier one first, unless somebody has looked at the stored copy."""
    path = _written(tmp_path, ONLINE, WRITE, *before, MOVE | {"observed": seen})
    (document,) = json.loads(_run(path, "--reading", reading, "--format", "json").stdout)["traces"]
    (violation,) = document["violations"]

    assert (violation["rule"], violation.get("or_else", {}).get("rule")) == rules


@pytest.mark.parametrize("form", ["text", "junit", "html"])
def test_the_observation_that_would_tell_is_named(form: str) -> None:
    """Every form for people says which copy to look at."""
    told = f"{RESTORE}; to distinguish the two, record "
    told += "the stored copy of SOFTWARE\\Probe of Probe App ("

    assert told in _run(LOST, "--format", form).stdout


def test_a_verdict_says_what_it_rests_on() -> None:
    """The rules that were seen to hold, and nothing more: nothing was lost."""
    assert _run(MOVED).stdout == (
        f"conforms {MOVED} (4 events, windows-observed)\n"
        "  rules tested   CKPT-MOVE-GROUP, CKPT-ONLINE-STATES, CKPT-RESTORE-BEFORE-ONLINE\n"
    )


def test_a_longer_trace_that_tested_nothing_says_so(tmp_path: Path) -> None:
    """Hundreds of writes, and nobody looked."""
    path = _written(tmp_path, *[WRITE] * 300)

    assert "but no rule was tested" in _run(path, "--reading", "mscs-page").stdout


@pytest.mark.parametrize(
    ("last", "told"),
    [(WRITE, "but no rule was tested"), (ONLINE, "rules tested   none (the first 6 lines)")],
)
def test_beyond_the_lines_that_are_gone_through(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, last: dict[str, object], told: str
) -> None:
    """A trace is said to have tested nothing only if no later line may have."""
    monkeypatch.setattr(rule_coverage, "MAX_BASIS_STATES", 5)

    assert told in _run(_written(tmp_path, *[WRITE] * 20, last)).stdout


def test_a_long_trace_is_explained_by_the_value_that_was_lost(tmp_path: Path) -> None:
    """Other values of its key are left out, and other readings are asked about these lines."""
    others = [WRITE | {"name": f"Other{at % 3}", "value": at} for at in range(600)]
    values = {"Intent": "created", "Other0": 597, "Other1": 598, "Other2": 599}
    seen = STALE | {"registry": {"NODE-C": {"SOFTWARE\\Probe": values}}}
    told = _run(_written(tmp_path, ONLINE, WRITE, *others, MOVE | {"observed": seen})).stdout

    assert re.findall(r"^ +line (\d+): ", told, re.MULTILINE) == ["2", "3", "604"]
    assert "  ms-cmrp would allow these lines, but " in told


@pytest.mark.parametrize("options", [(), ("--reading", "windows-observed")])
def test_a_key_that_a_cmdlet_deleted(tmp_path: Path, options: tuple[str, ...]) -> None:
    """The warning of a key that is made anew does not depend on what the call is named."""
    text = (DATA / "07-lab-key-recreated.jsonl").read_text(encoding="utf-8")
    path = tmp_path / "trace.jsonl"
    path.write_text(text.replace("RegDeleteTree", "Remove-Item"), encoding="utf-8")

    assert "New-Item -Force deletes an existing key" in _run(path, *options).stdout


def test_a_trace_that_tested_nothing_says_so(tmp_path: Path) -> None:
    """Nobody looked at anything after the move."""
    path = _written(tmp_path, {**ONLINE, "observed": None}, WRITE, MOVE)
    (document,) = json.loads(_run(path, "--format", "json").stdout)["traces"]

    assert _run(path).stdout == (
        f"conforms {path} (3 events, windows-observed), but no rule was tested\n"
        "  rules tested   none; no line has a return value or observation that a rule "
        "constrains\n"
        "  not observed   SOFTWARE\\Probe on NODE-C, which the cluster service wrote at line 4\n"
    )
    assert document["rests_on"] == {
        "rules": [],
        "not_looked_at": [{"line": 4, "root": "SOFTWARE\\Probe", "node": "NODE-C"}],
    }


def test_what_did_not_come_online_has_failed_by_itself(tmp_path: Path) -> None:
    """Nobody need know which event that is in the model."""
    path = _written(tmp_path, ONLINE | {"observed": {"states": {"Probe App": "Failed"}}})
    result = _run(path)

    assert result.exit_code == 0
    assert (
        " Probe App was Failed after line 2; this is treated as an unrelated resource failure"
        in (result.stdout)
    )


def test_whoever_lost_a_setting_is_helped() -> None:
    """One trace comes with the whole help; each of several says only how to get it."""
    alone, beside = _run(EDITED_OFFLINE).stdout, _run(MOVED, EDITED_OFFLINE).stdout

    assert "\nWhat to do now\n" in alone
    assert "What to do now" not in beside
    assert beside.endswith(
        f"  a setting was lost; for recovery steps, run: clusckpt explain --file {EDITED_OFFLINE}\n"
    )


def test_a_first_line_that_is_no_header(tmp_path: Path) -> None:
    """A file that begins with an event, or with any text, is answered with a header to write."""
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


def test_an_unreadable_trace_does_not_cost_the_others(broken: tuple[Path, str, str]) -> None:
    """Those before and after it are judged, it is named with the reason, and the status is 2."""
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


def test_only_unreadable_traces(broken: tuple[Path, str, str]) -> None:
    """With nothing to report people get the reasons alone, and programs a document as ever."""
    path, _, stderr = broken
    text, page, in_json = (_run(path, path, "--format", form) for form in ("text", "html", "json"))

    assert (text.stdout, page.stdout) == ("", "")
    assert text.stderr == page.stderr == stderr * 2
    assert len(json.loads(in_json.stdout)["unreadable"]) == 2


REWORDED = json.loads((RELEASED.parent / "check-reworded.json").read_text(encoding="utf-8"))
"""The only differences from the first release: explanatory sentences, old and new."""


@pytest.mark.parametrize(
    ("then", "arguments"),
    [
        ("one-reading", ("trace-page.jsonl", "--reading", "live-pair")),
        (
            "every-reading",
            ("trace-page.jsonl", "trace-log.jsonl", "--evidence", "--reading", "all"),
        ),
    ],
)
def test_reports_say_what_they_said(
    monkeypatch: pytest.MonkeyPatch, then: str, arguments: tuple[str, ...]
) -> None:
    """All that the first release printed for programs is there, with its values."""
    monkeypatch.chdir(RELEASED)
    text = (RELEASED / "check" / f"{then}.json").read_text(encoding="utf-8")
    for old, new in REWORDED.items():
        text = text.replace(old, new)
    before = json.loads(text)

    assert has_all(json.loads(_run(*arguments, "--format", "json").stdout), before)


@pytest.mark.parametrize(
    "options", [(), ("--evidence",), ("--reading", "all"), ("--reading", "ms-cmrp")]
)
def test_reports_keep_to_their_format(
    broken: tuple[Path, str, str], options: tuple[str, ...]
) -> None:
    """The schema allows them, and they are read whole, whoever judges."""
    schema = files("clusckpt_spec").joinpath("schemas", "check-1.schema.json")
    validator = Draft202012Validator(json.loads(schema.read_text(encoding="utf-8")))
    paths = (MOVED, LOST, DATA / "07-lab-key-recreated.jsonl", broken[0])
    document = json.loads(_run(*paths, *options, "--format", "json").stdout)
    read = msgspec.convert(document, CheckReport)

    assert [error.message for error in validator.iter_errors(document)] == []
    assert has_all(json.loads(msgspec.json.encode(read)), document)


EXPORTS = Path(__file__).parents[1] / "data" / "exports"
DESIGN = '{"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}'


@pytest.mark.parametrize(
    "content",
    [
        b"# ours\nformat: clusckpt-cluster/1\nnodes: [N1]\n",
        DESIGN.encode(),
        DESIGN.replace(", ", ",\r\n").encode("utf-16"),
        (EXPORTS / "sql-key-management" / "cluster.reg").read_bytes(),
        (EXPORTS / "logs" / "events-german.csv").read_bytes(),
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
    """It keeps the error that names the damage."""
    path = tmp_path / "trace.jsonl"
    path.write_text(text, encoding="utf-8")
    result = run("check", path)

    assert result.returncode == 2
    assert "design, export or log" not in result.stderr


def test_a_missing_file_is_one_line():
    """The message leads with the file and the problem."""
    assert run("check", "nofile.yaml").stderr == "clusckpt: nofile.yaml: file not found\n"
