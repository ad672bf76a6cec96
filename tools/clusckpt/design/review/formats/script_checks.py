"""The data from which `templates/check.ps1` checks that the collisions of a repair exist."""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Mapping

from clusckpt.design.plans import physical_key
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.formats.script_plans import (
    Data,
    NodeNames,
    as_on_cluster,
    listed_checkpoints,
)
from clusckpt_model.hosts import possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster, Resource


class ScriptChecks:
    """Describes colliding resources as they were reviewed, whichever file gave each fact."""

    def __init__(self, cluster: Cluster, node_names: NodeNames) -> None:
        """Index the cluster."""
        self._node_names = node_names
        self._platform = cluster.platform
        self._resources = {fold(resource.name): resource for resource in cluster.resources}
        self._owners = {fold(group.name): group.owner or "" for group in cluster.groups}

    def colliding(self, findings: Iterable[Finding]) -> Iterator[Mapping[str, Data]]:
        """Yield the entry of `$Colliding` for each resource in a collision."""
        shared: dict[Folded, set[Folded]] = defaultdict(set)
        for finding in findings:
            for pair in finding.cause.conflicts:
                for entry in pair.first, pair.second:
                    shared[fold(entry.resource)].add(fold(entry.given))
        for name, roots in shared.items():
            yield self._resource(self._resources[name], roots)

    def _resource(self, resource: Resource, shared: Container[Folded]) -> Mapping[str, Data]:
        """Describe one resource. What the review does not know is empty, and is not compared."""
        group = "" if resource.group.startswith(UNKNOWN_GROUP) else resource.group
        node = self._owners.get(fold(group), "")
        keys = [entry.key for entry in resource.registry_checkpoints]
        listed = listed_checkpoints(resource)
        spellings = zip([*keys, *resource.crypto_checkpoints], listed, strict=True)
        return {
            "Name": resource.name,
            "Group": group,
            "Node": self._node_names.get(fold(node), node),
            "Owners": as_on_cluster(resource.possible_owners or (), self._node_names),
            "OwnerList": "complete" if possible_owners(resource).known else "partial",
            "Checkpoints": listed,
            "Shared": [name for written, name in spellings if fold(written) in shared],
            "Views": [*self._views(resource, shared)],
        }

    def _views(self, resource: Resource, shared: Container[Folded]) -> Iterator[Data]:
        """Yield each key with the path that it would have in the other registry view."""
        for entry in resource.registry_checkpoints:
            # A view that the review only assumed (A12) matters only for a colliding key.
            if "view" in resource.not_known and fold(entry.key) not in shared:
                continue
            key = physical_key(entry.key, entry.view, self._platform)
            other = physical_key(
                entry.key, "native" if entry.view == "32" else "32", self._platform
            )
            if key != other:
                yield {"Key": key, "Other": other}


def collisions(findings: Iterable[Finding]) -> Iterator[Mapping[str, Data]]:
    """Yield the entry of `$Collisions` for each two resources that collide."""
    for finding in findings:
        repair = "names" if finding.repair and finding.repair.renamed else "owners"
        pairs = {pair.resources: pair for pair in finding.cause.conflicts}
        for names, pair in pairs.items():
            # A replicated copy also reaches the nodes that its group cannot move to.
            needs = "replication" if pair.replicated else "a common node"
            yield {"Resources": names, "Needs": needs, "Repair": repair}
