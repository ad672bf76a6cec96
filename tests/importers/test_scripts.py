"""Scripts and guides: any addition may run, and a removal counts only where it always runs.

The scripts imitate public installation guides. The expected results are model-labelled.
"""

import json
import subprocess
import sys

import pytest

from clusckpt.importers.detection import read_facts
from clusckpt.importers.scripts.source import MAX_SCRIPT_BYTES
from tests.support.commands import run
from tests.support.importers.reviews import HEALTHY, review, saved
from tests.support.samples import TEST_DATA

DESIGNS = TEST_DATA / "designs/spellings-and-mistakes"
BIRCH = DESIGNS / "birch.yaml"
KEY = r"SOFTWARE\Birch"
ADD_KEY = "Add-ClusterCheckpoint -ResourceName Stock -RegistryCheckpoint"
ADD = f"{ADD_KEY} '{KEY}'"
REMOVE = f"Remove-ClusterCheckpoint -ResourceName Stock -CheckpointName '{KEY}' -Force"
EXE_ADD, EXE_REMOVE = (f'cluster res Stock /{verb}check:"{KEY}"' for verb in ("add", "remove"))
SAFE = r"'SOFTWARE\Other'"


def status_of(folder, script):
    """Return the exit status for a script that follows a design without a collision."""
    return run("review", BIRCH, saved(folder, f"{script}\n")).returncode


@pytest.mark.parametrize(
    ("name", "status", "message"),
    [
        ("install-and-uninstall.ps1", 1, "Ledger and Stock share a key"),
        ("key-in-variable.ps1", 1, "Ledger and Stock share a key"),
        ("role-command.ps1", 1, "Ledger and Orders share a key"),
        ("guide-page.md", 1, "GateRole and Ledger share a key"),
        ("edit-before-first-start.ps1", 1, "edits a checkpointed key before it starts"),
    ],
)
def test_sample_script_is_read_completely(name, status, message):
    actual, text, unreadable = review(BIRCH, DESIGNS / name)

    assert (actual, unreadable) == (status, [])
    assert message in text


@pytest.mark.parametrize(
    "script",
    [
        f"if ($Install) {{ {ADD} }}",
        f"function Add-AppCheckpoint {{\n  {ADD}\n}}\n{REMOVE}\nAdd-AppCheckpoint",
        f"<#\n.EXAMPLE\nPS C:\\> .\\install.ps1\nName  State\n----  -----\n#>\n{ADD}",
        f"[CmdletBinding()]\nparam()\n{ADD}",
        f"$vendor = 'Birch'\n{ADD_KEY} \"SOFTWARE\\$vendor\"",
        f"$vendor = 'Birch'\n{ADD_KEY} \"SOFTWARE\\$($vendor)\"",
        f"$vendor = 'Birch'\n{ADD_KEY} SOFTWARE\\$vendor",
        f"$vendor = 'Birch'\n{ADD_KEY} ('SOFTWARE\\' + $vendor)",
        f"$key = {SAFE}\n{ADD_KEY} $key\n$key = '{KEY}'\n{ADD_KEY} $key",
        f"[string]$script:Key = '{KEY}'\nInvoke-Command N1 {{ {ADD_KEY} $using:key }}",
        f"$p = @{{\n  ResourceName = 'Stock' # name\n  Reg = '{KEY}'\n}}\nAdd-ClusterCheckpoint @p",
        f"$app = @{{ Key = '{KEY}' }}\n{ADD_KEY} $app.Key",
        f"$keys = @(\n  {SAFE}\n  '{KEY}'\n)\nforeach ($key in $keys) {{ {ADD_KEY} $key }}",
        f"Get-ClusterResource -Name Stock |\n  Add-ClusterCheckpoint -Reg '{KEY}'",
        f"$r = Get-ClusterResource Stock\n$r | Add-ClusterCheckpoint -Reg '{KEY}'",
        f"$r = Get-ClusterResource Stock\nAdd-ClusterCheckpoint $r.Name -Reg '{KEY}'",
        f"FailoverClusters\\{ADD}",
        ADD.replace(" -R", " `\r\n    -R"),
        ADD.replace(" -R", " ` \n    -R"),
        ADD.replace(" -Reg", "\n-Reg"),
        f"{ADD_KEY} 'HKLM:\\{KEY}'",
        f"{ADD_KEY} 'Computer\\HKEY_LOCAL_MACHINE\\{KEY}'",
        f"$key = '{KEY}'\n& cluster.exe res 'Stock' /addcheck:$key",
        f"$name = 'Stock'\nif ($true) {{\n  cluster . res $name /addcheckpoints:\"{KEY}\"\n}}",
        f"Don't forget this step:\n\n{ADD}\n\nThat's all.",
        f"switch ($m) {{ 'a' {{ {ADD} }} default {{ exit }} }}",
        f"```ps\n$key = '{KEY}'\n```\n\nThen:\n\n1. Run\n   ```\n   {ADD_KEY} $key\n   ```",
        f"| Step | Time |\n|---|---|\n| 1 | 2 |\n\n```\n{ADD}\n```",
    ],
)
def test_addition_is_read(tmp_path, script):
    """An addition collides wherever it is and however its arguments are written."""
    assert status_of(tmp_path, script) == 1


