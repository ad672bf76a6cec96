"""The verdict on a trace whose header declares that some kinds of events are missing.

No search looks for those events. They would explain almost any loss, so a pass would mean nothing.
"""

from dataclasses import replace
from typing import Final

from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.following.factory import follower_for_any_rules
from clusckpt.oracle.following.impossible import TraceFacts
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import Report
from clusckpt_spec.formats.events import Observe
from clusckpt_spec.formats.trace import Missing, TraceLine

_DESCRIPTIONS: Final[dict[Missing, str]] = {
    "registry": "registry writes",
    "lifecycle": "online, offline and failure events",
    "ownership": "moves, crashes and joins",
    "hindrances": "open keys and revoked permissions",
}


def with_missing_events(trace: PreparedTrace, complete: Report) -> Report:
    """Return the verdict, given the report that takes the lines as complete."""
    wrong = complete.violation
    if wrong is None:
        return complete
    if (certain := _impossible_observation(trace)) is not None:
        return certain
    kinds = "; ".join(_DESCRIPTIONS[kind] for kind in dict.fromkeys(trace.header.missing))
    problem = f"line {wrong.line} needs an event that the log omits, or else it shows a fault"
    advice = f'to decide, log the missing events ({kinds}) and remove "missing" from the header'
    return complete.undecided(Reason(ReasonCode.MISSING_EVENTS, problem, Remedy.everywhere(advice)))


def _impossible_observation(trace: PreparedTrace) -> Report | None:
    """Return a violation that no missing event explains, such as a value that nobody wrote."""
    lines = trace.history.steps if trace.history else [*trace.lines]
    facts = TraceFacts(trace.header, lines, trace.rules)
    for index, line in enumerate(lines):
        if part := facts.impossible_part(line):
            # The calls alone give the allowed values. A missing event may explain any other result.
            calls = [
                TraceLine(own.number, own.event)
                for own in lines[: index + 1]
                if not call_failed(own)
            ]
            follower = follower_for_any_rules(trace.header, trace.rules, keep_going=True)
            report = report_of(
                follower.follow_all([*calls, TraceLine(line.number, Observe(), None, part)])
            )
            last = report.violations[-1:]
            if last and last[0].line == line.number:
                violation = replace(last[0], event=type(line.event).__name__)
                explained = len({own.number for own in lines[:index]} - {line.number})
                return replace(report, explained=explained, violations=(violation,))
    return None
