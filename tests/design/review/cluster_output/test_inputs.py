"""Reading and merging cluster files and exports, without guessing what they omit."""

from pathlib import Path

import pytest

from clusckpt.design.review import ReviewInput, Unreadable, read_design
from clusckpt.files.designs.cluster_checks import cluster_faults
from clusckpt.files.errors import UnusableInput
from clusckpt_model.names import MAX_LEVELS
from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint, Resource
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

WHOLE = "; print it with Format-Table -AutoSize | Out-String -Width 4096"

PUBLISHED = TEST_DATA / "published/powershell-outputs.txt"

CLUSTER = r"""format: clusckpt-cluster/1
name: Example
nodes: [N1, N2]
groups: [{name: G}]
resources:
  - name: Server
    group: G
    possible_owners: [N1]
    registry_checkpoints: [{key: 'Software\X', view: '32'}]
    crypto_checkpoints: ['1\P\K']
"""

TABLE = r"""
Resource     Name            Type Key
--------     ----            ---- ---
SERVER       software\x
server       Software\Y
Server       P               1    k
Server       P               1    K2
Other        Software\Z
OTHER        SOFTWARE\Z
"""


def write(folder: Path, name: str, text: str) -> str:
    """Write a file and return its path."""
    path = folder / name
    path.write_text(text, encoding="utf-8")
    return str(path)


def refused(*paths: str) -> str:
    """Return the error message for rejected files."""
    with pytest.raises(UnusableInput) as refusal:
        read_design(paths)
    return str(refusal.value)


@pytest.mark.parametrize("order", [1, -1], ids=["cluster first", "table first"])
def test_table_adds_to_a_cluster(tmp_path: Path, order: int) -> None:
    """A table adds new resources, and adds checkpoints to existing ones matched in any case."""
    files = [write(tmp_path, "a.yaml", CLUSTER), write(tmp_path, "b.txt", TABLE)][::order]
    given = read_design(files)

    assert given.cluster.resources == (
        Resource(
            "Server",
            "G",
            possible_owners=("N1",),
            registry_checkpoints=(
                RegistryCheckpoint(r"Software\X", "32"),
                RegistryCheckpoint(r"Software\Y"),
            ),
            crypto_checkpoints=(r"1\P\K", r"1\P\K2"),
            not_known=("view",),
        ),
        Resource(
            "Other",
            "unknown group of Other",
            registry_checkpoints=(RegistryCheckpoint(r"Software\Z"),),
            not_known=("view",),
        ),
    )
    assert given.cluster.groups == (Group("G"), Group("unknown group of Other"))
    assert given.listed == {("SERVER", r"SOFTWARE\Y"), ("OTHER", r"SOFTWARE\Z")}
    assert given.unreadable == ()
    assert list(cluster_faults(given.cluster)) == []


def test_truncated_rows_in_published_tables_are_reported() -> None:
    """The complete row is read once, and each truncated row is listed with its line."""
    given = read_design([PUBLISHED])

    assert [(one.name, one.possible_owners) for one in given.cluster.resources] == [
        ("Cluster Name", None)
    ]
    assert given.cluster.resources[0].registry_checkpoints == (
        RegistryCheckpoint(r"software\clusname"),
    )
    assert given.cluster.resources[0].crypto_checkpoints == (
        r"1\Microsoft Base Cryptographic Provider v1.0\Crypto",  # from its command
    )
    assert [(one.line, one.reason) for one in given.unreadable] == [
        (5, 'the Name is truncated: "Microsoft Enhanced Cryptog..."' + WHOLE),
        (11, 'the Name is truncated: "Microsoft Enhanced Cryptog..."' + WHOLE),
    ]


