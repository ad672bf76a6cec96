"""A deleted resource has no stored copy."""

from functools import wraps

from z3 import Implies, Not

from clusckpt_proofs.queries import DELETED, invariant


def when_status(status):
    def decorate(function):
        @wraps(function)
        def guarded(s, r, p):
            return Implies(s.status(r) == status, function(s, r, p))

        return guarded

    return decorate


@invariant(r="resource", p="key")
@when_status(DELETED)
def deleted_has_no_copy(s, r, p):
    return Not(s.stored(r, p))
