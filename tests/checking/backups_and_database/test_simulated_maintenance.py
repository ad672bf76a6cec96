"""Simulated logs of edits, recreated resources, backups and restores get the right verdict."""

import pytest

from tests.support.oracle.histories.agreement import verdict
from tests.support.simulation.__main__ import views_of
from tests.support.simulation.maintenance import MAINTENANCE, MAINTENANCE_FAULTS
from tests.support.simulation.runs import Run, faulty_run

CORRECT = range(24)

FAULTY = [*range(len(MAINTENANCE_FAULTS)), 45, 66, 231]
"""Each fault once. An invented failure would excuse runs 45 and 66, and invented moves run 231."""


@pytest.mark.long(keep=["9", "19", "7", "15"])
@pytest.mark.parametrize("seed", CORRECT)
def test_correct_maintenance_conforms(seed):
    run = Run(seed, kind="maintenance")
    (view,) = views_of(seed, 0)

    assert not run.shows_fault
    assert verdict(run.text(view), strict=True) == "conforms"


@pytest.mark.long(keep=["0", "4"])
@pytest.mark.parametrize("seed", FAULTY)
def test_faulty_maintenance_violates(seed):
    """The view has the requests, because each could be an excuse for a move that no line shows."""
    run = faulty_run(seed, "maintenance")

    assert verdict(run.text("requests"), strict=True) == "violates"


def test_the_correct_runs_reach_every_operation_and_refusal():
    runs = [Run(seed, kind="maintenance") for seed in CORRECT]
    lines = [line for run in runs for _, line in run.cluster.lines]

    assert {action for run in runs for action in run.operator.done} >= {*MAINTENANCE}
    assert {(line["call"], line.get("returned")) for line in lines} >= {
        ("BackupClusterDatabase", 5),
        ("BackupClusterDatabase", 112),
        ("ClusterResourceControl", 5),
        ("RestoreClusterDatabase", 5086),
    }
    assert {run.cluster.resources["A"].group.name for run in runs} == {"G", "H"}
