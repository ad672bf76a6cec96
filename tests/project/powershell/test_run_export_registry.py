"""Test `Export-ClusterDesign.ps1 -CompareRegistry` from the mock cluster to the HTML report."""

import json

import pytest

import clusckpt
from tests.support.commands import run as run_command
from tests.support.design.coverage.cases import SETTINGS_OF_B, SQL, cluster, resource
from tests.support.powershell.export import SCRIPT
from tests.support.powershell.runspaces import run_in_runspace

SETTINGS_OF_A = rf"{SQL}\MSSQL15.A\MSSQLServer"
DESIGN = cluster(
    resource("SQL Server (A)", "A", SETTINGS_OF_A),
    resource("SQL Server (B)", "B"),
    owners={"B": "N2"},
)
REGISTRY = {
    "N1": {
        SETTINGS_OF_A: {"CheckpointPort": 1},
        SETTINGS_OF_B: {"LoginMode": 1, "Password": "hunter2"},
    },
    "N2": {
        SETTINGS_OF_A: {"CheckpointPort": 2},
        SETTINGS_OF_B: {"LoginMode": 2, "Password": "hunter2"},
    },
}
SUBKEY_NAMES = r"""
Update-TypeData -TypeName StandInKey -MemberType ScriptMethod -MemberName GetSubKeyNames -Value {
    Get-StandInKeysUnder $this.Tree $this.Path | Where-Object { $_ -ne $this.Path } |
        ForEach-Object { $_.Substring($this.Path.Length + 1).Split('\')[0] }
}
"""
SETUP = r"""
$global:StandIn.Resources | ForEach-Object { $_.ResourceType = 'SQL Server' }
$global:StandIn.Resources[0].Id = '00000000-0000-0000-0000-00000000000a'
$global:StandIn.Resources[1].Id = '00000000-0000-0000-0000-00000000000b'
"""


def collect(path, design=DESIGN, setup=SETUP, registry=REGISTRY, **arguments):
    """Run the collector after `setup` has changed the mock, and return what it wrote."""
    script = SCRIPT.read_text(encoding="utf-8").replace(
        "Set-StrictMode", f"{SUBKEY_NAMES}{setup}\nSet-StrictMode"
    )
    arguments = {"Path": str(path), "CompareRegistry": True} | arguments
    result = run_in_runspace(script, design, registry, arguments=arguments)
    assert (result.status, result.errors, result.done) == (0, "", [])
    return json.loads(path.read_bytes())


def test_collected_difference_appears_in_html_report(tmp_path):
    """B has no checkpoint and its login mode differs. A's stale port is no finding."""
    path, page = tmp_path / "design.json", tmp_path / "review.html"
    collect(path)
    done = run_command("review", path, "--fail-on", "advice", "--format", "html", "--output", page)
    html = page.read_text(encoding="utf-8")
    moves = {
        move.group: [change.value for change in move.changes]
        for move in clusckpt.review(path).failovers
    }

    assert done.returncode == 1
    assert clusckpt.review(path).unreadable == ()
    assert moves == {"A": [], "B": ["LoginMode"]}
    assert (
        "No key collision, but the next failover changes settings and a checkpoint is missing"
        in html
    )
    assert "<td><bdi>LoginMode</bdi></td>" in html
    assert "hunter2" not in path.read_text(encoding="utf-8")


def test_each_run_uses_its_own_hash_key(tmp_path):
    """Hashes of two runs share nothing, and are never compared with each other."""
    paths = tmp_path / "first.json", tmp_path / "second.json"
    first, second = (
        {value["Hash"] for node in collect(path)["RegistryHashes"] for value in node["Values"]}
        for path in paths
    )

    assert len(first) == 5
    assert first.isdisjoint(second)
    assert {c.value for move in clusckpt.review(*paths).failovers for c in move.changes} == {
        "LoginMode"
    }


def test_an_unreachable_node_is_unknown(tmp_path):
    """The collector finishes, and the review exits 3 if no checkpoint is missing."""
    path = tmp_path / "design.json"
    design = cluster(
        resource("SQL Server (A)", "A", SETTINGS_OF_A),
        resource("SQL Server (B)", "B", SETTINGS_OF_B),
        owners={"B": "N2"},
    )
    collect(path, design, SETUP + "function Invoke-Command { throw 'WinRM cannot connect' }")
    review = clusckpt.review(path)

    assert review.status == 3
    assert {(m.changes, m.unknown) for m in review.failovers} == {
        ((), ("N2 was not read: WinRM cannot connect",))
    }


def test_an_unreadable_key_is_unknown(tmp_path):
    """A key that was read in part is not reported as changed."""
    path = tmp_path / "design.json"
    collect(
        path,
        setup=SETUP + f"$global:StandIn.Registry.N2['{SETTINGS_OF_B}'].LoginMode.Content = $null",
    )
    (move,) = (move for move in clusckpt.review(path).failovers if move.group == "B")

    assert move.changes == ()
    assert move.unknown == (f"{SETTINGS_OF_B} on N2: it could not be read completely",)


@pytest.mark.long(keep=["*-bit view"])
@pytest.mark.parametrize(
    ("values", "compared", "reason"),
    [
        ({"N1": "1", "N2": "1"}, (r"Software\Wow6432Node\Acme",), ""),
        ({"N1": "1", "N2": "2"}, (), "only in the 32-bit view"),
        ({"N2": "2"}, (), "only in the 32-bit view"),
        ({}, (), "found on no node"),
    ],
)
def test_32_bit_keys_are_read(tmp_path, values, compared, reason):
    """The view of the checkpoint is not shown, so only equal contents mean no change."""
    path, key = tmp_path / "design.json", r"Software\WOW6432Node\Acme"
    registry = {node: {key: {"Mode": value}} for node, value in values.items()}
    written = collect(path, cluster(resource("App", "G", r"Software\Acme")), "", registry)
    review = clusckpt.review(path)
    (move,) = review.failovers

    assert {n["Node"] for n in written["RegistryHashes"] if n["Keys"] == [key]} == set(values)
    assert (move.compared, move.changes) == (compared, ())
    assert review.status == (3 if reason else 0)
    assert reason in "".join(move.unknown)
    assert not any("No resource is known to need" in text for text in review.assumptions)


def test_required_keys_are_accepted_as_one_string(tmp_path):
    """`powershell.exe -File` joins a list with commas, which a key name can also contain."""
    keys = [r"System\Acme, Inc.", r"System\Other"]
    design = cluster(resource("App", "G"))
    written = collect(tmp_path / "design.json", design, "", RequiredKey=",".join(keys))

    assert written["RegistryHashes"][0]["Roots"] == keys


def test_required_keys_choose_what_is_read(tmp_path):
    """Without checkpoints, SQL Server or -RequiredKey, no key is read."""
    design = cluster(resource("App", "G"))
    nothing = collect(tmp_path / "nothing.json", design, setup="")
    chosen = collect(tmp_path / "key.json", design, setup="", RequiredKey=rf"HKLM:\{SETTINGS_OF_A}")

    assert [node["Error"] or node["Keys"] for node in nothing["RegistryHashes"]] == [[], []]
    assert [node["Keys"] for node in chosen["RegistryHashes"]] == [[SETTINGS_OF_A]] * 2
