"""Read Export-Csv output: a header of property names, optionally below a `#TYPE` line.

The columns are the properties of the first object, so Type and Key may be missing from a list that
has both kinds of checkpoints. A list value is written as its type name. By default, Windows
PowerShell writes ASCII and replaces other characters with "?". Source: the
Microsoft.PowerShell.Utility reference, Export-Csv.
"""

import csv
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from io import StringIO
from itertools import islice
from typing import NamedTuple

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.backstop import is_title
from clusckpt.importers.facts import NO_KINDS, Facts, Unread
from clusckpt.importers.pasted_text import PROMPT
from clusckpt.importers.powershell.checkpoints import is_checkpoint
from clusckpt.importers.powershell.commands import is_understood, only_lists, parse_commands
from clusckpt.importers.powershell.facts_builder import build_facts
from clusckpt.importers.powershell.objects import CmdletObject, LostValue, kind_of, missing_column
from clusckpt.importers.powershell.outputs import CommandOutput, names_a_key
from clusckpt.importers.reader import FileContents, Reader
from clusckpt.messages.text import counted, escaped, quoted

_DELIMITERS = (",", ";", "\t")
"""The comma, the semicolon that -UseCulture selects in many locales, and the tab."""

_MAX_INVALID_LINES = 10
_MAX_LINES_ABOVE = 20
"""The maximum number of lines above the header, such as `#TYPE`, Excel's `sep=` or a title."""
_MAX_HEADER_LENGTH = 10_000
"""In characters. Nodes have the most properties and need less than a tenth of this."""


_KNOWN_COLUMNS = {"clusterobject", "name", "ownergroup", "ownernodes", "resource", "resourcetype"}
"""Every recognized header has at least one of these names (in lower case)."""
_NOT_A_COLUMN = re.compile(
    r"[|>\\`]|^(?:(?:select|sort|format)(?:-\w++)?|f[lt]) |^(?:online|offline|failed)$"
)
"""A sign of a data row, or of a command that lists properties, as `Select-Object` does."""
_PRINTED_BELOW = re.compile(r"\s*+(?:\w++ ++:\s|\w.*+\n *+-{2,}+ ++--)")
"""A printed list or table. The line above it is the end of a command."""
_MIN_ROW_CELLS = 3


class _Header(NamedTuple):
    """A CSV header: its property names, line number, offsets in the text and delimiter."""

    names: list[str]
    line: int
    start: int
    end: int
    delimiter: str


def _recognises(contents: FileContents) -> bool:
    """Accept a known header, unless dashes follow it as in a printed table."""
    header = _find_header(contents.text)
    return header is not None and (
        (header.delimiter in ",;" and len(header.names) > 1)
        or not contents.text.startswith("--", header.end)
    )


def _read(contents: FileContents) -> Facts:
    header = _find_header(contents.text) or _Header([], 0, 0, 0, ",")
    tables = _CsvTables(contents.text, header)
    for number, above in enumerate(contents.text[: header.start].split("\n"), 1):
        command = _command(above)
        if not command and _could_be_row(above, header):
            tables.report(number, above.strip(), "the row is above the header")
        elif above.startswith("#TYPE ") or (only_lists(command) if command else is_title(above)):
            contents.understood.add(number)
    contents.understood.add(header.line)
    for line, cells in _rows(contents, header, tables):
        tables.feed(line, cells)
        if is_understood(_command(header.delimiter.join(cells))):
            contents.understood.add(line)
    facts = build_facts(contents.path, tables.outputs, tables.unread)
    # Export-Csv truncates nothing, so no other list can show what a damaged row was meant to be.
    objects = (*output.objects for output in tables.outputs)
    rows = {obj.line for obj in objects if kind_of(obj.properties) == "checkpoint"}
    unread = [replace(part, kinds=NO_KINDS) if part.line in rows else part for part in facts.unread]
    reported = {part.line for part in unread}
    unread += (part for part in tables.skipped if part.line not in reported)
    return replace(facts, unread=tuple(unread))


def _could_be_row(line: str, header: _Header) -> bool:
    """Return whether a line has a key, or more cells than a title has."""
    cells = [cell for cell in line.split(header.delimiter) if cell.strip('" \r')]
    is_full = len(cells) >= max(len(header.names) - 1, _MIN_ROW_CELLS)
    is_quoted = line.count('"') == 2 * len(header.names) and len(cells) > 1
    return is_quoted or (is_full and ", " not in line) or names_a_key(line)


