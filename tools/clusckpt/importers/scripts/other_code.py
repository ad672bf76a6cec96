"""Classify the code in a script that the review does not apply to the design.

That is every other command, and any method call or property assignment on an object that the script
does not create itself.
"""

import re
from collections.abc import Iterator

lazy from tree_sitter import Node

from clusckpt.importers.effects import (
    READS_PROPERTY,
    Effect,
    effect_of,
    effect_of_assignment,
    effect_of_method,
)
from clusckpt.importers.indirect_effects import names_other_service, runs_code_later
from clusckpt.importers.powershell.syntax import (
    Script,
    arguments_of,
    name_of,
    parts_of,
    piped_into,
    source_of,
)
from clusckpt.importers.powershell.variables import VARIABLE, Variables

_PLAIN_OBJECT = re.compile(
    r"""[\s(]*+
    (?: (?:'[^']*+'|"[^"]*+"|[0-9]++|@\(\))\)?$                  # a literal
      | @\{ | \[(?:ordered|pscustomobject|xml|hashtable)\]       # a table
      | (?:new-object[ ](?:-typename[ ])?|\[)(?:system\.)?       # an object of .NET
        (?:collections|security|io|text|xml|data|net|diagnostics\.stopwatch|psobject)\b
      | (?:get-(?:acl|service|date|content)|gsv|gc|cat|type)\b[^|]*+$ )  # their results
    """,
    re.IGNORECASE | re.VERBOSE,
)
"""An expression whose value is no object of a cluster."""
_PLAIN_TYPE = re.compile(
    r"""\[(?:system\.)?
    (?: (?:collections|security|io|text|xml|net|threading)\..*   # any type in these namespaces
      | string|math|regex|guid|int\d*|datetime|timespan|convert|environment|console|array|uri
      | version|ipaddress|(?:management\.automation\.)?pscredential|diagnostics\.stopwatch
    )\]""",
    re.IGNORECASE | re.VERBOSE,
)
"""A type whose static members do not reach a cluster."""
_PLAIN_VARIABLE = re.compile(r"\$(?:pscmdlet|psboundparameters|error|host)\b", re.IGNORECASE)
_MEMBER = re.compile(r"[\w)\]}]\??\.\s*+[\w$'\"(]")
_ASSIGNS = {"left_assignment_expression", "post_increment_expression", "post_decrement_expression"}
_EXPRESSION = re.compile(
    r"""[$'"\[(@-]|[0-9]++(?:\.\.|[kmgt]b\b|(?![\w.]))|[&.]\s*+\{""", re.IGNORECASE
)
"""What the grammar takes for a command, but runs nothing, or only a block of the script."""
_BLOCK = re.compile(r"\{.*\}", re.DOTALL)
_CALLS_ON_ITEMS = re.compile(r"""\.foreac[h_]\(\s*+['"](\w++)['"]""")
_WRITES_ITEM = re.compile(r"set-item\w*")
_SERVICE = re.compile(r"[\s(]*+(?:get-service|gsv)\b([^|)]*+)\)?", re.IGNORECASE)
_VARIABLE_OR_SPLAT = re.compile(rf"{VARIABLE}|(?<!\S)@\w++")
_MAX_EXPANSION = 2_000


def command_effect(command: Node, variables: Variables, *, near_database: bool) -> Effect:
    """Return what a command can change. A block of the script is classified where it is written."""
    name = name_of(command)
    source = piped_into(command)
    if _EXPRESSION.match(source_of(command)) or holds_block(name, variables):
        return Effect.HARMLESS
    arguments = re.sub(
        VARIABLE,
        lambda variable: "{}" if holds_block(variable[0], variables) else variable[0],
        arguments_of(command),
    )
    if (
        source
        and name_of(source) in {"get-service", "get-process"}
        and name.endswith(("-service", "-process"))
    ):
        arguments = f"{arguments_of(source)} {arguments}"
    if runs_code_later(name, expanded(arguments_of(command), variables).lower()):
        return Effect.LATER_CODE
    if name in {"new-service", "set-clusterparameter"}:
        return Effect.HARMLESS  # Their program is known once the variables are expanded.
    effect = effect_of(name, arguments, near_database=near_database)
    if _WRITES_ITEM.fullmatch(name) and source and "-item" not in name_of(source):
        return max(effect, Effect.NAMES)  # it sets a property of the piped object
    return effect