def test_invalid_checkpoint_rows_are_listed_as_unreadable(tmp_path: Path) -> None:
    """A complete row that no control code would accept is reported with its location."""
    deep = "\\".join(["x"] * (MAX_LEVELS + 1))
    path = write(
        tmp_path,
        "a.txt",
        "\n".join(
            [
                f"Resource  {'Name':<900}Type  Key",
                f"--------  {'----':<900}----  ---",
                f"A         {'Provider':<900}RSA   Seal",
                rf"A         {chr(92) + 'Software':<900}",
                f"A         {'Cut...':<900}",
                f"A         {deep}",
            ]
        ),
    )
    found = read_design([path])

    assert [one.registry_checkpoints for one in found.cluster.resources] == [()]
    assert [one.line for one in found.unreadable] == [3, 4, 5, 6]
    provider, backslash, truncated, too_deep = (one.reason for one in found.unreadable)
    assert_facts(provider, "Type", "not a decimal", '"RSA"')
    assert_facts(
        backslash,
        "leading backslash",
        r'"\Software"',
        "HKEY_LOCAL_MACHINE",
        "CKPT-ADD-REGISTRY",
        'use "Software"',
    )
    assert_facts(truncated, "Name", "truncated", '"Cut..."', WHOLE)
    assert_facts(too_deep, f"{MAX_LEVELS + 1} levels", f"at most {MAX_LEVELS}", "remove the key")


def test_table_resource_does_not_join_an_existing_group(tmp_path: Path) -> None:
    cluster = CLUSTER.replace("{name: G}", "{name: G}, {name: Unknown group of OTHER}")
    given = read_design([write(tmp_path, "a.yaml", cluster), write(tmp_path, "b.txt", TABLE)])

    assert given.cluster.groups[-1] == Group("unknown group of Other'")


def test_table_alone_has_no_nodes() -> None:
    """Without a cluster file, no nodes or possible owners are invented."""
    given = read_design([PUBLISHED])

    assert (given.cluster.nodes, given.cluster.name) == ((), "")


def test_trace_is_rejected_with_a_command_hint(tmp_path: Path) -> None:
    path = write(tmp_path, "a.jsonl", '{"format": "clusckpt-trace/1"}\n')

    assert refused(path) == (
        f"{path}: got a trace (clusckpt-trace/1); allowed: a cluster (clusckpt-cluster/1); "
        f"next: run: clusckpt check {path}"
    )


def test_files_of_different_clusters_are_not_merged(tmp_path: Path) -> None:
    one = write(tmp_path, "a.yaml", CLUSTER)
    other = write(tmp_path, "b.yaml", CLUSTER.replace("N1", "N3").replace("N2", "N4"))

    assert_facts(
        refused(one, other),
        f"{other}:",
        "different cluster",
        '"N3", "N4"',
        f'"{one}"',
        '"N1", "N2"',
        "separately",
        "--fleet",
    )


def test_files_of_one_cluster_merge_and_report_conflicts(tmp_path: Path) -> None:
    """Where two files disagree, the first takes precedence and the second is reported."""
    one = write(tmp_path, "a.yaml", CLUSTER.replace("{name: G}", "{name: G, owner: N1}"))
    other = write(tmp_path, "b.yaml", CLUSTER.replace("{name: G}", "{name: g, owner: n2}"))
    given = read_design([one, other])

    assert given.cluster.groups == (Group("G", "N1"),)
    (conflict,) = given.unreadable
    assert conflict == Unreadable(other, None, "", conflict.reason)
    assert_facts(conflict.reason, 'owner of "G"', '"n2" here', '"N1"', "another file", "precedence")


def test_repeated_file_is_read_once(tmp_path: Path) -> None:
    path = write(tmp_path, "a.txt", TABLE)

    assert read_design([path, path]).cluster == read_design([path]).cluster
    assert read_design([path, path]).unreadable == ()


def test_key_over_the_depth_limit_is_rejected(tmp_path: Path) -> None:
    """The error gives the location of the key."""
    deep = "\\".join(["x"] * (MAX_LEVELS + 1))
    path = write(tmp_path, "a.yaml", CLUSTER.replace(r"Software\X", deep))

    assert f"{path}:9: got a key with {MAX_LEVELS + 1} levels at " in refused(path)
    assert f"with at most {MAX_LEVELS} levels; next: remove the key" in refused(path)


