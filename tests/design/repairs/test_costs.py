"""A repair describes its impact."""

from msgspec.structs import replace

from clusckpt.design.repairs import NarrowedOwners, RenamedRoot, Repair
from clusckpt.design.repairs.repair import costs
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, Group, Resource

NODES = ("N1", "N2", "N3")
CLUSTER = Cluster(
    "clusckpt-cluster/1",
    NODES,
    (Group("G", "N1"),),
    (
        Resource("Disk", "G"),
        Resource("Service", "G", dependencies=("Disk",)),
        Resource("Web", "G", dependencies=("Service",)),
        Resource("Mail", "G", dependencies=("Web", "Disk")),
        Resource("Other", "G"),
    ),
)


def test_rename_costs_downtime_and_an_application_change() -> None:
    """The resource goes offline with its dependents, and its application must be changed."""
    repair = Repair((RenamedRoot("Service", r"Software\X", r"Software\X (Service)"),))
    alone = replace(CLUSTER, resources=CLUSTER.resources[:2])

    assert list(costs(CLUSTER, repair)) == [
        "Offline during the repair: Service, and as a result Web and Mail.",
        (
            "You must configure the application of Service to use the new names. If there is no "
            "setting for that, this repair does not work."
        ),
    ]
    assert next(costs(alone, repair)) == "Offline during the repair: Service."


def test_new_container_requires_re_encryption() -> None:
    """Keys cannot be copied, so the application has to encrypt its data with new ones."""
    renamed = RenamedRoot("Web", r"1\P\K", r"1\P\K (Web)", kind=CheckpointKind.CRYPTO)

    assert list(costs(CLUSTER, Repair((renamed,)))) == [
        "Offline during the repair: Web, and as a result Mail.",
        (
            "You must configure the application of Web to create new containers with exportable "
            "keys, and re-encrypt the data that was encrypted with the old keys."
        ),
    ]


def test_removing_owners_reduces_failover_targets() -> None:
    """The group moves first if it is on a node that is removed."""
    stays = Repair(narrowed=(NarrowedOwners("Web", "G", NODES, ("N1", "N2")),))
    moves = Repair(narrowed=(NarrowedOwners("Web", "G", NODES, ("N2", "N3")),))

    assert list(costs(CLUSTER, stays)) == ["G has fewer nodes to fail over to: N1 and N2."]
    assert list(costs(CLUSTER, moves)) == [
        "G must move first, and is offline during the move.",
        "G has fewer nodes to fail over to: N2 and N3.",
    ]


def test_many_affected_resources_are_summarized_by_count() -> None:
    names = [f"R{place}" for place in range(20)]
    many = replace(CLUSTER, resources=tuple(Resource(name, "G") for name in names))
    repair = Repair(tuple(RenamedRoot(name, "S\\X", f"S\\{name}") for name in names))

    assert next(costs(many, repair)) == "Offline during the repair: the 20 resources."
    assert len(list(costs(many, repair))) == 2
