"""Turn a follower's result into a report, by naming the rule that each rejected line violates."""

from collections.abc import Iterable
from typing import Final
from weakref import WeakKeyDictionary

from clusckpt.oracle.blame.capture_or_restore import (
    CAPTURE_RULES,
    Blame,
    WrongKey,
    blame_for_key_status,
    restore_behind_copy,
)
from clusckpt.oracle.blame.rules import (
    rule_about_states,
    rule_of_impossible_event,
    rule_of_mismatch,
    rule_of_removal,
    rule_of_side_effect,
    rule_that_applies,
    was_observed,
)
from clusckpt.oracle.common.calls import is_online_trigger
from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.rejection import FollowerResult, Rejection
from clusckpt.oracle.verdict import (
    NO_COPY,
    Mismatch,
    Report,
    Violation,
)
from clusckpt_model.names import fold
from clusckpt_model.rules import Part
from clusckpt_spec.formats.events import KeyEvent
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.register import RuleID

_VIOLATIONS: Final[WeakKeyDictionary[Rejection, Violation]] = WeakKeyDictionary()
"""A live check asks for a report after each line, so each rejection is blamed only once."""


def report_of(result: FollowerResult) -> Report:
    """Return the report for a follower's result."""
    report = Report(
        result.reading,
        result.kind,
        result.explained,
        tuple(map(violation_of, result.rejections)),
        result.why_undecided,
    )
    return report if result.run is None else report.of_run(result.run)


def violation_of(rejection: Rejection) -> Violation:
    """Add the violated rule to a rejection."""
    if rejection not in _VIOLATIONS:
        suspect, or_else = _blame(rejection)
        wrong = rejection.mismatch
        _VIOLATIONS[rejection] = Violation(
            rejection.line,
            rejection.event,
            rejection.got,
            rejection.allowed,
            rule_about_states(suspect, wrong, rejection.source.event) if wrong else suspect,
            or_else,
            mismatch=wrong,
            mismatches=rejection.mismatches,
            is_about_status=rejection.is_about_status,
            has_unlisted=rejection.has_unlisted,
            nearest=rejection.after[0].state if wrong else None,
            suspects=(suspect, or_else.rule) if or_else else (suspect,),
        )
    return _VIOLATIONS[rejection]


def _blame(rejection: Rejection) -> Blame:
    line = rejection.source
    before = [*rejection.before]
    after = [*rejection.after]
    if mismatch := rejection.mismatch:
        rule, or_else = _blame_mismatch(before, after[0], mismatch, line, rejection.earlier)
        if mismatch.part is Part.COPY and rule in CAPTURE_RULES:
            or_else = restore_behind_copy(before, after[0], [mismatch, *rejection.mismatches], line)
        return rule, or_else
    if rejection.is_about_status:
        if isinstance(line.event, KeyEvent):
            return blame_for_key_status(after, line.event)
        return min(candidate.outcome.rule for candidate in after if candidate.outcome), None
    if isinstance(line, Step) and line.broken:
        return line.broken.rule, None
    return rule_of_impossible_event(line.event), None


_START_RULES: Final = (RuleID.ONLINE_STATES, RuleID.MOVE_GROUP, RuleID.FAILOVER)


def _blame_mismatch(
    before: Iterable[Candidate],
    candidate: Candidate,
    mismatch: Mismatch,
    line: TraceLine,
    earlier: Observation | None,
) -> Blame:
    """Return the violated rule: the event's own, if it changed something that it should not.

    For example, a key is right on one line, and wrong after the control code on the next. The code
    has changed it, whatever wrote that key last. Otherwise the last step that should have set the
    data is blamed, and for a node's key `WrongKey` weighs the capture against the restore.
    """
    event_rule = None if candidate.outcome is None else candidate.outcome.rule
    was_right = was_observed(earlier, mismatch)
    rule = mismatch.rule
    if (
        event_rule
        and was_right
        and not (rule or candidate.touches(mismatch.part, mismatch.subject))
    ):
        rule = rule_of_side_effect(candidate.state, mismatch, line.event, event_rule)
    elif (
        event_rule in _VIEW_SPECIFIC_ADDS
        and _is_in_added_copy(mismatch, line)
        and mismatch.got != NO_COPY
    ):
        rule = event_rule
    if rule is None and mismatch.part is Part.REGISTRY:
        is_start = event_rule in _START_RULES or is_online_trigger(line.event)
        if is_start and (removal := rule_of_removal(candidate.provenance, mismatch, line.event)):
            return removal, None
        return WrongKey(before, candidate, mismatch, line).blame(was_right=was_right)
    rule = rule or rule_of_mismatch(candidate.provenance, mismatch, line.event)
    return rule_that_applies(rule, candidate, mismatch, line.event), None


def _is_in_added_copy(mismatch: Mismatch, line: TraceLine) -> bool:
    """Return whether a mismatch is in the stored copy of the root that a control code names."""
    root = getattr(line.event, "input", None)
    return mismatch.part is Part.COPY and (root is None or fold(root) == fold(mismatch.place[-1]))


_VIEW_SPECIFIC_ADDS: Final = (RuleID.ADD_REGISTRY_32BIT, RuleID.ADD_REGISTRY_64BIT)
"""If one of these adds captures a wrong tree, it has read the wrong registry view."""
