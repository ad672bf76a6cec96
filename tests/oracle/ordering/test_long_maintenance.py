"""The work to refute the last read of a maintenance log grows only with the log's length."""

import pytest

from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.preparation import prepare
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import tiny_log

DAYS = 40


def maintenance_log(last_value):
    """Each day has a write, two moves and a backup. Every fifth returns to the day before."""
    calls = ["online A 0"]
    for day in range(1, DAYS + 1):
        calls += f"set N1 {day}", "move G N2 0", f"read N2 {day}", "move G N1 0"
        if day % 5:
            calls.append("backup")
        else:
            value = last_value if day == DAYS else day - 1
            calls += "restore N1", "online A 0", "NodeJoin N2", f"read N1 {value}"
    return tiny_log(*(f"{300 * index} {call}" for index, call in enumerate(calls)))


@pytest.mark.parametrize("value", [DAYS, DAYS - 2], ids=["too new", "too old"])
def test_a_wrong_value_after_a_restore_is_refuted_with_little_work_for_each_line(value):
    trace = maintenance_log(value)
    prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)

    with work_budget(600 * len(trace.lines)):
        search = GuardSearch(prepared, is_ordinary=True)

    assert search.refuted_line == trace.lines[-1].number
