"""Find the columns of a printed table and split its rows into cells.

Column positions come from the dashed line under the header, which works in any language. A row that
does not line up with the dashes is rejected.

`cluster res`, `cluster group` and `cluster node` never truncate. A cell takes at least its column's
width plus one space, so a long name pushes the later cells to the right. Any table with a resource
column and a checkpoint column is read as a checkpoint list, because the help describes what
`cluster res /checkpoints` lists but no available document shows its layout.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice, pairwise, repeat, zip_longest
from typing import Final, Self

from clusckpt.importers.pasted_text import ELLIPSES, is_printable
from clusckpt.importers.powershell.objects import CmdletObject, LostValue
from clusckpt.importers.powershell.padding import Padding, laid_out, without_fillers
from clusckpt.importers.reader import UnclearInput, reject_if
from clusckpt.messages.text import counted, quoted

_PROPERTIES: Final = {
    ("resource", "group", "node", "status"): ("name", "ownergroup", "ownernode", "state"),
    ("group", "node", "status"): ("name", "ownernode", "state"),
    ("node", "node id", "status"): ("name", "id", "state"),
}
"""The cmdlet property names that correspond to the column headers of cluster.exe."""
_BY_WIDTH: Final = {
    (20, 20, 15): ("name", "ownergroup", "ownernode", "state"),
    (20, 15): ("name", "ownernode", "state"),
    (14, 7): ("name", "id", "state"),
}
"""The same mapping for localized headers, keyed by the widths of all columns but the last.

