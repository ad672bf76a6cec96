"""The commands print text or JSON and return the documented exit status."""

import json
import os
import re
import shlex
import subprocess
import sys
from importlib import resources
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli.app import app
from clusckpt.cli.prove import exit_status
from clusckpt.cli.rules import REVIEW_ADVICE, UNEXPLAINED
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RULES
from tests.support.commands import run, unwrapped

DATA = Path(str(resources.files("clusckpt").joinpath("data")))
CONFORMING = DATA / "incidents" / "rc03-optimizer-edits-lost.jsonl"
BREAKING = DATA / "incidents" / "rc11-login-mode-flips.jsonl"
DISPUTED = DATA / "incidents" / "kb188674-started-outside.jsonl"
NOT_A_PAIR = DATA / "incidents" / "rc01-service-root-key.jsonl"
MADE_ANEW = DATA / "incidents" / "knandu-key-made-anew.jsonl"
INFERRED = DATA / "incidents" / "crash-before-the-timer.jsonl"

OURS = """
format = "clusckpt-reading/1"
name = "ours"
summary = "The page, as we read it."
base = "mscs-page"
"""


def _run(*arguments: str | Path) -> Result:
    return CliRunner().invoke(app, [str(argument) for argument in arguments])


def _process(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    """Run the command in a subprocess, as a user does."""
    command = [sys.executable, "-c", "from clusckpt.cli import main; main()"]
    return subprocess.run(  # noqa: S603 - our own command
        [*command, *map(str, arguments)], capture_output=True, text=True, check=False, timeout=120
    )


def test_check_exits_0_for_a_conforming_trace() -> None:
    """The output starts with the verdict."""
    result = _run("check", CONFORMING)

    assert result.exit_code == 0
    assert result.stdout.startswith("conforms ")


def test_check_exits_1_and_explains_a_violation() -> None:
    """The report has got, allowed and because lines, even next to a conforming trace."""
    result = _run("check", CONFORMING, BREAKING)

    assert result.exit_code == 1
    for part in ("violates CKPT-RESTORE-BEFORE-ONLINE", "got  ", "allowed  ", "because  "):
        assert part in result.stdout


def test_check_lists_the_readings_that_allow_a_trace() -> None:
    """With `--reading all`, a trace that only some readings allow has status 0."""
    result = _run("check", DISPUTED, "--reading", "all", "--allow-untested")

    assert result.exit_code == 0
    assert result.stdout.startswith("allowed only under readings {windows-observed} ")
    assert "consistent with  windows-observed, vcs-regrep\n" in result.stdout
    assert "rejected by      ms-cmrp: CKPT-OFFLINE-OVERWRITTEN at line 6\n" in result.stdout


def test_check_lists_readings_consistent_with_all_traces() -> None:
    """The summary is omitted for one trace under one reading."""
    together = _run("check", CONFORMING, DISPUTED, "--reading", "all", "--allow-untested")
    one = _run("check", CONFORMING, "--reading", "ms-cmrp")

    assert together.exit_code == one.exit_code == 0
    assert together.stdout.endswith(
        "all 2 traces together are consistent with windows-observed, vcs-regrep\n"
        f"  rejected by      mscs-page: CKPT-OFFLINE-OVERWRITTEN at line 6, {DISPUTED}\n"
        f"  rejected by      kb174070: CKPT-OFFLINE-OVERWRITTEN at line 6, {DISPUTED}\n"
        f"  rejected by      ms-cmrp: CKPT-OFFLINE-OVERWRITTEN at line 6, {DISPUTED}\n"
        f"  rejected by      live-pair: CKPT-RESTORE-BEFORE-ONLINE at line 5, {CONFORMING}\n"
    )
    assert one.stdout.startswith(f"conforms {CONFORMING} (4 events, ms-cmrp)\n")
    assert "together" not in one.stdout


def test_check_json_lists_readings_consistent_with_all_traces() -> None:
    result = _run("check", "--allow-untested", "--format", "json", CONFORMING, DISPUTED)
    found = json.loads(result.stdout)["together"]

    assert found["consistent_with"] == ["windows-observed", "vcs-regrep"]
    assert found["against"][0] == {
        "reading": "mscs-page",
        "trace": str(DISPUTED),
        "verdict": "violates",
    }


def test_printed_rerun_command_reproduces_the_report(tmp_path: Path) -> None:
    """A path with a space is quoted, and a reading from a file is named by its path."""
    trace, reading = tmp_path / "a trace.jsonl", tmp_path / "ours.toml"
    trace.write_text(BREAKING.read_text(encoding="utf-8"), encoding="utf-8")
    reading.write_text(OURS, encoding="utf-8")
    result = _run("check", "--reading", reading, trace)
    (again,) = re.findall("  rerun    clusckpt (.*)", result.stdout)

    assert result.exit_code == 1
    assert _run(*shlex.split(again)).stdout == result.stdout


def test_check_reads_a_trace_from_a_pipe() -> None:
    """A violation needs a second pass, but a pipe can be read only once."""
    read, write = os.pipe()
    os.write(write, BREAKING.read_bytes())
    os.close(write)
    result = _run("check", f"/dev/fd/{read}")
    os.close(read)

    assert result.exit_code == 1
    assert result.stdout.startswith("violates CKPT-RESTORE-BEFORE-ONLINE ")


def test_evidence_lists_supported_and_refuted_choices() -> None:
    """Each ambiguity is printed with its question."""
    result = _run("check", DISPUTED, "--evidence")

    assert "A25  Does a failed restore prevent the resource from coming online?" in result.stdout
    assert "supported  logged-and-survived\n" in result.stdout
    assert "refuted    fatal\n" in result.stdout


def test_evidence_omits_choices_that_another_reading_allows() -> None:
    """A recreated key that is not watched is no evidence against a save at offline (A2)."""
    told = _run("check", MADE_ANEW, "--evidence").stdout

    assert re.findall(r"^  (A\d+)  ", told, re.MULTILINE) == ["A45"]


def test_check_warns_about_a_recreated_key() -> None:
    """Every format has the advice if a script lost data by recreating the key."""
    advice = "New-Item -Force deletes an existing key"
    (document,) = json.loads(_run("check", "--format", "json", MADE_ANEW).stdout)["traces"]

    assert advice in unwrapped(_run("check", MADE_ANEW).stdout)
    assert advice in _run("check", "--format", "html", MADE_ANEW).stdout
    assert advice in _run("check", "--format", "junit", MADE_ANEW).stdout
    assert [advice in one for one in document["advice"]] == [True]
    assert advice not in unwrapped(
        _run("check", DATA / "incidents" / "rc09-root-deleted-online.jsonl").stdout
    )


@pytest.mark.long(keep=["trace1-no evidence for or ag*"])
@pytest.mark.parametrize(
    ("trace", "said"),
    [
        (INFERRED, "the outcome was inferred, not reported, so this is not evidence:"),
        (CONFORMING, "no evidence for or against any choice (base: windows-observed)"),
    ],
)
def test_inferred_or_neutral_trace_is_not_evidence(trace: Path, said: str) -> None:
    assert said in _run("check", trace, "--evidence").stdout


def test_trace_that_no_reading_allows_is_not_evidence() -> None:
    """Evidence needs a base reading that allows the trace."""
    result = _run("check", BREAKING, "--evidence", "--reading", "mscs-page")

    assert result.exit_code == 1
    assert "no evidence: no reading allows the trace" in result.stdout


def test_check_json_has_a_report_for_each_reading() -> None:
    """With `--reading all`, the JSON also has the evidence if it is requested."""
    result = _run(
        "check", "--format", "json", "--evidence", "--allow-untested", "--reading", "all", DISPUTED
    )
    (document,) = json.loads(result.stdout)["traces"]

    assert document["verdict"] == "allowed only under readings"
    assert document["consistent_with"] == ["windows-observed", "vcs-regrep"]
    assert [report["reading"] for report in document["readings"]] == list(READINGS)
    assert document["evidence"] == {
        "next_to": "windows-observed",
        "outcome": "reported",
        "ambiguities": [
            {
                "ambiguity": "A25",
                "question": "Does a failed restore prevent the resource from coming online?",
                "supported": ["logged-and-survived"],
                "refuted": ["fatal"],
            }
        ],
    }


def test_check_exits_3_for_an_undecided_trace(monkeypatch: pytest.MonkeyPatch) -> None:
    """The trace exceeds the state limit."""
    monkeypatch.setattr("clusckpt.oracle.following.factored.component.MAX_PRODUCTS", 0)
    result = _run("check", "--reading", "live-pair", NOT_A_PAIR)

    assert result.exit_code == 3
    assert result.stdout.startswith("undecided ")


def test_check_exits_3_for_an_unspecified_trace(tmp_path: Path) -> None:
    """Only an unresolved choice allows the trace, and the report names the ambiguity."""
    header, *_ = CONFORMING.read_text(encoding="utf-8").splitlines()
    resource = json.loads(header)["cluster"]["resources"][0]["name"]
    add = {
        "call": "ClusterResourceControl",
        "resource": resource,
        "code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT",
        "input": "Software\\Missing",
        "returned": 0,
    }
    trace = tmp_path / "missing-key.jsonl"
    trace.write_text(f"{header}\n{json.dumps(add)}\n", encoding="utf-8")
    result = _run("check", trace)

    assert result.exit_code == 3
    assert result.stdout.startswith("unspecified ")
    assert "  A6  What does adding a checkpoint return if the registry key" in result.stdout
    assert _run("check", "--reading", "mscs-page", trace).exit_code == 1


def test_rules_table_has_a_row_for_each_rule() -> None:
    """Every coverage gap has a reason."""
    result = _run("rules", "--table")
    lines = result.stdout.splitlines()

    assert result.exit_code == 0
    assert lines[0].split() == list(READINGS)
    assert [line.split()[0] for line in lines[1 : len(RULES) + 1]] == list(RULES)
    assert "  the reading has no save at offline (A2)" in result.stdout
    assert UNEXPLAINED not in result.stdout


def test_rules_table_json_has_a_cell_for_each_reading() -> None:
    """A cell names the tests of the rule, or the reason that there are none."""
    arguments = ("rules", "CKPT-KB-SAVE-AT-OFFLINE", "--table", "--format", "json")
    cells = json.loads(_run(*arguments).stdout)
    by_reading = {cell["reading"]: cell for cell in cells}

    assert list(by_reading) == list(READINGS)
    assert by_reading["kb174070"]["properties"]
    assert by_reading["kb174070"]["incidents"] == []  # In each, the change was captured already.
    assert by_reading["mscs-page"]["empty"]["properties"] == (
        "the reading has no save at offline (A2)"
    )


def test_check_json_has_the_rule_and_line_of_a_violation() -> None:
    result = _run("check", "--format", "json", "--reading", "kb174070", BREAKING)
    (report,) = json.loads(result.stdout)["traces"]

    assert report["verdict"] == "violates"
    assert report["reading"] == "kb174070"
    assert report["violations"][0]["line"] == 3
    assert report["violations"][0]["rule"] == "CKPT-RESTORE-BEFORE-ONLINE"
    assert len(report["violations"][0]["allowed"]) == 1


def test_output_goes_to_a_file(tmp_path: Path) -> None:
    path = tmp_path / "report.json"
    result = _run("check", "--format", "json", "--output", path, CONFORMING)

    assert result.stdout == ""
    assert json.loads(path.read_text(encoding="utf-8"))["traces"][0]["verdict"] == "conforms"


def test_rules_lists_all_advice() -> None:
    """Each piece of advice is listed with its example and source, as text and as JSON."""
    text = _run("rules", "--advice").stdout
    document = json.loads(_run("rules", "--advice", "--format", "json").stdout)

    assert [one["id"] for one in document] == [one.id for one in REVIEW_ADVICE]
    assert all(f"{one.id} ({one.level}): {one.title[:40]}" in text for one in REVIEW_ADVICE)
    assert text.count("  example: ") == text.count("  source: ") == len(REVIEW_ADVICE)


def test_rules_shows_one_piece_of_advice(tmp_path: Path) -> None:
    """Its example, written to a file, is a design for which the review gives that advice."""
    (document,) = json.loads(_run("rules", "--advice", "two-names", "--format", "json").stdout)
    design = tmp_path / "design.json"
    design.write_text(json.dumps(document["example"]), encoding="utf-8")
    told = _run("review", design).stdout

    assert document["title"] in told
    assert all(place in told for place in document["places"])


def test_rules_lists_every_rule() -> None:
    """The command also reports no orphans."""
    result = _run("rules")

    assert result.exit_code == 0
    assert all(rule in result.stdout for rule in RULES)
    assert "orphan" not in result.stdout


def test_rules_shows_the_details_of_one_rule() -> None:
    """The output has the sentence, formal clause, model clause, proof, tests and incidents."""
    result = _run("rules", "CKPT-CAPTURE-ONLINE", "--full")

    for part in (
        "Whenever anything changes on the checkpointed registry tree",
        "captured_while_online",
        "clusckpt_model.rules.capture.capture_now",
        "checkpoints/captured_while_online",
        "test_",
        "RC01",
        "capture: ",
    ):
        assert part in result.stdout


@pytest.mark.parametrize("rule", RULES)
def test_every_rule_can_be_shown(rule: str) -> None:
    assert _run("rules", rule).exit_code == 0
    (document,) = json.loads(_run("rules", rule, "--format", "json").stdout)
    assert document["id"] == rule


@pytest.mark.long
def test_prove_only_prints_the_obligations_of_one_rule() -> None:
    """Each obligation is printed on one line, with its name, rule, result and time."""
    result = _run("prove", "--only", "CKPT-NOT-PASSED-TO-DLL", "--reading", "mscs-page")
    first = result.stdout.splitlines()[0].split()

    assert result.exit_code == 0
    assert first[0] == "holds"
    assert first[3] == "CKPT-NOT-PASSED-TO-DLL"
    assert first[4] == "mscs-page/calls/initial/checkpoint_code_waits_for_no_dll"


@pytest.mark.long
def test_prove_json_has_the_result_of_each_obligation() -> None:
    arguments = ("--only", "CKPT-NOT-PASSED-TO-DLL", "--reading", "mscs-page", "--format", "json")
    verdicts = json.loads(_run("prove", *arguments).stdout)

    assert {verdict["result"] for verdict in verdicts} == {"holds"}
    kinds = {"initial", "step", "theorem", "witness", "needed", "counterexample"}
    assert {verdict["kind"] for verdict in verdicts} == kinds


def test_empty_list_of_proofs_gives_status_3() -> None:
    assert exit_status([]) == 3


@pytest.mark.long
def test_demo_prints_proved_rules_within_two_screens() -> None:
    result = _run("demo")

    assert result.exit_code == 0
    assert result.stdout.count("\n   proved  ") == 8
    assert "\n   proved  Theorem setting_survives\n" in result.stdout
    assert "clusckpt prove also checks the rest" in result.stdout
    assert len(result.stdout.splitlines()) <= 48


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("check", "missing.jsonl"), "missing.jsonl"),
        (("check", CONFORMING, "--reading", "nonsense"), "expected one of mscs-page"),
        (("prove", "--reading", "nonsense"), "expected one of mscs-page"),
        (("rules", "CKPT-CAPTURE-ONLIN"), "CKPT-CAPTURE-ONLINE"),
        (("rules", "--advice", "nonsense"), 'unknown warning ID "nonsense"; expected one of:'),
        (("prove", "--only", "CKPT-NONE"), "CKPT-NONE"),
        (("review", CONFORMING), "clusckpt check"),
        (("check", CONFORMING, "--output", "/missing/out.txt"), "/missing/out.txt"),
        (("nonsense",), "nonsense"),
    ],
)
def test_bad_input_is_a_message_and_status_2(
    arguments: tuple[str | Path, ...], message: str
) -> None:
    """The message is helpful, and no traceback is printed."""
    ended = run(*arguments)
    told = ended.stderr

    assert ended.returncode == 2
    assert message in " ".join(told.replace("│", " ").split())
    assert "Traceback" not in told


def test_version_is_printed() -> None:
    """The version is that of the distribution."""
    assert _process("--version").stdout.startswith("clusckpt 0.")


def test_command_help_prints_usage() -> None:
    """Each of the five commands exits with status 0 for `--help`."""
    for command in ("demo", "review", "check", "prove", "rules"):
        result = _run(command, "--help")

        assert result.exit_code == 0
        assert "Usage" in result.stdout
