"""`check` rejects a lost edit of a checkpointed key, and a late restart after a restore."""

import pytest

from clusckpt.checking.options import CheckOptions, decision_for
from clusckpt.oracle.decision.whole_trace import BudgetedLines
from tests.support.commands import run, unwrapped
from tests.support.oracle.histories.agreement import verdict
from tests.support.oracle.histories.database_logs import CASES
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.samples import TEST_DATA, matching

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/edits-and-restores"


@pytest.mark.parametrize("path", matching(DATA, "*.jsonl"), ids=lambda path: path.stem)
def test_stored_log(path):
    text = path.read_text(encoding="utf-8")
    is_right = path.stem.endswith(".ok")

    assert verdict(text, strict=True) == ("conforms" if is_right else "violates")
    assert verdict(text) in ({"conforms"} if is_right else {"violates", "conforms?"})


@pytest.mark.long(
    keep=[
        "edit: no lines, wrong",
        "edit: no lines, right",
        "restart: stays offline, right",
        "restart: move, right",
        "restart: move, wrong",
        "edit: move, wrong",
        "edit: polls, wrong",
    ]
)
@pytest.mark.parametrize("name", CASES)
def test_tiny_log(name):
    lines, header, is_right = CASES[name]
    trace = tiny_log(*lines, **header)
    options = CheckOptions(other_readings=False, strict=True)

    done = decision_for(trace.header, BudgetedLines(trace.lines), options)

    assert done.judgement.kind.value == ("conforms" if is_right else "violates")


def test_the_report_on_a_late_restart_names_the_convention_and_the_restore():
    report = unwrapped(run("check", "--strict", DATA / "restore-does-nothing.bad.jsonl").stdout)

    assert 'give the seconds as "pending_timeout"' in report
    assert "allowed if App was still pending after line 5 (RestoreClusterDatabase)" in report
