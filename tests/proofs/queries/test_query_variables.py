"""A run ends with the values of the query's variables."""

import re
from pathlib import Path

import pytest
from z3 import And, Implies, Not

from clusckpt_proofs.queries import (
    DELETED,
    Bounds,
    check_invariant,
    invariant,
    reachable,
    step_property,
)

DESIGN = Path(__file__).parents[3] / "docs/examples/cluster.yaml"
TWO_RESOURCES = Bounds(nodes=1, resources=2, keys=1, steps=2)


def deleted_and_other(result):
    (deleted,) = re.findall(r"delete\((R\d)\)", str(result))
    return deleted, "R1" if deleted == "R2" else "R2"


@pytest.mark.long
def test_each_variable_gets_its_own_resource():
    @invariant(a="resource", b="resource")
    def deleted_together(s, a, b):
        return Implies(s.status(b) == DELETED, s.status(a) == DELETED)

    result = check_invariant(deleted_together, bounds=TWO_RESOURCES)

    deleted, other = deleted_and_other(result)
    assert result.counterexample[-1] == f"The formula is now false for a = {other}, b = {deleted}."


def test_a_step_property_is_evaluated_on_the_last_step():
    @step_property(r="resource", old="status")
    def never_deleted(s, t, r, old):
        return Not(And(s.status(r) == old, t.status(r) == DELETED))

    result = check_invariant(never_deleted, bounds=TWO_RESOURCES)

    deleted, _ = deleted_and_other(result)
    assert result.counterexample[-1].endswith(f"r = {deleted}, old = offline.")


def test_a_run_of_a_design_has_the_names_of_the_design():
    @reachable(r="resource", n="node", p="key")
    def on_second_node(s, r, n, p):
        return And(n == "N2", s.owner(r) == n, s.checkpoint(r, p), r != "Payroll")

    result = check_invariant(on_second_node, design=DESIGN)

    values = r"r = Billing, n = N2, p = Software\Acme\Billing"
    assert result.counterexample[-1] == f"The formula is now true for {values}."
