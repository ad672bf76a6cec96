"""Parse command lines to determine what their output lists and whether it is complete.

Output counts as complete only if every word of its command is understood. Sources: the cmdlet
syntax in the FailoverClusters module reference, the references of Get-WmiObject and
Get-CimInstance, about_Pipelines, and the help of cluster.exe.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import cast

from clusckpt.importers.backstop import mentions_checkpoint
from clusckpt.importers.cluster_call import parse_call
from clusckpt.importers.effects import (
    APPLIED,
    Effect,
    command_name,
    effect_of,
    effects_in,
    is_sentence,
)
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Kinds
from clusckpt.importers.pasted_text import normalize_command
from clusckpt.importers.powershell.edits import ADD, EDIT_CMDLET, CheckpointEdit, edits_in_line
from clusckpt.importers.powershell.objects import ObjectKind
from clusckpt_model.state import CheckpointKind

_PART = re.compile(
    r"""(?P<quoted>"[^"]*+"|'[^']*+')|(?P<mark>[|;,(){}"'])|(?P<bare>[^\s"'|;,(){}]++)"""
)
_NOT_A_NAME = re.compile(r"[*?\[\]$`<>&@]")
"""Characters that make a word non-literal: wildcards, variables, escapes and redirections."""
_MAX_COMMAND_LENGTH = 10_000

_GETS: dict[str, ObjectKind | None] = {
    "get-cluster": None,
    "get-clusternode": "node",
    "get-clustergroup": "group",
    "get-clusterresource": "resource",
    "get-clusterownernode": "owners",
    "get-clusterresourcedependency": "dependencies",
    "get-clustercheckpoint": "checkpoint",
}
_CHANGES = re.compile(r"(?!get-|test-)[a-z]+-cluster\w*")
_EDITS_CHECKPOINT = re.compile(r"\w++-clustercheckpoint|cluster .*/(?:add|remove)(?:crypto)?check")
_FOR_GROUP = re.compile(
    r"(?:get-clustergroup[^|;]*+\|\s*+set-|set-[^|;]*\s-g)[^|;]*+$", re.IGNORECASE
)
"""Set-ClusterOwnerNode for a group, whose preferred owners do not restrict it."""
_QUERIES = {"get-wmiobject", "gwmi", "get-ciminstance", "gcim"}
_CLASSES: dict[str, ObjectKind] = {
    "mscluster_node": "node",
    "mscluster_resourcegroup": "group",
    "mscluster_resource": "resource",
}
"""The WMI classes whose instances correspond to the cmdlets' objects."""
_WMI_LOCATION_OPTION = re.compile("-(?:n[a-z]*|co[a-z]*|cn)")
_WMI_CLASS_OPTION = re.compile("-cl[a-z]*")
"""The -Class option of the WMI cmdlets, which may be abbreviated."""
_LISTS_CHECKPOINTS = re.compile("(crypto)?check(?:points?)?")
_NAMES: dict[str, ObjectKind | None] = {
    "-name": None,
    "-resource": "resource",
    "-resourcename": "resource",
    "-group": "group",
}
"""The options that name objects, with the objects' kind. None means the cmdlet's own kind."""
_CHECKPOINTS = {
    "-registrycheckpoint": CheckpointKind.REGISTRY,
    "-cryptocheckpoint": CheckpointKind.CRYPTO,
}
_FORMATTERS = re.compile(r"format-(?:table|list)|f[tl]|out-(?:string|host|default)|convertto-\w+")
_SAVES = re.compile(r"export-\w+|epcsv|out-file|set-content|tee-object|tee")
_SELECTORS = re.compile(r"select(?:-object)?|sort(?:-object)?")
_HARMLESS_SELECTOR_OPTION = re.compile("-(?:p|prop|property|d|desc|descending)")
_EXPANDS_NAME = re.compile("-exp[a-z]* name", re.IGNORECASE)
_FILTERS = re.compile(r"where(?:-object)?|\?")


@dataclass(frozen=True, slots=True)
class ParsedCommand:
    """What one pipeline outputs or changes.

    `kind` is the kind of object that it outputs, or None if unknown. If `names` is set, the output
    covers only the groups or resources (see `of`) with those names. `whole` is true if nothing else
    is filtered out. For an owner list, `owned` is the kind of object that it belongs to; for a
    checkpoint list, `checkpoints` holds the kinds listed. `prints` is false if the output goes to a
    file, so that the console may not show it. `cluster` is the cluster that the command names, if
    any. `cmdlet` is false for cluster.exe.

    If `changes` is true, the command modifies the cluster and outputs at most what it changed.
    `edit` is its effect on a checkpoint list, and `simulated` is true if it has none, as with
    -WhatIf.
    """

    kind: ObjectKind | None = None
    of: ObjectKind | None = None
    names: tuple[str, ...] = ()
    owned: ObjectKind | None = None
    whole: bool = False
    checkpoints: Kinds = ALL_KINDS
    prints: bool = True
    cluster: str = ""
    changes: bool = False
    edit: CheckpointEdit | None = None
    simulated: bool = False
    cmdlet: bool = True


