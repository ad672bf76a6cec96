"""The library, the command and the plugin give one verdict, and name what it assumes."""

import json
from pathlib import Path

import msgspec
import pytest

import clusckpt
from clusckpt.checking import CheckOptions, check_trace
from clusckpt.checking.api import check
from clusckpt.checking.diagnosis import with_diagnoses
from clusckpt.checking.html import draw_trace
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import TraceFile, load_trace, parse_trace
from clusckpt.oracle.evidence import _verdict
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.preparation import prepare
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pytest_plugin.oracle import CheckpointOracle
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.check import CheckReport, TraceReport
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import run, unwrapped
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/large-or-incomplete"
FAILURE = str(DATA / "unlogged-failure.jsonl")
ROWS = {
    "unobserved-online": "pending",
    "unlogged-failure": "resource failure",
}
KEY = "Software\\Acme"
ONLINE = {"call": "OnlineClusterResource", "resource": "Payroll"}
STARTED = ONLINE | {"returned": 0}
OFFLINE = {"call": "OfflineClusterResource", "resource": "Payroll"}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "Port", "value": 2}
DELAY = {"call": "CaptureDelayPasses"}
OPEN = {"call": "RegOpenKeyEx", "node": "N2", "key": KEY}
STALE = WRITE | {"node": "N2"}
PENDING = {"observed": {"states": {"Payroll": "OnlinePending"}}}


def _moved(port, **more):
    seen = {"states": {"Payroll": "Online"}, "registry": {"N2": {KEY: {"Port": port}}}, **more}
    return {"call": "MoveClusterGroup", "group": "G1", "node": "N2", "observed": seen}


def _trace(*lines, **fields) -> Trace:
    header = json.loads(Path(FAILURE).read_text("utf-8").splitlines()[0]) | fields
    return parse_trace("\n".join(map(json.dumps, (header, *lines))), "trace")


def _report(trace, check=clusckpt.check, **options) -> TraceReport:
    return check(trace, other_readings=False, **options).traces[0]


def _record(oracle: CheckpointOracle, trace: Trace) -> None:
    oracle.begin(trace.header)
    for line in trace.lines:
        oracle.saw(line.event, returned=line.returned, observed=line.observed)


@pytest.mark.parametrize(("name", "kind"), ROWS.items())
def test_the_first_lines_name_the_assumption(name, kind):
    """The advice that follows does not claim a violation."""
    path = DATA / f"{name}.jsonl"
    done = run("check", str(path))
    first, *rest = done.stdout.splitlines()

    assert (done.returncode, done.stderr) == (3, "")
    assert first == f"undecided {path}: {_report(path).reason}"
    cause, remedy, second, *_ = (line for line in rest if not line.startswith("   "))
    assert cause.startswith("  cause    ")
    assert remedy.startswith("  remedy   to decide, record ")
    assert second.startswith("  allowed if ")
    assert "The trace violates" not in unwrapped(done.stdout)
    assert {assumption.kind for assumption in _report(path).assumptions} == {kind}


@pytest.mark.parametrize("name", ["skew-two-lines", "missing-writes"])
def test_no_loss_is_reported_if_the_accepted_run_has_none(name):
    """Neither `check` nor `explain` reads the lines in a way that the oracle rejected."""
    path = DATA / f"{name}.jsonl"

    assert _report(path).lost_setting == ()
    assert "does not have that value" not in run("explain", "--file", str(path)).stdout


@pytest.mark.parametrize(
    "path",
    [DATA / "skew-two-lines.jsonl", TEST_DATA / "traces/needs-assumption/skew-order-unnamed.jsonl"],
)
def test_an_order_within_the_skew_needs_no_assumption(path):
    report = _report(path, strict=True, allow_untested=True)

    assert (report.verdict, report.assumptions) == ("conforms", ())
    assert report.order


def test_recovery_steps_separate_assumed_facts():
    """The trace shows neither the state at the write nor the event log."""
    text = "\n".join(_report(DATA / "unobserved-online.jsonl").recovery)
    understood, assumed = text.partition("What happened\n")[0], text.partition("What I assumed")[2]

    for fact in ("event 1024", "when the setting was changed"):
        assert fact not in understood
        assert fact in assumed
    assert "?" not in understood


