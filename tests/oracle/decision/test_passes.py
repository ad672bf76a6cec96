"""Which pass gives the verdict, and what a pass may assume."""

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle.common.policy import Policy
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide
from tests.support.checking.ordinary_traces import KEY, online, only, trace_file
from tests.support.samples import TEST_DATA

ORDINARY = TEST_DATA / "traces/needs-assumption"


def test_strict_mode_never_passes_a_slow_cluster_with_any_budget():
    """If the ordinary run exhausts its budget, the full search must not pass the trace instead."""
    path = ORDINARY / "never_saves-iopending.jsonl"
    budgets = [2**-power for power in range(5, 13, 2)]

    verdicts = {only(path, strict=True, budget=budget).verdict for budget in budgets}

    assert verdicts == {"violates", "undecided"}


def test_a_failure_is_assumed_only_if_it_explains_more_of_the_trace(tmp_path):
    """No failure of the resource explains a wrong value before it."""
    failed = online(997, observed={"states": {"R": "Failed"}})
    wrong = {"call": "Observe", "observed": {"registry": {"N1": {KEY: {"v": 9}}}}}

    def decision(*lines):
        trace = load_trace(trace_file(tmp_path, *lines))
        policy = Policy((WINDOWS_OBSERVED_RULES,), assumes_failures=True)
        return decide(trace.header, BudgetedLines(trace.lines), policy)

    needed, needless = decision(failed), decision(wrong, failed)

    assert (needed.has_passed, needless.has_passed) == (True, False)
    assert [assumption.kind for assumption in needed.assumptions] == ["resource failure"]
    assert not needless.assumptions
