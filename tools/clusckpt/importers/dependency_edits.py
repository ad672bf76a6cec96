"""Read which resource a command gives other dependencies, and whether it may add alternatives."""

import re
from contextlib import suppress
from typing import Final

lazy from tree_sitter import Node

from clusckpt.importers.cluster_call import parse_call
from clusckpt.importers.facts import DependencyEdit
from clusckpt.importers.powershell.objects import parse_dependencies, parse_dependency_sets
from clusckpt.importers.powershell.syntax import Script, arguments_of, name_of
from clusckpt.importers.powershell.values import Evaluator, Signature
from clusckpt.importers.powershell.variables import Variables
from clusckpt.importers.reader import UnclearInput

EDITS_DEPENDENCIES: Final = re.compile(
    r"(?:set|add|remove)-clusterresourcedependency\b|cluster\b.{0,999}[/-](?:set|add|remove)dep",
    re.IGNORECASE,
)

_SET: Final = "set-clusterresourcedependency"
_SET_PARAMETERS: Final = Signature("resource dependency", positional=2)
_OTHER_PARAMETERS: Final = Signature("resource provider", positional=2)


def edit_of_call(arguments: str) -> DependencyEdit:
    """Return the edit of a call of cluster.exe. Only `/setdep` can add alternatives."""
    call = parse_call(arguments)
    names = call.names
    is_literal = len(names) == 1 and not re.search("[$%!@(']", names[0])
    sets = any(switch.name.startswith("setdep") for switch in call.switches)
    return DependencyEdit(names[0] if is_literal else "", may_add_or=sets)


def edits_of_command(command: Node, evaluator: Evaluator) -> tuple[DependencyEdit, ...]:
    """Return the edits of a command, if it has any: one for each pass through its loops."""
    if not EDITS_DEPENDENCIES.match(f"{name_of(command)} {arguments_of(command)}"):
        return ()
    if name_of(command) == "cluster":
        return (edit_of_call(arguments_of(command)),)
    return tuple(_edit(command, each) for each in evaluator.passes(command))


def dependency_edits_in(line: str) -> tuple[DependencyEdit, ...]:
    """Return the edits of a command line of a transcript, or none if it cannot be read."""
    script = Script(line)
    if script.root.has_error:
        return ()
    evaluator = Evaluator(Variables(script))
    return tuple(edit for node in script.commands for edit in edits_of_command(node, evaluator))


def _edit(command: Node, evaluator: Evaluator) -> DependencyEdit:
    is_set = name_of(command) == _SET
    resource = ""
    may_add_or = is_set
    with suppress(UnclearInput, RecursionError):
        bound = evaluator.bind(command, _SET_PARAMETERS if is_set else _OTHER_PARAMETERS)
        with suppress(UnclearInput):
            resource = evaluator.resource(command, bound, "resource")
        if "dependency" in bound:
            may_add_or = _has_or(evaluator.text(bound["dependency"]))
    return DependencyEdit(resource, may_add_or)


def _has_or(expression: str) -> bool:
    parse_dependencies(expression)  # It raises for an expression that cannot be read.
    sets = parse_dependency_sets(expression)
    return sets is None or any(len(names) > 1 for names in sets)
