"""Stage 5: choose which followers to run, and combine their reports to the rules' own verdict.

Start with `decide` in `whole_trace`. It takes the `passes`: the ordinary run, and if that fails
the full search. If both reject the trace, it tries the `open_choices`. If only the full search
accepts it, `causes` names the assumption that the verdict needs, and `advice` what to log.
`engines` chooses between `likely_order`, in which a follower takes the lines in one order, and
`histories`, which combines the search of the guards with the model.
`error_search` tries other meanings for the errors of requests.
`live` follows a running system, and hands a rejection to `decide`. `own_choices` keeps the open
choices of such a system consistent over many traces.
"""

from clusckpt.oracle.decision import causes
from clusckpt.oracle.decision.advice import crash_after_stop, longer_time
from clusckpt.oracle.decision.judgement import judge_prepared
from clusckpt.oracle.decision.live import LiveCheck, Reconsider
from clusckpt.oracle.decision.open_choices import (
    ChoicesUntried,
    Unspecified,
    count_checkpoints,
    failure_of,
)
from clusckpt.oracle.decision.own_choices import OwnChoices
from clusckpt.oracle.decision.passes import Findings, full_report, ordinary_violations
from clusckpt.oracle.decision.result import Decision
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide

__all__ = [
    "BudgetedLines",
    "ChoicesUntried",
    "Decision",
    "Findings",
    "LiveCheck",
    "OwnChoices",
    "Reconsider",
    "Unspecified",
    "causes",
    "count_checkpoints",
    "crash_after_stop",
    "decide",
    "failure_of",
    "full_report",
    "judge_prepared",
    "longer_time",
    "ordinary_violations",
]
