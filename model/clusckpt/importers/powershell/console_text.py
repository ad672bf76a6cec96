"""Reading what PowerShell prints: tables and lists, with the prompts and the prose between them.

Format-Table cuts long cells and marks them with `...`; a cut cell is never used: two different
names may look the same once they are cut. Other text is passed over unless it may be a row. Source:
the examples of the FailoverClusters module reference, and about_Format.ps1xml.
"""

import re
from itertools import pairwise, takewhile

from clusckpt.core.names import fold
from clusckpt.importers.backstop import is_title, mentions_checkpoint
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.pasted_text import PROMPT, uncoloured
from clusckpt.importers.powershell.columns import (
    Columns,
    is_dashed,
)
from clusckpt.importers.powershell.commands import Asked, asked_by, is_understood
from clusckpt.importers.powershell.console_lines import (
    BARE_COMMAND,
    CONTINUATION,
    DECLINED,
    ERROR,
    ERROR_POSITION,
    INCOMPLETE,
    LOGGED_CALL,
    MARKUP,
    PARAMETER,
    TRANSCRIPT_BANNER,
    command_in_prose,
    ends_output,
)
from clusckpt.importers.powershell.facts_builder import gathered
from clusckpt.importers.powershell.list_format import Entry, is_property
from clusckpt.importers.powershell.objects import Given, is_header
from clusckpt.importers.powershell.outputs import Output, before_a_key, names_a_key
from clusckpt.importers.powershell.table_rows import (
    CELL_GAP,
    CHECKPOINT_COLUMNS,
    RowParser,
    row_with_resource,
)
from clusckpt.importers.powershell.trimmed_tables import checkpoint_row, with_plain_dashes
from clusckpt.importers.reader import Contents, Reader

_SAME_AS = {
    "resource": "Get-ClusterResource",
    "resource group": "Get-ClusterGroup",
    "node": "Get-ClusterNode",
}
_DASHED = re.compile(r"^ *+(?:-{2,}+ ++--|\|?+ *+:?+-++:?+ *+\|).*$", re.MULTILINE)
_NO_TABLE = "the line is not part of a table or list"
_ONE_COLUMN = re.compile(" *+-{3,}+ *+")
_TABBED = re.compile(r"^ *+-{2,}+(?:\t-{2,}+)++[ \t\r]*+$", re.MULTILINE)
"""The dashed line of a table that went through a spreadsheet or a word processor."""
_ALL = re.compile(r"Listing status for all available (resource|resource group|node)s:")
"""What cluster.exe says above a list of all that there are."""
_LISTED = re.compile(
    r"^(?:ClusterObject|DependencyExpression|OwnerGroup|OwnerNode|ResourceType|State|Resource) +: "
    r"|/listowners",
    re.MULTILINE,
)
_TRIMMED = re.compile(
    r"(?:Add|Remove|Get)-ClusterCheckpoint|"
    r"^[ |]*+Resource[ |]++Name(?:[ |]++Type)?(?:[ |]++Key)?[ |\r]*+\n\s*+\S",
    re.MULTILINE | re.IGNORECASE,
)
_TITLE_LINES = 3
"""The most lines from a title to its table."""
_DOUBLE_SPACED = 2
_RULE = re.compile(r" *+[-=]{2}[-= ]*+")


def _recognises(contents: Contents) -> bool:
    text = _without_tabs(contents.text)
    tables = (found[0].rstrip("\r") for found in _DASHED.finditer(text))
    return text.lstrip()[:1] not in {"{", "<"} and bool(
        any(map(is_dashed, tables))
        or _LISTED.search(text)
        or _TRIMMED.search(text)
        or _has_only_rows(text)
    )


def _read(contents: Contents) -> Facts:
    reading, text = _Reading(), _without_tabs(contents.text)
    lines = [with_plain_dashes(line.removesuffix("\r")) for line in uncoloured(text).split("\n")]
    if _has_only_rows(text):
        reading.outputs = [Output(asked=(Asked("checkpoint"),), line=1)]
    if _ends_in_a_row(lines):
        lines[-1] += "..."
    for number, (line, below) in enumerate(pairwise([*lines, "", ""]), 1):
        reading.take(number, line, below)
    reading.settle()
    contents.understood.update(
        number for number in range(1, len(lines) + 1) if number not in reading.skipped
    )
    return gathered(contents.path, reading.outputs, reading.unread)


def _without_tabs(text: str) -> str:
    """Write a tab as what it stands for: the next cell of a table, or else blanks."""
    return text.replace("\t", "|") if _TABBED.search(text) else text.expandtabs()


def _ends_in_a_row(lines: list[str]) -> bool:
    """Whether a file was cut off in a table, in which all lines before the last are as long."""
    table = [*takewhile(str.strip, reversed(lines))]
    lengths = {len(line) for line in table[1:]}
    padded = len(table) > len(("header", "dashes", "row")) and table[1].endswith(" ")
    return padded and len(lengths) == 1 and len(table[0]) < len(table[1])


