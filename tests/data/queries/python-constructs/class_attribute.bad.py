"""Meant: no step changes the data of a key on a node."""

from z3 import Implies

from clusckpt_proofs.queries import step_property


class View:
    terms = {}

    def __init__(self, state, n, k):
        self.terms["up"] = state.up(n)
        self.terms["data"] = state.registry(n, k)


@step_property(n="node", k="key")
def registry_is_fixed(s, t, n, k):
    before, after = View(s, n, k), View(t, n, k)
    return Implies(before.terms["up"], before.terms["data"] == after.terms["data"])
