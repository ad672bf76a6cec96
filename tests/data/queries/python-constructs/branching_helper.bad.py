"""Meant: an online resource has every listed root in the backup; others only list stored roots."""

from z3 import Implies

from clusckpt_proofs.queries import ONLINE, invariant


def duty(s, r, p):
    if s.status(r) == ONLINE:
        return Implies(s.checkpoint(r, p), s.backup_stored(r, p))
    return Implies(s.stored(r, p), s.checkpoint(r, p))


@invariant(r="resource", p="key")
def resource_does_its_duty(s, r, p):
    return duty(s, r, p)
