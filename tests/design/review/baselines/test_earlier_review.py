"""Comparison with an earlier review never treats missing input as a resolved finding."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.messages import assert_facts

NODES = ("N1", "N2")
SHARED, OTHER = r"Software\Shared", r"Software\Other"


def design(**keys: str) -> Cluster:
    """Resources with a key each, in groups of their own."""
    resources = tuple(
        Resource(
            name, f"G{name}", possible_owners=NODES, registry_checkpoints=(RegistryCheckpoint(key),)
        )
        for name, key in keys.items()
    )
    groups = tuple(Group(one.group, "N1") for one in resources)
    return Cluster("clusckpt-cluster/1", NODES, groups, resources, "C")


TOLD = r"""Review of C: fails; 2 findings, 2 resources without key collision

New since old.json
  aca31c602e1f  E and F share Software\E: can lose data now

Checkpoints removed since old.json (to forbid a removal, list the key in required_keys)
  B: Software\Shared

Resolved since old.json
  bb704429acd2  A and B share Software\Shared

Still present since old.json
  364241408a40  C and D share Software\Other: can lose data now"""

BEFORE = design(A=SHARED, B=SHARED, C=OTHER, D=OTHER)


@pytest.fixture(autouse=True)
def _here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("old.json").write_text(dump_cluster(BEFORE), encoding="utf-8")


def invoke(new: Cluster, *options: str, since: str = "old.json") -> str:
    """Return the command's output for a new design."""
    Path("new.json").write_text(dump_cluster(new), encoding="utf-8")
    arguments = ["review", "new.json", "--since", since, *options]
    return CliRunner().invoke(app, arguments, catch_exceptions=False).output


def comparison_output(new: Cluster, *options: str, since: str = "old.json") -> str:
    """Return the output up to the first finding."""
    output = invoke(new, *options, since=since)
    return "\n".join(
        line.rstrip() for line in output.partition("\nFinding 1: ")[0].split("\n")
    ).rstrip()


ENDED = r"""
Resolved since old.json
  364241408a40  C and D share Software\Other"""


def test_findings_are_classified_as_resolved_new_or_unchanged() -> None:
    new = design(A=SHARED, B="Software\\B", C=OTHER, D=OTHER, E="Software\\E", F="Software\\E")

    assert comparison_output(new) == TOLD


def test_finding_with_an_added_resource_is_not_resolved() -> None:
    """Another resource on the key changes the fingerprint, but resolves nothing."""
    new = design(A=SHARED, B=SHARED, C=OTHER, E=SHARED)

    assert ENDED in comparison_output(new)
    assert (
        "\nStill present since old.json\n  bb704429acd2  A and B share Software\\Shared, "
        "new fingerprint 4bf43297b552: can lose data now"
    ) in comparison_output(new)


def without(what: str) -> Cluster:
    """Return a new design with less information than the old one."""
    apart = design(A=SHARED, B=r"Software\B", C=OTHER, D=r"Software\D")
    if what == "resource":
        return replace(apart, resources=apart.resources[2:], not_known=("resources",))
    first, second, *others = apart.resources
    if what == "checkpoints":
        second = replace(second, not_known=("registry_checkpoints",))
    else:
        second = replace(BEFORE.resources[1], possible_owners=None)
    return replace(apart, resources=(first, second, *others))


@pytest.mark.parametrize(
    ("what", "reason"),
    [
        ("resource", "the new files do not show whether A"),
        ("checkpoints", "the new files may not list every checkpoint of B"),
        ("owners", 'it is now undecided, because the possible owners of "B" are unknown'),
    ],
)
def test_missing_input_does_not_resolve_a_finding(what: str, reason: str) -> None:
    """A finding is resolved only if the new files show it; otherwise it is unknown."""
    text = " ".join(comparison_output(without(what)).split())

    assert (
        r"Unknown whether resolved since old.json bb704429acd2 A and B share Software\Shared: "
        f"{reason}"
    ) in text
    assert r"Resolved since old.json 364241408a40 C and D share Software\Other" in text


def test_saved_json_review_compares_like_its_export() -> None:
    """A review saved as JSON gives the same comparison as the export that it was made from."""
    arguments = ["review", "old.json", "--format", "json", "--output", "review.json"]
    CliRunner().invoke(app, arguments)
    new = design(A=SHARED, B="Software\\B", C=OTHER, D=OTHER, E="Software\\E", F="Software\\E")

    assert comparison_output(new, since="review.json") == TOLD.replace("old.json", "review.json")


def test_comparison_appears_in_json_and_markdown() -> None:
    """JSON has a separate field, and Markdown shows the comparison below the findings."""
    new = design(A=SHARED, B="Software\\B", C=OTHER, D=OTHER)
    since = json.loads(comparison_output(new, "--format", "json"))["since"]

    assert [(one["fingerprint"], one["became"]) for one in since["earlier"]] == [
        ("bb704429acd2", "ended"),
        ("364241408a40", "stayed"),
    ]
    assert (
        "## `Resolved since old.json`\n\n- `bb704429acd2  A and B share Software\\Shared`\n"
    ) in comparison_output(new, "--format", "markdown")


def test_comparison_with_another_cluster_is_rejected() -> None:
    """Otherwise, the other cluster's findings would count as resolved."""
    Path("other.json").write_text(
        dump_cluster(BEFORE).replace('"N1"', '"M1"').replace('"N2"', '"M2"'), encoding="utf-8"
    )

    with pytest.raises(UnusableInput) as refused:
        invoke(BEFORE, since="other.json")

    error = refused.value
    assert error.place == "other.json"
    assert_facts(error.came, "different cluster", '"M1", "M2"')
    assert '"N1", "N2"' in error.allowed
    assert_facts(error.advice, "earlier review", "this cluster")


@pytest.mark.parametrize("unknown", ["possible_owners", "registry_checkpoints"])
def test_finding_is_not_new_if_older_input_is_incomplete(unknown: str) -> None:
    new, before = design(A=SHARED, B=SHARED), design(A=SHARED, B=SHARED)
    less = tuple(
        replace(one, possible_owners=None, not_known=(unknown,)) for one in before.resources
    )
    Path("less.json").write_text(dump_cluster(replace(before, resources=less)), encoding="utf-8")
    Path("none.json").write_text(dump_cluster(design(A=SHARED, B=OTHER)), encoding="utf-8")

    assert "New since" not in invoke(new, since="less.json")
    assert "New since none.json" in invoke(new, since="none.json")


def test_older_export_may_be_a_folder() -> None:
    Path("may").mkdir()
    Path("old.json").rename("may/old.json")

    assert "Still present since may" in invoke(BEFORE, since="may")
