"""`check` gives the verdict of `conform` on a saved trace, and reports are coherent."""

import json
import re
import shlex
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import get_args
from xml.etree.ElementTree import fromstring

import msgspec
import pytest

from clusckpt.files.traces.trace_file import dump_trace, load_trace
from clusckpt.oracle.decision.open_choices import OPEN_CHOICES
from clusckpt.oracle.evidence import with_choice
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.reports.artifacts import write_artifacts
from clusckpt.testkit.conformance.reports.junit import junit
from clusckpt.testkit.conformance.reports.report import dump_report, report
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.conformance.suites.result import Finding, result_of, session_for
from clusckpt.testkit.conformance.suites.saved_traces import saved_trace, session_header
from clusckpt.testkit.gallery import GALLERY_CASES
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import Observation, OwnChoice, Trace, TraceLine
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.commands import run
from tests.support.samples import TEST_DATA

RECREATED_ROOT = TEST_DATA / "traces/recreated-root/saved-by-conform.jsonl"
ADD = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


@pytest.fixture
def only(monkeypatch):
    """Restrict the quick suite to some cases."""
    return lambda *names: monkeypatch.setattr(
        quick, "CASES", [case for case in CASES if case.name in names]
    )


def rerun(command):
    """Run a printed command, and return its exit status and the words of its verdict."""
    done = run(*shlex.split(command)[1:])
    return done.returncode, *re.search(
        r"^(violates|conforms) (?!the rules)(\S+)", done.stdout, re.MULTILINE
    ).groups()


def session(**capabilities):
    """Start a session with the default readings."""
    system = ModelSystem(WINDOWS_OBSERVED)
    return session_for(system, msgspec.structs.replace(system.initialize(), **capabilities), Plan())


def saved(trace, judged_by, path):
    """Save a trace as a session does."""
    header = session_header(trace.header, judged_by)
    path.write_text(dump_trace(Trace(header, trace.lines)), encoding="utf-8")
    return path


def test_a_recreated_root_may_be_captured_only_in_a_saved_trace(tmp_path):
    """Windows does not capture a recreated root, but another implementation may."""
    trace, judged_by = load_trace(RECREATED_ROOT), session()
    consistent = judged_by.recheck(trace, {}).judgement.consistent
    done = run("check", saved(trace, judged_by, tmp_path / "saved.jsonl"))

    assert "windows-observed" in consistent
    assert done.returncode == 0
    assert "saved by clusckpt conform" in done.stdout
    assert run("check", RECREATED_ROOT).returncode == 1


@pytest.mark.parametrize("observes", [("registry",), ("registry", "states")])
def test_a_call_has_finished_whatever_is_observed(observes, tmp_path):
    """Otherwise a restore that never happened could still be pending."""
    trace, judged_by = load_trace(RECREATED_ROOT), session(observes=observes)
    stale = Observation(registry={"N2": {"Software\\App": None}})
    lines = (trace.lines[0], TraceLine(3, trace.lines[-1].event, observed=stale))
    trace = Trace(trace.header, lines)

    assert judged_by.recheck(trace, {}).violation is not None
    assert run("check", saved(trace, judged_by, tmp_path / "saved.jsonl")).returncode == 1


def test_a_choice_adopted_later_does_not_apply_to_an_earlier_finding():
    """The trace records the choices that were in force when it was checked."""
    judged_by, header = session(), load_trace(RECREATED_ROOT).header
    add = ClusterResourceControl("R", ADD, "Software\\Missing")
    execution = judged_by.recheck(
        Trace(header, (TraceLine(2, add, 0, Observation(checkpoints={"R": ()})),)), {}
    )
    violation = execution.judgement.reports["windows-observed"].violation
    finding = Finding(violation.rule, ("windows-observed",), execution, steady=True)
    result = result_of(judged_by, Plan(), 1, 0, (finding,), {})
    later = replace(result, own_choices={"windows-observed": {AmbiguityID.A6: "succeeds-empty"}})

    assert saved_trace(finding, later).header.conform.own_choices == {}


def test_a_trace_can_record_only_the_open_choices(tmp_path):
    """A header cannot excuse a choice that the documents rule out."""
    path = saved(load_trace(RECREATED_ROOT), session(), tmp_path / "saved.jsonl")
    edited = '"conform":{"own_choices":{"mscs-page":["A1 eventual"]}}'
    path.write_text(path.read_text().replace('"conform":{"settled":true}', edited))
    done = run("check", path)

    assert set(get_args(OwnChoice)) <= {f"{name} {choice}" for name, choice, _ in OPEN_CHOICES}
    assert done.returncode == 2
    assert "A1 eventual" in done.stderr


@pytest.mark.long
@pytest.mark.parametrize("observes", [None, ("registry", "stored")])
def test_the_printed_command_reproduces_each_violation(observes, only, tmp_path):
    """This holds for findings and refuted readings, in a folder whose name needs quoting."""
    only("captured-while-online")
    with closing(GALLERY_CASES["skip capture"].system()) as system:
        capabilities = system.initialize()
        capabilities = msgspec.structs.replace(
            capabilities, observes=observes or capabilities.observes
        )
        result = run_quick(system, capabilities, Plan(), QuickOptions())
    document = report(result, write_artifacts(result, tmp_path / "it's found"))
    records = (*document.findings, *document.refutations)

    assert records
    for record in records:
        assert rerun(record.check) == (1, "violates", record.rule)
        assert any(line.endswith(record.check) for line in text(document))


