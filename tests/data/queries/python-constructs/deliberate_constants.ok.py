"""A stored root is listed; a switch can narrow the question to online resources."""

from z3 import And, If, Implies

from clusckpt_proofs.queries import ONLINE, invariant

ONLINE_ONLY = False
CLUSTER_SIZES = [2, 3, 4]


@invariant(r="resource", p="key")
def stored_root_is_listed(s, r, p):
    in_scope = s.status(r) == ONLINE if ONLINE_ONLY else True
    sizes_make_sense = all(size >= 2 for size in CLUSTER_SIZES)
    listed = If(s.stored(r, p), s.checkpoint(r, p), True)
    return Implies(And(in_scope, sizes_make_sense), listed)