@lru_cache(maxsize=1000)
def parse_commands(command: str) -> tuple[ParsedCommand, ...]:
    """Parse a command line, and return a result for each statement that matters.

    >>> line = "Get-ClusterResource 'SQL Server' | Get-ClusterCheckpoint | ft -AutoSize"
    >>> [parsed] = parse_commands(line)
    >>> parsed.kind, parsed.of, parsed.names, parsed.whole
    ('checkpoint', 'resource', ('SQL Server',), True)
    >>> parse_commands("Get-ClusterCheckpoint | Select-Object -First 5")[0].whole
    False
    """
    current = ParsedCommand(whole=len(command) <= _MAX_COMMAND_LENGTH)
    commands = []
    command = normalize_command(command[:_MAX_COMMAND_LENGTH])
    for ended_by, words in _stages(command):
        current = _apply_stage(current, words)
        if ended_by == ";":
            commands.append(current)
            current = ParsedCommand(whole=True)
    if EDIT_CMDLET.search(command):
        cluster = next((parsed.cluster for parsed in commands if parsed.cluster), "")
        commands += [
            ParsedCommand(cluster=short_name(edit.cluster) or cluster, changes=True, edit=edit)
            for edit in edits_in_line(command)
        ] or [ParsedCommand(simulated=True)]
    return tuple(parsed for parsed in commands if parsed.kind or not parsed.whole)


def unapplied_commands(line: str, *, is_command: bool = True) -> dict[str, Effect]:
    """Return the changes in a command line of a transcript that the review does not apply.

    A transcript applies checkpoint commands. A new resource matters only once it has a checkpoint.
    """
    is_command &= not is_sentence(line.strip())
    return {
        command: Effect.CHECKPOINTS if effect >= Effect.NAMES else effect
        for command, effect in effects_in(line, is_command=is_command).items()
        if not _EDITS_CHECKPOINT.match(command)
        and not (command.startswith("set-clusterownernode") and _FOR_GROUP.match(line.strip()))
        and not (command.startswith("add-") and command.split()[0] in APPLIED)
    }


def only_lists(command: str) -> bool:
    """Return whether a command is understood and edits no list of checkpoints."""
    return is_understood(command) and not any(parsed.edit for parsed in parse_commands(command))


def is_understood(command: str) -> bool:
    """Return whether a command is known to list or to edit, or does not mention checkpoints.

    >>> is_understood("Get-ClusterCheckpoint"), is_understood("$r.AddRegistryCheckpoint($key)")
    (True, False)
    """
    if len(command) > _MAX_COMMAND_LENGTH:
        return False
    mentioning = filter(mentions_checkpoint, command.split(";"))
    return all(
        any(parsed.kind or parsed.edit or parsed.simulated for parsed in parse_commands(statement))
        for statement in mentioning
    )


@dataclass(slots=True)
class _Stage:
    """The words of one pipeline stage. `is_literal` is false if PowerShell may expand any."""

    words: list[tuple[str, ...]]
    is_literal: bool = True


def _stages(command: str) -> Iterator[tuple[str, _Stage]]:
    """Split a command at top-level pipes and semicolons. Yield each terminator and its stage."""
    stage = _Stage([])
    depth = 0
    joined = False
    for part in _PART.finditer(f"{command} ;"):
        mark = part["mark"] or ""
        if mark in {"(", "{"} or (depth and mark in {")", "}"}):
            depth += 1 if mark in {"(", "{"} else -1
            stage.is_literal = False
        elif depth:
            continue
        elif mark in {"|", ";"}:
            yield mark, stage
            stage = _Stage([])
        elif mark == ",":
            joined = True
            continue
        elif mark:
            stage.is_literal = False
        elif part[0].startswith("#"):
            yield ";", stage
            return
        else:
            word = part[0] if part["bare"] else part[0][1:-1]
            literal = word.replace("$", "") if part[0].startswith("'") else word
            stage.is_literal &= word == "*" or not _NOT_A_NAME.search(literal)
            if joined and stage.words:
                stage.words[-1] += (word,)
            else:
                stage.words.append((word,))
        joined = False
    if depth:
        yield ";", _Stage([("",)], is_literal=False)


