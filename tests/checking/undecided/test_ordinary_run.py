"""A trace passes only if the ordinary run explains it. The results are model-labelled."""

from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from clusckpt import check, load_trace, oracle
from clusckpt.checking import html, trace_check
from clusckpt.checking.options import CheckOptions
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.secondary_output import RAISE_VARIABLE
from clusckpt.oracle.decision import causes
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Trace, TraceLine
from tests.support.checking.ordinary_traces import DELAY, KEY, OFFLINE, online, only, trace_file
from tests.support.commands import run
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.simulator import simulate
from tests.support.oracle.trace_files import trace_file as read_trace
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/needs-assumption"

CONDITIONAL = {
    "crash-lost-write": ("pending", "R0 had not started again after line 3", 7),
    "failed-readd": ("unusual run", "the cluster was slow, or did something", 7),
    "never_saves-iopending": ("pending", "SQL was still pending after line 2", 5),
    "lost-write-8": ("pending", "R0 was still pending after line 2", 12),
    "lost-write-12": ("pending", "R0 was still pending after line 2", 16),
    "no-delay-crash": ("late capture", "a change was not captured in 24 hours", 4),
}


@pytest.mark.long(keep=["no-delay-crash"])
@pytest.mark.parametrize("name", CONDITIONAL)
def test_a_trace_outside_the_ordinary_run_is_undecided(name):
    """The assumption names the cause, and the line that strict mode rejects."""
    kind, cause, line = CONDITIONAL[name]
    report, strict = only(DATA / f"{name}.jsonl"), only(DATA / f"{name}.jsonl", strict=True)

    (assumption,) = report.assumptions
    assert (report.verdict, assumption.kind) == ("undecided", kind)
    assert assumption.text.startswith(cause)
    assert (strict.verdict, strict.violations[0].line) == ("violates", line)
    checked = trace_check.check_trace(read_trace(DATA / f"{name}.jsonl"), CheckOptions(strict=True))
    found = checked.judgement.deciding_report.violation.as_found  # before it is renamed
    assert f"otherwise line {line} violates {found.rule} " in assumption.text
    assert strict.slice.lines[-1].line == line


@pytest.mark.long(keep=["text"])
@pytest.mark.parametrize("form", ["text", "junit", "html"])
def test_every_format_says_what_would_allow_a_trace(form):
    """Strict mode then fails in each."""
    path = DATA / "crash-lost-write.jsonl"
    result, strict = (run("check", path, "--format", form, *more) for more in ([], ["--strict"]))

    assert (result.returncode, strict.returncode) == (3, 1)
    assert "R0 had not started again after line 3" in result.stdout
    assert "clusckpt check --strict" in strict.stdout


def test_assumption_does_not_depend_on_the_length_or_on_finding_a_cause():
    """No cause is searched for in a long trace, which still needs an assumption."""
    trace = load_trace(DATA / "crash-lost-write.jsonl")
    filler = [TraceLine(0, RegSetValueEx("N1", "Software\\Other", "n", 1))] * causes.MAX_LINES
    lines = [replace(line, number=n) for n, line in enumerate([*filler, *trace.lines], 2)]

    (assumption,) = only(Trace(trace.header, tuple(lines))).assumptions

    assert assumption.kind == "unusual run"
    assert f"otherwise line {lines[-1].number} violates" in assumption.text


def test_strict_slice_reproduces_the_violation_and_is_no_test_vector(tmp_path):
    """A vector would demand of every implementation what only the ordinary run does."""
    result = run("check", DATA / "never_saves-iopending.jsonl", "--strict", "--slice", tmp_path)

    (written,) = tmp_path.iterdir()
    assert result.returncode == 1
    assert (check(written).status, check(written, strict=True).status) == (3, 1)


def write(value, node="N1", **more):
    """Return a write of `v`."""
    return {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "v", "value": value, **more}


def seen(value, **more):
    """Return the observation that R is online on N2 with a value."""
    return {"states": {"R": "Online"}, "registry": {"N2": {KEY: {"v": value}}}, **more}


