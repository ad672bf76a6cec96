"""Each mistake in a hand-written design gets an error with the field and a correct line."""

from pathlib import Path

import pytest

import clusckpt
from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from tests.support.samples import TEST_DATA

DESIGNS = TEST_DATA / "designs/spellings-and-mistakes"
TEMPLATE = (Path(__file__).parents[3] / "docs" / "examples" / "template.yaml").read_text("utf-8")

KEY = r"- key: Software\Acme\Payroll"
OWNERS = "possible_owners: [N1, N2]"
MISTAKES = (
    ("format: clusckpt-cluster/1\n", "", "format: clusckpt-cluster/1"),
    ("cluster/1", "cluster/2", "format: clusckpt-cluster/1"),
    ("nodes: [N1, N2]", "nodes: N1, N2", "nodes: [N1, N2]"),
    ("nodes: [N1, N2]", "nodes: [{name: N1}]", "nodes: [N1, N2]"),
    ("nodes: [N1, N2]", "nodes: [1, 2]", "nodes: [N1, N2]"),
    ("nodes: [N1, N2]", "nodes: [N1, N2", "nodes: [N1, N2]"),
    ("nodes:", "servers:", "nodes: [N1, N2]"),
    ("nodes: [N1, N2]", "nodes: [N1, N2]\nplatform: 64", "platform: x64"),
    ("groups:", "roles:", "groups: [{name: G1, owner: N1}]"),
    ("{name: Payroll, owner: N1}", "name:Payroll", "- {name: G1, owner: N1}"),
    ("owner: N1", "owner: [N1]", "owner: N1"),
    ("owner: N1", "node: N1", "owner: N1"),
    ("owner: N1", "owner: N3", "owner: N1"),
    ("owner: N1", OWNERS, OWNERS),
    ("    group: Payroll\n", "", "group: G1"),
    ("group: Payroll", "role: Payroll", "group: G1"),
    ("group: Payroll", "group: Payrol", "group: G1"),
    (OWNERS, "possible_owners: N1, N2", OWNERS),
    (OWNERS, "possible_owners: [N1 N2]", OWNERS),
    (OWNERS, "possible_owners: all", OWNERS),
    (OWNERS, "possible_owners: *", OWNERS),
    (OWNERS, "possible_owners: []", OWNERS),
    (OWNERS, "PossibleOwners: [N1, N2]", OWNERS),
    (OWNERS, "possible_owners = [N1, N2]", OWNERS),
    (OWNERS, f"{OWNERS}\n    {OWNERS}", OWNERS),
    ("dependencies:", "depends_on:", "dependencies: [Disk]"),
    ("[Payroll Disk]", "Payroll Disk", "dependencies: [Disk]"),
    (
        "registry_checkpoints:",
        "crypto_checkpoints:",
        r"crypto_checkpoints: [1\Acme Provider\Payroll]",
    ),
    (KEY, r"- [Software\Acme]", r"- key: Software\Acme"),
    (KEY, r"- key:Software\Acme", r"- key: Software\Acme"),
    (KEY, r"key: Software\Acme", r"registry_checkpoints: [{key: Software\Acme}]"),
    (KEY, r"- path: Software\Acme", r"key: Software\Acme"),
    (KEY, r'- key: "Software\Acme"', r"key: Software\Acme"),
    (KEY, "- key:", r"key: Software\Acme"),
    (KEY, f"{KEY}\n    view: 32", "view: 32"),
    ("view: 32", "view: 86", "view: 32"),
    ("view: 32", "view: 32-bit", "view: 32"),
)


@pytest.mark.parametrize(("right", "wrong", "line"), MISTAKES)
def test_error_shows_a_correct_line(tmp_path: Path, right: str, wrong: str, line: str) -> None:
    """The hint ends with the line."""
    path = tmp_path / "design.yaml"
    path.write_text(TEMPLATE.replace(right, wrong, 1), "utf-8")

    with pytest.raises(UnusableInput) as raised:
        clusckpt.review(path)

    assert raised.value.advice.endswith(f"xample: {line}")


def test_template_passes(tmp_path: Path) -> None:
    """The template has nothing to report, and its unquoted view is read."""
    path = tmp_path / "design.yaml"
    path.write_text(TEMPLATE, "utf-8")
    document = clusckpt.review(path)

    assert (document.status, document.advice) == (0, ())
    assert load_cluster(path).resources[-1].registry_checkpoints[0].view == "32"


def test_checkpoints_means_registry_checkpoints() -> None:
    """The closest spelling is crypto_checkpoints, which is rarely meant."""
    with pytest.raises(UnusableInput, match='did you mean "registry_checkpoints"'):
        clusckpt.review(DESIGNS / "wrong-hint.yaml")


@pytest.mark.parametrize("name", ["no-possible-owners", "sql"])
def test_missing_owners_name_the_field(name: str) -> None:
    """The author is not sent to a cluster node."""
    (pair,) = clusckpt.review(DESIGNS / f"{name}.yaml").undecided

    assert "possible_owners: [" in pair.reason
    assert not pair.command


def test_incomplete_list_names_the_field(tmp_path: Path) -> None:
    """A list that the design marks as incomplete gets an example too."""
    path = tmp_path / "design.yaml"
    path.write_text(f"{TEMPLATE}    not_known: [registry_checkpoints]\n", "utf-8")
    entries = clusckpt.review(path).not_known

    assert entries
    assert all("registry_checkpoints: [" in e.missing and not e.command for e in entries)
