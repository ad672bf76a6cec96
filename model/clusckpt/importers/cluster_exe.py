r"""Read cluster.exe commands that add and remove checkpoints, in scripts and console output.

    cluster [[/cluster:]NAME] res[ource] RESOURCE /addcheck[points]:KEY[,KEY ...]

The options `/removecheck[points]`, `/addcryptocheck[points]:Type\Name\Key` and
`/removecryptocheck[points]` work the same way. Source: the "Cluster resource" help of Windows
Server 2003.

The result is the state after the last command, plus any tables in the same file. In a batch file
with branches, a removal may be skipped and does not count. The output of
`/check[points]` is undocumented, so that command is reported unless the file has a table of
resources and checkpoints. In a batch file, the other switches that `effects` lists as applied
become changes, and every command that it does not list is reported.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from clusckpt.core.names import fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.key_checks import CONTROL_CHARACTER
from clusckpt.files.messages import cut, quoted
from clusckpt.importers.checkpoint_list import parse_checkpoint, resources_after
from clusckpt.importers.facts import Action, Change, Facts, Unread
from clusckpt.importers.pasted_text import PROMPT, normalize_command
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.powershell.edits import CheckpointEdit
from clusckpt.importers.powershell.effects import (
    NOT_MODELLED,
    changing_commands,
    is_harmless,
    is_sentence,
    unapplied_commands,
)
from clusckpt.importers.powershell.values import PLACEHOLDER
from clusckpt.importers.reader import FileContents, NoUsableData, Reader, UnclearInput, reject_if

_PROMPT = re.compile(r"\s*+(?:PS\b[^>]*+>|[A-Za-z]:\\[^>]*+>|@)?+\s*+")
_PROGRAM = re.compile(r'(?:"[^"]*\\|[^\s"]*\\)?cluster(?:\.exe)?"?\s', re.IGNORECASE)
_WORD = re.compile(r'(?:"[^"]*+"|[^\s"])++')
_OPTION = re.compile(
    r"/(?P<change>add|remove)?(?P<crypto>crypto)?check(?:points?)?(?P<given>:.*)?", re.IGNORECASE
)
_CHECKPOINT_OPTION = re.compile("/(?:add|remove)?(?:crypto)?check", re.IGNORECASE)
"""The common prefix of these options, used to rule out most files quickly."""
_ONE_ARGUMENT = '(?:"[^",]++"|[^",]++)'
_ARGUMENT_LIST = re.compile(f"{_ONE_ARGUMENT}(?:,{_ONE_ARGUMENT})*+")
_NEXT_COMMAND = re.compile("[0-9]?[<>&|]")
_BRANCHES = re.compile(
    r"(?:^|&)[ \t@(]*+(?:(?:if|for|goto|call|exit|return|function)\b|:\w|#)|[({]\s*?$|<#|\|\||&&",
    re.MULTILINE | re.IGNORECASE,
)
_RESOURCE_CALL = re.compile(
    r'(?:(?:/cluster:)?(?P<cluster>[^\s/]++)\s++)?res(?:ource)?\s++(?P<name>"[^"]++"|[^\s"/]++)\s++'
    r'/(?:(?P<switch>addowner|removeowner):\s*+"?(?P<node>[\w.-]++)"?|(?P<delete>delete)'
    r'|create(?:\s++/(?:group:(?P<group>"[^"]++"|[^\s"]++)|type:(?:"[^"]++"|\S++)|separate))++)'
    r"\s*+(?:[0-9]?>[^&|]*+(?:&[0-9])?\s*+)*+",
    re.IGNORECASE,
)
_STATEMENT = re.compile(r'(?:"[^"]*+"|>&|[^&|])++')
_CONTROL = re.compile(
    r"(?:[\s@()]|else\b|if\s++(?:/i\s++)?(?:not\s++)?(?:(?:exist|defined|errorlevel)\s++|{0}\s*+"
    r"(?:==|equ|neq|lss|leq|gtr|geq)\s*+){0}|for\s[^(]*+\((?:[^)']*+\)\s*+do\b|'))*+".format(
        r'(?:"[^"]*+"|[^\s"=])++'
    ),
    re.IGNORECASE,
)
"""What can precede a command in a batch file."""
_COMMENT = re.compile(r"[\s@]*+(?:rem\b|:|#)", re.IGNORECASE)
_EXPORT_ADVICE = r"export the cluster database instead: reg.exe export HKLM\Cluster cluster.reg"


class _Command(NamedTuple):
    """A checkpoint command. `words` follow `res`, and `option` is the checkpoint option in them."""

    line: int
    text: str
    cluster: str
    words: list[str]
    option: re.Match[str]


def _commands(text: str) -> Iterator[_Command]:
    for number, line in enumerate(normalize_command(text).split("\n"), 1):
        prompt = _PROMPT.match(line)
        start = prompt.end() if prompt else 0
        words = _WORD.findall(line, start) if _PROGRAM.match(line, start) else []
        position = next(
            (
                index
                for index in (1, 2)
                if words[index : index + 1] and _is_resource_keyword(words[index])
            ),
            None,
        )
        if position is None:
            continue
        options = [*filter(None, map(_OPTION.fullmatch, words[position + 1 : position + 3]))]
        if options:
            cluster = _unquoted("".join(words[1:position])).removeprefix("/cluster:").strip(".")
            yield _Command(number, line.strip(), cluster, words[position + 1 :], options[0])


def _is_resource_keyword(word: str) -> bool:
    return word.lower() in {"res", "resource"}


def _unquoted(word: str) -> str:
    return word.replace('"', "")


def _recognises(contents: FileContents) -> bool:
    """Accept checkpoint commands, except read-only ones that appear among PowerShell cmdlets."""
    text = contents.text
    if not _CHECKPOINT_OPTION.search(text):
        return False
    no_cmdlets = "Get-Cluster" not in text
    return any(no_cmdlets or command.option["change"] for command in _commands(text))


def _read(contents: FileContents) -> Facts:
    changes: list[Change] = []
    unread: list[Unread] = []
    cluster = ""
    printed = Facts()
    has_output = PRINTED.recognises(contents)
    try:
        printed = PRINTED.read(contents) if has_output else printed
    except NoUsableData as refusal:  # no table in the file describes the cluster
        printed = Facts(unread=refusal.unread)
    has_checkpoints = any(
        resource.registry_checkpoints or resource.crypto_checkpoints
        for resource in printed.resources
    )
    has_prose = any(is_sentence(line.strip()) for line in contents.text.split("\n"))
    has_branches = has_prose or _BRANCHES.search(contents.text) is not None
    for command in _commands(contents.text):
        if len(_CHECKPOINT_OPTION.findall(command.text)) == 1:
            contents.understood.add(command.line)
        else:
            contents.understood.discard(command.line)
        if has_checkpoints and not command.option["change"]:
            continue
        cluster = cluster or command.cluster
        try:
            another = command.cluster and fold(command.cluster) != fold(cluster)
            reject_if(another, f"the command targets a cluster other than {quoted(cluster)}")
            certain = not has_branches or PROMPT.match(command.text) is not None
            changes += (
                replace(edit.change(), certain=certain, line=command.line, text=command.text)
                for edit in _edits(command)
            )
        except UnclearInput as unclear:
            unread.append(Unread(command.line, command.text, str(unclear)))
    lines = [] if has_output else normalize_command(contents.text).split("\n")
    is_batch = bool(lines) and not any(map(PROMPT.match, lines))
    for number, line in enumerate(map(str.strip, lines), 1):
        prompt, text = PROMPT.match(line), cut(line)
        try:
            reject_if(prompt and unapplied_commands(prompt["command"]), NOT_MODELLED)
            if not prompt and not _COMMENT.match(line):
                found = [*_batch_changes(line, is_batch=is_batch)]
                changes += (
                    replace(c, certain=not has_branches, line=number, text=text) for c in found
                )
        except UnclearInput as unclear:
            unread.append(Unread(number, text, str(unclear)))
    changes.sort(key=lambda change: change.line)
    edits = changes or any(command.option["change"] for command in _commands(contents.text))
    if not edits and not printed.resources:
        first = unread[0] if unread else Unread(None, "", "no checkpoint command found")
        problem = f"no usable data: {first.reason}"
        allowed = "cluster.exe commands that add checkpoints"
        error = NoUsableData(contents.path, first.line, problem, allowed, _EXPORT_ADVICE)
        error.unread = (*printed.unread, *unread)
        raise error
    return replace(
        printed,
        cluster=cluster or printed.cluster,
        resources=(*printed.resources, *resources_after(changes)),
        changes=tuple(changes) if is_batch else (),
        unread=(*printed.unread, *unread),
    )


def _batch_changes(line: str, *, is_batch: bool) -> Iterator[Change]:
    """Yield the changes in a line without a prompt, except those to checkpoints."""
    for statement in _STATEMENT.findall(line):
        command = _CONTROL.sub("", statement, count=1)
        words = [_unquoted(word).lower().rpartition("\\")[2] for word in _WORD.findall(command)]
        words = words[1:] if words[:1] == ["call"] else words
        name = re.sub(r"\.exe$|(?<=^echo)\W.*|^[:>].*", "", words[0]) if words else ""
        switches = [found for found in changing_commands(command) if "check" not in found]
        if name == "cluster" and is_batch:
            hides_switch = command.endswith("^") or ("/" not in command and "%" in command)
            reject_if(hides_switch, NOT_MODELLED)
            yield from cluster_exe_changes(command) if switches else ()
        elif name != "echo" or ">" in command:
            reject_if(switches, NOT_MODELLED)
            if is_batch and name and not is_harmless(name) and not is_sentence(command):
                yield Change(Action.CALL, name)


def cluster_exe_changes(line: str) -> list[Change]:
    """Return the changes of one call that is not harmless, or raise `UnclearInput`."""
    if commands := [*_commands(line)]:
        is_single = len(commands) == len([*changing_commands(line)]) == 1
        reject_if(not is_single, "the command does not have one resource and one checkpoint option")
        return [edit.change() for edit in _edits(commands[0])]
    program = _PROGRAM.match(line)
    call = _RESOURCE_CALL.fullmatch(line[program.end() :].strip()) if program else None
    if call is None or "%" in line:
        raise UnclearInput(NOT_MODELLED)
    name, group = _unquoted(call["name"]), _unquoted(call["group"] or "")
    reject_if(PLACEHOLDER.search(name), "the command has a placeholder")
    if call["switch"]:
        action = Action.ADD_OWNERS if call["switch"].lower() == "addowner" else Action.REMOVE_OWNERS
    else:
        reject_if(not (group or call["delete"]), "the command names no group")
        action = Action.ADD_RESOURCE if group else Action.REMOVE_RESOURCE
    cluster, nodes = _unquoted(call["cluster"] or "").strip("."), (call["node"] or "",)
    return [Change(action, name, group=group, nodes=nodes, cluster=cluster, certain=True)]


def _edits(command: _Command) -> list[CheckpointEdit]:
    """Return the edits of an add or remove command.

    Raises:
        UnclearInput: The command only lists, or its effect cannot be determined from its text.
    """
    reject_if(not command.option["change"], "the output format of this command is undocumented")
    reject_if("%" in command.text, "the command contains a variable")
    reject_if(command.text.count('"') % 2, "the command has an unclosed quote")
    name = _unquoted(command.words[0])
    no_name = not name or name.startswith("/") or CONTROL_CHARACTER.search(name)
    reject_if(no_name, "the command names no resource")
    reject_if(any(map(PLACEHOLDER.search, command.words[:2])), "the command has a placeholder")
    more = command.words[2:]
    words = [word for word in ((command.option["given"] or "")[1:], *more) if word]
    reject_if(not words, "the command names no checkpoint")
    reject_if(
        words[1:] and not _NEXT_COMMAND.match(words[1]), "the argument has spaces outside quotes"
    )
    reject_if(
        not _ARGUMENT_LIST.fullmatch(words[0]),
        "the argument has commas or other text outside quotes",
    )
    kind = CheckpointKind.CRYPTO if command.option["crypto"] else CheckpointKind.REGISTRY
    checkpoints = [parse_checkpoint(_unquoted(entry), kind) for entry in words[0].split(",")]
    adds = command.option["change"].lower() == "add"
    return [CheckpointEdit(adds, name, entry, command.cluster) for entry in checkpoints]


CLUSTER_EXE = Reader("cluster.exe commands", _recognises, _read, by_line=True)
