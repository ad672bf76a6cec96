"""Test that a file's format is detected from its contents and not from its name."""

from pathlib import Path

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.detection import format_names, read_contents, read_facts
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

PUBLISHED = TEST_DATA / "published/powershell-outputs.txt"
CLUSTER = '{"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}'
HEADER = f'{{"format": "clusckpt-trace/1", "cluster": {CLUSTER}}}'
NEXT = "next: pass a file in one of these formats; see docs/reference/formats.md for the format"


def refused(path: Path, text: str) -> str:
    """Return the error message for a rejected text, without the path."""
    path.write_text(text, encoding="utf-8")
    with pytest.raises(UnusableInput) as refusal:
        read_facts(path)
    return str(refusal.value).removeprefix(str(path))


@pytest.mark.parametrize(
    "text",
    [
        CLUSTER,
        CLUSTER.replace(",", ",\n"),
        "nodes: [N1]\ngroups: []\nresources: []\nformat: clusckpt-cluster/1\n",
    ],
)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_cluster_file_is_detected(tmp_path: Path, text: str, encoding: str) -> None:
    """A cluster is recognised in each accepted encoding, in JSON and YAML."""
    path = tmp_path / "export.dat"
    path.write_bytes(text.encode(encoding))

    assert read_facts(path).nodes == ("N1",)


def test_microsoft_example_is_detected() -> None:
    assert {one.name.lower() for one in read_facts(PUBLISHED).resources} == {"cluster name"}


@pytest.mark.parametrize(
    "name",
    [
        "published/powershell-outputs.txt",
        "cluster-output/exports/logs/clusterlog-2003-kb897666.txt",
        "cluster-output/exports/logs/events.xml",
        "cluster-output/exports/sql-key-management/CLUSDB",
        "cluster-output/exports/sql-key-management/cluster.reg",
    ],
)
def test_in_memory_contents_give_same_facts_as_file(name: str) -> None:
    path = TEST_DATA / name

    assert read_contents(FileContents(str(path), path.read_bytes())) == read_facts(path)


@pytest.mark.parametrize("text", [HEADER, f'{HEADER}\n{{"call": "NodeCrash", "node": "N1"}}\n'])
def test_trace_is_rejected_with_the_command_to_use(tmp_path: Path, text: str) -> None:
    path = tmp_path / "a"

    assert refused(path, text) == (
        ": got a trace (clusckpt-trace/1); allowed: a cluster (clusckpt-cluster/1); "
        f"next: run: clusckpt check {path}"
    )


@pytest.mark.parametrize("text", ['{"nodes": ["N1"]}', "just some text", "Hello: this: is\n\tnot"])
def test_unknown_format_error_lists_supported_formats(tmp_path: Path, text: str) -> None:
    assert refused(tmp_path / "a", text) == (
        f": got unrecognized file format; allowed: {format_names()}; {NEXT}"
    )


def test_other_clusckpt_format_is_rejected(tmp_path: Path) -> None:
    """The error points to the field that names the format."""
    assert_facts(
        refused(tmp_path / "a", '{\n"format": "clusckpt-vectors/1"}'),
        ":2:",
        '"clusckpt-vectors/1" at format',
        'allowed: "clusckpt-cluster/1"',
        "version",
        "format: clusckpt-cluster/1",
    )


def test_empty_file_is_rejected(tmp_path: Path) -> None:
    assert refused(tmp_path / "a", " \n").startswith(": got empty file; allowed: ")


def test_missing_format_field_is_reported(tmp_path: Path) -> None:
    """A design without its format line gets an error about that line."""
    text = (
        "nodes: [N1]\ngroups: [{name: G}]\nresources: [{name: R, group: G, possible_owners: [N1]}]"
    )

    assert refused(tmp_path / "a.yaml", text).startswith(
        ':1: got missing field "format"; allowed: "clusckpt-cluster/1"; '
    )