@pytest.mark.parametrize(("add", "remove"), [(ADD, REMOVE), (f"$a = 1\n{EXE_ADD}", EXE_REMOVE)])
@pytest.mark.parametrize(
    "form",
    [
        "if ($Uninstall) {\n%s\n}",
        "if ($a) { Get-Date } else {\n%s\n}",
        "foreach ($n in $nodes) {\n%s\n}",
        "while ($a) {\n%s\n}",
        "try {\n%s\n} catch { }",
        "try { Get-Date } catch {\n%s\n}",
        "trap {\n%s\n}",
        "function Uninstall {\n%s\n}",
        "$undo = {\n%s\n}",
        "if (-not $Uninstall) { return }\n%s",
        "if ($a) { exit 0 }\n%s",
        "function Stop-Here { exit }\nStop-Here\n%s",
        "Test-Path x || exit\n%s",
        "Test-Path x && %s",
        "<#\n%s\n#>",
        "# %s",
        "$help = @'\n%s\n'@",
        "$WhatIfPreference = $true\n%s",
        "if ($a) {\n%s",
        "To uninstall, don't forget:\n%s",
    ],
)
def test_conditional_removal_hides_no_collision(tmp_path, add, remove, form):
    assert status_of(tmp_path, f"{add}\n{form % remove}") == 1


@pytest.mark.parametrize(
    "script",
    [
        f"{ADD}\n{REMOVE} -WhatIf",
        f"{ADD}\n{REMOVE} -WhatIf:$DryRun",
        f"{ADD}\n{REMOVE} -Confirm",
        f"{ADD}\n{REMOVE} -Cluster Test",
        f"{ADD}\n{REMOVE} -Cluster $other",
        f"{ADD}\nGet-ClusterResource Stock -Cluster Test | {REMOVE}",
        f"{ADD}\nGet-ClusterGroup Old | Get-ClusterResource Stock | {REMOVE}",
        f"{ADD}\n$old | {REMOVE}",
        f"{ADD}\nTo uninstall run\n{REMOVE}",
        f"## Install\n\n    {ADD}\n\n## Uninstall\n\n    {REMOVE}",
        f"## Install\n```\n{ADD}\n```\n## Uninstall\n```\n{REMOVE}\n```",
        f"## Install\n```\nPS C:\\> {ADD}\n```\n## Uninstall\n```\nPS C:\\> {REMOVE}\n```",
        f"@echo off\n{EXE_ADD}\ngoto :eof\n:uninstall\n{EXE_REMOVE}",
        f'{EXE_ADD}\nif "%1"=="/u" (\n{EXE_REMOVE}\n)',
        f"PS C:\\> {ADD}\nif ($Uninstall) {{\n  {REMOVE}\n}}",
        f"PS C:\\> {ADD}\nPS C:\\> if ($Uninstall) {{\n  {REMOVE}\n}}",
        f"PS C:\\> {ADD}\n<#\n{REMOVE}\n#>",
    ],
)
def test_conditional_removal_in_other_forms_hides_no_collision(tmp_path, script):
    """The same holds for options, guides, batch files and scripts pasted into a transcript."""
    assert status_of(tmp_path, script) == 1


