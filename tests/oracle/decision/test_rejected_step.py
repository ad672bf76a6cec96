"""The run in a report ends with the step that shows the violation."""

from clusckpt import WINDOWS_OBSERVED_RULES
from clusckpt.oracle.common.policy import Policy
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


def test_the_run_keeps_the_wrong_value_of_a_start_that_was_seen_in_progress():
    """The start takes two steps, and only the second has the value that nobody wrote."""
    trace = tiny_log("1 poll A OnlinePending", "2 Started A N1 7")
    policy = Policy((WINDOWS_OBSERVED_RULES,), strict=True)

    (report,) = decide(trace.header, BudgetedLines(trace.lines), policy).judgement.reports.values()

    assert report.violation.line == report.run[-1].number == 3
    assert report.run[-1].observed.registry == {"N1": {KEY: {"X": 7}}}
