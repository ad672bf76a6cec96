"""`clusckpt.review` returns what the command prints."""

from pathlib import Path

import msgspec
import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.review import ReviewDocument
from tests.support.commands import run

PATH = Path(__file__).parents[2] / "docs/examples/cluster.yaml"


def test_review_accepts_paths_and_cluster_objects():
    printed = msgspec.json.decode(
        run("review", PATH, "--format", "json").stdout, type=ReviewDocument
    )

    assert clusckpt.review(PATH) == clusckpt.review([str(PATH)]) == printed
    assert clusckpt.review(clusckpt.load_cluster(PATH)).findings == printed.findings
    assert (printed.status, clusckpt.review(PATH, fail_on="now").status) == (1, 0)


@pytest.mark.parametrize("function", [clusckpt.review, clusckpt.collision_graph])
@pytest.mark.parametrize("argument", [7, [], {"nodes": []}, "missing.yaml"])
def test_review_rejects_other_arguments(function, argument):
    """The functions raise `UnusableInput`, as for an invalid file."""
    with pytest.raises(UnusableInput):
        function(argument)
