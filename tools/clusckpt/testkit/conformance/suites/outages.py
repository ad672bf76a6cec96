"""Detect a cluster that has stopped working during a run.

An adapter refuses what it does not support, and may still pass. One whose cluster has gone down
refuses in the same way. Only a call that it once accepted distinguishes the two, so a run that ends
with refusals repeats an earlier program up to that call.
"""

from collections import Counter
from collections.abc import Callable
from itertools import takewhile
from typing import Final, NamedTuple

from clusckpt.testkit.conformance.execution.checked_run import Execution, calls_of
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.endings import Ending, Stop
from clusckpt.testkit.systems.system import Fault
from clusckpt_spec.formats.adapter import ResetParams

_BASIC_CALLS: Final = (
    "OnlineClusterResource",
    "MoveClusterGroup",
    "OfflineClusterResource",
    "RegSetValueEx",
    "RegCreateKeyEx",
    "RegDeleteValue",
    "RegDeleteTree",
    "CaptureDelayPasses",
)
"""Each can stop working alone. For example, a reset and a write need no Cluster service."""

_MIN_REFUSING_PROGRAMS: Final = 2
"""A refusal in one program is common, such as that of a move to a node that is down."""


class Repeat(NamedTuple):
    """Calls that the system once accepted. None of them disrupts a cluster."""

    program: Program
    shared_start: ResetParams | None
    """The reset that it shared with other programs. The system may refuse a part of that alone."""


class OutageDetector:
    """Records the refusals with which a run ends, and the programs that it could repeat.

    Attributes:
        refused_programs: how many of the latest programs the system has refused entirely.
        latest_refusal: the name and the message of the latest refusal that suggests an outage.
    """

    def __init__(self) -> None:
        """Start before the first program."""
        self.refused_programs = 0
        self.latest_refusal = ""
        self._shared_start: ResetParams | None = None
        # By the name of a call: the first program that led up to it without a disruption.
        self._repeats: dict[str, Repeat] = {}
        # By the name of a call: how many programs have refused it since it was last accepted.
        self._refusing_programs: Counter[str] = Counter()

    def add_reset(self, start: ResetParams, refusal: Fault | None) -> None:
        """Record a reset for several programs."""
        if refusal:
            self.refused_programs += 1
            self.latest_refusal = f"reset: {refusal.detail}"
        else:
            self._shared_start = start

    def add_program(self, execution: Execution, ending: Ending) -> None:
        """Record which calls of a program were accepted, and which were refused."""
        accepted = calls_of(execution.trace.lines)
        for call in accepted:
            del self._refusing_programs[type(call).__name__]
        self._refusing_programs.update(execution.unsupported.keys())
        if accepted:
            self.refused_programs = 0
        elif ending is Ending.REFUSED:
            self.refused_programs += 1
        for name, message in execution.refusals.items():
            if ending is Ending.REFUSED or name in _BASIC_CALLS:
                self.latest_refusal = f"{name}: {message}"
        harmless = tuple(takewhile(lambda call: not call.traits.risk, accepted))
        for length, call in enumerate(harmless, start=1):
            name = type(call).__name__
            if name not in self._repeats:
                program = Program(execution.program.start, harmless[:length])
                self._repeats[name] = Repeat(program, self._shared_start)

    def outage(self, run: Callable[[Repeat], object]) -> Stop | None:
        """Return why the run cannot pass, if the system now refuses what it once accepted.

        `run` executes a program and records it here, so an accepted call clears its count.
        """
        if self.refused_programs and self._repeats:
            first_call = next(iter(self._repeats))
            run(self._repeats[first_call])
        if self.refused_programs:
            return Stop.REFUSES_EVERYTHING
        for name in _BASIC_CALLS:
            if name in self._repeats and self._refusing_programs[name] >= _MIN_REFUSING_PROGRAMS:
                run(self._repeats[name])
                if self._refusing_programs[name]:
                    return Stop.SERVICE_STOPPED
        return None
