"""Finding the file and line of each checkpoint."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusckpt.design.review import read_design
from clusckpt.design.review.inputs.origins import Origin, find_origins
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.files.syntax.source_text import decode
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.samples import TEST_DATA

EXPORTS = TEST_DATA / "cluster-output/exports"
SHARED = fold(r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider")
YAML = r"""format: clusckpt-cluster/1
nodes: [N1]
groups: [{name: G}]
resources:
  - registry_checkpoints: [{key: Software\A}, {key: Software\B}]
    crypto_checkpoints:
      - 1\P\K
    name: A
    group: G
"""


def test_checkpoint_lines_are_found_in_yaml(tmp_path: Path) -> None:
    """Each key and container gets its line, wherever the resource name appears."""
    file = tmp_path / "a.yaml"
    file.write_text(YAML, encoding="utf-8")

    assert find_origins(read_design([file])) == {
        ("A", r"SOFTWARE\A"): Origin(str(file), 5),
        ("A", r"SOFTWARE\B"): Origin(str(file), 5),
        ("A", r"1\P\K"): Origin(str(file), 7),
    }


def test_checkpoint_lines_are_found_in_json(tmp_path: Path) -> None:
    """If two files have a checkpoint, the first one is used."""
    owned = Resource("A", "G", registry_checkpoints=(RegistryCheckpoint(r"Software\A"),))
    cluster = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), (owned,))
    paths = [tmp_path / name for name in ("a.json", "b.json")]
    for path in paths:
        path.write_text(dump_cluster(cluster), encoding="utf-8")
    (origin,) = find_origins(read_design(paths)).values()
    line = paths[0].read_text(encoding="utf-8").splitlines()[(origin.line or 0) - 1]

    assert origin.file == str(paths[0])
    assert line.strip() == r'"key": "Software\\A"'


@pytest.mark.parametrize(
    "file",
    [
        "powershell/csv/checkpoints.csv",
        "powershell/tables/console.txt",
        "powershell/lists/console.txt",
        "powershell/json-5.1/checkpoints.json",
        "powershell/json-7/design.json",
        "powershell/clixml/checkpoints.xml",
        "powershell/script/design.json",
        "sql-key-management/cluster.reg",
    ],
)
def test_checkpoint_lines_are_found_in_exports(file: str) -> None:
    """In tables, lists, CSV, JSON, XML and .reg files each resource has the line of its own key."""
    path = str(EXPORTS / file)
    lines = decode(Path(path).read_bytes()).split("\n")
    origins = find_origins(read_design([path]))
    found = [origins[fold(f"SQL Server ({name})"), SHARED].line or 0 for name in "AB"]
    there = [at for at, line in enumerate(lines, 1) if "SQL Server Cryptographic Provider" in line]

    assert sorted(found) == there
    assert found == sorted(found, reverse=file.endswith(".reg"))


def test_container_line_is_found_by_key_name() -> None:
    """The provider and type of a container are in separate columns."""
    origins = find_origins(read_design([EXPORTS / "powershell/csv/checkpoints.csv"]))
    lines = {given: at.line for (name, given), at in origins.items() if name == "CLUSTER NAME"}

    assert list(lines.values()) == [2]


def test_a_key_far_from_its_resource_has_no_line(tmp_path: Path) -> None:
    """The key could belong to another record, so its line is not guessed."""
    given = read_design([EXPORTS / "powershell/csv/checkpoints.csv"])
    file = tmp_path / "far.csv"
    between = ["-"] * 20
    file.write_text("\n".join(("SQL Server (A)", *between, SHARED)), encoding="utf-8")
    far = replace(given, files=(str(file),))

    assert find_origins(far)[fold("SQL Server (A)"), SHARED] == Origin(str(file))


def test_binary_files_have_no_lines() -> None:
    """For a registry hive, only the file is known."""
    path = str(EXPORTS / "sql-key-management/CLUSDB")

    assert find_origins(read_design([path]))[fold("SQL Server (A)"), SHARED] == Origin(path)