def _apply_stage(before: ParsedCommand, stage: _Stage) -> ParsedCommand:
    """Return what a pipeline outputs after a stage, given what it outputs before it."""
    if not stage.words:
        return before if stage.is_literal else ParsedCommand()
    name = stage.words[0][0].lower()
    options = stage.words[1:]
    if name in _GETS:
        return _parse_get(before, name, stage)
    if parsed := _parse_other(before, name, stage):
        return parsed
    whole = before.whole and stage.is_literal
    prints = before.prints
    if _SELECTORS.fullmatch(name):
        given = (word[0].lower() for word in options if word[0].startswith("-"))
        names = _EXPANDS_NAME.fullmatch(" ".join(map(",".join, options))) is not None
        whole &= all(map(_HARMLESS_SELECTOR_OPTION.fullmatch, given)) or (
            names and before.kind == "checkpoint"
        )
    elif _FILTERS.fullmatch(name):
        whole = False
    elif _SAVES.fullmatch(name):
        prints = False
    elif not _FORMATTERS.fullmatch(name):
        return ParsedCommand(
            cluster=before.cluster if before.changes else "", changes=before.changes
        )
    return replace(before, whole=whole, prints=prints)


def _parse_get(before: ParsedCommand, name: str, stage: _Stage) -> ParsedCommand:
    """Return what a Get-Cluster* cmdlet lists, given its options and its pipeline input."""
    kind = _GETS[name]
    if kind is None:
        named = [word[0] for word in stage.words[1:] if not word[0].startswith("-")]
        return ParsedCommand(whole=stage.is_literal, cluster=short_name(named[0]) if named else "")
    cluster = before.cluster
    of = before.of or before.kind
    names = before.names
    owned = before.kind
    whole = before.whole and stage.is_literal
    checkpoints = NO_KINDS
    options = iter(stage.words[1:])
    for word in options:
        option = word[0].lower()
        if option == "-cluster":
            cluster = short_name(next(options, ("",))[0])
        elif option == "*":
            continue
        elif option in _CHECKPOINTS:
            checkpoints |= {_CHECKPOINTS[option]}
        elif option in _NAMES or not option.startswith("-"):
            whole &= not names
            of = owned = _NAMES.get(option) or ("resource" if kind == "checkpoint" else kind)
            names = next(options, ()) if option in _NAMES else word
            whole &= bool(names) and "*" not in names
        else:
            whole = False
    return ParsedCommand(
        kind, of, names, owned, whole, checkpoints or ALL_KINDS, before.prints, cluster
    )


def _parse_other(before: ParsedCommand, name: str, stage: _Stage) -> ParsedCommand | None:
    """Parse a WMI query, a cluster.exe call or a modifying cmdlet; otherwise return None."""
    if name in _QUERIES:
        return _parse_wmi_query(stage)
    if command_name(name) == "cluster":
        return _parse_cluster_exe(stage)
    if not _CHANGES.fullmatch(name):
        return None
    # Add-ClusterCheckpoint also prints what it adds.
    return ParsedCommand(
        "checkpoint" if name == ADD else None, cluster=before.cluster, changes=True
    )


def _parse_wmi_query(stage: _Stage) -> ParsedCommand:
    """Parse a WMI query. Its output is complete only if it selects one class without a filter."""
    classes = []
    whole = stage.is_literal
    options = iter(stage.words[1:])
    for word in options:
        option = word[0].lower()
        if _WMI_LOCATION_OPTION.fullmatch(option):
            next(options, None)
        elif option in _CLASSES:
            classes.append(_CLASSES[option])
        else:
            whole &= _WMI_CLASS_OPTION.fullmatch(option) is not None
    return ParsedCommand(classes[0], whole=whole) if len(classes) == 1 else ParsedCommand()


def _parse_cluster_exe(stage: _Stage) -> ParsedCommand:
    """Parse a cluster.exe call that lists objects, checkpoints or the owners of one object.

    The output formats of the last two are undocumented, so they never count as complete.
    """
    arguments = " ".join(f'"{word}"' for word, *_ in stage.words[1:])
    call = parse_call(arguments)
    if not call.kind:
        return ParsedCommand()
    noun = cast("ObjectKind", call.kind)
    names = tuple(call.names)
    whole = stage.is_literal and not names[1:] and not any(s.operands for s in call.switches)
    cluster = short_name(call.cluster)
    parsed = ParsedCommand(noun, noun, names, whole=whole, cluster=cluster, cmdlet=False)
    match [switch.name for switch in call.switches]:
        case [] | ["status"]:
            return parsed
        case ["listowners"] if names:
            return replace(parsed, kind="owners", owned=noun, whole=False)
        case [switch] if noun == "resource" and (lists := _LISTS_CHECKPOINTS.fullmatch(switch)):
            kind = CheckpointKind.CRYPTO if lists[1] else CheckpointKind.REGISTRY
            return replace(parsed, kind="checkpoint", checkpoints=frozenset({kind}), whole=False)
    return ParsedCommand(changes=effect_of("cluster", arguments) is not Effect.HARMLESS)


def short_name(name: str) -> str:
    """Return a cluster name without its domain, or "" for ".", an IP address or a variable."""
    short = name.partition(".")[0]
    return "" if short.isdigit() or _NOT_A_NAME.search(short) else short
