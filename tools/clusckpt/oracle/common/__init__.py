"""What every stage of the oracle uses.

`policy` has the options of an entry point, and `budget` the limit on work. `steps` are trace lines
with time intervals. `candidates` are states of the model, each with the rules that produced it.
`reasons` has the type that says why a trace is undecided.
"""

from clusckpt.oracle.common.budget import (
    BASE_UNITS,
    OutOfWork,
    Progress,
    default_budget,
    work_budget,
)
from clusckpt.oracle.common.calls import input_text, may_be_pending, polled_owners, polled_state
from clusckpt.oracle.common.candidates import Candidate, TooManyCandidates
from clusckpt.oracle.common.policy import (
    Policy,
    incomplete_settings,
    is_from_system,
    rulebook_for,
    system_header,
    tolerance_notes,
    tolerant_rulebook,
    with_choice,
)
from clusckpt.oracle.common.reasons import IN_A_TEST, Reason, ReasonCode, Remedy
from clusckpt.oracle.common.steps import Step, is_planned, precedes, source_of

__all__ = [
    "BASE_UNITS",
    "IN_A_TEST",
    "Candidate",
    "OutOfWork",
    "Policy",
    "Progress",
    "Reason",
    "ReasonCode",
    "Remedy",
    "Step",
    "TooManyCandidates",
    "default_budget",
    "incomplete_settings",
    "input_text",
    "is_from_system",
    "is_planned",
    "may_be_pending",
    "polled_owners",
    "polled_state",
    "precedes",
    "rulebook_for",
    "source_of",
    "system_header",
    "tolerance_notes",
    "tolerant_rulebook",
    "with_choice",
    "work_budget",
]
