"""A lost write at the end of a timed log is found without repeating a search or a replay."""

from collections import Counter

import pytest

from clusckpt.oracle.decision import advice
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.following.factored.follower import ProductFollower
from tests.support.checking.ordinary_traces import KEY, online, only, trace_file

LINES = 91


def log(folder, *, is_lost):
    """Write ten rounds of seven writes, a move and a read."""
    lines, node = [online(observed={"states": {"R": "Online"}})], "N1"
    for last in range(8, 78, 7):
        write = {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "v", "returned": 0}
        lines += [write | {"value": value} for value in range(last - 6, last + 1)]
        node = "N2" if node == "N1" else "N1"
        moved = {"states": {"R": "Online"}, "owners": {"G": node}}
        move = {"call": "MoveClusterGroup", "group": "G", "node": node, "returned": 0}
        read = {"registry": {node: {KEY: {"v": last}}}}
        lines += [move | {"observed": moved}, {"call": "Observe", "node": node, "observed": read}]
    read["registry"][node][KEY]["v"] -= 7 * is_lost
    timed = (line | {"at": 10 * n, "done": 10 * n + 1} for n, line in enumerate(lines, 1))
    return trace_file(folder, *timed)


@pytest.fixture
def work(monkeypatch):
    """Count the searches of the guards, and the lines that each follower takes."""
    searches, followed = [], Counter()
    search, follow = GuardSearch.__init__, ProductFollower.follow

    def counted_search(self, *arguments, **options):
        searches.append(self)
        search(self, *arguments, **options)

    def counted_follow(self, line):
        followed[self] += 1
        return follow(self, line)

    monkeypatch.setattr(GuardSearch, "__init__", counted_search)
    monkeypatch.setattr(ProductFollower, "follow", counted_follow)
    return searches, followed


@pytest.mark.long(keep=["False-2"])
@pytest.mark.parametrize(("is_long", "most"), [(True, 1), (False, 2)])
def test_only_a_short_log_is_searched_again_for_advice(is_long, most, work, tmp_path, monkeypatch):
    searches, followed = work
    monkeypatch.setattr(advice, "MAX_SEARCHED_AGAIN", LINES - is_long)

    (violation,) = only(log(tmp_path, is_lost=True)).violations

    assert violation.line == LINES + 1
    assert len(searches) == most
    # The ordinary run, every run and the diagnosis each take the whole log once.
    assert 1 <= sum(count >= LINES for count in followed.values()) <= 3


def test_the_same_log_without_the_loss_needs_no_search(work, tmp_path):
    searches, _ = work

    assert only(log(tmp_path, is_lost=False)).verdict == "conforms"
    assert searches == []
