"""Determine how a cmdlet changes resources, roles and possible owners."""

import re
from collections.abc import Iterator
from contextlib import suppress

lazy from tree_sitter import Node

from clusckpt.importers.facts import Action, Change
from clusckpt.importers.powershell.edits import ROLE_PARAMETERS, role_name, target_of
from clusckpt.importers.powershell.syntax import name_of, parts_of, piped_into, source_of
from clusckpt.importers.powershell.values import NEW_RESOURCE, Evaluator, Signature
from clusckpt.importers.reader import UnclearInput, reject_if

_NEW_ROLE = Signature(f"{ROLE_PARAMETERS} servicename commandline parameters scriptfilepath")
_SIGNATURES = {
    "add-clusterresource": NEW_RESOURCE,
    "remove-clusterresource": Signature("name", "force confirm whatif"),
    "remove-clustergroup": Signature("name", "removeresources force confirm whatif"),
    "set-clusterownernode": Signature("resource group owners", positional=0),
}
_STARTS_ONE = re.compile("(?:start|move)-cluster(?:(group)|resource)")
_START = Signature("name node wait", "ignorelocked choosebestnode", positional=2)
_GROUP = re.compile(r"\(?(?:get-clustergroup|add-cluster\w+role)\b[^|.]*+", re.IGNORECASE)


def cmdlet_changes(command: Node, evaluator: Evaluator) -> list[Change]:
    """Return the changes of an applied cmdlet, other than those to checkpoints.

    Raises:
        UnclearInput: The text does not determine them.
    """
    try:
        return [*_changes(command, each) for each in evaluator.passes(command)]
    except UnclearInput:
        if name_of(command).startswith("add-"):
            return []  # the new resource matters only with a checkpoint, which names it
        raise


def started_by(command: Node, evaluator: Evaluator) -> Change:
    """Return the start that a command may cause: of any group, unless it names one."""
    if named := _STARTS_ONE.fullmatch(name_of(command)):
        with suppress(UnclearInput, RecursionError):
            name = evaluator.resource(command, evaluator.bind(command, _START), "name")
            return Change(Action.START, "", group=name) if named[1] else Change(Action.START, name)
    return Change(Action.START, "")


def _changes(command: Node, evaluator: Evaluator) -> Iterator[Change]:
    cmdlet = name_of(command)
    bound = evaluator.bind(command, _SIGNATURES.get(cmdlet, _NEW_ROLE))
    if evaluator.text(bound.get("whatif", "false")) == "true":
        return
    cluster, skippable = target_of(command, bound, evaluator)
    group = ""
    nodes = tuple[str, ...]()
    if cmdlet == "set-clusterownernode":
        if "resource" not in bound and ("group" in bound or _receives_group(command, evaluator)):
            return  # preferred owners do not restrict a group
        action = Action.SET_OWNERS
        name = evaluator.resource(command, bound, "resource")
        nodes = evaluator.texts(bound.get("owners", ""))
    else:
        is_role = cmdlet.endswith("role")
        reject_if("name" not in bound and cmdlet == "remove-clustergroup", "it has no -Name")
        name = (
            role_name(command, bound, evaluator)
            if is_role
            else evaluator.resource(command, bound, "name")
        )
        if cmdlet == "add-clusterresource":
            action = Action.ADD_RESOURCE
            group = evaluator.text(bound.get("group", ""))
            reject_if(not group, "the command names no group")
        elif cmdlet == "remove-clusterresource":
            action = Action.REMOVE_RESOURCE
        elif cmdlet == "remove-clustergroup":
            action = Action.REMOVE_GROUP
            group = name
            skippable |= evaluator.text(bound.get("removeresources", "false")) != "true"
        else:
            action = Action.ADD_ROLE
            group = name
    yield Change(action, name, group=group, nodes=nodes, cluster=cluster, certain=not skippable)


def _receives_group(command: Node, evaluator: Evaluator) -> bool:
    source = piped_into(command)
    if source is not None and source_of(source).startswith("$"):
        source = parts_of(evaluator.variables.definition(source_of(source), source))[-1]
    return source is not None and _GROUP.fullmatch(source_of(source)) is not None
