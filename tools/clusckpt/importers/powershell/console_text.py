"""Read PowerShell console output: tables and lists, mixed with prompts and prose.

Format-Table truncates long cells and marks them with `...`. A truncated cell is never used, because
two different names can be truncated to the same text. Prose is ignored unless it could be a row.
`console_lines` recognizes commands and errors, `table_rows` parses rows, and `list_format` parses
Format-List output.

Sources: the examples in the FailoverClusters module reference, and about_Format.ps1xml.
"""

import re
from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise, takewhile

from clusckpt.importers.backstop import is_title, mentions_checkpoint, names_checkpoint_subject
from clusckpt.importers.effects import named_effects
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.pasted_text import ELLIPSES, PROMPT, is_structured, strip_colours
from clusckpt.importers.powershell.columns import (
    PRINT_IN_FULL,
    Columns,
    is_dashed,
)
from clusckpt.importers.powershell.commands import (
    ParsedCommand,
    is_understood,
    parse_commands,
    unapplied_commands,
)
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
    SCRIPT_SYNTAX,
    TRANSCRIPT_BANNER,
    command_in_prose,
    ends_output,
)
from clusckpt.importers.powershell.damaged_cells import (
    FRAGMENTS,
    NO_HEADER,
    kind_of_stray_row,
)
from clusckpt.importers.powershell.facts_builder import build_facts
from clusckpt.importers.powershell.list_format import ListEntry, is_property
from clusckpt.importers.powershell.objects import (
    CONTINUED,
    DEFAULT_COLUMNS,
    CmdletObject,
    ObjectKind,
    are_known_columns,
    is_header,
)
from clusckpt.importers.powershell.outputs import CommandOutput, names_a_key, text_before_key
from clusckpt.importers.powershell.padding import laid_out
from clusckpt.importers.powershell.table_rows import (
    CELL_GAP,
    CHECKPOINT_COLUMNS,
    Table,
    row_with_resource,
)
from clusckpt.importers.powershell.trimmed_tables import checkpoint_row, with_plain_dashes
from clusckpt.importers.reader import FileContents, Reader
from clusckpt_model.names import fold

_EQUIVALENT_CMDLET = {
    "resource": "Get-ClusterResource",
    "resource group": "Get-ClusterGroup",
    "node": "Get-ClusterNode",
}
_ONLY_PUNCTUATION = re.compile(r"^(?! *+-{2,3}+ ++-(?!-))[-:| ]++(?=\r*+$)", re.MULTILINE)
"""A line for `is_dashed` to decide. One such as "-- -" is too short to show a table by itself."""
_NO_TABLE = "the line is not part of a table or list"
_ONE_COLUMN = re.compile(" *+-{3,}+ *+")
_TABBED = re.compile(r"^ *+-{2,}+(?:\t-{2,}+)++[ \t\r]*+$", re.MULTILINE)
"""The dashed line of a table that was copied through a spreadsheet or word processor."""
_ALL = re.compile(r"Listing status for all available (resource|resource group|node)s:")
"""The heading that cluster.exe prints above a complete list."""
_LISTED = re.compile(
    r"^(?:ClusterObject|DependencyExpression|OwnerGroup|OwnerNode|ResourceType|State|Resource"
    r"|RegistryCheckpoints|CryptoCheckpoints) +: |/listowners",
    re.MULTILINE,
)
_TRIMMED = re.compile(
    r"(?:Add|Remove|Get)-ClusterCheckpoint|Add-ClusterGeneric|"
    r"^[ |]*+Resource[ |]++Name(?:[ |]++Type)?(?:[ |]++Key)?[ |\r]*+\n\s*+\S",
    re.MULTILINE | re.IGNORECASE,
)
_CUT_HEADER = re.compile(
    r"^(?:Resource(?: ++N\w{0,3}(?: ++T\w{0,3}(?: ++Ke?)?)?)?|ClusterObject(?: ++O\w{0,8})?)"
    r"[ \r]*+\n *+(?:-|[a-z]{1,9}[ \r]*+$)",
    re.MULTILINE,
)
"""A header whose last columns did not fit, above its dashes or the rest of a wrapped name."""
_WITHOUT_COLUMNS = re.compile(r"get-cluster[^\n]*?(?: -h\w*+|\s++Name\s++-{4})", re.IGNORECASE)
"""A command that hides the header of its table, or prints only names."""
_PROPERTIES = re.compile(
    r"\| *+(?:select(?:-object)?|format-\w++|f[lt]) [\w ,*-]*+(?=\||$)", re.IGNORECASE
)
"""A pipeline stage that only names the properties to print."""
_TITLE_LINES = 3
"""The maximum distance in lines from a title to its table."""
_MAX_HEADER_LINES = 20
_DOUBLE_SPACED = 2
_CODE = re.compile(r"\s*+(?:[$(&]|\.[ \\]|\S*cluster(?:\.exe)? |\w++-\w++ )", re.IGNORECASE)
_RULE = re.compile(r" *+[-=]{2}[-= ]*+")


