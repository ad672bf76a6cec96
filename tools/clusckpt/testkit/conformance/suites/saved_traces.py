"""Record in a trace how a run checked it, so that `clusckpt check` reaches the same verdict."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import combinations
from pathlib import Path

from clusckpt.messages.text import shell_command
from clusckpt.oracle import judge
from clusckpt.oracle.common import system_header
from clusckpt.testkit.conformance.suites.result import Finding, Result
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.trace import Header, Trace


def session_header(header: Header, session: Session) -> Header:
    """Return a header that records how a session checks traces at this point."""
    own_choices = {reading.name: session.own_choices(reading) for reading in session.readings}
    return system_header(header, own_choices, is_class=session.is_class)


def saved_trace(finding: Finding, result: Result) -> Trace:
    """Return a finding's counterexample, with a header that records how it was checked."""
    trace, violation = finding.counterexample
    name = finding.shown_reading
    readings = [reading for reading in result.plan.readings if reading.name == name]
    # The run may have adopted some of its choices only after it checked this program.
    headers = [
        system_header(trace.header, {**result.own_choices, name: choices})
        for choices in _subsets(result.own_choices[name])
    ]
    for header in headers[:-1]:
        report = judge(header, trace.lines, readings, keep_going=False).reports[name]
        if (found := report.violation) and found == violation:
            return Trace(header, trace.lines)
    return Trace(headers[-1], trace.lines)


def check_command(reading: str, traces: Iterable[Path]) -> str:
    """Return the command that checks saved traces under a reading, given by name or path."""
    paths = (f"./{path}" if str(path).startswith("-") else str(path) for path in traces)
    return shell_command(("clusckpt", "check", "--reading", reading, *paths))


def _subsets(choices: Mapping[AmbiguityID, str]) -> Iterator[dict[AmbiguityID, str]]:
    for size in range(len(choices), -1, -1):
        yield from map(dict, combinations(choices.items(), size))
