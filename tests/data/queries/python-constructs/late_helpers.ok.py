"""Only a stopped resource moves."""

from z3 import Implies

from clusckpt_proofs.queries import ONLINE, step_property


@step_property(r="resource")
def moves_only_when_stopped(s, t, r):
    return Implies(changed("owner", s, t, r), s.status(r) != RUNNING)


def changed(symbol, before, after, *arguments):
    old, new = (getattr(state, symbol)(*arguments) for state in (before, after))
    return old != new


RUNNING = ONLINE
