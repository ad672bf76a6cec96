"""Confirmed facts decide, and a cause needs evidence."""

import io
import json
import shlex
from importlib import resources
from pathlib import Path

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.cli.explain_questions import ask_facts
from clusckpt.design.review.inputs.review_input import design_of
from clusckpt.explain.answer import explain
from clusckpt.explain.diagnosis import Incident
from clusckpt.explain.evidence import read_evidence
from clusckpt.explain.facts import QUESTIONS, Facts, Names
from clusckpt.explain.topology import locate
from clusckpt.importers.facts import Facts as FileFacts
from clusckpt.importers.facts import Sighting, SightingKind
from tests.support.samples import TEST_DATA

INCIDENTS = Path(str(resources.files("clusckpt").joinpath("data", "incidents")))
BASE = "I changed the port while the service was stopped. Then I started it. The old port is back."


def run(*arguments):
    """Return the JSON result, and check that the exit status matches its verdict."""
    result = CliRunner().invoke(app, ["explain", *map(str, arguments), "--format", "json"])
    answer = json.loads(result.stdout)
    assert result.exit_code == (3 if answer["verdict"] == "open" else 0)
    return answer


@pytest.mark.long(keep=["*-open", "--then nothing -*", "*-not listed", "*-made anew"])
@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("--online yes --then start", "open"),
        ("--online yes --then failover", "open"),
        ("--online yes --then failover --on-list yes --restore-failed no --crashed no", "open"),
        ("--online no --then failover", "open"),
        ("--online no --then start --on-list no", "open"),
        ("--then nothing", "open"),
        ("--then nothing --now N1=new --now N2=old", "open"),
        ("--then nothing --now N1=new --now N2=old --running-on N1", "not yet there"),
        ("--then nothing --now N2=old --now N1=new --running-on N1", "not yet there"),
        ("--then nothing --now N1=new --now N2=old --running-on N1 --on-list no", "not listed"),
        ("--then nothing --now N1=old --should-be new --running-on N1", "open"),
        (
            "--then nothing --now N1=old --should-be new --running-on N1 --on-owner yes",
            "not a checkpoint",
        ),
        ("--online no --then start", "changed while stopped"),
        ("--online no --then start --starts no", "changed while stopped"),
        ("--online no --then failover --on-list yes", "changed while stopped"),
        ("--online no --then start --started-outside yes", "started outside"),
        ("--on-owner no --then failover", "changed elsewhere"),
        ("--online yes --then failover --on-list no", "not listed"),
        ("--online yes --then failover --on-list no --starts no", "not listed"),
        ("--online yes --then failover --restore-failed yes", "not put back"),
        ("--online yes --then start --recreated yes", "made anew"),
        ("--online yes --then failback --recreated yes --on-list yes", "made anew"),
        ("--online yes --then failover --crashed yes --on-list yes", "not saved yet"),
        ("--then failover --alternates yes --key Software\\A --on-list yes", "bound"),
        ("--online no --then reboot", "open"),
        ("--online no --then reboot --on-list yes", "changed while stopped"),
        ("--online yes --then reboot --on-list no", "not listed"),
        ("--online yes --then reboot --on-list yes --crashed yes", "not saved yet"),
        ("--online yes --then other-service", "shared"),
    ],
)
def test_only_established_faults_get_a_verified_plan(options, expected):
    answer = run(*options.split())
    decided = answer["verdict"] != "open" and answer["causes"]
    commands = " ".join(command for step in answer["now"] for command in step["commands"])
    changes = any(verb in commands for verb in ("Set-", "Add-", "Remove-", "Move-", "Stop-"))

    assert (answer["causes"] if decided else [answer["verdict"]]) == [expected]
    assert answer["confirmed"] is True
    assert changes == (answer["verdict"] == "checkpoint")


def test_options_override_text():
    """Neither a keyword nor a contradicting report changes what options state."""
    policy = run(
        "A group policy resets it.", "--online", "no", "--then", "start", "--on-list", "yes"
    )

    assert (policy["causes"], policy["confirmed"]) == (["changed while stopped"], True)
    assert run(BASE, "--online", "yes")["verdict"] == "open"


def test_the_node_with_the_right_value_is_named():
    """After a failover, it is where the change was made."""
    values = ("--should-be", "2", "--now", "N2=1", "--now", "N1=2")
    answer = run("--online", "yes", "--then", "failover", "--on-list", "no", *values)

    assert answer["good"] == "In the registry of N1."


