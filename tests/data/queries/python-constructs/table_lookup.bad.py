"""Meant: an online resource has no waiting change, and an offline one has no stored copy."""

from z3 import Implies, Not

from clusckpt_proofs.queries import OFFLINE, ONLINE, invariant


@invariant(r="resource", p="key")
def each_status_keeps_its_promise(s, r, p):
    promises = {ONLINE: Not(s.dirty(r, p)), OFFLINE: Not(s.stored(r, p))}
    promise = promises.get(s.status(r), s.checkpoint(r, p))
    return Implies(s.stored(r, p), promise)
