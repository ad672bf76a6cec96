"""Build the `Violation` for a line that no state explains. Followers use only this module."""

import re
from collections.abc import Iterable
from typing import Final

from clusckpt.files.trace_line import status_number
from clusckpt.oracle.blame.capture_or_restore import (
    CAPTURE_RULES,
    Blame,
    WrongKey,
    blame_for_key_status,
    is_unrestored,
    restore_behind_copy,
)
from clusckpt.oracle.blame.key_differences import comparable
from clusckpt.oracle.blame.rules import (
    changes_at,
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
from clusckpt.oracle.verdict import (
    NO_COPY,
    Mismatch,
    Violation,
    distance,
    mismatch_sort_key,
    status_name,
)
from clusckpt_model.names import fold
from clusckpt_model.rules import Part
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import KeyEvent, MoveClusterGroup, Stopped
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.register import RuleID

MAX_ALLOWED_VALUES = 8
"""The most allowed values that a violation lists. Delayed captures can allow many."""


def impossible_event(line: TraceLine) -> Violation:
    """Return the violation for an event that cannot happen in any possible state."""
    rule = rule_of_impossible_event(line.event)
    name = type(line.event).__name__
    return Violation(line.number, name, f"{name} happened", ("it cannot happen here",), rule)


def overlapping_lifetimes(step: Step) -> Violation:
    """Return the violation for a start or a stop while something runs that must have ended."""
    if step.source and isinstance(step.source.event, Stopped):
        order = "dependents stop first; log Stopped when the request to stop arrives"
        return Violation(step.number, "Stopped", step.overlap, (order,), RuleID.OFFLINE_STATES)
    allowed = "one node at a time; if the old run had ended, log its Stopped or Died, or raise skew"
    return Violation(step.number, "Started", step.overlap, (allowed,), RuleID.MOVE_GROUP)


def wrong_status(candidates: list[Candidate], line: TraceLine) -> Violation:
    """Return the violation for a call whose status differs from that of every outcome."""
    allowed = {
        candidate.outcome.status for candidate in candidates if candidate.outcome is not None
    }
    rule = min(candidate.outcome.rule for candidate in candidates if candidate.outcome is not None)
    or_else = None
    if isinstance(line.event, KeyEvent):
        rule, or_else = blame_for_key_status(candidates, line.event)
    got = status_name(status_number(line.returned if line.returned is not None else 0))
    names = tuple(sorted(f"returned {_status_text(status)}" for status in allowed))
    event = type(line.event).__name__
    return Violation(
        line.number, event, f"returned {got}", names, rule, or_else, is_about_status=True
    )


def _status_text(status: Status) -> str:
    if status is Status.UNSPECIFIED_FAILURE:
        return "a failing status that the documents do not name"
    return status_name(status.value)


def wrong_observation(
    before: Iterable[Candidate],
    possible: list[Candidate],
    mismatches: list[list[Mismatch]],
    line: TraceLine,
    earlier: Observation | None = None,
) -> Violation:
    """Return the violation for an observation that matches no candidate.

    The nearest candidate determines the rule to blame, and the allowed values come from all that
    are as near in resource states and owners. Matching those counts for more than matching
    contents. `before` and `earlier` are the candidates and the observation before the line.
    """

    def rank(index: int) -> tuple[object, ...]:
        first = mismatches[index][0]
        # If a registry changed, a run in which the restore happened is the better match.
        is_untouched = first.part is Part.REGISTRY and not possible[index].touches(
            first.part, first.subject
        )
        remote = remoteness(possible[index], mismatches[index])
        # So is one in which the restore came before a write, and did not overwrite it.
        changes = changes_at(possible[index].provenance, first.part, first.subject, first.where)
        is_late = changes[-2:] == [RuleID.OFFLINE_OVERWRITTEN, RuleID.RESTORE_BEFORE_ONLINE]
        return remote, is_late, is_untouched, mismatch_sort_key(first)

    index = min(range(len(possible)), key=rank)
    mismatch = _primary_mismatch(mismatches[index], line)
    closest = distance(mismatches[index])[0]
    near = [differences for differences in mismatches if distance(differences)[0] == closest]
    mismatch, allowed = comparable(
        mismatch,
        [other for differences in near for other in differences if other.what == mismatch.what],
    )
    values = sorted(allowed, key=_natural_sort_key)
    shown = [f"{mismatch.what}: {text}" for text in values[:MAX_ALLOWED_VALUES]]
    if len(values) > MAX_ALLOWED_VALUES:
        shown.append(f"{mismatch.what}: {len(values) - MAX_ALLOWED_VALUES} more possible values")
    before = list(before)
    rule, or_else = _blame(before, possible[index], mismatch, line, earlier)
    if mismatch.part is Part.COPY and rule in CAPTURE_RULES:
        or_else = restore_behind_copy(before, possible[index], [mismatch, *mismatches[index]], line)
    return Violation(
        line=line.number,
        event=type(line.event).__name__,
        got=f"{mismatch.what}: {mismatch.got}",
        allowed=tuple(shown),
        rule=rule,
        or_else=or_else,
        mismatch=mismatch,
    )


def _primary_mismatch(mismatches: list[Mismatch], line: TraceLine) -> Mismatch:
    """Choose the mismatch to report. A move captures before it restores, so its copy is first."""
    if isinstance(line.event, MoveClusterGroup) and mismatches[0].part is Part.REGISTRY:
        return next(
            (mismatch for mismatch in mismatches if mismatch.part is Part.COPY), mismatches[0]
        )
    return mismatches[0]


_START_RULES: Final = (RuleID.ONLINE_STATES, RuleID.MOVE_GROUP, RuleID.FAILOVER)


def _blame(
    before: Iterable[Candidate],
    candidate: Candidate,
    mismatch: Mismatch,
    line: TraceLine,
    earlier: Observation | None,
) -> Blame:
    """Return the violated rule: the event's own, if it changed something that it should not."""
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
        if is_start and (removal := rule_of_removal(candidate.provenance, mismatch)):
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


def _natural_sort_key(text: str) -> list[tuple[int, str]]:
    """Return a sort key that orders the numbers in a text by value, however long they are.

    >>> sorted(["v = 10", "v = 'a'", "v = 9"], key=_natural_sort_key)
    ['v = 9', 'v = 10', "v = 'a'"]
    """
    parts = re.split("([0-9]+)", text)
    numbers = parts[1::2]
    stripped = [number.lstrip("0") for number in numbers]
    keys = [(0, part) for part in parts]
    keys[1::2] = [(len(number), number) for number in stripped]
    return keys


def remoteness(candidate: Candidate, mismatches: list[Mismatch]) -> tuple[int, int, int]:
    """Like `distance`, but a candidate that has finished its restores is nearer in any case.

    Compared with one that has not, the values that a restore brought would look wrong.
    """
    states, total = distance(mismatches)
    return states, sum(is_unrestored(candidate.state, wrong) for wrong in mismatches), total
