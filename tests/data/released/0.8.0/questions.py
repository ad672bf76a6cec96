"""A query that names a resource and a node of `cluster.yaml`."""

from clusckpt_proofs.queries import invariant


@invariant()
def fax_avoids_the_spare_node(s):
    """Fax never moves to N3."""
    return s.owner("Fax") != "N3"
