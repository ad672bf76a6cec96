"""Designs are read from JSON and YAML, or rejected with the line of the first fault."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt.files.designs.cluster_file import dump_cluster, load_cluster, parse_cluster
from clusckpt.files.designs.design_examples import EXAMPLES
from clusckpt.files.documents import parse_document
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.locations import FileLine
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.messages import assert_facts

YAML = r"""format: clusckpt-cluster/1
nodes: [N1, N2]
groups:
  - {name: G, owner: N1}
resources:
  - name: R
    group: G
    possible_owners: [N1]
    registry_checkpoints:
      - key: Software\Example
      - key: Software\Other
        view: "32"
    crypto_checkpoints:
      - 1\\MyKey
"""
CLUSTER = Cluster(
    "clusckpt-cluster/1",
    ("N1", "N2"),
    (Group("G", "N1"),),
    (
        Resource(
            "R",
            "G",
            possible_owners=("N1",),
            registry_checkpoints=(
                RegistryCheckpoint(r"Software\Example"),
                RegistryCheckpoint(r"Software\Other", "32"),
            ),
            crypto_checkpoints=(r"1\\MyKey",),
        ),
    ),
)
SEE = "see docs/reference/formats.md for the format"


def message_of(tmp_path: Path, raw: bytes) -> str:
    """Read an invalid cluster file and return the message, with the file name replaced by FILE."""
    path = tmp_path / "a"
    path.write_bytes(raw)
    with pytest.raises(UnusableInput) as refused:
        load_cluster(path)
    return str(refused.value).replace(str(path), "FILE", 1)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
def test_yaml_and_json_give_the_same_cluster(tmp_path: Path, encoding: str) -> None:
    """The same cluster is read from YAML and from JSON, in each accepted encoding."""
    path = tmp_path / "a"
    path.write_bytes(YAML.encode(encoding))
    from_yaml = load_cluster(path)
    path.write_bytes(dump_cluster(CLUSTER).encode(encoding))
    from_json = load_cluster(path)

    assert from_yaml == CLUSTER
    assert from_json == CLUSTER


def test_dump_leaves_defaults_out() -> None:
    """A written cluster has only the fields that differ from their defaults, on readable lines."""
    small = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), (Resource("R", "G"),))

    assert dump_cluster(small) == (
        "{\n"
        '  "format": "clusckpt-cluster/1",\n'
        '  "nodes": [\n    "N1"\n  ],\n'
        '  "groups": [\n    {\n      "name": "G"\n    }\n  ],\n'
        '  "resources": [\n    {\n      "name": "R",\n      "group": "G"\n    }\n  ]\n'
        "}\n"
    )


NAMES = st.text("aäß \\'\"#:-1", min_size=1, max_size=4)


@given(st.lists(NAMES, min_size=1, unique_by=str.upper), NAMES, NAMES)
def test_dump_and_parse_round_trip(nodes: list[str], group: str, resource: str) -> None:
    resources = (Resource(resource, group, possible_owners=tuple(nodes)),)
    cluster = Cluster("clusckpt-cluster/1", tuple(nodes), (Group(group, nodes[0]),), resources)
    document = parse_document(dump_cluster(cluster), "a")

    assert parse_cluster(document.content, document) == cluster


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (
            "clusckpt-cluster/1",
            "clusckpt-cluster/2",
            (
                'FILE:1: got unexpected format "clusckpt-cluster/2" at format; allowed: '
                '"clusckpt-cluster/1"; next: check the file name and the format version'
            ),
        ),
        (
            "format: clusckpt-cluster/1",
            "",
            (
                'FILE:2: got missing field "format"; allowed: "clusckpt-cluster/1"; next: add '
                "it as the first field"
            ),
        ),
        (
            "owner: N1",
            "owner: N3",
            (
                'FILE:4: got unknown node "N3" at groups[0].owner; allowed: a node of the '
                'cluster: "N1", "N2"; next: correct the name, or add the node to the cluster'
            ),
        ),
        (
            "    group: G",
            "    group: X",
            (
                'FILE:7: got unknown group "X" at resources[0].group; allowed: a group of the '
                'cluster: "G"; next: correct the name, or add the group to the cluster'
            ),
        ),
        (
            "possible_owners: [N1]",
            "possible_owners: []",
            (
                'FILE:8: got no possible owners for the resource "R" at '
                "resources[0].possible_owners; allowed: at least one node, or no such field if "
                "the possible owners are unknown; next: list the nodes that can host the "
                "resource, or remove the field"
            ),
        ),
        (
            "possible_owners",
            "possible_owner",
            (
                'FILE:8: got unknown field "possible_owner" at resources[0].possible_owner; '
                'allowed: the fields "name", "group", "id", "type", "possible_owners", '
                '"dependencies", "registry_checkpoints", "crypto_checkpoints", "not_known", '
                '"required_keys", "dependency_sets"; next: did you mean "possible_owners"?'
            ),
        ),
        (
            r"key: Software\Example",
            r"key: \Software\Example",
            (
                r'FILE:10: got leading backslash in key "\Software\Example" at '
                "resources[0].registry_checkpoints[0].key; allowed: a key relative to "
                r"HKEY_LOCAL_MACHINE, such as Software\Example (CKPT-ADD-REGISTRY: Do not use a "
                r'leading backslash); next: use "Software\Example"'
            ),
        ),
        (
            r"key: Software\Other",
            r"key: software\example",
            (
                r'FILE:11: got duplicate key "software\example" (first defined as '
                r'"Software\Example") at resources[0].registry_checkpoints[1].key; allowed: each '
                "key at most once per resource, ignoring case and registry view "
                "(CKPT-ADD-REGISTRY: ERROR_ALREADY_EXISTS 183; A10); next: remove one of the two "
                "checkpoints"
            ),
        ),
        (
            'view: "32"',
            "view: 86",
            (
                'FILE:12: got invalid value "86" at resources[0].registry_checkpoints[1].view; '
                'allowed: "32", "64", "native"; next: correct the value'
            ),
        ),
        (
            r"- 1\\MyKey",
            r"- PROV_RSA_FULL\\MyKey",
            (
                r'FILE:14: got invalid crypto checkpoint "PROV_RSA_FULL\\MyKey" at '
                r"resources[0].crypto_checkpoints[0]; allowed: Type\Name\Key with a decimal "
                r"provider type (CKPT-ADD-CRYPTO); next: for example, 1\Microsoft Base "
                r"Cryptographic Provider v1.0\MyKey; Name may be empty"
            ),
        ),
        (
            "nodes: [N1, N2]",
            "nodes: [N1, n1]",
            (
                'FILE:2: got duplicate node "n1" (first defined as "N1") at nodes[1]; allowed: '
                "each node at most once; names are case-insensitive (CKPT-NAMES-CASELESS); next: "
                "remove or rename one of the two"
            ),
        ),
    ],
)
def test_invalid_field_is_reported_with_its_line(
    tmp_path: Path, old: str, new: str, message: str
) -> None:
    """One change to a good file gives the complete message, with the line of the change."""
    assert old in YAML
    printed = message_of(tmp_path, YAML.replace(old, new, 1).encode())

    assert printed in {
        f"{message}{joint}: {line}"
        for joint in ("; example", " Example")
        for line in EXAMPLES.values()
    }


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        (b"", "FILE: got empty file; "),
        (b"MZ\x90\x00\x03", "FILE:1: got a character that was lost "),
        (b'{"format": "clusckpt-cluster/1",', "FILE:1: got truncated JSON "),
        (b"[" * 100, "FILE:1: got lists and objects nested deeper than 32 levels; "),
        (b"[" * 100_000, "FILE:1: got lists and objects nested deeper than 32 levels; "),
        (b"a: " + b"[" * 100_000, "FILE:1: got lists and objects nested deeper than 32 levels; "),
        (b"x" * 10_000_000, 'FILE:1: got invalid value "xxx'),
        (b'{"a": 1, "a": 2}', 'FILE:1: got duplicate key "a"; '),
        (YAML.replace("R", "Größe").encode("cp1252"), "FILE:6: got a character that was lost "),
        (b"- 1", "FILE:1: got invalid value (a list of length 1); "),
        (b"# nothing", "FILE: got invalid value null; "),
    ],
)
def test_malformed_file_is_rejected(tmp_path: Path, raw: bytes, message: str) -> None:
    """The error describes what the file contains instead of a cluster."""
    assert message_of(tmp_path, raw).startswith(message)


def test_cluster_without_source_lines_is_validated() -> None:
    """A cluster that has no source text is validated, and the error has no line."""
    plain = {"format": "clusckpt-cluster/1", "nodes": [], "groups": [], "resources": []}
    with pytest.raises(UnusableInput) as refused:
        parse_cluster(plain, FileLine("an export"))

    error = refused.value
    assert (error.path, error.line) == ("an export", None)
    assert_facts(error.came, "without nodes", "at nodes")
    assert "at least one node" in error.allowed
    assert_facts(error.advice, "list the nodes", "nodes: [N1, N2]")
    assert parse_cluster(plain | {"nodes": ["N1"]}, FileLine("an export")).nodes == ("N1",)
