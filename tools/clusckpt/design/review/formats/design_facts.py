"""The facts that a repair script takes from a design: their descriptions, and their checks."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from clusckpt.design.plans import physical_key
from clusckpt.design.review.formats.script_plans import Data, listed_checkpoints
from clusckpt.design.review.real_cluster import DesignFact
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.review import Finding


class DesignFacts:
    """The values of the facts that the real cluster has from a design."""

    def __init__(self, facts: Iterable[DesignFact], cluster: Cluster) -> None:
        """Look up each fact in the real cluster."""
        self._cluster = cluster
        self._resources = {fold(resource.name): resource for resource in cluster.resources}
        self._owners = {fold(group.name): group.owner or "" for group in cluster.groups}
        self._facts = {fact: self._values(fact) for fact in facts}

    def _values(self, fact: DesignFact) -> Sequence[str]:
        if fact.kind == "nodes":
            return self._cluster.nodes
        if fact.kind == "owner":
            return [self._owners[fold(fact.subject)]]
        resource = self._resources[fold(fact.subject)]
        values: dict[str, Sequence[str]] = {
            "group": [resource.group],
            "possible owners": resource.possible_owners or (),
            "dependencies": resource.dependencies,
            "checkpoints": listed_checkpoints(resource),
            "registry view": [f"{e.view} for {e.key}" for e in resource.registry_checkpoints],
        }
        return values[fact.kind]

    def sentences(self) -> Iterator[str]:
        """Describe every fact."""
        for (kind, subject), values in self._facts.items():
            yield f"The {kind} of {subject or 'the cluster'}: {', '.join(values) or 'none'}"

    def checks(self, findings: Iterable[Finding]) -> Iterator[Mapping[str, Data]]:
        """Yield the data for `Get-WrongFact`. A fact about an unrelated group stops no repair."""
        groups = {
            fold(self._resources[fold(name)].group)
            for finding in findings
            if finding.repair and not finding.repair.refusal
            for name in finding.resources
        }
        for (kind, subject), values in self._facts.items():
            if kind in {"nodes", "owner"}:
                if fold(subject) in groups or (groups and kind == "nodes"):
                    yield {"Kind": kind, "Of": subject, "Values": values}
                continue
            resource = self._resources[fold(subject)]
            if fold(resource.group) not in groups:
                continue
            if kind in {"registry view", "checkpoints"}:
                yield from self._view_checks(resource)
            if kind == "possible owners" and "possible_owners" in resource.not_known:
                yield {"Kind": "some possible owners", "Of": subject, "Values": values}
            elif kind != "registry view":
                yield {"Kind": kind, "Of": subject, "Values": values}

    def _view_checks(self, resource: Resource) -> Iterator[Mapping[str, Data]]:
        """Yield each key with the path that it would have in the other view."""
        platform = self._cluster.platform
        for entry in resource.registry_checkpoints:
            key = physical_key(entry.key, entry.view, platform)
            other = physical_key(entry.key, "native" if entry.view == "32" else "32", platform)
            if key != other:
                yield {"Kind": "registry view", "Of": resource.name, "Values": [key, other]}
