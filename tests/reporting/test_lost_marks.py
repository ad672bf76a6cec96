"""Whether the timeline marks a tree as lost depends on that tree, and not on equal contents."""

import re

import pytest

from clusckpt.files.traces.trace_file import dump_trace
from tests.support.commands import run
from tests.support.oracle.histories.tiny_logs import tiny_log


@pytest.fixture
def check(tmp_path):
    """Return a function that checks a log in the short notation, with a report in HTML."""

    def with_log(text):
        (path := tmp_path / "trace.jsonl").write_text(dump_trace(tiny_log(*text.split(", "))))
        return run("check", path, "--allow-untested", "--format", "html")

    return with_log


def nodes_with_a_loss(page):
    return re.findall(r"lost [A-Z]+: <bdi>(.*?)</bdi>", page)


LOSSES = {
    "an offline edit back to the initial value": (
        "1 online A 0, 2 set N1 5, 3 offline A 0, 7 set N1 1, 8 online A 0, 9 read N1 5",
        "N1",
    ),
    "an edit soon after Stopped": (
        "1 Started A N1, 2 set N1 5, 3 Stopped A N1, 7 set N1 1, 8 Started A N1 5",
        "N1",
    ),
    "an edit of the passive node to an earlier value": (
        "1 online A 0, 2 set N1 5, 3 set N2 1, 8 move G N2 0, 9 read N2 5",
        "N2",
    ),
    "an uncaptured write of an earlier value": (
        (
            "1 Started A N1, 2 set N1 5, 3 Stopped A N1, 4 Started A N1 5, 5 set N1 1, 6 Died A, "
            "7 Started A N1 5"
        ),
        "N1",
    ),
    "the initial values of a running instance": (
        "1 online A 0, 2 online B 0, 3 move H N1 0, 4 read N1 2",
        "N1",
    ),
    "the captured values of a running instance": (
        "1 Started A N1 1, 2 set N1 5, 3 CaptureDelayPasses, 4 Started B N1 2",
        "N1",
    ),
}
STALE_TREES = {
    "an offline instance": "1 online A 0, 2 online B 0, 3 offline A 0, 4 move H N1 0, 5 read N1 2",
    "an instance that has logged Stopped": (
        "1 Started A N1 1, 2 Started B N2 2, 3 Stopped B N2, 4 Stopped A N1, 5 Started B N1 2"
    ),
    "a write that a pending move may save": (
        "1 online A 0, 2 set N1 5, 3 move G N2, 4 set N1 6, 9 poll A Online N2, 10 set N2 7, "
        "11 move G N1 0, 12 read N1 7"
    ),
}


@pytest.mark.parametrize("name", LOSSES)
def test_a_destroyed_tree_is_lost_although_its_contents_were_once_stored(name, check):
    log, node = LOSSES[name]
    done = check(log)

    assert (done.returncode, nodes_with_a_loss(done.stdout)) == (0, [node])


@pytest.mark.parametrize("name", STALE_TREES)
def test_a_stale_tree_is_not_lost(name, check):
    done = check(STALE_TREES[name])

    assert (done.returncode, nodes_with_a_loss(done.stdout)) == (0, [])


def test_the_diagram_precedes_its_legend_but_follows_the_caution_of_an_undecided_log(check):
    page = check("1 Started A N1, 2 set N1 5, 9 Started A N2 1").stdout
    places = [page.index(text) for text in ("only a possible one", 'lane-title"', "Time runs down")]

    assert places == sorted(places)
