"""What a command gave, of which lists that tells everything, and whose owners they are.

A list that is not there is no empty list. One is whole if its command asked for all there is and
nothing of what came is missing; where a file does not show the command, a list that names several
groups, resources or nodes is taken for the whole one, and that is said.

It prints possible owners of resources and preferred owners of groups alike, and both may have the
same name. What tells them apart is the object inside ClusterObject, or the command at the prompt.
"""

import re
from bisect import bisect
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.messages import escaped, listed
from clusckpt.importers.facts import EVERY_KIND, Kinds
from clusckpt.importers.powershell.commands import Asked
from clusckpt.importers.powershell.objects import Given, Kind, given_of, kind_of

_KEY = re.compile(r"\b(?:SOFTWARE|SYSTEM)\\", re.IGNORECASE)
_CALLED: Final[dict[Kind | None, str]] = {
    "node": "nodes",
    "group": "groups",
    "resource": "resources",
    "checkpoint": "checkpoints",
}


@dataclass(slots=True)
class Output:
    """What one command gave: `objects`, and what it was asked for, None if the file has no command.

    It `ended` if the file shows that nothing else came, and `failed` if something is missing.
    `tables` are the lines on which its tables begin, if it was printed. `command` is the text of
    its command, which begins at `line`; it was `refused` if an error follows.
    """

    objects: list[Given] = field(default_factory=list)
    asked: tuple[Asked, ...] | None = None
    ended: bool = False
    failed: bool = False
    tables: list[int] = field(default_factory=list)
    command: str = ""
    line: int | None = None
    refused: bool = False

    def table_of(self, given: Given) -> int:
        """The line on which the table of an object begins; 0 if it stands in none."""
        place = bisect(self.tables, given.line or 0)
        return self.tables[place - 1] if place else 0


@dataclass(slots=True)
class Shown:
    """What an output showed of one kind: the names, and of which something could not be read.

    For checkpoints they are the names of their resources; None stands for one that is not known.
    It begins at `line`.
    """

    line: int | None
    names: dict[Folded, str] = field(default_factory=dict)
    lost: dict[Folded | None, Kinds] = field(default_factory=dict)

    def lose(self, name: str, kinds: Kinds = EVERY_KIND) -> None:
        """Remember that something of a name could not be read."""
        of = fold(name) if name else None
        self.lost[of] = self.lost.get(of, frozenset()) | kinds


def before_a_key(text: str) -> str:
    r"""What stands before a registry key in a line, as the name of a resource does; else empty.

    >>> before_a_key(r"SQL Server (A) Software\A")
    'SQL Server (A)'
    """
    found = _KEY.search(text)
    return text[: found.start()].strip() if found else ""


def names_a_key(text: str) -> bool:
    r"""Whether text names what may be a registry key of a checkpoint.

    >>> names_a_key(r"SQL  Software\A"), names_a_key("Cluster Network 1  Up")
    (True, False)
    """
    return _KEY.search(text) is not None


def may_be(given: Given) -> Kinds:
    """Tell of which kinds a checkpoint may be that could not be read.

    >>> sorted(may_be(Given({"name": "", "type": "", "key": "K"})))
    [<CheckpointKind.CRYPTO: 'crypto'>]
    """
    if given.unclear or not {"type", "key"} <= given.properties.keys():
        return EVERY_KIND
    crypto = given.properties["type"] or given.properties["key"]
    return frozenset({CheckpointKind.CRYPTO if crypto else CheckpointKind.REGISTRY})


def whole_lists(output: Output, shown: dict[Kind, Shown]) -> Iterator[tuple[Asked, Shown]]:
    """Give what an output lists completely, apart from what could not be read of it."""
    asked = _taken_for_whole(shown) if output.asked is None else output.asked
    for one in asked:
        if one.kind is None or not one.whole or output.failed:
            continue
        found = shown.get(one.kind, Shown(None))
        named = set(map(fold, one.names)) if one.of == "resource" else set()
        if named and found.names.keys() - named:
            continue  # something else was asked for than it seems
        if one.kind != "checkpoint" and (one.names or found.lost):
            continue  # it lists only some, or one of them could not be read
        if found.names or found.lost or (output.ended and one.prints):
            yield one, found


def assumption(path: str, lists: Sequence[tuple[Asked, Shown]]) -> str:
    """Say for people which lists are taken for whole although no command tells it."""
    lines = [found.line for _, found in lists if found.line]
    place = f"{escaped(path)}:{min(lines)}" if lines else escaped(path)
    named = ", ".join(
        f"{_CALLED[asked.kind]} of {listed(asked.names)}" if asked.names else _CALLED[asked.kind]
        for asked, _ in lists
    )
    return f"{place}: no command is shown, so these lists are assumed to be complete: {named}"


def _taken_for_whole(shown: dict[Kind, Shown]) -> Iterator[Asked]:
    for kind, found in shown.items():
        if kind in _CALLED and len(found.names) > 1:
            yield Asked(kind, whole=True)
        elif found.names and kind == "checkpoint":
            yield Asked(kind, "resource", tuple(found.names.values()), whole=True)


def owned_kind(given: Given, commands: Iterable[Asked]) -> Kind | None:
    """Tell whether a list of owners is that of a group or of a resource; None if nothing says it.

    >>> from clusckpt.importers.powershell.commands import asked_by
    >>> commands = asked_by("Get-ClusterGroup | Get-ClusterOwnerNode")
    >>> owned_kind(Given({"clusterobject": "SQL Server"}), commands)
    'group'
    """
    owned = given.properties.get("clusterobject")
    kind = kind_of(given_of(owned).properties) if isinstance(owned, dict) else None
    if kind in {"group", "resource"}:
        return kind
    named = {one.owned for one in commands if one.kind == "owners"}
    return named.pop() if len(named) == 1 else None