def expanded(text: str, variables: Variables) -> str:
    """Replace each variable with the source of its values, so that a search sees those too."""

    def values(found: re.Match[str]) -> str:
        sources = variables.assigned(f"${found[0][1:]}")
        return " ".join(source or found[0] for source in sources[:10])[:_MAX_EXPANSION] or found[0]

    for _ in range(3):
        text = _VARIABLE_OR_SPLAT.sub(values, text) if len(text) < _MAX_EXPANSION else text
    return text


def holds_block(variable: str, variables: Variables) -> bool:
    """Return whether a variable only ever holds blocks that are written in the script."""
    values = variables.assigned(variable) if re.fullmatch(VARIABLE, variable) else []
    return bool(values) and all(map(_BLOCK.fullmatch, values))


def member_effects(script: Script, variables: Variables) -> Iterator[tuple[Node, Effect]]:
    """Yield the method calls and property assignments that may act on an object of a cluster."""
    for node in script.nodes:
        if node.type in _ASSIGNS and _MEMBER.search(target := _target(node)):
            receiver, _, name = target.rpartition(".")
            effect = effect_of_assignment(name.strip("+- "))
        elif node.type in {"invokation_expression", "invokation_foreach_expression"}:
            first, *rest = map(source_of, parts_of(node))
            if not rest or rest[-1].lstrip("( \n").startswith("{"):
                continue  # .ForEach or .Where with a block, whose code is checked on its own
            if READS_PROPERTY.fullmatch(call := "".join(rest).lower()):
                continue
            # A list that the script creates is plain, but its items need not be.
            method = _CALLS_ON_ITEMS.match(call)
            if method and "collections" in expanded(first, variables).lower():
                yield node, effect_of_method(method[1])
                continue
            receiver = first
            effect = effect_of_method(rest[-2] if rest[1:] else "")
            waits = effect is Effect.STARTS and re.match(r"(?i)\$host\b|\[.*console\]", receiver)
            if waits or (
                effect is not Effect.HARMLESS and _may_be_cluster_service(first, variables)
            ):
                yield node, Effect.STARTS
        else:
            continue
        if effect is not Effect.HARMLESS and not _is_plain(receiver, variables):
            yield node, effect


def _may_be_cluster_service(receiver: str, variables: Variables) -> bool:
    values = variables.assigned(receiver) if re.fullmatch(VARIABLE, receiver) else [receiver]
    services = filter(None, map(_SERVICE.fullmatch, values))
    return not all(names_other_service(service[1].lower()) for service in services)


def unparsed_lines(script: Script) -> set[int]:
    """Return the numbers of the lines with a syntax error."""
    numbers = set[int]()
    for node in script.nodes:
        if node.is_error or (node.type == "command" and not script.is_complete(node)):
            first = script.line_of(node)
            numbers.update(range(first, first + source_of(node).count("\n") + 1))
    return numbers


def is_unparsed_stage(node: Node) -> bool:
    """Return whether a node names a later stage of a pipeline that has a syntax error."""
    is_loose = node.type == "command_name" and node.parent is not None and node.parent.is_error
    return is_loose and node.prev_sibling is not None and source_of(node.prev_sibling) == "|"


def _target(node: Node) -> str:
    """Return the target of an assignment without its type and its last index."""
    return re.sub(r"\A\[[\w.\[\]]++\s*+|\[[^\[\]]*+\]\Z", "", source_of(node))


def _is_plain(receiver: str, variables: Variables) -> bool:
    """Return whether an expression is certain not to be an object of a cluster."""
    if _PLAIN_TYPE.fullmatch(receiver) or _PLAIN_VARIABLE.match(receiver):
        return True
    variable = re.match(VARIABLE, receiver)
    values = variables.assigned(variable[0]) if variable else [receiver]
    if variable and variable[0] != receiver:  # a table or list may contain a cluster object
        return bool(values) and all(value.lower().startswith("[xml]") for value in values)
    return bool(values) and all(map(_PLAIN_OBJECT.match, values))
