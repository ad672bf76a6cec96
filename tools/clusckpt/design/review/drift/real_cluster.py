"""Build the cluster that exists: its own output, with a design filling in only what that omits.

The result keeps the order and spelling of the output, so that complete output gets the same repair
with a design as without one.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Final, Literal, NamedTuple

from msgspec.structs import replace

from clusckpt.design.collisions import TooManyOverlaps, find_conflicts
from clusckpt.design.collisions.conflicts import has_complete_lists
from clusckpt.design.collisions.pairs import Pair
from clusckpt.design.collisions.roots import Entry, entries_of
from clusckpt.design.review.drift.differences import by_subject, without_checkpoints
from clusckpt.design.review.inputs.dependency_edits import with_open_owners
from clusckpt.design.review.inputs.dependency_sets import restricted_to
from clusckpt.design.review.inputs.merging import DesignMerger
from clusckpt.design.review.inputs.omitted_roles import empty_roles, shows_all_checkpoints
from clusckpt.design.review.inputs.partial_objects import PartialResource
from clusckpt.design.review.inputs.sources import is_output, lists_every_resource
from clusckpt.files.keys.registry_links import with_links_resolved
from clusckpt.importers.facts import Facts
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster, Group, Resource
from clusckpt_spec.formats.review import Difference

FactKind = Literal[
    "resources",
    "members",
    "nodes",
    "owner",
    "group",
    "possible owners",
    "dependencies",
    "checkpoints",
    "registry view",
]
"""The facts that a collision or its repair depends on."""

_OWNERS: Final = "possible owners"


class DesignFact(NamedTuple):
    """A property of the real cluster that only a design gives.

    `subject` is a resource, a group for "owner" and "members", or empty for "nodes" and
    "resources". "resources" is the fact that the design lists every resource, and "members" that
    it gives a role none.
    """

    kind: FactKind
    subject: str


def _not_designed(nodes: Sequence[str], files: Collection[Facts]) -> list[str]:
    """Return the nodes that no design has, or none if no design lists any."""
    designed = {fold(node) for facts in files if facts.is_design for node in facts.nodes or ()}
    return [node for node in nodes if designed and fold(node) not in designed]


class RealCluster:
    """Builds `cluster`, and lists in `from_design` what it took from the design.

    `new_nodes` are the nodes that the design does not have. `shown` is the output alone.
    """

    def __init__(
        self, files: Mapping[str, Facts], merger: DesignMerger, differences: Sequence[Difference]
    ) -> None:
        """Fill the gaps of the output from `merger`, which has merged it with the design."""
        outputs = {path: facts for path, facts in files.items() if is_output(facts)}
        self._merger = merger
        self._output = DesignMerger(outputs, named_by=files.values())
        self._has_every_group = any(facts.every_group for facts in outputs.values())
        # Our own format omits a list that is empty, so there the design has no gap to fill.
        self._is_export = any(facts.is_native for facts in outputs.values())
        self._proposed = by_subject(d for d in differences if d.in_design)
        self.from_design: list[DesignFact] = []
        self._shows_all_checkpoints = shows_all_checkpoints(outputs.values())
        self.shown = shown = self._output.design()
        merged = merger.design()
        if not any(map(lists_every_resource, outputs.values())):
            self._take_claim_of_every_resource(files.values(), merged)
        nodes = self._nodes(shown, merged)
        self._node_names = {fold(node): node for node in nodes}
        self.new_nodes = _not_designed(shown.nodes, files.values())
        resources = with_valid_dependencies([*self._resources(shown, merged)])
        cluster = replace(
            merged,
            name=shown.name or merged.name,
            platform=shown.platform
            if self._output.cluster.get_text("platform")
            else merged.platform,
            nodes=nodes,
            groups=tuple(self._groups(shown, merged, resources)),
            resources=resources,
            not_known=tuple(part for part in shown.not_known if part in merged.not_known),
        )
        self.cluster = self._with_open_owners(cluster) if self.new_nodes else cluster

    def _take_claim_of_every_resource(self, files: Collection[Facts], merged: Cluster) -> None:
        """Record that only a design says that there is no further resource, if one does."""
        if any(facts.is_design and facts.every_resource for facts in files):
            if "resources" not in merged.not_known:
                self._take("resources", "")
            for role in empty_roles(files):
                self._take("members", role)

    def _take(self, kind: FactKind, subject: str) -> None:
        self.from_design.append(DesignFact(kind, subject))

    def _nodes(self, shown: Cluster, merged: Cluster) -> tuple[str, ...]:
        if "nodes" not in shown.not_known:
            return shown.nodes
        if "nodes" not in merged.not_known:
            self._take("nodes", "")
        return _united(shown.nodes, merged.nodes)

    def _existing(self, nodes: Iterable[str]) -> tuple[str, ...]:
        return tuple(self._node_names[n] for n in map(fold, nodes) if n in self._node_names)

    def _resources(self, shown: Cluster, merged: Cluster) -> Iterator[Resource]:
        remaining = {fold(resource.name): resource for resource in merged.resources}
        for resource in shown.resources:
            yield self._filled(resource, remaining.pop(fold(resource.name), resource))
        for name, resource in remaining.items():
            lacks_group = self._has_every_group and fold(resource.group) not in self._output.groups
            if not (lacks_group or any(d.kind == "resource" for d in self._proposed[name])):
                unseen = Resource(resource.name, resource.group, not_known=resource.not_known)
                yield self._filled(unseen, resource)

    def _filled(self, shown: Resource, merged: Resource) -> Resource:
        known = self._output.resources.get(fold(shown.name)) or PartialResource(shown.name)
        resource = replace(
            shown,
            type=shown.type or merged.type,
            required_keys=merged.required_keys,
            not_known=tuple(
                part
                for part in shown.not_known
                if part in {*merged.not_known, "view", "possible_owners"}
            ),
        )
        if not known.get_text("group") and not merged.group.startswith(UNKNOWN_GROUP):
            self._take("group", shown.name)
            resource = replace(resource, group=merged.group)
        lacks_names = not (known.is_reported("dependencies") or self._is_export)
        lacks_sets = shown.dependencies and merged.dependency_sets and not shown.dependency_sets
        if merged.dependencies and (lacks_names or lacks_sets):
            self._take("dependencies", shown.name)
            resource = replace(
                resource, dependencies=merged.dependencies, dependency_sets=merged.dependency_sets
            )
        if merged.possible_owners and not known.is_reported(_OWNERS):
            resource = self._with_owners(resource, merged)
        merged = without_checkpoints(merged, self._proposed[fold(shown.name)])
        resource = _with_checkpoints(self._with_views(resource, merged, known), merged)
        # That a resource has no checkpoint is a fact from the design too.
        is_covered = self._shows_all_checkpoints or fold(shown.name) in self._output.resources
        is_listed = is_covered and has_complete_lists(shown)
        is_completed = has_complete_lists(resource) and not is_listed
        if is_completed or len(entries_of(resource)) > len(entries_of(shown)):
            self._take("checkpoints", shown.name)
        return resource

    def _with_owners(self, shown: Resource, merged: Resource) -> Resource:
        """Add the design's owners to the nodes on which the output shows the resource."""
        # The groups of a design can show that a table in the output is about resources.
        reported = self._merger.resources[fold(shown.name)].reported(_OWNERS)
        listed = self._existing(reported or merged.possible_owners or ())
        is_open = "possible_owners" in merged.not_known
        owners = _united(listed, shown.possible_owners or ())
        if not listed or (is_open and owners == shown.possible_owners):
            return shown
        if not reported:
            self._take(_OWNERS, shown.name)
        not_known = tuple(part for part in shown.not_known if part != "possible_owners")
        resource = replace(shown, possible_owners=owners, not_known=not_known)
        # A list that lacks the node on which the resource is online is not that of the cluster.
        return with_open_owners(resource) if is_open or owners != listed else resource

    def _with_views(self, shown: Resource, merged: Resource, known: PartialResource) -> Resource:
        seen = known.unseen - self._merger.resources.get(fold(shown.name), known).unseen
        views = {fold(e.key): e.view for e in merged.registry_checkpoints if fold(e.key) in seen}
        if not views:
            return shown
        self._take("registry view", shown.name)
        if set(views.values()) == {"native"}:
            # That is only the default of a design, so the script still looks for a 32-bit key.
            return shown
        keys = (replace(e, view=views.get(fold(e.key), e.view)) for e in shown.registry_checkpoints)
        not_known = (part for part in shown.not_known if part != "view" or seen != known.unseen)
        return replace(shown, registry_checkpoints=tuple(keys), not_known=tuple(not_known))

    def _groups(
        self, shown: Cluster, merged: Cluster, resources: Iterable[Resource]
    ) -> Iterator[Group]:
        groups = {fold(g.name): g for g in shown.groups if fold(g.name) in self._output.groups}
        owners = {fold(group.name): fold(group.owner or "") for group in merged.groups}
        for resource in resources:
            name = fold(resource.group)
            groups.setdefault(name, Group(resource.group))
            known = self._output.resources.get(fold(resource.name))
            allowed = known.reported(_OWNERS) if known else ()
            if allowed and owners.get(name) not in {*map(fold, allowed)}:
                owners.pop(name, None)  # The group has moved since the design was written.
        for name, group in groups.items():
            if group.owner is None and owners.get(name) in self._node_names:
                self._take("owner", group.name)
                yield replace(group, owner=self._node_names[owners[name]])
            else:
                yield group

    def _with_open_owners(self, cluster: Cluster) -> Cluster:
        """Mark the design's owner lists as incomplete, because they say nothing of a new node.

        An incomplete list may have any node. So those stay complete that keep their group apart
        from others even with every new node.
        """
        names = {fact.subject for fact in self.from_design if fact.kind == _OWNERS}
        widest = tuple(
            replace(r, possible_owners=_united(r.possible_owners or (), self.new_nodes))
            if r.name in names
            else r
            for r in cluster.resources
        )
        apart = _groups_kept_apart(replace(cluster, resources=widest)) if names else set()
        resources = (
            with_open_owners(r) if r.name in names and fold(r.group) not in apart else r
            for r in cluster.resources
        )
        return replace(cluster, resources=tuple(resources))


