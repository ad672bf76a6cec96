"""A review is the same under any hash seed, which changes the order of sets and model states."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]

PROGRAM = r"""
from clusckpt.design.collisions import find_conflicts
from clusckpt.design.plans import verify
from clusckpt.design.repairs import RepairStrategy, repair, verification
from clusckpt.files.designs.cluster_file import load_cluster
from tests.support.commands import run

DESIGN = "tests/data/designs/repairs/two-rooms.yaml"
for form in ("text", "json", "markdown", "html", "sarif", "powershell"):
    for options in ((), ("--repair", "owners")):
        result = run("review", DESIGN, "--format", form, *options)
        assert result.returncode == 1, result
        print(ascii(result.stdout))

# A faulty plan fails in several ways, depending on the state that it starts from.
def printing(*arguments):
    print(failure := verify(*arguments))
    return failure

verification.verify = printing
cluster = load_cluster("tests/data/designs/repairs/disk-limits-group.yaml")
for name, strategy in zip(("renaming_plan", "narrowing_plan"), RepairStrategy):
    plan = getattr(repair, name)
    for left_out in range(6):
        setattr(repair, name, lambda *a: [s for n, s in enumerate(plan(*a)) if n != left_out])
        print(repair.repair_design(cluster, find_conflicts(cluster), strategy))
    setattr(repair, name, plan)
"""


def output(seed: int) -> list[str]:
    """The reports and the reasons for rejected plans, from a new process."""
    environment = os.environ | {"PYTHONHASHSEED": str(seed), "SOURCE_DATE_EPOCH": "0"}
    command = [sys.executable, "-c", PROGRAM]
    printed = subprocess.check_output(command, cwd=ROOT, env=environment, text=True)  # noqa: S603
    return printed.splitlines()


@pytest.mark.long
@pytest.mark.parametrize("seeds", [2, 3])
def test_reports_and_refusals_do_not_depend_on_the_hash_seed(seeds: int) -> None:
    first, *others = map(output, range(1, seeds + 1))

    assert "replay on the model does not show" in "".join(first)
    assert others == [first] * (seeds - 1)
