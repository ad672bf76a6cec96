"""Convert the rows of printed tables to objects, allowing for wrapped and misaligned rows."""

import re
from collections.abc import Iterable
from itertools import pairwise

from clusckpt.importers.powershell.checkpoints import is_checkpoint
from clusckpt.importers.powershell.columns import (
    CHECKPOINT_LISTING,
    Columns,
    cell_value,
    empty_required_column,
    possible_splits,
)
from clusckpt.importers.powershell.objects import CONTINUED, CmdletObject
from clusckpt.importers.powershell.trimmed_tables import checkpoint_row
from clusckpt.importers.reader import UnclearInput

CHECKPOINT_COLUMNS = {("resource", "name", "type", "key")[:count] for count in (2, 3, 4)}
CELL_GAP = re.compile(r"\S(?:  +|\|)\S")
"""A separator between cells, which distinguishes a row from the continuation of one cell."""


class RowParser:
    """Appends an object to `rows` for each table row, marked as unclear if it cannot be split."""

    def __init__(self, skipped: set[int]) -> None:
        """Start a file. The numbers of lines that are not understood are added to `skipped`."""
        self._skipped = skipped
        self._ambiguous: list[tuple[list[CmdletObject], int, list[CmdletObject]]] = []

    def add_row(self, rows: list[CmdletObject], columns: Columns, number: int, line: str) -> None:
        """Add a row of a Format-Table or Markdown table."""
        if _is_comment(line):
            self._skipped.add(number)
        try:
            cells = columns.cells(line)
        except UnclearInput as unclear:
            self._skipped.add(number)
            shifted = columns.names in CHECKPOINT_COLUMNS and CELL_GAP.search(line)
            if shifted and (row := row_with_resource(line)):
                self._skipped.discard(number)
                rows.append(CmdletObject(row, number, line))
            elif not _is_comment(line):
                if not CELL_GAP.search(line):
                    _mark_previous_unclear(rows, columns, number)
                rows.append(columns.unclear_row(number, line, str(unclear)))
            return
        missing = empty_required_column(cells)
        if rows and rows[-1].line == number - 1 and _may_be_wrapped(rows[-1], columns, cells):
            missing = missing or _missing_start(rows[-1], cells)
        if _is_comment(line):
            if missing is None:
                rows.append(columns.unclear_row(number, line, "the line may be a comment or a row"))
        elif missing is None:
            rows.append(
                CmdletObject({name: cell_value(cell) for name, cell in cells.items()}, number, line)
            )
        else:
            _mark_previous_unclear(rows, columns, number)
            self._skipped.add(number)
            reason = f"the row has no {missing}; it may continue the previous line"
            rows.append(columns.unclear_row(number, line, reason))

    def add_pushed_row(
        self, rows: list[CmdletObject], columns: Columns, number: int, line: str
    ) -> None:
        """Add a row of a cluster.exe table, in which a long name shifts the later cells."""
        splits = [
            CmdletObject(dict(zip(columns.names, cells, strict=True)), number, line)
            for cells in possible_splits(line, columns.starts)
            if columns.names != CHECKPOINT_LISTING or is_checkpoint(cells[-1])
        ]
        if not splits:
            _mark_previous_unclear(rows, columns, number)
        elif len(splits) > 1:
            self._ambiguous.append((rows, len(rows), splits))
        doubt = columns.unclear_row(
            number, line, "the row cannot be split into columns unambiguously"
        )
        rows.append(splits[0] if len(splits) == 1 else doubt)

    def resolve_ambiguous(self, objects: Iterable[CmdletObject]) -> None:
        """Resolve each row that has several splits, if just one gives a group seen elsewhere."""
        groups = {obj.properties.get("ownergroup") for obj in objects}
        for rows, place, splits in self._ambiguous:
            known = [obj for obj in splits if obj.properties.get("ownergroup") in groups]
            if len(known) == 1:
                rows[place] = known[0]


def row_with_resource(line: str) -> dict[str, object] | None:
    """Split a checkpoint row by its contents. Return None unless it includes the resource."""
    row = checkpoint_row(line)
    return row if row and "resource" in row else None


def _may_be_wrapped(previous: CmdletObject, columns: Columns, cells: dict[str, str]) -> bool:
    """Return whether the Resource of a checkpoint row may be the rest of the one above it.

    PowerShell narrows the first column only if all columns share the width equally. It wraps a
    cell only if the next word does not fit.
    """
    widths = {end - start - 1 for start, end in pairwise(columns.starts)}
    if columns.names not in CHECKPOINT_COLUMNS or len(widths) != 1:
        return False
    word = cells["resource"].partition(" ")[0]
    return len(f"{previous.properties.get('resource')} {word}") > widths.pop()


def _missing_start(previous: CmdletObject, cells: dict[str, str]) -> str | None:
    """Return what a checkpoint row lacks if it is only the rest of the row above it."""
    above, name = previous.properties, cell_value(cells["name"])
    has_type = str(above.get("type")).isdecimal()
    if cells.get("key") or cells.get("type"):
        return "Type" if has_type and not cells["type"] else None
    # Without the column Key, a name that has no backslash may be a provider.
    is_key = isinstance(name, str) and ("key" in cells or "\\" in name)
    is_rest = is_key and not is_checkpoint(cells["name"])
    return "whole Name" if is_rest and (has_type or is_checkpoint(str(above.get("name")))) else None


def _mark_previous_unclear(rows: list[CmdletObject], columns: Columns, number: int) -> None:
    """Mark the previous row as unclear, since this line may continue it, unless it ends in `|`."""
    if rows and rows[-1].line == number - 1 and not rows[-1].text.rstrip().endswith("|"):
        rows[-1] = columns.unclear_row(number - 1, rows[-1].text, CONTINUED)


def _is_comment(line: str) -> bool:
    return line.lstrip().startswith("#")
