"""Read the checkpoints that a script may leave behind.

Any addition outside a comment may run. A removal counts only where it always runs. Each part of the
script that is understood is blanked out, and whatever then still concerns a checkpoint is reported.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from clusckpt.core.names import Folded, fold
from clusckpt.files.messages import cut, quoted
from clusckpt.importers.backstop import mentions_checkpoint
from clusckpt.importers.checkpoint_list import CheckpointList
from clusckpt.importers.cluster_exe import cluster_exe_edits
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.powershell.commands import short_name
from clusckpt.importers.powershell.edits import EDIT_CMDLET, SIGNATURES, CheckpointEdit, edits_of
from clusckpt.importers.powershell.outputs import text_before_key
from clusckpt.importers.powershell.syntax import DEFERRED, Script, is_inside, name_of, source_of
from clusckpt.importers.powershell.values import Evaluator
from clusckpt.importers.powershell.variables import Variables
from clusckpt.importers.reader import FileContents, Reader, UnclearInput, reject_if
from clusckpt.importers.scripts.early_edits import early_edits
from clusckpt.importers.scripts.source import CLUSTER_EXE_EDIT, Source, is_script, source_in

if TYPE_CHECKING:
    from tree_sitter import Node

_EDIT = re.compile(f"{EDIT_CMDLET.pattern}|{CLUSTER_EXE_EDIT.pattern}", re.IGNORECASE)
_CONCERNS_CHECKPOINT = re.compile(
    rf"{_EDIT.pattern}|(?<!get)-clustercheckpoint|checkpointkey|(?:add|remove)\w*checkpoint",
    re.IGNORECASE,
)
_CALL = re.compile(rf"{EDIT_CMDLET.pattern}|\bcluster(?:\.exe)? (?=.*/add)", re.IGNORECASE)
_ONLY_PRINTS = re.compile(r"write-\w+|echo|get-clustercheckpoint|where(?:-object)?|\?")
_PROSE = re.compile(r"(?!(?:Cluster|Reg|Net)\s)[A-Z][a-z]++(?:[\s:,]|\Z)")
"""The start of a sentence, which parses as a command. It may make the next command optional."""
_METHOD = re.compile(r"\.(?:add|remove)\w*checkpoint", re.IGNORECASE)
_NATIVE_TEXT = re.compile(r"""'([^']*+)'|(?:"[^"]*+"|[^'"])++""")
_FOR_GROUP = re.compile(r"\s-g|get-clustergroup[^|]*+\|\s*+set-", re.IGNORECASE)


def _read(contents: FileContents) -> Facts:
    source = source_in(contents)
    reader = _ScriptReader(source)
    for number, rest in enumerate(reader.remaining_lines(), 1):
        if _CONCERNS_CHECKPOINT.search(rest) or reader.could_be_row(rest):
            reader.recover(number, rest)
        elif mentions_checkpoint(rest):
            continue  # for the backstop
        contents.understood.add(number)
    return reader.facts()


