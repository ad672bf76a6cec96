"""A design that omits dependencies does not show that the real resource has none."""

from pathlib import Path

import pytest

from tests.support.commands import run

DATA = Path(__file__).parents[2] / "data" / "review-defaults"
DESIGN = r"""
format: clusckpt-cluster/1
nodes: [A1, B1]
groups: [{name: Pay, owner: A1}, {name: Bill, owner: B1}]
resources:
  - {name: Disk A, group: Pay, type: Physical Disk, possible_owners: [A1]}
  - {name: Disk B, group: Pay, type: Physical Disk, possible_owners: [A1, B1]}
  - {name: Payroll, group: Pay, possible_owners: [A1, B1], registry_checkpoints: [SOFTWARE\Acme]}
  - {name: Billing, group: Bill, possible_owners: [B1], registry_checkpoints: [SOFTWARE\Acme]}
"""


@pytest.mark.parametrize(
    ("output", "status"), [("or-a-never-listed.txt", 3), ("or-twin-and.txt", 0)]
)
def test_a_design_that_passes_alone_needs_the_dependencies_of_an_output(output, status, tmp_path):
    """With `[Disk A] or [Disk B]`, Payroll could run beside Billing."""
    (design := tmp_path / "design.yaml").write_text(DESIGN, "utf-8")

    assert run("review", design).returncode == 0
    assert run("review", design, DATA / output).returncode == status