def test_the_printed_command_confirms_the_text():
    """Running it gives the same cause, confirmed."""
    suggested = run(BASE, "--setting", "TCP Port")
    confirmed = run(*shlex.split(suggested["now"][-1]["commands"][0])[2:])

    assert (suggested["confirmed"], confirmed["confirmed"]) == (False, True)
    assert suggested["causes"] == confirmed["causes"] == ["changed while stopped"]


@pytest.mark.parametrize(
    ("typed", "verdict", "confirmed"),
    [
        ("start\nwhat?\nno\nyes\nyes\n", "checkpoint", True),
        ("start\nyes\nyes\nyes\n", "open", False),
        ("", "checkpoint", False),
    ],
)
def test_a_terminal_asks_even_if_the_text_is_clear(monkeypatch, capsys, typed, verdict, confirmed):
    """Answers override the text; without any, it stays unconfirmed."""
    monkeypatch.setattr("sys.stdin", io.StringIO(typed))
    answer = explain(ask_facts(Incident(Facts(), Names(), locate(Names()), BASE)))

    assert (answer.verdict, answer.confirmed) == (verdict, confirmed)
    assert QUESTIONS["starts"].text in capsys.readouterr().err


@pytest.mark.parametrize(
    ("name", "cause"),
    [
        ("rc03-optimizer-edits-lost", "changed while stopped"),
        ("kb912397-setting-comes-back", "changed while stopped"),
        ("crash-before-the-timer", "not saved yet"),
        ("knandu-key-made-anew", "made anew"),
        ("rc17-shared-provider-key", "shared"),
    ],
)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_trace_confirms_its_cause(tmp_path, name, cause, encoding):
    """This also holds for a trace saved by Windows PowerShell."""
    path = tmp_path / "trace.jsonl"
    path.write_text((INCIDENTS / f"{name}.jsonl").read_text(encoding="utf-8"), encoding=encoding)
    answer = run("--file", path)

    assert (answer["causes"], answer["confirmed"]) == ([cause], True)
    assert all(step["commands"] for step in answer["now"])


@pytest.mark.parametrize(
    "path",
    [
        INCIDENTS / "rc11-login-mode-flips.jsonl",
        TEST_DATA / "traces/published-incidents/02-altered-change-lost.jsonl",
    ],
)
def test_a_violation_is_no_evidence_for_a_cause(path):
    """The trace shows neither a blocked key nor a recreated one."""
    assert run("--file", path)["verdict"] == "open"


@pytest.mark.parametrize(
    "path",
    [
        INCIDENTS / "kb912397-removed-and-added.jsonl",
        TEST_DATA / "traces/published-incidents/type-lost.jsonl",
    ],
)
def test_check_explains_only_a_lost_setting(path):
    """A damaged tree is a bug in the implementation, not a modelled incident."""
    output = CliRunner().invoke(app, ["check", str(path), "--diagnose", "--allow-untested"]).stdout

    assert output.startswith(("conforms", "violates"))
    assert "What happened" not in output


def test_a_missing_subkey_is_a_lost_setting_without_a_known_cause():
    path = TEST_DATA / "traces/published-incidents/no-grandchildren.jsonl"
    output = CliRunner().invoke(app, ["check", str(path), "--diagnose"]).stdout

    assert output.startswith("violates")
    assert "That depends on the cause." in output


def test_check_describes_the_accepted_run():
    """The write came while the online was pending."""
    path = TEST_DATA / "diagnoses/evidence/write-while-pending.jsonl"
    output = " ".join(CliRunner().invoke(app, ["check", str(path), "--diagnose"]).stdout.split())

    assert "Line 3: Mode is set on N1, while R is assumed to be OnlinePending" in output
    assert "was stopped" not in output
    assert "could not restore" not in output


@pytest.mark.parametrize(("key", "failed"), [("Software\\Shop\\Web", True), ("Software\\X", None)])
def test_only_events_about_the_key_are_evidence(key, failed):
    """Logs are full of events about other things."""
    event = Sighting(SightingKind.NOT_RESTORED, node="N2", about="Software\\Shop")
    files = design_of({"log": FileFacts(sightings=(event,))})
    facts = read_evidence(Facts(), Names(key=key), (), files).facts

    assert facts.restore_failed is failed