@pytest.mark.long
def test_the_printed_command_names_a_reading_file(only, tmp_path, monkeypatch):
    """The quick suite saves its findings in its default folder."""
    only("captured-while-online")
    monkeypatch.chdir(tmp_path)
    Path("ours.toml").write_text(
        'format = "clusckpt-reading/1"\nname = "ours"\nsummary = "Ours."\nbase = "mscs-page"\n'
    )
    options = ("--suite", "quick", "--reading", "ours.toml", "--format", "json")
    done = run("conform", "--model", "windows-observed", *options)
    (finding,) = json.loads(done.stdout)["findings"]

    assert rerun(finding["check"]) == (1, "violates", finding["rule"])


@pytest.mark.long(keep=["base2-A6-fails-False", "base1-A6-succeeds-empty-True"])
@pytest.mark.parametrize(
    ("base", "ambiguity", "choice", "tolerated"),
    [
        (WINDOWS_OBSERVED, AmbiguityID.A45, "followed", True),
        (WINDOWS_OBSERVED, AmbiguityID.A6, "succeeds-empty", True),
        (WINDOWS_OBSERVED, AmbiguityID.A6, "fails", False),
        (MSCS_PAGE, AmbiguityID.A2, MSCS_PAGE[AmbiguityID.A2], False),
    ],
)
def test_no_format_contradicts_a_consistent_reading(
    base, ambiguity, choice, tolerated, only, tmp_path
):
    """A difference that no document forbids is tolerated, and the saved traces pass `check`."""
    only("nested-roots", *(case.name for case in CASES if ambiguity in case.ambiguities))
    system = ModelSystem(with_choice(base, ambiguity, choice))
    options = QuickOptions(frozenset({"crashes"}), tmp_path)
    document = report(run_quick(system, system.initialize(), Plan(), options))
    written, lines = json.loads(dump_report(document)), text(document, coverage=True)
    contradicted = {
        *(entry["reading"] for entry in written["readings"] if entry["verdict"] == "violates"),
        *(name for record in written.get("refutations", ()) for name in record["readings"]),
        *(
            "windows-observed"
            for entry in written["decided"]
            if entry["specified"] in entry["refuted"] and not entry.get("tolerated")
        ),
    }

    assert document.verdict == "conforms"
    assert contradicted.isdisjoint(written["consistent"])
    assert any(entry.tolerated for entry in document.decided) is tolerated
    for name in document.consistent:
        assert not any(
            f"contradicts {name}" in line or f"  {name}, after" in line for line in lines
        )
    assert "contradicts" not in junit(document)
    assert fromstring(junit(document)).get("failures") == "0"  # noqa: S314 - our own document
    assert rerun(document.check)[:2] == (0, "conforms")


def test_resumed_quick_suite_is_marked_in_every_format(only, tmp_path):
    """The first, interrupted report does not."""
    only("nested-roots", "add-a-missing-key")
    system, options = ModelSystem(WINDOWS_OBSERVED), QuickOptions(folder=tmp_path)

    def interrupt(message):
        if "add-a-missing-key" in message:
            raise KeyboardInterrupt

    first = report(run_quick(system, system.initialize(), Plan(), options, interrupt))
    second = report(run_quick(system, system.initialize(), Plan(), options))

    assert "resumed" not in "".join((*text(first), junit(first), dump_report(first)))
    assert "  resumed: an earlier, unfinished run gave 1 of 2 results" in str(second)
    assert text(second)[-1].startswith("conforms (resumed): 2 cases")
    assert json.loads(dump_report(second))["resumed"] is True
    assert '<property name="resumed" value="true" />' in junit(second)
    assert junit(second).count('<property name="earlier"') == 1


def test_passing_run_warns_about_coverage_gaps(only):
    """The warning does not need --coverage, but the lists do."""
    only("add-a-missing-key")
    system = ModelSystem(WINDOWS_OBSERVED)
    result = run_quick(system, system.initialize(), Plan(), QuickOptions())
    document = report(result)
    result.tested.update([RuleID.CAPTURE_ONLINE, RuleID.RESTORE_BEFORE_ONLINE])

    assert [line.partition(" (")[0] for line in text(document)[-4:-2]] == [
        "warning: capture was never tested",
        "warning: restore was never tested",
    ]
    assert "warning: restore was never tested" in junit(document)
    assert not any(line.startswith("warning") for line in text(report(result)))
    assert not any(line.startswith("exercised") for line in text(document))
    assert any(line.startswith("exercised") for line in text(document, coverage=True))


def test_a_violation_comes_first_and_a_summary_last(only):
    """Nothing is printed between the verdict and the counterexample."""
    only("captured-while-online")
    done = ModelSystem(WINDOWS_OBSERVED)
    lines = text(report(run_quick(done, done.initialize(), Plan((MSCS_PAGE,)), QuickOptions())))

    assert lines[0].startswith("violates: ")
    assert lines[2].startswith("At step ")
    assert "\nviolates CKPT-CAPTURE-ONLINE: no reading allows" in "\n".join(lines[2:6])
    assert lines[-1].startswith("violates CKPT-CAPTURE-ONLINE: 1 case in ")
