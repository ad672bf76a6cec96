"""Questions from the how-to, about `cluster.yaml`."""

from z3 import And, Or

from clusckpt_proofs.queries import invariant, there_exists


@invariant(r="resource")
def everything_has_a_second_node(s, r):
    """Each resource can run on a node other than its owner."""
    return there_exists(lambda n: And(n != s.owner(r), s.possible(r, n)), n="node")


@invariant()
def payroll_and_billing_never_meet(s):
    """Payroll and Billing are always on different nodes."""
    return s.owner("Payroll") != s.owner("Billing")


@invariant(r="resource")
def only_those_two_collide(s, r):
    """No other resource shares a key."""
    return Or(r == "Payroll", r == "Billing", s.alone(r))
