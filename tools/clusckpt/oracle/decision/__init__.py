"""Stage 5: choose which followers to run, and combine their reports to one verdict.

Start with `decide` in `whole_trace`. It takes the `passes`: the ordinary run, and if that fails
the full search. If both reject the trace, it tries the `open_choices`. If only the full search
accepts it, `causes` names the assumption that the verdict needs, and `advice` what to log.
`live` follows a running system, and hands a rejection to `decide`.
"""

from clusckpt.oracle.decision import causes
from clusckpt.oracle.decision.advice import LOG_MISSING_EVENTS
from clusckpt.oracle.decision.live import LiveCheck, Reconsider
from clusckpt.oracle.decision.open_choices import (
    OPEN_CHOICES,
    ChoiceSearch,
    Conflict,
    Unspecified,
    conflict_of,
    count_checkpoints,
    differences,
    failure_of,
    trial,
    undecided_by_choices,
)
from clusckpt.oracle.decision.passes import Findings, ordinary_report
from clusckpt.oracle.decision.whole_trace import BudgetedLines, Decision, decide

__all__ = [
    "LOG_MISSING_EVENTS",
    "OPEN_CHOICES",
    "BudgetedLines",
    "ChoiceSearch",
    "Conflict",
    "Decision",
    "Findings",
    "LiveCheck",
    "Reconsider",
    "Unspecified",
    "causes",
    "conflict_of",
    "count_checkpoints",
    "decide",
    "differences",
    "failure_of",
    "ordinary_report",
    "trial",
    "undecided_by_choices",
]
