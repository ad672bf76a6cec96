"""Why no program can test a rule on a system, whatever the budget."""

from typing import Final

from clusckpt.files.traces.trace_line import CALLS
from clusckpt.oracle.coverage import NEED_AN_ARRIVAL, REFUTABLE_BY, STATE_RULES, STATUS
from clusckpt.testkit.conformance.generators.scenarios import SCENARIOS
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.tested_rules import class_needs
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PREMISES

_CAPTURE_RULES: Final = {RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE}


def why_unsupported(rule: RuleID, session: Session) -> str:
    """Return what the system or the readings lack for an untested rule, or an empty string."""
    if rule in PREMISES:
        return "a premise of the other rules, which is reported only if it is violated"
    if reason := class_needs(session.system).get(rule):
        return reason
    if reason := _missing_calls(rule, session) or _missing_results(rule, session):
        return reason
    if not any(_rule_applies(reading, rule) for reading in session.readings):
        return "none of the selected readings has this rule"
    if rule in _CAPTURE_RULES and not _shows_captures(session):
        return (
            "no test distinguished a capture from the save at offline; this needs "
            "CaptureDelayPasses and either observable stored copies, a resource failure or "
            "a node crash"
        )
    return ""


def has_statuses(session: Session) -> bool:
    """Return whether the Cluster service has returned any status."""
    if isinstance(session.system, ObjectSystem):
        return False
    return any(CALLS[name].traits.origin != "application" for name in session.with_status)


def _missing_calls(rule: RuleID, session: Session) -> str:
    kinds = session.accepted_events
    needs = [{kind} for kind, tested in STATE_RULES.items() if tested is rule]
    needs = needs or [{*scenario.needs} for scenario in SCENARIOS if rule in scenario.rules]
    if rule is RuleID.NOT_PASSED_TO_DLL:
        needs = [{*needed, events.ClusterResourceControl} for needed in needs]
    if rule in NEED_AN_ARRIVAL:
        if session.capabilities.nodes == 1:
            return "this needs a second node"
        ways = (events.MoveClusterGroup, events.NodeCrash)
        needs = [{*needed, way} for needed in needs for way in ways]
    nearest = min((needed - kinds for needed in needs), key=len, default=set())
    refused = {name.partition(" ")[2] for name in session.always_refused} - {""}
    missing = sorted(kind.__name__ for kind in nearest)
    missing = missing or sorted(code for code in refused if control_code(code).rule is rule)[-1:]
    return f"the implementation does not support {' or '.join(missing)}" if missing else ""


def _missing_results(rule: RuleID, session: Session) -> str:
    shown: set[str] = {*session.capabilities.observes}
    # Until the Cluster service has answered a call, nothing shows that it returns no statuses.
    was_asked = any(CALLS[name].traits.origin != "application" for name in session.calls)
    if has_statuses(session) or not was_asked:
        shown.add(STATUS)
    if rule is RuleID.NOT_PASSED_TO_DLL and not shown >= {STATUS, "states"}:
        return "this needs a resource DLL, the statuses of control codes and resource states"
    if rule in REFUTABLE_BY and shown.isdisjoint(REFUTABLE_BY[rule]):
        return f"the implementation does not report {' or '.join(REFUTABLE_BY[rule])}"
    return ""


def _shows_captures(session: Session) -> bool:
    kinds = session.accepted_events
    can_skip_the_save = events.FailClusterResource in kinds or events.NodeCrash in kinds
    shows_copies = can_skip_the_save or "stored" in session.capabilities.observes
    return all(
        (reading.captures_immediately or events.CaptureDelayPasses in kinds)
        and (shows_copies or not reading.saves_at_offline)
        for reading in session.active_readings()
    )


def _rule_applies(reading: Reading, rule: RuleID) -> bool:
    """Return whether a rule applies under a reading. Two rules depend on an ambiguity choice."""
    if rule is RuleID.KB_SAVE_AT_OFFLINE:
        return reading.saves_at_offline
    if rule is RuleID.KB_CAPTURE_AT_ADD:
        return reading.captures_at_add
    return True
