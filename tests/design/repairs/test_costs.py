"""A repair describes its impact."""

from msgspec.structs import replace

from clusckpt.design.repairs import NarrowedOwners, RenamedRoot, Repair
from clusckpt.design.repairs.repair import costs
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from tests.support.messages import assert_facts

NODES = ("N1", "N2", "N3")
CLUSTER = Cluster(
    "clusckpt-cluster/1",
    NODES,
    (Group("G", "N1"),),
    (
        Resource("Disk", "G", possible_owners=NODES),
        Resource("Service", "G", possible_owners=NODES, dependencies=("Disk",)),
        Resource("Web", "G", possible_owners=NODES, dependencies=("Service",)),
        Resource("Mail", "G", possible_owners=NODES, dependencies=("Web", "Disk")),
        Resource("Other", "G", possible_owners=NODES),
    ),
)


def test_rename_costs_downtime_and_an_application_change() -> None:
    """The resource goes offline with its dependents, and its application must be changed."""
    repair = Repair((RenamedRoot("Service", r"Software\X", r"Software\X (Service)"),))
    alone = replace(CLUSTER, resources=CLUSTER.resources[:2])

    downtime, application = costs(CLUSTER, repair)
    assert_facts(downtime, "Offline", ": Service,", "Web and Mail.")
    assert_facts(application, "configure", "Service", "new names", "no setting", "does not work")
    assert next(costs(alone, repair)) == "Offline during the repair: Service."


def test_new_container_requires_re_encryption() -> None:
    """Keys cannot be copied, so the application has to encrypt its data with new ones."""
    renamed = RenamedRoot("Web", r"1\P\K", r"1\P\K (Web)", kind=CheckpointKind.CRYPTO)

    caution, downtime, application = costs(CLUSTER, Repair((renamed,)))
    assert_facts(caution, "Do not apply", "'Web' is a network name")
    assert_facts(downtime, "Offline", ": Web,", "Mail.")
    assert "Service" not in downtime
    assert_facts(application, "configure", "Web", "new containers", "exportable", "re-encrypt")


def test_removing_owners_reduces_failover_targets() -> None:
    """The group moves first if it is on a node that is removed."""
    stays = Repair(narrowed=(NarrowedOwners("Web", "G", NODES, ("N1", "N2")),))
    moves = Repair(narrowed=(NarrowedOwners("Web", "G", NODES, ("N2", "N3")),))

    assert list(costs(CLUSTER, stays)) == ["G has fewer nodes to fail over to: N1 and N2."]
    move, targets = costs(CLUSTER, moves)
    assert_facts(move, "G must move", "offline")
    assert_facts(targets, "G", "fewer nodes", ": N2 and N3.")


def test_many_affected_resources_are_summarized_by_count() -> None:
    names = [f"R{place}" for place in range(20)]
    many = replace(CLUSTER, resources=tuple(Resource(name, "G") for name in names))
    repair = Repair(tuple(RenamedRoot(name, "S\\X", f"S\\{name}") for name in names))

    assert next(costs(many, repair)) == "Offline during the repair: the 20 resources."
    assert len(list(costs(many, repair))) == 2
