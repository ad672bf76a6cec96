"""Small clusters for examples, documentation and tests."""

from clusckpt_model.initial import initial_state
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header


def two_nodes() -> ClusterState:
    """Return a two-node cluster without checkpoints.

    Resource A is in group GA on node N1, and resource B is in group GB on node N2.

    >>> from clusckpt.examples import two_nodes
    >>> two_nodes().owner("B")
    'N2'
    """
    cluster = Cluster(
        format=CLUSTER_FORMAT,
        nodes=("N1", "N2"),
        groups=(Group("GA", owner="N1"), Group("GB", owner="N2")),
        resources=(Resource("A", group="GA"), Resource("B", group="GB")),
    )
    return initial_state(Header(format=TRACE_FORMAT, cluster=cluster))


def colliding_design() -> Cluster:
    r"""Return a design in which Payroll and Billing both checkpoint `Software\Acme`.

    Payroll is in group G1 on node N1, and Billing in G2 on N2. Each can run on both nodes.

    >>> from clusckpt import review
    >>> from clusckpt.examples import colliding_design
    >>> review(colliding_design()).passed
    False
    """
    nodes = ("N1", "N2")
    shared = (RegistryCheckpoint("Software\\Acme"),)
    return Cluster(
        format=CLUSTER_FORMAT,
        nodes=nodes,
        groups=(Group("G1", owner="N1"), Group("G2", owner="N2")),
        resources=(
            Resource("Payroll", "G1", possible_owners=nodes, registry_checkpoints=shared),
            Resource("Billing", "G2", possible_owners=nodes, registry_checkpoints=shared),
        ),
    )
