"""Test that Export-ClusterDesign.ps1 exports a cluster's design and changes nothing."""

import json
from importlib.resources import files
from pathlib import Path
from typing import Any

import pytest

from clusckpt.design.review import read_design
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.powershell.harness import RunResult, run

SCRIPT = files("clusckpt").joinpath("data", "powershell", "Export-ClusterDesign.ps1")
KEY = r"Software\Acme"
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("SQL [1]", "N2", ("N2",)), Group("Empty")),
    (
        Resource("Disk", "SQL [1]"),
        Resource(
            "SQL* Server",
            "SQL [1]",
            possible_owners=("N2",),
            dependencies=("Disk",),
            registry_checkpoints=(RegistryCheckpoint(KEY),),
            crypto_checkpoints=(r"1\Provider\Box",),
        ),
    ),
)


def export(cluster: Cluster, path: Path, *, wildcards: bool = True) -> RunResult:
    """Run the script with an output file."""
    script = SCRIPT.read_text(encoding="utf-8")
    return run(script, cluster, arguments={"Path": str(path)}, wildcards=wildcards)


def without_ids(path: Path) -> dict[str, Any]:
    """Return the exported data without the IDs, which differ on every run."""

    def kept(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        return {name: value for name, value in pairs if name != "Id"}

    found: dict[str, Any] = json.loads(path.read_bytes(), object_pairs_hook=kept)
    return found


@pytest.mark.parametrize("wildcards", [True, False])
def test_design(tmp_path: Path, *, wildcards: bool) -> None:
    """All that a review asks for is in the file, lists of one are lists, and nothing is changed."""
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


def test_a_review_reads_it(tmp_path: Path) -> None:
    """What the script writes is what the review takes it for."""
    path = tmp_path / "design.json"
    export(CLUSTER, path)
    (_, server) = read_design([path]).cluster.resources

    assert server.registry_checkpoints == (RegistryCheckpoint(KEY),)
    assert server.crypto_checkpoints == (r"1\Provider\Box",)
    assert server.possible_owners == ("N2",)
    assert server.dependencies == ("Disk",)


def test_a_cluster_without_anything(tmp_path: Path) -> None:
    """What there is none of is an empty list."""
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


def test_a_file_that_is_there_stays(tmp_path: Path) -> None:
    """The script refuses to write over a file."""
    path = tmp_path / "design.json"
    path.write_text("mine")
    result = export(CLUSTER, path)

    assert result.status == 1
    assert result.errors == f"{path} already exists; choose a new file name\n"
    assert path.read_text() == "mine"
