"""Find the differences between the design and the cluster that cause a finding."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from clusckpt.design.collisions import CheckpointedRoot, Conflict
from clusckpt.design.collisions.failures import failures_until_live
from clusckpt.design.collisions.hosts import hosts_of_groups, owners_of_groups
from clusckpt.design.collisions.pairs import Pair
from clusckpt.design.review.drift.differences import by_subject
from clusckpt.design.review.drift.versions import Versions
from clusckpt.design.review.findings import Finding
from clusckpt_model.hosts import possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import sets_of_alternatives
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Difference


class CausingDifferences:
    """Selects the differences without which a pair would not collide, or would do so later."""

    def __init__(
        self, union: Cluster, versions: Versions, differences: Sequence[Difference]
    ) -> None:
        """Index each difference by its resource, and by the groups whose nodes it changes."""
        self._of_resource = by_subject(differences)
        self._owners = owners_of_groups(union)
        self._nodes_at_stake: dict[Folded, dict[Difference, set[Folded]]] = defaultdict(dict)
        nodes = set(map(fold, union.nodes))
        hosts = hosts_of_groups(versions.design_alone)
        real_hosts = hosts_of_groups(versions.real)
        for resource in (*versions.real.resources, *versions.designed.resources):
            group = fold(resource.group)
            for difference in self._of_resource[fold(resource.name)]:
                excluded = nodes - possible_owners(resource).at_least
                match difference.kind:
                    case "possible owners":
                        designed = set(map(fold, difference.in_design))
                        at_stake = designed.symmetric_difference(map(fold, difference.in_output))
                    case "resource":
                        at_stake = excluded
                    case "group":
                        groups = map(fold, (*difference.in_design, *difference.in_output))
                        new, old = (hosts[g].at_least if g in hosts else nodes for g in groups)
                        at_stake = excluded.union(new ^ old)
                    case "dependencies" if group in hosts and group in real_hosts:
                        if not sets_of_alternatives(resource):
                            continue
                        at_stake = set(hosts[group].at_least ^ real_hosts[group].at_least)
                    case _:
                        continue
                of_group = self._nodes_at_stake[group]
                of_group.setdefault(difference, set()).update(at_stake)

    def of(self, finding: Finding, regrouped: Iterable[Conflict]) -> tuple[Difference, ...]:
        """Return the causes of a finding, first those that the cluster lacks.

        Args:
            finding: a finding of the union.
            regrouped: its conflicts whose severity the group of a resource may decide.
        """
        pairs: Sequence[Pair] = finding.cause.conflicts or finding.cause.apart
        entries = dict.fromkeys(entry for pair in pairs for entry in (pair.first, pair.second))
        found = [*self._of_checkpoint(entry) for entry in entries]
        for conflict in finding.cause.conflicts:
            found += self._of_placement(conflict)
        for name in (*conflict.resources for conflict in regrouped):
            found += (d for d in self._of_resource[fold(name)] if d.kind == "group")
        return tuple(sorted(dict.fromkeys(found), key=_is_in_cluster))

    def _of_checkpoint(self, entry: CheckpointedRoot) -> Iterator[Difference]:
        for difference in self._of_resource[fold(entry.resource)]:
            names = map(fold, (*difference.in_design, *difference.in_output))
            is_same = fold(entry.given) in names and (entry.view == "32") == (
                difference.view == "32"
            )
            if is_same or difference.kind == "resource":
                yield difference

    def _of_placement(self, conflict: Conflict) -> list[Difference]:
        """Return the differences about nodes on which a pair meets sooner than on all others."""
        at_stake = [
            *self._nodes_at_stake[fold(entry.group)].items()
            for entry in (conflict.first, conflict.second)
        ]
        if not at_stake:
            return []
        failures = {
            fold(node): failures_until_live(replace(conflict, nodes=(node,)), self._owners)
            for node in conflict.nodes
        }
        agreed = set(failures).difference(*(nodes for _, nodes in at_stake))
        anyway = min((failures[node] for node in agreed), default=None)
        deciding = {node for node, count in failures.items() if anyway is None or count < anyway}
        return [difference for difference, nodes in at_stake if nodes & deciding]


def _is_in_cluster(difference: Difference) -> bool:
    return {*map(fold, difference.in_design)} <= {*map(fold, difference.in_output)}
