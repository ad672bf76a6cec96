"""Bugs that show in another place than the call names are blamed on their own rule."""

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app


@pytest.mark.parametrize("name", ["choose eager for A31", "name copies after the resource"])
def test_bug_with_side_effect_is_attributed_to_its_own_rule(name: str) -> None:
    """A bug that changes another node or copy is reported under the correct rule."""
    result = CliRunner().invoke(app, ["gallery", "--jobs", "1", "--only", name])

    assert "bugs caught for the right rule: 1 of 1 " in result.stdout
