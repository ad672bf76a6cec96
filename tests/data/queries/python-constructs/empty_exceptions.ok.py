"""An online resource's owner is up, with no known exceptions so far."""

from z3 import And, Implies, Or

from clusckpt_proofs.queries import ONLINE, invariant

KNOWN_EXCEPTIONS = []
EXTRA_ASSUMPTIONS = ()


@invariant(r="resource")
def owner_is_up_unless_excused(s, r):
    excused = Or([exception(s, r) for exception in KNOWN_EXCEPTIONS])
    assumed = And([assumption(s) for assumption in EXTRA_ASSUMPTIONS])
    return Implies(And(assumed, s.status(r) == ONLINE), Or(excused, s.up(s.owner(r))))
