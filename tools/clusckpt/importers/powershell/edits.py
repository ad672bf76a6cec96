"""Determine which checkpoints a cmdlet adds or removes. Source: the FailoverClusters reference."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

lazy from tree_sitter import Node

from clusckpt.files.keys.doubtful_keys import masked_container
from clusckpt.importers.checkpoint_list import Checkpoint, parse_checkpoint
from clusckpt.importers.effects import without_help_topics
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Action, Change, Kinds
from clusckpt.importers.powershell.syntax import (
    Script,
    name_of,
    parts_of,
    piped_into,
    source_of,
    words_of,
)
from clusckpt.importers.powershell.values import PLACEHOLDER, Argument, Evaluator, Signature
from clusckpt.importers.powershell.variables import Variables
from clusckpt.importers.reader import UnclearInput, reject_if
from clusckpt.messages.text import quoted
from clusckpt_model.state import CheckpointKind

ADD = "add-clustercheckpoint"
REMOVE = "remove-clustercheckpoint"

_CRYPTO = ("cryptocheckpointtype", "cryptocheckpointname", "cryptocheckpointkey")
ROLE_PARAMETERS: Final = "name checkpointkey storage staticaddress ignorenetwork wait"
SIGNATURES: Final = {
    ADD: Signature(f"resourcename registrycheckpoint {' '.join(_CRYPTO)}"),
    REMOVE: Signature(
        "resourcename checkpointname", "registrycheckpoint cryptocheckpoint force confirm whatif"
    ),
    "add-clustergenericservicerole": Signature(f"{ROLE_PARAMETERS} servicename"),
    "add-clustergenericapplicationrole": Signature(f"{ROLE_PARAMETERS} commandline parameters"),
}
EDIT_CMDLET: Final = re.compile("|".join(SIGNATURES), re.IGNORECASE)
CHANGES_CHECKPOINT: Final = re.compile(
    rf"{EDIT_CMDLET.pattern}|/(?:add|remove)(?:crypto)?check|(?<!get)-clustercheckpoint"
    r"|checkpointkey|(?:add|remove)\w*checkpoint",
    re.IGNORECASE,
)
"""Text that changes a checkpoint if it runs."""
KEY_WITHOUT_PARAMETER: Final = "its key follows -RegistryCheckpoint, which is only a switch here"
_KEY_AFTER_SWITCH = re.compile(r"\s-reg\w*+ ++(?:\$|['\"]?[\w ]++\\)", re.IGNORECASE)
_NO_NAME = " (new role)"
_NOT_ONE_KEY = "the command does not name exactly one key"
_NOT_SELECTING = {"force", "confirm", "verbose", "erroraction", "ea"}
_LISTING = Signature("resourcename checkpointname", "registrycheckpoint cryptocheckpoint")
_MAY_NAME_KEY = re.compile(r"\s(?:-ch|@\w)", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class CheckpointEdit:
    """The addition or removal of a checkpoint. If `checkpoint` is None, `unclear` may say why.

    `group` is the role that the command creates. `skippable` is true with -Confirm, and if the
    target cluster or the pipeline input is not known. A removal with `kinds` removes every
    checkpoint of those kinds. `provider` is as for a `Change`.
    """

    adds: bool
    resource: str = ""
    checkpoint: Checkpoint | None = None
    cluster: str = ""
    group: str = ""
    skippable: bool = False
    unclear: str = ""
    kinds: Kinds = NO_KINDS
    provider: str | None = None

    def change(self) -> Change:
        """Return the edit as a change to a design."""
        action = Action.ADD_CHECKPOINT if self.adds else Action.REMOVE_CHECKPOINT
        checkpoint = self.checkpoint or ""
        certain = not self.skippable
        change = Change(action, self.resource, checkpoint, self.group, (), self.cluster, certain)
        return replace(change, kinds=self.kinds, provider=self.provider)


def edits_of(script: Script, command: Node, evaluator: Evaluator) -> list[CheckpointEdit]:
    """Return the edits that a call of one of the `SIGNATURES` makes, which is none with -WhatIf."""
    cmdlet = name_of(command)
    try:
        reject_if(not script.is_complete(command), "the command cannot be parsed")
        if cmdlet not in {ADD, REMOVE} and not _MAY_NAME_KEY.search(source_of(command)):
            return []
        return [*_edits(command, each) for each in evaluator.passes(command)]
    except UnclearInput as unclear:
        is_misplaced = cmdlet == REMOVE and _KEY_AFTER_SWITCH.search(source_of(command))
        reason = KEY_WITHOUT_PARAMETER if is_misplaced else str(unclear)
        return [CheckpointEdit(cmdlet != REMOVE, unclear=reason)]
    except RecursionError:
        return [CheckpointEdit(cmdlet != REMOVE, unclear="the command is nested too deeply")]


def edits_in_line(line: str) -> list[CheckpointEdit]:
    r"""Return the edits of one command line in a transcript. A conditional one is unclear.

    >>> edits_in_line(r"Add-ClusterCheckpoint R -Reg Software\A")[0].checkpoint
    RegistryCheckpoint(key='Software\\A', view='native')
    """
    script = Script(line)
    variables = Variables(script)
    calls = [command for command in script.commands if name_of(command) in SIGNATURES]
    edits = [
        edit if script.always_runs(command) else replace(edit, checkpoint=None)
        for command in calls
        for edit in edits_of(script, command, Evaluator(variables))
    ]
    comments = " ".join(source_of(node) for node in script.nodes if node.type == "comment")
    mentions = EDIT_CMDLET.findall(without_help_topics(line))
    in_comments = EDIT_CMDLET.findall(without_help_topics(comments))
    if len(mentions) > len(calls) + len(in_comments):
        edits.append(CheckpointEdit(adds="add-" in line.lower()))
    return edits


def target_of(
    command: Node, bound: Mapping[str, Argument], evaluator: Evaluator
) -> tuple[str, bool]:
    """Return the target cluster, and whether the command may be skipped.

    It may be skipped because of -Confirm, -WhatIf or an empty pipeline, or if its arguments are
    unclear.
    """
    try:
        asks = any(evaluator.text(bound.get(n, "false")) != "false" for n in ("confirm", "whatif"))
        piped = piped_into(command)
        source = bound.get("inputobject") or ([piped] if piped else "")
        selected = evaluator.value(source) if source else {}
        # If the input is filtered, it may be empty, and then the command does nothing.
        selection = selected if isinstance(selected, Mapping) else {"inputobject": ""}
        cluster = evaluator.text(bound.get("cluster") or selection.get("cluster", ""))
    except UnclearInput:
        return "", True
    return cluster, asks or "inputobject" in selection


def _edits(command: Node, evaluator: Evaluator) -> Iterator[CheckpointEdit]:
    cmdlet = name_of(command)
    bound = evaluator.bind(command, SIGNATURES[cmdlet])
    if evaluator.text(bound.get("whatif", "false")) == "true":
        return
    asks = evaluator.text(bound.get("confirm", "false")) != "false"
    takes_input = cmdlet == REMOVE and not asks and {*bound} <= _NOT_SELECTING
    if selected := takes_input and _selected(command, evaluator):
        command, bound = selected
    cluster, skippable = target_of(command, bound, evaluator)
    edit = CheckpointEdit(cmdlet != REMOVE, cluster=cluster, skippable=skippable)
    if cmdlet in {ADD, REMOVE}:
        resource = evaluator.resource(command, bound, "resourcename")
        if selected and "checkpointname" not in bound:
            kinds = frozenset(kind for kind in CheckpointKind if f"{kind}checkpoint" in bound)
            yield replace(edit, resource=resource, kinds=kinds or ALL_KINDS)
        elif cmdlet == ADD:
            yield replace(edit, resource=resource, checkpoint=_added(bound, evaluator))
        else:
            yield _removal(
                replace(edit, resource=resource), bound, evaluator, is_piped=bool(selected)
            )
    elif "checkpointkey" in bound:
        name = role_name(command, bound, evaluator)
        for key in evaluator.texts(bound["checkpointkey"]):
            yield replace(edit, resource=name, checkpoint=_literal_checkpoint(key), group=name)
        if name.endswith(_NO_NAME):
            yield replace(edit, unclear="the role has no name, so it may be added several times")


def role_name(command: Node, bound: Mapping[str, Argument], evaluator: Evaluator) -> str:
    """Return the name of a new role. It also names its resource, whose name Windows chooses."""
    named_by = next((n for n in ("name", "servicename", "commandline") if n in bound), "")
    reject_if(not named_by, "the role has no name")
    name = evaluator.resource(command, bound, named_by)
    return name if named_by == "name" else name + _NO_NAME


def _selected(removal: Node, evaluator: Evaluator) -> tuple[Node, dict[str, Argument]] | None:
    """Return the command that lists what is piped into a removal, and the arguments that select.

    That is `Get-ClusterCheckpoint`, also in a variable, or before `Where-Object Name -eq KEY`.
    """
    listing = piped_into(removal)
    key = dict[str, Argument]()
    if listing and name_of(listing) == "where-object":
        words = words_of(listing)
        if ["".join(map(source_of, word)).lower() for word in words[:-1]] != ["name", "-eq"]:
            return None
        listing = piped_into(listing)
        key = {"checkpointname": words[-1]}
    if listing and source_of(listing).startswith("$"):
        listing = parts_of(evaluator.variables.definition(source_of(listing), listing))[-1]
        while listing.type != "command" and listing.named_children:
            listing = listing.named_children[-1]
    if not listing or name_of(listing) != "get-clustercheckpoint":
        return None
    bound = evaluator.bind(listing, _LISTING)
    for switch in {"registrycheckpoint", "cryptocheckpoint"} & bound.keys():
        if evaluator.text(bound[switch]) == "false":
            del bound[switch]
    return None if key.keys() & bound.keys() else (listing, bound | key)


def _added(bound: Mapping[str, Argument], evaluator: Evaluator) -> Checkpoint:
    number, provider, name = (evaluator.text(bound.get(part, "")) for part in _CRYPTO)
    key = evaluator.text(bound.get("registrycheckpoint", ""))
    if number and name and not key:  # Without a provider, the default one is used.
        return _literal_checkpoint(f"{number}\\{provider}\\{name}", CheckpointKind.CRYPTO)
    reject_if(not key or number or provider or name, _NOT_ONE_KEY)
    return _literal_checkpoint(key)


def _removal(
    edit: CheckpointEdit, bound: Mapping[str, Argument], evaluator: Evaluator, *, is_piped: bool
) -> CheckpointEdit:
    """The name of a registry checkpoint is its key, and that of a container is its provider."""
    name = evaluator.text(bound.get("checkpointname", ""))
    is_container = "cryptocheckpoint" in bound
    reject_if(not name and not (is_piped and is_container), _NOT_ONE_KEY)
    if "registrycheckpoint" in bound or "\\" in name:
        reject_if(is_container, _NOT_ONE_KEY)
        return replace(edit, checkpoint=_literal_checkpoint(name))
    reject_if(PLACEHOLDER.search(name), f"the key has a placeholder: {quoted(name)}")
    kinds = frozenset({CheckpointKind.CRYPTO}) if is_piped else NO_KINDS
    checkpoint = None if is_container else _literal_checkpoint(name)
    return replace(edit, checkpoint=checkpoint, kinds=kinds, provider=name)


def _literal_checkpoint(key: str, kind: CheckpointKind = CheckpointKind.REGISTRY) -> Checkpoint:
    searched = masked_container(key) if kind is CheckpointKind.CRYPTO else key
    reject_if(PLACEHOLDER.search(searched), f"the key has a placeholder: {quoted(key)}")
    return parse_checkpoint(key, kind)
