"""Insert the failure events that are implied by resources observed in the Failed state.

A resource can fail for reasons of its own without violating any checkpoint rule. The model
represents that as the event `FailClusterResource`, but a person who records a trace sees only the
state `Failed`.

A start that the log itself shows as failed still passes: its line does not return 0 and observes
`Failed`, or returns an error just before such a poll. Any other poll of `Failed` needs a logged
failure or a timed log.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from itertools import chain, islice, pairwise

import msgspec

from clusckpt.files.traces.trace_line import has_status
from clusckpt.oracle.common.calls import call_failed, is_online_trigger
from clusckpt.oracle.verdict import Report, Violation
from clusckpt_model.names import fold
from clusckpt_model.rules import Part
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.check import AssumptionRecord
from clusckpt_spec.formats.events import (
    FailClusterResource,
    MoveClusterGroup,
    Observe,
    OnlineClusterResource,
)
from clusckpt_spec.formats.trace import TraceLine

_FAILED = state_label(ResourceState.FAILED)


@dataclass(frozen=True, slots=True)
class WithImpliedFailures:
    """Trace lines with a `FailClusterResource` event inserted for each observed failure.

    It can be iterated repeatedly if `lines` can. `failures` maps each failed resource in the lines
    read so far to the number of the line at which its failure was first observed.
    """

    lines: Iterable[TraceLine]
    failures: dict[str, int] = field(default_factory=dict)

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield each line, followed by the failure events that its observation implies."""
        for line, poll in _with_next_poll(self.lines):
            with_poll = msgspec.structs.replace(line, observed=poll.observed) if poll else line
            failed = _observed_failures(with_poll)
            if not failed:
                yield line
                continue
            for name in failed:
                self.failures.setdefault(name, line.number)
            # The failure is inserted after the call, so it cannot explain the call's status there.
            returned = None if _reports_failure(with_poll) else line.returned
            yield msgspec.structs.replace(line, returned=returned, observed=None)
            *others, last = failed
            yield from (_failure_line(line, name) for name in others)
            yield msgspec.structs.replace(_failure_line(line, last), observed=line.observed)


def _with_next_poll(lines: Iterable[TraceLine]) -> Iterator[tuple[TraceLine, TraceLine | None]]:
    """Yield each line. A call that failed and observes no state comes with the poll after it."""
    for line, following in pairwise(chain(lines, [None])):
        if line is None:
            return
        is_poll = following and isinstance(following.event, Observe) and _has_states(following)
        needs_poll = is_poll and call_failed(line) and not _has_states(line) and line.done is None
        yield line, following if needs_poll else None


def _has_states(line: TraceLine) -> bool:
    return bool(line.observed and line.observed.states)


def recounted(report: Report, lines: Iterable[TraceLine]) -> Report:
    """Return a report in which an inserted line, which repeats a number, is not counted."""
    numbers = (line.number for line in lines)
    explained = set(islice(numbers, report.explained))
    return replace(report, explained=len(explained - {next(numbers, None)}))


def assumed_failures(implied: WithImpliedFailures, strict: Report) -> list[AssumptionRecord]:
    """Describe the inserted failures, given the report on the lines without them."""
    records = []
    for name, line in implied.failures.items():
        # The strict check explains the earlier failures, for example by a failed restore.
        violation = next((found for found in strict.violations if found.line == line), None)
        if violation is None and strict.violation is not None and line < strict.violation.line:
            continue
        otherwise = "" if violation is None else f"; otherwise it violates {violation.rule}"
        text = (
            f"{name} was Failed after line {line}; this is treated as an unrelated resource "
            f"failure (option assume-failures){otherwise}"
        )
        decisive = (
            f"why {name} failed: FailClusterResource, or the event log entries at line {line}"
        )
        records.append(AssumptionRecord("resource failure", line, text, decisive))
    return records


def is_failure(violation: Violation) -> bool:
    """Return whether a violation is a resource or group that was observed as failed."""
    mismatch = violation.mismatch
    return mismatch is not None and (mismatch.part, mismatch.got) == (Part.STATE, _FAILED)


def _observed_failures(line: TraceLine) -> list[str]:
    """Return the resources observed as failed after an event that brings resources online.

    A call that returned ERROR_SUCCESS claims to have completed, so it implies no failure.
    """
    if line.observed is None or not is_online_trigger(line.event):
        return []
    if isinstance(line.event, FailClusterResource):
        return []
    if has_status(line, Status.ERROR_SUCCESS):
        return []
    return [name for name, state in line.observed.states.items() if state == _FAILED]


def _reports_failure(line: TraceLine) -> bool:
    """Return whether a call's error can be the result of a failure that its line observes."""
    if not call_failed(line) or line.observed is None:
        return False
    if not isinstance(line.event, OnlineClusterResource):
        return isinstance(line.event, MoveClusterGroup)
    states = {fold(name): state for name, state in line.observed.states.items()}
    # A resource stays offline if one that it depends on fails.
    return states.get(fold(line.event.resource)) in {_FAILED, state_label(ResourceState.OFFLINE)}


def _failure_line(line: TraceLine, resource: str) -> TraceLine:
    return TraceLine(
        line.number, FailClusterResource(resource), at=line.at, clock=line.clock, done=line.done
    )
