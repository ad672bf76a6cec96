"""The guards agree with a simulated cluster that knows the truth."""

import ast
from pathlib import Path

import pytest

from tests.support import simulation
from tests.support.oracle.histories.agreement import verdict
from tests.support.simulation.__main__ import KINDS, views_of
from tests.support.simulation.cluster import FAULTS
from tests.support.simulation.runs import COMMON, FAILURES, LAYOUTS, RARE, Run

CORRECT = [*range(48), 59, 2266, 2412]
"""In runs 10 and 59, the quorum is full. In the last two, only the skew allows a lost write."""


@pytest.mark.parametrize(
    ("kind", "seed"),
    [*(("correct", seed) for seed in CORRECT), *(("faulty", n) for n in range(2 * len(FAULTS)))],
)
def test_run_gets_its_verdict(kind, seed):
    """Each run is checked in two views, which change with the seed."""
    draw, expected = KINDS[kind]
    run, views = draw(seed), [*views_of(seed, 0), *views_of(seed, 2)]

    assert [verdict(run.text(view), strict=True) for view in views] == [expected] * 2


def test_a_backup_of_shared_keys_is_decided():
    assert verdict(Run(400087).text("application"), strict=True) == "conforms"


def test_the_correct_runs_reach_everything_and_show_no_fault():
    runs = [*map(Run, CORRECT)]

    assert {action for run in runs for action in run.operator.done} == {*COMMON, *FAILURES, *RARE}
    assert all(any(run.settings.layout is own for run in runs) for own in LAYOUTS.values())
    assert any(run.settings.states_timeout("polls") for run in runs)
    assert not any(run.shows_fault for run in runs)


def test_the_simulator_imports_nothing_from_clusckpt():
    for path in Path(*simulation.__path__).glob("[a-z]*.py"):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.Import | ast.ImportFrom):
                assert "clusckpt" not in ast.unparse(node), path
