"""An online resource's owner is up, and a deleted resource has no stored copy."""

from z3 import And, Implies, Not

from clusckpt_proofs.queries import DELETED, ONLINE, invariant


@invariant(r="resource", p="key")
def status_facts(s, r, p):
    memo = {}

    def has(resource, status):
        if (resource, status) not in memo:
            memo[resource, status] = s.status(resource) == status
        return memo[resource, status]

    return And(
        Implies(has(r, ONLINE), s.up(s.owner(r))),
        Implies(has(r, DELETED), Not(s.stored(r, p))),
        Not(And(has(r, ONLINE), has(r, DELETED))),
    )
