"""Monitors: runtime checks on single steps of the reference model, used by the property tests.

They cover what the agreement check with the transition system does not: groups, control codes, the
quorum, key containers and the event log. They are written from the documents, independently of the
model's implementation. Start with `monitor`; `run` applies them to a sequence of events.
"""

from tests.monitors import codes, groups, quorum, restores
from tests.monitors.monitor import Violation, monitors
from tests.monitors.run import (
    Program,
    RecordedEvent,
    Run,
    first_violation,
    shrink_run,
    start_run,
)

__all__ = [
    "Program",
    "RecordedEvent",
    "Run",
    "Violation",
    "codes",
    "first_violation",
    "groups",
    "monitors",
    "quorum",
    "restores",
    "shrink_run",
    "start_run",
]
