"""Bugs whose effect appears outside the target of the call are blamed on their own rule."""

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app


@pytest.mark.long(keep=["choose*", "merge*"])
@pytest.mark.parametrize(
    "name",
    [
        "choose eager for A31",
        "name copies after the resource",
        "merge instead of replace",
        "small cluster keeps one file for a key",
    ],
)
def test_bug_with_side_effect_is_attributed_to_its_own_rule(name: str) -> None:
    result = CliRunner().invoke(app, ["gallery", "--jobs", "1", "--only", name])

    assert "bugs caught for the right rule: 1 of 1 " in result.stdout
