"""An online resource's owner is up."""

from z3 import And, Implies

from clusckpt_proofs.queries import ONLINE, invariant


def runs(s, r, node=None, extra=None):
    parts = [s.status(r) == ONLINE]
    if node is not None:
        parts.append(s.owner(r) == node)
    parts.extend(extra or [])
    return And(parts)


@invariant(r="resource", n="node")
def host_is_up(s, r, n):
    return And(Implies(runs(s, r, node=n), s.up(n)), Implies(runs(s, r), s.up(s.owner(r))))
