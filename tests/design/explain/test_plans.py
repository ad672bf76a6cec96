"""What is advised can be typed, and is in an order that costs no data."""

import re
from itertools import product

import pytest

from clusckpt.design.explain.elsewhere import EVERY_KIND, NOTHING_FITS, NOTHING_TOLD
from clusckpt.design.explain.instructions import Instruction
from clusckpt.design.explain.plans import plan
from clusckpt.design.explain.timelines import Cause
from clusckpt.design.explain.told import Names, Told
from tests.powershell.check import faults

PLACEHOLDER = re.compile(r"<[^<>]+>")
NAMES = {
    "unknown": Names(),
    "plain": Names(
        key="Software\\Bob's",
        value="Port",
        resource="SQL Server (A)",
        root="Software\\Bob's",
        group="SQL",
        changed_on="N1",
        other="N2",
    ),
    "like wildcards": Names(
        key="Software\\[x]", resource="SQL [1]", root="Software\\[x]", group="G*"
    ),
}


def commands(instructions: tuple[Instruction, ...]) -> list[str]:
    """Every command, in order."""
    return [command for one in instructions for command in one.commands]


@pytest.mark.parametrize(("cause", "names"), [*product(Cause, NAMES)])
def test_commands_have_published_parameters(cause: Cause, names: str) -> None:
    """Whatever is advised is what the cmdlets take, once the user has filled in the names."""
    every = [
        command
        for broken in (False, True)
        for command in commands(plan(cause, Told("service disabled", NAMES[names], broken=broken)))
    ]

    assert [fault for one in every for fault in faults(PLACEHOLDER.sub("'X'", one))] == []


def test_commands_for_other_trouble_have_published_parameters() -> None:
    """The same holds for what is advised if it is no checkpoint."""
    every = [
        one for kind in (*EVERY_KIND, NOTHING_FITS, NOTHING_TOLD) for one in commands(kind.now)
    ]

    assert [fault for one in every for fault in faults(one)] == []


@pytest.mark.parametrize("cause", Cause)
def test_the_keys_are_saved_before_anything_can_overwrite_them(cause: Cause) -> None:
    """Whatever the cause, the first command is the export."""
    assert commands(plan(cause, Told()))[0].startswith("reg export ")


def test_what_is_unknown_cannot_be_run_by_mistake() -> None:
    """A command with a gap is no PowerShell, so it does nothing before the gap is filled."""
    with_gaps = [
        command
        for cause in Cause
        for command in commands(plan(cause, Told(broken=True)))
        if PLACEHOLDER.search(command)
    ]

    assert with_gaps
    assert [one for one in with_gaps if re.search(r"""['"][^'"]*<[^'"]*['"]""", one)] == []


@pytest.mark.parametrize("names", NAMES)
def test_the_key_is_listed_after_the_correction(names: str) -> None:
    """A key is saved, taken off the list, corrected and listed, before the service is started."""
    told = Told("the port", NAMES[names], broken=True)
    run = "\n".join(commands(plan(Cause.CHANGED_WHILE_STOPPED, told)))
    order = ("reg export", "Remove-", "Set-Item", "Add-", "Start-Cluster", "Move-")

    assert sorted(order, key=run.index) == list(order)