@pytest.mark.parametrize(
    "script",
    [
        f"{ADD}\n{REMOVE}",
        f"{ADD}\nGet-ClusterResource Stock | Remove-ClusterCheckpoint -Check '{KEY}'",
        f"if ($a) {{ {ADD} }}\nfunction f {{ return }}\n$null = {REMOVE} -Confirm:$false",
        f"$key = '{KEY}'\n{EXE_ADD}\ncluster res Stock /removecheck:$key",
        f"<#\n{ADD}\n#>\n# {ADD}\nGet-Date",
        f'$checkpointKey = {SAFE}\nWrite-Host "Adding the checkpoint"\n{ADD_KEY} $checkpointKey',
        "Add-ClusterGenericServiceRole -ServiceName $service -StaticAddress 10.0.0.1",
    ],
)
def test_script_without_collision_passes(tmp_path, script):
    """Comments, messages and certain removals do not block a clean verdict."""
    assert status_of(tmp_path, script) == 0


@pytest.mark.parametrize(
    "script",
    [
        f"{ADD_KEY} $key",
        f"param($key = {SAFE})\n{ADD_KEY} $key",
        f"$key = {SAFE}\nfunction f($key) {{ {ADD_KEY} $key }}",
        f"$key = {SAFE}\nif ($a) {{ $key = '{KEY}' }}\n{ADD_KEY} $key",
        f"if ($a) {{ $key = '{KEY}' }} else {{ $key = {SAFE} }}\n{ADD_KEY} $key",
        f"$key = {SAFE}\nwhile ($a) {{ {ADD_KEY} $key; $key = '{KEY}' }}",
        f"function f {{ $script:key = '{KEY}' }}\n$key = {SAFE}\nf\n{ADD_KEY} $key",
        f"$key = 'SOFTWARE'\n$key += '\\Other'\n{ADD_KEY} $key",
        f"$key = {SAFE}\n$key, $b = '{KEY}', 1\n{ADD_KEY} $key",
        f"$key = {SAFE}\n. .\\settings.ps1\n{ADD_KEY} $key",
        f"$key = {SAFE}\nSet-Variable key '{KEY}'\n{ADD_KEY} $key",
        f"$key = {SAFE}\nforeach ($key in Get-Content k) {{ {ADD_KEY} $key }}",
        f"$key = 'SOFTWARE\\BirchX'\n{ADD_KEY} $key.TrimEnd('X')",
        f"$key = 'SOFTWARE\\Other'\n{ADD_KEY} $key\\..",
        f"$p = @{{ Reg = {SAFE} }}\n$p.Reg = '{KEY}'\nAdd-ClusterCheckpoint Stock @p",
        f"$p = @{{ Reg = {SAFE} }}\n$q = $p\n$q.Reg = '{KEY}'\nAdd-ClusterCheckpoint Stock @p",
        f"$p = @{{ Name = 'A' }}\n$p.Add($n, '{KEY}')\nAdd-ClusterGenericServiceRole @p",
        "Add-ClusterGenericServiceRole @PSBoundParameters",
        f"Add-ClusterGenericServiceRole -ServiceName Ledger -CheckpointKey {SAFE}",
        f"```\n$key = '{KEY}'\n```\nor\n```\n$key = {SAFE}\n```\n```\n{ADD_KEY} $key\n```",
        f"function Main($key) {{ Go }}\n$key = {SAFE}\nfunction Go {{ {ADD_KEY} $key }}",
        f"{ADD_KEY} {SAFE}\nWrite-Host $resource.AddRegistryCheckpoint($key)",
        f"Stock {KEY}\n{ADD_KEY} {SAFE}",
        f'{ADD_KEY} "SOFTWARE\\$env:VENDOR"',
        f'{ADD_KEY} "SOFTWARE\\$(Get-Vendor)"',
        f"{ADD_KEY} 'SOFTWARE\\<vendor>'",
        f"{ADD_KEY} 'HKCU:\\{KEY}'",
        f"Get-ClusterResource | Add-ClusterCheckpoint -Reg {SAFE}",
        f"Get-ClusterResource S* | Add-ClusterCheckpoint -Reg {SAFE}",
        f"Set-Alias acc Add-ClusterCheckpoint\nacc Stock -Reg '{KEY}'",
        f'Invoke-Expression "{ADD_KEY} $key"',
        f"{ADD_KEY} {SAFE}\n$resource.AddRegistryCheckpoint($key)",
        "$a = 1\ncluster res Stock /addcheck:$key",
        "$key = 1\n" + '$key = "$key$key"\n' * 60 + f"{ADD_KEY} $key",
        f"{ADD_KEY} {'(' * 400}$key{')' * 400}",
    ],
)
def test_unresolved_script_is_reported_as_unknown(tmp_path, monkeypatch, script):
    monkeypatch.setattr("clusckpt.importers.powershell.variables.MAX_STEPS", 2_000)

    assert status_of(tmp_path, script) == 3


