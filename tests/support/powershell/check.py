"""Statically check PowerShell code against the published parameters of the cmdlets that it uses.

>>> faults("Test-ClusterResourceFailure -Name 'SQL' -Force")
['line 1: Test-ClusterResourceFailure: there is no parameter -Force']
>>> faults("Get-ClusterResource -Name 'SQL' | Test-ClusterResourceFailure")
[]
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

import tree_sitter_powershell
from tree_sitter import Language, Node, Parser

from tests.support.powershell.cmdlets import COMMON, RELEASES, Cmdlet, Parameter, cmdlets

PARSER: Final = Parser(Language(tree_sitter_powershell.language()))

OF_THE_MODULE: Final = re.compile(r"[a-z]+-(?:Cluster|WorkgroupCluster)\w*", re.IGNORECASE)
"""A command named like a FailoverClusters cmdlet must be one, or be defined in the script."""

CHOOSING: Final = frozenset({"CheckpointName", "Name", "Resource", "ResourceName"})
"""Parameters that select objects by name.

The Get-ClusterCheckpoint reference says that `-CheckpointName` accepts wildcards. Where the
reference is silent, a name must work either way.
"""

PIPED: Final = {
    "Get-Cluster": "Cluster",
    "Get-ClusterGroup": "ClusterGroup",
    "Get-ClusterNode": "ClusterNode",
    "Get-ClusterResource": "ClusterResource",
}
"""The output types of the cmdlets whose output type matters to the next pipeline stage."""

CHECKPOINTS_OF: Final = frozenset({"Cluster", "ClusterResource"})
"""The pipeline input types of the checkpoint cmdlets, according to their reference."""

TAKING_PATHS: Final = frozenset(
    {
        *("clear-item", "copy-item", "get-acl", "get-childitem", "get-content", "get-item"),
        *("get-itemproperty", "move-item", "remove-item", "remove-itemproperty", "rename-item"),
        *("set-acl", "set-item", "set-itemproperty", "test-path"),
    }
)
"""Cmdlets that treat a path as a wildcard pattern unless it is passed as `-LiteralPath`."""

SPLATTED: Final = re.compile(r"@\w+")
NUMBERS: Final = frozenset({"Int32", "UInt32", "UInt64"})
KINDS: Final = {
    "array_expression": "list",
    "hash_literal_expression": "hashtable",
    "integer_literal": "number",
    "string_literal": "text",
    "parenthesized_expression": "",
    "sub_expression": "",
}
"""The kind of value for each syntax node type, or "" if it is known only at run time."""

Keys = Mapping[str, set[str]]
"""The keys of the hashtable assigned to each variable, by variable name."""


@dataclass(frozen=True, slots=True)
class Argument:
    """An argument of a command: a parameter with or without a value, or a positional value.

    A splatted variable, such as `@known`, counts as a parameter.
    """

    parameter: str
    value: Node | None
    colon: bool = False


def faults(source: str) -> list[str]:
    """Return, with line numbers, what PowerShell would reject, prompt about or misinterpret."""
    nodes = sorted(nodes_in(source), key=lambda node: node.start_byte)
    found = [(node, "a syntax error") for node in nodes if node.is_error or node.is_missing]
    own = {text_of(node).casefold() for node in nodes if node.type == "function_name"}
    keys = _keys(nodes)
    for node in nodes:
        if node.type == "command" and (name := text_of(node.children[0])).casefold() not in own:
            found += [(node, f"{name}: {fault}") for fault in _of_command(node, name, keys)]
    return [f"line {node.start_point.row + 1}: {fault}" for node, fault in found]


def nodes_in(source: str) -> Iterator[Node]:
    """Yield every node in the syntax tree of some PowerShell code."""
    waiting = [PARSER.parse(source.encode()).root_node]
    while waiting:
        node = waiting.pop()
        yield node
        waiting += node.children


def text_of(node: Node) -> str:
    """Return the source text of a node."""
    return (node.text or b"").decode()


def _keys(nodes: list[Node]) -> Keys:
    found: dict[str, set[str]] = {}
    for node in nodes:
        if node.type == "assignment_expression":
            variable = text_of(node.children[0]).casefold().removeprefix("$")
            found.setdefault(variable, set()).update(
                text_of(key).strip("'\"")
                for key in nodes_in(text_of(node))
                if key.type == "key_expression"
            )
    return found


def _of_command(command: Node, name: str, keys: Keys) -> Iterator[str]:
    """Yield the faults of a command. Only cluster cmdlets and path cmdlets are checked."""
    cmdlet = {one.casefold(): cmdlet for one, cmdlet in cmdlets().items()}.get(name.casefold())
    if cmdlet is not None:
        yield from _of_cmdlet(command, name, cmdlet, keys)
    elif OF_THE_MODULE.fullmatch(name):
        yield "there is no such cmdlet"
    elif name.casefold() in TAKING_PATHS and not any(
        one.parameter.casefold() == "literalpath" for one in _arguments(command)
    ):
        yield "the path may be taken for a wildcard: say -LiteralPath"


def _of_cmdlet(command: Node, name: str, cmdlet: Cmdlet, keys: Keys) -> Iterator[str]:
    """Yield the faults of a call to a FailoverClusters cmdlet."""
    if missing := sorted(RELEASES - cmdlet.releases):
        yield f"Windows Server {', '.join(missing)} does not have it"
    given: set[str] = set()
    for argument in _arguments(command):
        yield from _of_argument(argument, cmdlet, keys, given)
    yield from _of_pipeline(command, name, cmdlet, given)
    for one, parameter in cmdlet.parameters.items():
        if parameter.required and not parameter.sets and one not in given:
            yield f"-{one} is missing"
    if "Force" in cmdlet.parameters and "Force" not in given:
        yield "it may ask for confirmation: say -Force"
    elif "Confirm" in cmdlet.parameters and not given & {"Force", "Confirm"}:
        yield "it may ask for confirmation: say -Confirm:$false"


def _arguments(command: Node) -> Iterator[Argument]:
    """Yield the arguments of a command. A value belongs to the parameter directly before it."""
    parameter, colon = "", False
    elements = (one for part in command.children[1:] for one in part.children)
    for node in elements:
        if node.type == "command_argument_sep":
            colon = ":" in text_of(node)
        elif node.type == "command_parameter" or SPLATTED.fullmatch(text_of(node)):
            if parameter:
                yield Argument(parameter, None)
            parameter = text_of(node).removeprefix("-")
        elif not re.match(r"[\d*]?>", text_of(node)):
            yield Argument(parameter, node, colon)
            parameter = ""
    if parameter:
        yield Argument(parameter, None)


def _of_argument(argument: Argument, cmdlet: Cmdlet, keys: Keys, given: set[str]) -> Iterator[str]:
    """Yield the faults of an argument, and add its parameters to `given`."""
    if argument.parameter.casefold() in map(str.casefold, COMMON):
        return
    if SPLATTED.fullmatch(argument.parameter):
        for key in sorted(keys.get(argument.parameter.casefold().removeprefix("@"), ())):
            yield from _of_name(key, cmdlet, given)
        return
    if argument.parameter:
        name = cmdlet.named(argument.parameter)
        yield from _of_name(argument.parameter, cmdlet, given)
    else:
        name = _next_position(cmdlet, given)
        if name is None and argument.value is not None:
            yield f"no parameter takes {text_of(argument.value)}"
    if name is not None:
        given.add(name)
        yield from _of_value(argument, name, cmdlet.parameters[name])


def _next_position(cmdlet: Cmdlet, given: set[str]) -> str | None:
    """Return the parameter that takes the next positional value."""
    free = {
        parameter.position: name
        for name, parameter in cmdlet.parameters.items()
        if parameter.position is not None and name not in given
    }
    return free[min(free)] if free else None


def _of_name(given_name: str, cmdlet: Cmdlet, given: set[str]) -> Iterator[str]:
    """Yield a fault if a parameter is missing from any Windows release or is given twice."""
    name = cmdlet.named(given_name)
    if name is None:
        yield f"there is no parameter -{given_name}"
        return
    if lacking := sorted(release for release, names in cmdlet.differs.items() if name in names):
        yield f"Windows Server {', '.join(lacking)} has no parameter -{name}"
    if name in given:
        yield f"-{name} is there twice"
    given.add(name)


def _of_value(argument: Argument, name: str, parameter: Parameter) -> Iterator[str]:
    """Yield a fault if a required value is missing or visibly has the wrong type."""
    if argument.value is None:
        if not parameter.is_switch:
            yield f"-{name} has no value"
        return
    text, kind = text_of(argument.value), _kind(argument.value)
    if parameter.is_switch:
        if not argument.colon:
            yield f"-{name} is a switch, and {text} is taken for something else"
    elif not _fits(kind, parameter.type):
        yield f"-{name} takes a {parameter.type}, not {text}"
    elif kind == "text" and parameter.values and text.strip("'\"") not in parameter.values:
        yield f"-{name} takes one of {', '.join(parameter.values)}, not {text}"
    elif kind in {"list", "text"} and _chooses(name, parameter) and re.search(r"[*?\[]", text):
        yield f"-{name} may take {text} for a wildcard"


def _chooses(name: str, parameter: Parameter) -> bool:
    """Return whether a parameter selects existing objects, as opposed to naming a new one."""
    return name in CHOOSING and not parameter.required


def _kind(value: Node) -> str:
    """Return the kind of a value, judging by its syntax."""
    if value.type == "generic_token":
        return "text"
    while value.type not in KINDS:
        if len(value.named_children) != 1:
            return "list" if any(child.type == "," for child in value.children) else ""
        (value,) = value.named_children
    return KINDS[value.type]


def _fits(kind: str, wanted: str) -> bool:
    if kind == "hashtable":
        return wanted in {"Hashtable", "PSObject"}
    if kind == "list":
        return wanted in {"StringCollection", "PSObject"} or wanted.endswith("[]")
    return not (kind == "text" and wanted in NUMBERS) and not (kind and wanted == "Hashtable")


def _of_pipeline(command: Node, name: str, cmdlet: Cmdlet, given: set[str]) -> Iterator[str]:
    """Yield a fault if a cmdlet does not accept its pipeline input or has no target object."""
    before = command.prev_named_sibling
    if before is None:
        return
    taking = {one for one, parameter in cmdlet.parameters.items() if parameter.pipeline}
    if not taking:
        yield "it takes nothing from the pipeline"
    given |= taking
    piped = PIPED.get(text_of(before.children[0])) if before.type == "command" else None
    if name.endswith("ClusterCheckpoint") and piped and piped not in CHECKPOINTS_OF:
        yield f"it takes no {piped} from the pipeline"
