"""The work budget: its accounting, and how each search ends when it runs out."""

import os
import subprocess
import sys
from dataclasses import replace
from functools import partial

import pytest

from clusckpt import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, VerdictKind, load_trace
from clusckpt.explain.traces import incident_in_trace
from clusckpt.oracle import JudgementKind, judge, with_open_choices
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common.budget import (
    BASE_LINES,
    BASE_UNITS,
    UNITS_PER_LINE,
    OutOfWork,
    default_budget,
    is_out_of_work,
    share_of_budget,
    spend,
    work_budget,
)
from clusckpt.oracle.common.policy import Policy
from clusckpt.oracle.common.reasons import out_of_work
from clusckpt.oracle.decision.live import LiveCheck
from clusckpt.oracle.evidence import evidence
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.follower import Follower
from clusckpt.oracle.minimization.minimize import minimize_trace
from clusckpt.pytest_plugin import SmallCluster
from clusckpt_spec.formats.events import BackupClusterDatabase, MoveClusterGroup
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from tests.benchmarks.hard_traces import SHAPES, Shape, hard_trace
from tests.benchmarks.oracle import NEW, write_trace
from tests.benchmarks.width import save
from tests.support.samples import TEST_DATA

SHARED = TEST_DATA / "traces/slow-to-decide/slow-shared-5.jsonl"
SMALL = Shape(1, 1, 8, states=True)


def check(trace, follower=FactoredFollower):
    """Return the report of the full search."""
    return report_of(follower(trace.header, WINDOWS_OBSERVED_RULES).follow_all(trace.lines))


def within(units, work):
    """Return the result of a function under a budget, and the units that it spent."""
    with work_budget(units) as budget:
        return work(), budget.spent


