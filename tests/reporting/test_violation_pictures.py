"""The timeline and the banner of the simplest violations."""

import json
import re
from functools import cache

import pytest

from tests.support.commands import run
from tests.support.pages.browsing import HtmlReader
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/violation-diagrams"


@cache
def page_of(path, *options):
    return run("check", path, *options, "--format", "html").stdout


def transfers_in(page):
    """Return the transfers of each step that has some."""
    steps = re.findall(r"<dt>data</dt><dd>(.*?)</dd>", page)
    return [re.sub("</?bdi>", "", step).split("<br>") for step in steps]


def test_a_missing_key_is_marked_although_no_line_shows_a_state_or_an_owner():
    page = HtmlReader(page_of(DATA / "no-restore.jsonl"))

    assert [cell["class"] for cell in page.with_class("wrong")] == ["block absent wrong"]
    assert {"observed nothing", "expected A"} <= {*page.text}


@pytest.mark.parametrize("port", [1, 2])
def test_a_write_and_a_move_are_a_capture_from_the_old_node_and_a_restore_to_the_new(
    port, tmp_path
):
    *lines, last = (DATA / "lost-port-untimed.jsonl").read_text().splitlines()
    read = json.loads(last) | {"observed": {"registry": {"N2": {"Software\\Acme": {"Port": port}}}}}
    path = tmp_path / "trace.jsonl"
    path.write_text("\n".join([*lines, json.dumps(read)]))

    page = page_of(path)

    assert [transfer for step in transfers_in(page) for transfer in step] == [
        "expected restore A: quorum → N1",
        "expected capture B: N1 → quorum",
        "expected restore B: quorum → N2",
    ]
    assert len(HtmlReader(page).with_class("arrow")) == 3
    assert len(HtmlReader(page).with_class("wrong")) == (port == 1)


def test_the_banner_has_the_rule_and_then_the_plain_sentence():
    page = page_of(DATA / "lost-port.jsonl", "--strict")

    _, rules, sentence = HtmlReader(re.search(r'(?s)<p class="verdict.*?</p>', page)[0]).text

    assert re.match("At line 5 .* N2 has the tree from before line 3", sentence)
    assert rules.startswith("Violates CKPT-")


@pytest.mark.long(keep=["tree-and-copy-2"])
@pytest.mark.parametrize(
    ("name", "count"), [("two-roots-wrong", 2), ("tree-and-copy", 2), ("status", 0)]
)
def test_each_wrong_key_of_a_line_is_marked_and_no_other(name, count):
    assert len(HtmlReader(page_of(DATA / f"{name}.jsonl")).with_class("wrong")) == count


def test_a_read_after_a_crash_shows_which_copy_was_restored():
    transfers = transfers_in(page_of(DATA / "crash-owner.jsonl"))

    assert transfers[-1] == ["expected capture B: N1 → quorum", "expected restore B: quorum → N2"]


@pytest.mark.long(keep=["shown-*"])
@pytest.mark.parametrize(
    ("name", "stated", "refuted"),
    [
        ("node-read-then-subkey", "one key did not arrive", "lacks the expected tree"),
        ("subkey-node-only", "one key did not arrive", "still has its own old tree"),
        ("shown-then-val-gone", "differs from what line 3 showed", "did not store"),
        ("shown-offline-damaged", "differs from what line 4 showed", "did not save"),
        ("copy-partly-earlier", "lacks the change of line 3", "writes were lost"),
    ],
)
def test_a_report_does_not_deny_an_earlier_line(name, stated, refuted):
    report = " ".join(run("check", DATA / f"{name}.jsonl").stdout.split())

    assert stated in report
    assert refuted not in report
