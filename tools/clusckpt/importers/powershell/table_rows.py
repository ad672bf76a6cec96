"""Convert the rows of printed tables to objects, allowing for wrapped and misaligned rows."""

import re
from collections.abc import Container, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace

from clusckpt.importers.pasted_text import ELLIPSES
from clusckpt.importers.powershell.checkpoints import is_checkpoint
from clusckpt.importers.powershell.columns import (
    CHECKPOINT_LISTING,
    PRINT_IN_FULL,
    Columns,
    cell_value,
    empty_required_column,
)
from clusckpt.importers.powershell.damaged_cells import NO_ROOM_FOR_ELLIPSIS
from clusckpt.importers.powershell.objects import CONTINUED, WRAPPED, CmdletObject, LostValue
from clusckpt.importers.powershell.outputs import CommandOutput
from clusckpt.importers.powershell.trimmed_tables import checkpoint_row
from clusckpt.importers.reader import UnclearInput
from clusckpt.messages.text import quoted

CHECKPOINT_COLUMNS = {("resource", "name", "type", "key")[:count] for count in (2, 3, 4)}
CELL_GAP = re.compile(r"\S(?:  +|\|)\S")
"""A separator between cells, which distinguishes a row from the continuation of one cell."""

_REST_OF_EXPRESSION = re.compile(
    r"(?:and|or)\s*+(?:[(\[]|\Z)|\(++\[|\[?[^\[]*\]\s*+(?:\)|\Z|(?:and|or)\b)", re.IGNORECASE
)
_UNFINISHED = re.compile(r"[^\])]\Z")
_WINDOWS_PROVIDER = re.compile(r"Microsoft (?:[\w -]+ Provider|(?:Base|Enhanced|Strong|RSA)\b)")


