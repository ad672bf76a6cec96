"""A script that would end only a part of a collision leaves the real finding in the report."""

import json

import pytest

from tests.support.commands import run, unwrapped

OUTPUT = r"""
PS C:\> Get-ClusterNode

Name State Type
---- ----- ----
A1   Up    Node
B1   Up    Node

PS C:\> Get-ClusterGroup

Name OwnerNode State
---- --------- -----
Pay  A1        Online
Bill B1        Online
Ship B1        Online

PS C:\> Get-ClusterResource

Name    State  OwnerGroup ResourceType
----    -----  ---------- ------------
Payroll Online Pay        Generic Service
Billing Online Bill       Generic Service
Orders  Online Ship       Generic Service

PS C:\> Get-ClusterResource | Get-ClusterOwnerNode

ClusterObject OwnerNodes
------------- ----------
Payroll       {A1, B1}
Billing       {A1, B1}
Orders        {A1, B1}

PS C:\> Get-ClusterCheckpoint

Resource Name
-------- ----
Payroll  SOFTWARE\Acme
Billing  SOFTWARE\Acme
Orders   SOFTWARE\Acme

"""
REMOVAL = r"Remove-ClusterCheckpoint -ResourceName Billing -CheckpointName 'Software\Acme'"
RESTRICTION = """
Set-ClusterOwnerNode -Resource Billing -Owners B1
Set-ClusterOwnerNode -Resource Payroll -Owners A1
"""


@pytest.fixture(autouse=True)
def _in_folder_with_inputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, text in {
        "cluster.txt": OUTPUT,
        "remove.ps1": REMOVAL,
        "own.ps1": RESTRICTION,
    }.items():
        (tmp_path / name).write_text(text, "utf-8")


def report(*arguments):
    return json.loads(run("review", "cluster.txt", *arguments, "--format", "json").stdout)


def severities(*arguments):
    return {own["fingerprint"]: own["severity"] for own in report(*arguments)["findings"]}


@pytest.mark.parametrize("script", ["remove.ps1", "own.ps1"])
def test_the_real_finding_keeps_its_fingerprint_and_severity(script):
    assert [*severities().values()] == ["now"]
    assert severities(script).items() >= severities().items()
    assert run("review", "cluster.txt", script).returncode == 1


def test_the_pair_that_the_script_leaves_is_a_finding_too():
    text = unwrapped(run("review", "cluster.txt", "remove.ps1").stdout)

    assert [*severities("remove.ps1").values()] == ["now", "one-failure"]
    assert "The script ends part of the collision of Billing, Orders, Payroll" in text


def test_sarif_has_the_caution_about_the_script():
    (log,) = json.loads(run("review", "cluster.txt", "remove.ps1", "--format", "sarif").stdout)[
        "runs"
    ]
    notifications = log["invocations"][0]["toolExecutionNotifications"]

    assert any("ends part of the collision" in own["message"]["text"] for own in notifications)


def test_a_report_lists_the_checkpoint_that_a_script_has_not_yet_removed():
    listed = {root["resource"] for root in report("remove.ps1")["checkpoints"]}

    assert listed == {"Payroll", "Billing", "Orders"}