def test_missing_file_is_rejected() -> None:
    assert refused("nowhere.yaml") == "nowhere.yaml: file not found"


def test_empty_file_list_is_rejected() -> None:
    with pytest.raises(ValueError, match="no files to review"):
        read_design([])


def test_table_with_10000_rows_is_read(tmp_path: Path) -> None:
    rows = "\n".join(rf"A         Software\{place}" for place in range(10_000))
    path = write(tmp_path, "a.txt", f"Resource  Name\n--------  ----\n{rows}\n")
    given: ReviewInput = read_design([path])

    assert len(given.cluster.resources[0].registry_checkpoints) == 10_000


def test_unknown_dependency_is_reported(tmp_path: Path) -> None:
    """A dependency that no file describes is reported, and no resource is invented for it."""
    path = write(tmp_path, "a.csv", '"Resource","DependencyExpression"\n"SQL","([Disk])"\n')
    given = read_design([path])

    assert [one.dependencies for one in given.cluster.resources] == [()]
    assert given.unreadable == (
        Unreadable(path, None, "Disk", '"SQL" depends on a resource that appears in no file'),
    )


def test_second_file_completes_a_partial_checkpoint_list(tmp_path: Path) -> None:
    names = "System.Collections.Specialized.StringCollection"
    resources = "Name,OwnerGroup,RegistryCheckpoints,CryptoCheckpoints\n"
    resources += "".join(f"{name},G,{names},{names}\n" for name in ("Server", "Other"))
    given = write(tmp_path, "resources.csv", resources)
    table = write(tmp_path, "checkpoints.txt", TABLE)

    assert len(read_design([given]).unreadable) == 4
    assert read_design([given, table]).unreadable == ()


def test_folder_is_read_recursively(tmp_path: Path) -> None:
    """All files below the folder are read, and an unusable one is reported."""
    folder = tmp_path / "exports"
    (folder / "N1").mkdir(parents=True)
    files = [write(folder, "a.yaml", CLUSTER), write(folder / "N1", "b.txt", TABLE)]
    together = read_design(files)
    note = write(folder, "note.txt", "Exported on Monday")

    assert read_design([folder]).cluster == together.cluster
    assert [one.path for one in read_design([folder]).unreadable] == [note]


def test_folder_without_usable_files_is_rejected(tmp_path: Path) -> None:
    assert refused(str(tmp_path)).startswith(f"{tmp_path}: got an empty folder; ")
    note = write(tmp_path, "note.txt", "Exported on Monday")

    assert refused(str(tmp_path)).startswith(f"{note}: got unrecognized file format")


RESOURCES = "Cluster,Name,OwnerGroup,ResourceType,OwnerNode\n{0},A,G,MSMQ,{1}1\n{0},B,H,MSMQ,{1}2\n"
CHECKPOINTS = "Resource,Name,Type,Key\nA,software\\x,,\nB,software\\y,,\n"


@pytest.mark.parametrize(
    ("other", "what"),
    [
        (CHECKPOINTS.replace("\nA", "\nC").replace("\nB", "\nD"), 'the resources "C", "D"'),
        (RESOURCES.format("TEST", "T"), 'the nodes "T1", "T2"'),
    ],
    ids=["checkpoints", "resources"],
)
def test_complete_list_does_not_apply_to_another_cluster(
    tmp_path: Path, other: str, what: str
) -> None:
    resources = write(tmp_path, "a.csv", RESOURCES.format("PROD", "P"))
    path = write(tmp_path, "b.csv", other)

    assert refused(resources, path).startswith(f"{path}: got a different cluster, with {what}; ")
    assert read_design([resources, write(tmp_path, "c.csv", CHECKPOINTS)]).unreadable == ()