@pytest.mark.parametrize("cmdlet", ["ServiceRole -ServiceName S", "ApplicationRole -CommandLine a"])
@pytest.mark.parametrize("prompt", ["", "PS C:\\> "])
@pytest.mark.parametrize(
    "keys",
    [
        r"-CheckpointKey 'SOFTWARE\A', 'SOFTWARE\B'",
        r"-check SOFTWARE\A,SOFTWARE\B",
        r"-Storage Disk1, Disk2 -CheckpointKey SOFTWARE\A, SOFTWARE\B",
        r'-Ch @("SOFTWARE\A", "HKLM\SOFTWARE\B") -StaticAddress 10.0.0.1',
        r"-CheckpointKey:'SOFTWARE\A','SOFTWARE\B'",
    ],
)
def test_checkpoint_key_parameter_adds_keys_to_new_role(tmp_path, cmdlet, prompt, keys):
    """Each key of -CheckpointKey belongs to the new role, whose list stays incomplete."""
    facts = read_facts(saved(tmp_path, f"{prompt}Add-ClusterGeneric{cmdlet} -Name R {keys}\n"))

    (resource,) = facts.resources
    assert [entry.key for entry in resource.registry_checkpoints] == [r"SOFTWARE\A", r"SOFTWARE\B"]
    assert (resource.name, resource.whole, facts.unread) == ("R", frozenset(), ())


def test_oversized_script_hides_no_collision(tmp_path):
    padding = "x" * MAX_SCRIPT_BYTES

    assert status_of(tmp_path, f"{ADD}\nif ($a) {{\n{REMOVE}\n}}\n\n{padding}") == 1


EDIT = r"Set-ItemProperty -Path HKLM:\SOFTWARE\Birch\Ledger\Log -Name Level -Value 1"
STOP, START = "Stop-ClusterResource Ledger", "Start-ClusterResource Ledger"
READD = r"Add-ClusterCheckpoint Ledger -Reg SOFTWARE\Birch\Ledger"


@pytest.mark.parametrize("hidden", [False, True])
@pytest.mark.parametrize(
    ("lines", "warns"),
    [
        ([STOP, EDIT, START], True),
        ([r'reg add "HKLM\SOFTWARE\Birch\Ledger" /v A /d 1', "Start-ClusterGroup G1"], True),
        ([r"$p = @{ Path = 'HKLM:\SOFTWARE\Birch\Ledger' }", "New-ItemProperty @p", START], True),
        ([START, EDIT], False),
        ([EDIT, STOP, START], False),
        ([EDIT, "Stop-ClusterGroup G1", START], False),
        ([EDIT, READD, START], False),
        ([EDIT, "Start-ClusterResource Stock"], False),
        ([EDIT.replace("Ledger", "Ledger2"), START], False),
        ([r"reg query HKLM\SOFTWARE\Birch\Ledger", START], False),
    ],
)
def test_edit_overwritten_by_start_gets_a_warning(tmp_path, lines, warns, hidden):
    """Only an edit that the start overwrites gets the warning, also with pseudonyms."""
    options = ["--stand-ins", tmp_path / "names.json"] if hidden else []
    script = saved(tmp_path, "\n".join(lines))

    report = run("review", BIRCH, script, "--format", "json", *options).stdout

    assert (
        "edit-before-start" in [item["id"] for item in json.loads(report).get("advice", [])]
    ) == warns
    assert ("Ledger" not in report and "Birch" not in report) == hidden


def test_parser_is_imported_only_for_scripts(tmp_path):
    """A review of a transcript without edits does not load tree-sitter."""
    code = (
        "import sys; from clusckpt.importers.detection import read_facts; "
        "read_facts(sys.argv[1]); print('tree_sitter' in sys.modules)"
    )
    command = [sys.executable, "-c", code, str(saved(tmp_path, HEALTHY))]

    assert subprocess.check_output(command, text=True).strip() == "False"  # noqa: S603
