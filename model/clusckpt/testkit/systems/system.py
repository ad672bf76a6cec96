"""An implementation: whatever answers calls about a cluster, so that its answers can be judged.

A live process behind an adapter, a human at a console, the reference model itself: the
conformance run sees no difference. (The fourth kind, a log only, is judged by `clusckpt check`.)
"""

from dataclasses import dataclass
from enum import StrEnum
from typing import Protocol, runtime_checkable

from clusckpt.files.messages import escaped
from clusckpt_spec.formats.adapter import Answer, Capabilities, ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation


class SystemUnderTest(Protocol):
    """Answers calls about one cluster, which `reset` sets up anew.

    Every method raises `SystemFault` if no usable answer comes.
    """

    def initialize(self) -> Capabilities:
        """Who it is, and which calls and observations it has."""
        ...

    def reset(self, start: ResetParams) -> None:
        """Set the cluster up as it is to stand at the start of a program."""
        ...

    def call(self, event: AnyEvent) -> Answer:
        """Make a call, wait for what it sets going, and tell what it returned."""
        ...

    def observe(self, wanted: ObserveParams) -> Observation:
        """Look at the cluster as it is now."""
        ...

    def close(self) -> None:
        """End it, with everything that it has started; may be called twice."""
        ...


@runtime_checkable
class Guided(Protocol):
    """A system that wants to know how far a run has come: a person who makes the calls by hand."""

    def begins(self, number: int, of: int, calls: int) -> None:
        """Hear that a program begins, and how many calls it has at most."""
        ...


class FaultKind(StrEnum):
    """What kept an implementation from answering: each is reported as what it is."""

    NOT_STARTED = "not started"
    HANGS = "hangs"
    CRASHED = "crashed"
    FLOODS = "floods"
    OUT_OF_ORDER = "answers out of order"
    GARBAGE = "garbage on standard output"
    REFUSES = "refuses"
    """It answered with an error of JSON-RPC that does not say what has happened."""
    UNSUPPORTED = "does not support"
    """It answered that it cannot make this call, or not here: nothing happened."""
    WRONG_ANSWER = "wrong answer"
    """It answered with JSON that is not what the method's result must be."""
    LEFT_BEHIND = "leaves children behind"


@dataclass(frozen=True, slots=True)
class Fault:
    """One fault: its kind, the method that was asked, what came, and what to do about it.

    What came is often text of the implementation, which must not steer the terminal it is shown on.
    """

    kind: FaultKind
    method: str
    detail: str
    advice: str

    def __post_init__(self) -> None:
        """Keep what came without control characters."""
        object.__setattr__(self, "detail", escaped(self.detail))


class SystemFault(Exception):
    """An implementation gave no usable answer."""

    def __init__(self, fault: Fault) -> None:
        """Carry the fault."""
        super().__init__(f"{fault.kind}: {fault.method}: {fault.detail}")
        self.fault = fault
