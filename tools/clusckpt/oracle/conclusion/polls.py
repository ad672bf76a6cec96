"""Find the violations that an event between two polls could explain.

Nothing here searches for such an event, because one unseen failure also explains most real faults.
"""

from collections.abc import Iterator, Sequence

from clusckpt.messages.text import escaped
from clusckpt.oracle.common import is_from_system
from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.conclusion.case import TraceCase
from clusckpt.oracle.coverage import has_existed
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt.oracle.verdict import Violation
from clusckpt_model.logs.cluster import ONLINE, Group, Log, Poll, container_path
from clusckpt_model.logs.requests import REQUESTS
from clusckpt_model.logs.statuses import status_of
from clusckpt_model.names import FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Part
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine


def between_polls(case: TraceCase) -> Reason | None:
    """Apply if polls are all that a log has for each of its violations."""
    if case.policy.strict or not case.may_be_timed:
        return None
    violations = case.judgement.deciding_report.violations
    groups = [*_polled_groups(case.decision.deciding.trace, violations)]
    if not (groups and all(groups)):
        return None
    first = violations[0]
    problem = (
        f"line {first.line} shows {first.got}, which violates {first.rule} unless a failure, a "
        "request or a delay fell between two polls"
    )
    advice = f"to decide, log Started and Stopped for group {groups[0]}"
    remedy = Remedy.spelled(lambda spelling: spelling.or_strict(advice, "nothing happened unseen"))
    return Reason(ReasonCode.BETWEEN_POLLS, problem, remedy)


def unseen_event_advice(trace: PreparedTrace, violations: Sequence[Violation]) -> list[str]:
    """Return at most one sentence on a violation that stays the verdict."""
    if is_from_system(trace.header):
        return []
    if not (trace.history and trace.history.is_timed):
        return _missing_times(violations[0]) if trace.allows_failures else []
    for violation, names in zip(violations, _polled_groups(trace, violations), strict=False):
        if names:
            text = (
                "polls cannot show what happens between them, so an unseen failure, request or "
                f"delay could look the same as the violation at line {violation.line}; to tell "
                f"them apart, log Started and Stopped for group {names}"
            )
            return [escaped(text)]
    return []


def _polled_groups(trace: PreparedTrace, violations: Sequence[Violation]) -> Iterator[str]:
    """For each violation of a timed log, yield its groups, or "" if no unseen event can explain it.

    That is so if one of the groups logs `Started`, or if no node has ever had the wrong data.
    """
    if is_from_system(trace.header) or not (trace.history and trace.history.is_timed):
        return
    log = Log(trace.header, trace.history.moments, trace.rules, None)
    polled = {group for group in log.groups.values() if not log.lines(events.Started, group)}
    for violation in violations if polled else ():
        lines = [moment.line for moment in log.moments if moment.line.number == violation.line]
        groups = {group for line in lines for group in _groups(log, line, violation) if group}
        can_explain = groups <= polled and all(has_existed(log, line, violation) for line in lines)
        yield ", ".join(sorted(group.name for group in groups)) if can_explain else ""


def _missing_times(violation: Violation) -> list[str]:
    """Return advice if a trace is not timed, and has a state or an owner that a failure causes."""
    wrong = violation.mismatch
    if wrong is None or wrong.part not in {Part.STATE, Part.OWNER} or wrong.got == ONLINE:
        return []
    text = (
        'no line has "done", so this is not a timed log, and no failure or failover is inferred '
        f'at line {violation.line}; if there was one, add "at" and "done" to each request and '
        "poll, or log FailClusterResource or NodeCrash"
    )
    return [text]


def _groups(log: Log, line: TraceLine, violation: Violation) -> Iterator[Group | None]:
    """Yield the groups whose data, state or owner a violation concerns."""
    match violation.mismatch.place if violation.mismatch else None:
        case ("states" | "stored", name, *_):
            resource = log.resource_in(line.observed, name)
            yield resource.group if resource else None
        case ("owners" | "groups", name):
            yield log.groups[fold(name)]
        case ("registry", _, key):
            yield from _covering(log, key_path(key))
        case ("containers", _, name):
            yield from _covering(log, container_path(name))
        case None:
            yield from _groups_of_call(log, line)
            if line.observed and not violation.is_about_status:
                yield from _observed_groups(log, line.observed)


def _groups_of_call(log: Log, line: TraceLine) -> Iterator[Group | None]:
    """The status of a request depends on a state, and that of a deletion on the data."""
    event = line.event
    if isinstance(event, events.RegistryWrite):
        yield from _covering(log, key_path(event.key, event.view, log.start.platform))
    elif isinstance(event, (*REQUESTS, events.FailClusterResource)):
        is_about_state = status_of(line) != Status.ERROR_RESOURCE_NOT_FOUND
        yield log.group_of(event) if is_about_state else None


def _observed_groups(log: Log, seen: Observation) -> Iterator[Group]:
    yield from (group for group in log.groups.values() if any(Poll.of(seen, group)))
    paths = [key_path(key) for tree in seen.registry.values() for key in tree]
    paths += (container_path(name) for names in seen.containers.values() for name in names)
    for path in paths:
        yield from _covering(log, path)


def _covering(log: Log, path: FoldedPath) -> Iterator[Group]:
    return (checkpoint.resource.group for checkpoint in log.covering(path))
