"""Collect what a damaged row still shows, so that a review can compare it with full rows."""

import re
from typing import Final

from clusckpt.importers.checkpoint_list import NEXT_COLUMN
from clusckpt.importers.facts import DamagedRow, Shown
from clusckpt.importers.pasted_text import ELLIPSIS
from clusckpt.importers.powershell.columns import PRINT_IN_FULL, cell_value
from clusckpt.importers.powershell.objects import CONTINUED, CmdletObject, LostValue, ObjectKind

FRAGMENTS: Final = "the row is wrapped or cut, and its table has no whole header"
"""The reason for a line of which each word may be any part of a cell."""

NO_HEADER: Final = f"the table has no header; print it with {PRINT_IN_FULL}"

NO_ROOM_FOR_ELLIPSIS: Final = 3
"""Windows PowerShell cuts a column of this width or less without a mark."""

_MAX_ROW: Final = 500
_STATES: Final = "Online|Offline|Failed|PartialOnline|Up|Down|Paused"
_CELL_END = re.compile(
    r"  |\||(?<=\.{3}) |(?<=\N{HORIZONTAL ELLIPSIS}) "
    rf"|(?<!\S)(?:{_STATES})(?!\S)"
)
"""A review does not keep the states, so they only end a cell."""


_MORE_ITEMS = re.compile(rf"{ELLIPSIS}\}}")

_COLUMNS: Final[dict[ObjectKind, tuple[Shown, str, tuple[str, ...]]]] = {
    "checkpoint": ("checkpoint", "resource", ("name", "type", "key")),
    "owners": ("owners", "clusterobject", ("ownernodes",)),
    "resource": ("group", "name", ("ownergroup", "group")),
    "group": ("owner", "name", ("ownernode",)),
    "dependencies": ("name", "resource", ()),
    "node": ("name", "name", ()),
}
"""For each kind of object: what its row shows, the column of its name, and those that matter."""

_STRAY_ROWS: Final[dict[ObjectKind, re.Pattern[str]]] = {
    "checkpoint": re.compile(
        rf"(?:Provider(?: v1\.0)?|\S{ELLIPSIS}) ++[0-9]{{1,2}} ++\S++$|  Microsoft .*Provider\b"
        rf"|\S ++(?i:Software|System)(?:\\.*)?{ELLIPSIS}$"
        rf"|\S ++Microsoft(?: [A-Z]\w*+)++ ?{ELLIPSIS}$"
        # A sentence has a word in lower case before the key, and a name seldom does.
        r"|(?<!\S)[A-Z0-9(][\w()-]*+ (?:(?i:Software|System)\\.*[\w)]|Microsoft .* Provider)$"
    ),
    "owners": re.compile(rf"\S ++\{{[\w-]++(?:, [\w-]++)*+(?:,? ?{ELLIPSIS}\}}?|\}})$"),
    "resource": re.compile(
        rf"\S ++(?:Online|Offline|Failed) ++\S.*?(?:\S  +\S|{ELLIPSIS}| Generic | Physical Disk$)"
    ),
}
"""What marks a line as a row, although it has neither a header nor a command above it."""


def kind_of_stray_row(line: str) -> ObjectKind | None:
    """Return what a line outside any table may be a row of.

    >>> kind_of_stray_row("Mail Relay {N1, N2}"), kind_of_stray_row("Mail is Online again")
    ('owners', None)
    """
    text = line.strip()[:_MAX_ROW]
    return next((kind for kind, row in _STRAY_ROWS.items() if row.search(text)), None)


def damaged_row(obj: CmdletObject, kind: ObjectKind) -> DamagedRow:
    """Return what is left of an object."""
    shows, first, others = _COLUMNS[kind]
    if obj.unclear:
        # A review keeps only the name of a node, which has no spaces.
        text = "".join(obj.text.split()[:1]) if kind == "node" else obj.text
        if obj.unclear == FRAGMENTS and shows in {"group", "owner"}:
            text = " ".join(word for word in text.split() if word not in _STATES)
        return DamagedRow(shows, "", _unclear_cells(text, obj.unclear))
    name = shown_text(obj, first)
    cells = [name, *filter(None, (shown_text(obj, column) for column in others))]
    if kind == "checkpoint":
        return DamagedRow(shows, name, tuple(filter(None, cells)))
    return DamagedRow(shows if cells[1:] else "name", name, (NEXT_COLUMN.join(cells[:2]),))


def shown_text(obj: CmdletObject, column: str) -> str:
    """Return the text of a cell. A value of which nothing is left is an ellipsis."""
    value = obj.properties.get(column)
    if isinstance(value, LostValue):
        return _MORE_ITEMS.sub(",...}", value.shown) or "..."
    return value if isinstance(value, str) else ("..." if value else "")


def visible_type(obj: CmdletObject, *, may_wrap: bool = True) -> str | None:
    """Return the certain beginning of a damaged resource's type, or None if none is printed.

    Unless its table `may_wrap`, an object of several lines may be several rows.
    """
    if "resourcetype" not in obj.properties:
        return None
    if obj.unclear or (_is_wrapped(obj, "name") and not may_wrap):
        return ""
    shown = shown_text(obj, "resourcetype")
    if _is_wrapped(obj, "resourcetype"):
        return shown.partition(" ")[0]  # It may have gained a space at its first break.
    return re.split(ELLIPSIS, shown)[0].rstrip()


def _is_wrapped(obj: CmdletObject, column: str) -> bool:
    shown = shown_text(obj, column)
    return isinstance(obj.properties.get(column), LostValue) and shown == cell_value(shown)


def _unclear_cells(text: str, reason: str) -> tuple[str, ...]:
    cells = [*filter(None, map(str.strip, _CELL_END.split(_MORE_ITEMS.sub(",...}", text))))]
    if reason == FRAGMENTS:
        return tuple(f"...{word}..." for cell in cells for word in cell.split())
    if cells and (reason == CONTINUED or len(cells[-1].split()[-1]) <= NO_ROOM_FOR_ELLIPSIS):
        cells[-1] += "..."
    return (f"...{cells[0]}",) if len(cells) == 1 and reason != CONTINUED else tuple(cells)
