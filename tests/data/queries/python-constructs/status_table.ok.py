"""An online resource's owner is up, and a deleted resource has no stored copy."""

from z3 import BoolVal, If, Not

from clusckpt_proofs.queries import DELETED, FAILED, OFFLINE, ONLINE, invariant


@invariant(r="resource", p="key")
def each_status_keeps_its_promise(s, r, p):
    promises = {ONLINE: s.up(s.owner(r)), DELETED: Not(s.stored(r, p))}
    formula = BoolVal(True)
    for status in (ONLINE, OFFLINE, FAILED, DELETED):
        if status in promises:
            formula = If(s.status(r) == status, promises[status], formula)
    return formula
