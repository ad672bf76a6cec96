"""A report shows every node that a group may fail over to, and every repair."""

import pytest

import clusckpt
from clusckpt.design.review.formats import page
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/node-failures"


def review(name, *options):
    return run("review", str(DATA / name), *options)


@pytest.mark.parametrize("form", ["markdown", "html"])
@pytest.mark.parametrize(
    ("arguments", "texts"),
    [
        ("last-preferred-owner.yaml --fail N4", ["SCAN to N1, N2 or N3", "on N1 (possible)"]),
        ("spare-node.yaml", ["only preferred owners keep Fax and Scan apart", "KB299631"]),
        ("design.yaml --fail N1", ["FAX to N2, N3 or N4"]),
        ("one-group.yaml", ["One checkpoint"]),
    ],
)
def test_report_has_every_target_and_alternative(arguments, texts, form):
    shown = review(*arguments.split(), "--format", form).stdout

    assert [text for text in texts if text not in shown] == []


def test_text_offers_one_checkpoint():
    assert "One checkpoint" in review("one-group.yaml").stdout


def test_restore_is_drawn_before_the_capture_that_it_causes(monkeypatch):
    monkeypatch.setattr(page, "figure", lambda _name, diagram, **_: diagram)
    (finding,) = clusckpt.review(DATA / "spare-node.yaml", witness=True).findings
    last = page.witness_figure(finding, clusckpt.MSCS_PAGE_RULES).steps[-1]

    assert [move.kind for move in last.moves][:2] == ["restore", "capture"]
