"""Get the verdict on one trace from the command, the library, the plugin, conform and the machine.

Each function returns the verdict and, for a rejected trace, the line of its first violation. A
reading of None selects the route's default.
"""

import json
from contextlib import suppress

from msgspec.structs import replace

import clusckpt
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, Unspecified
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.conformance.suites.saved_traces import session_header
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.adapter import Answer, ResetParams
from clusckpt_spec.formats.trace import Observation, Trace
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import run

EVERYTHING = ModelSystem(WINDOWS_OBSERVED).initialize()
BLACK_BOX = replace(EVERYTHING, observes=("registry",))


def _line_of(report):
    return report.violation and report.violation.line


def by_command(
    trace, reading, folder, *, strict=False, assume_failures=False, allow_untested=False
):
    """Run `clusckpt check`. Its text, its JSON and its exit status must agree."""
    path = folder / "trace.jsonl"
    path.write_text(dump_trace(trace), encoding="utf-8")
    options = ["--assume-failures" if assume_failures else "--no-assume-failures"]
    options += ["--allow-untested"] * allow_untested
    options += ["--strict"] * strict + (["--reading", reading.name] if reading else [])
    text, document = (run("check", path, *options, "--format", form) for form in ("text", "json"))
    (report,) = json.loads(document.stdout)["traces"]
    status = {"conforms": 0, "violates": 1}.get(report["verdict"], 3)

    assert text.stdout.split()[0] == report["verdict"]
    assert (text.returncode, document.returncode) == (status, status)
    return report["verdict"], next((found["line"] for found in report.get("violations", ())), None)


def by_library(trace, reading, *, assume_failures=False, **options):
    """Call `clusckpt.check`."""
    (report,) = clusckpt.check(
        trace, reading=reading, assume_failures=assume_failures, other_readings=False, **options
    ).traces
    return report.verdict, next((found.line for found in report.violations), None)


def by_replay(trace, reading):
    """Call `clusckpt.replay`, which has no options."""
    report = clusckpt.replay(trace.header, trace.lines, clusckpt.rulebook(reading))
    return report.kind.value, _line_of(report)


def by_plugin(trace, reading, **options):
    """Record every line, even after a violation. The exception must agree with the judgement."""
    oracle = CheckpointOracle([reading], **options) if reading else CheckpointOracle(**options)
    oracle.begin(trace.header)
    for line in trace.lines:
        times = {name: getattr(line, name) for name in ("at", "done", "clock")}
        with suppress(RuleBroken):
            oracle.saw(line.event, returned=line.returned, observed=line.observed, **times)
    judgement = oracle.judgement

    assert _raised(oracle.check) == (judgement.kind if oracle.is_broken else "conforms")
    return judgement.kind.value, _line_of(judgement.deciding_report)


def _raised(action):
    try:
        action()
    except RuleBroken as error:
        return "unspecified" if isinstance(error, Unspecified) else "violates"
    return "conforms"


class Playback:
    """A system under test that returns the results that a trace records."""

    def __init__(self, trace, capabilities):
        """Start before the first line."""
        self._lines, self._capabilities, self.calls = trace.lines, capabilities, 0

    def initialize(self):
        """Return the capabilities."""
        return self._capabilities

    def reset(self, _):
        """Go back to the first line."""
        self.calls = 0

    def call(self, event):
        """Return the results of the next line, which must have this event."""
        line = self._lines[self.calls]
        assert event == line.event
        self.calls += 1
        self._seen = seen = line.observed or Observation()
        return Answer(line.returned, seen.output, seen.bytes_returned)

    def observe(self, _):
        """Return the observation of the last line."""
        return self._seen

    def close(self):
        """Do nothing."""


class _AnyKeys(Sandbox):
    def confine(self, program, *_):
        return program


def by_conform(trace, reading, capabilities=EVERYTHING):
    """Run a trace's program as `conform` does. Also return the trace as `conform` saves it."""
    header, plan = trace.header, Plan(sandbox=_AnyKeys()) if reading is None else None
    plan = plan or Plan((reading,), sandbox=_AnyKeys())
    session = session_for(Playback(trace, capabilities), capabilities, plan)
    start = ResetParams(header.cluster, header.registry, header.containers)
    execution = session.run_program(Program(start, tuple(line.event for line in trace.lines)))
    report = execution.judgement.reports[(reading or WINDOWS_OBSERVED).name]
    saved = Trace(session_header(header, session), trace.lines)
    return (report.kind.value, _line_of(report)), saved


def by_machine(trace, reading, capabilities=EVERYTHING):
    """Perform a trace's events on a `CheckpointMachine`."""
    system = Playback(trace, capabilities)

    class Machine(CheckpointMachine):
        def reset(self, *_):
            self._adapter = system
            super().reset(trace.header.cluster, trace.header.registry)

    if reading:
        Machine.reading = reading
    machine = Machine()
    verdict = _raised(lambda: [machine.perform(line.event) for line in trace.lines])
    return verdict, None if verdict == "conforms" else system.calls + 1
