"""More copies may be stored than are kept: the verdict is the same, or it is undecided."""

import pytest

from clusckpt.oracle import VerdictKind, judge
from clusckpt.oracle.decomposition import held
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.oracle.decomposition.clusters import header, line

KEY, ONLINE = "S\\A", {"A": "Online"}
MOVE, BACK = (events.MoveClusterGroup("GA", node) for node in ("N2", "N1"))
CRASH = events.NodeCrash("N1")


def _write(value: int) -> TraceLine:
    return line(events.RegSetValueEx("N1", KEY, "v", value))


def _seen(event: events.AnyEvent, value: int, node: str = "N2") -> TraceLine:
    return line(event, states=ONLINE, registry={node: {KEY: {"v": value}}})


@pytest.mark.parametrize(
    ("end", "is_decided"),
    [
        pytest.param([_seen(MOVE, 40)], True, id="a move saves the last"),
        pytest.param([_seen(MOVE, 39)], True, id="a move loses it"),
        pytest.param([_seen(MOVE, 12), _seen(BACK, 13, "N1")], True, id="and goes on"),
        pytest.param([_seen(_write(41).event, 7, "N1")], True, id="no copy is concerned"),
        pytest.param([_seen(CRASH, 37)], True, id="a crash leaves a late copy"),
        pytest.param([_seen(CRASH, 12)], False, id="or one that is forgotten"),
        pytest.param([_write(12), _seen(MOVE, 39)], False, id="a forgotten one comes again"),
    ],
)
def test_a_counter(
    monkeypatch: pytest.MonkeyPatch, end: list[TraceLine], *, is_decided: bool
) -> None:
    """Thirty values that nobody saw stored, of which all are kept, and then a few only."""
    start = header({"A": (KEY,)})
    online = line(events.OnlineClusterResource("A"), states=ONLINE)
    lines = [online, *map(_write, range(11, 41)), *end]
    (exact,) = judge(start, lines, [WINDOWS_OBSERVED]).reports.values()
    monkeypatch.setattr(held, "FEW_TREES", 6)
    monkeypatch.setattr(held, "LARGEST_SET", 10)
    (found,) = judge(start, lines, [WINDOWS_OBSERVED]).reports.values()

    assert exact.kind is not VerdictKind.UNDECIDED
    assert found == exact if is_decided else found.kind is VerdictKind.UNDECIDED
