"""Merge the facts from several files about one cluster into a single design.

Missing information is never invented. A resource without a known group gets a placeholder group.
Possible owners that no file gives stay unknown, and so does any list that no file gives in full.
"""

from collections.abc import Iterable, Iterator, Mapping
from collections.abc import Set as AbstractSet
from dataclasses import dataclass, field
from itertools import groupby

from clusckpt.core.components import connected
from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.design.review.partial_objects import GrowingGroup, GrowingResource, Known
from clusckpt.files.messages import quoted
from clusckpt.importers.facts import (
    EVERY_KIND,
    NO_KIND,
    Facts,
    GroupFacts,
    OwnerList,
    ResourceFacts,
    Unread,
)
from clusckpt.importers.powershell.columns import LIST_OWNERS
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    UNKNOWN_GROUP,
    Cluster,
    Group,
    Resource,
    UnknownOfCluster,
    UnknownOfResource,
)

WHOSE = (
    "the output does not show whether it lists possible owners of resources or preferred owners "
    f"of groups; copy it together with its command: {LIST_OWNERS}"
)

ListedKey = tuple[Folded, Folded]
"""A resource and one of its keys that is listed without a registry view (A12)."""


@dataclass(frozen=True, slots=True)
class Unreadable:
    """A part of a file that could not be read or used, with the reason.

    `decides` is true if the part could affect the result of the review.
    """

    path: str
    line: int | None
    text: str
    reason: str
    decides: bool = field(default=True, compare=False)


