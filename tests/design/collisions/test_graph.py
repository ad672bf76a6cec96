"""The graph of a design has its three relations."""

from clusckpt.design.collisions import Relation, collision_graph
from clusckpt.design.collisions.graph import NodeVertex, ResourceVertex
from clusckpt.design.collisions.roots import Root
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource


def resource(name: str, *keys: str, owners: tuple[str, ...] | None = ("N1", "N2")) -> Resource:
    """A resource in a group of its own."""
    roots = tuple(map(RegistryCheckpoint, keys))
    return Resource(name, f"G{name}", possible_owners=owners, registry_checkpoints=roots)


def design(*resources: Resource) -> Cluster:
    """A cluster of two nodes."""
    groups = tuple(Group(one.group) for one in resources)
    return Cluster("clusckpt-cluster/1", ("N1", "N2"), groups, resources)


def test_edges_have_expected_relations_and_vertices() -> None:
    graph = collision_graph(design(resource("A", r"S\X", r"S\X\Y\Z"), resource("B", owners=None)))
    told = {
        (type(start).__name__, edge["relation"], type(end).__name__)
        for start, end, edge in graph.edges(data=True)
    }

    assert told == {
        (ResourceVertex.__name__, Relation.MAY_RUN_ON, NodeVertex.__name__),
        (ResourceVertex.__name__, Relation.CHECKPOINTS, Root.__name__),
        (Root.__name__, Relation.LIES_UNDER, Root.__name__),
    }
    assert [
        vertex.name
        for vertex, known in graph.nodes(data="hosts_known")
        if isinstance(vertex, ResourceVertex) and not known
    ] == ["B"]


def test_root_is_linked_only_to_its_nearest_ancestor() -> None:
    graph = collision_graph(design(resource("A", r"S\X", r"S\X\Y", r"S\X\Y\Z")))
    lies_under = [
        ("\\".join(start.folded), "\\".join(end.folded))
        for start, end, edge in graph.edges(data=True)
        if edge["relation"] is Relation.LIES_UNDER
        and isinstance(start, Root)
        and isinstance(end, Root)
    ]

    assert sorted(lies_under) == [(r"S\X\Y", r"S\X"), (r"S\X\Y\Z", r"S\X\Y")]
