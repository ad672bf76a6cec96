"""The simulation of node failures lists exactly the failures that matter."""

from clusckpt.design.collisions import find_conflicts
from clusckpt.design.review.report import find_failures
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource

NODES = ("N1", "N2", "N3")


def design(one: tuple[str, ...], other: tuple[str, ...]) -> Cluster:
    """A cluster of three nodes with two groups that share a key, on N1 and N2."""
    root = (RegistryCheckpoint(r"Software\X"),)
    resources = (
        Resource("A", "GA", "", "", one, (), root),
        Resource("B", "GB", "", "", other, (), root),
    )
    groups = Group("GA", "N1"), Group("GB", "N2")
    return Cluster("clusckpt-cluster/1", NODES, groups, resources)


def failed(cluster: Cluster, *nodes: str) -> list[tuple[str, ...]]:
    """The failures that are told."""
    return [one.failed for one in find_failures(cluster, find_conflicts(cluster), nodes)]


def test_each_node() -> None:
    """Each node is told from which a group in conflict moves; a pair that adds nothing is not."""
    assert failed(design(NODES, NODES)) == [("N1",), ("N2",)]


def test_pair_of_nodes() -> None:
    """Two nodes are told if their failure brings about what neither does by itself."""
    assert failed(design(("N1", "N3"), ("N2", "N3"))) == [("N1",), ("N2",), ("N1", "N2")]


def test_asked_for() -> None:
    """Nodes that are asked about fail at once, and nothing else is told."""
    assert failed(design(NODES, NODES), "n3", "N1") == [("N1", "N3")]


def test_without_conflicts() -> None:
    """Without a conflict there is nothing to tell."""
    assert failed(design(("N1",), ("N2",))) == []