def move(observed):
    """Return a move to N2."""
    return {"call": "MoveClusterGroup", "group": "G", "node": "N2", "observed": observed}


def crash(value, **more):
    """Return a crash of N1, after which N2 has a value."""
    return {"call": "NodeCrash", "node": "N1", "observed": seen(value), **more}


PENDING = {"states": {"R": "OnlinePending"}}
BLOCK = [write(7, "N2"), {"call": "RegOpenKeyEx", "node": "N2", "key": KEY}]
FAILURE = {"id": 1024, "resource": "R"}
QUERY = {
    "call": "ClusterResourceControl",
    "resource": "R",
    "code": "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS",
}


@pytest.mark.long(keep=["lines5-kinds5", "lines0-kinds0", "lines11-kinds11", "lines8-kinds8"])
@pytest.mark.parametrize(
    ("lines", "kinds"),
    [
        ([online(997), write(2), DELAY, move(seen(2))], []),
        ([online(997), write(2, observed=PENDING), DELAY, move(seen(1))], []),
        # A later line shows that the resource was pending at the write too.
        ([online(997), write(2), DELAY | {"observed": PENDING}, move(seen(1))], []),
        # A pending state excuses neither a later write, nor an earlier start.
        (
            [online(997, observed=PENDING), DELAY, DELAY, write(2), DELAY, move(seen(1))],
            ["pending"],
        ),
        (
            [online(997), write(2), DELAY, OFFLINE, online(997, observed=PENDING), move(seen(1))],
            ["pending"],
        ),
        ([*BLOCK, online(), move(seen(7, logged=[FAILURE]))], []),
        ([*BLOCK, online(), move(seen(7))], ["failed restore"]),
        ([online(), write(2), crash(1)], []),
        ([online(at=0), write(2, at=100), crash(1, at=159)], []),
        ([online(at=0), write(2, at=100), crash(1, at=161)], ["late capture"]),
        ([online(at=0), write(2, at=100), QUERY | {"at": 150}, crash(1, at=161)], ["late capture"]),
        ([online(at=0), write(2, at=100), write(3, at=200), crash(2, at=201)], []),
        ([online(at=0), write(2, at=100), write(3, at=200), crash(1, at=201)], ["late capture"]),
    ],
)
def test_strict_mode_rejects_exactly_the_conditional_passes(tmp_path, lines, kinds):
    """The rules allow each trace."""
    path = trace_file(tmp_path, *lines)
    report, strict = (
        only(path, check=check_by_the_rules),
        only(path, strict=True, check=check_by_the_rules),
    )

    assert (report.verdict, report.explained) == ("conforms", len(lines))
    assert [assumption.kind for assumption in report.assumptions] == kinds
    assert strict.verdict == ("violates" if kinds else "conforms")
    assert not strict.assumptions


@pytest.mark.parametrize(("seconds", "expected"), [(5, "violates"), (600, "conforms")])
def test_stated_capture_delay_decides(tmp_path, seconds, expected):
    """A bound in the header is a fact, so no assumption is left."""
    lines = online(at=0), write(2, at=100), crash(1, at=200)
    trace = load_trace(trace_file(tmp_path, *lines, capture_delay=seconds))

    report = only(trace, reading="windows-observed", check=check_by_the_rules)
    replayed = oracle.replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)

    assert (report.verdict, report.assumptions, replayed.kind) == (expected, (), expected)
    assert report.explained == replayed.explained == 2 + (expected == "conforms")


def test_stated_capture_delay_proves_nothing_if_writes_are_missing(tmp_path):
    """An unlogged write could have set the old value again."""
    lines = online(at=0), write(2, at=100), crash(1, at=200)
    report = only(trace_file(tmp_path, *lines, capture_delay=5, missing=["registry"]))

    assert report.verdict == "undecided"
    assert report.assumptions
    assert 'remove "missing"' in report.decisive


