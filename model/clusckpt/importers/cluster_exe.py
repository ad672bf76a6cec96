r"""Read cluster.exe commands that add and remove checkpoints, in scripts and console output.

    cluster [[/cluster:]NAME] res[ource] RESOURCE /addcheck[points]:KEY[,KEY ...]

The options `/removecheck[points]`, `/addcryptocheck[points]:Type\Name\Key` and
`/removecryptocheck[points]` work the same way. Source: the "Cluster resource" help of Windows
Server 2003.

The result is the state after the last command, plus any tables in the same file. In a batch file
with branches, a removal may be skipped and does not count. The output of
`/check[points]` is undocumented, so that command is reported unless the file has a table of
resources and checkpoints. All other commands are ignored.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.key_checks import CONTROL_CHARACTER
from clusckpt.files.messages import quoted
from clusckpt.importers.checkpoint_list import CheckpointList, parse_checkpoint
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.pasted_text import PROMPT, normalize_command
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.powershell.edits import CheckpointEdit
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
    r"^[ \t@]*+(?:(?:if|for|goto|call|exit|return|function)\b|:\w|#)|[({]\s*?$|<#|\|\||&&",
    re.MULTILINE | re.IGNORECASE,
)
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
    resources: dict[Folded, CheckpointList] = {}
    unread: list[Unread] = []
    cluster = ""
    printed = Facts()
    try:
        printed = PRINTED.read(contents) if PRINTED.recognises(contents) else printed
    except NoUsableData as refusal:  # no table in the file describes the cluster
        printed = Facts(unread=refusal.unread)
    has_checkpoints = any(
        resource.registry_checkpoints or resource.crypto_checkpoints
        for resource in printed.resources
    )
    has_branches = _BRANCHES.search(contents.text) is not None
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
            may_be_skipped = has_branches and not PROMPT.match(command.text)
            for edit in _edits(command):
                listed = resources.setdefault(fold(edit.resource), CheckpointList(edit.resource))
                if edit.checkpoint and edit.adds:
                    listed.add(edit.checkpoint)
                elif edit.checkpoint and not may_be_skipped:
                    listed.remove(edit.checkpoint)
        except UnclearInput as unclear:
            unread.append(Unread(command.line, command.text, str(unclear)))
    edits = any(command.option["change"] for command in _commands(contents.text))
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
        resources=(*printed.resources, *(resource.facts() for resource in resources.values())),
        unread=(*printed.unread, *unread),
    )


def cluster_exe_edits(line: str) -> list[CheckpointEdit]:
    """Return the edits of one command line, or raise `UnclearInput`."""
    commands = [*_commands(line)]
    is_single = len(commands) == len(_CHECKPOINT_OPTION.findall(line)) == 1
    reject_if(not is_single, "the command does not have one resource and one checkpoint option")
    return _edits(commands[0])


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
