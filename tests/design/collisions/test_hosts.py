"""A resource can be hosted where its whole group can, and where the group is now."""

from clusckpt.design.collisions import Hosts, hosts_of_resources
from clusckpt_model.hosts import NO_NODES
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Group, Resource


def hosts(*resources: Resource, owner: str | None = None) -> dict[Folded, Hosts]:
    """The hosts of resources in one group."""
    cluster = Cluster("clusckpt-cluster/1", ("N1", "N2", "N3"), (Group("G", owner),), resources)
    return dict(hosts_of_resources(cluster))


def nodes(*names: str) -> frozenset[Folded]:
    """Folded names of nodes."""
    return frozenset(map(fold, names))


def exactly(*names: str) -> Hosts:
    """Return a fully known set of nodes."""
    return Hosts(nodes(*names), nodes(*names))


def test_host_must_be_possible_owner_of_whole_group() -> None:
    found = hosts(
        Resource("A", "G", possible_owners=("N1", "N2")),
        Resource("B", "g", possible_owners=("n2", "N3")),
    )

    assert found == {"A": exactly("N2"), "B": exactly("N2")}


def test_known_possible_owners_still_limit_the_hosts() -> None:
    found = hosts(
        Resource("A", "G", possible_owners=("N1", "N2")),
        Resource("B", "G"),
    )

    assert found[fold("A")] == Hosts(NO_NODES, nodes("N1", "N2"))
    assert hosts(Resource("B", "G")) == {"B": Hosts(NO_NODES, None)}


def test_current_owner_hosts_resources_that_allow_it() -> None:
    found = hosts(
        Resource("A", "G", possible_owners=("N1", "N2")),
        Resource("B", "G", possible_owners=("N2",)),
        owner="n1",
    )

    assert found == {"A": exactly("N1", "N2"), "B": exactly("N2")}


def test_current_owner_must_host_all_dependencies() -> None:
    found = hosts(
        Resource("A", "G", possible_owners=("N2",)),
        Resource("B", "G", possible_owners=("N1",), dependencies=("a",)),
        Resource("C", "G", possible_owners=("N1",), dependencies=("B",)),
        Resource("D", "G", possible_owners=("N1",)),
        owner="N1",
    )

    assert found == {"A": exactly(), "B": exactly(), "C": exactly(), "D": exactly("N1")}


def test_current_owner_is_a_host_despite_unknown_owners() -> None:
    found = hosts(
        Resource("A", "G", possible_owners=("N1", "N2")),
        Resource("B", "G"),
        owner="n1",
    )

    assert found == {
        "A": Hosts(nodes("N1"), nodes("N1", "N2")),
        "B": Hosts(NO_NODES, nodes("N1", "N2")),
    }


def test_group_without_common_owner_stays_on_its_node() -> None:
    """Without a common possible owner the group stays where it is, if that is known."""
    resources = (
        Resource("A", "G", possible_owners=("N1",)),
        Resource("B", "G", possible_owners=("N2",)),
    )

    assert hosts(*resources, owner="N1")[fold("A")] == exactly("N1")
    assert hosts(*resources, owner="N1")[fold("B")].nowhere
    assert hosts(*resources)[fold("A")] == Hosts(NO_NODES, nodes("N1"))
