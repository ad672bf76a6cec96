"""Meant: a resource that lists a root is never failed or offline."""

from z3 import Implies

from clusckpt_proofs.queries import FAILED, OFFLINE, invariant

STOPPED = (FAILED, OFFLINE)


@invariant(r="resource", p="key")
def checkpointed_resource_runs(s, r, p):
    return Implies(s.checkpoint(r, p), s.status(r) not in STOPPED)
