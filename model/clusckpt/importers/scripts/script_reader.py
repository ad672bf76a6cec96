"""Read the changes that a script may make to a cluster.

Any addition outside a comment may run. A removal counts only where it always runs. Each part of the
script that is understood is blanked out, and whatever then still concerns a cluster is reported.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from clusckpt.core.names import Folded, fold
from clusckpt.files.messages import cut, quoted
from clusckpt.importers.backstop import mentions_checkpoint
from clusckpt.importers.checkpoint_list import resources_after
from clusckpt.importers.cluster_exe import cluster_exe_changes
from clusckpt.importers.facts import Action, Change, Facts, Unread
from clusckpt.importers.powershell.commands import short_name
from clusckpt.importers.powershell.edits import EDIT_CMDLET, SIGNATURES, edits_of
from clusckpt.importers.powershell.effects import (
    CMDLETS,
    NOT_MODELLED,
    Effect,
    changing_commands,
)
from clusckpt.importers.powershell.outputs import text_before_key
from clusckpt.importers.powershell.syntax import (
    DEFERRED,
    MAX_DEPTH,
    Script,
    ancestors,
    descendants,
    is_inside,
    name_of,
    source_of,
)
from clusckpt.importers.powershell.values import Evaluator
from clusckpt.importers.powershell.variables import Variables
from clusckpt.importers.reader import FileContents, Reader, UnclearInput, reject_if
from clusckpt.importers.scripts.cmdlet_changes import cmdlet_changes
from clusckpt.importers.scripts.early_edits import early_edits
from clusckpt.importers.scripts.other_code import other_code, unparsed_code
from clusckpt.importers.scripts.source import CLUSTER_EXE_EDIT, Source, is_script, source_in

if TYPE_CHECKING:
    from tree_sitter import Node

_EDIT = re.compile(f"{EDIT_CMDLET.pattern}|{CLUSTER_EXE_EDIT.pattern}", re.IGNORECASE)
_CONCERNS_CHECKPOINT = re.compile(
    rf"{_EDIT.pattern}|(?<!get)-clustercheckpoint|checkpointkey|(?:add|remove)\w*checkpoint",
    re.IGNORECASE,
)
_CALL = re.compile(rf"{EDIT_CMDLET.pattern}|\bcluster(?:\.exe)? (?=.*/add)", re.IGNORECASE)
_ONLY_PRINTS = re.compile(r"write-\w+|echo|throw|get-clustercheckpoint|where(?:-object)?|\?")
_CODE = frozenset({"command", "invokation_expression", "assignment_expression", "ERROR"})
_NAMES_REMOVED = frozenset({Action.REMOVE_CHECKPOINT, Action.REMOVE_RESOURCE, Action.REMOVE_GROUP})
_PROSE = re.compile(r"(?!(?:Cluster|Reg|Net)\s)[A-Z][a-z]++(?:[\s:,]|\Z)")
"""The start of a sentence, which parses as a command. It may make the next command optional."""
_METHOD = re.compile(r"\.(?:add|remove)\w*checkpoint", re.IGNORECASE)
_NATIVE_TEXT = re.compile(r"""'([^']*+)'|(?:"[^"]*+"|[^'"])++""")


