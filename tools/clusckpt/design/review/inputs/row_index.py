"""Find the full rows that a damaged row can be, without comparing it with every one."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from clusckpt.importers.checkpoint_list import could_show, pieces_of, printed_parts

FullRow = tuple[str, ...]

_LAST_CHARACTER: Final = "\U0010ffff"


class RowIndex:
    """Rows, sorted by each text that a cell can show of them, and by that text reversed.

    A cut cell keeps its beginning or its end, so the rows that can match it are neighbours.
    """

    def __init__(self, rows: Iterable[FullRow]) -> None:
        """Sort the rows."""
        self._forwards = sorted((part, row) for row in rows for part in printed_parts(row))
        self._backwards = sorted((part[::-1], row) for part, row in self._forwards)

    def fitting(self, cells: Sequence[str]) -> set[FullRow]:
        """Return the rows of which some cells can be what is left."""
        ranges = (*self._candidates(pieces_of(cell)) for cell in cells)
        everything = self._forwards, range(len(self._forwards))
        entries, indexes = min(ranges, key=lambda found: len(found[1]), default=everything)
        candidates = {entries[index][1] for index in indexes}
        return {row for row in candidates if could_show(cells, row)}

    def _candidates(
        self, pieces: Sequence[str]
    ) -> Iterator[tuple[list[tuple[str, FullRow]], range]]:
        """Yield the entries that begin as a cell does, and those that end as it does."""
        # An uncut cell matches only its own text, and NUL is the first character.
        limit = _LAST_CHARACTER if len(pieces) > 1 else "\0"
        for entries, text in (self._forwards, pieces[0]), (self._backwards, pieces[-1][::-1]):
            first = bisect_left(entries, (text,))
            yield entries, range(first, bisect_left(entries, (text + limit,)))
