"""How a run records a fault of the system under test, and the loss of that system."""

from dataclasses import dataclass

from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.system import (
    Fault,
)
from clusckpt_spec.formats.events import AnyEvent


@dataclass(frozen=True, slots=True)
class RecordedFault:
    """A fault, a program that causes it, how often it occurred, and the calls up to it.

    `note` gives the size of a large program in which it first occurred.
    """

    fault: Fault
    program: Program
    times: int = 1
    sent: tuple[AnyEvent, ...] | None = None
    is_shrunk: bool = False
    note: str = ""


class SystemLost(Exception):
    """The system under test faults on every program, or can no longer be started."""
