"""The clusters that a design and the cluster's own output describe together.

- The *real* cluster is the output. The design fills in only what that does not show.
- The *designed* cluster is the real one with each resource of the design added or replaced, after
  the installation scripts have run.
- Their *union* has every collision of both, and those of a design that is only partly applied.

`attribution` decides which of them each result is about.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from dataclasses import replace as with_fields
from typing import NamedTuple

from msgspec.structs import replace

from clusckpt.design.collisions import TooManyOverlaps, find_conflicts
from clusckpt.design.collisions.hosts import stranded_resources
from clusckpt.design.review.drift.differences import (
    by_subject,
    find_differences,
    find_disagreements,
    script_differences,
    without_checkpoints,
)
from clusckpt.design.review.drift.real_cluster import (
    DesignFact,
    RealCluster,
    with_valid_dependencies,
)
from clusckpt.design.review.inputs.dependency_edits import with_open_owners
from clusckpt.design.review.inputs.merging import DesignMerger
from clusckpt.design.review.inputs.partial_objects import PartialResource
from clusckpt.design.review.inputs.sources import is_listing, is_output
from clusckpt.importers.facts import Facts
from clusckpt.importers.native_formats import facts_of_cluster
from clusckpt_model.hosts import Hosts, all_hosts, possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups, reachable
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.review import Difference


@dataclass(frozen=True, slots=True)
class Versions:
    """The real and the designed cluster.

    `design_alone` is the designed one without the resources that the design omits. `from_design`
    names what the real one took from the design, and `has_new_nodes` is true if it has a node that
    the design lacks. If complete listings of the cluster have `disagreements`, `listings` has the
    real cluster according to each. `shown` is the output without any fact from the design.
    """

    real: Cluster
    designed: Cluster
    design_alone: Cluster
    shown: Cluster
    from_design: tuple[DesignFact, ...] = ()
    has_new_nodes: bool = False
    listings: tuple[Cluster, ...] = ()
    disagreements: tuple[Difference, ...] = ()

    def converted(self, convert: Callable[[Cluster], Cluster]) -> Versions:
        """Return the versions with a function applied to each cluster."""
        return with_fields(
            self,
            real=convert(self.real),
            designed=convert(self.designed),
            design_alone=convert(self.design_alone),
            listings=tuple(map(convert, self.listings)),
            shown=convert(self.shown),
        )


def split_versions(
    files: Mapping[str, Facts], merger: DesignMerger
) -> tuple[Cluster, tuple[Difference, ...], Versions | None]:
    """Return the union, the differences and the versions. One source has no versions."""
    merged = merger.design()
    scripts = {path: facts for path, facts in files.items() if facts.changes}
    stated = {path: facts for path, facts in files.items() if path not in scripts}
    designs = [facts for facts in stated.values() if facts.is_design]
    disagreements = tuple(find_disagreements(stated, merger))
    if not any(map(is_output, files.values())) or not (designs or scripts or disagreements):
        return merged, (), None
    stated_merger = DesignMerger(stated) if scripts else merger
    differences = tuple(find_differences(stated, stated_merger))
    real = RealCluster(stated, stated_merger, differences)
    if designs:
        before_scripts = _designed(real.cluster, stated_merger, designs, differences)
        proposal = _proposal(real.cluster, before_scripts, scripts, merged, differences)
    else:
        # Only scripts propose anything, and the merged files already have their changes.
        before_scripts = real.cluster
        proposal = _Proposal(designed=merged, design_alone=merged, union=merged)
    if scripts:
        added = script_differences(files, real.cluster, before_scripts, proposal.designed)
        differences += tuple(_with_source(difference, real, stated) for difference in added)
    versions = Versions(
        real.cluster,
        proposal.designed,
        proposal.design_alone,
        real.shown,
        from_design=tuple(real.from_design),
        has_new_nodes=bool(real.new_nodes),
        listings=tuple(_listings(stated)) if disagreements else (),
        disagreements=disagreements,
    )
    return _with_listings(proposal.union, versions, scripts, merged), differences, versions


class _Proposal(NamedTuple):
    """The clusters that have what a design or a script proposes. `Versions` defines two of them."""

    designed: Cluster
    design_alone: Cluster
    union: Cluster


def _proposal(
    real: Cluster,
    before_scripts: Cluster,
    scripts: Mapping[str, Facts],
    merged: Cluster,
    differences: Iterable[Difference],
) -> _Proposal:
    """Run the scripts on the designed cluster, and unite the result with the real one."""
    designed = _after_scripts(before_scripts, scripts, merged)
    design_alone = _without_omitted(designed, differences)
    scripts_alone = _after_scripts(real, scripts, merged)
    union = _with_hosts_of(merged, [scripts_alone, designed, design_alone])
    return _Proposal(designed, design_alone, union)


def _with_listings(
    union: Cluster, versions: Versions, scripts: Mapping[str, Facts], merged: Cluster
) -> Cluster:
    """Widen the union, so that a disk that only one listing has hides no collision of another."""
    if not any(difference.kind == "resource" for difference in versions.disagreements):
        return union
    colliding = filter(has_conflict, versions.listings)
    return _with_hosts_of(union, [_after_scripts(each, scripts, merged) for each in colliding])


def has_conflict(cluster: Cluster) -> bool:
    """Return whether a cluster is known to have a collision."""
    with suppress(TooManyOverlaps):
        return bool(find_conflicts(cluster).causes)
    return False


def _listings(files: Mapping[str, Facts]) -> Iterator[Cluster]:
    """Yield the real cluster once for each complete listing, without the other listings."""
    others = {path: facts for path, facts in files.items() if not is_listing(facts)}
    for path, facts in files.items():
        if path not in others:
            own = {path: facts, **others}
            merger = DesignMerger(own)
            yield RealCluster(own, merger, [*find_differences(own, merger)]).cluster


def _designed(
    real: Cluster, merger: DesignMerger, designs: Sequence[Facts], differences: Sequence[Difference]
) -> Cluster:
    merged = merger.design()
    names = {fold(merger.name_of(entry)) for facts in designs for entry in facts.resources}
    of_resource = by_subject(differences)
    resources = {fold(resource.name): resource for resource in real.resources}
    for resource in merged.resources:
        if (name := fold(resource.name)) in names:
            resources[name] = _as_designed(resource, merger.resources[name], of_resource[name])
    groups = {fold(group.name): group for group in merged.groups}
    for resource in resources.values():
        groups.setdefault(fold(resource.group), Group(resource.group))
    members = with_valid_dependencies([*resources.values()])
    cluster = replace(merged, resources=members, groups=tuple(groups.values()))
    # A group stays where it is, unless the design does not allow it there.
    must_move = {fold(resource.group) for resource, _ in stranded_resources(cluster)}
    for group in (*facts.groups for facts in designs):
        name = fold(group.name)
        if group.preferred_owners:
            groups[name] = replace(groups[name], preferred_owners=group.preferred_owners)
        if group.owner and name in must_move:
            groups[name] = replace(groups[name], owner=group.owner)
    return replace(cluster, groups=tuple(groups.values()))


def _as_designed(
    resource: Resource, known: PartialResource, differences: Sequence[Difference]
) -> Resource:
    """Return a merged resource with the design's side of its differences."""
    for difference in differences:
        values = difference.in_design
        match difference.kind:
            case "possible owners":
                resource = replace(resource, possible_owners=values)
            case "group":
                resource = replace(resource, group=values[0])
            case "type":
                resource = replace(resource, type=values[0])
            case "dependencies":
                names = known.designed("dependencies")
                sets = known.dependency_sets(names, of_design=True)
                resource = replace(resource, dependencies=names, dependency_sets=sets)
    return without_checkpoints(resource, [d for d in differences if d.in_output])


