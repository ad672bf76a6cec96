"""What people tell of a setting, as a timeline: what happened and was seen; and its causes.

Two nodes are enough for every timeline: the one where the service runs, and another.
"""

from dataclasses import dataclass
from enum import StrEnum


class Happening(StrEnum):
    """Something that happened to the setting, to its service, or to the nodes."""

    CHANGE = "change"
    """Somebody gave the setting the value that it should have."""
    SPOIL = "spoil"
    """Somebody gave it a value that turned out to be wrong, while the service was running."""
    START = "start"
    """The service was started, or started again, on the node where it was."""
    MOVE = "move"
    """The service went to the other node, and was started there."""
    WAIT = "wait"
    """Time passed, and nothing was started or moved."""
    GUEST = "guest"
    """A second service came to the node, which has a setting under the same key."""


class Seen(StrEnum):
    """How the setting was found."""

    RIGHT = "right"
    """As it should be."""
    WRONG = "wrong"
    """With the value from before the change, or with the one that turned out to be wrong."""
    MISSING = "missing"
    """It was not there at all."""
    BROKEN = "broken"
    """Nobody looked at it, but the service does not work there."""


@dataclass(frozen=True, slots=True)
class Step:
    """One happening, and what was seen after it where the service was, and on the other node.

    `running` says of a change whether the service was running then; None if that is not told.
    """

    happening: Happening
    here: Seen | None = None
    there: Seen | None = None
    running: bool | None = None


Timeline = tuple[Step, ...]
"""Steps in the order in which they happened."""


class Cause(StrEnum):
    """What makes a setting behave as it was told."""

    NOT_YET_THERE = "not yet there"
    """All is well: another node gets the setting when the service starts there."""
    CHANGED_WHILE_STOPPED = "changed while stopped"
    """It was changed while the service was stopped; the saved copy was put back at the start."""
    STARTED_OUTSIDE = "started outside"
    """As above, and for a time the service ran without the cluster having started it."""
    NOT_LISTED = "not listed"
    """The key is not on the list of what follows the service."""
    NOT_PUT_BACK = "not put back"
    """The saved copy could not be written on the other node."""
    MADE_ANEW = "made anew"
    """A script deleted the key and made it anew while the service was running."""
    NOT_SAVED_YET = "not saved yet"
    """The node failed before the cluster had saved the change."""
    BOUND = "bound"
    """The value is of use on one computer only, and is carried to the other all the same."""
    SHARED = "shared"
    """Two services have settings under the same key."""
    CHANGED_ELSEWHERE = "changed elsewhere"
    """It was changed on a node where the service was not."""
    RESOURCE_ANEW = "resource made anew"
    """The resource was deleted and created again, and its list went with it."""
    OLD_BACKUP = "old backup"
    """A backup of the cluster was restored, with the saved copy of that time."""
    COPY_LOST = "copy lost"
    """The key is on the list, but the file with its saved copy is gone."""
    OTHER_VIEW = "other view"
    """A 32-bit program has its key elsewhere than the one on the list is."""
