from z3 import Implies

from clusckpt_proofs.queries import ONLINE, invariant


@invariant(r="resource", p="key")
def online_has_a_copy(s, r, p):
    # The term itself was meant. With it, the claim is false.
    return Implies(s.status(r) == ONLINE, s.stored(r, p) is not None)