def _after_scripts(cluster: Cluster, scripts: Mapping[str, Facts], merged: Cluster) -> Cluster:
    """Return a version of the cluster after the scripts have run.

    The `merged` files say how much is known of a resource that a script creates. Its checkpoints
    are known there even if those of another resource are not. Otherwise it would hide a checkpoint
    that is missing in its group.
    """
    if not scripts:
        return cluster
    after = DesignMerger({"": facts_of_cluster(cluster), **scripts}).design()
    existing = {fold(resource.name) for resource in cluster.resources}
    created = {r.name: r for r in merged.resources if fold(r.name) not in existing}
    resources = (
        replace(r, not_known=created[r.name].not_known) if r.name in created else r
        for r in after.resources
    )
    return replace(after, resources=tuple(resources))


def _with_source(change: Difference, real: RealCluster, files: Mapping[str, Facts]) -> Difference:
    """Name the design in place of the output, if only it says that the cluster lacks a change."""
    name = fold(change.subject)
    taken = {fact.kind for fact in real.from_design if fold(fact.subject) == name}
    if change.kind == "possible owners":
        is_assumed = "possible owners" in taken
    elif any(fold(resource.name) == name for resource in real.cluster.resources):
        is_assumed = "checkpoints" in taken
    else:
        is_assumed = change.kind != "resource" and "resources" in real.shown.not_known
    designs = [path for path, facts in files.items() if facts.is_design]
    if not (is_assumed and designs):
        return change
    naming = (path for path in designs if any(fold(r.name) == name for r in files[path].resources))
    return replace(change, output_file=next(naming, designs[0]), rests_on_design=True)