class _CsvTables:
    """Splits the rows of a file into outputs. A file may have several tables and their commands."""

    def __init__(self, text: str, header: _Header) -> None:
        above = [
            command for line in text[: header.start].split("\n") if (command := _command(line))
        ]
        self.outputs = [CommandOutput(commands=parse_commands(above[-1]) if above else None)]
        self.outputs[0].exports.append(header.line)
        self.unread: list[Unread] = []
        self.skipped: list[Unread] = []
        self._names = header.names
        self._delimiter = header.delimiter
        self._ascii = text.isascii()
        self._cut_at = -1 if text.endswith("\n") else text.count("\n") + 1

    def feed(self, line: int, cells: list[str]) -> None:
        """Process a row, which may be a command, a new header or data."""
        has_key = any(map(is_checkpoint, cells[1:]))
        command = _command(self._delimiter.join(cells))
        if command and not (has_key and len(cells) == len(self._names) and "-" not in command):
            self.outputs.append(
                CommandOutput(commands=parse_commands(command), command=command, line=line)
            )
        elif names := _header_names(cells):
            # A new output would replace the lists of an export that this one was appended to.
            output = self.outputs[-1]
            if output.objects and output.commands is not None and names != self._names:
                self.outputs.append(CommandOutput())
            self._names = names
            self.outputs[-1].exports.append(line)
        elif not cells[0].startswith("#TYPE ") or any(cells[1:]):
            self._add_row(line, cells)

    def report(self, line: int, text: str, reason: str) -> None:
        """Report a row that cannot be read, which leaves the current list incomplete."""
        self.unread.append(Unread(line, text, reason))
        self.outputs[-1].failed = True

    def _add_row(self, line: int, cells: list[str]) -> None:
        """Add a data row, allowing for the trailing empty cells that Excel drops or adds."""
        count = len(self._names)
        if not any(map(str.strip, cells[count:])) and len(cells) > 1 and line != self._cut_at:
            cells = [*cells, *[""] * count][:count]
        if len(cells) == count:
            values = map(_ascii_cell, cells) if self._ascii else cells
            properties = dict(zip(self._names, values, strict=True))
            output = self.outputs[-1]
            output.objects.append(CmdletObject(properties, line))
            if output.commands is None and not kind_of(properties):
                output.failed = True
                reason = "the row is not a node, group, resource or checkpoint"
                self.skipped.append(Unread(line, "  ".join(cells), reason, decides=False))
            inner = (*cell.split("\n")[1:] for cell in cells)
            if row := next((r for r in inner if self._delimiter in r and names_a_key(r)), ""):
                self.report(line, row, "a quoted cell may contain the next rows")
        else:
            reason = f"the row has {counted(len(cells), 'cell')} but the header has {count}"
            self.report(line, "  ".join(cells), reason)


def _command(line: str) -> str:
    """Return the command after a prompt, or "" for any other line."""
    match = PROMPT.match(line.strip('"\r'))
    return match["command"].strip() or ";" if match else ""


def _rows(
    contents: FileContents, header: _Header, tables: _CsvTables
) -> Iterator[tuple[int, list[str]]]:
    """Yield each non-blank row below the header with the number of its first line.

    A line with an unpaired quote is reported, and reading continues with the next line.

    Raises:
        UnusableInput: The file ends inside a cell, a cell is too large, or too many lines are
            invalid.
    """
    lines = StringIO(contents.text[header.end :], newline="").readlines()
    done = errors = 0
    while done < len(lines):
        start = done
        rows = csv.reader(islice(lines, start, None), delimiter=header.delimiter, strict=True)
        try:
            for cells in rows:
                if any(map(str.strip, cells)):
                    yield header.line + done + 1, cells
                done = start + rows.line_num
        except csv.Error as error:
            came = f"invalid CSV ({escaped(str(error))})"
            line = header.line + done + 1
            errors += 1
            is_cut = not lines[done].endswith("\n")
            if is_cut or errors > min(_MAX_INVALID_LINES, len(lines) - 1) or "limit" in came:
                advice = "check that the file was copied completely"
                raise UnusableInput(
                    contents.path, line, came, "the output of Export-Csv", advice
                ) from error
            tables.report(line, lines[done].strip(), came)
            done += 1


def _find_header(text: str) -> _Header | None:
    """Return the first line that lists known properties, trying each delimiter."""
    end = 0
    for number in range(1, _MAX_LINES_ABOVE + 2):
        start = end
        end = text.find("\n", end, end + _MAX_HEADER_LENGTH) + 1
        if not end:
            return None
        for delimiter in _DELIMITERS:
            names = _header_names(text[start:end].split(delimiter))
            if names and not _PRINTED_BELOW.match(text, end):
                return _Header(names, number, start, end, delimiter)
    return None


def _header_names(cells: Iterable[str]) -> list[str]:
    """Return the lower-case property names in a header row, or [] if the row is not a header."""
    names = [cell.strip('" \r\n').lower() for cell in cells]
    if _KNOWN_COLUMNS.isdisjoint(names) or any(map(_NOT_A_COLUMN.search, names)):
        return []
    once = dict.fromkeys(names, "Up")
    return names if len(once) == len(names) and (kind_of(once) or missing_column(once)) else []


def _ascii_cell(cell: str) -> str | LostValue:
    """Return a cell of an ASCII file, or a `LostValue` if a "?" may have replaced a character."""
    if "?" not in cell:
        return cell
    return LostValue(f'contains "?", which may replace a non-ASCII character: {quoted(cell)}')


CSV = Reader("Export-Csv output", _recognises, _read, by_line=True)
