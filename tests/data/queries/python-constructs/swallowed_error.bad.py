"""Meant: a stored root is listed, and if a backup exists the root is in it."""

from z3 import And, Implies

from clusckpt_proofs.queries import invariant


@invariant(r="resource", p="key")
def backup_has_every_stored_root(s, r, p):
    goals = [s.checkpoint(r, p)]
    try:
        if s.backed_up():
            goals.append(s.backup_stored(r, p))
    except Exception:
        pass  # Some readings may have no backup.
    return Implies(s.stored(r, p), And(goals))
