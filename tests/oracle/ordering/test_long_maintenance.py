"""The work to refute the last read of a maintenance log grows only with the log's length."""

import pytest

from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.preparation import prepare
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import tiny_log


def maintenance_log(days, last_value):
    """Each day has a write, two moves and a backup. Every fifth returns to the day before."""
    calls = ["online A 0"]
    for day in range(1, days + 1):
        calls += f"set N1 {day}", "move G N2 0", f"read N2 {day}", "move G N1 0"
        if day % 5:
            calls.append("backup")
        else:
            value = last_value if day == days else day - 1
            calls += "restore N1", "online A 0", "NodeJoin N2", f"read N1 {value}"
    times = range(0, 300 * len(calls), 300)
    return tiny_log(*(f"{at}-{at + 1} {call}" for at, call in zip(times, calls, strict=True)))


def work_per_line(days, age):
    """Refute a last read of the value that was written `age` days ago."""
    trace = maintenance_log(days, days - age)
    prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
    with work_budget(10**6) as budget:
        search = GuardSearch(prepared, is_ordinary=True)

    assert search.refuted_line == trace.lines[-1].number
    return budget.spent / len(trace.lines)


@pytest.mark.long(keep=["too new"])
@pytest.mark.parametrize("age", [0, 2], ids=["too new", "too old"])
def test_a_longer_log_needs_no_more_work_for_each_line(age):
    assert work_per_line(60, age) <= work_per_line(20, age) < 600
