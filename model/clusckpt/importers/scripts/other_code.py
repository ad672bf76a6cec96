"""Find the code in a script that may change a cluster without naming a cluster command.

That is any command that `effects` does not list, and any method call or property assignment on an
object that the script does not create itself.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator
from typing import TYPE_CHECKING

from clusckpt.importers.powershell.effects import (
    CMDLETS,
    is_harmless,
    is_harmless_method,
    is_sentence,
    runs_other_code,
)
from clusckpt.importers.powershell.syntax import (
    Script,
    name_of,
    parts_of,
    piped_into,
    source_of,
    words_of,
)
from clusckpt.importers.powershell.variables import VARIABLE, Variables

if TYPE_CHECKING:
    from tree_sitter import Node

_PLAIN_OBJECT = re.compile(
    r"""[\s(]*+(?:(?:'[^']*+'|"[^"]*+"|[0-9]++|@\(\))\)?$|@\{|\[(?:ordered|pscustomobject|xml|hashtable)\]"""
    r"|(?:new-object (?:-typename )?|\[)(?:system\.)?"
    r"(?:collections|security|io|text|xml|data|net|diagnostics\.stopwatch|psobject)\b"
    r"|get-(?:acl|service|date|content)\b[^|]*+$)",
    re.IGNORECASE,
)
_PLAIN_TYPE = re.compile(
    r"\[(?:system\.)?(?:(?:collections|security|io|text|xml|net|threading)\..*|string|math|regex"
    r"|guid|int\d*|datetime|timespan|convert|environment|console|array|uri|version|ipaddress"
    r"|(?:management\.automation\.)?pscredential|diagnostics\.stopwatch)\]",
    re.IGNORECASE,
)
_PLAIN_VARIABLE = re.compile(r"\$(?:pscmdlet|psboundparameters|error|host)\b", re.IGNORECASE)
_MEMBER = re.compile(r"[\w)\]}]\??\.\s*+[\w$'\"(]")
_ASSIGNS = {"left_assignment_expression", "post_increment_expression", "post_decrement_expression"}
_RUNS_BLOCK = frozenset({"invoke-command", "icm", "start-job", "%", "foreach", "foreach-object"})
_IMPORTS = frozenset({"import-module", "ipmo", "using"})
_WINDOWS_MODULE = re.compile(
    r"namespace .*|(?:module |-name )?['\"]?(?:failoverclusters|servermanager|activedirectory"
    r"|storage|webadministration|dnsserver|smbshare|hyper-v)['\"]?(?: -.*)?",
    re.IGNORECASE,
)
_REDIRECTS = re.compile(r"(?:alias|function):|\s-inputo|^\S++ (?:import|restore) ", re.IGNORECASE)
_PROGRAM = re.compile(r"(?:[&.] )?\S*-\w++\.exe", re.IGNORECASE)
"""A program that is named like a cmdlet."""
_WRITES_ITEM = re.compile(r"(?:set|new|rename|copy)-item\w*|sp|ni|reg")


def other_code(
    script: Script, variables: Variables, functions: Container[str]
) -> Iterator[tuple[Node, str]]:
    """Yield each node whose effect is not known, with the script or function that it calls."""
    for node in script.nodes:
        if node.type == "command":
            name = name_of(node)
            if name not in functions and not _is_classified(node, name):
                yield node, name
        elif _is_unparsed_stage(node) and not is_harmless(name := source_of(node).lower()):
            yield node, name
        elif (receiver := _changed_object(node)) and not _is_plain(receiver, variables):
            yield node, ""


def unparsed_code(script: Script) -> Iterator[int]:
    """Yield the lines with a syntax error that may call other code or set a property."""
    lines = script.text.split("\n")
    numbers = set[int]()
    for node in script.nodes:
        if node.is_error or (node.type == "command" and not script.is_complete(node)):
            first = script.line_of(node)
            numbers.update(range(first, first + source_of(node).count("\n") + 1))
    for number in sorted(numbers):
        line = "".join(lines[number - 1 : number]).strip()
        if not line.startswith("#") and not is_sentence(line) and runs_other_code(line):
            yield number


def _is_unparsed_stage(node: Node) -> bool:
    """Return whether a node names a later stage of a pipeline that has a syntax error."""
    is_loose = node.type == "command_name" and node.parent is not None and node.parent.is_error
    return is_loose and node.prev_sibling is not None and source_of(node.prev_sibling) == "|"


def _changed_object(node: Node) -> str:
    """Return the object that a method call or property assignment may change, if there is one."""
    if node.type in _ASSIGNS and _MEMBER.search(target := _target(node)):
        return target.rpartition(".")[0]
    if node.type not in {"invokation_expression", "invokation_foreach_expression"}:
        return ""
    receiver, *rest = parts_of(node)
    if not rest or source_of(rest[-1]).lstrip("( \n").startswith("{"):
        return ""  # .ForEach or .Where with a block, whose code is checked on its own
    return "" if rest[1:] and is_harmless_method(source_of(rest[-2])) else source_of(receiver)


def _target(node: Node) -> str:
    """Return the target of an assignment without its type and its last index."""
    return re.sub(r"\A\[[\w.\[\]]++\s*+|\[[^\[\]]*+\]\Z", "", source_of(node))


def _is_classified(command: Node, name: str) -> bool:
    """Return whether a command is harmless, or is a cluster command, which the caller reads."""
    text, words = source_of(command), ["".join(map(source_of, w)) for w in words_of(command)]
    if name in _RUNS_BLOCK:
        has_block = any(word.startswith("{") for word in words)
        has_file = any(word.lower().startswith("-f") for word in words)
        return (has_block and not has_file) or [word.lower() for word in words] == ["name"]
    if name in _IMPORTS:
        return _WINDOWS_MODULE.fullmatch(" ".join(words)) is not None
    if name == "cluster":  # a variable can hold a switch
        return bool(re.search(r"\s/(?!cluster)\w", text)) or not re.search("[$@(]", text)
    if _WRITES_ITEM.fullmatch(name):
        source = piped_into(command)
        return not _REDIRECTS.search(text) and (source is None or "-item" in name_of(source))
    if _PROGRAM.match(text):
        return False
    is_block = re.match(r"[&.]\s*+\{", text)
    return bool(is_block) or is_sentence(text) or name in CMDLETS or is_harmless(name)


def _is_plain(receiver: str, variables: Variables) -> bool:
    """Return whether an expression is certain not to be an object of a cluster."""
    if _PLAIN_TYPE.fullmatch(receiver) or _PLAIN_VARIABLE.match(receiver):
        return True
    variable = re.match(VARIABLE, receiver)
    values = variables.assigned(variable[0]) if variable else [receiver]
    if variable and variable[0] != receiver:  # a table or list may contain a cluster object
        return bool(values) and all(value.lower().startswith("[xml]") for value in values)
    return bool(values) and all(map(_PLAIN_OBJECT.match, values))
