r"""Reading the commands of cluster.exe that add and remove checkpoints, in scripts and consoles.

    cluster [[/cluster:]NAME] res[ource] RESOURCE /addcheck[points]:KEY[,KEY ...]

and likewise `/removecheck[points]`, `/addcryptocheck[points]:Type\Name\Key` and
`/removecryptocheck[points]`. Source: the help "Cluster resource" of Windows Server 2003.

What is there after the last command counts, beside the tables that the same console shows. No
published document shows what `/check[points]` prints: if no table in the console names resources
and checkpoints, the command is reported. Other commands say nothing of checkpoints and are passed
over.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.key_checks import CONTROL_CHARACTER
from clusckpt.files.messages import quoted
from clusckpt.importers.checkpoint_list import Listed, checkpoint
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.pasted_text import typed
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.reader import Contents, NothingUsable, Reader, Unclear, refuse_if

_PROMPT = re.compile(r"\s*+(?:PS\b[^>]*+>|[A-Za-z]:\\[^>]*+>|@)?+\s*+")
_PROGRAM = re.compile(r'(?:"[^"]*\\|[^\s"]*\\)?cluster(?:\.exe)?"?\s', re.IGNORECASE)
_WORD = re.compile(r'(?:"[^"]*+"|[^\s"])++')
_OPTION = re.compile(
    r"/(?P<change>add|remove)?(?P<crypto>crypto)?check(?:points?)?(?P<given>:.*)?", re.IGNORECASE
)
_ABOUT_CHECKPOINTS = re.compile("/(?:add|remove)?(?:crypto)?check", re.IGNORECASE)
"""What any of these options begins with; most files are done with it."""
_ONE = '(?:"[^",]++"|[^",]++)'
_SEVERAL = re.compile(f"{_ONE}(?:,{_ONE})*+")
_NEXT_COMMAND = re.compile("[0-9]?[<>&|]")
_INSTEAD = r"export the cluster database instead: reg.exe export HKLM\Cluster cluster.reg"


class _Command(NamedTuple):
    """A command about checkpoints: the words after `res`, and which of them is the option."""

    line: int
    text: str
    cluster: str
    words: list[str]
    option: re.Match[str]


def _commands(text: str) -> Iterator[_Command]:
    for number, line in enumerate(typed(text).split("\n"), 1):
        prompt = _PROMPT.match(line)
        start = prompt.end() if prompt else 0
        words = _WORD.findall(line, start) if _PROGRAM.match(line, start) else []
        place = next((at for at in (1, 2) if words[at : at + 1] and _is_res(words[at])), None)
        if place is None:
            continue
        options = [*filter(None, map(_OPTION.fullmatch, words[place + 1 : place + 3]))]
        if options:
            cluster = _unquoted("".join(words[1:place])).removeprefix("/cluster:").strip(".")
            yield _Command(number, line.strip(), cluster, words[place + 1 :], options[0])


def _is_res(word: str) -> bool:
    return word.lower() in {"res", "resource"}


def _unquoted(word: str) -> str:
    return word.replace('"', "")


def _recognises(contents: Contents) -> bool:
    """Take scripts and consoles; commands that only list are left to who reads the cmdlets."""
    text = contents.text
    if not _ABOUT_CHECKPOINTS.search(text):
        return False
    only = "Get-Cluster" not in text
    return any(only or command.option["change"] for command in _commands(text))


def _read(contents: Contents) -> Facts:
    resources: dict[Folded, Listed] = {}
    unread: list[Unread] = []
    cluster = ""
    beside = Facts()
    try:
        beside = PRINTED.read(contents) if PRINTED.recognises(contents) else beside
    except NothingUsable as refusal:  # then no table in it says anything of the cluster
        beside = Facts(unread=refusal.unread)
    shown = any(one.registry_checkpoints or one.crypto_checkpoints for one in beside.resources)
    for command in _commands(contents.text):
        if len(_ABOUT_CHECKPOINTS.findall(command.text)) == 1:
            contents.understood.add(command.line)
        else:
            contents.understood.discard(command.line)
        if shown and not command.option["change"]:
            continue
        cluster = cluster or command.cluster
        try:
            another = command.cluster and fold(command.cluster) != fold(cluster)
            refuse_if(another, f"the command targets a cluster other than {quoted(cluster)}")
            _carry_out(command, resources)
        except Unclear as unclear:
            unread.append(Unread(command.line, command.text, str(unclear)))
    if not resources and not beside.resources:
        first = unread[0] if unread else Unread(None, "", "no checkpoint command found")
        came = f"no usable data: {first.reason}"
        allowed = "cluster.exe commands that add checkpoints"
        nothing = NothingUsable(contents.path, first.line, came, allowed, _INSTEAD)
        nothing.unread = (*beside.unread, *unread)
        raise nothing
    listed = tuple(one.facts() for one in resources.values())
    return replace(
        beside,
        cluster=cluster or beside.cluster,
        resources=(*beside.resources, *listed),
        unread=(*beside.unread, *unread),
    )


def _carry_out(command: _Command, resources: dict[Folded, Listed]) -> None:
    """Add or remove what a command does.

    Raises:
        Unclear: It only lists, or what it does is not said by its words alone.
    """
    refuse_if(not command.option["change"], "the output format of this command is undocumented")
    refuse_if("%" in command.text, "the command contains a variable")
    refuse_if(command.text.count('"') % 2, "the command has an unclosed quote")
    name = _unquoted(command.words[0])
    no_name = not name or name.startswith("/") or CONTROL_CHARACTER.search(name)
    refuse_if(no_name, "the command names no resource")
    more = command.words[2:]
    words = [word for word in ((command.option["given"] or "")[1:], *more) if word]
    refuse_if(not words, "the command names no checkpoint")
    refuse_if(
        words[1:] and not _NEXT_COMMAND.match(words[1]), "the argument has spaces outside quotes"
    )
    refuse_if(
        not _SEVERAL.fullmatch(words[0]), "the argument has commas or other text outside quotes"
    )
    kind = CheckpointKind.CRYPTO if command.option["crypto"] else CheckpointKind.REGISTRY
    checkpoints = [checkpoint(_unquoted(one), kind) for one in words[0].split(",")]
    listed = resources.setdefault(fold(name), Listed(name))
    change = listed.add if command.option["change"].lower() == "add" else listed.remove
    for one in checkpoints:
        change(one)


CLUSTER_EXE = Reader("cluster.exe commands", _recognises, _read, by_line=True)
