"""Small clusters for examples, documentation and tests."""

from clusckpt_model.initial import initial_state
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header


def two_nodes() -> ClusterState:
    """Return a two-node cluster without checkpoints.

    Resource A is in group GA on node N1, and resource B is in group GB on node N2.

    >>> sorted(two_nodes().resources), two_nodes().owner_of("B")
    (['A', 'B'], 'N2')
    """
    cluster = Cluster(
        format=CLUSTER_FORMAT,
        nodes=("N1", "N2"),
        groups=(Group("GA", owner="N1"), Group("GB", owner="N2")),
        resources=(Resource("A", group="GA"), Resource("B", group="GB")),
    )
    return initial_state(Header(format=TRACE_FORMAT, cluster=cluster))
