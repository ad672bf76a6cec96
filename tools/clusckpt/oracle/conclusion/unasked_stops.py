"""The row for a violation that rests on a `Stopped` line for which the cluster may not have asked.

The search takes such a line as a stop, which it usually is. But if an administrator has pressed
Ctrl-C, the cluster sees a failure, and owes no save.
"""

from collections.abc import Iterator

from msgspec import structs

from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.conclusion.case import TraceCase
from clusckpt.oracle.decision import BudgetedLines, decide
from clusckpt_model.logs.cluster import Log, Resource
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.logs.statuses import ACCEPTED_FOR_CERTAIN, status_of
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine


def unasked_stop(case: TraceCase) -> Reason | None:
    """Apply unless the same line still violates if every such stop is a death."""
    if not case.may_be_timed:
        return None
    trace = case.decision.deciding.trace
    if not (trace.history and any(map(_is_unasked, trace.history.lines))):
        return None
    log = Log(trace.header, trace.history.moments, trace.rules, None)
    deaths = dict(_possible_deaths(log))
    if not deaths:
        return None
    lines = [deaths.get(line.number, line) for line in case.lines]
    other = decide(trace.header, BudgetedLines(lines, case.policy.budget), case.policy)
    wrong = case.judgement.deciding_report.violations[0]
    still_wrong = other.judgement.deciding_report.violation
    if still_wrong and still_wrong.line == wrong.line:
        return None
    problem = (
        f"line {wrong.line} shows {wrong.got}, which violates {wrong.rule} unless the cluster did "
        'not ask for a stop that has "asked": false, and took it for a death'
    )
    advice = "to decide, log the move or the stop, or exit with status 0 when the cluster asks"
    details = (
        [f"with deaths, line {still_wrong.line} violates {still_wrong.rule}"] if still_wrong else []
    )
    return Reason(ReasonCode.UNASKED_STOP, problem, Remedy.everywhere(advice), tuple(details))


def _is_unasked(line: TraceLine) -> bool:
    return isinstance(line.event, events.Stopped) and not line.event.asked


def _possible_deaths(log: Log) -> Iterator[tuple[int, TraceLine]]:
    """Yield the number of each such line that no request explains, with the line as a death."""
    for resource in log.resources.values():
        for stop in log.lines(events.Stopped, resource):
            line = stop.line
            if _is_unasked(line) and not _is_requested(log, stop, resource):
                death = events.Died(resource.name)
                yield line.number, structs.replace(line, event=death, clock=stop.clock)


def _is_requested(log: Log, stop: Moment, resource: Resource) -> bool:
    """Return whether an accepted move or stop is in progress at a `Stopped` line."""
    kinds = [(events.OfflineClusterResource, each) for each in (resource, *resource.providers)]
    nearest = [
        find(stop, kind, subject)
        for kind, subject in ((events.MoveClusterGroup, resource.group), *kinds)
        for find in (log.last, log.next)
    ]
    start = log.previous(stop, events.Started, resource)
    for request in filter(None, nearest):
        status = status_of(request.line)
        if status not in ACCEPTED_FOR_CERTAIN or precedes(stop, request):
            continue
        if start and request.begin < start.begin:  # That request has ended an earlier lifetime.
            continue
        is_pending = status == Status.ERROR_IO_PENDING and log.is_near(request, stop)
        if is_pending or not precedes(request, stop):
            return True
    return False
