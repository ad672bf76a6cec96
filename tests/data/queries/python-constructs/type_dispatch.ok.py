"""A stored root is listed, and its resource is not deleted."""

from z3 import And, BoolRef, BoolVal, Implies

from clusckpt_proofs.queries import DELETED, invariant


def formula(item):
    if isinstance(item, bool):
        return BoolVal(item)
    if isinstance(item, BoolRef):
        return item
    if isinstance(item, dict):
        return And([Implies(when, formula(then)) for when, then in item.items()])
    if isinstance(item, (list, tuple)):
        return And([formula(part) for part in item])
    return formula(item())


@invariant(r="resource", p="key")
def stored_root_is_in_use(s, r, p):
    return formula({s.stored(r, p): [s.checkpoint(r, p), lambda: s.status(r) != DELETED, True]})