def _read(contents: FileContents) -> Facts:
    source = source_in(contents)
    reader = _ScriptReader(source)
    for number, rest in enumerate(reader.remaining_lines(), 1):
        if _CONCERNS_CHECKPOINT.search(rest) or reader.could_be_row(rest):
            reader.recover(number, rest)
        elif any(changing_commands(rest)):
            reader.report(number, NOT_MODELLED)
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
        self._resources: set[Folded] = set()
        self._changes: list[Change] = []
        self._deferred: list[Change] = []
        self._added_on: set[Folded] = set()
        self._cluster = ""
        self._unread: dict[int, Unread] = {}
        self._changes_of: dict[Node, list[Change]] = {}
        names = (source_of(node).lower() for node in script.nodes if node.type == "function_name")
        self._functions = {name.rpartition(":")[2] for name in names} - {*CMDLETS, "cluster"}
        for node in script.too_deep[:1]:
            self.report(script.line_of(node), f"the code has more than {MAX_DEPTH} syntax levels")
        for command in script.commands:
            self._read_command(command)
        for node, name in other_code(script, self._variables, self._functions):
            if name:
                self._add(script.line_of(node), Change(Action.CALL, name))
            else:
                self.report(script.line_of(node), "the code may change an object of the cluster")
        for line in unparsed_code(script):
            self.report(line, "the code cannot be parsed, and may change the cluster")

    def _read_command(self, command: Node) -> None:
        script, evaluator = self._script, Evaluator(self._variables)
        self._is_one_run &= not _PROSE.match(source_of(command))
        if not _is_applied(command) or not script.is_complete(command):
            return
        line = script.line_of(command)
        self._changes_of[command] = changes = self._changes_in(script, command, evaluator, line)
        for node in {command, *evaluator.used}:
            # A nested call is read on its own, or else must remain to be reported.
            if len([*changing_commands(source_of(node))]) <= (node == command):
                self._blank(node, keep_body=node.type == "foreach_statement")
        always = self._is_one_run and script.always_runs(command)
        is_deferred = is_inside(command, DEFERRED)
        for change in changes:
            elsewhere = self._added_on - {fold(change.cluster)}
            self._add(line, replace(change, certain=change.certain and always and not elsewhere))
            if is_deferred:  # it may run after any removal
                self._deferred += self._changes[-1:]

    def _changes_in(
        self, script: Script, command: Node, evaluator: Evaluator, line: int
    ) -> list[Change]:
        """Return the changes of an applied command, and report what its text does not determine."""
        name, changes = name_of(command), []
        try:
            if name == "cluster":
                for each in evaluator.passes(command):
                    changes += cluster_exe_changes(_native_command(command, each))
            elif not name.endswith("checkpoint"):
                changes += cmdlet_changes(command, evaluator)
        except (UnclearInput, RecursionError) as unclear:
            self.report(line, f"the effect of the command is not known: {unclear}")
        for edit in edits_of(script, command, evaluator) if name in SIGNATURES else ():
            if edit.checkpoint:
                changes.append(edit.change())
            else:
                verb = "adds" if edit.adds else "removes"
                self.report(line, f"a command {verb} a checkpoint, but {edit.unclear}")
        return changes

    def _add(self, line: int, change: Change) -> None:
        cluster = short_name(change.cluster)
        if change.action is Action.ADD_CHECKPOINT:
            self._cluster = self._cluster or cluster
            if cluster and fold(cluster) != fold(self._cluster):
                self.report(
                    line, f"the command targets a cluster other than {quoted(self._cluster)}"
                )
                return
            self._resources.add(fold(change.resource))
            self._added_on.add(fold(change.cluster))
        cluster, text = cluster or change.cluster.strip("."), self._text(line)
        self._changes.append(replace(change, cluster=cluster, line=line, text=text))

    def _text(self, line: int) -> str:
        return cut(self._source.lines[line - 1].strip())

    def report(self, line: int, reason: str) -> None:
        """Record that the effect of a line is not known, unless it is already reported."""
        self._unread.setdefault(line, Unread(line, self._text(line), reason))

    def _blank(self, node: Node, *, keep_body: bool = False) -> None:
        span = slice(node.start_byte, node.children[-1].start_byte if keep_body else node.end_byte)
        self._rest[span] = re.sub(b"[^\n]", b" ", self._rest[span])

    def remaining_lines(self) -> Iterator[str]:
        """Yield each line of the file without the parts that were understood."""
        for node in self._script.nodes:
            if _is_harmless(node, self._functions):
                self._blank(node)
        rest = self._rest.decode("utf-8", "replace").split("\n")
        for line, code, left in zip(self._source.lines, self._source.code, rest, strict=False):
            yield left if code else line

    def could_be_row(self, text: str) -> bool:
        """Return whether a text is a resource of the script followed by a key."""
        return fold(text_before_key(text)) in self._resources

    def recover(self, line: int, rest: str) -> None:
        """Read an addition in prose or in code that the parser rejected, or else report it."""
        call = _CALL.search(rest)
        script = Script(rest[call.start() :].rstrip("`*_ ") if call else "")
        evaluator = Evaluator(Variables(script))
        added = [
            change
            for command in filter(_is_applied, script.commands)
            if script.is_complete(command)
            for change in self._changes_in(script, command, evaluator, line)
            if change.action not in _NAMES_REMOVED
        ]
        for change in added:
            self._add(line, replace(change, certain=False))
        # In a string or after other code, the command may be completed or changed before it runs.
        alone = call and re.fullmatch(r"[\s`*-]*+(?:[0-9]+[.)])?[\s`*]*+", rest[: call.start()])
        is_quoted = (
            rest.count("`") % 2 == 0 and self._source.lines[line - 1].strip() == rest.strip()
        )
        if not (added and alone and is_quoted and len([*changing_commands(rest)]) == 1):
            self.report(line, "the line concerns a checkpoint, but is not a readable command")

    def facts(self) -> Facts:
        """Return the changes that the script may make."""
        functions = (Change(Action.DEFINE, name) for name in sorted(self._functions))
        changes = (*self._changes, *self._deferred, *functions)
        resources = resources_after(changes)
        return Facts(
            cluster=self._cluster,
            platform="x64" if resources and EDIT_CMDLET.search(self._script.text) else None,
            resources=resources,
            unread=tuple(sorted(self._unread.values(), key=lambda part: part.line or 0)),
            early_edits=tuple(early_edits(self._script, self._variables, self._changes_of)),
            changes=changes,
        )


def _is_applied(command: Node) -> bool:
    if name_of(command) == "cluster":
        return any(changing_commands(source_of(command)))
    return CMDLETS.get(name_of(command)) is Effect.APPLIED


def _is_harmless(node: Node, functions: set[str]) -> bool:
    """Return whether a node cannot change a cluster, whatever it mentions."""
    if node.type in {"comment", "variable"}:
        return True
    if node.type in {"function_name", "command_name"}:
        return source_of(node).lower().rpartition(":")[2] in functions
    if node.type == "string_literal":
        return _is_message(node, functions)
    if node.type != "command" or not _ONLY_PRINTS.fullmatch(name_of(node)):
        return False
    return not _METHOD.search(source_of(node)) and not any(changing_commands(source_of(node)))


def _is_message(string: Node, functions: set[str]) -> bool:
    """Return whether a string is a sentence that is thrown, logged or stored, and runs no code."""
    text = source_of(string)
    names_command = any(changing_commands(text)) or _CONCERNS_CHECKPOINT.search(text)
    if " " not in text or not (names_command or mentions_checkpoint(text)):
        return False
    if any(part.type in _CODE for part in descendants(string)):
        return False
    for node in ancestors(string):
        if node.type == "flow_control_statement":
            return node.children[0].type == "throw" or not names_command
        if node.type == "command":
            name = name_of(node)
            is_logged = name in {"add-content", "out-file"} and not names_command
            prints = _ONLY_PRINTS.fullmatch(name) and node.next_named_sibling is None
            return bool(prints) or is_logged or name in functions
        if node.type == "statement_list":
            break
    return not names_command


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
