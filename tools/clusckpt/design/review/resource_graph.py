"""The collisions of a review as a networkx graph of resources.

Every attribute is a string or a Boolean, because GraphML has no lists. Names and keys cannot
contain a line feed, so a list has one item a line.
"""

from collections.abc import Iterable

import networkx as nx

from clusckpt.design.collisions import Conflict, Undecided, hosts_of_resources
from clusckpt.design.collisions.writable_graph import WritableGraph
from clusckpt.design.review.analysis import Review
from clusckpt_model.names import fold
from clusckpt_spec.formats.review import SEVERITIES


def graph_of(review: Review) -> nx.Graph[str]:
    """Return every resource, with an edge for each pair that collides or may collide."""
    cluster = review.given.cluster
    graph = WritableGraph()
    hosts = hosts_of_resources(cluster)
    free = set(review.free)
    for resource in cluster.resources:
        name = resource.name
        known = hosts[fold(resource.name)].known
        graph.add_node(name, group=resource.group, hosts_known=known, free=name in free)
    conflicts: dict[tuple[str, str], list[tuple[int, Conflict]]] = {}
    for finding in review.findings:
        for failures, conflict in finding.conflicts:
            conflicts.setdefault(conflict.resources, []).append((failures, conflict))
    for resources, found in conflicts.items():
        graph.add_edge(
            *resources,
            keys=_lines(conflict.key.text for _, conflict in found),
            nodes=_lines(node for _, conflict in found for node in conflict.nodes),
            severity=SEVERITIES[min(failures for failures, _ in found)],
            certain=True,
            reason="",
        )
    undecided: dict[tuple[str, str], list[Undecided]] = {}
    for pair in review.undecided:
        if pair.resources not in conflicts:
            undecided.setdefault(pair.resources, []).append(pair)
    for resources, pairs in undecided.items():
        graph.add_edge(
            *resources,
            keys=_lines(pair.key.text for pair in pairs),
            nodes="",
            severity="unknown",
            certain=False,
            reason=_lines(pair.reason for pair in pairs),
        )
    return graph


def _lines(items: Iterable[str]) -> str:
    return "\n".join(dict.fromkeys(items))
