"""The work that it takes to report a violation in a log of resources that share a key."""

from clusckpt import WINDOWS_OBSERVED_RULES
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.common.policy import Policy
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide
from tests.support.oracle.histories.tiny_logs import tiny_log


def test_a_violation_after_many_writes_to_a_shared_key_is_cheap():
    """One run takes about 30,000 units. All captures and restores take four times as many."""
    writes = [f"{second} set N1 {second}" for second in range(10, 20)]
    failover = ["30 NodeCrash N1", "40 Started A N2", "41 Started B N2"]
    trace = tiny_log("1 Started A N1 1", "2 Started B N1 1", *writes, *failover, "50 read N2 99")

    with work_budget(10**9) as budget:
        decision = decide(
            trace.header, BudgetedLines(trace.lines), Policy((WINDOWS_OBSERVED_RULES,))
        )

    assert decision.judgement.kind.value == "violates"
    assert budget.spent < 60_000
