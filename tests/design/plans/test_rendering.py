"""Rendered steps are valid PowerShell, and names stay text."""

import pytest

from clusckpt.design import plans
from clusckpt.design.plans import PlanStep, render
from clusckpt_spec.formats import events
from tests.support.powershell.check import faults


@pytest.mark.parametrize(
    "name", ["SQL (A)", "[1] 'SQL' ?", "$(calc)*", "a\nb", "\N{RIGHT SINGLE QUOTATION MARK}"]
)
def test_commands_parse(name):
    """Every command passes the static check, for any names."""
    key = f"Software\\{name}"
    actions = [
        events.OnlineClusterResource(name),
        events.OfflineClusterResource(name),
        events.MoveClusterGroup(name, name),
        events.RegSetValueEx(name, key, name, name),
        events.RegDeleteValue(name, key, name),
        events.RegDeleteTree(name, key),
        plans.ExportKey(key),
        plans.CopyKey(name, key, key + "2"),
        plans.SetOwners(name, (name, "N2")),
        plans.add_checkpoint(name, key),
        plans.remove_checkpoint(name, key),
        plans.add_crypto_checkpoint(name, f"1\\P\\{name}"),
        plans.remove_crypto_checkpoint(name, f"1\\P\\{name}"),
    ]
    commands = [render(PlanStep(action, "")) for action in actions]

    assert [(command, fault) for command in commands for fault in faults(command)] == []
    assert all(command.isprintable() for command in commands)


def test_32_bit_view_is_named_by_its_path():
    """The commands have no parameter for the view."""
    add = plans.add_checkpoint("SQL", r"Software\X", "32")
    write = events.RegSetValueEx("N1", r"Software\X", "", 10, "32")

    assert render(PlanStep(add, "")).endswith(r"-RegistryCheckpoint 'Software\Wow6432Node\X'")
    assert render(PlanStep(write, "")).endswith(
        r"'HKLM:\Software\Wow6432Node\X' -Name '(default)' -Value 0xa -Type DWord"
    )


def test_unrunnable_step_is_a_comment_or_a_placeholder():
    """A manual step, an unsafe key name and an unknown name never run."""
    assert render(PlanStep(None, "", manual="Ask\nthem")).splitlines() == ["# Ask\\u000athem"]
    assert render(PlanStep(events.RegDeleteTree("N1", 'Software\\a"b'), "")).startswith("# ")
    assert render(PlanStep(plans.ExportKey(plans.Placeholder("KEY")), "")).startswith(
        "reg export <HKLM\\KEY> "
    )
    with pytest.raises(ValueError, match="no PowerShell command"):
        render(PlanStep(events.NodeCrash("N1"), ""))
