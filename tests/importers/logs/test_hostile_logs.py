"""Test that the log readers either read or reject arbitrary input, and never crash."""

from io import BytesIO

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.source_text import decode
from clusckpt.importers.facts import Facts
from clusckpt.importers.logs import READERS
from clusckpt.importers.logs.cluster_log import CLUSTER_LOG
from clusckpt.importers.logs.event_xml import EVENT_XML
from clusckpt.importers.logs.trace import trace_from_logs
from clusckpt.importers.reader import FileContents, Reader
from clusckpt.oracle import replay
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "cluster-output/exports/logs"
SUFFIXES = {".txt", ".xml", ".csv"}
REAL = [path.read_bytes() for path in matching(DATA, "*.*") if path.suffix in SUFFIXES]
PIECES = [
    b"\0",
    b"\xff",
    b'"',
    b"<Event>",
    b"</Event>",
    b"\r",
    b"::",
    b"9" * 40,
    b"Event ID: 1024\n",
]


@st.composite
def damaged(draw: st.DrawFn, reader: Reader) -> bytes:
    """The start of a log in the reader's format, then pieces of any logs with bytes between."""
    own = draw(st.sampled_from([log for log in REAL if reader.recognises(FileContents("a", log))]))
    own = decode(own, "ignore").encode()
    raw = own[: len(own) - draw(st.integers(0, len(own)))]
    for _ in range(draw(st.integers(1, 4))):
        log = draw(st.sampled_from(REAL))
        begin, end = sorted(draw(st.tuples(*[st.integers(0, len(log))] * 2)))
        raw += log[begin:end] + draw(st.sampled_from(PIECES) | st.binary(max_size=8))
    return raw.decode(errors="ignore").encode("utf-16") if draw(st.booleans()) else raw


@pytest.mark.parametrize("reader", READERS, ids=lambda reader: reader.name)
@settings(max_examples=40)
@given(data=st.data())
def test_damaged_logs_are_read_or_refused(reader: Reader, data: st.DataObject) -> None:
    """A reader raises `UnusableInput`, or returns facts that can be replayed as a trace."""
    raw = data.draw(damaged(reader))
    assert reader.stream is not None
    reader.recognises(FileContents("a", raw))
    try:
        facts = reader.stream(BytesIO(raw), "a")
    except UnusableInput:
        return
    trace, _ = trace_from_logs(_cluster(facts), {"a": facts.sightings})

    assert not replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES).violations


STAMP = b"1.2::2005/04/27-09:54:13.085 INFO "
BEGUN = STAMP + b"[CP] CppRegNotifyThread checkpointing key"
NO_KEY = STAMP + b"GetRegKeyAccessMask: Could not get registry access mask for registry key"
TEXT = b"The registry checkpoint for cluster resource "
FULL = {
    "blanks for a key": (CLUSTER_LOG, (BEGUN + b" " * 30_000 + b"\n") * 30),
    "blanks for a missing key": (CLUSTER_LOG, (NO_KEY + b" " * 30_000 + b"\n") * 30),
    "texts in a text": (CLUSTER_LOG, b"Event ID: 1024\n" + (TEXT * 700 + b"\n") * 100),
    "numbers that never end": (EVENT_XML, b"<Event>" + b"<EventID " * 100_000 + b"</Event>"),
    "elements in each other": (EVENT_XML, b"<Event><EventID>1024<" + b"a><" * 300_000 + b"/Event>"),
}


@pytest.mark.parametrize("name", FULL)
def test_pathological_text_causes_no_regex_backtracking(name: str) -> None:
    """A backtracking pattern would take hours on this text."""
    reader, raw = FULL[name]

    assert reader.read(FileContents("a", raw)).sightings == ()


def test_number_of_stored_names_is_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    """Memory stays bounded with many distinct names, and the omission is reported."""
    monkeypatch.setattr("clusckpt.importers.logs.collector.MAX_KEPT", 2)
    failed = STAMP + b"[CP] CppCheckpoint failed to get registry\n"
    names = [b"A", b"B", b"C", b"D", b"E" * 1000]
    saves = b"".join(BEGUN + b" %s to id 1\n" % name + failed for name in names)
    facts = CLUSTER_LOG.read(FileContents("a", saves))

    assert [one.about for one in facts.sightings] == ["A", "B"]
    too_many, too_long = facts.unread
    assert_facts(too_many.reason, "too many entries", "first 2", "1 more")
    assert_facts(too_long.reason, "names", "longer than 1000")


def _cluster(facts: Facts) -> Cluster:
    """A cluster in which one resource has every key that the log names."""
    keys = {one.about.upper(): one.about for one in facts.sightings if "\\" in one.about}
    checkpoints = tuple(RegistryCheckpoint(key) for key in keys.values())
    resource = Resource("SQL Server", "G", registry_checkpoints=checkpoints)
    return Cluster("clusckpt-cluster/1", ("NODE1", "NODE2"), (Group("G"),), (resource,))
