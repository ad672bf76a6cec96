"""Test conformance reports: JSON, JUnit, counterexamples, artifacts, comparison and coverage."""

import json
import subprocess
import sys
from collections.abc import Callable
from functools import cache
from pathlib import Path
from xml.etree import ElementTree as ET

import msgspec
import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle import JudgementKind, judge
from clusckpt.testkit.conformance import (
    Budget,
    ConformanceReport,
    Plan,
    Result,
    load_report,
    report,
    run,
)
from clusckpt.testkit.conformance.reports.artifacts import write_artifacts
from clusckpt.testkit.conformance.reports.junit import junit
from clusckpt.testkit.conformance.reports.report import (
    Difference,
    compare_reports,
    difference_lines,
    dump_report,
)
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.adapter import Implementation
from clusckpt_spec.formats.conformance import FaultRecord, RuleResult
from clusckpt_spec.formats.schemas import committed_schema
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from tests.support.project.schemas import validator_for
from tests.support.testkit.conformance.faulty_system import DeafParty, with_bug

STORY = """\
   Nodes N1; every resource is offline.
   R1 in group G1 on N1: Software\\App.
 1. R1 is asked to come online (OnlineClusterResource) → ERROR_SUCCESS (0)
 2. On N1 a process writes Software\\App\\v1 = 1 (RegSetValueEx) → ERROR_SUCCESS (0)
   got      stored copy of Software\\App of R1: no copy
   allowed  stored copy of Software\\App of R1: a copy"""


@cache
def broken() -> Result:
    """The result of a run on an implementation that captures nothing."""
    system = with_bug("skip capture")
    return run(system, system.initialize(), Plan((MSCS_PAGE,), Budget(4)))


@cache
def sound() -> Result:
    """The result of a run on the model."""
    system = ModelSystem(MSCS_PAGE)
    return run(system, system.initialize(), Plan((MSCS_PAGE,), Budget(8)))


def verdicts(document: ConformanceReport) -> dict[str, RuleResult]:
    """The results by rule."""
    return {one.rule: one for one in document.rules}


def test_report_round_trips_through_json(tmp_path: Path) -> None:
    document = report(broken())
    path = tmp_path / "report.json"
    path.write_text(dump_report(document), encoding="utf-8")

    assert load_report(path) == document
    assert list(verdicts(document)) == list(RuleID)
    assert document.verdict == "violates"
    assert document.consistent == ()


@pytest.mark.parametrize("made", [broken, sound])
def test_report_matches_the_schema(made: Callable[[], Result]) -> None:
    """The published schema accepts the report and rejects an extra field."""
    validator = validator_for(committed_schema("conformance-1.schema.json"))
    written = json.loads(dump_report(report(made())))

    validator.validate(written)
    assert not validator.is_valid(written | {"unknown": 1})


@pytest.mark.parametrize("content", [b"", b"{}", b"\xff\xfe", b'{"format": "other"}', b"[" * 9999])
def test_invalid_report_file_is_rejected(tmp_path: Path, content: bytes) -> None:
    """The error names the file and what was expected."""
    path = tmp_path / "report.json"
    path.write_bytes(content)

    with pytest.raises(UnusableInput, match="allowed: a clusckpt-conformance/1 report"):
        load_report(path)


def test_counterexample_is_printed_as_numbered_steps() -> None:
    """The shrunk program is shown with the actual result, allowed results and reason."""
    (finding,) = report(broken()).findings
    lines = finding.story

    assert "\n".join(lines[:6]) == STORY
    assert lines[6:] == (
        "   because  CKPT-CAPTURE-ONLINE Capture on change while online",
        "   sources  clusckpt rules CKPT-CAPTURE-ONLINE",
    )
    title = "violates CKPT-CAPTURE-ONLINE: no reading allows the result of this program (2 calls)"
    assert title in text(report(broken()))


def test_only_the_first_line_of_a_cause_is_printed_above_the_program() -> None:
    """The story has the possible causes."""
    document = report(broken())
    finding = msgspec.structs.replace(document.findings[0], cause="It was seen.\nsome cause")

    printed = "\n".join(text(msgspec.structs.replace(document, findings=(finding,))))

    assert printed.index("It was seen.") < printed.index(" 1. ")
    assert "some cause" not in printed


def test_artifacts_reproduce_the_violation(tmp_path: Path) -> None:
    """The trace gets the same verdict as the run, and the script replays it standalone."""
    trace, script = write_artifacts(broken(), tmp_path)
    loaded = load_trace(trace)
    judgement = judge(loaded.header, loaded.lines, [MSCS_PAGE], [MSCS_PAGE])
    adapter = [sys.executable, "-m", "clusckpt.testkit.systems"]
    done = subprocess.run(  # noqa: S603 - our own script and our own adapter
        [sys.executable, "-I", str(script), *adapter],
        capture_output=True,
        text=True,
        check=True,
        timeout=60,
    )

    assert (trace.name, script.name) == ("CKPT-CAPTURE-ONLINE.jsonl", "CKPT-CAPTURE-ONLINE.py")
    assert judgement.kind is JudgementKind.VIOLATES
    assert done.stdout.count("> observe") == 2
    assert done.stdout.count('< {"jsonrpc"') == 7
    assert '"error"' not in done.stdout


