"""The capture, restore and deletion rules of the reference model.

Each rule is implemented by a function, called a clause. A `Rulebook` holds the clauses for one
reading, and `choices` selects them. Start with `capture` and `restore`. Most callers need only the
names in `__all__`; planted bugs also import individual clauses.
"""

from clusckpt_model.rules.clause import Change, LogEntry, Move, Part, Transition, clauses
from clusckpt_model.rules.rulebook import (
    KB174070_RULES,
    MS_CMRP_RULES,
    MSCS_PAGE_RULES,
    WINDOWS_OBSERVED_RULES,
    Rulebook,
    rulebook,
)

__all__ = [
    "KB174070_RULES",
    "MSCS_PAGE_RULES",
    "MS_CMRP_RULES",
    "WINDOWS_OBSERVED_RULES",
    "Change",
    "LogEntry",
    "Move",
    "Part",
    "Rulebook",
    "Transition",
    "clauses",
    "rulebook",
]
