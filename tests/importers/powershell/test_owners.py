"""Test how an owner list is attributed to a resource or a group."""

import pytest

from clusckpt.importers.powershell.commands import parse_commands
from clusckpt.importers.powershell.objects import CmdletObject
from clusckpt.importers.powershell.outputs import owned_kind


@pytest.mark.parametrize(
    ("command", "kind"),
    [
        ("Get-ClusterGroup | Get-ClusterOwnerNode", "group"),
        ("get-clustergroup -Name 'SQL' |get-clusterownernode", "group"),
        ('Get-ClusterOwnerNode -Cluster C -Group "SQL"', "group"),
        ("Get-ClusterResource | Get-ClusterOwnerNode | Format-Table -AutoSize", "resource"),
        ("Get-ClusterGroup SQL | Get-ClusterResource | Get-ClusterOwnerNode", "resource"),
        ('Get-ClusterOwnerNode -Resource "SQL"', "resource"),
        ("Get-ClusterGroup | Get-ClusterOwnerNode; Get-ClusterOwnerNode -Resource SQL", None),
        ("Get-ClusterGroup | Where-Object Name -Like S* | Get-ClusterOwnerNode", "group"),
        ('Get-ClusterResource | ? { $_.Name -eq "a|b" } | Get-ClusterOwnerNode', "resource"),
        ("Get-ClusterGroup | ForEach-Object { $_ } | Get-ClusterOwnerNode", None),
        ("$owned | Get-ClusterOwnerNode", None),
        ("", None),
    ],
)
def test_owner_kind_is_inferred_from_command(command: str, kind: str | None) -> None:
    assert owned_kind(CmdletObject({"clusterobject": "SQL"}), parse_commands(command)) == kind


@pytest.mark.parametrize(
    ("owned", "kind"),
    [
        ({"Name": "SQL", "AutoFailbackType": 0}, "group"),
        ({"Name": "SQL", "ResourceType": "IP Address"}, "resource"),
        ({"Name": "SQL", "NodeWeight": 1}, None),
        ({"Name": "SQL"}, None),
    ],
)
def test_owner_kind_is_inferred_from_properties(owned: dict[str, object], kind: str | None) -> None:
    assert owned_kind(CmdletObject({"clusterobject": owned}), ()) == kind
