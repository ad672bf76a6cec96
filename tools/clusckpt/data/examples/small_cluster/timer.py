"""A node's capture timer: which checkpoints are dirty, and when they will be captured."""

from collections.abc import Callable
from dataclasses import dataclass, field

from .registry import Keys

Due = tuple[str, str]
"""A changed checkpoint: the folded name of its resource, and its file."""


@dataclass(slots=True)
class Timer:
    """A one-shot timer. When it expires, all changes since it was started are captured together.

    >>> now = 10.0
    >>> timer = Timer(0.5, lambda: now)
    >>> timer.mark(("SQL", "1.cpt"))
    >>> now = 10.25
    >>> timer.seconds_left(), timer.expired()
    (0.25, [])
    >>> now = 10.5
    >>> timer.seconds_left(), timer.expired(), timer.seconds_left()
    (0.0, [('SQL', '1.cpt')], None)
    """

    delay: float
    clock: Callable[[], float]
    runs: int = 0
    due: set[Due] = field(default_factory=set)
    at: float | None = None
    in_flight: dict[Due, Keys] = field(default_factory=dict)
    """Trees that have been read, and will be stored when the timer next expires."""

    def mark(self, changed: Due) -> None:
        """Mark a checkpoint as changed, and start the timer unless it is running."""
        self.due.add(changed)
        if self.at is None:
            self.at = self.clock() + self.delay

    def forget(self, resource: str) -> None:
        """Cancel all pending captures of a resource."""
        self.due = {due for due in self.due if due[0] != resource}
        self.in_flight = {due: tree for due, tree in self.in_flight.items() if due[0] != resource}

    def seconds_left(self) -> float | None:
        """Return the time until the timer expires, or None if it is not running."""
        return None if self.at is None else max(0.0, self.at - self.clock())

    def expired(self) -> list[Due]:
        """If the timer has expired, stop it and return the checkpoints to capture."""
        if self.at is None or self.clock() < self.at:
            return []
        due = sorted(self.due)
        self.due = set()
        self.at = None
        self.runs += 1
        return due
