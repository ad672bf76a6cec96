"""From the objects of one file to its facts.

What an object says completely is kept, and what it does not is reported with the reason: a resource
whose group is cut off is still a resource. Objects that say nothing of checkpoints are passed over.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import lru_cache
from typing import Final

from clusckpt.core.names import fold
from clusckpt.files.messages import listed
from clusckpt.importers.backstop import Backstop, mentions_checkpoint
from clusckpt.importers.facts import (
    EVERY_KIND,
    NO_KIND,
    Facts,
    Unread,
)
from clusckpt.importers.powershell.checkpoints import LISTS
from clusckpt.importers.powershell.cluster_identity import ClusterIdentity
from clusckpt.importers.powershell.columns import LIST_CHECKPOINTS
from clusckpt.importers.powershell.commands import Asked
from clusckpt.importers.powershell.edits import Edit
from clusckpt.importers.powershell.inventory import Inventory
from clusckpt.importers.powershell.objects import (
    CMDLETS,
    SETTING,
    Given,
    Kind,
    kind_of,
    missing_column,
    text_of,
)
from clusckpt.importers.powershell.outputs import (
    Output,
    Shown,
    assumption,
    may_be,
    names_a_key,
    whole_lists,
)
from clusckpt.importers.reader import NothingUsable, Unclear, refuse_if
from clusckpt_spec.formats.cluster import Platform

_NAMED_BY: Final[dict[Kind, str]] = {
    "owners": "ClusterObject",
    "dependencies": "Resource",
    "checkpoint": "Resource",
    "resource": "Name",
    "group": "Name",
    "node": "Name",
}
"""The property that says what an object is about."""

_COMMON = {"cluster", "id", "name", "ownernode", "state"}
_FROM_CMDLETS = {"clusterobject", "dependencyexpression", "resource", "resourcetype"}
"""Only cmdlets give these; the first Windows with them, 2008 R2, has no 32-bit edition."""


def gathered(path: str, outputs: Iterable[Output], unread: Iterable[Unread] = ()) -> Facts:
    """Gather what the outputs in a file say.

    Args:
        path: The file, for messages.
        outputs: What the cmdlets gave, in order.
        unread: What could not even be read as an object.

    Raises:
        UnusableInput: Nothing in the file can be used.
    """
    gathering = _Gathering(path, unread)
    for output in outputs:
        gathering.take(output)
    facts = gathering.facts()
    if facts.resources or not gathering.is_empty():
        return facts
    first = gathering.first_unread()
    came = f"no usable data: {first.reason}"
    advice = f"save the cmdlet output with ConvertTo-Json, or print it with: {LIST_CHECKPOINTS}"
    refusal = NothingUsable(path, first.line, came, f"the output of {CMDLETS}", advice)
    refusal.unread = facts.unread
    raise refusal


class _Gathering:
    """What the outputs so far said."""

    def __init__(self, path: str, unread: Iterable[Unread]) -> None:
        self._path = path
        self._inventory = Inventory(list(unread))
        self._passed: list[Unread] = []
        self._cluster = ClusterIdentity(path)
        self._platform: Platform | None = None
        self._every: set[Kind] = set()
        self._assumed: list[str] = []
        self._output = Output()
        self._commands: tuple[Asked, ...] = ()
        self._changed = False
        self._doubts: dict[tuple[str, str], Unread] = {}
        self._backstop = Backstop()

    def take(self, output: Output) -> None:
        """Take what a command gave."""
        self._output = output
        self._commands = output.asked or ()
        self._cluster.begin(self._commands)
        self._inventory.checkpoints.begin(adding=any(one.changes for one in self._commands))
        shown: dict[Kind, Shown] = {}
        for given in map(self._with_asked_resource, output.objects):
            kind = kind_of(given.properties) or self._asked_kind(given)
            if kind is None:
                self._pass_over(given)
                output.ended = False  # it may be what was asked for, under names that are not known
            else:
                self._take(kind, given, shown.setdefault(kind, Shown(given.line)))
                self._check_other_properties(given)
        output.failed |= self._cluster.mismatch(Given({})) != ""
        if not output.refused:
            self._change(shown="checkpoint" in shown)
        lists = [*whole_lists(output, shown)]
        if lists and output.asked is None:
            self._assumed.append(assumption(self._path, lists))
        for asked, found in lists:
            if asked.kind == "checkpoint":
                self._inventory.checkpoints.complete(asked, found)
                if not asked.names and asked.checkpoints == EVERY_KIND:
                    self._doubts.clear()
            elif asked.kind is not None:
                self._every.add(asked.kind)
            if asked.kind == "node":
                self._cluster.check_node_list(found)

    def _change(self, *, shown: bool) -> None:
        """Take what commands changed; what they added may be `shown` in their output."""
        for command in self._commands:
            self._changed |= command.changes
            edit = command.edit
            if edit is None or (edit.adds and shown):
                continue
            if edit.checkpoint is None:
                self._doubt(edit, "but the file does not show which one")
            elif self._output.failed:
                self._doubt(edit, "but its output does not show that it succeeded")
            elif edit.adds:
                self._platform = "x64"
                self._inventory.checkpoints.add(edit.resource, edit.checkpoint)
                self._doubts.pop(_subject(edit), None)
            elif not self._inventory.checkpoints.remove(edit.resource, edit.checkpoint):
                self._doubt(edit, "but the file does not list that checkpoint earlier")

    def _doubt(self, edit: Edit, why: str) -> None:
        """Report a command whose effect is not known, unless a complete list follows."""
        if edit.adds:
            self._inventory.checkpoints.lose("", EVERY_KIND)
        reason = f"a command {'adds' if edit.adds else 'removes'} a checkpoint, {why}"
        unread = Unread(self._output.line, self._output.command.strip(), reason)
        subject = _subject(edit) if edit.checkpoint else (str(unread.line), unread.text)
        self._doubts[subject] = unread

    def facts(self) -> Facts:
        """Say what all outputs come to."""
        if self._changed:
            self._inventory.keep_latest()
        whole = self._inventory.checkpoints.settle(self._inventory.resources)
        facts = Facts(
            cluster=self._cluster.name,
            platform=self._platform,
            nodes=tuple(self._inventory.nodes.values()) if "node" in self._every else None,
            groups=tuple(dict.fromkeys(self._inventory.groups)),
            resources=(*self._inventory.resources, *self._inventory.checkpoints.facts()),
            unread=tuple(sorted(self.unread(), key=lambda one: one.line or 0)),
            owner_lists=tuple(self._inventory.owner_lists),
            every_group="group" in self._every,
            every_resource="resource" in self._every,
            whole=whole,
            assumed=tuple(self._assumed),
        )
        return self._backstop.added_to(facts)

    def unread(self) -> tuple[Unread, ...]:
        """What could not be read, apart from what the backstop holds."""
        return (*self._inventory.unread, *self._doubts.values())

    def is_empty(self) -> bool:
        """Whether nothing was read that says anything."""
        said = (
            self._inventory.nodes,
            self._inventory.groups,
            self._inventory.resources,
            self._inventory.owner_lists,
            self._doubts,
        )
        return not any(said) and not self._inventory.checkpoints.facts()

    def first_unread(self) -> Unread:
        """The first thing that could not be read, or was passed over."""
        every = (*self._inventory.unread, *self._passed)
        return next(iter(every), Unread(None, "", "no objects found"))

    def _take(self, kind: Kind, given: Given, shown: Shown) -> None:
        name = ""
        if another := self._cluster.mismatch(given):
            shown.lose(name)
            self._inventory.report(
                given, f"the object belongs to another cluster: {another}", decides=True
            )
            return
        try:
            refuse_if(given.unclear, given.unclear)
            from_cmdlets = all(one.cmdlet for one in self._commands)
            if from_cmdlets and not _FROM_CMDLETS.isdisjoint(given.properties):
                self._platform = "x64"
            name = _needed(given, _NAMED_BY[kind])
            shown.names[fold(name)] = name
            self._inventory.add(kind, name, given, self._output)
        except Unclear as unclear:
            kinds = may_be(given)
            shown.lose(name, kinds)
            kinds = kinds if kind == "checkpoint" else NO_KIND
            if kinds:
                self._inventory.checkpoints.lose(name, kinds)
            self._inventory.report(given, str(unclear), name, kinds)

    def _asked_kind(self, given: Given) -> Kind | None:
        """What an object is by its command, if it shows nothing but what all kinds have."""
        asked = {one.kind for one in self._commands}
        common = "name" in given.properties and given.properties.keys() <= _COMMON
        return asked.pop() if common and len(asked) == 1 else None

    def _pass_over(self, given: Given) -> None:
        """Leave out what other cmdlets gave, and report what may be a checkpoint all the same."""
        reason = f"unrecognized object with the properties {listed(given.properties)}"
        if column := missing_column(given.properties):
            reason = f"the column {column} is missing; found {listed(given.properties)}"
        unread = Unread(given.line, given.told(), reason)
        doubtful = SETTING not in given.properties and any(
            names_a_key(str(value)) for value in (given.told(), *given.properties.values())
        )
        if doubtful or (column and "key" in given.properties):
            self._inventory.unread.append(unread)
            self._output.failed |= bool(column)
        else:
            self._passed.append(unread)
            self._backstop.take(given.line, _described(given.properties) or given.text)

    def _check_other_properties(self, given: Given) -> None:
        """Pass properties to the backstop that are named after checkpoints and are not read."""
        for name in _unknown_lists(tuple(given.properties)):
            self._backstop.take(given.line, _described({name: given.properties[name]}))

    def _with_asked_resource(self, given: Given) -> Given:
        """Add the column Resource to a checkpoint that lacks it, if its command names just one."""
        if "name" in given.properties and given.properties.keys() <= {"name", "type", "key"}:
            match self._commands:
                case (Asked(kind="checkpoint", of="resource", names=[resource], whole=True),):
                    return replace(given, properties={"resource": resource, **given.properties})
        return given


def _subject(edit: Edit) -> tuple[str, str]:
    return fold(edit.resource), fold(str(edit.checkpoint))


@lru_cache(maxsize=100)
def _unknown_lists(names: tuple[str, ...]) -> tuple[str, ...]:
    known = set(map(str.lower, LISTS.values()))
    return tuple(name for name in names if mentions_checkpoint(name) and name not in known)


def _described(properties: Mapping[str, object]) -> str:
    """Write the properties that have a value on one line."""
    shown = ((name, value) for name, value in properties.items() if value and value != "{}")
    return ", ".join(f"{name}: {value}" for name, value in shown)


def _needed(given: Given, name: str) -> str:
    """Read a property without which an object says nothing."""
    written = text_of(given, name)
    refuse_if(not written, f"the object has no {name}")
    return written