The widths are assumed to be the same in every language; no localized output was available.
"""
CHECKPOINT_LISTING: Final = ("resource", "name")
_CHECKPOINTS = re.compile(r"[\w ]{0,40}?(?:check ?points?(?: ?names?)?|registry ?keys?)")

_RESOURCE = {"resource", "resourcename", "resource name"}

_END_OF_WORD = re.compile(r"(?<=\S) ")
_MAX_SPLITS = 100
"""The maximum number of splits tried for one row. Real rows have only a few."""


def properties_of(header: tuple[str, ...], *widths: int) -> tuple[str, ...] | None:
    """Return the cmdlet property names for a known non-cmdlet table, or None for other tables.

    >>> properties_of(("resource", "registry checkpoint")), properties_of(("resource", "name"))
    (('resource', 'name'), None)
    """
    if (
        len(header) == len(CHECKPOINT_LISTING)
        and header[0] in _RESOURCE
        and _CHECKPOINTS.fullmatch(header[1])
    ):
        return CHECKPOINT_LISTING
    return _PROPERTIES.get(header) or _BY_WIDTH.get(widths[:-1])


def possible_splits(line: str, starts: tuple[int, ...]) -> list[tuple[str, ...]]:
    """Return the possible ways to split a cluster.exe row into cells, or [] if it is not a row.

    >>> possible_splits("SQL Agent (A) G1   Online", (0, 7, 12))
    [('SQL Agent (A)', 'G1', 'Online')]
    """
    widths = [end - start - 1 for start, end in pairwise(starts)]
    return [*islice(_pushed_cells(line.rstrip(), starts[0], widths), _MAX_SPLITS)]


def _pushed_cells(line: str, start: int, widths: list[int]) -> Iterator[tuple[str, ...]]:
    """Yield each split of the rest of a line. A cell ends at its width or after a later word."""
    if not widths:
        if line[start : start + 1].strip():
            yield (line[start:],)
        return
    width, *others = widths
    longer = (match.start() for match in _END_OF_WORD.finditer(line, start + width + 1))
    for end in (start + width, *longer):
        cell = line[start:end].strip()
        if "  " in cell:
            return
        aligned = line[start : start + 1] != " " or cell.isdigit()  # numbers are right-aligned
        if cell and aligned and line[end : end + 1] == " ":
            yield from ((cell, *rest) for rest in _pushed_cells(line, end + 1, others))


_DASHED = re.compile(r" *+-{2,}+(?: ++-{2,}+)*+ ++-++ *+| *+-{2,}+(?: ++-{2,}+)++ *+")
_PIPED = re.compile(r" *+\|?+ *+:?+-++:?+ *+\|[-:| ]*+")
_PIPE = re.compile(r"(?<!\\)\|")
_DASHES = re.compile("-+")
_LEFT_ALIGNED = {
    "clusterobject",
    "dependencyexpression",
    "group",
    "key",
    "name",
    "ownergroup",
    "ownernode",
    "ownernodes",
    "resource",
    "resourcetype",
}
"""Columns of names and lists. Format-Table may right-align others, such as numbers and states."""
_NEVER_EMPTY = {
    name.lower(): name
    for name in (
        "ClusterObject",
        "Group",
        "Name",
        "OwnerGroup",
        "OwnerNode",
        "OwnerNodes",
        "Resource",
        "ResourceType",
        "State",
    )
}
PRINT_IN_FULL = "Format-Table -AutoSize | Out-String -Width 4096"
"""The pipeline that prints a table without truncating any cell."""
LIST_CHECKPOINTS: Final = (
    "Get-ClusterCheckpoint | Format-Table Resource, Name, Type, Key -AutoSize "
    "| Out-String -Width 4096"
)
"""The columns are named because a table otherwise has only those of its first row."""
LIST_GROUPS: Final = f"Get-ClusterGroup | {PRINT_IN_FULL}"
LIST_DEPENDENCIES: Final = f"Get-ClusterResource | Get-ClusterResourceDependency | {PRINT_IN_FULL}"
LIST_OWNERS: Final = (
    f"$FormatEnumerationLimit = -1; Get-ClusterResource | Get-ClusterOwnerNode | {PRINT_IN_FULL}"
)


def is_dashed(line: str) -> bool:
    """Return whether a line is the dashed line of a table with at least two columns.

    >>> is_dashed("--------    ----"), is_dashed("|---|:--|"), is_dashed("---")
    (True, True, False)
    """
    return (_PIPED if "|" in line else _DASHED).fullmatch(line) is not None


def cell_value(cell: str) -> str | LostValue:
    """Return the text of a table cell or list value, or a `LostValue` if it is truncated.

    >>> cell_value("{N1, N2} "), cell_value("{N1, N2...}") == "{N1, N2...}"
    ('{N1, N2}', False)
    """
    written = cell.strip(" ")
    at_an_end = written.startswith(ELLIPSES) or written.rstrip("}").endswith(ELLIPSES)
    if not at_an_end and ELLIPSES[1] not in written:
        return written
    again = (
        "after setting $FormatEnumerationLimit = -1"
        if written.endswith("}")
        else f"with {PRINT_IN_FULL}"
    )
    return LostValue(f"is truncated: {quoted(written)}; print it {again}", written)


COLUMN_LIMIT = 100
"""The maximum number of columns in a table. The cmdlets print four."""


@dataclass(frozen=True, slots=True)
class Columns:
    """The layout of one table: lower-case column names, and where their dashes start and end.

    A cell extends beyond its dashes on one side only. `pushes` is true for cluster.exe tables,
    where a long name shifts the later cells. A Markdown table has no fixed positions, so its
    `starts` is empty.
    """

    names: tuple[str, ...]
    starts: tuple[int, ...]
    ends: tuple[int, ...] = ()
    pushes: bool = False
    padding: Padding = field(default=Padding.CHARACTERS, repr=False)

    @classmethod
    def of(cls, header: str, dashed: str) -> Self:
        """Determine the columns from a header, which may be wrapped, and the dashed line under it.

        >>> Columns.of("Resource  Name", "--------  ----")
        Columns(names=('resource', 'name'), starts=(0, 10), ends=(8, 14), pushes=False)
        """
        if "|" in dashed:
            names = tuple(cell.lower() for cell in _between_pipes(header))
            return cls(properties_of(names) or names, ())
        starts, ends = zip(*(match.span() for match in _DASHES.finditer(dashed)), strict=True)
        parts = zip(*(_cut(line, starts) for line in header.split("\n")), strict=True)
        names = tuple("".join(cell.strip(" ") for cell in cells).lower() for cells in parts)
        widths = (end - start for start, end in zip(starts, ends, strict=True))
        properties = properties_of(names, *widths)
        return cls(properties or names, starts, ends, properties is not None)

    def padded_like(self, rows: Sequence[str]) -> Self:
        """Return these columns with the padding that more of some rows fit."""
        wide = [row for row in rows if self.starts and laid_out(row) != row]
        by_width = replace(self, padding=Padding.WIDTH)
        lead = sum(by_width.fits(row) - self.fits(row) for row in wide)
        if not wide or lead < 0:
            return self
        return by_width if lead else replace(by_width, padding=Padding.EITHER)

    def fits(self, row: str) -> bool:
        """Return whether a line is a whole row. A gap within a cell shows a column in it."""
        if self.pushes:
            return bool(self.splits(row))
        try:
            cells = self.cells(row)
        except UnclearInput:
            return False
        has_gap = any("  " in cell for cell in cells.values())
        is_list = cells.get("ownernodes", "{").startswith("{")
        is_expression = (cells.get("dependencyexpression") or "(").startswith(("(", "["))
        return is_list and is_expression and not (has_gap or empty_required_column(cells))

    def width(self, text: str) -> int:
        """Return how much of a column a text takes. If in doubt, that is the larger amount."""
        return len(self._layouts(text)[0])

    def _layouts(self, line: str) -> list[str]:
        """Return a line for each possible padding, so that an index is a position in the table."""
        if self.padding is Padding.CHARACTERS:
            return [line]
        by_width = laid_out(line)
        return [by_width] if self.padding is Padding.WIDTH else [by_width, line]

    def splits(self, line: str) -> list[tuple[str, ...]]:
        """Return the `possible_splits` of a cluster.exe row that every possible padding gives."""
        first, *others = (
            [tuple(map(without_fillers, cells)) for cells in possible_splits(layout, self.starts)]
            for layout in self._layouts(line)
        )
        return [cells for cells in first if all(cells in other for other in others)]

    def cells(self, line: str, *, allows_indent: bool = False) -> dict[str, str]:
        """Split a row into cells, by column name.

        Raises:
            UnclearInput: The line does not fit the columns.
        """
        reject_if(len(self.names) > COLUMN_LIMIT, f"the table has more than {COLUMN_LIMIT} columns")
        reject_if(
            not is_printable(line),
            "the row contains a tab or another non-printing character, or is not saved as UTF-8",
        )
        if not self.starts:
            values = _between_pipes(line)
            cells = counted(len(values), "cell")
            different = f"the row has {cells} but the header has {len(self.names)}"
            reject_if(not 1 < len(values) <= len(self.names), different)
            return dict(zip_longest(self.names, values, fillvalue=""))
        first, *others = (self._cells(text, allows_indent) for text in self._layouts(line))
        reject_if(
            any(other != first for other in others),
            "the row has double-width characters, and the table does not show how it is padded",
        )
        return first

    def _cells(self, line: str, allows_indent: bool) -> dict[str, str]:  # noqa: FBT001 - private
        starts = tuple(map(self._start, self.names, self.starts, self.ends, repeat(line)))
        cut = dict(zip(self.names, _cut(line, starts), strict=True))
        reject_if(len(cut) < len(self.names), "two columns have the same name")
        shifted = (
            cell.startswith(" ") and cell.strip(" ") and name in _LEFT_ALIGNED
            for name, cell in cut.items()
        )
        reject_if(
            _runs_over(line, starts) or (any(shifted) and not allows_indent),
            "the columns do not line up with the dashed line",
        )
        return {name: without_fillers(cell).strip(" ") for name, cell in cut.items()}

    def unclear_row(self, number: int, line: str, reason: str) -> CmdletObject:
        """Return a placeholder object for a row that cannot be split into cells."""
        return CmdletObject(dict.fromkeys(self.names), number, line, reason)

    def is_row_after_gap(self, line: str) -> bool:
        """Return whether a line that follows a blank line fits the columns, and so is a row.

        >>> columns = Columns.of("Resource  Name", "--------  ----")
        >>> columns.is_row_after_gap("R         A"), columns.is_row_after_gap("So it was a failure")
        (True, False)
        """
        if not self.starts:
            return 1 < len(_between_pipes(line)) <= len(self.names)
        if len(self.starts) == 1:
            return False
        return any(map(self._keeps_to_columns, self._layouts(line)))

    def _keeps_to_columns(self, line: str) -> bool:
        if len(self.starts) > len(("name", "value")) and len(line.rstrip()) > self.starts[-1]:
            return not _runs_over(line, self.starts)
        before = (line[max(start - 2, 0) : start] for start in self.starts)
        return len(line) > self.starts[1] and not "".join(before).strip(" ")

    @staticmethod
    def _start(name: str, start: int, end: int, line: str) -> int:
        """Return where a cell starts. A long right-aligned cell starts before its dashes."""
        right_aligned = name not in _LEFT_ALIGNED and not line[end : end + 1].strip(" ")
        return (
            line.rfind(" ", 0, start) + 1 if right_aligned and line[start:end].isalnum() else start
        )


def empty_required_column(cells: dict[str, str]) -> str | None:
    """Return the name of an empty column that a complete row always fills, or None.

    >>> empty_required_column({"resource": "", "name": "Provider v1.0"})
    'Resource'
    """
    empty = (name for name, cell in cells.items() if not cell)
    return next((_NEVER_EMPTY[name] for name in empty if name in _NEVER_EMPTY), None)


def _between_pipes(line: str) -> list[str]:
    """Return the cells of a Markdown row, without backticks around them."""
    inside = line.strip(" ").removeprefix("|").removesuffix("|")
    return [cell.replace("\\|", "|").strip(" `") for cell in _PIPE.split(inside)]


def _cut(line: str, starts: tuple[int, ...]) -> list[str]:
    ends = (*starts[1:], max(len(line), starts[-1]))
    return [line[start:end] for start, end in zip(starts, ends, strict=True)]


def _runs_over(line: str, starts: tuple[int, ...]) -> bool:
    """Return whether a line has text before the first column or across the start of another."""
    before = line[: starts[0]]
    return bool(before.strip(" ")) or any(
        line[start - 1 : start].strip(" ") for start in starts[1:]
    )