def _with_checkpoints(shown: Resource, merged: Resource) -> Resource:
    listed = set(map(_identity, entries_of(shown)))
    keys = (entry for entry in merged.registry_checkpoints if _identity(entry) not in listed)
    containers = (name for name in merged.crypto_checkpoints if _identity(name) not in listed)
    return replace(
        shown,
        registry_checkpoints=(*shown.registry_checkpoints, *keys),
        crypto_checkpoints=(*shown.crypto_checkpoints, *containers),
    )


def _groups_kept_apart(cluster: Cluster) -> set[Folded]:
    """Return the groups that share a key, and certainly have no collision under any reading."""
    with suppress(TooManyOverlaps):
        analysis = find_conflicts(with_links_resolved(cluster), replicates=True)
        apart = _groups_of(pair for cause in analysis.latent for pair in cause.apart)
        free = set(analysis.free)
        return apart - {fold(r.group) for r in cluster.resources if r.name not in free}
    return set()


def _groups_of(pairs: Iterable[Pair]) -> set[Folded]:
    return {fold(entry.group) for pair in pairs for entry in (pair.first, pair.second)}


def with_valid_dependencies(resources: Sequence[Resource]) -> tuple[Resource, ...]:
    """Drop each dependency on a resource that is absent, or in another group."""
    groups = {fold(resource.name): fold(resource.group) for resource in resources}

    def valid(resource: Resource) -> Resource:
        own = fold(resource.group)
        names = tuple(name for name in resource.dependencies if groups.get(fold(name)) == own)
        sets = restricted_to(resource.dependency_sets, names)
        return replace(resource, dependencies=names, dependency_sets=sets)

    return tuple(valid(r) if r.dependencies else r for r in resources)


def _united(nodes: Sequence[str], others: Iterable[str]) -> tuple[str, ...]:
    known = set(map(fold, nodes))
    return *nodes, *(node for node in others if fold(node) not in known)


def _identity(entry: Entry) -> object:
    return fold(entry) if isinstance(entry, str) else (fold(entry.key), entry.view == "32")
