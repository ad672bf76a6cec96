"""From the objects of one file to its facts.

What an object says completely is kept, and what it does not is reported with the reason: a resource
whose group is cut off is still a resource. Objects that say nothing of checkpoints are passed over.
"""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from typing import Any, Final, TypeVar

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import listed, quoted
from clusckpt.importers.backstop import Backstop, mentions_checkpoint
from clusckpt.importers.facts import (
    EVERY_KIND,
    NO_KIND,
    Facts,
    GroupFacts,
    Kinds,
    OwnerList,
    ResourceFacts,
    Unread,
)
from clusckpt.importers.powershell.checkpoints import LISTS, Listings, checkpoint_of, checkpoints_in
from clusckpt.importers.powershell.columns import LIST_CHECKPOINTS
from clusckpt.importers.powershell.commands import Asked
from clusckpt.importers.powershell.edits import Edit
from clusckpt.importers.powershell.objects import (
    CMDLETS,
    SETTING,
    Given,
    Kind,
    given_of,
    kind_of,
    missing_column,
    named_in,
    names_of,
    text_of,
)
from clusckpt.importers.powershell.outputs import (
    Output,
    Shown,
    assumption,
    may_be,
    names_a_key,
    owned_kind,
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

_HERE = "."
"""What the cmdlets call the cluster that a console is on."""
_ONLINE = {"online", "2"}
"""The state of a resource that is online, as text and as its number (CLUSTER_RESOURCE_STATE)."""

_Read = TypeVar("_Read")
_Said = TypeVar("_Said", GroupFacts, ResourceFacts)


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
        self._unread = list(unread)
        self._passed: list[Unread] = []
        self._cluster = ""
        self._platform: Platform | None = None
        self._nodes: dict[Folded, str] = {}
        self._every_node: set[Folded] = set()
        self._groups: list[GroupFacts] = []
        self._resources: list[ResourceFacts] = []
        self._owner_lists: list[OwnerList] = []
        self._checkpoints = Listings()
        self._every: set[Kind] = set()
        self._assumed: list[str] = []
        self._output = Output()
        self._commands: tuple[Asked, ...] = ()
        self._asked_cluster = ""
        self._here = _HERE
        self._changed = False
        self._doubts: dict[tuple[str, str], Unread] = {}
        self._backstop = Backstop()

    def take(self, output: Output) -> None:
        """Take what a command gave."""
        self._output = output
        self._commands = output.asked or ()
        self._asked_cluster = next((one.cluster for one in self._commands if one.cluster), "")
        self._checkpoints.begin(adding=any(one.changes for one in self._commands))
        shown: dict[Kind, Shown] = {}
        for given in map(self._with_asked_resource, output.objects):
            kind = kind_of(given.properties) or self._asked_kind(given)
            if kind is None:
                self._pass_over(given)
                output.ended = False  # it may be what was asked for, under names that are not known
            else:
                self._take(kind, given, shown.setdefault(kind, Shown(given.line)))
                self._check_other_properties(given)
        output.failed |= self._another_cluster(Given({})) != ""
        if not output.refused:
            self._change(shown="checkpoint" in shown)
        lists = [*whole_lists(output, shown)]
        if lists and output.asked is None:
            self._assumed.append(assumption(self._path, lists))
        for asked, found in lists:
            if asked.kind == "checkpoint":
                self._checkpoints.complete(asked, found)
                if not asked.names and asked.checkpoints == EVERY_KIND:
                    self._doubts.clear()
            elif asked.kind is not None:
                self._every.add(asked.kind)
            if asked.kind == "node":
                self._refuse_other_nodes(found)

    def _refuse_other_nodes(self, shown: Shown) -> None:
        """Refuse a second list of all nodes that has nothing in common with the first."""
        first = self._every_node = self._every_node or {*shown.names}
        if first.isdisjoint(shown.names):
            came = f"a second cluster, with the nodes {listed(shown.names.values())}"
            allowed = "the output of a single cluster"
            advice = "save each cluster's output in a separate file"
            raise UnusableInput(self._path, shown.line, came, allowed, advice)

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
                self._checkpoints.add(edit.resource, edit.checkpoint)
                self._doubts.pop(_subject(edit), None)
            elif not self._checkpoints.remove(edit.resource, edit.checkpoint):
                self._doubt(edit, "but the file does not list that checkpoint earlier")

    def _doubt(self, edit: Edit, why: str) -> None:
        """Report a command whose effect is not known, unless a complete list follows."""
        if edit.adds:
            self._checkpoints.lose("", EVERY_KIND)
        reason = f"a command {'adds' if edit.adds else 'removes'} a checkpoint, {why}"
        unread = Unread(self._output.line, self._output.command.strip(), reason)
        subject = _subject(edit) if edit.checkpoint else (str(unread.line), unread.text)
        self._doubts[subject] = unread

    def facts(self) -> Facts:
        """Say what all outputs come to."""
        if self._changed:
            self._groups = _latest(self._groups, "owner", "preferred_owners")
            self._resources = _latest(self._resources, "possible_owners", "group")
        whole = self._checkpoints.settle(self._resources)
        facts = Facts(
            cluster="" if self._cluster == _HERE else self._cluster,
            platform=self._platform,
            nodes=tuple(self._nodes.values()) if "node" in self._every else None,
            groups=tuple(dict.fromkeys(self._groups)),
            resources=(*self._resources, *self._checkpoints.facts()),
            unread=tuple(sorted(self.unread(), key=lambda one: one.line or 0)),
            owner_lists=tuple(self._owner_lists),
            every_group="group" in self._every,
            every_resource="resource" in self._every,
            whole=whole,
            assumed=tuple(self._assumed),
        )
        return self._backstop.added_to(facts)

    def unread(self) -> tuple[Unread, ...]:
        """What could not be read, apart from what the backstop holds."""
        return (*self._unread, *self._doubts.values())

    def is_empty(self) -> bool:
        """Whether nothing was read that says anything."""
        said = (self._nodes, self._groups, self._resources, self._owner_lists, self._doubts)
        return not any(said) and not self._checkpoints.facts()

    def first_unread(self) -> Unread:
        """The first thing that could not be read, or was passed over."""
        every = (*self._unread, *self._passed)
        return next(iter(every), Unread(None, "", "no objects found"))

    def _take(self, kind: Kind, given: Given, shown: Shown) -> None:
        name = ""
        if another := self._another_cluster(given):
            shown.lose(name)
            self._refuse(given, f"the object belongs to another cluster: {another}", decides=True)
            return
        try:
            refuse_if(given.unclear, given.unclear)
            from_cmdlets = all(one.cmdlet for one in self._commands)
            if from_cmdlets and not _FROM_CMDLETS.isdisjoint(given.properties):
                self._platform = "x64"
            name = _needed(given, _NAMED_BY[kind])
            shown.names[fold(name)] = name
            self._add(kind, name, given)
        except Unclear as unclear:
            kinds = may_be(given)
            shown.lose(name, kinds)
            kinds = kinds if kind == "checkpoint" else NO_KIND
            if kinds:
                self._checkpoints.lose(name, kinds)
            self._refuse(given, str(unclear), name, kinds)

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
            self._unread.append(unread)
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

    def _another_cluster(self, given: Given) -> str:
        """Tell an object of a second cluster: names are unique inside one cluster only.

        A command that names no cluster is about that of its console, which its objects may name.
        """
        name = ""
        with suppress(Unclear):  # then this object does not say which cluster it is of
            name = _cluster_of(given)
        if self._commands and not self._asked_cluster:
            name = self._here = name or self._here
            if self._cluster == _HERE:
                self._cluster = name
        name = name or self._asked_cluster
        self._cluster = self._cluster or name
        if not name or fold(name) == fold(self._cluster):
            return ""
        return " instead of ".join(
            "the default cluster (no -Cluster parameter)" if one == _HERE else quoted(one)
            for one in (name, self._cluster)
        )

    def _add(self, kind: Kind, name: str, given: Given) -> None:
        match kind:
            case "owners":
                self._add_owners(name, given)
            case "dependencies":
                named = named_in(text_of(given, "DependencyExpression"))
                self._resources.append(ResourceFacts(name, dependencies=named))
            case "checkpoint":
                self._checkpoints.add(name)  # it is there even if its checkpoint cannot be read
                self._checkpoints.add(name, checkpoint_of(given))
            case "resource":
                self._add_resource(name, given)
            case "group":
                self._add_group(name, given)
            case "node":
                several = len(names_of(given, "Name") or ()) > 1
                refuse_if(several, f"{quoted(name)} in the Name is not a single node name")
                self._nodes.setdefault(fold(name), name)

    def _add_owners(self, name: str, given: Given) -> None:
        table = self._output.table_of(given)
        try:
            nodes = names_of(given, "OwnerNodes")
        except Unclear as unclear:  # which only matters where possible owners do
            if owned_kind(given, self._commands) != "group":
                self._owner_lists.append(OwnerList(name, (), table, str(unclear)))
            return
        if nodes is None:
            self._refuse(given, "the object has no OwnerNodes")
            return
        match owned_kind(given, self._commands):
            case "group":
                self._groups.append(GroupFacts(name, preferred_owners=nodes))
            case "resource":
                known = all(
                    one.cmdlet for one in self._commands
                )  # else the layout is not published
                self._resources.append(
                    ResourceFacts(name, possible_owners=nodes, owners_known=known)
                )
            case _:
                self._owner_lists.append(OwnerList(name, nodes, table))

    def _add_resource(self, name: str, given: Given) -> None:
        group = self._part(text_of, given, "OwnerGroup") or self._part(text_of, given, "Group")
        resource = ResourceFacts(
            name,
            self._part(text_of, given, "Id") or "",
            self._part(text_of, given, "ResourceType") or None,
            group or None,
            self._part(names_of, given, "PossibleOwners"),
            online=str(given.properties.get("state")).lower() in _ONLINE,
        )
        self._resources.append(resource)
        if group and (owner := self._part(text_of, given, "OwnerNode")):
            self._groups.append(GroupFacts(group, owner=owner))
        for kind in LISTS:
            self._add_list(kind, name, given)

    def _add_list(self, kind: CheckpointKind, name: str, given: Given) -> None:
        """Take the checkpoints that a resource lists itself, which are all of their kind."""
        try:
            checkpoints = checkpoints_in(given, kind)
        except Unclear as unclear:
            self._refuse(given, str(unclear), name, frozenset({kind}))
            return
        if checkpoints is not None:
            self._checkpoints.add(name, *checkpoints, whole=frozenset({kind}))

    def _add_group(self, name: str, given: Given) -> None:
        group = GroupFacts(
            name,
            self._part(text_of, given, "Id") or "",
            self._part(text_of, given, "OwnerNode") or None,
            self._part(names_of, given, "PreferredOwners"),
        )
        self._groups.append(group)

    def _part(self, read: Callable[[Given, str], _Read], given: Given, name: str) -> _Read | None:
        """Read a property that may be missing; if it is unclear, the rest still counts."""
        try:
            return read(given, name)
        except Unclear as unclear:
            self._refuse(given, str(unclear))
            return None

    def _refuse(
        self,
        given: Given,
        reason: str,
        resource: str = "",
        kinds: Kinds = NO_KIND,
        *,
        decides: bool = False,
    ) -> None:
        """Report something that is no checkpoint, unless it lists some."""
        lists = not given.properties.keys().isdisjoint(map(str.lower, LISTS.values()))
        decides |= bool(kinds) or lists
        self._unread.append(Unread(given.line, given.told(), reason, decides, resource, kinds))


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


def _latest(said: list[_Said], *what: str) -> list[_Said]:
    """Leave out what is said again further down, for a console in which something was changed."""
    known: set[tuple[Folded, str]] = set()
    latest = []
    for one in reversed(said):
        says = {(fold(one.name), part) for part in what if getattr(one, part) is not None}
        again: dict[str, Any] = dict.fromkeys(part for _, part in says & known)
        latest.append(replace(one, **again))
        known |= says
    return latest[::-1]


def _cluster_of(given: Given) -> str:
    """The cluster of an object, which may stand with the resource or group that it is about."""
    about = (given.properties.get(name) for name in ("resource", "clusterobject"))
    every = [given, *(given_of(one) for one in about if isinstance(one, dict))]
    return next((name for one in every if (name := text_of(one, "Cluster"))), "")


def _needed(given: Given, name: str) -> str:
    """Read a property without which an object says nothing."""
    written = text_of(given, name)
    refuse_if(not written, f"the object has no {name}")
    return written
