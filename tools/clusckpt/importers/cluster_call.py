"""Parse the arguments of cluster.exe. Source: its help in Windows Server 2003.

cluster [[/cluster:]NAME] [KIND [OBJECT]] [/SWITCH[:VALUE] [OPERAND ...] ...]
"""

import re
from typing import Final, NamedTuple

_TOKEN = re.compile(
    r"""(?P<end>[&|])|(?P<redirection>[0-9]?>>?+\s*+(?:&[0-9]|"[^"]*+"|\S*+))"""
    r"""|/\w++(?=/)|(?:"[^"]*+"|<[^<>]*+>|[^\s&|>])++"""
)
_SWITCH = re.compile(r"""(?:["']?/(?!cluster:)|-(?=[a-z]))([^:"']*+)["']?:?(.*)""", re.IGNORECASE)
_KINDS: Final = {"res": "resource", "resource": "resource", "group": "group", "node": "node"}


class Switch(NamedTuple):
    """A switch in lower case, the `value` after its colon, and the `operands` that follow it.

    The value and the operands keep their quotes.
    """

    name: str
    value: str
    operands: list[str]


class ClusterCall(NamedTuple):
    """A call of cluster.exe. `kind` is "resource", "group", "node", or "" for other objects."""

    cluster: str
    kind: str
    names: list[str]
    switches: list[Switch]


def parse_call(arguments: str) -> ClusterCall:
    """Parse what follows the name of the program, up to the next command.

    >>> call = parse_call('CLU1 res "A B" /AddOwner:N1 /on >nul 2>&1 & echo done')
    >>> call[:3], [switch.name for switch in call.switches]
    (('CLU1', 'resource', ['A B']), ['addowner', 'on'])
    """
    words: list[str] = []
    switches: list[Switch] = []
    for token in _TOKEN.finditer(arguments):
        if token["end"]:
            break
        if token["redirection"]:
            continue
        if switch := _SWITCH.fullmatch(token[0]):
            switches.append(Switch(switch[1].lower(), switch[2], []))
        else:
            (switches[-1].operands if switches else words).append(token[0])
    words = [*map(unquoted, words)]
    for place, word in enumerate(words[:2]):
        if word.lower() in _KINDS:
            cluster = words[0].rpartition(":")[2].strip(".") if place else ""
            return ClusterCall(cluster, _KINDS[word.lower()], words[place + 1 :], switches)
    return ClusterCall("", "", words, switches)


def unquoted(word: str) -> str:
    """Return a word without its double quotes."""
    return word.replace('"', "")
