"""Describe the facts that a repair script takes from a design, for its comments."""

from collections.abc import Iterable, Iterator, Sequence

from clusckpt.design.review.drift.real_cluster import DesignFact
from clusckpt.design.review.formats.script_plans import (
    NodeNames,
    as_on_cluster,
    listed_checkpoints,
)
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster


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
        if fact.kind == "members":
            return []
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
