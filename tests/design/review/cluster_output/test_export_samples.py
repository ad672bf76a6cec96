"""Expected review results for each kind of export, as users save them."""

from typing import NamedTuple

import pytest

from clusckpt.design.review import read_design, review_design
from tests.support.samples import TEST_DATA, matching

FOLDER = TEST_DATA / "cluster-output/exports/as-found"


class Right(NamedTuple):
    """The expected exit status, and the counts of resources, findings and undecided pairs."""

    status: int
    resources: int
    free: int = 0
    findings: int = 0
    undecided: int = 0


ANSWERS = {
    "01-fci-transcript.txt": ("a transcript without a list of checkpoints", Right(3, 9)),
    "04-group-ownernodes.txt": ("preferred owners of groups", Right(3, 0)),
    "05-clusterexe-resources.txt": ("a listing of cluster.exe with long names", Right(3, 11)),
    "07-wmi-resource.txt": ("one resource of WMI without checkpoints", Right(0, 1, free=1)),
    "09-clusterexe-checkpoint-commands.txt": ("one checkpoint of one resource", Right(3, 1)),
    "20-no-break-space.yaml": ("a no-break space in one of two keys", Right(1, 2, findings=1)),
    "21-owners-without-prompt.txt": ("owners of nobody knows what", Right(3, 2, undecided=1)),
    "22-resources-only.txt": ("resources and nothing else", Right(3, 2)),
    "23-cut-off-names.txt": ("names that the console cut off", Right(3, 2)),
    "24-wmi-with-checkpoints.txt": ("one key on two online resources", Right(1, 2, findings=1)),
    "25-blank-type.csv": ("a crypto checkpoint with a blank type", Right(0, 2, free=2)),
    "26-markdown-fence.txt": ("a table in a Markdown fence", Right(3, 2, undecided=1)),
    "27-excel-sep.csv": ("CSV with the line that Excel writes", Right(3, 2, undecided=1)),
    "28-title-row.csv": ("CSV with a title above its header", Right(3, 2, undecided=1)),
    "29-quoted-mail.txt": ("a table quoted in a mail", Right(3, 2, undecided=1)),
    "30-one-key-on-25-instances.json": ("one key on many instances", Right(1, 25, findings=1)),
}


@pytest.mark.parametrize("name", ANSWERS, ids=[kind for kind, _ in ANSWERS.values()])
def test_each_export_kind_gives_the_expected_review(name: str) -> None:
    _, right = ANSWERS[name]
    review = review_design(read_design([FOLDER / name]))

    assert right == (
        review.status,
        len(review.given.cluster.resources),
        len(review.free),
        len(review.findings),
        len(review.undecided),
    )


def test_every_sample_has_an_expected_result() -> None:
    assert {path.name for path in matching(FOLDER, "*")} == ANSWERS.keys()
