"""The caching line parser gives the same results as full validation."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces import trace_line as known_lines
from clusckpt.files.traces.trace_checks import ClusterNames
from clusckpt.files.traces.trace_line import CachingLineParser
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group

ONLINE = '{"call": "OnlineClusterResource", "resource": "A"}'
CREATE = '{"call": "CreateClusterResource", "resource": "A", "group": "G"}'
CRASH = '{"call": "NodeCrash", "node": "N1"}'


def _lines() -> CachingLineParser:
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), ())
    return CachingLineParser("trace.jsonl", ClusterNames.of(cluster))


def test_repeated_line_reuses_the_cached_event() -> None:
    """A repeated line gives the same event object with its own line number."""
    lines = _lines()
    text = CRASH.replace("}", ', "returned": 0, "at": 1.5, "clock": "N1"}')
    lines.parsed(text, 1)
    first, second = lines.parsed(text, 2), lines.parsed(text, 3)

    assert (first.number, second.number) == (2, 3)
    assert second.event is first.event
    assert (second.returned, second.at, second.clock) == (0, 1.5, "N1")


def test_rejected_line_is_not_cached() -> None:
    """A line that was rejected before its resource was created is parsed again afterwards."""
    lines = _lines()
    with pytest.raises(UnusableInput):
        lines.parsed(ONLINE, 2)
    lines.parsed(CREATE, 3)

    assert lines.parsed(ONLINE, 4).number == 4


@pytest.mark.parametrize("limit", ["MAX_CACHED_LINES", "MAX_CACHED_LENGTH"])
def test_cache_size_is_bounded(monkeypatch: pytest.MonkeyPatch, limit: str) -> None:
    """Old lines are evicted, and long lines are not cached."""
    monkeypatch.setattr(known_lines, limit, 1)
    lines = _lines()
    first = lines.parsed(CRASH, 2)
    lines.parsed(CREATE, 3)

    assert lines.parsed(CRASH, 4) == type(first)(4, first.event)
    assert lines.parsed(CRASH, 5).event is not first.event


WRITE = (
    '{"call": "RegSetValueEx", "node": "N1", "key": "S", "name": "v", "value": 1, '
    '"observed": {"registry": {"N1": {"S": {"v": 1, "w": null}}}}}'
)


@pytest.mark.parametrize("value", ["2", '"two"', '{"type": "REG_BINARY", "hex": "02"}'])
def test_line_with_only_new_values_skips_validation(
    monkeypatch: pytest.MonkeyPatch, value: str
) -> None:
    """A line that differs from a cached one only in values takes the fast path."""
    lines = _lines()
    lines.parsed(WRITE, 2)
    text = WRITE.replace("1,", f"{value},")
    whole = _lines().parsed(text, 3)
    monkeypatch.setattr(known_lines, "parse_line", lambda *_: pytest.fail("checked again"))

    assert lines.parsed(text, 3) == whole


@pytest.mark.parametrize(
    "text",
    [
        WRITE.replace('"value": 1', '"value": 1, "value": 2'),
        WRITE.replace('"v": 1,', '"v": 1, "v": 2,'),
        WRITE.replace('"v": 1,', '"V": 1, "v": 2,'),
        WRITE.replace("1,", "4294967296,"),
        WRITE.replace("1,", '"\\u0022",').replace('"value": ', '"value": 1, "value": '),
        WRITE.replace("1,", "true,"),
        WRITE.replace("1,", "1.5,"),
        WRITE.replace("1,", '{"type": "REG_BINARY", "hex": "0"},'),
        WRITE.replace("1,", '{"type": "REG_MINE", "hex": "00"},'),
        WRITE.replace("1,", '"\\ud800",'),
        WRITE.replace('"S", ', '"S", "view": "16", '),
        WRITE.replace('"node": "N1"', '"node": "N2"'),
    ],
)
def test_invalid_line_similar_to_a_cached_one_is_rejected(text: str) -> None:
    """The cache does not hide an error in a similar line."""
    lines = _lines()
    lines.parsed(WRITE, 2)

    with pytest.raises(UnusableInput):
        lines.parsed(text, 3)


def test_powershell_spelling_of_cached_line_skips_validation(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A cmdlet name and a hive prefix still take the fast path."""
    lines = _lines()
    plain = lines.parsed(WRITE, 2)
    text = WRITE.replace('"S"', r'"HKLM:\\S"').replace("RegSetValueEx", "Set-ItemProperty")
    monkeypatch.setattr(known_lines, "parse_line", lambda *_: pytest.fail("checked again"))

    assert lines.parsed(text, 2) == plain
