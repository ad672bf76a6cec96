"""Read the later lines of a trace, to find out which states are worth keeping.

A backup contains whichever copies were stored when it was made. If a root has three possible copies
at each of two backups, keeping both backups multiplies its rows by up to nine. But a backup matters
only to a line that restores or lists it. So the follower asks `reads_backup`, and forgets each
backup after the last such line, which makes those rows equal again.

`upcoming` returns the next lines, from which `guesses` chooses a version of a tree.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import islice
from typing import Final

from clusckpt.oracle.common.budget import spend
from clusckpt_model.backups import backup_id
from clusckpt_model.names import Folded
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine

WINDOW: Final = 2000
"""How many lines `upcoming` returns."""

UNREAD_BACKUP: Final = events.BackupClusterDatabase("<unread>")
"""Replaces a backup that no line reads. Only its status is checked, so no root takes part."""


class LookAhead:
    """A second reader of a trace. It reads nothing until it is asked."""

    def __init__(self, lines: Iterable[TraceLine]) -> None:
        """`lines` must be iterable more than once."""
        self._lines = lines
        self._rest: Iterator[TraceLine] | None = None
        self._window: deque[TraceLine] = deque()
        self._first = 0

    def reads_backup(self, path: str, index: int) -> bool:
        """Return whether the line at an index, or a later one, restores or lists a backup."""
        return self._last_reads.get(backup_id(path), -1) >= index

    @cached_property
    def _last_reads(self) -> Mapping[Folded, int]:
        return {
            backup_id(path): index
            for index, line in enumerate(self._lines)
            for path in backups_read_by(line)
        }

    def upcoming(self, index: int) -> Sequence[TraceLine]:
        """Return the next lines from an index on. The index must not decrease between calls."""
        self._rest = self._rest or iter(self._lines)
        passed = index - self._first
        self._first = index
        known = min(passed, len(self._window))
        for _ in range(known):
            self._window.popleft()
        skipped = passed - known
        self._window += islice(self._rest, skipped, skipped + WINDOW - len(self._window))
        spend(known)
        return self._window


def backups_read_by(line: TraceLine) -> list[str]:
    """Return the paths of the backups that a line restores or lists."""
    paths = [*line.observed.backup_files] if line.observed else []
    if isinstance(line.event, events.RestoreClusterDatabase):
        paths.append(line.event.path)
    return paths
