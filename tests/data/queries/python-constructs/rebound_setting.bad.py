"""Meant: an offline resource has no stored copy, and neither has a deleted one."""

from z3 import Implies, Not

from clusckpt_proofs.queries import DELETED, OFFLINE, invariant

target = OFFLINE


@invariant(r="resource", p="key")
def offline_has_no_copy(s, r, p):
    return Implies(s.status(r) == target, Not(s.stored(r, p)))


target = DELETED


@invariant(r="resource", p="key")
def deleted_has_no_copy(s, r, p):
    return Implies(s.status(r) == target, Not(s.stored(r, p)))