def cut_short(work, steps=8):
    """Return the full result of a function, and its results with several smaller budgets."""
    result, spent = within(BASE_UNITS, work)
    return result, [within(spent * step // steps, work)[0] for step in range(steps)]


@pytest.fixture
def generated(tmp_path):
    """A function that returns the trace of a shape."""
    return lambda shape: load_trace(save(tmp_path / "trace.jsonl", hard_trace(shape)))


def test_work_is_free_outside_a_budget():
    """Neither a charge nor a share sets a limit."""
    with share_of_budget(0.5):
        spend(10**12)

        assert not is_out_of_work()


def test_an_exhausted_budget_stays_exhausted():
    """The whole budget can be spent, and every charge after the first excess raises."""
    with work_budget(10):
        spend(10)

        assert not is_out_of_work()
        for units in (1, 0):
            with pytest.raises(OutOfWork):
                spend(units)


def test_an_inner_budget_charges_the_outer_one():
    """A share ends before its budget does, and a larger inner budget ends with the outer one."""
    with work_budget(100) as outer:
        with share_of_budget(0.5), pytest.raises(OutOfWork):
            spend(60)

        assert (outer.left, is_out_of_work()) == (40, False)
        with work_budget(1000), pytest.raises(OutOfWork):
            spend(41)


def test_progress_is_reported_once_per_percent():
    """The callback receives the spent units and the size of the budget."""
    calls = []
    with work_budget(1000, lambda *call: calls.append(call)):
        for _ in range(25):
            spend(1)

    assert calls == [(1, 1000), (11, 1000), (21, 1000)]


def test_the_default_grows_only_for_long_traces():
    """The factor multiplies both parts."""
    assert default_budget(1) == default_budget(BASE_LINES) == BASE_UNITS
    assert default_budget(BASE_LINES + 1, 2) == 2 * (BASE_UNITS + UNITS_PER_LINE)


@pytest.mark.parametrize("follower", [FactoredFollower, Follower])
@pytest.mark.parametrize(
    "shape",
    [
        SMALL,
        replace(SMALL, bug=False),
        replace(SMALL, skew=2),
        replace(SMALL, missing=("lifecycle",)),
    ],
)
def test_a_small_budget_changes_a_verdict_only_to_undecided(generated, follower, shape):
    """The advice names the line and the option."""
    trace = generated(shape)
    full, reports = cut_short(partial(check, trace, follower))
    messages = {str(out_of_work(line.number)) for line in trace.lines}

    assert full.kind is not VerdictKind.UNDECIDED
    assert reports[0].kind is VerdictKind.UNDECIDED
    for report in reports:
        assert report.decisive.partition("; in one order, ")[0] in messages or report == full


@pytest.mark.long
def test_the_budget_is_named_when_a_second_pass_runs_out(generated):
    """Neither the upper bound nor the thorough pass hides that more work could decide."""
    trace = generated(Shape(4, 1, 12))
    _, reports = cut_short(partial(check, trace), 4)

    assert all(report.decisive.endswith("--budget") or report.violations for report in reports)


@pytest.mark.long(keep=["eight resources on one root", "nested roots", "clock skew"])
@pytest.mark.parametrize("name", SHAPES)
def test_a_hard_legal_trace_ends_without_a_violation(generated, name):
    """No single charge goes far past the budget."""
    report, spent = within(200_000, partial(check, generated(replace(SHAPES[name], bug=False))))

    assert not report.violations
    assert spent < 250_000


@pytest.mark.long(keep=["path0-violates-16-0.2"])
@pytest.mark.parametrize(
    ("path", "kind", "explained", "share"),
    [
        (SHARED, VerdictKind.VIOLATES, 16, 0.2),
        (TEST_DATA / "traces/large-or-incomplete/nested-3.jsonl", VerdictKind.VIOLATES, 63, 0.25),
    ],
)
def test_slow_traces_are_decided_within_the_default(path, kind, explained, share):
    """They have shared roots or unobserved states."""
    report, _ = within(default_budget(1, share), partial(check, load_trace(path)))

    assert (report.kind, report.explained) == (kind, explained)


def test_a_long_trace_needs_a_fraction_of_its_allowance(tmp_path):
    """A cheap trace of any length is therefore still decided."""
    write_trace(tmp_path / "long.jsonl", 2000, NEW, 8, later=True)
    work = partial(check, load_trace(tmp_path / "long.jsonl"))

    assert within(2000 * UNITS_PER_LINE // 10, work)[0].kind is VerdictKind.CONFORMS


@pytest.mark.long
def test_the_count_depends_neither_on_caches_nor_on_the_hash_seed():
    """Warm runs in this process spend as much as a new process with another seed."""
    work = partial(check, load_trace(SHARED))
    work()
    counts = {within(BASE_UNITS, work)[1] for _ in range(2)}
    code = (
        "from tests.oracle.decision.test_budget import *\n"
        "print(within(BASE_UNITS, partial(check, load_trace(SHARED)))[1])"
    )
    printed = subprocess.check_output(  # noqa: S603 - our own code
        [sys.executable, "-c", code],
        cwd=TEST_DATA.parents[1],
        env=os.environ | {"PYTHONHASHSEED": "7"},
    )

    assert counts == {int(printed)}


def test_minimization_returns_the_best_slice_so_far(generated):
    """The slice still violates, and is not called the shortest."""
    trace = generated(SMALL)
    violation = check(trace).violation
    full, slices = cut_short(
        partial(minimize_trace, trace.header, trace.lines, WINDOWS_OBSERVED_RULES, violation)
    )

    assert full.is_shortest
    assert not slices[0].is_shortest
    assert {check(found.trace).violation.got for found in slices} == {violation.got}


def test_the_search_for_open_choices_is_marked_incomplete():
    """Only a restore at the move (A30) explains the trace, and trying that takes work."""
    seen = Observation(registry={"N2": {"Software\\Acme": {"Port": 1}}})
    trace = Trace(SmallCluster().header, (TraceLine(2, MoveClusterGroup("G", "N2"), 0, seen),))
    readings = [WINDOWS_OBSERVED]
    judgement = judge(trace.header, trace.lines, readings)
    work = partial(with_open_choices, judgement, trace.header, trace.lines, readings)
    full, results = cut_short(work, 3)

    assert full.all_tried
    assert full.open_choices
    assert (results[0].kind, results[0].all_tried) == (JudgementKind.UNDECIDED, False)
    assert JudgementKind.VIOLATES not in {result.kind for result in results}


def test_an_undecided_trial_refutes_no_choice(generated):
    """A smaller budget gives less evidence, never other evidence."""
    trace = generated(replace(SMALL, bug=False))
    backup = TraceLine(99, BackupClusterDatabase("D:/B"), "ERROR_SUCCESS")
    trace = Trace(trace.header, (*trace.lines, backup))

    def refuted():
        found = evidence(trace, MSCS_PAGE)
        return {(item.ambiguity, name) for item in found for name in item.refuted}

    full, results = cut_short(refuted, 4)

    assert full
    assert all(result <= full for result in results)


def test_the_diagnosis_of_a_loss_ends_without_an_error(generated):
    """Its watcher stops when the budget runs out."""
    trace = generated(replace(SMALL, states=False))
    full, results = cut_short(partial(incident_in_trace, trace.header, trace.lines))

    assert full is not None
    assert results[0] is None


def test_a_live_check_has_a_whole_budget_for_each_reading(generated):
    trace = generated(SMALL)
    rulebooks = WINDOWS_OBSERVED_RULES, MSCS_PAGE_RULES

    def has_work_left(units):
        live = LiveCheck(trace.header, Policy(rulebooks, budget=units / BASE_UNITS))
        for line in trace.lines:
            live.follow(line)
        return not any(follower.is_undecided for follower in live.followers.values())

    _, needed = within(BASE_UNITS, partial(has_work_left, 0))

    assert has_work_left(0.6 * needed)
    assert not has_work_left(0.3 * needed)
