"""Test that Export-ClusterDesign.ps1 is read-only and matches the JSON reader."""

import json
import re
from collections.abc import Iterator
from importlib.resources import files

import tree_sitter_powershell
from tree_sitter import Language, Node, Parser

from tests.support.samples import TEST_DATA

SCRIPT = files("clusckpt").joinpath("data", "powershell", "Export-ClusterDesign.ps1")
WRITTEN = TEST_DATA / "cluster-output/exports/powershell/script/design.json"
PARSER = Parser(Language(tree_sitter_powershell.language()))
HARMLESS = {
    "ConvertTo-Json",
    "ForEach-Object",
    "Invoke-Command",
    "Remove-Variable",
    "Set-StrictMode",
    "Sort-Object",
    "Test-Path",
    "Where-Object",
    "Write-Warning",
}
"""Commands beside Get-* that change nothing outside the script."""


def nodes_in(source: str) -> Iterator[Node]:
    """Every node of the syntax tree of some PowerShell."""
    waiting = [PARSER.parse(source.encode()).root_node]
    while waiting:
        node = waiting.pop()
        yield node
        waiting += node.children


def texts(source: str, kind: str) -> set[str]:
    """Return the text of the nodes of one kind."""
    return {node.text.decode() for node in nodes_in(source) if node.type == kind and node.text}


def changing(source: str) -> set[str]:
    """The commands that may change something."""
    named = texts(source, "command_name")
    return {name for name in named if not name.startswith("Get-")} - HARMLESS


def test_script_is_read_only() -> None:
    """The script calls no changing cmdlet, opens keys read-only, and writes only one file."""
    source = SCRIPT.read_text(encoding="utf-8")

    assert changing(source) == set()
    assert changing("Get-ClusterGroup | Remove-ClusterGroup; & $it") == {"Remove-ClusterGroup"}
    assert texts(source, "type_literal") == {
        *("[IO.File]", "[Microsoft.Win32.RegistryKey]"),
        *("[Text.Encoding]", "[Text.UTF8Encoding]", "[BitConverter]", "[Convert]"),
        *("[Security.Cryptography.HMACSHA256]", "[Security.Cryptography.RandomNumberGenerator]"),
        *("[Collections.Generic.Queue[string]]", "[ordered]", "[pscustomobject]"),
        *("[string]", "[string[]]", "[byte[]]", "[switch]"),
    }
    # Without a second argument, a key is opened read-only.
    assert set(re.findall(r"\$(?:machine|key)\.(\w+)", source)) == {
        *("OpenSubKey", "Close", "GetSubKeyNames", "GetValueNames", "GetValueKind", "GetValue")
    }
    assert re.findall(r"OpenSubKey\((.*?)\)", source) == ["$name"]
    assert source.count("[IO.File]::") == source.count("[IO.File]::WriteAllText($file, ") == 1


def test_sample_output_has_the_script_properties() -> None:
    """The sample that the reader is tested with has exactly the properties of the script."""
    # The output of -CompareRegistry is tested on the mock, in run_export_registry.py.
    source = SCRIPT.read_text(encoding="utf-8")
    keys = texts(source[source.index("$design = [ordered]") :], "key_expression")
    found: set[str] = set()

    def collect(pairs: list[tuple[str, object]]) -> None:
        found.update(name for name, _ in pairs)

    json.loads(WRITTEN.read_bytes(), object_pairs_hook=collect)

    assert keys == found


def test_help_states_purpose_and_untested_status() -> None:
    """The help says what the script does, and that it has not been run on a cluster."""
    source = SCRIPT.read_text(encoding="utf-8")
    sections = (".SYNOPSIS", ".DESCRIPTION", ".PARAMETER Path", ".PARAMETER Cluster", ".EXAMPLE")

    assert "NOT RUN BY THE AUTHORS ON A CLUSTER" in source[:300]
    assert all(f"\n{section}\n" in source for section in sections)
    assert "\nSet-StrictMode -Version 3.0\n" in source