def _without_omitted(designed: Cluster, differences: Iterable[Difference]) -> Cluster:
    omitted = {fold(d.subject) for d in differences if d.kind == "resource" and d.in_output}
    resources = [resource for resource in designed.resources if fold(resource.name) not in omitted]
    return replace(designed, resources=with_valid_dependencies(resources))


def _with_hosts_of(merged: Cluster, versions: Iterable[Cluster]) -> Cluster:
    """Let each group run wherever one of its members can in any version.

    A group runs only where all its members can. So a disk that only the design has, with two
    possible owners, would otherwise hide a collision that the cluster has on a third node.
    """
    group_of = {fold(resource.name): fold(resource.group) for resource in merged.resources}
    of_group: dict[Folded, set[Hosts]] = defaultdict(set)
    of_resource: dict[Folded, set[Hosts]] = defaultdict(set)
    unclear: set[Folded] = set()
    groups = place_groups(merged)
    for version in dict.fromkeys(versions):
        for group_name, group in place_groups(version).items():
            for name, hosts in _excused_on_owner(group, groups.get(group_name, group)):
                of_resource[name].add(hosts)
            for name in group.members.keys() & group_of.keys():
                of_group[group_of[name]].add(group.targets)
                of_resource[name].add(possible_owners(group.members[name]))
                if group.has_unclear_alternatives:
                    unclear.add(group_of[name])
                if group_of[name] != group_name:
                    # Such a resource can also run where its other group is now.
                    of_group[group_of[name]].add(group.hosts(name))
    resources = []
    for resource in merged.resources:
        group_name = fold(resource.group)
        wanted = _nodes_to_allow(
            resource,
            groups[group_name],
            all_hosts(of_group[group_name]),
            has_unclear_alternatives=group_name in unclear,
        )
        hosts = all_hosts((wanted, *of_resource[fold(resource.name)]))
        resources.append(_widened(resource, hosts, merged.nodes))
    return replace(merged, resources=tuple(resources))


def _excused_on_owner(
    version: GroupPlacement, merged: GroupPlacement
) -> Iterator[tuple[Folded, Hosts]]:
    """Yield the owner for each alternative that blocks a start there only in the merged group."""
    if version.owner is None or not version.optional:
        return
    here = frozenset({version.owner})
    blocked = version.able_to_run_now - merged.able_to_run_now
    for name in version.optional & reachable(blocked, version.providers):
        yield name, Hosts(here, here)


def _nodes_to_allow(
    member: Resource, group: GroupPlacement, targets: Hosts, *, has_unclear_alternatives: bool
) -> Hosts:
    """Return the nodes that a member's own list needs, for its group to reach `targets`."""
    limit = group.limit(fold(member.name))
    is_wide_enough = all_hosts((limit, targets)).at_most == limit.at_most
    # An alternative needs no node that its group reaches without it.
    certain = targets.at_least - limit.at_least
    if is_wide_enough:
        return Hosts(certain, certain)
    if has_unclear_alternatives and fold(member.name) in (*group.addresses, *group.unclear_members):
        # With a longer list, a node that depends on "and" or "or" would become certain.
        return Hosts(certain, None)
    return targets


def _widened(resource: Resource, hosts: Hosts, nodes: Sequence[str]) -> Resource:
    """Return a resource whose possible owners do not keep its group from any of `hosts`."""
    own = possible_owners(resource)
    # An incomplete list gets only the nodes that are certain, so it shows no new collision.
    upper_bound = None if own.at_most is None else hosts.at_most
    lacking = (hosts.at_least if upper_bound is None else upper_bound) - own.at_least
    owners = (*(resource.possible_owners or ()), *(n for n in nodes if fold(n) in lacking))
    if not owners:
        return resource
    resource = replace(resource, possible_owners=owners)
    return with_open_owners(resource) if upper_bound is None else resource
