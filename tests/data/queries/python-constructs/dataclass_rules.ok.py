"""A stored root is listed, and a deleted resource has no stored copy."""

from dataclasses import dataclass, field

from z3 import And, Implies, Not, Or

from clusckpt_proofs.queries import DELETED, invariant


@dataclass(frozen=True)
class Rule:
    then: object
    when: list = field(default_factory=list)

    @property
    def formula(self):
        return Implies(And(self.when), self.then) if self.when else self.then


@invariant(r="resource", p="key")
def rules_hold(s, r, p):
    listed = Rule(s.checkpoint(r, p), [s.stored(r, p)])
    cleared = Rule(Or(s.status(r) != DELETED, Not(s.stored(r, p))))
    return And(listed.formula, cleared.formula)
