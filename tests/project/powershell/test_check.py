"""Test that the static checker finds what a cmdlet would reject, prompt about or misinterpret."""

import pytest

from tests.support.powershell.check import faults

REMOVE = "Remove-ClusterCheckpoint -ResourceName 'R' -Force"


@pytest.mark.parametrize(
    ("source", "fault"),
    [
        ("Get-ClusterGroup 'G' )", "a syntax error"),
        ("Get-ClusterGruop", "Get-ClusterGruop: there is no such cmdlet"),
        (
            "Get-ClusterAffinityRule",
            "Get-ClusterAffinityRule: Windows Server 2016, 2019 does not have it",
        ),
        (
            "Add-ClusterScaleOutFileServerRole -Infrastructure",
            (
                "Add-ClusterScaleOutFileServerRole: Windows Server 2016 has no parameter "
                "-Infrastructure"
            ),
        ),
        (
            "Start-ClusterResource -Name 'R' -Force",
            "Start-ClusterResource: there is no parameter -Force",
        ),
        ("Get-ClusterGroup -Name", "Get-ClusterGroup: -Name has no value"),
        ("Get-ClusterGroup -Name 'A' -name 'B'", "Get-ClusterGroup: -Name is there twice"),
        ("Get-ClusterGroup 'A' 'B'", "Get-ClusterGroup: no parameter takes 'B'"),
        (
            f"{REMOVE} -RegistryCheckpoint $key",
            (
                "Remove-ClusterCheckpoint: -RegistryCheckpoint is a switch, and $key is taken for "
                "something else"
            ),
        ),
        (
            f"$one = @{{ CryptoCheckpointKey = 'K' }}; {REMOVE} @one",
            "Remove-ClusterCheckpoint: there is no parameter -CryptoCheckpointKey",
        ),
        (
            "Remove-ClusterCheckpoint -ResourceName 'R'",
            "Remove-ClusterCheckpoint: it may ask for confirmation: say -Force",
        ),
        (
            "Stop-ClusterNode -Name 'N'",
            "Stop-ClusterNode: it may ask for confirmation: say -Confirm:$false",
        ),
        (
            "Start-ClusterResource -Name 'R' -Wait 'long'",
            "Start-ClusterResource: -Wait takes a Int32, not 'long'",
        ),
        (
            "Start-ClusterResource -Name 'R','S'",
            "Start-ClusterResource: -Name takes a String, not 'R','S'",
        ),
        (
            "Set-ClusterParameter -Multiple 'R'",
            "Set-ClusterParameter: -Multiple takes a Hashtable, not 'R'",
        ),
        (
            "Set-ClusterStorageSpacesDirect -CacheModeHDD 'Fast'",
            (
                "Set-ClusterStorageSpacesDirect: -CacheModeHDD takes one of ReadOnly, WriteOnly, "
                "ReadWrite, not 'Fast'"
            ),
        ),
        ("Get-ClusterGroup -Name '[1]'", "Get-ClusterGroup: -Name may take '[1]' for a wildcard"),
        (
            "Add-ClusterResource -Name 'R' -Group 'G'",
            "Add-ClusterResource: -ResourceType is missing",
        ),
        ("'C' | Get-Cluster", "Get-Cluster: it takes nothing from the pipeline"),
        (
            "Get-ClusterGroup | Get-ClusterCheckpoint",
            "Get-ClusterCheckpoint: it takes no ClusterGroup from the pipeline",
        ),
        (
            "Copy-Item 'HKLM:\\Software\\X [1]' $there",
            "Copy-Item: the path may be taken for a wildcard: say -LiteralPath",
        ),
    ],
)
def test_faults_are_reported_with_line_and_cmdlet(source: str, fault: str) -> None:
    assert faults(f"# A comment.\n{source}") == [f"line 2: {fault}"]


@pytest.mark.parametrize(
    "source",
    [
        "Get-ClusterResource -Cluster C | Get-ClusterCheckpoint -RegistryCheckpoint 2>$null",
        f"{REMOVE} -RegistryCheckpoint -CheckpointName 'Software\\X' -ErrorAction Stop",
        "$one = @{ Node = 'N' }\n$group | Move-ClusterGroup @one -Wait 5",
        "$made | Set-ClusterParameter -Multiple @{ CommandLine = 'x' }",
        "Stop-ClusterNode -Name 'N','M' -Confirm:$false",
        "Add-ClusterResource -Name 'R [1]' -Group 'G' -ResType 'Generic Application'",
        "function Get-ClusterSize { (Get-ClusterNode).Count }\nGet-ClusterSize",
        "Copy-Item -LiteralPath 'HKLM:\\Software\\X [1]' -Destination $there -Recurse",
    ],
)
def test_valid_commands_pass(source: str) -> None:
    """Commands that every release accepts as intended, without a prompt, have no fault."""
    assert faults(source) == []
