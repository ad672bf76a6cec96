"""Invariants for the tests of `prove --design`."""

from z3 import And, Implies

from clusckpt_proofs.queries import ONLINE, step_property

WRITES = ("write", "delete_tree")


@step_property(r="resource", k="key")
def not_overwritten(s, t, r, k):
    """The keys of an online resource do not change."""
    node = s.owner(r)
    return Implies(
        And(s.status(r) == ONLINE, s.covers(r, k)), t.registry(node, k) == s.registry(node, k)
    )