class Merging:
    """Accumulates the facts of several files into one design."""

    def __init__(self, files: Mapping[str, Facts]) -> None:
        """Merge all files, after first resolving GUIDs to names."""
        every = files.values()
        self.names = dict(_names(one for facts in every for one in facts.resources))
        self.group_names = dict(_names(one for facts in every for one in facts.groups))
        self.cluster = Known("the cluster")
        self.groups: dict[Folded, GrowingGroup] = {}
        self.resources: dict[Folded, GrowingResource] = {}
        self.unreadable: list[Unreadable] = []
        self.unclear_owners: dict[Folded, tuple[str, str]] = {}
        self.whole = NO_KIND.union(*(facts.whole for facts in every))
        self._first_said: dict[Folded, str] = {}
        # Add files that list the nodes first: they describe a whole cluster, so their spelling
        # wins.
        for path, facts in sorted(files.items(), key=lambda one: one[1].nodes is None):
            self._add(path, facts)
        if "name" in self.cluster.disputed:
            self.whole = NO_KIND  # all that one cluster has says nothing of another
        self.unreadable[:0] = (
            Unreadable(path, one.line, one.text, one.reason, one.decides)
            for path, facts in files.items()
            for one in facts.unread
            if not self._made_up_for(one)
        )
        self.every_resource = any(self._has_every_resource(facts) for facts in every)
        self.group_of = self._groups_of_resources()
        groups = self.groups.keys() | set(map(fold, self.group_of.values()))
        every_group = any(facts.every_group for facts in every)
        for path, facts in files.items():
            for _, owners in groupby(facts.owner_lists, lambda one: one.table or one):
                self._add_owners(path, tuple(owners), groups, every_group=every_group)

        self.unreadable += self._strangers()

    def _strangers(self) -> Iterator[Unreadable]:
        """Report possible owners that are not nodes: they are misread or from another cluster."""
        nodes = {_short(node) for node in self.cluster.every("nodes") or ()}
        told = set[str]()
        for name, one in self.resources.items():
            for node in one.every("possible owners") or ():
                if nodes and _short(node) not in nodes | told:
                    told.add(_short(node))
                    reason = f"a possible owner of {quoted(one.name)} is not in the list of nodes"
                    yield Unreadable(self._first_said.get(name, ""), None, node, reason)

    def design(self) -> Cluster:
        """Return the merged design."""
        resources = tuple(self._resource(one) for one in self.resources.values())
        groups = {fold(one.name): one for one in map(_group, self.groups.values())}
        for resource in resources:
            groups.setdefault(fold(resource.group), Group(resource.group))
        platform = self.cluster.one("platform")
        return Cluster(
            format=CLUSTER_FORMAT,
            nodes=tuple(self._nodes(groups.values(), resources)),
            groups=tuple(groups.values()),
            resources=resources,
            name=self.cluster.one("name"),
            platform="x86" if platform == "x86" else "x64",
            not_known=tuple(self._not_known()),
        )

    def listed(self) -> frozenset[ListedKey]:
        """Return the keys whose registry view no file shows."""
        return frozenset((name, key) for name, one in self.resources.items() for key in one.unseen)

    def _add(self, path: str, facts: Facts) -> None:
        self.cluster.learn("name", facts.cluster)
        self.cluster.learn("nodes", facts.nodes)
        self.cluster.learn("platform", facts.platform)
        self._dispute(path, self.cluster)
        for said in facts.groups:
            name = self.group_names.get(_identity(said.id), said.name or said.id)
            group = self.groups.setdefault(fold(name), GrowingGroup(name))
            group.add(said)
            self._dispute(path, group)
        for one in facts.resources:
            name = self.names.get(_identity(one.id), one.name or one.id)
            resource = self.resources.setdefault(fold(name), GrowingResource(name))
            resource.add(one)
            self._first_said.setdefault(fold(name), path)
            self._dispute(path, resource)

    def _dispute(self, path: str, known: Known) -> None:
        self.unreadable += (Unreadable(path, None, "", dispute) for dispute in known.disputes)
        known.disputes.clear()

    def _made_up_for(self, unread: Unread) -> bool:
        """Return whether other complete lists cover the checkpoints that could not be read."""
        resource = self.resources.get(fold(unread.resource))
        whole = self.whole | (resource.whole if resource else NO_KIND)
        return bool(unread.kinds) and unread.kinds <= whole

    def _has_every_resource(self, facts: Facts) -> bool:
        """Return whether a file claims to list all resources and no other file names more."""
        named = {fold(self.names.get(_identity(one.id), one.name)) for one in facts.resources}
        return facts.every_resource and named >= self.resources.keys()

    def _not_known(self) -> Iterator[UnknownOfCluster]:
        """Yield the cluster-level lists that may be incomplete."""
        if self.cluster.every("nodes") is None:
            yield "nodes"
        if not self.every_resource and self.whole != EVERY_KIND:
            yield "resources"

    def _add_owners(
        self,
        path: str,
        owners: tuple[OwnerList, ...],
        groups: AbstractSet[Folded],
        *,
        every_group: bool,
    ) -> None:
        """Record a table as possible owners of resources or preferred owners of groups.

        A name can belong to both a resource and a group. All rows of a table are of the same kind,
        so one unambiguous name decides for all. A name that matches no group is unambiguous only if
        all groups are known, or if the table names every resource and all their groups are known.
        """
        names = {fold(one.name) for one in owners}
        every_resource = self.every_resource and names >= self.resources.keys()
        every_group |= every_resource and all(map(self._said_group, self.resources.values()))
        only_resources = self.resources.keys() - groups if every_group else set()
        only_groups = groups - self.resources.keys() if self.every_resource else set()
        if names & only_resources and not names & only_groups:
            only_resources = {*self.resources}
        elif names & only_groups and not names & only_resources:
            only_groups = names
        for one in owners:
            found = fold(one.name)
            if one.unclear:
                self.unclear_owners[found] = path, one.unclear
            elif found in only_resources:
                self.resources[found].learn("possible owners", one.nodes)
            elif found in only_groups:
                group = self.groups.setdefault(found, GrowingGroup(one.name))
                group.learn("preferred owners", one.nodes)
            else:
                self.unclear_owners[found] = path, WHOSE

    def _resource(self, one: GrowingResource) -> Resource:
        return Resource(
            name=one.name,
            group=self.group_of[fold(one.name)],
            id=one.one("id"),
            type=one.one("type"),
            possible_owners=one.every("possible owners") or self._hosts(one),
            dependencies=tuple(self._dependencies(one)),
            registry_checkpoints=one.keys(),
            crypto_checkpoints=one.containers(),
            not_known=tuple(self._not_known_of(one)),
            required_keys=tuple(one.required_keys),
        )

    def _hosts(self, one: GrowingResource) -> tuple[str, ...] | None:
        """Return the nodes known to host a resource: listed as owners, or running it now."""
        group = self.groups.get(fold(self.group_of[fold(one.name)]))
        here = group.every("owner") if group is not None and one.online else None
        return tuple({**{fold(node): node for node in here or ()}, **one.hosts}.values()) or None

    def _not_known_of(self, one: GrowingResource) -> Iterator[UnknownOfResource]:
        """Yield the lists of a resource that may be incomplete. Call this after `keys`."""
        owners = "possible owners"
        if owners in one.disputed or (not one.every(owners) and self._hosts(one)):
            yield "possible_owners"
        whole = self.whole | one.whole
        if CheckpointKind.REGISTRY not in whole:
            yield "registry_checkpoints"
        if CheckpointKind.CRYPTO not in whole:
            yield "crypto_checkpoints"
        if one.unseen:
            yield "view"

    def _groups_of_resources(self) -> dict[Folded, str]:
        """Assign groups. Dependent resources share a group (MsCS/resource-dependencies)."""
        said = {name: self._said_group(one) for name, one in self.resources.items()}
        ties = (
            (name, needed)
            for name, one in self.resources.items()
            for needed in {name, *(self.resources.keys() & map(fold, self._needed(one)))}
        )
        together = {name: at for at, names in enumerate(connected(ties)) for name in names}
        found = {together[name]: group for name, group in said.items() if group}
        for name, one in self.resources.items():
            found.setdefault(together[name], self._new_group(one.name))
        return {name: group or found[together[name]] for name, group in said.items()}

    def _said_group(self, one: GrowingResource) -> str:
        group = one.one("group")
        return self.group_names.get(_identity(group), group)

    def _needed(self, one: GrowingResource) -> Iterator[str]:
        """Yield the declared dependencies of a resource, with GUIDs resolved to names."""
        return (self.names.get(_identity(said), said) for said in one.every("dependencies") or ())

    def _dependencies(self, one: GrowingResource) -> Iterator[str]:
        """Yield the valid dependencies of a resource, and report the invalid ones."""
        for name in self._needed(one):
            group = self.group_of.get(fold(name))
            if group is not None and fold(group) == fold(self.group_of[fold(one.name)]):
                yield name
                continue
            which = "that appears in no file" if group is None else "in another group"
            reason = f"{quoted(one.name)} depends on a resource {which}"
            path = self._first_said.get(fold(one.name), "")
            self.unreadable.append(Unreadable(path, None, name, reason))

    def _new_group(self, resource: str) -> str:
        group = UNKNOWN_GROUP + resource
        while fold(group) in self.groups:
            group = f"{group}'"
        return group

    def _nodes(self, groups: Iterable[Group], resources: Iterable[Resource]) -> Iterator[str]:
        """The nodes that are listed, and those that only own something."""
        named = [*(self.cluster.every("nodes") or ())]
        named += [node for one in groups for node in (one.owner, *one.preferred_owners) if node]
        named += [node for one in resources for node in one.possible_owners or ()]
        spelled: dict[Folded, str] = {}
        for node in named:
            spelled.setdefault(fold(node), node)
        yield from spelled.values()


def _group(one: GrowingGroup) -> Group:
    return Group(one.name, one.one("owner") or None, one.every("preferred owners") or ())


def _names(said: Iterable[GroupFacts | ResourceFacts]) -> Iterator[tuple[str, str]]:
    """Yield (GUID, name) for each object that has both."""
    return ((_identity(one.id), one.name) for one in said if one.id and one.name)


def _short(node: str) -> Folded:
    """Return a node name without its domain."""
    return fold(node.partition(".")[0])


def _identity(id_or_name: str) -> str:
    """Normalize a GUID for comparison, because exports write it with or without braces."""
    return id_or_name.strip("{}").lower()
