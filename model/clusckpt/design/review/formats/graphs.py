"""The graph of a design for other programs: GraphML of all of it, DOT of what resources share.

Both are of the graph that `clusckpt.design.collisions.graph` defines, with names as they are
written, and with the finding that each resource and each key belong to.
"""

from collections.abc import Iterator, Mapping
from itertools import count
from typing import TYPE_CHECKING, Final, TypeAlias

from clusckpt.core.names import Folded, fold
from clusckpt.design.collisions import CheckpointedRoot
from clusckpt.design.collisions.graph import (
    CollisionGraph,
    Relation,
    ResourceVertex,
    Vertex,
    collision_graph,
)
from clusckpt.design.review.formats.summary import SYMBOLS, kind_of
from clusckpt.files.messages import escaped, shortened
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Finding, ReviewDocument

if TYPE_CHECKING:
    import networkx as nx

NamedGraph: TypeAlias = "nx.DiGraph[str]"

SHAPES: Final = {
    "node": "box3d",
    "resource": "box",
    "registry key": "folder",
    "key container": "cylinder",
}
STYLES: Final[Mapping[str, str]] = {
    Relation.MAY_RUN_ON: "dotted",
    Relation.CHECKPOINTS: "solid",
    Relation.LIES_UNDER: "dashed",
}


def graphml(review: ReviewDocument, cluster: Cluster) -> str:
    """The whole graph of a design, as GraphML."""
    import networkx as nx  # noqa: PLC0415 - slow to import, and most reviews need no graph

    return "\n".join(nx.generate_graphml(named_graph(review, cluster))) + "\n"


def dot(review: ReviewDocument, cluster: Cluster) -> str:
    """The nodes of a design, with the resources and keys that findings are about, as DOT."""
    return "\n".join(_statements(review, named_graph(review, cluster))) + "\n"


def _statements(review: ReviewDocument, graph: NamedGraph) -> Iterator[str]:
    concerned = [
        vertex
        for vertex, told in graph.nodes(data=True)
        if told["finding"] or told["kind"] == "node"
    ]
    drawn = set(concerned)
    yield f"digraph {_quoted(review.cluster)} {{"
    yield "  rankdir=LR;"
    for vertex in concerned:
        told = graph.nodes[vertex]
        severity = told["severity"]
        label = _quoted(f"{SYMBOLS[severity]} {told['name']}" if severity else told["name"])
        width = 3 if severity else 1
        yield f"  {vertex} [label={label}, shape={SHAPES[told['kind']]}, penwidth={width}];"
    for start, end, told in graph.edges(data=True):
        if start in drawn and end in drawn:
            yield f"  {start} -> {end} [style={STYLES[told['relation']]}];"
    yield "}"


def _quoted(text: str) -> str:
    """A label that shows the text: in quotes, these, backslashes and entities mean something."""
    shown = shortened(text).replace("&", "&amp;").replace("\\", "\\\\").replace('"', '\\"')
    return f'"{shown}"'


def named_graph(review: ReviewDocument, cluster: Cluster) -> NamedGraph:
    """The graph of a design with plain attributes.

    Every vertex has a `kind` and a `name`. What a finding is about has its fingerprint in
    `finding`, and a key or container its `severity` too; else both are empty. An edge has its
    `relation`.
    """
    graph = collision_graph(cluster)
    shared = _shared(review, graph)
    concerned = {fold(name): one for one in reversed(review.findings) for name in one.resources}
    import networkx as nx  # noqa: PLC0415 - slow to import, and most reviews need no graph

    named: NamedGraph = nx.DiGraph()
    ids = dict(zip(graph, map(str, count()), strict=False))
    for vertex, id_ in ids.items():
        finding = shared.get(vertex)
        severity = finding.severity if finding else ""
        if isinstance(vertex, ResourceVertex):
            finding = concerned.get(vertex.name)
        named.add_node(
            id_,
            kind=graph.nodes[vertex]["kind"],
            name=escaped(graph.nodes[vertex]["name"]),
            finding=finding.fingerprint if finding else "",
            severity=severity,
        )
    for start, end, told in graph.edges(data=True):
        named.add_edge(ids[start], ids[end], relation=str(told["relation"]))
    return named


def _entries(graph: CollisionGraph) -> Iterator[tuple[Vertex, CheckpointedRoot]]:
    """Each root with every checkpoint of it."""
    for _, root, told in graph.edges(data=True):
        if told["relation"] is Relation.CHECKPOINTS:
            yield root, told["entry"]


def _shared(review: ReviewDocument, graph: CollisionGraph) -> Mapping[Vertex, Finding]:
    """The finding of each root that has one."""
    found: dict[tuple[str, Folded], Finding] = {
        (kind_of(one), fold(text)): one for one in review.findings for text in one.roots
    }
    return {
        root: found[graph.nodes[root]["kind"], fold(entry.text)]
        for root, entry in _entries(graph)
        if (graph.nodes[root]["kind"], fold(entry.text)) in found
    }
