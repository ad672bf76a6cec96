"""A deleted resource has no stored copy of any root, and an online one has a live owner."""

from z3 import And, Const, Exists, ForAll, FreshConst, Implies, Not

from clusckpt_proofs.queries import DELETED, ONLINE, invariant


@invariant(r="resource")
def quantified_facts(s, r):
    root = Const("root", s.sorts.named("key"))
    node = FreshConst(s.sorts.named("node"))
    no_copy = Not(Exists([root], s.stored(r, root)))
    live_owner = ForAll([node], Implies(s.owner(r) == node, s.up(node)))
    return And(Implies(s.status(r) == DELETED, no_copy), Implies(s.status(r) == ONLINE, live_owner))
