"""The module that `questions.py` imports."""

from z3 import And

from clusckpt_proofs.queries import there_exists


def has_host(s, r):
    """Return the formula that a possible owner of the resource is up."""
    return there_exists(lambda n: And(s.up(n), s.possible(r, n)), n="node")
