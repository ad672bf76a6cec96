"""Read ConvertTo-Json output from Windows PowerShell 5.1 and PowerShell 7.

Objects nested deeper than `-Depth` are written as strings, and enumerations may be numbers or
strings. Source: the Microsoft.PowerShell.Utility reference, ConvertTo-Json.
"""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Final

from clusckpt.files.documents import is_json
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.json_text import json_tokens, parse_documents
from clusckpt.importers.backstop import Backstop
from clusckpt.importers.facts import Facts
from clusckpt.importers.node_registries import HASHES_PROPERTY, hashed_registries
from clusckpt.importers.pasted_text import PROMPT
from clusckpt.importers.powershell.commands import ParsedCommand, only_lists, parse_commands
from clusckpt.importers.powershell.facts_builder import build_facts
from clusckpt.importers.powershell.objects import objects_in
from clusckpt.importers.powershell.outputs import CommandOutput
from clusckpt.importers.reader import FileContents, Reader

_PROPERTY = re.compile(
    r'"(?:ClusterObject|DependencyExpression|NodeWeight|OwnerGroup|OwnerNode|ResourceType|Resource'
    r'|State)"\s*+:',
    re.IGNORECASE,
)

_TITLE = re.compile(r'(?:[^\n{\[\\]{0,200}+\n){1,4}(?=\s*+(?:\[\s*+)?\{\s*+")')
_CODE = re.compile(r"\w-cluster|cluster.*/|[$>|`=]|:\s*+\n\s", re.IGNORECASE)
"""Matches what a title does not have: a command, a prompt, or the nested fields of YAML."""

_SCRIPT_COMMANDS: Final = {
    "Nodes": "Get-ClusterNode",
    "Groups": "Get-ClusterGroup",
    "Resources": "Get-ClusterResource",
    "Dependencies": "Get-ClusterResource | Get-ClusterResourceDependency",
    "RegistryCheckpoints": "Get-ClusterResource | Get-ClusterCheckpoint -RegistryCheckpoint",
    "CryptoCheckpoints": "Get-ClusterResource | Get-ClusterCheckpoint -CryptoCheckpoint",
}
"""The top-level properties that `Export-ClusterDesign.ps1` writes, and the command behind each."""


def _recognises(contents: FileContents) -> bool:
    """Accept JSON that has a cmdlet property and is not in one of clusckpt's own formats."""
    text = _without_commands(contents.text)
    return is_json(text) and "clusckpt-" not in text and _PROPERTY.search(text) is not None


def _read(contents: FileContents) -> Facts:
    text = _without_commands(contents.text)
    documents = parse_documents(text, contents.path)
    commands = [*_commands(contents.text)] if text is not contents.text else []

    def outputs(lines: Mapping[int, int]) -> Iterator[CommandOutput]:
        for begins, content in documents:
            above = [command for line, command in commands if line < begins]
            for output in _outputs(content, lines, parse_commands(above[-1]) if above else None):
                output.exports.append(begins)
                yield output

    values = [content for _, content in documents]
    registries = hashed_registries(values, contents.path)
    with suppress(UnusableInput):
        facts = build_facts(contents.path, outputs({}))
        if not facts.unread:
            return replace(facts, registries=registries)
    # Line numbers cost more than parsing and only messages need them, so this is a second pass.
    facts = build_facts(contents.path, outputs(_mapping_lines(values, text, contents.path)))
    return replace(facts, registries=registries)


def _without_commands(text: str) -> str:
    """Replace the command lines of a console session, or a title, with blank lines."""
    if (title := _TITLE.match(text)) and title[0].strip() and not _CODE.search(title[0]):
        return "\n" * title[0].count("\n") + text[title.end() :]
    if not PROMPT.match(text.lstrip().partition("\n")[0]):
        return text
    return "\n".join("" if PROMPT.match(line) else line for line in text.split("\n"))


def _commands(text: str) -> Iterator[tuple[int, str]]:
    """Yield the line number and text of each command in a console session."""
    for number, line in enumerate(text.split("\n"), 1):
        if match := PROMPT.match(line):
            yield number, match["command"]


def _outputs(
    content: object, lines: Mapping[int, int], commands: tuple[ParsedCommand, ...] | None
) -> Iterator[CommandOutput]:
    """Yield the outputs in a document. The lists from `Export-ClusterDesign.ps1` are complete."""
    if isinstance(content, dict) and content.keys() - {HASHES_PROPERTY} == _SCRIPT_COMMANDS.keys():
        for name, command in _SCRIPT_COMMANDS.items():
            yield CommandOutput(
                [*objects_in(content[name], lines)], parse_commands(command), ended=True
            )
    else:
        yield CommandOutput([*objects_in(content, lines)], commands)


def _mapping_lines(content: object, text: str, path: str) -> dict[int, int]:
    """Return the first line of each dict by its `id`, relying on dicts being in document order."""
    begun = (step.line for step in json_tokens(text, path) if step.kind == "mapping")
    return {id(mapping): line for mapping, line in zip(_mappings(content), begun, strict=True)}


def _mappings(content: object) -> Iterator[Mapping[str, object]]:
    if isinstance(content, dict):
        yield content
        content = list(content.values())
    if isinstance(content, list):
        for entry in content:
            yield from _mappings(entry)


def _read_with_commands(contents: FileContents) -> Facts:
    """Read JSON, and pass any commands around it that may edit checkpoints to the backstop."""
    backstop = Backstop()
    if PROMPT.match(contents.text.lstrip()):
        for line, command in _commands(contents.text):
            if not only_lists(command):
                backstop.check(line, command)
    return backstop.add_reports(_read(contents))


JSON = Reader("ConvertTo-Json output", _recognises, _read_with_commands)
