"""Meant: a stored root is listed, is in the backup and has no waiting change."""

from z3 import And, Implies, Not

from clusckpt_proofs.queries import invariant


def also(formula, extra):
    return And(formula, extra)


@invariant(r="resource", p="key")
def stored_root_is_settled(s, r, p):
    goal = s.checkpoint(r, p)
    also(goal, s.backup_stored(r, p))
    also(goal, Not(s.dirty(r, p)))
    return Implies(s.stored(r, p), goal)
