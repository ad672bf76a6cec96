"""An online resource's owner is up, and a stored root is listed."""

import logging

from z3 import And, Implies, is_bool, simplify

from clusckpt_proofs.queries import ONLINE, invariant

log = logging.getLogger(__name__)
CALLS = []


@invariant(r="resource", p="key")
def noisy_facts(s, r, p):
    CALLS.append(s.reading.name)
    parts = [Implies(s.status(r) == ONLINE, s.up(s.owner(r)))]
    parts += [Implies(s.stored(r, p), s.checkpoint(r, p))]
    for number, part in enumerate(parts, start=1):
        assert is_bool(part)
        print(f"call {len(CALLS)}, part {number} of {len(parts)}: {part}")
        log.debug("simplified: %s", simplify(part).sexpr())
    return And(parts)
