"""Add-ClusterCheckpoint and Remove-ClusterCheckpoint in transcripts and scripts."""

import pytest

from clusckpt.importers.detection import read_facts
from tests.support.importers.reviews import HEALTHY, review, saved

KEY = "Software\\Acme\\App"
ADD = f'Add-ClusterCheckpoint -ResourceName "Stock Service" -RegistryCheckpoint "{KEY}"'
REMOVE = f'Remove-ClusterCheckpoint -ResourceName "Stock Service" -CheckpointName "{KEY}"'
COLLIDING = HEALTHY.replace("Acme\\Stock", "Acme\\App")
LISTING = HEALTHY[HEALTHY.index("PS C:\\> Get-ClusterCheckpoint") :]


@pytest.mark.long(
    keep=[
        "Add-ClusterCheckpoint -Resou*",
        "command5-",
        "command4-PS>",
        "*-Resource:'Stock Service'-",
    ]
)
@pytest.mark.parametrize("prompt", ["PS C:\\> ", "PS>", "[NODE1]: PS C:\\Users> ", ""])
@pytest.mark.parametrize(
    "command",
    [
        ADD,
        ADD.lower(),
        f"{ADD} > $null",
        f"$null = {ADD}",
        f"{ADD} -Verbose # the shared key",
        f"{ADD}; Get-Date",
        ADD.replace(" -Reg", " `\n>> -Reg"),
        ADD.replace(" -Reg", " `\n    -Reg"),
        ADD.replace(" -Reg", "\n-Reg"),
        ADD.replace(" -R", " \N{EN DASH}R").replace('"', "\u201d"),
        f"Add-ClusterCheckpoint 'Stock Service' -Reg {KEY}",
        f"Add-ClusterCheckpoint -RegistryCheckpoint:{KEY} -Resource:'Stock Service'",
        f"Get-ClusterResource 'Stock Service' | Add-ClusterCheckpoint -RegistryCheckpoint {KEY}",
    ],
)
def test_added_checkpoint_collides(tmp_path, prompt, command):
    """The command counts, however it is written."""
    status, _, unreadable = review(saved(tmp_path, f"{HEALTHY}{prompt}{command}\n"))

    assert (status, unreadable) == (1, [])


@pytest.mark.parametrize(
    "command",
    [
        ADD.replace(KEY, "$key"),
        ADD.replace('"Stock Service"', "$name"),
        "Add-ClusterCheckpoint @arguments",
        f"$all | ForEach-Object {{ {ADD} }}",
        f"Get-ClusterResource | Add-ClusterCheckpoint -RegistryCheckpoint {KEY} | Out-Null",
        f"Invoke-Command NODE2 {{\n  {ADD}.$suffix\n}}",
        f"{ADD} -Unknown 1",
        f"{ADD}\n^C",
        "Get-ClusterCheckpoint | Remove-ClusterCheckpoint -Force",
        REMOVE.replace("App", "*"),
    ],
)
def test_unresolved_command_blocks_the_verdict(tmp_path, command):
    """It blocks the verdict, also beside a complete file, until a complete list follows."""
    text = f"{HEALTHY}PS C:\\> {command}\n\n"
    assert review(saved(tmp_path, text))[0] == 3
    assert review(saved(tmp_path, HEALTHY, name="complete.txt"), saved(tmp_path, text))[0] == 3

    assert review(saved(tmp_path, text + LISTING))[0] == 0


@pytest.mark.parametrize(
    ("text", "status"),
    [
        (f"PS C:\\> {REMOVE} -Force", 0),
        (f"PS C:\\> {REMOVE} -RegistryCheckpoint -Confirm:$false", 0),
        (f"PS C:\\> {REMOVE} -WhatIf", 1),
        (f"PS C:\\> {REMOVE}\n[Y] Yes  [N] No  [S] Suspend  [?] Help (default is Y): n", 1),
        (f"PS C:\\> {REMOVE}\nRemove-ClusterCheckpoint : Access is denied.", 1),
        (f"Should I run `{REMOVE}`?", 1),
        (f"# {REMOVE}", 1),
        (f"PS C:\\> # {REMOVE}", 1),
    ],
)
def test_removal_counts_only_if_it_ran(tmp_path, text, status):
    """A simulated, declined, failed or merely quoted removal ends no collision."""
    assert review(saved(tmp_path, f"{COLLIDING}{text}\n"))[0] == status


@pytest.mark.parametrize("form", ["1. {}", "- `{}`", "    PS C:\\> {}", "**{}**"])
def test_command_inside_markup_is_found(tmp_path, form):
    """Markup around a command does not hide it."""
    status, _, unreadable = review(saved(tmp_path, f"{HEALTHY}{form.format(ADD)}\n"))

    assert (status, unreadable) == (1, [])


def test_script_removals_and_additions_are_applied(tmp_path):
    """A script removes a checkpoint and adds it again, and adds one of a key container."""
    key = "SYSTEM\\CurrentControlSet\\Services\\MSSQL$A"
    script = (
        f"Remove-ClusterCheckpoint -ResourceName A -CheckpointName '{key}'\n"
        f"Add-ClusterCheckpoint -ResourceName A -RegistryCheckpoint '{key}'\n"
        "Get-ClusterResource -Name A | Add-ClusterCheckpoint -CryptoCheckpointName 'P 1' "
        "-CryptoCheckpointType 1 -CryptoCheckpointKey K\n"
    )

    facts = read_facts(saved(tmp_path, script))

    (resource,) = facts.resources
    assert [entry.key for entry in resource.registry_checkpoints] == [key]
    assert (resource.crypto_checkpoints, facts.unread) == (("1\\P 1\\K",), ())
    assert not resource.whole
