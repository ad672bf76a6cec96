"""An exported design proves exactly as much as the files that it was exported from."""

import json
from pathlib import Path

import pytest

from clusckpt.design.review import Review, read_design, review_design
from clusckpt.files.designs.cluster_file import dump_cluster
from tests.support.samples import TEST_DATA, matching

EXPORTS = TEST_DATA / "cluster-output/exports"
JSON = EXPORTS / "powershell/json-5.1"
WITHOUT_OWNERS = [JSON / f"{name}.json" for name in ("nodes", "groups", "resources", "checkpoints")]

OWNERS = """format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G}, {name: H}]
resources:
  - {name: A, group: G, possible_owners: [N1], registry_checkpoints: [{key: Software\\X}]}
  - {name: B, group: H, possible_owners: [N2], registry_checkpoints: [{key: Software\\X}]}
"""


def conclusions(review: Review) -> tuple[object, ...]:
    """Return the conclusions of a review about each resource."""
    found = [(one.fingerprint, one.severity) for one in review.findings]
    open_pairs = [one.resources for one in review.undecided]
    unknown = [(one.resources, one.missing) for one in review.not_known]
    return review.status, review.free, found, open_pairs, unknown


@pytest.mark.parametrize(
    "files",
    [
        *([path] for path in matching(EXPORTS / "as-found", "*")),
        [EXPORTS / "console/finance.txt"],
        WITHOUT_OWNERS,
    ],
    ids=lambda files: files[0].name,
)
def test_exported_design_gives_the_same_review(files: list[Path], tmp_path: Path) -> None:
    given = read_design(files)
    exported = tmp_path / "cluster.json"
    exported.write_text(dump_cluster(given.cluster), encoding="utf-8")

    assert conclusions(review_design(read_design([exported]))) == conclusions(review_design(given))


def test_current_node_does_not_limit_possible_owners() -> None:
    review = review_design(read_design(WITHOUT_OWNERS))

    assert (review.status, len(review.undecided)) == (3, 1)


def test_conflicting_owner_lists_prove_nothing(tmp_path: Path) -> None:
    """If two files disagree on possible owners, neither counts, before or after an export."""
    files = [tmp_path / "a.yaml", tmp_path / "b.yaml"]
    files[0].write_text(OWNERS, encoding="utf-8")
    files[1].write_text(OWNERS.replace("[N2]", "[N1, N2]"), encoding="utf-8")
    exported = tmp_path / "cluster.json"
    exported.write_text(dump_cluster(read_design(files).cluster), encoding="utf-8")

    assert review_design(read_design(files[:1])).status == 0
    assert review_design(read_design(files)).free == ()
    assert review_design(read_design([exported])).status == 3


def test_complete_list_does_not_apply_to_another_cluster(tmp_path: Path) -> None:
    names = "ABC"
    resources = [{"Cluster": "PROD", "Name": one, "OwnerGroup": f"G{one}"} for one in names]
    checkpoints = [
        {"Resource": {"Cluster": "TEST", "Name": one}, "Name": rf"software\{one}"} for one in "AB"
    ]
    files = [tmp_path / "resources.json", tmp_path / "checkpoints.json"]
    for file, content in zip(files, (resources, checkpoints), strict=True):
        file.write_text(json.dumps(content), encoding="utf-8")
    exported = tmp_path / "cluster.json"
    exported.write_text(dump_cluster(read_design(files).cluster), encoding="utf-8")

    for given in (files, [exported]):
        assert conclusions(review_design(read_design(given)))[:2] == (3, ())