class _Reading:
    """What has been read so far, and the table or list that the next line belongs to."""

    def __init__(self) -> None:
        self.outputs = [Output()]
        self.unread: list[Unread] = []
        self.skipped: set[int] = set()
        self._prose = (0, "")
        self._command_lines: list[int] = []
        self._by_contents = False
        self._double_spaced = False
        self._rows = RowParser(self.skipped)
        self._passed: list[tuple[int, str, Output]] = []
        self._columns: Columns | None = None
        self._entry: Entry | None = None
        self._dashed_next = False
        self._command = ""
        self._prompted = False
        self._continues = False
        self._apart = False
        self._owners: list[str] | None = None

    def take(self, number: int, line: str, below: str) -> None:
        if self._continues_entry(number, line):
            return
        awaited, self._dashed_next = self._dashed_next, False
        if not line.strip():
            self._apart, self._owners = True, None
            return
        special = (self._is_command, self._is_owner, self._is_rule_of_trimmed_table)
        if any(takes(number, line) for takes in special):
            return
        if is_dashed(line):
            if not awaited:
                self._refuse(number, line, "the dashed line has no header above it")
        elif is_dashed(below):
            self._begin_table(number, line, below)
            self._dashed_next = True
        elif is_header(line.lower().replace("|", " ").split()):
            self._begin_table(number, line, re.sub(r"[^\s|]", "-", line))
        elif self._columns is not None and not self._apart:
            self._take_row(self._columns, number, line)
        else:
            self._take_apart(number, line)

    def _continues_entry(self, number: int, line: str) -> bool:
        """Add a line to the object of a list, or else end that object."""
        if self._entry is None:
            return False
        if self._entry.accepts(line):
            return True
        if not ends_output(line) and self._entry.goes_on(line):
            self.skipped.add(number)
            return True
        self.outputs[-1].objects.append(self._entry.given())
        self._entry = None
        return False

    def _begin_table(self, number: int, header: str, dashed: str) -> None:
        self._columns, self._apart = Columns.of(header, dashed), False
        self.outputs[-1].tables.append(number)
        squeezed = "  " not in header.strip() and bool(self._columns.starts)
        self._by_contents = squeezed and self._columns.names in CHECKPOINT_COLUMNS
        self._double_spaced = False
        above, text = self._prose
        if number - above <= _TITLE_LINES and is_title(text):
            self.skipped.discard(above)

    def _is_rule_of_trimmed_table(self, number: int, line: str) -> bool:
        """Whether a line only underlines a header that is apart from it, or that was cut."""
        output = self.outputs[-1]
        if not _RULE.fullmatch(line):
            return False
        if self._columns is None:
            return self._expects_rows() and not output.objects
        gap = number - output.tables[-1]
        has_rows = output.objects and (output.objects[-1].line or 0) > output.tables[-1]
        if gap > _DOUBLE_SPACED or has_rows:
            return False
        self._double_spaced, self._apart = gap == _DOUBLE_SPACED, False
        return True

    def _expects_rows(self) -> bool:
        """Whether a command has listed checkpoints, and neither a table nor prose has followed."""
        output = self.outputs[-1]
        listed = any(one.kind == "checkpoint" for one in output.asked or ())
        return listed and self._columns is None and self._prose[0] < (output.line or 0)

    def _is_owner(self, number: int, line: str) -> bool:
        """Whether a line is in the one column of nodes that /listowners prints, or above them."""
        if self._owners is not None:
            self._owners.append(line.strip())
            return True
        match self.outputs[-1].asked:
            case (Asked(kind="owners", names=[name]),) if _ONE_COLUMN.fullmatch(line):
                self._owners = []
                owners = {"clusterobject": name, "ownernodes": self._owners}
                self.outputs[-1].objects.append(Given(owners, number, line))
                return True
        return False

    def _take_apart(self, number: int, line: str) -> None:
        """Take a line that stands below a gap, or below no table."""
        if is_property(line):
            self._columns, self._entry = None, Entry(number, line)
            self._entry.accepts(line)
        elif self._columns is not None and (
            self._columns.fit_apart(line) or (self._double_spaced and checkpoint_row(line))
        ):
            self._apart = False
            self._take_row(self._columns, number, line)
        elif not TRANSCRIPT_BANNER.fullmatch(line) and not self._is_row_without_header(
            number, line
        ):
            self._pass_over(number, line)

    def _is_row_without_header(self, number: int, line: str) -> bool:
        """Take a checkpoint directly below its command, or below another such row."""
        output = self.outputs[-1]
        follows = self._expects_rows()
        if follows and line.strip().lower() == "name":
            return True
        row = checkpoint_row(line) if follows else None
        if row is None:
            return False
        output.objects.append(Given(row, number, line))
        output.failed = True  # whoever cut the header may have cut rows too
        return True

    def _is_command(self, number: int, line: str) -> bool:
        """Whether a line is a command or continues one; it tells where the next output is from."""
        prompt = PROMPT.match(line)
        if prompt and LOGGED_CALL.match(prompt["command"]):
            self.outputs[-1].failed = True
            self.outputs[-1].refused |= "Error(" in line
        elif prompt:
            self._begin(number, prompt["command"], prompted=True)
        elif self._continues or CONTINUATION.match(line) or self._adds_parameters(number, line):
            self._command = f"{self._command.rstrip().removesuffix('`')} {line.removeprefix('>>')}"
        elif bare := BARE_COMMAND.fullmatch(line):
            self._begin(number, bare["command"], prompted=False)
        elif listed := _ALL.match(line):
            cluster = next((one.cluster for one in self.outputs[-1].asked or ()), "") or "."
            self._begin(number, f"{_SAME_AS[listed[1]]} -Cluster {cluster}", prompted=False)
        else:
            return False
        self._continues = self._command.rstrip().endswith(("|", "`"))
        self._command_lines.append(number)
        self.skipped.add(number)
        if not self._continues:
            self._end_command()
        return True

    def _end_command(self) -> None:
        """Read the command, now that its last line so far needs no other."""
        output = self.outputs[-1]
        if output.command != self._command:
            output.asked, output.command = asked_by(self._command), self._command
        if is_understood(self._command):
            self.skipped.difference_update(self._command_lines)
        self._command_lines.clear()

    def _adds_parameters(self, number: int, line: str) -> bool:
        """Whether a line goes on with the edit above it, as a web page wraps a long command."""
        output = self.outputs[-1]
        is_edit = any(asked.edit for asked in output.asked or ())
        return is_edit and output.line == number - 1 and PARAMETER.match(line) is not None

    def _begin(self, number: int, command: str, *, prompted: bool) -> None:
        """End the output above: if nothing was in it but what was read, nothing else came."""
        self.outputs[-1].ended = prompted and self._prompted
        self.outputs.append(Output(asked=asked_by(command), command=command, line=number))
        self._command, self._prompted, self._columns = command, prompted, None
        self._command_lines.clear()
        self._owners = None

    def settle(self) -> None:
        """Decide by the names in other lines what a line is that could not be told.

        Of the ways to cut a row that one is right by which its group is known.
        """
        every = [given for output in self.outputs for given in output.objects]
        names = {fold(str(given.properties.get("resource"))) for given in every}
        for number, line, output in self._passed:
            if fold(before_a_key(line)) in names:
                output.failed = True
                self.unread.append(Unread(number, line, _NO_TABLE))
        self._rows.resolve_ambiguous(every)

    def _take_row(self, columns: Columns, number: int, line: str) -> None:
        if columns.pushes:
            self._rows.add_pushed_row(self.outputs[-1].objects, columns, number, line)
        elif line.strip() in {"...", "\N{HORIZONTAL ELLIPSIS}"}:
            self._refuse(number, line, "the line marks omitted rows")
        elif self._by_contents and (row := row_with_resource(line)):
            self.outputs[-1].objects.append(Given(row, number, line))
        else:
            self._rows.add_row(self.outputs[-1].objects, columns, number, line)

    def _pass_over(self, number: int, line: str) -> None:
        """Leave out prose, but report what may be a row."""
        self._prompted = False
        output = self.outputs[-1]
        if ERROR.match(line) or DECLINED.fullmatch(line):
            output.failed = output.refused = True
            return
        if output.refused and ERROR_POSITION.match(line):
            return
        self.skipped.add(number)
        self._prose = number, line
        if INCOMPLETE.fullmatch(line):
            output.failed = True
        elif command := command_in_prose(line):
            self._begin_in_prose(number, line, command)
        elif "  " in line.strip() and names_a_key(line):
            self._refuse(number, line, _NO_TABLE)
        elif names_a_key(line):
            self._passed.append((number, line, self.outputs[-1]))

    def _begin_in_prose(self, number: int, line: str, command: str) -> None:
        """Take a command that prose names; whether an edit in it was carried out is not known."""
        self._begin(number, command, prompted=False)
        asked = self.outputs[-1].asked or ()
        if any(one.edit for one in asked) and not MARKUP.fullmatch(line.replace(command, "")):
            self.outputs[-1].failed, self.outputs[-1].command = True, line
        elif is_understood(command) and not mentions_checkpoint(line.replace(command, "")):
            self.skipped.discard(number)
            self._prose = 0, ""

    def _refuse(self, number: int, line: str, reason: str) -> None:
        self.outputs[-1].failed = True
        self.unread.append(Unread(number, line, reason))


def _has_only_rows(text: str) -> bool:
    """Whether a text is a table of checkpoints without its header and without anything else."""
    rows = (line.strip() for line in text.split("\n") if not _RULE.fullmatch(line.strip()))
    return names_a_key(text) and all(
        CELL_GAP.search(row) and row_with_resource(row) for row in rows if row
    )


PRINTED = Reader("PowerShell output formatted as tables or lists", _recognises, _read, by_line=True)
