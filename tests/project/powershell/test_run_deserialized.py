"""Test that each script detects deserialized cluster objects before it changes anything."""

import shlex

import pytest

from clusckpt.design.review import read_design
from clusckpt.testkit.systems.rpc import encode_request
from tests.support.powershell.adapter import ADAPTER, HERE, KEY, START
from tests.support.powershell.export import CLUSTER, SCRIPT
from tests.support.powershell.harness import run
from tests.support.powershell.repairs import (
    PRODUCTION,
    PRODUCTION_REGISTRY,
    production_cluster,
    script_for,
)


def printed_arguments(text):
    """Return the arguments after the script's path in the printed powershell.exe command."""
    (line,) = (line for line in text.splitlines() if "powershell.exe -NoProfile" in line)
    words = shlex.split(line[line.index("powershell.exe") :].replace("''", "'\"'\"'"))
    script, *arguments = words[words.index("-File") + 1 :]
    assert script.endswith("script.ps1")
    return arguments


@pytest.mark.long(keep=["False"])
@pytest.mark.parametrize("deserialized", [True, False])
def test_mock_objects_bind_only_in_the_ordinary_mode(deserialized):
    """Deserialized objects have strings for nested objects. Names work in both modes."""
    script = """
        $disk = Get-ClusterResource -Name Disk
        "$disk $($disk.OwnerGroup -is [string])"
        $disk.PSObject.TypeNames[0] -like 'Deserialized.*'
        $null = $disk | Start-ClusterResource
    """
    result = run(script, CLUSTER, deserialized=deserialized)

    assert result.output.split() == ["Disk", str(deserialized), str(deserialized)]
    assert ("cannot be bound" in result.errors) == deserialized
    assert result.resources["Disk"].state == ("Offline" if deserialized else "Online")


@pytest.mark.long
def test_adapter_prints_the_command_with_its_arguments():
    """The adapter serves no request."""
    result = run(
        ADAPTER.read_text(encoding="utf-8"),
        HERE,
        arguments={
            "AllowedRoots": [KEY, r"Software\Bob's $key"],
            "KeepState": False,
            "AllowRoleFailover": True,
        },
        given=encode_request(0, "reset", START).decode(),
        deserialized=True,
    )

    assert (result.status, result.output, result.done) == (2, "", [])
    assert result.registry == {"N1": {}, "N2": {}}
    assert "-InputFormat None" in result.errors
    assert sorted(printed_arguments(result.errors)) == [
        "-AllowRoleFailover",
        "-AllowedRoots",
        r"Software\Acme,Software\Bob's $key",
    ]


@pytest.mark.long
def test_collector_prints_the_command_with_its_arguments(tmp_path):
    """The collector writes no partial file."""
    path = tmp_path / "Bob's design.json"
    keys = [r"Software\A", r"Software\B"]
    result = run(
        SCRIPT.read_text(encoding="utf-8"),
        CLUSTER,
        arguments={"Path": str(path), "Cluster": "C", "CompareRegistry": True, "RequiredKey": keys},
        deserialized=True,
    )

    assert (result.status, result.done, path.exists()) == (1, [], False)
    assert "cannot pipe cluster objects" in result.errors
    assert printed_arguments(result.output) == [
        *("-Path", str(path), "-Cluster", "C"),
        *("-CompareRegistry", "-RequiredKey", ",".join(keys)),
    ]


@pytest.mark.long
@pytest.mark.parametrize("switches", [(), ("Apply",), ("Back", "Apply")])
def test_repair_script_prints_the_command(switches):
    """The repair and the undo stop before the first prompt, and the dry run warns."""
    cluster = production_cluster()
    result = run(
        script_for(read_design([PRODUCTION]).cluster),
        cluster,
        PRODUCTION_REGISTRY,
        online=[resource.name for resource in cluster.resources],
        arguments=dict.fromkeys(switches, True),
        deserialized=True,
    )
    arguments = printed_arguments(result.errors if switches else result.output)

    assert (result.done, result.asked) == ([], [])
    assert {node: tree for node, tree in result.registry.items() if tree} == PRODUCTION_REGISTRY
    assert arguments == [f"-{switch}" for switch in switches or ("Apply",)]
    assert result.status != 0 or not switches
