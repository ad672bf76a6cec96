"""Repair the collisions that are only proposed, by changing only what the design proposes.

Only a checkpoint that the cluster lacks gets a new name, and a group loses only nodes that it
cannot use today. Such a repair has no plan, because nothing that runs is changed.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from msgspec import structs

from clusckpt.design.collisions import Cause, CheckpointedRoot, Conflict, find_conflicts
from clusckpt.design.collisions.hosts import hosts_of_groups, owners_of_groups
from clusckpt.design.collisions.roots import roots_of
from clusckpt.design.repairs import NarrowedOwners, Repair, RepairStrategy, repaired_cluster
from clusckpt.design.repairs.alternatives import ACCEPTANCE, one_checkpoint
from clusckpt.design.repairs.changes import MIN_NODES, nodes_to_separate, why_owners_are_fixed
from clusckpt.design.repairs.new_names import CannotRename, NameAllocator, renames
from clusckpt.design.review.drift.version_collisions import checkpoint_id, checkpoints_of, pair_id
from clusckpt.design.review.drift.versions import Versions
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.options import ReviewOptions
from clusckpt_model.hosts import possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups
from clusckpt_spec.formats.cluster import Cluster, Resource

NO_OWNERS: Final = "no change to the proposed possible owners alone keeps the resources apart"
IN_ORDER: Final = (
    "Order: if the design replaces checkpoints, resources or possible owners, remove the old ones "
    "before you add the new ones."
)


class DesignRepairs:
    """Finds the changes to a design that are still needed once the real cluster is repaired."""

    def __init__(
        self,
        union: Cluster,
        versions: Versions,
        findings: Sequence[Finding],
        options: ReviewOptions,
    ) -> None:
        """Apply the repairs of the real cluster to the union."""
        self._findings = findings
        self._options = options
        self._cluster = _repaired(union, [finding.repair for finding in findings if finding.repair])
        self._names = NameAllocator(self._cluster)
        self._resources = _by_name(self._cluster)
        self._real = _by_name(versions.real)
        self._real_hosts = hosts_of_groups(versions.real)
        self._groups = place_groups(self._cluster)
        self._designed = _by_name(versions.designed)
        self._owners = owners_of_groups(versions.designed)
        self._members: dict[Folded, list[Folded]] = defaultdict(list)
        self._regrouped: set[Folded] = set()
        for name, resource in self._designed.items():
            self._members[fold(resource.group)].append(name)
            groups = {fold(resource.group), fold(self._real.get(name, resource).group)}
            if len(groups) > 1:
                self._regrouped |= groups

    def repairs(self) -> dict[str, Repair]:
        """Return a repair by fingerprint, checked by an analysis of the changed union."""
        remaining = self._proposed_conflicts(self._cluster)
        repairs = {name: self._repair(conflicts) for name, conflicts in remaining.items()}
        unrepaired = self._proposed_conflicts(_repaired(self._cluster, repairs.values()))
        for finding in self._findings:
            name = finding.fingerprint
            if name in repairs:
                repair = repairs[name]
                if name in unrepaired and not repair.refusal:
                    repair = Repair(refusal=NO_OWNERS)
                choices = (*repair.choices, *_choices(finding, repair))
                repairs[name] = replace(repair, choices=choices)
            elif finding.proposed and finding.repair is None:
                repairs[name] = Repair(refusal="the repair of another finding also prevents it")
        return repairs

    def _proposed_conflicts(self, cluster: Cluster) -> dict[str, list[Conflict]]:
        """Return the conflicts by finding, except for real ones that have no repair."""
        fingerprints = {
            checkpoint: finding.fingerprint
            for finding in self._findings
            if finding.proposed
            for checkpoint in checkpoints_of(finding.cause.conflicts)
        }
        unrepaired = {
            pair_id(conflict)
            for finding in self._findings
            for part in finding.real_parts
            if part.repair and part.repair.refusal
            for conflict in part.cause.conflicts
        }
        found: dict[str, list[Conflict]] = defaultdict(list)
        analysis = find_conflicts(cluster, replicates=self._options.rules.spreads_copies)
        for conflict in analysis.conflicts:
            first, second = pair = pair_id(conflict)
            fingerprint = fingerprints.get(first) or fingerprints.get(second)
            if fingerprint and pair not in unrepaired:
                found[fingerprint].append(conflict)
        return found

    def _repair(self, conflicts: Sequence[Conflict]) -> Repair:
        if self._options.strategy is RepairStrategy.OWNERS:
            repair = self._by_owners(conflicts)
            if not repair.refusal:
                return repair
        entries = {entry for pair in conflicts for entry in (pair.first, pair.second)}
        existing = set(filter(self._exists, entries))
        by_names = [pair for pair in conflicts if not existing >= {pair.first, pair.second}]
        if not by_names:
            return self._by_owners(conflicts)
        resources = sorted({*pair.resources for pair in by_names}, key=fold)
        cause = Cause(tuple(resources), tuple(by_names))
        kept = {(fold(entry.resource), entry.root) for entry in existing}
        platform = self._cluster.platform
        try:
            renamed, fewest = renames(cause, self._resources, self._names, platform, kept)
        except CannotRename as refusal:
            repair = self._by_owners(conflicts)
            return Repair(refusal=f"{refusal}; {repair.refusal}") if repair.refusal else repair
        repair = self._by_owners([p for p in conflicts if existing >= {p.first, p.second}])
        if repair.refusal:
            return repair
        return replace(repair, renamed=renamed, fewest=fewest and not repair.narrowed)

    def _exists(self, entry: CheckpointedRoot) -> bool:
        """Return whether the cluster has a checkpoint, or gets it from its own repair."""
        name = fold(entry.resource)
        return self._has(self._real.get(name), entry) or not self._has(
            self._designed.get(name), entry
        )

    def _has(self, resource: Resource | None, entry: CheckpointedRoot) -> bool:
        roots = roots_of(resource, self._cluster.platform) if resource else ()
        return checkpoint_id(entry) in map(checkpoint_id, roots)

    def _by_owners(self, conflicts: Iterable[Conflict]) -> Repair:
        """Take each common node from a group that cannot run there today."""
        removed: dict[Folded, dict[Folded, Folded]] = defaultdict(dict)
        for conflict in conflicts:
            for node in nodes_to_separate(self._groups, conflict):
                entries = [e for e in (conflict.second, conflict.first) if self._may_lose(e, node)]
                if not (entries and conflict.cross_node):
                    return Repair(refusal=NO_OWNERS)
                if not any(node in removed.get(fold(entry.group), ()) for entry in entries):
                    entry = min(entries, key=lambda e: len(removed.get(fold(e.group), ())))
                    removed[fold(entry.group)][node] = fold(entry.resource)
        narrowed = []
        for group, nodes in removed.items():
            if (changes := self._narrowed(group, nodes)) is None:
                return Repair(refusal=NO_OWNERS)
            narrowed += changes
        # A later finding may narrow the same list further.
        for change in narrowed:
            name = fold(change.resource)
            self._designed[name] = structs.replace(
                self._designed[name], possible_owners=change.after
            )
        return Repair(narrowed=tuple(narrowed), fewest=False)

    def _may_lose(self, entry: CheckpointedRoot, node: Folded) -> bool:
        group = fold(entry.group)
        if group in self._regrouped or why_owners_are_fixed(self._groups[group], entry):
            return False
        if group in self._real_hosts:
            return not self._real_hosts[group].may_include(node)
        return self._owners.get(group) != node

    def _narrowed(
        self, group: Folded, removed: dict[Folded, Folded]
    ) -> list[NarrowedOwners] | None:
        """Return the lists that keep a group off some nodes, or None if too few nodes remain.

        `removed` maps each node to a member that collides there.

        Suppose that App collides on N3, and the design allows App and Disk on N1, N2 and N3. If
        only Disk lacks N3 today, Disk loses it: that undoes the proposal, and one member keeps the
        whole group away. If both are new, App loses it.
        """
        members = {name: self._designed[name] for name in self._members[group]}
        lists = {name: r.possible_owners for name, r in members.items() if r.possible_owners}
        today = {name: self._real[name] for name in lists if name in self._real}
        for node, colliding in removed.items():
            allowing = {name for name, nodes in lists.items() if node in map(fold, nodes)}
            lacking = {n for n, r in today.items() if not possible_owners(r).may_include(node)}
            widened = allowing & lacking
            for name in widened or allowing & {colliding}:
                lists[name] = tuple(other for other in lists[name] if fold(other) != node)
        needed = MIN_NODES
        if today and self._count_targets(members, lists) < needed:
            # The group could not fail over. Today's lists are no worse, even with a single node.
            lists |= {name: r.possible_owners for name, r in today.items() if r.possible_owners}
            needed = 1
        if self._count_targets(members, lists) < needed:
            return None
        return [
            NarrowedOwners(member.name, member.group, member.possible_owners, lists[name])
            for name, member in members.items()
            if member.possible_owners and {*member.possible_owners} != {*lists[name]}
        ]

    def _count_targets(
        self, members: Mapping[Folded, Resource], lists: Mapping[Folded, tuple[str, ...]]
    ) -> int:
        """Count the nodes that some lists leave a group. Its other members restrict nothing."""
        if not lists:
            return 0
        changed = (
            structs.replace(member, possible_owners=lists.get(name, self._cluster.nodes))
            for name, member in members.items()
        )
        return len(GroupPlacement(changed, None, None).targets.at_least)


def _choices(finding: Finding, repair: Repair) -> Iterator[str]:
    for difference in finding.differences:
        name = difference.subject
        if difference.kind == "group":
            yield f"Group: in the design, leave {name} in {difference.in_output[0]}."
        elif repair.refusal and difference.kind == "possible owners":
            nodes = ", ".join(difference.in_output)
            yield f"Possible owners: in the design, leave those of {name} at {nodes}."
        elif repair.refusal and difference.kind.endswith("checkpoint") and difference.in_design:
            yield f"Checkpoint: in the design, do not add {difference.in_design[0]} to {name}."
    if finding.needs_both:
        yield IN_ORDER
    yield from one_checkpoint(finding.cause)
    if repair.refusal:
        yield ACCEPTANCE


def _by_name(cluster: Cluster) -> dict[Folded, Resource]:
    return {fold(resource.name): resource for resource in cluster.resources}


def _repaired(union: Cluster, repairs: Iterable[Repair]) -> Cluster:
    """Apply repairs of one version to the union, which has other spellings and more owners.

    A repair that narrows N1, N2, N3 to N1, N2 only removes N3. So if the union also has N4, the
    result is N1, N2, N4. A second repair of that resource removes its nodes from this list.
    """
    resources = _by_name(union)
    renamed = []
    narrowed: dict[Folded, NarrowedOwners] = {}
    for repair in repairs:
        for change in repair.renamed:
            if resource := resources.get(fold(change.resource)):
                names = (root.given for root in roots_of(resource, union.platform))
                renamed += [
                    replace(change, before=n) for n in names if fold(n) == fold(change.before)
                ]
        for owners in repair.narrowed:
            if resource := resources.get(name := fold(owners.resource)):
                removed = {*map(fold, owners.before)} - {*map(fold, owners.after)}
                before = narrowed[name].after if name in narrowed else resource.possible_owners
                after = tuple(node for node in before or () if fold(node) not in removed)
                narrowed[name] = replace(owners, after=after)
    return repaired_cluster(union, [Repair(tuple(renamed), tuple(narrowed.values()))])