def test_uncreatable_artifact_directory_gives_a_warning(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "file").write_text("", encoding="utf-8")

    assert write_artifacts(broken(), tmp_path / "file") == ()
    assert f"{tmp_path / 'file'}: a folder that cannot be written" in capsys.readouterr().err


def test_junit_has_a_case_for_each_rule() -> None:
    """A violated rule fails with its counterexample; an untested one is skipped."""
    suite = ET.fromstring(junit(report(broken())))  # noqa: S314 - our own document
    cases = {case.get("name"): case for case in suite}
    failure = cases["CKPT-CAPTURE-ONLINE"].find("failure")
    skipped = cases["CKPT-IN-BACKUP"].find("skipped")

    assert list(cases) == list(RuleID)
    assert suite.get("failures") == "1"
    assert failure is not None
    assert STORY in (failure.text or "")
    assert skipped is not None
    assert skipped.get("message", "").startswith("the run stopped at the first violation")


def test_junit_replaces_invalid_xml_characters() -> None:
    fault = FaultRecord("crashed", "reset", "\0\x1b[1m\ud800 died", "mend it")
    document = msgspec.structs.replace(report(sound()), faults=(fault,))
    error = ET.fromstring(junit(document)).find("testcase/error")  # noqa: S314 - as above

    assert error is not None
    assert error.get("message") == "crashed: reset: \\u0000\\u001b[1m\\ud800 died (1)"


def test_report_comparison_lists_changes_by_rule() -> None:

    def made(*verdict: str) -> ConformanceReport:
        rules = [{"rule": f"R{at}", "verdict": one} for at, one in enumerate(verdict)]
        whole = msgspec.to_builtins(report(sound())) | {"rules": rules}
        return msgspec.convert(whole, ConformanceReport)

    none = "not exercised"
    old = made("conforms", "violates", none, "conforms", "violates", "conforms")
    new = made("violates", "conforms", "conforms", none, none, "conforms")
    found = compare_reports(old, new)

    assert found == Difference(("R0",), ("R1",), ("R2",), ("R3", "R4"))
    assert difference_lines(found)[0] == "newly broken: R0"
    assert compare_reports(old, old) == Difference()
    assert difference_lines(Difference()) == ("no rule changed its result",)


def test_coverage_explains_untested_rules() -> None:
    """It names the missing call for an untested rule, and counts the tested rules."""
    system = DeafParty("OnlineClusterResource", "RegSetValueEx")
    result = run(system, system.initialize(), Plan((MSCS_PAGE,), Budget(6)))
    found = verdicts(report(result))
    backup = "the implementation does not support BackupClusterDatabase or RestoreClusterDatabase"

    assert found["CKPT-IN-BACKUP"] == RuleResult("CKPT-IN-BACKUP", "not exercised", 0, backup)
    assert found["CKPT-CAPTURE-ONLINE"].verdict == "conforms"
    assert found["CKPT-CAPTURE-ONLINE"].executions > 0
    assert found["CKPT-ROOT-DELETED"].reason == "the implementation does not support RegDeleteTree"
    assert found["CKPT-KB-CAPTURE-ONLINE"].executions == found["CKPT-CAPTURE-ONLINE"].executions
    assert set(report(result).calls) == {"OnlineClusterResource", "RegSetValueEx"}


@pytest.mark.parametrize(("version", "expected"), [("1", "Acme, version 1"), ("", "Acme")])
def test_headline_labels_the_version(version: str, expected: str) -> None:
    """A bare number after the verdict would read as a count."""
    named = Implementation("Acme", version)

    assert text(msgspec.structs.replace(report(broken()), implementation=named))[0] == (
        f"violates: {expected}"
    )


def test_a_slow_run_has_counts_and_says_where_the_rules_are_listed() -> None:
    """There is no rate, which would round to zero."""
    slow = msgspec.structs.replace(report(sound()), programs=2, executions=3, seconds=60.0)
    tested = sum(rule.verdict != "not exercised" for rule in slow.rules)

    assert "  2 programs, 3 executions in 60.0 s; budget 8 programs, seed 0" in text(
        slow, coverage=True
    )
    assert text(slow)[-1] == f"conforms: 2 programs in 60.0 s, {tested} of 33 rules tested"
    assert '"clusckpt rules" lists all 33 rules' in "\n".join(text(slow, coverage=True))


def test_only_a_run_without_a_violation_says_that_it_is_none() -> None:
    """The heading of the readings that were ruled out agrees with the verdict."""
    failed, passed = (
        msgspec.structs.replace(report(result), refutations=report(broken()).findings)
        for result in (broken(), sound())
    )
    note = "Note: the implementation differs from these other readings. This is not a violation."

    assert (note in text(failed), note in text(passed)) == (False, True)
    assert "Other results of the run ruled out these readings:" in text(failed)