def test_trace_past_the_budget_is_undecided_with_the_ordinary_finding():
    """The budget is of work, so the result is the same on every run."""
    path = DATA / "lost-write-12.jsonl"

    report = only(path, budget=0.02)

    assert report.verdict == "undecided"
    assert "--budget; in the ordinary run, line 16 violates" in report.decisive
    assert only(path, budget=0.02) == report
    assert only(path, budget=1e-6, strict=True).verdict == "undecided"


@pytest.mark.parametrize("factor", [0, -1, float("nan"), float("inf"), "2", True])
def test_invalid_budget_is_rejected(factor):
    """The message says what is allowed."""
    with pytest.raises(UnusableInput, match="a number above 0"):
        check(DATA / "lost-write-8.jsonl", budget=factor)


def test_violation_fits_on_one_screen(tmp_path):
    """The diagnosis is behind an option, and stays in the report object."""
    path = trace_file(tmp_path, online(), write(2), DELAY, move(seen(1)))
    short, full = (run("check", path, *more).stdout for more in ([], ["--diagnose"]))
    report = check(path).traces[0]

    assert len(short.splitlines()) <= 24
    assert "--diagnose" in short
    assert "What to do now" not in short
    assert "What to do now" in full
    assert report.recovery
    assert [violation.line for violation in report.violations] == [5]


def test_a_loss_that_needs_an_unlogged_crash_is_undecided():
    """Strict mode takes the log as complete."""
    path = DATA / "missing-ownership-stale.jsonl"
    strict = only(path, strict=True)

    assert only(path).decisive.startswith("line 10 needs an event that the log omits")
    assert (strict.verdict, strict.violations[0].line) == ("violates", 10)


def test_error_in_the_assumptions_gives_no_pass(monkeypatch):
    """They are part of the verdict."""
    monkeypatch.delenv(RAISE_VARIABLE)
    monkeypatch.setattr(causes, "assumptions", Mock(side_effect=KeyError("planted")))

    result = run("check", DATA / "crash-lost-write.jsonl")

    assert result.returncode not in {0, 1}
    assert "conforms" not in result.stdout


def test_error_in_another_part_is_reported_and_raises_in_these_tests(tmp_path, monkeypatch):
    """The first line is then not that of a plain pass."""
    path = trace_file(tmp_path, online(), write(2), move(seen(2)))
    monkeypatch.setattr(trace_check, "basis_of", Mock(side_effect=KeyError("planted")))
    with pytest.raises(KeyError):
        check(path)
    monkeypatch.delenv(RAISE_VARIABLE)

    (error,) = check(path).traces[0].errors

    assert "could not list the tested rules" in error
    assert "but an internal error" in run("check", path).stdout.splitlines()[0]


def test_second_failure_of_a_resource_is_an_assumption(tmp_path):
    """Its first failure is logged, so that one needs none."""
    failed = {"states": {"R": "Failed"}}
    lines = [
        online(),
        {"call": "FailClusterResource", "resource": "R"},
        {"call": "NodeCrash", "node": "N2", "observed": failed},
        online(),
        {"call": "NodeJoin", "node": "N2", "observed": failed},
    ]
    path = trace_file(tmp_path, *lines)

    (assumption,) = only(path).assumptions

    assert "otherwise line 6 violates" in assumption.text
    assert only(path, strict=True).verdict == "violates"


@pytest.mark.long
def test_advice_does_not_cost_the_ordinary_run_its_precision(tmp_path):
    """The search for a lost setting looks at a write while a resource is failed."""
    path = tmp_path / "trace.jsonl"
    path.write_text(simulate(3044).text(), encoding="utf-8")

    assert only(path, strict=True).verdict == "conforms"


def test_a_diagram_past_its_budget_becomes_a_table(monkeypatch):
    """The verdict stays."""
    monkeypatch.setattr(html, "DIAGRAM_SHARE", 0.0005)
    options = CheckOptions(other_readings=False)
    checked = trace_check.check_trace(read_trace(DATA / "lost-write-8.jsonl"), options)

    drawing = html.draw_trace(checked)

    assert drawing.diagram is None
    assert 12 in {row.line.number for row in drawing.rows if row.line}