def has_table_or_list(text: str) -> bool:
    """Return whether a text has the dashed line of a table, or a property of a cluster object."""
    lines = (match[0] for match in _ONLY_PUNCTUATION.finditer(_without_tabs(text)))
    return any(map(is_dashed, lines)) or _LISTED.search(text) is not None


def _recognises(contents: FileContents) -> bool:
    text = _without_tabs(contents.text)
    return not is_structured(text) and bool(
        has_table_or_list(text)
        or _TRIMMED.search(text)
        or _CUT_HEADER.search(text)
        or _has_only_rows(text)
        or _shows_change(text)
        or (contents.has_prompt and _WITHOUT_COLUMNS.search(text))
    )


def _shows_change(text: str) -> bool:
    prompts = filter(None, map(PROMPT.match, text.split("\n")))
    return any(
        named_effects(prompt["command"]) for prompt in prompts if "check" not in prompt[0].lower()
    )


def _read(contents: FileContents) -> Facts:
    text = _without_tabs(contents.text)
    lines = [with_plain_dashes(line.rstrip("\r")) for line in strip_colours(text).split("\n")]
    parser = _ConsoleParser(lines)
    if _has_only_rows(text):
        parser.outputs = [CommandOutput(commands=(ParsedCommand("checkpoint"),), line=1)]
    if _ends_mid_row(lines):
        lines[-1] += "..."
    for (number, line), (_, below) in pairwise(
        [*_with_whole_headers(lines), (len(lines) + 1, ""), (0, "")]
    ):
        parser.feed(number, line, below)
    parser.finish()
    parser.outputs[-1].may_be_cut = True
    contents.understood.update(
        number for number in range(1, len(lines) + 1) if number not in parser.skipped
    )
    return build_facts(contents.path, parser.outputs, parser.unread)


def _with_whole_headers(lines: list[str]) -> list[tuple[int, str]]:
    """Number the lines. Those of a header that PowerShell has wrapped become one."""
    numbered: list[tuple[int, str]] = []
    for number, line in enumerate(lines, 1):
        above = takewhile(lambda pair: pair[1].strip(), reversed(numbered[-_MAX_HEADER_LINES:]))
        header = [*above][::-1] if "|" not in line and is_dashed(line) else []
        for first in range(len(header) - 1):
            text = "\n".join(text for _, text in header[first:])
            if are_known_columns(Columns.of(text, line).names):
                numbered[first - len(header) :] = [(header[-1][0], text)]
                break
        numbered.append((number, line))
    return numbered


def _without_tabs(text: str) -> str:
    """Replace tabs with cell separators if there is a tab-separated table, or else with spaces."""
    return text.replace("\t", "|") if _TABBED.search(text) else text.expandtabs()


