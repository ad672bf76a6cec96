"""The note that the checkpoint of an alternative must be added in its own site."""

import pytest

from tests.support.commands import run, unwrapped

DESIGN = """\
format: clusckpt-cluster/1
nodes: [A1, B1]
groups: [{name: Pay, owner: A1}]
resources:
  - {name: Agent A, group: Pay, possible_owners: [A1], registry_checkpoints: [Software\\Site]}
  - {name: Agent B, group: Pay, possible_owners: [B1], registry_checkpoints: [KEY]}
  - {name: Payroll, group: Pay, possible_owners: [A1, B1], dependency_sets: [[Agent A, Agent B]]}
"""


@pytest.mark.parametrize(
    ("key", "has_note"),
    [
        ("Software\\Site", True),
        ("Software\\Site\\B", True),
        ("Software\\Sites", False),
        ("", False),
    ],
)
def test_a_key_that_is_in_use_on_an_idle_node_gets_a_note(tmp_path, key, has_note):
    path = tmp_path / "design.yaml"
    path.write_text(DESIGN.replace("KEY", key))
    result = run("review", path)
    text = unwrapped(result.stdout)

    assert result.returncode == 0
    assert ("must be added in its own site" in text) == has_note
    assert "warning" not in text
