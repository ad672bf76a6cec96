"""Inventory."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.messages import quoted
from clusckpt.importers.facts import (
    NO_KIND,
    GroupFacts,
    Kinds,
    OwnerList,
    ResourceFacts,
    Unread,
)
from clusckpt.importers.powershell.checkpoints import LISTS, Listings, checkpoint_of, checkpoints_in
from clusckpt.importers.powershell.objects import (
    Given,
    Kind,
    named_in,
    names_of,
    text_of,
)
from clusckpt.importers.powershell.outputs import (
    Output,
    owned_kind,
)
from clusckpt.importers.reader import Unclear, refuse_if

_ONLINE = {"online", "2"}
"""The state of a resource that is online, as text and as its number (CLUSTER_RESOURCE_STATE)."""

_Read = TypeVar("_Read")
_Said = TypeVar("_Said", GroupFacts, ResourceFacts)


@dataclass(slots=True)
class Inventory:
    unread: list[Unread]
    nodes: dict[Folded, str] = field(default_factory=dict)
    groups: list[GroupFacts] = field(default_factory=list)
    resources: list[ResourceFacts] = field(default_factory=list)
    owner_lists: list[OwnerList] = field(default_factory=list)
    checkpoints: Listings = field(default_factory=Listings)

    def keep_latest(self) -> None:
        self.groups = _latest(self.groups, "owner", "preferred_owners")
        self.resources = _latest(self.resources, "possible_owners", "group")

    def add(self, kind: Kind, name: str, given: Given, output: Output) -> None:
        match kind:
            case "owners":
                self._add_owners(name, given, output)
            case "dependencies":
                named = named_in(text_of(given, "DependencyExpression"))
                self.resources.append(ResourceFacts(name, dependencies=named))
            case "checkpoint":
                self.checkpoints.add(name)  # it is there even if its checkpoint cannot be read
                self.checkpoints.add(name, checkpoint_of(given))
            case "resource":
                self._add_resource(name, given)
            case "group":
                self._add_group(name, given)
            case "node":
                several = len(names_of(given, "Name") or ()) > 1
                refuse_if(several, f"{quoted(name)} in the Name is not a single node name")
                self.nodes.setdefault(fold(name), name)

    def _add_owners(self, name: str, given: Given, output: Output) -> None:
        table, commands = output.table_of(given), output.asked or ()
        try:
            nodes = names_of(given, "OwnerNodes")
        except Unclear as unclear:  # which only matters where possible owners do
            if owned_kind(given, commands) != "group":
                self.owner_lists.append(OwnerList(name, (), table, str(unclear)))
            return
        if nodes is None:
            self.report(given, "the object has no OwnerNodes")
            return
        match owned_kind(given, commands):
            case "group":
                self.groups.append(GroupFacts(name, preferred_owners=nodes))
            case "resource":
                # The layout that cluster.exe prints is not published.
                known = all(command.cmdlet for command in commands)
                self.resources.append(
                    ResourceFacts(name, possible_owners=nodes, owners_known=known)
                )
            case _:
                self.owner_lists.append(OwnerList(name, nodes, table))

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
        self.resources.append(resource)
        if group and (owner := self._part(text_of, given, "OwnerNode")):
            self.groups.append(GroupFacts(group, owner=owner))
        for kind in LISTS:
            self._add_list(kind, name, given)

    def _add_list(self, kind: CheckpointKind, name: str, given: Given) -> None:
        """Take the checkpoints that a resource lists itself, which are all of their kind."""
        try:
            checkpoints = checkpoints_in(given, kind)
        except Unclear as unclear:
            self.report(given, str(unclear), name, frozenset({kind}))
            return
        if checkpoints is not None:
            self.checkpoints.add(name, *checkpoints, whole=frozenset({kind}))

    def _add_group(self, name: str, given: Given) -> None:
        group = GroupFacts(
            name,
            self._part(text_of, given, "Id") or "",
            self._part(text_of, given, "OwnerNode") or None,
            self._part(names_of, given, "PreferredOwners"),
        )
        self.groups.append(group)

    def _part(self, read: Callable[[Given, str], _Read], given: Given, name: str) -> _Read | None:
        """Read a property that may be missing; if it is unclear, the rest still counts."""
        try:
            return read(given, name)
        except Unclear as unclear:
            self.report(given, str(unclear))
            return None

    def report(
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
        self.unread.append(Unread(given.line, given.told(), reason, decides, resource, kinds))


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
