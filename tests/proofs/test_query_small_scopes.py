"""The default search of a query goes deep in the smallest clusters first."""

import pytest
from z3 import And, Implies, Not

from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import invariant, step_property


@step_property(r="resource", q="resource", p="key", j="key", k="key", i="key")
def two_copies_change_only_at_a_database_restore(s, t, r, q, p, j, k, i):
    both = And(r != q, t.copy(r, p, k) != s.copy(r, p, k), t.copy(q, j, i) != s.copy(q, j, i))
    return Implies(both, Not(t.running(r)))


@pytest.mark.repeated
def test_a_run_of_seven_steps_with_two_resources_is_found():
    result = check_invariant(two_copies_change_only_at_a_database_restore, "mscs-page")

    assert result.verdict == "violated"


def test_the_report_of_a_failed_induction_names_the_option_for_another_size():
    query = invariant(lambda s, r: Not(s.online(r)), r="resource")
    result = check_invariant(query, "mscs-page", steps=1)

    assert result.verdict == "not inductive"
    assert "--scope" in str(result)