@dataclass(slots=True)
class Table:
    """Appends an object to an output for each row of one table, marked if it is damaged.

    `skipped` gets the numbers of the lines that are not understood.
    """

    columns: Columns
    output: CommandOutput
    skipped: set[int]
    _above: tuple[int, Mapping[str, str]] = 0, frozendict()
    """The number and the cells of the last line that belongs to a row."""
    _widest: int = 0
    """The least width of the last column."""
    _filled: list[int] = field(default_factory=list)
    """The rows whose last cell fills a column that is too narrow for an ellipsis."""
    _ambiguous: list[tuple[int, list[CmdletObject]]] = field(default_factory=list)

    def add_row(self, number: int, line: str) -> None:
        """Add a line of a Format-Table or Markdown table."""
        rows = self.output.objects
        columns = self.columns
        if _is_comment(line):
            self.skipped.add(number)
        if self._continues_expression(number, line):
            self._add_unclear(number, line, "the line continues an expression", may_continue=True)
            return
        if self._ends_before_expression(line):
            self._add_unclear(number, line, "the end of the row is lost", may_continue=False)
            return
        try:
            cells = columns.cells(line)
        except UnclearInput as unclear:
            self._add_misaligned(number, line, str(unclear))
            return
        missing = empty_required_column(cells)
        if _is_comment(line):
            if missing is None:
                rows.append(columns.unclear_row(number, line, "the line may be a comment or a row"))
        elif self._follows_row(number) and (missing or self._continues(cells)):
            self._join(number, line, cells)
        elif missing:
            self._add_unclear(number, line, f"the row has no {missing}", may_continue=True)
        else:
            self._note_cells(number, line, cells)
            values = {name: cell_value(cell) for name, cell in cells.items()}
            rows.append(CmdletObject(values, number, line))

    def _ends_before_expression(self, line: str) -> bool:
        """A cut name fills its column, so an ellipsis that ends a line earlier has cut the row.

        One cell is the gap between the columns. A double-width character may leave another empty.
        """
        columns = self.columns
        if "dependencyexpression" not in columns.names[1:] or not columns.starts:
            return False
        return line.endswith(ELLIPSES) and columns.width(line) < columns.starts[-1] - 2

    def _continues_expression(self, number: int, line: str) -> bool:
        """Return whether a line at the margin is the rest of the dependencies in the row above."""
        if "dependencyexpression" not in self.columns.names[1:] or line.startswith(" "):
            return False
        above = self._above[1].get("dependencyexpression", "") if self._follows_row(number) else ""
        is_unfinished = above == cell_value(above) and _UNFINISHED.search(above)
        return bool(_REST_OF_EXPRESSION.match(line) or (is_unfinished and "]" in line))

    def _note_cells(self, number: int, line: str, cells: Mapping[str, str]) -> None:
        self._above = number, cells
        if starts := self.columns.starts:
            width = self.columns.width
            self._widest = max(self._widest, width(line) - starts[-1])
            last = cells[self.columns.names[-1]]
            room = self.columns.ends[-1] - starts[-1] - width(last)
            is_filled = room == 0 or 0 < room < width(last[-1:])  # A wide character needs two.
            self._filled += [len(self.output.objects)] if is_filled else []

    def _add_misaligned(self, number: int, line: str, reason: str) -> None:
        is_shifted = self.columns.names in CHECKPOINT_COLUMNS and CELL_GAP.search(line)
        if is_shifted and (row := row_with_resource(line)):
            self.output.objects.append(CmdletObject(row, number, line))
            return
        if self._follows_row(number) and self.output.formats_with("wrap"):
            with suppress(UnclearInput):  # The rest of a cell can begin with a space.
                self._join(number, line, self.columns.cells(line, allows_indent=True))
                return
        self.skipped.add(number)
        if not _is_comment(line):
            self._add_unclear(number, line, reason, may_continue=not CELL_GAP.search(line))

    def _add_unclear(self, number: int, line: str, reason: str, *, may_continue: bool) -> None:
        """Add a line that is no row. The row above is unclear too if the line may continue it."""
        rows = self.output.objects
        is_below = rows and rows[-1].line == number - 1 and not rows[-1].text.rstrip().endswith("|")
        if may_continue and is_below:
            rows[-1] = self.columns.unclear_row(number - 1, rows[-1].text, CONTINUED)
        self.skipped.add(number)
        rows.append(self.columns.unclear_row(number, line, reason))

    def _follows_row(self, number: int) -> bool:
        return bool(self.columns.starts) and self._above[0] == number - 1 > 0

    def _continues(self, cells: Mapping[str, str]) -> bool:
        """Return whether a line with every required cell is only the rest of the row above."""
        above = self._above[1]
        starts = self.columns.starts
        if (owners := above.get("ownernodes", "")) and "ownernodes" in cells:
            has_ended = owners != cell_value(owners) or owners.endswith("}")
            return not has_ended and (owners.startswith("{") or self._is_joined())
        if any(cell != cell_value(cell) for cell in cells.values()):
            return False  # A table either cuts or wraps.
        # PowerShell wraps a cell only if its next word does not fit.
        ends = (*starts[1:], starts[-1] + self._widest + 1)
        could_wrap = all(
            self.columns.width(f"{above[name]} {cell.partition(' ')[0]}") >= end - start
            and above[name]
            for (name, cell), start, end in zip(cells.items(), starts, ends, strict=True)
            if cell
        )
        if self.columns.names not in CHECKPOINT_COLUMNS:
            return could_wrap and "state" not in cells and self.output.formats_with("wrap")
        may_wrap = self.output.commands is None or self.output.formats_with("wrap")
        may_wrap |= "key" in cells and "\\" not in cells["name"]  # A view can wrap too.
        is_start = is_checkpoint(cells["name"]) or _WINDOWS_PROVIDER.match(cells["name"])
        has_type = str(self.output.objects[-1].properties.get("type")).isdecimal()
        is_container = cells.get("type") or (cells.get("key") and not has_type)
        return could_wrap and may_wrap and not (is_start or is_container)

    def _is_joined(self) -> bool:
        return self.output.objects[-1].line != self._above[0]

    def _join(self, number: int, line: str, cells: Mapping[str, str]) -> None:
        """Add the rest of some cells to the last row. Whether a space was there is not known."""
        row = self.output.objects[-1]
        reason = f"{WRAPPED.reason}; print it with {PRINT_IN_FULL}"
        values = dict(row.properties)
        for name in filter(cells.get, cells):
            start = value.shown if isinstance(value := values[name], LostValue) else value
            values[name] = LostValue(reason, f"{start} {cells[name]}")
        self.output.objects[-1] = replace(row, properties=values, text=f"{row.text} {line.strip()}")
        self._above = number, cells

    def add_pushed_row(self, number: int, line: str) -> None:
        """Add a row of a cluster.exe table, in which a long name shifts the later cells."""
        rows = self.output.objects
        columns = self.columns
        splits = [
            CmdletObject(dict(zip(columns.names, cells, strict=True)), number, line)
            for cells in columns.splits(line)
            if columns.names != CHECKPOINT_LISTING or is_checkpoint(cells[-1])
        ]
        if len(splits) == 1:
            rows.append(splits[0])
            return
        reason = "the row cannot be split into columns unambiguously"
        self._add_unclear(number, line, reason, may_continue=not splits)
        self.skipped.discard(number)
        self._ambiguous.append((len(rows) - 1, splits))

    def finish(self, groups: Container[object]) -> None:
        """Settle the rows that depend on later ones. `groups` are all that the file names."""
        rows = self.output.objects
        for place, splits in self._ambiguous:
            known = [obj for obj in splits if obj.properties.get("ownergroup") in groups]
            if len(known) == 1:
                rows[place] = known[0]
        # The first rows can set the widths, unless -AutoSize waits for all. It makes room for Key.
        name = self.columns.names[-1]
        is_sized = self.output.formats_with("autosize") and self._widest >= len(name)
        is_narrow = self._widest <= NO_ROOM_FOR_ELLIPSIS and name not in {"id", "state", "type"}
        if is_narrow and not is_sized:
            for place in self._filled:
                if isinstance(shown := rows[place].properties[name], str):
                    reason = f"may be truncated: {quoted(shown)}; print it with Format-List"
                    values = {**rows[place].properties, name: LostValue(reason, f"{shown}...")}
                    rows[place] = replace(rows[place], properties=values)


def row_with_resource(line: str) -> dict[str, object] | None:
    """Split a checkpoint row by its contents. Return None unless it includes the resource."""
    row = checkpoint_row(line)
    return row if row and "resource" in row else None


def _is_comment(line: str) -> bool:
    return line.lstrip().startswith("#")
