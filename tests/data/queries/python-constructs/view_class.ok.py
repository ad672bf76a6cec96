"""Only a stopped resource moves."""

from functools import cached_property

from z3 import Implies

from clusckpt_proofs.queries import ONLINE, step_property


class Resource:
    def __init__(self, state, term):
        self.state, self.term = state, term

    @cached_property
    def owner(self):
        return self.state.owner(self.term)

    def __eq__(self, other):
        return self.owner == other.owner


@step_property(r="resource")
def online_resource_keeps_its_place(s, t, r):
    return Implies(s.status(r) == ONLINE, Resource(s, r) == Resource(t, r))