class _ScriptReader:
    """Applies the commands of a script in source order."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._script = script = Script("\n".join(source.code))
        self._variables = Variables(script, source.fences)
        self._is_one_run = source.is_one_run
        self._rest = bytearray(script.source)
        self._lists: dict[Folded, CheckpointList] = {}
        self._groups: dict[Folded, str] = {}
        self._permanent: list[CheckpointEdit] = []
        self._added_on: set[Folded] = set()
        self._cluster = ""
        self._unread: dict[object, Unread] = {}
        self._edits: dict[Node, list[CheckpointEdit]] = {}
        for command in script.commands:
            self._read_command(command)

    def _read_command(self, command: Node) -> None:
        script, evaluator = self._script, Evaluator(self._variables)
        line = script.line_of(command)
        self._is_one_run &= not _PROSE.match(source_of(command))
        if name_of(command) == "set-clusterownernode":
            if not _FOR_GROUP.search(source_of(command.parent or command)):
                self._report(line, "the command changes possible owners; export them after it ran")
            return
        edits = _edits_of(script, command, evaluator)
        if edits is None or not script.is_complete(command):
            return
        self._edits[command] = edits
        for node in (command, *evaluator.used):
            # A nested call is read on its own, or else must remain to be reported.
            if len(_EDIT.findall(source_of(node))) <= (node == command):
                self._blank(node, keep_body=node.type == "foreach_statement")
        for edit in edits:
            if not edit.adds and edit.checkpoint:
                if self._is_one_run and script.always_runs(command):
                    self._remove(line, edit)
            elif self._add(line, edit) and is_inside(command, DEFERRED):
                self._permanent.append(edit)  # it may run after any removal

    def _add(self, line: int, edit: CheckpointEdit) -> bool:
        cluster = short_name(edit.cluster)
        self._cluster = self._cluster or cluster
        if edit.checkpoint is None:
            verb = "adds" if edit.adds else "removes"
            self._report(line, f"a command {verb} a checkpoint, but {edit.unclear}")
        elif cluster and fold(cluster) != fold(self._cluster):
            self._report(line, f"the command targets a cluster other than {quoted(self._cluster)}")
        else:
            name = fold(edit.resource)
            self._lists.setdefault(name, CheckpointList(edit.resource)).add(edit.checkpoint)
            self._groups[name] = edit.group or self._groups.get(name, "")
            self._added_on.add(fold(edit.cluster))
            self._unread.pop((name, fold(str(edit.checkpoint))), None)
            return True
        return False

    def _remove(self, line: int, edit: CheckpointEdit) -> None:
        if edit.checkpoint is None or edit.skippable or self._added_on - {fold(edit.cluster)}:
            return
        name = fold(edit.resource)
        if name not in self._lists or not self._lists[name].remove(edit.checkpoint):
            reason = "a command removes a checkpoint, but the file does not list it earlier"
            self._report(line, reason, (name, fold(str(edit.checkpoint))))

    def _report(self, line: int, reason: str, subject: object = None) -> None:
        text = cut(self._source.lines[line - 1].strip())
        self._unread[subject or (line, reason)] = Unread(line, text, reason)

    def _blank(self, node: Node, *, keep_body: bool = False) -> None:
        span = slice(node.start_byte, node.children[-1].start_byte if keep_body else node.end_byte)
        self._rest[span] = re.sub(b"[^\n]", b" ", self._rest[span])

    def remaining_lines(self) -> Iterator[str]:
        """Yield each line of the file without the parts that were understood."""
        nodes = self._script.nodes
        functions = {source_of(node).lower() for node in nodes if node.type == "function_name"}
        for node in nodes:
            if _is_harmless(node, functions):
                self._blank(node)
        rest = self._rest.decode("utf-8", "replace").split("\n")
        for line, code, left in zip(self._source.lines, self._source.code, rest, strict=False):
            yield left if code else line

    def could_be_row(self, text: str) -> bool:
        """Return whether a text is a resource of the script followed by a key."""
        return fold(text_before_key(text)) in self._lists

    def recover(self, line: int, rest: str) -> None:
        """Read an addition in prose or in code that the parser rejected, or else report it."""
        call = _CALL.search(rest)
        script = Script(rest[call.start() :].rstrip("`*_ ") if call else "")
        evaluator = Evaluator(Variables(script))
        found = [_edits_of(script, command, evaluator) or [] for command in script.commands]
        added = [edit for edits in found for edit in edits if edit.adds and edit.checkpoint]
        for edit in added:
            self._add(line, edit)
        # In a string or after other code, the command may be completed or changed before it runs.
        alone = call and re.fullmatch(r"[\s`*-]*+(?:[0-9]+[.)])?[\s`*]*+", rest[: call.start()])
        is_quoted = (
            rest.count("`") % 2 == 0 and self._source.lines[line - 1].strip() == rest.strip()
        )
        if not (added and alone and is_quoted and len(_EDIT.findall(rest)) == 1):
            self._report(line, "the line concerns a checkpoint, but is not a readable command")

    def facts(self) -> Facts:
        """Return the checkpoints that may exist after the script ran."""
        for edit in self._permanent:
            self._add(0, edit)
        resources = tuple(
            replace(checkpoints.facts(), group=self._groups[name] or None)
            for name, checkpoints in self._lists.items()
        )
        return Facts(
            cluster=self._cluster,
            platform="x64" if resources and EDIT_CMDLET.search(self._script.text) else None,
            resources=resources,
            unread=tuple(sorted(self._unread.values(), key=lambda part: part.line or 0)),
            early_edits=tuple(early_edits(self._script, self._variables, self._edits)),
        )


def _is_harmless(node: Node, functions: set[str]) -> bool:
    """Return whether a node cannot change a checkpoint, whatever it mentions."""
    if node.type in {"comment", "variable"}:
        return True
    if node.type in {"function_name", "command_name"}:
        is_harmless = source_of(node).lower() in functions
    else:
        is_harmless = node.type == "command" and _ONLY_PRINTS.fullmatch(name_of(node)) is not None
    return is_harmless and not any(call.search(source_of(node)) for call in (_EDIT, _METHOD))


def _edits_of(script: Script, command: Node, evaluator: Evaluator) -> list[CheckpointEdit] | None:
    """Return the edits of a cmdlet or of cluster.exe, or None for any other command."""
    if name_of(command) in SIGNATURES:
        return edits_of(script, command, evaluator)
    text = source_of(command)
    if name_of(command) != "cluster" or not CLUSTER_EXE_EDIT.search(text):
        return None
    try:
        reject_if(not script.is_complete(command), "the command cannot be parsed")
        return [
            edit
            for each in evaluator.passes(command)
            for edit in cluster_exe_edits(_native_command(command, each))
        ]
    except (UnclearInput, RecursionError) as unclear:
        return [CheckpointEdit("/add" in text.lower(), unclear=str(unclear))]


def _native_command(command: Node, evaluator: Evaluator) -> str:
    """Return the command line that cluster.exe receives."""
    elements = command.child_by_field_name("command_elements")
    text = source_of(elements).replace("`\n", " ") if elements else ""

    def converted(word: re.Match[str]) -> str:
        outside_quotes = re.sub("\"[^\"]*+\"|'[^']*+'", "", word[0])
        reject_if(re.search(r"[(@{]|\$\w++[.\[]", outside_quotes), "an argument is an expression")
        if "$" not in word[0] and "'" not in word[0]:
            return word[0]
        parts = (
            part[1] if part[1] is not None else evaluator.expand(part[0].replace('"', ""), command)
            for part in _NATIVE_TEXT.finditer(word[0])
        )
        option, value = re.findall("(?s)(/[a-zA-Z]++:)?+(.*)", "".join(parts))[0]
        return f'{option}"{value}"'

    return "cluster " + re.sub(r"""(?:"[^"]*+"|'[^']*+'|\S)++""", converted, text)


SCRIPT = Reader("a PowerShell script or Markdown guide", is_script, _read, by_line=True)
