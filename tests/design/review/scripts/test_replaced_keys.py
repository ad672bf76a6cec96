"""Only a real test excuses `New-Item -Force`, and a pass says what it assumes of a computed key."""

import re

import pytest

from clusckpt import review
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "scripts/computed-keys"
DESIGN = DATA / "design.yaml"
KEY = r"HKLM:\SOFTWARE\Contoso\DocFlow"

LOSSES = {
    "helper-unguarded.bad",
    "removed-param-newitem.bad",
    "removed-readd-passive-param.bad",
    "removed-regdelete-param.bad",
    "try-stop-edit.bad",
}
KNOWN_WRONG_PASSES = {
    "for-node.bad",
    "mandatory-regpath.bad",
    "param-after-file-test.bad",
    "passive-remove-param.bad",
    "passive-unknown-key.bad",
    "removed-localhost-and-local.bad",
    "typo-owner.bad",
    "typo-param-key.bad",
}
CORRECT_BUT_NOT_KNOWN = {
    "getitemproperty-guard.ok",
    "guard-in-both-branches.ok",
    "migrate-clean-old-value.ok",
    "reg-query-guard.ok",
    "remote-test-remote-create.ok",
}


def expected_status(name):
    if name.endswith(".ok"):
        return 3 if name in CORRECT_BUT_NOT_KNOWN else 0
    if name in KNOWN_WRONG_PASSES:
        return 0
    return 1 if name in LOSSES else 3


@pytest.fixture
def script(tmp_path):
    """Return a function that saves some lines as a script."""

    def saved(*lines, name="fix.ps1"):
        (tmp_path / name).write_text("\n".join(lines), "utf-8")
        return tmp_path / name

    return saved


@pytest.mark.parametrize("path", matching(DATA, "*.ps1", "*.cmd"), ids=lambda path: path.stem)
def test_the_status_of_a_script(path):
    design = DATA / "design-4nodes.yaml" if "possible-owners" in path.stem else DESIGN

    assert review([design, path]).status == expected_status(path.stem)


@pytest.mark.parametrize(
    "name", ["reg-query-guard.ok", "childitem-filter.bad", "param-product.bad"]
)
def test_the_advice_is_to_use_test_path(name):
    assert "use Test-Path" in unwrapped(run("review", DESIGN, DATA / f"{name}.ps1").stdout)


@pytest.mark.parametrize(
    ("code", "is_assumed"),
    [
        ("New-Item $RegPath -Force", True),
        ("Remove-Item $RegPath -Recurse", True),
        ("reg delete $RegPath /f", True),
        ("Invoke-Command -ComputerName APP01 { New-Item $using:RegPath -Force }", True),
        ("$RegPath | Remove-Item -Recurse", True),
        ("function Reset($Target) { New-Item $Target -Force }; Reset $RegPath", True),
        ("Start-Job { Remove-Item $RegPath -Recurse }", True),
        ("New-Item $RegPath", False),
        ("Set-ItemProperty $RegPath -Name Port -Value 1", False),
        (rf"Remove-Item {KEY}\Cache -Recurse", False),
        ("Remove-Item $LogFile", False),
    ],
)
def test_a_pass_states_that_a_computed_key_is_taken_to_be_no_root(code, is_assumed, script):
    report = review([DESIGN, script("param($RegPath, $LogFile)", code)])

    assert report.status == 0
    assert any("root of a checkpoint" in text for text in report.assumptions) == is_assumed


def test_a_computed_key_that_is_reported_is_not_assumed_to_be_another():
    report = review([DESIGN, DATA / "param-product.bad.ps1"])

    assert not any("root of a checkpoint" in text for text in report.assumptions)


@pytest.mark.parametrize(
    ("code", "status"),
    [
        ('New-Item "${Path}" -Force', 3),
        ("Invoke-Command -ComputerName APP01 { New-Item $using:Path -Force }", 3),
        ("$Path | Remove-Item -Recurse", 3),
        ('Remove-Item "$($Path)" -Recurse', 3),
        ("New-Item -Path $Path -Name Cache -Force", 0),
        ("$Path = Join-Path $Path Cache; $Path | Remove-Item -Recurse", 0),
        ("New-Item -ItemType Directory -Force -Path (Get-ItemPropertyValue $Path -Name Logs)", 0),
        ("Remove-Item (Get-ItemProperty $Path).Cache -Recurse", 0),
    ],
)
def test_a_default_counts_only_for_the_path_itself(code, status, script):
    assert review([DESIGN, script(f"param($Path = '{KEY}')", code)]).status == status


@pytest.mark.parametrize(
    "edit",
    [
        f"Set-ItemProperty {KEY} -Name Port -Value 1",
        f"Remove-ItemProperty {KEY} -Name Port",
        rf"Remove-Item {KEY}\Cache -Recurse",
        rf"New-Item {KEY}\Cache -Force",
    ],
)
def test_after_a_removal_an_edit_must_reach_every_node(edit, script):
    removal = (DATA / "removed-all.ok.ps1").read_text("utf-8").splitlines()[0]

    def status(code):
        return review([DESIGN, script(removal, code)]).status

    assert status(edit) == (1 if edit.startswith("Set") else 3)
    assert status(f"Invoke-Command -ComputerName APP01 {{ {edit} }}") == 3
    assert status(f"Invoke-Command -ComputerName APP01, APP02 {{ {edit} }}") == 0


def test_an_accepted_loss_hides_no_other_edit_of_its_line(script):
    lines = [
        f"function Set-V($n) {{ Set-ItemProperty {KEY} -Name $n -Value 1 }}",
        "Stop-ClusterResource 'DocFlow Engine'; Set-V A; Start-ClusterResource 'DocFlow Engine'",
    ]
    more = "if ($Full) { Stop-ClusterGroup 'DocFlow Role' }", "Set-V B"
    printed = re.search(r"- \{fingerprint.*\}", run("review", DESIGN, script(*lines)).stdout)[0]
    entry = printed.replace("YYYY-MM-DD", "2999-01-01")
    baseline = script("format: clusckpt-baseline/1", "accepted:", entry, name="baseline.yaml")

    assert run("review", DESIGN, script(*lines), "--baseline", baseline).returncode == 0
    assert run("review", DESIGN, script(*lines, *more), "--baseline", baseline).returncode == 3


@pytest.mark.parametrize(
    ("command", "status"),
    [
        ('cluster res "DocFlow Engine" \u2013addcheck:Software\\Other', 3),
        ("Set-Registry -Key $k -Name Port -Data 3", 3),
        ("Get-Date", 0),
    ],
)
def test_a_command_below_an_event_is_found(command, status, script):
    event = script(
        "Event ID: 1024",
        "Source: ClusSvc",
        "Description: The registry checkpoint for cluster resource 'DocFlow Engine' could not be "
        r"restored to registry key HKEY_LOCAL_MACHINE\SOFTWARE\Contoso\DocFlow. The resource may "
        "not function correctly.",
        "",
        rf"PS C:\> {command}",
        name="event.txt",
    )

    assert review([DESIGN, event]).status == status


def test_the_advice_for_the_comment_names_all_that_it_promises(script):
    report = unwrapped(run("review", DESIGN, script("Install-Product -Quiet")).stdout)

    assert_facts(report, "no checkpoint or owner", "stops no resource", "a checkpointed key")
