"""Meant: offline, failed and deleted resources all have no stored copy."""

from z3 import Implies, Not

from clusckpt_proofs.queries import DELETED, FAILED, OFFLINE, invariant

for label, status in [("offline", OFFLINE), ("failed", FAILED), ("deleted", DELETED)]:

    def no_copy(s, r, p):
        return Implies(s.status(r) == status, Not(s.stored(r, p)))

    no_copy.__name__ = f"{label}_has_no_copy"
    globals()[no_copy.__name__] = invariant(r="resource", p="key")(no_copy)
del no_copy
