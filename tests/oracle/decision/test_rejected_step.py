"""The run in a report includes the steps of the line that it rejects."""

from clusckpt import WINDOWS_OBSERVED_RULES
from clusckpt.oracle.common.policy import Policy
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide
from clusckpt_spec.formats.events import OnlineClusterResource
from tests.support.oracle.histories.tiny_logs import tiny_log


def test_the_run_includes_the_start_that_shows_a_wrong_value():
    """The start is left in progress, so one step begins it and the rejected step ends it."""
    pending = {"states": {"A": "OnlinePending"}}
    crash = {"call": "NodeCrash", "node": "N1", "at": 1, "done": 1, "observed": pending}
    trace = tiny_log(crash, "2 Started A N1 7")
    policy = Policy((WINDOWS_OBSERVED_RULES,), strict=True)

    (report,) = decide(trace.header, BudgetedLines(trace.lines), policy).judgement.reports.values()

    assert report.violation.line == 3
    assert OnlineClusterResource("A") in [step.event for step in report.run if step.number == 3]
