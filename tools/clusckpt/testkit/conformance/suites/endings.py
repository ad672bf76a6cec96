"""How a program can end, and why a run can stop. `result.decide` lists those that may pass."""

from collections.abc import Collection
from enum import StrEnum

from clusckpt.oracle import Violation
from clusckpt.oracle.blame import blame_substitutes, reportable_rules
from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt_spec.formats.adapter import Observable
from clusckpt_spec.register import RuleID


class Ending(StrEnum):
    """How one execution of a program ended. A violation is a result that no reading allows."""

    PASSED = "a pass"
    REFUSED = "a refusal of the reset or of every call"
    NOT_TESTED = "an unexpected result on an error path that shows no loss of data"
    PARTLY_CHECKED = "too many possible states or choices"
    FAULT = "a fault of the implementation"
    OMISSION = "an answer that left out a value"
    VIOLATION = "a violation"
    UNSELECTED_VIOLATION = "a violation of a rule that is not selected"


class Stop(StrEnum):
    """Why a run stopped."""

    BUDGET_USED = "the budget was used up"
    NO_PROGRAM_LEFT = "the implementation supports no further program"
    FAILURE = "the run stopped at a failure"
    REFUSES_EVERYTHING = "the run gave up, because the implementation kept refusing every program"
    SERVICE_STOPPED = (
        "the service may have stopped, because it no longer accepts a call that it accepted earlier"
    )
    SAVED_FAILURES_LEFT = "the time was up before every saved failure was replayed"
    SYSTEM_LOST = "the run gave up, because the implementation kept failing or did not restart"
    INTERRUPTED = "the run was interrupted"
    UNKNOWN = "the run did not record why it stopped"


def ending_of(
    execution: Execution, selected: frozenset[RuleID], observes: Collection[Observable]
) -> Ending:
    """Return how an execution ended. It has passed only if a reading explains all its calls."""
    if violation := execution.violation:
        counts = is_selected(violation, selected, observes)
        return Ending.VIOLATION if counts else Ending.UNSELECTED_VIOLATION
    if execution.fault:
        return Ending.FAULT
    if execution.omission:
        return Ending.OMISSION
    if execution.not_tested:
        return Ending.NOT_TESTED
    if not execution.trace.lines:
        return Ending.REFUSED
    return Ending.PASSED if execution.judgement.consistent else Ending.PARTLY_CHECKED


def is_selected(
    violation: Violation, selected: frozenset[RuleID], observes: Collection[Observable]
) -> bool:
    """Return whether a selected rule may be the cause of a violation. No selection means all.

    For example, a backup without stored copies shows as a wrong restore. That violation counts
    for the rule about backups too, because its report lists the backup as a possible cause.
    """
    violation = violation.as_found
    blamed = {violation.rule, *violation.suspects[:1]}
    if "stored" not in observes:
        # Without stored copies, what is blamed on a capture may have been the restore.
        substitutes = blame_substitutes(observes)
        blamed |= {substitutes.get(rule, rule) for rule in blamed}
    if not selected or blamed & reportable_rules(selected, observes):
        return True
    if violation.or_else and violation.or_else.rule in selected:
        return True
    causes = violation.cause.possible if violation.cause else ()
    return any(selected.intersection(cause.rules) for cause in causes)