def _ends_mid_row(lines: list[str]) -> bool:
    """Return whether the file ends in a padded table whose last row is shorter than the others."""
    table = [*takewhile(str.strip, reversed(lines))]
    padded = len(table) > len(("header", "dashes", "row")) and table[1].endswith(" ")
    return padded and any(
        len({*map(len, rows[1:])}) == 1 and len(rows[0]) < len(rows[1])
        for rows in (table, [*map(laid_out, table)])
    )


class _ConsoleParser:
    """A line-by-line parser that groups tables and lists under the commands that printed them.

    The `_read_*` methods that return a bool return whether they consumed the line.

    Attributes:
        outputs: what precedes the first command, and then the output of each command so far.
        unread: the lines to report as unreadable, each with the reason.
        skipped: the numbers of the lines that were not understood, for the backstop.
        _lines: all lines, in which a new table looks ahead to choose its padding.
        _prose: the number and text of the latest line of prose. It is (0, "") if there is none, or
            if that line only named a command that was understood.
        _command_lines: the line numbers of the command that is being read, until it ends.
        _by_contents: whether the latest table lists checkpoints under a header whose spacing was
            lost. Its rows are then split by their contents where possible, and not by position.
        _double_spaced: whether the dashed line of the latest table is two lines below its header.
        _tables: every table with a header so far. Rows are added to the last one.
        _headerless: inside a table without a usable header, the kind of its rows and the reason to
            report for them. A blank line, command, error or property resets it to None.
        _possible_rows: the number, text and output of each line of prose that names a key and was
            not otherwise handled. `finish` decides whether it may be a row.
        _columns: the columns of the current table. A command, a Format-List entry or a truncated
            header resets it to None, but a blank line does not.
        _entry: the Format-List entry that is being read, if any.
        _dashed_next: whether the next line is the dashed line of the header that was just read.
        _command: the text of the latest command, with its continuation lines joined.
        _prompted: whether that command had a prompt, and no prose has followed it.
        _in_script: whether any line so far has had script syntax.
        _in_guide: whether any line so far was a second-level Markdown heading.
        _continues: whether `_command` ends with a pipe or a backtick, and so needs another line.
        _after_gap: whether a blank line has followed the latest line of the current table.
        _owners: the nodes of the /listowners output that is being read. Its object in `outputs`
            shares this list. A blank line or a command resets it to None.
    """

    def __init__(self, lines: Sequence[str]) -> None:
        self._lines = lines
        self.outputs = [CommandOutput()]
        self.unread: list[Unread] = []
        self.skipped: set[int] = set()
        self._prose = (0, "")
        self._command_lines: list[int] = []
        self._by_contents = False
        self._double_spaced = False
        self._tables: list[Table] = []
        self._headerless: tuple[ObjectKind, str] | None = None
        self._possible_rows: list[tuple[int, str, CommandOutput]] = []
        self._columns: Columns | None = None
        self._entry: ListEntry | None = None
        self._dashed_next = False
        self._command = ""
        self._prompted = False
        self._in_script = self._in_guide = False
        self._continues = False
        self._after_gap = False
        self._owners: list[str] | None = None

    def feed(self, number: int, line: str, below: str) -> None:
        """Process one line. `below` is the next line, which shows whether this one is a header."""
        self._in_script |= SCRIPT_SYNTAX.search(line) is not None
        self._in_guide |= line.startswith("## ")
        if self._extend_list_entry(number, line):
            return
        awaited = self._dashed_next
        self._dashed_next = False
        if not line.strip():
            self._after_gap = True
            self._owners = None
            self._headerless = None
            return
        special = (
            self._read_command_line,
            self._read_owner,
            self._read_underline,
            self._read_headerless_row,
        )
        if any(read(number, line) for read in special):
            return
        if is_dashed(line) or (awaited and _ONE_COLUMN.fullmatch(line)):
            if not awaited:
                self._report(number, line, "the dashed line has no header above it")
        elif is_dashed(below) or self._begins_names(line, below):
            self._begin_table(number, line, below)
            self._dashed_next = True
        elif is_header(line.lower().replace("|", " ").split()):
            self._begin_table(number, line, re.sub(r"[^\s|]", "-", line))
        elif self._columns is not None and not self._after_gap:
            self._read_row(self._columns, number, line)
        elif _CUT_HEADER.match(f"{line}\n{below}"):
            self._read_cut_header(number, line)
        else:
            self._read_after_gap(number, line)

    def _extend_list_entry(self, number: int, line: str) -> bool:
        """Add a line to the current Format-List entry and return True, or else end the entry."""
        if self._entry is None:
            return False
        if self._entry.add_line(line):
            if mentions_checkpoint(line) and not is_property(line) and not self._entry.is_joined:
                self.skipped.add(number)
            return True
        if not ends_output(line) and self._entry.add_continuation(line):
            self.skipped.add(number)
            return True
        self.outputs[-1].objects.append(self._entry.to_object())
        self._entry = None
        return False

    def _begin_table(self, number: int, header: str, dashed: str) -> None:
        # The header is line `number`, and the line after it is its dashes or its first row.
        first = number + (self._lines[number : number + 1] == [dashed])
        below = (self._lines[index] for index in range(first, len(self._lines)))
        rows = [*takewhile(lambda line: not _starts_other_output(line), below)]
        self._columns = Columns.of(header, dashed).padded_like(rows)
        self._after_gap = False
        self._tables.append(Table(self._columns, self.outputs[-1], self.skipped))
        self._headerless = None
        self.outputs[-1].tables.append(number)
        squeezed = "  " not in header.strip() and bool(self._columns.starts)
        self._by_contents = squeezed and self._columns.names in CHECKPOINT_COLUMNS
        self._double_spaced = False
        above, text = self._prose
        if number - above <= _TITLE_LINES and is_title(text):
            self.skipped.discard(above)

    def _begins_names(self, line: str, below: str) -> bool:
        """Return whether a line is the header of a command's table that has only names."""
        is_header_of_names = line.strip().lower() == "name" and _ONE_COLUMN.fullmatch(below)
        return bool(is_header_of_names and self.outputs[-1].command)

    def _read_cut_header(self, number: int, line: str) -> None:
        """Begin a table that lost columns. Nothing in its rows can be used."""
        kind: ObjectKind = "checkpoint" if line.startswith("Resource") else "owners"
        self._columns = None
        self._headerless = (kind, FRAGMENTS)
        self._add_headerless(
            number, "", kind, f"columns are missing; print it with {PRINT_IN_FULL}"
        )

    def _read_underline(self, number: int, line: str) -> bool:
        """Consume a dashed line whose header is missing, or up to two lines above it."""
        output = self.outputs[-1]
        if not _RULE.fullmatch(line):
            return False
        if self._columns is None:
            return self._expects_rows() and not output.objects
        gap = number - output.tables[-1]
        has_rows = output.objects and (output.objects[-1].line or 0) > output.tables[-1]
        if gap > _DOUBLE_SPACED or has_rows:
            return False
        self._double_spaced = gap == _DOUBLE_SPACED
        self._after_gap = False
        return True

    def _expects_rows(self) -> bool:
        """Return whether a command listed checkpoints and no table or prose has followed it yet."""
        output = self.outputs[-1]
        listed = any(parsed.kind == "checkpoint" for parsed in output.commands or ())
        return listed and self._columns is None and self._prose[0] < (output.line or 0)

    def _read_owner(self, number: int, line: str) -> bool:
        """Consume a node or the dashed line in the one-column output of /listowners."""
        if self._owners is not None:
            self._owners.append(line.strip())
            return True
        match self.outputs[-1].commands:
            case (ParsedCommand(kind="owners", names=[name]),) if _ONE_COLUMN.fullmatch(line):
                self._owners = []
                owners = {"clusterobject": name, "ownernodes": self._owners}
                self.outputs[-1].objects.append(CmdletObject(owners, number, line))
                return True
        return False

    def _read_after_gap(self, number: int, line: str) -> None:
        """Process a line that follows a blank line or is outside any table."""
        if is_property(line):
            self._columns = None
            self._entry = ListEntry(number, line)
            self._entry.add_line(line)
        elif self._columns is not None and (
            self._columns.is_row_after_gap(line) or (self._double_spaced and checkpoint_row(line))
        ):
            self._after_gap = False
            self._read_row(self._columns, number, line)
        elif not TRANSCRIPT_BANNER.fullmatch(line):
            self._read_prose(number, line)

    def _read_headerless_row(self, number: int, line: str) -> bool:
        """Consume a row whose table has no header."""
        output = self.outputs[-1]
        kinds = [command.kind for command in output.commands or () if command.kind]
        reason = FRAGMENTS if output.formats_with("wrap") else NO_HEADER
        if ERROR.match(line) or is_property(line):
            self._headerless = None
        elif (
            kinds
            and output.formats_with("hidetableheaders")
            and self._prose[0] < (output.line or 0)
        ):
            self._headerless = kinds[-1], reason
        elif self._expects_rows() and names_checkpoint_subject(line) and not line.endswith(":"):
            self._headerless = self._headerless or ("checkpoint", reason)
        if self._headerless and not _RULE.fullmatch(line) and line.strip("- "):
            self._add_headerless(number, line, *self._headerless)
        return self._headerless is not None

    def _add_headerless(self, number: int, line: str, kind: ObjectKind, reason: str) -> None:
        """Add a damaged row. Only a registry key shows by itself where its column starts."""
        rows = self.outputs[-1].objects
        cells = checkpoint_row(line)
        if (kind, reason) == ("checkpoint", NO_HEADER) and cells and "key" not in cells:
            rows.append(CmdletObject(cells, number, line))
            # Whoever removed the header may have removed rows too.
            self.outputs[-1].failed |= not self.outputs[-1].formats_with("hidetableheaders")
            return
        if rows and rows[-1].line == number - 1 and not CELL_GAP.search(line):
            rows[-1] = replace(rows[-1], unclear=rows[-1].unclear or CONTINUED)
        rows.append(CmdletObject(dict.fromkeys(DEFAULT_COLUMNS[kind]), number, line, reason))

    def _read_command_line(self, number: int, line: str) -> bool:
        """Consume a line that starts or continues a command."""
        prompt = PROMPT.match(line)
        if prompt and LOGGED_CALL.match(prompt["command"]):
            self.outputs[-1].failed = True
            self.outputs[-1].refused |= "Error(" in line
        elif prompt:
            self._begin_command(number, prompt["command"], prompted=True)
        elif self._continues or CONTINUATION.match(line) or self._adds_parameters(number, line):
            self._command = f"{self._command.rstrip().removesuffix('`')} {line.removeprefix('>>')}"
        elif bare := BARE_COMMAND.fullmatch(line):
            self._begin_command(number, bare["command"], prompted=False)
        elif listed := _ALL.match(line):
            cluster = (
                next((parsed.cluster for parsed in self.outputs[-1].commands or ()), "") or "."
            )
            self._begin_command(
                number, f"{_EQUIVALENT_CMDLET[listed[1]]} -Cluster {cluster}", prompted=False
            )
        else:
            return False
        self._continues = self._command.rstrip().endswith(("|", "`"))
        self._command_lines.append(number)
        self.skipped.add(number)
        if not self._continues:
            self._end_command()
        return True

    def _end_command(self) -> None:
        """Parse the current command, whose latest line needs no continuation."""
        output = self.outputs[-1]
        if output.command != self._command:
            output.commands = parse_commands(self._command)
            output.command = self._command
        if is_understood(self._command) or is_understood(_PROPERTIES.sub("", self._command)):
            self.skipped.difference_update(self._command_lines)
        self._command_lines.clear()

    def _adds_parameters(self, number: int, line: str) -> bool:
        """Return whether a line continues the edit command above it, as wrapped by a web page."""
        output = self.outputs[-1]
        is_edit = any(parsed.edit for parsed in output.commands or ())
        return is_edit and output.line == number - 1 and PARAMETER.match(line) is not None

    def _begin_command(self, number: int, command: str, *, prompted: bool) -> None:
        """Start a new output. The previous one is known to have ended if prompts enclose it."""
        self.outputs[-1].ended = prompted and self._prompted
        self.outputs.append(
            CommandOutput(commands=parse_commands(command), command=command, line=number)
        )
        self.outputs[-1].prompted = prompted
        self.outputs[-1].in_script = (self._in_script and not prompted) or self._in_guide
        self._command = command
        self._prompted = prompted
        self._columns = None
        self._command_lines.clear()
        self._owners = self._headerless = None

    def finish(self) -> None:
        """Resolve the ambiguous lines, using the names found elsewhere in the file.

        Prose that consists of a known resource name followed by a key is reported as a possible
        row.
        """
        every = [*output.objects for output in self.outputs]
        names = {fold(str(obj.properties.get("resource"))) for obj in every}
        for number, line, output in self._possible_rows:
            if fold(text_before_key(line)) in names:
                output.failed = True
                self.unread.append(Unread(number, line, _NO_TABLE))
        groups = {obj.properties.get("ownergroup") for obj in every}
        for table in self._tables:
            table.finish(groups)

    def _read_row(self, columns: Columns, number: int, line: str) -> None:
        if columns.pushes:
            self._tables[-1].add_pushed_row(number, line)
        elif line.strip() in ELLIPSES:
            self._report(number, line, "the line marks omitted rows")
        elif self._by_contents and (row := row_with_resource(line)):
            self.outputs[-1].objects.append(CmdletObject(row, number, line))
        else:
            self._tables[-1].add_row(number, line)

    def _read_prose(self, number: int, line: str) -> None:
        """Check a line of prose for errors and commands, and report it if it could be a row."""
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
        elif _CODE.match(line) and unapplied_commands(line, is_command=False):
            self._begin_command(number, line, prompted=False)
        elif "  " in line.strip() and names_a_key(line):
            self._report(number, line, _NO_TABLE)
        elif kind := kind_of_stray_row(line):
            self._add_headerless(number, line, kind, _NO_TABLE)
        elif names_a_key(line):
            self._possible_rows.append((number, line, self.outputs[-1]))

    def _begin_in_prose(self, number: int, line: str, command: str) -> None:
        """Start the output of a command named in prose. An edit in a sentence may not have run."""
        self._begin_command(number, command, prompted=False)
        commands = self.outputs[-1].commands or ()
        if any(parsed.edit for parsed in commands) and not MARKUP.fullmatch(
            line.replace(command, "")
        ):
            self.outputs[-1].failed = True
            self.outputs[-1].command = line
        elif is_understood(command) and not mentions_checkpoint(line.replace(command, "")):
            self.skipped.discard(number)
            self._prose = 0, ""

    def _report(self, number: int, line: str, reason: str) -> None:
        self.outputs[-1].failed = True
        self.unread.append(Unread(number, line, reason))


def _starts_other_output(line: str) -> bool:
    return bool(PROMPT.match(line)) or is_dashed(line) or is_header(line.lower().split())


def _has_only_rows(text: str) -> bool:
    """Return whether a text consists only of checkpoint rows, without a header."""
    rows = (line.strip() for line in text.split("\n") if not _RULE.fullmatch(line.strip()))
    return names_a_key(text) and all(
        CELL_GAP.search(row) and row_with_resource(row) for row in rows if row
    )


PRINTED = Reader("PowerShell output formatted as tables or lists", _recognises, _read, by_line=True)
