"""The interface of a system under test, and the faults that it can raise.

A conformance run treats an adapter process, a Python object, a person at a console and the
reference model alike. Recorded logs are checked by `clusckpt check` instead.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final, Protocol, runtime_checkable

from clusckpt.messages.text import escaped
from clusckpt_spec.formats.adapter import Answer, Capabilities, ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation


class SystemUnderTest(Protocol):
    """An implementation that executes calls on one cluster at a time, which `reset` recreates.

    Every method raises `SystemFault` if it gets no usable response.
    """

    def initialize(self) -> Capabilities:
        """Return the implementation's name, and the calls and observations that it supports."""
        ...

    def reset(self, start: ResetParams) -> None:
        """Set up the initial state of a program."""
        ...

    def call(self, event: AnyEvent) -> Answer:
        """Make a call, wait for its effects to complete, and return its result."""
        ...

    def observe(self, wanted: ObserveParams) -> Observation:
        """Return the requested parts of the current state."""
        ...

    def close(self) -> None:
        """Stop the system and everything that it started. May be called more than once."""
        ...


@runtime_checkable
class Restartable(Protocol):
    """A system under test that can be restarted after a fault."""

    def restart(self) -> object:
        """Restart the system.

        Raises:
            SystemFault: if it does not start.
        """
        ...


@runtime_checkable
class ListsSubkeys(Protocol):
    """A system under test that can show subkeys which no test has named."""

    def list_subkeys(self, node: str, key: str) -> Sequence[str]:
        """Return the names of the direct subkeys of an existing key."""
        ...


@runtime_checkable
class ShowsProgress(Protocol):
    """A system under test that displays the progress of a run, such as the console."""

    def start_program(self, number: int, of: int, calls: int) -> None:
        """Announce that program `number` of `of` is starting, with at most `calls` calls."""
        ...


def error_output(system: SystemUnderTest) -> tuple[str, ...]:
    """Return the last lines that an adapter has written to standard error since its reset."""
    return tuple(getattr(system, "error_lines", tuple)())


def output_lines(title: str, lines: Sequence[str]) -> list[str]:
    """Format the output of a system as part of a counterexample."""
    return [f"   {'' if n else title:8} {escaped(line)}" for n, line in enumerate(lines)]


class FaultKind(StrEnum):
    """The reason why a system under test gave no usable response."""

    NOT_STARTED = "not started"
    HANGS = "hangs"
    CRASHED = "crashed"
    RAISES = "raises"
    """A method of a Python class raised an exception."""
    FLOODS = "floods"
    OUT_OF_ORDER = "answers out of order"
    GARBAGE = "garbage on standard output"
    REFUSES = "refuses"
    """It returned a JSON-RPC error that leaves the effect of the call unknown."""
    UNSUPPORTED = "does not support"
    """It reported that the call is unsupported or impossible here, and had no effect."""
    WRONG_ANSWER = "wrong answer"
    """It returned JSON that does not match the schema for the method's result."""
    LEFT_BEHIND = "leaves children behind"


PROMPT_FAULTS: Final = (FaultKind.RAISES, FaultKind.CRASHED, FaultKind.REFUSES)
"""The faults that are cheap to repeat. Each hang would take the whole timeout."""


@dataclass(frozen=True, slots=True)
class Fault:
    """A failure to get a usable response: its kind, the method called, details and a hint.

    `detail` often quotes the implementation's output, so its control characters are escaped.
    """

    kind: FaultKind
    method: str
    detail: str
    advice: str
    output: tuple[str, ...] = field(default=(), compare=False)
    """The lines of the traceback or of standard error."""

    def __post_init__(self) -> None:
        """Escape control characters in the details."""
        object.__setattr__(self, "detail", escaped(self.detail))


class SystemFault(Exception):
    """The system under test gave no usable response."""

    def __init__(self, fault: Fault) -> None:
        """Wrap a fault."""
        super().__init__(f"{fault.kind}: {fault.method}: {fault.detail}")
        self.fault = fault
        for line in output_lines("stderr", fault.output):
            self.add_note(line)
