"""Without a time-out, a query is limited by the solver's work."""

from itertools import combinations

import pytest
import z3

from clusckpt_proofs.queries.effort import Effort


def pigeonhole_problem(holes=6):
    """It is small, so that a lost limit fails the test and does not hang it."""
    sits = [z3.BoolVector(f"pigeon {number}", holes) for number in range(holes + 1)]
    solver = z3.Solver()
    solver.add([z3.Or(row) for row in sits])
    for first, second in combinations(sits, 2):
        solver.add([z3.Not(z3.And(pair)) for pair in zip(first, second, strict=True)])
    return solver


def test_the_solver_stops_at_its_work_limit():
    effort = Effort(timeout=None)

    with pytest.raises(TimeoutError):
        effort.is_satisfiable(pigeonhole_problem(), deadline=0.002)

    assert effort.now() >= 0.002
    assert not effort.is_satisfiable(pigeonhole_problem(), effort.deadline)