FAILED_RESTORE = {"logged": [{"id": 1024, "resource": "Payroll"}]}


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ((ONLINE, WRITE, DELAY, _moved(2)), []),
        ((STARTED, WRITE, DELAY, _moved(2)), []),
        ((ONLINE, WRITE | PENDING, DELAY, _moved(1)), []),
        ((ONLINE | {"returned": "ERROR_IO_PENDING"}, WRITE, DELAY, _moved(1)), [("pending", 2)]),
        ((ONLINE, OFFLINE | {"returned": 0}, ONLINE, WRITE, DELAY, _moved(1)), [("pending", 4)]),
        ((STARTED, OPEN, _moved(1)), []),
        ((STARTED, STALE, OPEN, _moved(2)), [("failed restore", 5)]),
        ((STARTED, STALE, OPEN, _moved(2, **FAILED_RESTORE)), []),
    ],
)
def test_only_needed_and_unobserved_assumptions_are_listed(lines, expected):
    """The plugin lists the same ones."""
    trace, oracle = _trace(*lines), CheckpointOracle([WINDOWS_OBSERVED])
    report = _report(trace, check=check_by_the_rules)
    _record(oracle, trace)

    assert report.verdict == "conforms"
    assert [(found.kind, found.line) for found in report.assumptions] == expected
    assert oracle.assumptions == report.assumptions


def test_suggested_observation_decides_the_verdict():
    """With the state at line 2, the trace that needed a pending resource violates."""
    online = ONLINE | {"observed": {"states": {"Payroll": "Online"}}}

    assert _report(_trace(online, WRITE, DELAY, _moved(1))).verdict == "violates"


@pytest.mark.parametrize(
    ("flags", "options", "status"),
    [
        ((), {}, 3),
        (("--reading", "windows-observed"), {"reading": "windows-observed"}, 3),
        (("--evidence",), {"evidence": True}, 3),
        (("--no-assume-failures",), {"assume_failures": False}, 1),
        (("--reading", "mscs-page"), {"reading": "mscs-page"}, 1),
        (("--reading", "all", "--assume-failures"), {"reading": "all", "assume_failures": True}, 3),
    ],
)
def test_library_returns_the_same_report_as_the_command(flags, options, status):
    """The report names the option whenever it decides whether the rules allow the trace."""
    done = run("check", FAILURE, "--format", "json", *flags)
    report = clusckpt.check(FAILURE, **options)
    (trace,) = report.traces

    assert (done.returncode, report.status) == (status, status)
    assert msgspec.json.decode(done.stdout, type=CheckReport) == report
    assert "assume-failures" in (trace.advice[-1] if status == 1 else trace.assumptions[0].text)


def test_the_plugin_assumes_failures_only_on_request():
    """It then lists the assumption that `check` lists."""
    trace = load_trace(FAILURE)
    lenient = CheckpointOracle([WINDOWS_OBSERVED], assume_failures=True)
    _record(lenient, trace)

    assert _report(trace).explained == 1
    assert lenient.assumptions == _report(trace).assumptions
    with pytest.raises(RuleBroken):
        _record(CheckpointOracle([WINDOWS_OBSERVED]), trace)


def test_only_a_diagnosis_costs_a_third_replay(monkeypatch):
    """Each line is followed once for the verdict, and once for the tested rules."""
    followed, follow = [], ProductFollower.follow

    def counted(follower, line):
        followed.append(line.number)
        follow(follower, line)

    monkeypatch.setattr(ProductFollower, "follow", counted)
    trace = _trace(STARTED, OFFLINE | {"returned": 0}, WRITE, STARTED, _moved(1))
    file = TraceFile("trace", trace.header, trace.lines)
    checked = check_trace(file, CheckOptions(other_readings=False))

    assert checked.basis is not None
    assert followed == [2, 3, 4, 5, 6] * 2
    assert with_diagnoses([checked])[0].recovery
    assert followed == [2, 3, 4, 5, 6] * 3


def test_an_unreadable_file_is_listed():
    """The other traces are still checked."""
    report = check([FAILURE, "absent.jsonl"], other_readings=False)

    assert (report.status, len(report.traces)) == (2, 1)
    assert [entry.trace for entry in report.unreadable] == ["absent.jsonl"]


@pytest.mark.parametrize(
    ("trace", "options"),
    [([], {}), (7, {}), (FAILURE, {"reading": "none"}), (FAILURE, {"assume_failures": "no"})],
)
def test_invalid_arguments_are_rejected(trace, options):
    """An empty list of traces does not pass."""
    with pytest.raises(UnusableInput):
        check(trace, **options)


def test_the_conform_field_applies_to_every_part_of_the_report():
    """No resource is pending in such a trace, so the slice and the diagram show the violation."""
    trace = _trace(ONLINE, WRITE, DELAY, _moved(1), conform={"settled": True})
    file = TraceFile("trace", trace.header, trace.lines)
    prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
    checked = check_trace(file, CheckOptions(WINDOWS_OBSERVED))

    assert checked.slice is not None
    assert checked.slice.lines[-1] == 5
    assert [step.line for step in draw_trace(checked).diagram.steps if step.violation] == [5]
    assert _verdict(prepared, WINDOWS_OBSERVED_RULES) == "violates"
