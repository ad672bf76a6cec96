"""A cluster design as a query sees it: all nodes, the selected resources, and the others."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, lru_cache
from itertools import pairwise, starmap
from pathlib import Path
from typing import Final, NoReturn

from clusckpt.design.collisions.hosts import (
    Hosts,
    dependency_closures,
    hosts_of_groups,
    hosts_of_resources,
    possible_owners,
)
from clusckpt.design.collisions.links import follow_links, with_links_resolved
from clusckpt.design.review.descriptions import abbreviated_list
from clusckpt.files.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import did_you_mean, quoted
from clusckpt_model.initial import registry_checkpoint
from clusckpt_model.names import Folded, fold, fold_path, join_path, overlap, parse_path
from clusckpt_proofs.queries.bounded import MAX_SIZE
from clusckpt_proofs.queries.names import Name
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint, Resource

MAX_SELECTED: Final = 1000
"""Limit on the selected resources, and on their keys."""

MAX_KEYS: Final = MAX_SIZE + 2
"""Limit on the keys of a search, with those of resources that are not selected."""


@dataclass(frozen=True)
class Member:
    """A resource of the design. Its owner and roots are spelled as in `Design`."""

    name: str
    group: str
    owner: str | None
    owners: Hosts
    """Its own possible owners."""
    targets: Hosts
    """The nodes that its group can move to."""
    hosts: Hosts
    """The nodes where it can run: the targets, and perhaps its first owner."""
    needs: frozenset[Folded]
    """Its direct and indirect dependencies."""
    roots: tuple[str, ...]
    doubtful_roots: tuple[str, ...] = ()
    """If the view of its roots is unknown: every key that they can be."""
    has_unlisted_roots: bool = False

    @property
    def has_a_place(self) -> bool:
        """Whether it has an owner, or its group can have one."""
        return self.owner is not None or not self.targets.nowhere

    @property
    def is_exact(self) -> bool:
        """Whether a proof can name it: its roots are known, and it has a place."""
        return self.has_a_place and not (self.doubtful_roots or self.has_unlisted_roots)

    @property
    def has_nested_roots(self) -> bool:
        """Whether one of its roots is below another."""
        return any(starmap(overlap, pairwise(sorted(map(folded_path, self.roots)))))

    def may_overlap(self, roots: Iterable[str]) -> bool:
        """Return whether one of its roots can overlap one of these."""
        own = [*self.roots, *self.doubtful_roots]
        return any(self.has_unlisted_roots or overlapping(own, [root]) for root in roots)


@dataclass(frozen=True)
class Design:
    """A concrete cluster. The position of a node, member or root is its number.

    The `members` and their roots are named in formulas, and the parameters of a query range over
    the first `selected` of them. The `others` are only summarized, so there can be any number.
    """

    source: str
    nodes: tuple[str, ...]
    members: tuple[Member, ...]
    selected: int
    others: tuple[Member, ...]
    has_unlisted_resources: bool
    names_other_roots: bool = False
    """Whether a search needs the roots of the `others` as keys."""
    shows_others: bool = False
    """Whether a formula can read the `others`, so that a search must add them unchanged."""
    needs_all: bool = False
    """Whether a search must have all the `others`."""
    is_summary: bool = False
    """Whether the parameters of a query range over the `others` too."""
    has_no_collision: bool = False
    """Whether a summary may state that every resource is alone."""
    is_fixed: bool = False
    """Whether a search must use exactly these members and nodes."""
    cluster: Cluster | None = field(default=None, compare=False)

    @property
    def everyone(self) -> tuple[Member, ...]:
        """All resources of the file."""
        return *self.members, *self.others

    def hosts_of(self, member: Member) -> list[str]:
        """Return the nodes on which a resource may run."""
        return [node for node in self.nodes if member.hosts.may_include(fold(node))]

    def collisions(self, *, replicates: bool) -> Iterator[tuple[Member, Member]]:
        """Yield the edges of the collision graph: one resource may write where the other runs."""
        users = defaultdict(list)
        for member in self.everyone:
            for root in member.roots:
                users[folded_path(root)].append(member)
        for member in self.everyone:
            paths = (
                path[:end]
                for path in map(folded_path, member.roots)
                for end in range(len(path) + 1)
            )
            for other in dict.fromkeys(user for path in paths for user in users.get(path, ())):
                if other is not member and any(
                    (writer.owners if replicates else writer.hosts).may_include(fold(node))
                    for runner, writer in ((member, other), (other, member))
                    for node in self.hosts_of(runner)
                ):
                    yield (other, member) if other.name < member.name else (member, other)

    def spellings(self, sort: str) -> dict[Folded, str]:
        """Return the nodes, resources or keys that a query can name."""
        known = [member for member in self.everyone if member.is_exact]
        roots = (root for member in known for root in member.roots)
        names = {"node": self.nodes, "resource": (member.name for member in known), "key": roots}
        return {fold(name): name for name in names[sort]}

    def named(self, names: Iterable[Name]) -> list[Member]:
        """Return the named resources, and one for each named key."""
        found = (
            next(
                member
                for member in self.everyone
                if member.is_exact
                if fold(text) in map(fold, member.roots if sort == "key" else [member.name])
            )
            for sort, text in sorted(names)
            if sort != "node"
        )
        return [*dict.fromkeys(found)]

    def with_names(self, names: Iterable[Name]) -> "Design":
        """Make members of the resources that a query names, without selecting them."""
        members = tuple(dict.fromkeys((*self.members, *self.named(names))))
        return replace(
            self, members=members, others=tuple(o for o in self.others if o not in members)
        )

    def with_visible_others(self, *, needs_all: bool) -> "Design":
        """Return the design for a formula with an inner quantifier over resources.

        If the design is small, the others become members, so that a proof can use all their facts.
        """
        design = replace(self, shows_others=True, needs_all=needs_all)
        known = tuple(other for other in self.others if other.is_exact)
        rest = tuple(other for other in self.others if not other.is_exact)
        named = replace(design, members=(*self.members, *known), others=rest)
        return named if len(named.members) <= MAX_SIZE and len(named.keys) <= MAX_KEYS else design

    @cached_property
    def roots(self) -> tuple[str, ...]:
        """The roots of the members."""
        return tuple(dict.fromkeys(root for member in self.members for root in member.roots))

    @cached_property
    def keys(self) -> tuple[str, ...]:
        """The named keys: the roots, then the roots of others that a search needs."""
        if not self.names_other_roots:
            return self.roots
        rest = dict.fromkeys(root for other in self.others for root in other.roots)
        near = [root for root in rest if overlapping([root], self.roots)]
        # One key stands for all those that no member can touch.
        far = [root for root in rest if root not in near][:1]
        return tuple(dict.fromkeys((*self.roots, *near, *far)))

    @property
    def is_partial(self) -> bool:
        """Whether there are, or may be, resources besides the members."""
        return bool(self.others) or self.has_unlisted_resources

    @cached_property
    def parts(self) -> dict[int, "Design"]:
        """The parts in which runs are searched, by their number of members.

        A run of a part is a run of the design: the resources that it leaves out stay offline, or
        come online as dependencies without touching its roots.
        """
        parts, added = {}, [] if self.is_fixed else self._by_relevance()
        for count in range(len(added) + 1):
            names = {member.name for member in added[:count]}
            others = tuple(other for other in self.others if other.name not in names)
            part = replace(self, members=(*self.members, *added[:count]), others=others)
            needed = (other for other in others if fold(other.name) in part.needs)
            if (
                len(part.keys) <= MAX_KEYS
                and not (self.needs_all and others)
                and not any(overlapping(other.roots, part.roots) for other in needed)
            ):
                parts[len(part.members)] = part
        return parts

    @cached_property
    def needs(self) -> frozenset[Folded]:
        """The dependencies of the members."""
        return frozenset[Folded]().union(*(member.needs for member in self.members))

    def _by_relevance(self) -> list[Member]:
        """Return the others to add to a search, each with only the roots that matter."""
        near = [
            other if self.shows_others else replace(other, roots=roots)
            for other in self.others
            if (roots := tuple(root for root in other.roots if overlapping([root], self.roots)))
        ]
        nodes = {
            node
            for node in map(fold, self.nodes)
            for m in self.members
            if m.hosts.may_include(node)
        }
        near.sort(
            key=lambda other: (
                fold(other.name) not in self.needs,
                not any(map(other.hosts.may_include, nodes)),
                not any(map(other.owners.may_include, nodes)),
                len(other.needs),
            )
        )
        room = max(1, MAX_SIZE - len(self.members))
        if self.shows_others:
            return [*dict.fromkeys((*near, *self.others))][:room]
        # A query can also see a restore of a key that is unrelated to the selected roots.
        far = [replace(other, roots=other.roots[:1]) for other in self.others if other.roots]
        return (near or far[:1])[:room]

    @property
    def has_unselected(self) -> bool:
        """Whether the file has resources that are not selected."""
        return len(self.members) + len(self.others) > self.selected

    @property
    def assumptions(self) -> tuple[str, ...]:
        """The sentences that a verdict about this design repeats."""
        chosen = [member.name for member in self.members[: self.selected]]
        names = ", ".join(chosen) if len(chosen) <= MAX_SIZE else abbreviated_list(chosen)
        relevant = (*self.members, *(o for o in self.others if overlapping(o.roots, self.roots)))
        unknown = abbreviated_list([member.name for member in relevant if not member.hosts.known])
        sentences = [
            (
                f"This is about the design {self.source} only: nodes {', '.join(self.nodes)}; "
                f"resources {names}."
            ),
            (
                "Each checkpoint starts with a copy of its owner's tree. A resource runs only on "
                "nodes that can host its whole group, or on its first owner. Possible owners "
                "stay as in the file, even if a resource is deleted."
            ),
        ]
        if self.has_unselected:
            sentences.append(
                "Other resources are assumed to be as in the file: they can act, and inner "
                "quantifiers range over them, but the parameters of the query do not."
            )
        if self.has_unlisted_resources or any(other.has_unlisted_roots for other in self.others):
            sentences.append("The file may not list every checkpoint, so a proof allows any more.")
        if unknown:
            sentences.append(f"The possible owners of {unknown} are unknown, so any are allowed.")
        return tuple(sentences)


def overlapping(first: Iterable[str], second: Sequence[str]) -> bool:
    """Return whether a key of one list is at, above or below a key of the other."""
    return any(overlap(folded_path(one), folded_path(other)) for one in first for other in second)


@lru_cache(maxsize=4096)
def folded_path(key: str) -> tuple[Folded, ...]:
    """Return the path by which a key is compared."""
    return fold_path(parse_path(key))


def load_design(path: str | Path, resources: str | Iterable[str] = ()) -> Design:
    """Read a `clusckpt-cluster/1` file and select some resources (default: all).

    Raises:
        UnusableInput: if the file is invalid, a name is unknown, the nodes or the selected
            checkpoints are not known, or the selection is too large.
    """
    cluster, source = with_links_resolved(load_cluster(path)), str(path)
    selected = _select(source, cluster, [resources] if isinstance(resources, str) else resources)
    _require_size(source, "resources", len(selected), "select some with --resource NAME")
    _require_known(source, cluster, selected)
    rest = (resource for resource in cluster.resources if resource not in selected)
    everyone, count = tuple(_members(cluster, [*selected, *rest])), len(selected)
    unlisted = "resources" in cluster.not_known
    design = Design(
        source, cluster.nodes, everyone[:count], count, everyone[count:], unlisted, cluster=cluster
    )
    for member in design.members:
        if not member.has_a_place:
            problem = f"no node can host the whole group {quoted(member.group)}"
            _refuse(source, problem, "correct its possible owners, or give it an owner")
    if design.roots:
        advice = "with --resource NAME, select resources that have fewer checkpoints"
        _require_size(source, "checkpointed keys", len(design.roots), advice)
    return design


def _select(source: str, cluster: Cluster, names: Iterable[str]) -> Sequence[Resource]:
    by_name = {fold(resource.name): resource for resource in cluster.resources}
    selected = {}
    for name in names:
        if fold(name) not in by_name:
            known = [resource.name for resource in cluster.resources]
            advice = did_you_mean(name, known, "check --resource")
            _refuse(source, f"no resource is named {quoted(name)}", advice)
        selected[fold(name)] = by_name[fold(name)]
    return [*selected.values()] or cluster.resources


def _members(cluster: Cluster, resources: Iterable[Resource]) -> Iterator[Member]:
    """Describe resources, with the first spelling of each key on the path of a root."""
    nodes = {fold(node): node for node in cluster.nodes}
    groups = {fold(group.name): group for group in cluster.groups}
    targets, hosts = hosts_of_groups(cluster), hosts_of_resources(cluster)
    needs, spellings = dependency_closures(cluster), dict[tuple[Folded, ...], str]()

    def spelled(entry: RegistryCheckpoint) -> str:
        root = registry_checkpoint(entry, cluster.platform).root
        return join_path(
            tuple(
                spellings.setdefault(fold_path(root[:end]), name)
                for end, name in enumerate(root, 1)
            )
        )

    def in_any_view(entry: RegistryCheckpoint) -> Iterator[str]:
        for written in (entry, RegistryCheckpoint(entry.key, "32")):
            root = registry_checkpoint(written, cluster.platform).root
            yield from map(join_path, (root, follow_links(root)))

    for resource in resources:
        name, group = fold(resource.name), groups[fold(resource.group)]
        doubtful = resource.registry_checkpoints if "view" in resource.not_known else ()
        yield Member(
            resource.name,
            group.name,
            nodes.get(fold(group.owner or "")),
            possible_owners(resource),
            targets[fold(group.name)],
            hosts[name],
            needs[name] - {name},
            tuple(dict.fromkeys(map(spelled, resource.registry_checkpoints))),
            tuple(root for entry in doubtful for root in in_any_view(entry)),
            "registry_checkpoints" in resource.not_known,
        )


def _require_known(source: str, cluster: Cluster, selected: Iterable[Resource]) -> None:
    advice = "complete the design and remove the entry from not_known"
    if "nodes" in cluster.not_known:
        _refuse(source, "the list of nodes is not known", advice)
    for resource in selected:
        if {"registry_checkpoints", "view"} & {*resource.not_known}:
            _refuse(source, f"the checkpoints of {quoted(resource.name)} are not known", advice)


def _require_size(source: str, what: str, size: int, advice: str) -> None:
    if not size:
        _refuse(source, f"the design has no {what}", "add one")
    if size > MAX_SELECTED:
        _refuse(source, f"{size} {what}, but a query can have at most {MAX_SELECTED}", advice)


def _refuse(source: str, problem: str, advice: str) -> NoReturn:
    raise UnusableInput(
        source, None, problem, "a searchable design", advice, f"{problem}; {advice}"
    )
