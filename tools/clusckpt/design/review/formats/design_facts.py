"""The facts that a repair script takes from a design: their descriptions, and their checks."""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence

from clusckpt.design.plans import physical_key
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.formats.script_plans import (
    Data,
    NodeNames,
    as_on_cluster,
    listed_checkpoints,
)
from clusckpt.design.review.real_cluster import DesignFact
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Resource


class DesignFacts:
    """The values of the facts that the real cluster has from a design."""

    def __init__(
        self, facts: Iterable[DesignFact], cluster: Cluster, node_names: NodeNames
    ) -> None:
        """Look up each fact in the real cluster."""
        self._node_names = node_names
        self._cluster = cluster
        self._resources = {fold(resource.name): resource for resource in cluster.resources}
        self._owners = {fold(group.name): group.owner or "" for group in cluster.groups}
        self._facts = {fact: self._values(fact) for fact in facts}

    def _values(self, fact: DesignFact) -> Sequence[str]:
        if fact.kind == "resources":
            return ["the design lists every resource of its groups"]
        if fact.kind == "nodes":
            return self._cluster.nodes
        if fact.kind == "owner":
            return as_on_cluster([self._owners[fold(fact.subject)]], self._node_names)
        resource = self._resources[fold(fact.subject)]
        values: dict[str, Sequence[str]] = {
            "group": [resource.group],
            "possible owners": as_on_cluster(resource.possible_owners or (), self._node_names),
            "dependencies": resource.dependencies,
            "checkpoints": listed_checkpoints(resource),
            "registry view": [f"{e.view} for {e.key}" for e in resource.registry_checkpoints],
        }
        return values[fact.kind]

    def sentences(self) -> Iterator[str]:
        """Describe every fact."""
        for (kind, subject), values in self._facts.items():
            yield f"The {kind} of {subject or 'the cluster'}: {', '.join(values) or 'none'}"

    def checks(self, repaired: Iterable[Finding]) -> Iterator[Mapping[str, Data]]:
        """Yield the data for `Get-WrongFact`: the facts about what collides, and where it is.

        No repair depends on the others. The script reads the nodes and the dependencies from the
        cluster, and `Get-MemberProblem` reads the other members of each group.
        """
        colliding: dict[Folded, set[Folded]] = defaultdict(set)
        for pair in (pair for finding in repaired for pair in finding.cause.conflicts):
            for entry in pair.first, pair.second:
                colliding[fold(entry.resource)].add(fold(entry.given))
        groups = {fold(self._resources[name].group) for name in colliding}
        for (kind, subject), values in self._facts.items():
            if kind == "owner" and fold(subject) in groups:
                yield {"Kind": kind, "Of": subject, "Values": values}
            elif keys := colliding.get(fold(subject)):
                yield from self._resource_checks(DesignFact(kind, subject), keys)

    def _resource_checks(
        self, fact: DesignFact, colliding: Container[Folded]
    ) -> Iterator[Mapping[str, Data]]:
        kind, subject = fact
        resource = self._resources[fold(subject)]
        if kind in {"registry view", "checkpoints"}:
            yield from self._view_checks(resource)
        if kind == "checkpoints":
            given = *(e.key for e in resource.registry_checkpoints), *resource.crypto_checkpoints
            pairs = zip(given, self._facts[fact], strict=True)
            shared = [listed for name, listed in pairs if fold(name) in colliding]
            yield {"Kind": kind, "Of": subject, "Values": shared}
        elif kind == "possible owners" and "possible_owners" in resource.not_known:
            yield {"Kind": "some possible owners", "Of": subject, "Values": self._facts[fact]}
        elif kind in {"possible owners", "group"}:
            yield {"Kind": kind, "Of": subject, "Values": self._facts[fact]}

    def _view_checks(self, resource: Resource) -> Iterator[Mapping[str, Data]]:
        """Yield each key with the path that it would have in the other view."""
        platform = self._cluster.platform
        for entry in resource.registry_checkpoints:
            key = physical_key(entry.key, entry.view, platform)
            other = physical_key(entry.key, "native" if entry.view == "32" else "32", platform)
            if key != other:
                yield {"Kind": "registry view", "Of": resource.name, "Values": [key, other]}


def member_checks(repaired: Iterable[Finding]) -> Iterator[Mapping[str, Data]]:
    """Yield the data for `Get-MemberProblem`: each two resources that collide across groups."""
    for finding in repaired:
        repair = "names" if finding.repair and finding.repair.renamed else "owners"
        pairs = {pair.resources: pair for pair in finding.cause.conflicts if pair.cross_node}
        for names, pair in pairs.items():
            # A replicated copy also reaches the nodes that its group cannot move to.
            needs = "replication" if pair.replicated else "a common node"
            yield {"Resources": names, "Needs": needs, "Repair": repair}
