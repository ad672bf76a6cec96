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
from clusckpt.importers.powershell.commands import ParsedCommand
from clusckpt.importers.powershell.objects import CmdletObject, ObjectKind, kind_of, make_object

_KEY = re.compile(r"\b(?:SOFTWARE|SYSTEM)\\", re.IGNORECASE)
_PLURALS: Final[dict[ObjectKind | None, str]] = {
    "node": "nodes",
    "group": "groups",
    "resource": "resources",
    "checkpoint": "checkpoints",
}


@dataclass(slots=True)
class CommandOutput:
    """What one command gave: `objects`, and what it was asked for, None if the file has no command.

    It `ended` if the file shows that nothing else came, and `failed` if something is missing.
    `tables` are the lines on which its tables begin, if it was printed. `command` is the text of
    its command, which begins at `line`; it was `refused` if an error follows.
    """

    objects: list[CmdletObject] = field(default_factory=list)
    commands: tuple[ParsedCommand, ...] | None = None
    ended: bool = False
    failed: bool = False
    tables: list[int] = field(default_factory=list)
    command: str = ""
    line: int | None = None
    refused: bool = False

    def table_of(self, obj: CmdletObject) -> int:
        """The line on which the table of an object begins; 0 if it stands in none."""
        place = bisect(self.tables, obj.line or 0)
        return self.tables[place - 1] if place else 0


@dataclass(slots=True)
class ShownObjects:
    """What an output showed of one kind: the names, and of which something could not be read.

    For checkpoints they are the names of their resources; None stands for one that is not known.
    It begins at `line`.
    """

    line: int | None
    names: dict[Folded, str] = field(default_factory=dict)
    lost: dict[Folded | None, Kinds] = field(default_factory=dict)

    def mark_lost(self, name: str, kinds: Kinds = EVERY_KIND) -> None:
        """Remember that something of a name could not be read."""
        of = fold(name) if name else None
        self.lost[of] = self.lost.get(of, frozenset()) | kinds


def text_before_key(text: str) -> str:
    r"""What stands before a registry key in a line, as the name of a resource does; else empty.

    >>> text_before_key(r"SQL Server (A) Software\A")
    'SQL Server (A)'
    """
    match = _KEY.search(text)
    return text[: match.start()].strip() if match else ""


def names_a_key(text: str) -> bool:
    r"""Whether text names what may be a registry key of a checkpoint.

    >>> names_a_key(r"SQL  Software\A"), names_a_key("Cluster Network 1  Up")
    (True, False)
    """
    return _KEY.search(text) is not None


def possible_kinds(obj: CmdletObject) -> Kinds:
    """Tell of which kinds a checkpoint may be that could not be read.

    >>> sorted(possible_kinds(CmdletObject({"name": "", "type": "", "key": "K"})))
    [<CheckpointKind.CRYPTO: 'crypto'>]
    """
    if obj.unclear or not {"type", "key"} <= obj.properties.keys():
        return EVERY_KIND
    crypto = obj.properties["type"] or obj.properties["key"]
    return frozenset({CheckpointKind.CRYPTO if crypto else CheckpointKind.REGISTRY})


def complete_lists(
    output: CommandOutput, shown: dict[ObjectKind, ShownObjects]
) -> Iterator[tuple[ParsedCommand, ShownObjects]]:
    """Give what an output lists completely, apart from what could not be read of it."""
    commands = _assumed_commands(shown) if output.commands is None else output.commands
    for command in commands:
        if command.kind is None or not command.whole or output.failed:
            continue
        objects = shown.get(command.kind, ShownObjects(None))
        named = set(map(fold, command.names)) if command.of == "resource" else set()
        if named and objects.names.keys() - named:
            continue  # something else was asked for than it seems
        if command.kind != "checkpoint" and (command.names or objects.lost):
            continue  # it lists only some, or one of them could not be read
        if objects.names or objects.lost or (output.ended and command.prints):
            yield command, objects


def describe_assumption(path: str, lists: Sequence[tuple[ParsedCommand, ShownObjects]]) -> str:
    """Say for people which lists are taken for whole although no command tells it."""
    lines = [objects.line for _, objects in lists if objects.line]
    place = f"{escaped(path)}:{min(lines)}" if lines else escaped(path)
    named = ", ".join(
        f"{_PLURALS[command.kind]} of {listed(command.names)}"
        if command.names
        else _PLURALS[command.kind]
        for command, _ in lists
    )
    return f"{place}: no command is shown, so these lists are assumed to be complete: {named}"


def _assumed_commands(shown: dict[ObjectKind, ShownObjects]) -> Iterator[ParsedCommand]:
    for kind, objects in shown.items():
        if kind in _PLURALS and len(objects.names) > 1:
            yield ParsedCommand(kind, whole=True)
        elif objects.names and kind == "checkpoint":
            yield ParsedCommand(kind, "resource", tuple(objects.names.values()), whole=True)


def owned_kind(obj: CmdletObject, commands: Iterable[ParsedCommand]) -> ObjectKind | None:
    """Tell whether a list of owners is that of a group or of a resource; None if nothing says it.

    >>> from clusckpt.importers.powershell.commands import parse_commands
    >>> commands = parse_commands("Get-ClusterGroup | Get-ClusterOwnerNode")
    >>> owned_kind(CmdletObject({"clusterobject": "SQL Server"}), commands)
    'group'
    """
    owned = obj.properties.get("clusterobject")
    kind = kind_of(make_object(owned).properties) if isinstance(owned, dict) else None
    if kind in {"group", "resource"}:
        return kind
    named = {command.owned for command in commands if command.kind == "owners"}
    return named.pop() if len(named) == 1 else None
