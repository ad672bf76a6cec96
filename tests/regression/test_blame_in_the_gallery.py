"""Bugs that show in another place than the call names are blamed on their own rule."""

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app


@pytest.mark.parametrize("name", ["choose eager for A31", "name copies after the resource"])
def test_the_rule_of_the_place_is_named(name: str) -> None:
    """A write that changes another node is no capture, nor another copy the fault of a view."""
    result = CliRunner().invoke(app, ["gallery", "--jobs", "1", "--only", name])

    assert "bugs caught for the right rule: 1 of 1 " in result.stdout
