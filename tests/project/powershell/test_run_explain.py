"""Run the commands that `clusckpt explain` prints against the mock cluster."""

import pytest

from clusckpt.design.review.inputs.review_input import read_design
from tests.support.explain.printed_plans import CASES, commands
from tests.support.powershell.runspaces import run_in_runspace

# The mock has reg.exe, and no registry provider.
SET_ITEM_PROPERTY = """
function Set-ItemProperty($LiteralPath, $Name, $Value) {
    reg.exe add $LiteralPath.Replace('HKLM:', 'HKLM') /v $Name /d $Value /f /reg:64
}"""


@pytest.mark.parametrize(("design", "key", "service", "physical"), [CASES[0], CASES[4]])
def test_offline_edit_fix_survives_a_move(design, key, service, physical):
    """After the printed commands and a move, everything runs, with the right value."""
    lines = [
        SET_ITEM_PROPERTY,
        *commands(design, key, service, "no"),
        "Move-ClusterGroup G -Node N2",
    ]
    script = "\n".join(lines).replace("$HOME\\", "$PSScriptRoot/")
    registry = {node: {physical: {"Port": "1"}} for node in ("N1", "N2")}
    result = run_in_runspace(script, read_design([design]).cluster, registry)

    assert (result.status, result.errors) == (0, "")
    assert result.registry["N2"][physical] == {"Port": "2"}
    assert {resource.state for resource in result.resources.values()} == {"Online"}
