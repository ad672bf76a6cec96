"""The lengths of time that we assume where a log states none, and the gaps that a log leaves.

Windows has no fixed limit: a resource can stay pending for as long as its DLL reports progress
within its `PendingTimeout`, and the heartbeat settings decide when a crash is noticed.

A request that never returned shows no work in progress, and nor does a refused one. A longer time
excuses nothing else: the restore still precedes `Started`, and a write before `Stopped` is saved.
If a violation would disappear with a longer time, the report says so. For wrong data in more than
2,000 lines, that is not tried.
"""

from enum import Enum, auto
from typing import Final

from clusckpt_spec.formats.trace import Header

PENDING_SECONDS: Final = 180
"""How long a start or a stop may last, if neither the header nor a line shows a longer time."""

STOP_SECONDS: Final = 30
"""How long a stop usually lasts after `Stopped`, if no line shows a longer time."""

CALL_SECONDS: Final = 0.1
"""How long a read or a write without `done` may have taken. It is usually far shorter."""

BEAT_LATENESS: Final = 2
"""How long after its next `Alive` was due an application may still finish a write."""

DETECTION_SECONDS: Final = 60
"""How long the cluster may take to notice a crash or a death, if the header states no time."""

CAPTURE_SECONDS: Final = 60
"""The longest ordinary capture delay, if the header states none.

It is far longer than the three seconds between the captures in the log of KB897666.
"""


class Gap(Enum):
    """Something that a log does not say. `gaps` describes how the usual run fills it."""

    TIME_OF_DEATH = auto()
    STOP_OR_DEATH = auto()
    LENGTH_OF_STOP = auto()


def capture_seconds(header: Header) -> float:
    """Return the longest capture delay of the ordinary run."""
    return CAPTURE_SECONDS if header.capture_delay is None else header.capture_delay
