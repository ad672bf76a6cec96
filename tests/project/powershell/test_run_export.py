"""Test that Export-ClusterDesign.ps1 exports a cluster's design and changes nothing."""

import json
from pathlib import Path
from typing import Any

import pytest

from clusckpt.design.review import read_design
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    RegistryCheckpoint,
)
from tests.support.powershell.export import CLUSTER, KEY, SCRIPT
from tests.support.powershell.harness import RunResult
from tests.support.powershell.runspaces import run_in_runspace


def export(cluster: Cluster, path: Path, *, wildcards: bool = True) -> RunResult:
    """Run the script with an output file."""
    script = SCRIPT.read_text(encoding="utf-8")
    return run_in_runspace(script, cluster, arguments={"Path": str(path)}, wildcards=wildcards)


def without_ids(path: Path) -> dict[str, Any]:
    """Return the exported data without the IDs, which differ on every run."""

    def kept(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        return {name: value for name, value in pairs if name != "Id"}

    found: dict[str, Any] = json.loads(path.read_bytes(), object_pairs_hook=kept)
    return found


@pytest.mark.parametrize("wildcards", [True, False])
def test_export_is_complete_and_changes_nothing(tmp_path: Path, *, wildcards: bool) -> None:
    """The file has everything that a review needs, and one-element lists stay lists."""
    path = tmp_path / "design [1].json"
    result = export(CLUSTER, path, wildcards=wildcards)

    assert result.errors == ""
    assert result.output == f"Wrote {path}: 2 nodes, 2 groups and 2 resources\n"
    assert (result.status, result.done, result.asked) == (0, [], [])
    assert without_ids(path) == {
        "Nodes": [
            {"Cluster": "C", "Name": "N1", "State": "Up"},
            {"Cluster": "C", "Name": "N2", "State": "Up"},
        ],
        "Groups": [
            {"Name": "SQL [1]", "OwnerNode": "N2", "PreferredOwners": ["N2"]},
            {"Name": "Empty", "OwnerNode": "N1", "PreferredOwners": ["N1", "N2"]},
        ],
        "Resources": [
            {
                "Name": "Disk",
                "ResourceType": "Generic Application",
                "OwnerGroup": "SQL [1]",
                "PossibleOwners": ["N1", "N2"],
            },
            {
                "Name": "SQL* Server",
                "ResourceType": "Generic Application",
                "OwnerGroup": "SQL [1]",
                "PossibleOwners": ["N2"],
            },
        ],
        "Dependencies": [
            {"Resource": "Disk", "DependencyExpression": ""},
            {"Resource": "SQL* Server", "DependencyExpression": "([Disk])"},
        ],
        "RegistryCheckpoints": [{"Resource": "SQL* Server", "Name": KEY, "Type": "", "Key": ""}],
        "CryptoCheckpoints": [
            {"Resource": "SQL* Server", "Name": "Provider", "Type": "1", "Key": "Box"}
        ],
    }


def test_review_reads_the_exported_file(tmp_path: Path) -> None:
    path = tmp_path / "design.json"
    export(CLUSTER, path)
    (_, server) = read_design([path]).cluster.resources

    assert server.registry_checkpoints == (RegistryCheckpoint(KEY),)
    assert server.crypto_checkpoints == (r"1\Provider\Box",)
    assert server.possible_owners == ("N2",)
    assert server.dependencies == ("Disk",)


def test_empty_cluster_exports_empty_lists(tmp_path: Path) -> None:
    path = tmp_path / "design.json"
    result = export(Cluster(CLUSTER_FORMAT, ("N1",), (), ()), path)

    assert result.errors == ""
    assert without_ids(path) == {
        "Nodes": [{"Cluster": "C", "Name": "N1", "State": "Up"}],
        "Groups": [],
        "Resources": [],
        "Dependencies": [],
        "RegistryCheckpoints": [],
        "CryptoCheckpoints": [],
    }


def test_existing_file_is_not_overwritten(tmp_path: Path) -> None:
    path = tmp_path / "design.json"
    path.write_text("mine")
    result = export(CLUSTER, path)

    assert result.status == 1
    assert result.errors == f"{path} already exists; choose a new file name\n"
    assert path.read_text() == "mine"
