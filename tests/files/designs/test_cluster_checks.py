"""Names in a cluster must be unique, and every reference must exist."""

from clusckpt.files.designs.cluster_checks import cluster_faults
from clusckpt.files.syntax.locations import Fault, Location
from clusckpt_spec.formats.cluster import Cluster, Group, Resource


def cluster_of(
    *resources: Resource,
    nodes: tuple[str, ...] = ("N1", "N2"),
    groups: tuple[Group, ...] = (Group("G", "n1"), Group("H")),
) -> Cluster:
    """Return a cluster with two nodes and two groups, unless others are given."""
    return Cluster("clusckpt-cluster/1", nodes, groups, resources)


def faults_of(cluster: Cluster) -> dict[Location, str]:
    """Return the invalid values, by location."""
    return {location: fault.came for location, fault in cluster_faults(cluster)}


def test_valid_cluster_is_accepted() -> None:
    """References are resolved case-insensitively, and an unknown owner is not an error."""
    cluster = cluster_of(
        Resource("Disk", "g", id="1"),
        Resource("Server", "G", id="2", possible_owners=("n2", "N1"), dependencies=("DISK",)),
        Resource("Other", "H"),
        Resource("Another", "H"),
    )

    assert faults_of(cluster) == {}


def test_cluster_without_nodes_is_rejected() -> None:
    """Nothing could ever collide in such a cluster."""
    assert list(cluster_faults(cluster_of(nodes=(), groups=()))) == [
        (
            ("nodes",),
            Fault(
                "a cluster without nodes",
                "at least one node",
                "list the nodes; collisions cannot be analyzed without them",
            ),
        )
    ]


def test_duplicate_names_are_rejected() -> None:
    """Nodes, groups, resources and IDs must be unique, ignoring case."""
    cluster = cluster_of(
        Resource("R", "G", id="ab"),
        Resource("r", "G", id="AB"),
        nodes=("N1", "n1"),
        groups=(Group("G"), Group("g")),
    )

    assert faults_of(cluster) == {
        ("nodes", 1): 'duplicate node "n1" (first defined as "N1")',
        ("groups", 1, "name"): 'duplicate group "g" (first defined as "G")',
        ("resources", 1, "name"): 'duplicate resource "r" (first defined as "R")',
        ("resources", 1, "id"): 'duplicate resource id "AB" (first defined as "ab")',
    }


def test_empty_names_are_rejected() -> None:
    cluster = cluster_of(Resource("", "G"), nodes=("N1", ""), groups=(Group("G"), Group("")))

    assert faults_of(cluster) == {
        ("nodes", 1): 'invalid node name ""',
        ("groups", 1, "name"): 'invalid group name ""',
        ("resources", 0, "name"): 'invalid resource name ""',
    }


def test_undefined_references_are_rejected() -> None:
    """Owners, groups, possible owners and dependencies must exist in the cluster."""
    cluster = cluster_of(
        Resource("R", "X", possible_owners=("N1", "N9"), dependencies=("Y",)),
        groups=(Group("G", "N8"),),
    )

    assert faults_of(cluster) == {
        ("groups", 0, "owner"): 'unknown node "N8"',
        ("resources", 0, "group"): 'unknown group "X"',
        ("resources", 0, "possible_owners", 1): 'unknown node "N9"',
        ("resources", 0, "dependencies", 0): 'unknown resource "Y"',
    }


def test_preferred_owners_must_be_known_and_unique() -> None:
    cluster = cluster_of(groups=(Group("G", preferred_owners=("n2", "N9", "N2")),))

    assert faults_of(cluster) == {
        ("groups", 0, "preferred_owners", 1): 'unknown node "N9"',
        ("groups", 0, "preferred_owners", 2): (
            'duplicate preferred owner "N2" (first defined as "n2")'
        ),
    }


def test_possible_owners_must_be_nonempty_and_unique() -> None:
    cluster = cluster_of(
        Resource("R", "G", possible_owners=()), Resource("Q", "G", possible_owners=("N1", "n1"))
    )

    assert faults_of(cluster) == {
        ("resources", 0, "possible_owners"): 'no possible owners for the resource "R"',
        ("resources", 1, "possible_owners", 1): (
            'duplicate possible owner "n1" (first defined as "N1")'
        ),
    }


def test_dependencies_stay_in_the_group() -> None:
    cluster = cluster_of(Resource("R", "G"), Resource("Q", "H", dependencies=("r",)))

    assert list(cluster_faults(cluster)) == [
        (
            ("resources", 1, "dependencies", 0),
            Fault(
                'dependency "r" in another group',
                'dependencies within the group "H"',
                "remove the dependency, or put both resources in the same group",
            ),
        )
    ]


def test_duplicate_dependency_is_rejected() -> None:
    cluster = cluster_of(Resource("R", "G"), Resource("Q", "G", dependencies=("R", "r")))

    assert faults_of(cluster) == {
        ("resources", 1, "dependencies", 1): 'duplicate dependency "r" (first defined as "R")'
    }


def test_dependencies_form_no_cycle() -> None:
    """Resources that depend on each other are rejected, as is one that depends on itself."""
    pair = cluster_of(
        Resource("R", "G", dependencies=("q",)), Resource("Q", "G", dependencies=("R",))
    )
    alone = cluster_of(Resource("R", "G", dependencies=("R",)))

    assert list(cluster_faults(pair)) == [
        (
            ("resources", 0, "dependencies"),
            Fault(
                'dependency cycle: "R", "Q", "R"',
                "no cycles, because a resource comes online after all its dependencies "
                "(MsCS/resource-dependencies)",
                "remove one of these dependencies",
            ),
        )
    ]
    assert faults_of(alone) == {("resources", 0, "dependencies"): 'dependency cycle: "R", "R"'}


def test_long_dependency_chain_is_checked_without_recursion() -> None:
    """The chain has 10,000 resources."""
    chain = [Resource(f"R{place}", "G", dependencies=(f"R{place + 1}",)) for place in range(10_000)]

    assert faults_of(cluster_of(*chain, Resource("R10000", "G"))) == {}
