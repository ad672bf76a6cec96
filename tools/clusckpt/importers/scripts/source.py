"""Decide whether a file is a script or guide, and find its code. Line numbers are preserved."""

import re
from typing import Final, NamedTuple

from clusckpt.files.syntax.source_text import decoded_text
from clusckpt.importers.console import CONSOLE
from clusckpt.importers.effects import named_effects
from clusckpt.importers.pasted_text import PROMPT, normalize_command, normalize_text
from clusckpt.importers.powershell import CSV
from clusckpt.importers.powershell.console_lines import ERROR, PARAMETER
from clusckpt.importers.powershell.console_text import has_table_or_list
from clusckpt.importers.powershell.edits import EDIT_CMDLET
from clusckpt.importers.powershell.objects import is_header
from clusckpt.importers.powershell.trimmed_tables import checkpoint_row
from clusckpt.importers.reader import FileContents

MAX_SCRIPT_BYTES: Final = 1024 * 1024
CLUSTER_EXE_EDIT: Final = re.compile("/(?:add|remove)(?:crypto)?check", re.IGNORECASE)

_FENCE = re.compile(r"[ \t>]*+(?:`{3,}+|~{3,}+) *+(?P<language>[\w-]*+)[^`]*+")
_OTHER_LANGUAGES = frozenset({"json", "yaml", "yml", "xml", "ini", "sql", "csharp", "mermaid"})
_POWERSHELL_LANGUAGES = frozenset({"powershell", "pwsh", "posh", "ps", "ps1"})
_COMMENT_OR_HERE_STRING = re.compile(
    r"<#(?s:.*?)(?:#>|\Z)|^[ \t]*+#.*|@['\"]$(?s:.*?)(?:^['\"]@|\Z)", re.MULTILINE
)
_POWERSHELL = re.compile(
    r"^[ \t]*+(?:\$\w|&|<#|[a-z]++-[a-z]++\s)|\{", re.MULTILINE | re.IGNORECASE
)
_INDENTED_BLOCK = re.compile(r"^#++ .*+\n\n(?: {4}|\t)\S", re.MULTILINE)
"""A heading and a code block of Markdown without fences."""
_STARTS = re.compile("start-cluster(?:resource|group)", re.IGNORECASE)
_CODE_IN_LINE = re.compile(r"""[$='"]|(?:^|\s)[-/]\w|\w-\w+ |^\s*+reg\b""", re.IGNORECASE)


class Source(NamedTuple):
    """The `lines` of a file, and the same lines with everything but `code` left blank.

    `is_one_run` is false for a guide with several blocks or with prompts, whose reader chooses
    which commands to run. `fences` holds the numbers of the lines that delimit code blocks.
    """

    lines: list[str]
    code: list[str]
    fences: list[int]
    is_one_run: bool


def is_script(contents: FileContents) -> bool:
    """Return whether a file has commands that concern checkpoints, and no output of commands."""
    if len(contents.raw) > MAX_SCRIPT_BYTES:
        return False
    text = decoded_text(contents.raw, contents.path)
    starts = _STARTS.search(text) and re.search("HKLM|HKEY_LOCAL", text, re.IGNORECASE)
    is_guide = "```" in text and any(map(named_effects, text.split("\n")))
    if not (starts or is_guide or EDIT_CMDLET.search(text) or CLUSTER_EXE_EDIT.search(text)):
        return False
    source = source_in(contents)
    code = "\n".join(source.code)
    is_powershell = starts or source.fences or _POWERSHELL.search(code)
    code = _COMMENT_OR_HERE_STRING.sub("", code)
    if CLUSTER_EXE_EDIT.search(code) and not (is_powershell or EDIT_CMDLET.search(code)):
        return False  # a batch file
    lines = _COMMENT_OR_HERE_STRING.sub("", "\n".join(source.lines)).split("\n")
    if has_table_or_list(code) or any(map(_is_output, lines)):
        return False
    if any(map(_shows_execution, code.split("\n"))):
        return False
    rest = FileContents(contents.path, "\n".join(["rem", *lines]).encode("utf-8", "replace"))
    return not CONSOLE.recognises(rest) and not CSV.recognises(rest)


def _shows_execution(line: str) -> bool:
    """Return whether a line is a command at a prompt, or an error of a cluster cmdlet."""
    if prompt := PROMPT.match(line):
        return bool(prompt["command"].strip())
    return ERROR.match(line) is not None and "-cluster" in line.lower()


def _is_output(line: str) -> bool:
    """Return whether a line is the header of a cmdlet's table, or a row of checkpoints."""
    is_row = not _CODE_IN_LINE.search(line) and "  " in line.strip() and checkpoint_row(line)
    return bool(is_row) or is_header(line.lower().replace("|", " ").split())


def source_in(contents: FileContents) -> Source:
    """Return the code of a script, or of the fenced blocks of a guide."""
    lines = _split(normalize_text(decoded_text(contents.raw, contents.path)))
    code = []
    fences = []
    blocks = 0
    prompts = False
    language: str | None = None
    quoted = False
    for number, written in enumerate(lines, 1):
        line = ""
        if fence := _FENCE.fullmatch(written):
            language = fence["language"].lower() if language is None else None
            fences.append(number)
            blocks += language is not None
            quoted = ">" in written
        elif language is not None and language not in _OTHER_LANGUAGES:
            line = written.lstrip("> ") if quoted else written
            if prompt := PROMPT.match(line.lstrip()):
                line = prompt["command"]
                prompts = True
            if language not in _POWERSHELL_LANGUAGES:
                line = _from_batch(line)
        code.append(line)
    if not blocks:
        code = lines = _split(contents.text)
    has_steps = blocks > 1 or prompts or _INDENTED_BLOCK.search("\n".join(code))
    return Source(lines, _rejoined(code), fences, not has_steps)


def _from_batch(line: str) -> str:
    """Respell the comments and continuations of a batch file as those of PowerShell."""
    line = re.sub(r"(?i)(?:^\s*+@?|\s&\s*+)(?:rem\b|::)|^\s*+@?echo o(?:n|ff)\s*+$", " #", line)
    return re.sub(r"\^\s*+$", "`", re.sub(r"^\s*+@(?=\w++\s++[^\s`|-])", "", line))


def has_commands_in_blocks(contents: FileContents) -> bool:
    """Return whether a file is a guide with code blocks, and with no output of cluster commands."""
    if len(contents.raw) > MAX_SCRIPT_BYTES or not contents.may_have_prose:
        return False
    source = source_in(contents)
    return len(source.fences) > 1 and any(source.code) and not any(map(_is_output, source.lines))


def _split(text: str) -> list[str]:
    return re.split("\r\n|\r|\n" if "\n" not in text else "\r?\n", normalize_command(text))


def _rejoined(code: list[str]) -> list[str]:
    """Continue each command that a web page wrapped before a parameter, or padded with spaces."""
    lines = [line.removeprefix(">>").rstrip() for line in code]
    in_edit = False
    for index, line in enumerate(lines):
        if in_edit and PARAMETER.match(line):
            lines[index - 1] = f"{lines[index - 1].removesuffix('`')} `"
        else:
            in_edit = EDIT_CMDLET.search(line) is not None
        in_edit &= "#" not in line
    return lines
