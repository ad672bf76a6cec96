"""The default search for a run."""

import pytest
import z3

from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import load_queries, reachable
from tests.support.samples import TEST_DATA

(SCENARIO,) = load_queries(TEST_DATA / "queries/published_scenario.py")


@pytest.mark.long
def test_published_scenario_is_found():
    """Microsoft's A[0]/A[1] scenario needs no bounds."""
    result = check_invariant(SCENARIO)

    assert (result.verdict, len(result.steps)) == ("reachable", 11)


def test_scope_grows_with_the_variables():
    """Variables of inner quantifiers count too."""

    @reachable(a="node", b="node")
    def three_nodes(s, a, b):
        c = z3.Const("c", s.sorts.node)
        return z3.Exists([c], z3.Distinct(a, b, c))

    result = check_invariant(three_nodes)

    assert result.verdict == "reachable"
    assert "nodes 3, resources 1, keys 1" in result.summary


def test_undecided_query_lists_its_bounds():
    """A search that finds nothing is undecided."""
    result = check_invariant(SCENARIO, steps=1)

    assert result.status == 3
    assert "no run found within these bounds" in result.summary
    assert "nodes 2, resources 2, keys 2, values 2, steps 1" in result.summary
