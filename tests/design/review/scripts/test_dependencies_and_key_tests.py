"""A review follows a script's starts and stops through dependencies, and its tests of a key."""

import json

import pytest

from tests.support.commands import run, unwrapped

DESIGN = r"""
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G1, owner: N1}, {name: G2, owner: N2}]
resources:
  - {name: Disk, group: G1}
  - {name: Payroll, group: G1, dependencies: [Disk], registry_checkpoints: [Software\Acme]}
  - {name: Web, group: G1, dependencies: [Payroll]}
  - {name: Billing, group: G2}
"""
KEY = r"HKLM:\Software\Acme"
EDIT = f"Set-ItemProperty {KEY} -Name Port -Value 1434"
CREATE = f"New-Item {KEY} -Force"
STOP, START = "Stop-ClusterResource", "Start-ClusterResource"
MEMBERS = "Get-ClusterGroup {} | Get-ClusterResource | {}".format


@pytest.fixture
def review(tmp_path):
    """Return a function that reviews the design with the lines of a script."""
    design, script = tmp_path / "cluster.yaml", tmp_path / "change.ps1"
    design.write_text(DESIGN, "utf-8")

    def with_script(lines, *options):
        script.write_text("\n".join(lines), "utf-8")
        return run("review", design, script, *options)

    return with_script


def losses(review, lines, *options):
    done = review(lines, "--format", "json", *options)
    found = [own["id"] for own in json.loads(done.stdout).get("advice", ()) if own.get("is_loss")]

    assert done.returncode == bool(found)
    return found


LOST_EDITS = {
    "a dependent starts it": [f"{STOP} Payroll", EDIT, f"{START} Web"],
    "its provider stops it": [f"{STOP} Disk", EDIT, f"{START} Payroll"],
    "a second stop saves nothing": [
        f"{STOP} Payroll",
        EDIT,
        "Stop-ClusterGroup G1",
        "Start-ClusterGroup G1",
    ],
    "an unknown start": [f"{STOP} Payroll", EDIT, f"{START} $args[0]"],
    "whatever is stopped starts some day": [f"{STOP} Payroll", EDIT, f"{START} Disk"],
    "the members of its group": [MEMBERS("G1", STOP), EDIT, MEMBERS("G1", START)],
}
KEPT_EDITS = {
    "only a dependent stops": [f"{STOP} Web", EDIT, f"{START} Web"],
    "a dependent has started it": [f"{STOP} Payroll", f"{START} Web", EDIT, f"{START} Payroll"],
    "its group has started it": [
        f"{STOP} Payroll",
        "Start-ClusterGroup G1",
        EDIT,
        f"{START} Payroll",
    ],
    "the stop of its provider saves it": [EDIT, f"{STOP} Disk", f"{START} Payroll"],
    "the members of another group": [MEMBERS("G2", STOP), EDIT, f"{START} Payroll"],
}


@pytest.mark.parametrize("name", LOST_EDITS)
def test_an_edit_between_a_stop_and_a_start_is_a_loss(name, review):
    assert losses(review, LOST_EDITS[name]) == ["edit-before-start"]


@pytest.mark.parametrize("name", KEPT_EDITS)
def test_any_other_edit_is_no_loss(name, review):
    assert losses(review, KEPT_EDITS[name]) == []


def test_an_edit_after_the_stop_of_an_unknown_resource_is_not_known(review):
    done = review([f"{STOP} $args[0]", EDIT, f"{START} Payroll"])

    assert done.returncode == 3
    assert "edit the key while the resource is online" in unwrapped(done.stdout)
    assert "harmless" not in done.stdout


@pytest.mark.parametrize(("value", "status"), [("", 3), ("/v Port /d 1", 1), ("/ve /d 1", 1)])
def test_adding_a_key_that_may_exist_is_no_certain_loss(value, status, review):
    add = rf"reg add HKLM\Software\Acme {value} /f"

    assert review([f"{STOP} Payroll", add, f"{START} Payroll"]).returncode == status


def test_pseudonyms_keep_the_starts_and_stops(review, tmp_path):
    hidden = "--stand-ins", tmp_path / "names.json"

    assert losses(review, LOST_EDITS["its provider stops it"], *hidden) == ["edit-before-start"]
    assert losses(review, KEPT_EDITS["a dependent has started it"], *hidden) == []


def test_the_headline_counts_a_loss_once(review):
    headline = unwrapped(review(LOST_EDITS["an unknown start"]).stdout.partition("\n\n")[0])

    assert "1 loss" in headline
    assert "note" not in headline
    assert "warning" not in headline


RECREATIONS = {
    "a test of a folder": rf"if (-not (Test-Path C:\Logs)) {{ {CREATE} }}",
    "an unused test": f"Test-Path {KEY}\n{CREATE}",
    "an unrelated exit": f"if (-not $args) {{ throw 'no argument' }}\n{CREATE}",
    "no dry run": f"{CREATE} -WhatIf:$false",
}
CREATIONS = {
    "a test of the key": f"if (-not (Test-Path {KEY})) {{ {CREATE} }}",
    "a stored test": f"$exists = Test-Path {KEY}\nif (-not $exists) {{ {CREATE} }}",
    "a caught error": f"try {{ Get-Item {KEY} -ErrorAction Stop }} catch {{ {CREATE} }}",
    "an else": f"if (Test-Path {KEY}) {{ 'exists' }} else {{ {CREATE} }}",
    "an exclamation mark": f"if (!(Test-Path {KEY})) {{ {CREATE} }}",
    "a comparison": f"if ((Test-Path {KEY}) -eq $false) {{ {CREATE} }}",
    "an early return": f"if (Test-Path {KEY}) {{ return }}\n{CREATE}",
    "a dry run": f"{CREATE} -WhatIf",
}


@pytest.mark.parametrize("name", RECREATIONS)
def test_forcing_the_creation_of_a_key_that_may_exist_is_a_loss(name, review):
    assert losses(review, [RECREATIONS[name]]) == ["key-recreated"]


@pytest.mark.parametrize("name", CREATIONS)
def test_creating_only_a_missing_key_is_no_loss(name, review):
    assert losses(review, [CREATIONS[name]]) == []
