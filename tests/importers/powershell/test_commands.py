"""Test command parsing: output is complete only if every word of its command is understood."""

from dataclasses import replace

import pytest

from clusckpt.importers.facts import ALL_KINDS, Kinds
from clusckpt.importers.powershell.commands import ParsedCommand, parse_commands
from clusckpt_model.state import CheckpointKind

REGISTRY = frozenset({CheckpointKind.REGISTRY})


@pytest.mark.parametrize(
    ("command", "kinds"),
    [
        ("Get-ClusterCheckpoint", ALL_KINDS),
        ("get-clustercheckpoint -Cluster C1 | ft -auto | Out-String -Width 4096", ALL_KINDS),
        ("Get-ClusterCheckpoint | Select-Object Resource, Name | Sort Name", ALL_KINDS),
        ("Get-ClusterCheckpoint | fl *", ALL_KINDS),
        ("Get-ClusterCheckpoint -RegistryCheckpoint | ConvertTo-Json -Depth 4", REGISTRY),
        ("Get-ClusterResource | Get-ClusterCheckpoint", ALL_KINDS),
        ("Get-ClusterResource * | Get-ClusterCheckpoint", ALL_KINDS),
        ("Get-Cluster C1 | Get-ClusterResource | Get-ClusterCheckpoint", ALL_KINDS),
        ("Get-ClusterGroup | Get-ClusterResource | Get-ClusterCheckpoint", ALL_KINDS),
    ],
)
def test_unfiltered_command_lists_everything(command: str, kinds: Kinds) -> None:
    """Formatting commands, and pipelines over all groups or resources, omit nothing."""
    (asked,) = parse_commands(command)

    assert (asked.kind, asked.names, asked.checkpoints) == ("checkpoint", (), kinds)
    assert asked.whole


@pytest.mark.parametrize(
    ("command", "of", "names"),
    [
        ('Get-ClusterCheckpoint -ResourceName "SQL Server (A)"', "resource", ("SQL Server (A)",)),
        ("Get-ClusterCheckpoint A, 'B'", "resource", ("A", "B")),
        ('Get-ClusterResource -Name "A" | Get-ClusterCheckpoint', "resource", ("A",)),
        ("Get-ClusterGroup G | Get-ClusterResource | Get-ClusterCheckpoint", "group", ("G",)),
    ],
)
def test_command_with_names_is_complete_for_those_names(
    command: str, of: str, names: tuple[str, ...]
) -> None:
    (asked,) = parse_commands(command)

    assert (asked.kind, asked.of, asked.names, asked.whole) == ("checkpoint", of, names, True)


@pytest.mark.parametrize(
    "command",
    [
        "Get-ClusterCheckpoint | Where-Object Name -Like *SQL*",
        "Get-ClusterCheckpoint | ? { $_.Resource -eq 'A' } | ft",
        "Get-ClusterCheckpoint | Select-Object -First 5",
        "Get-ClusterCheckpoint | select Resource, @{n='Name';e={'x'}}",
        "Get-ClusterCheckpoint | sort Name -Unique",
        "Get-ClusterCheckpoint -CheckpointName software*",
        "Get-ClusterCheckpoint -ResourceName $name",
        "Get-ClusterCheckpoint *SQL*",
        "Get-ClusterCheckpoint A B",
        "Get-ClusterCheckpoint 'A",
        "Get-ClusterCheckpoint -ErrorAction SilentlyContinue",
        "Get-ClusterCheckpoint 2>$null",
        "Get-ClusterResource | where State -eq Online | Get-ClusterCheckpoint",
        "Get-ClusterResource A | Get-ClusterCheckpoint B",
        "(Get-ClusterResource)[0] | Get-ClusterCheckpoint",
        "$every | Get-ClusterCheckpoint",
        "Get-ClusterCheckpoint | Out-Unknown",
        "Invoke-Command -ComputerName N1 { Get-ClusterCheckpoint }",
        f"Get-ClusterCheckpoint {' ' * 10_000}",
    ],
)
def test_filtered_or_unknown_command_is_incomplete(command: str) -> None:
    """Filters, variables, wildcards and unknown words may omit objects."""
    assert not any(one.whole for one in parse_commands(command))


def test_chained_commands_are_parsed_separately() -> None:
    kinds = [
        (one.kind, one.whole) for one in parse_commands("Get-ClusterNode; cls; Get-ClusterGroup")
    ]

    assert kinds == [("node", True), (None, False), ("group", True)]
    assert parse_commands("") == parse_commands(" ; ") == ()


def test_redirected_output_is_not_expected_in_console() -> None:
    assert parse_commands("Get-ClusterNode | Export-Csv a.csv") == (
        ParsedCommand("node", whole=True, prints=False),
    )


@pytest.mark.parametrize(
    ("command", "kind", "whole"),
    [
        ("Get-WmiObject -Namespace root\\mscluster -Class MSCluster_Resource", "resource", True),
        ("gwmi MSCluster_Node -Namespace root/mscluster -ComputerName N1 | fl *", "node", True),
        ("gcim -Namespace root/mscluster -ClassName MSCluster_ResourceGroup", "group", True),
        ("gwmi -n root/mscluster -cl MSCluster_Resource", "resource", True),
        ("gcim -n root/mscluster MSCluster_Resource -Filter \"Name='A'\"", "resource", False),
        ("Get-CimInstance Win32_Service", None, False),
    ],
)
def test_unfiltered_wmi_query_is_complete(command: str, kind: str | None, *, whole: bool) -> None:
    (asked,) = parse_commands(command)

    assert (asked.kind, asked.whole) == (kind, whole)


@pytest.mark.parametrize(
    ("command", "asked"),
    [
        ("cluster.exe node", ParsedCommand("node", "node", whole=True)),
        ("cluster C1 res /status", ParsedCommand("resource", "resource", whole=True, cluster="C1")),
        ("cluster group G /listowners", ParsedCommand("owners", "group", ("G",), "group")),
        (
            'cluster res "A B" /checkpoints',
            ParsedCommand("checkpoint", "resource", ("A B",), checkpoints=REGISTRY),
        ),
        ("cluster res A /priv", ParsedCommand()),
        ("cluster /list", ParsedCommand()),
    ],
)
def test_cluster_exe_listings_map_to_cmdlets(command: str, asked: ParsedCommand) -> None:
    assert parse_commands(command) == (replace(asked, cmdlet=asked.kind is None),)
