"""ISO 8601 times, the `extra` field and lists of strings, as other projects' logs have them."""

import json
from datetime import UTC, datetime

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.pseudonyms import Pseudonyms
from clusckpt.files.traces.trace_file import dump_trace, parse_trace
from clusckpt.oracle import VerdictKind, replay
from clusckpt.oracle.explanation.initial_values import header_hint
from clusckpt.pytest_plugin import CheckpointOracle
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.schemas import committed_schema
from clusckpt_spec.formats.values import RawValue
from tests.support.project.schemas import validator_for

KEY = "Software\\Acme"
HEADER = {
    "format": "clusckpt-trace/1",
    "cluster": {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [{"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY}]}],
    },
    "registry": {"N1": {KEY: {"list": ["a", "b"]}}},
}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "v", "value": 1}


def parsed(*lines):
    """Parse the header and some lines."""
    return parse_trace("\n".join(map(json.dumps, (HEADER, *lines))), "t.jsonl")


def seeing(values, key=KEY):
    """Return a line that observes a key on N1."""
    return {"call": "CaptureDelayPasses", "observed": {"registry": {"N1": {key: values}}}}


@pytest.mark.parametrize(
    "at",
    [
        "2024-05-01T12:00:00.25Z",
        "2024-05-01T14:00:00.2500000+02:00",
        "2024-05-01 12:00:00,25",
        "20240501T120000.25z",
    ],
)
def test_iso_times_become_unix_time(at):
    """The second line takes the fast path."""
    trace = parsed(WRITE | {"at": at}, WRITE | {"at": at, "value": 2})

    assert [line.at for line in trace.lines] == [1714564800.25] * 2


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"at": "yesterday"}, "ISO 8601"),
        ({"at": "2024-05-01"}, "ISO 8601"),
        ({"at": "20240501"}, "ISO 8601"),
        ({"at": "2024-13-01T00:00:00"}, "ISO 8601"),
        ({"at": "0001-01-01T00:00:00+23:00"}, "from 1970"),
        ({"value": ["a", 1]}, r"value\[1\]"),
        ({"value": ["a\0b"]}, "null character"),
        ({"extra": 1 << 70}, "t.jsonl:3"),
        ({"extra": json.loads("[" * 40 + "]" * 40)}, "t.jsonl:3"),
    ],
)
def test_bad_input_is_rejected_after_a_similar_valid_line(fields, message):
    """The fast path accepts nothing that the full validation rejects."""
    with pytest.raises(UnusableInput, match=message):
        parsed(WRITE, WRITE | fields)


def test_extra_is_kept_but_not_with_pseudonyms():
    """The data survives writing, and cannot leak a real name."""
    extras = [{"host": "SECRET", "value": ["x", 1]}, "SECRET", 0, None]
    trace = parsed(*(WRITE | {"extra": extra} for extra in extras))

    assert [line.extra for line in trace.lines] == extras
    assert parse_trace(dump_trace(trace), "t.jsonl") == trace
    assert "SECRET" not in dump_trace(Pseudonyms().whole_trace(trace, "t.jsonl"))


def test_a_list_of_strings_is_a_multi_string():
    """A list equals its raw form, and the order of its strings matters."""
    raw = {"type": "REG_MULTI_SZ", "hex": "a\0b\0\0".encode("utf-16-le").hex()}
    stored = {"stored": {"R": {KEY: {KEY: {"list": ["a", "b"]}}}}}
    trace = parsed(
        WRITE | {"value": [], "observed": stored},
        seeing({"list": raw, "v": []}),
        seeing({"list": ["b", "a"]}),
    )

    assert trace.lines[0].event.value == RawValue("REG_MULTI_SZ", "0000")
    assert replay(trace.header, trace.lines, MSCS_PAGE_RULES).violation.line == 4


def test_the_schema_allows_the_notations():
    """The schema agrees with the reader."""
    validator = validator_for(committed_schema("trace-1.schema.json"))
    line = WRITE | {"value": ["a"], "at": "2024-05-01T12:00:00Z", "extra": {"id": 7}}

    assert all(map(validator.is_valid, (HEADER, line, seeing({"v": ["a"]}))))
    assert not validator.is_valid(WRITE | {"value": [1]})


def test_the_plugin_accepts_the_notations():
    """`saw` takes a datetime, a tuple and `extra`."""
    oracle = CheckpointOracle()
    oracle.begin(parsed().header)
    at = datetime(2024, 5, 1, 12, tzinfo=UTC)
    oracle.saw(
        "RegSetValueEx", node="N1", key=KEY, name="v", value=("a",), returned=0, at=at, extra=[7]
    )
    (line,) = oracle.trace.lines

    assert (line.at, line.extra, line.event.value.type) == (1714564800, [7], "REG_MULTI_SZ")


@pytest.mark.parametrize(
    ("lines", "has_hint"),
    [
        ([seeing({"v": 2})], True),
        ([seeing({"list": 2}, "Software\\Other")], True),
        ([WRITE, seeing({"v": 2})], False),
        ([seeing({"list": ["c"]})], False),
        ([seeing({"list": None, "v": None})], False),
    ],
)
def test_the_hint_names_only_a_value_that_the_header_lacks(lines, has_hint):
    """A wrong or absent value that the header or a write has gets no hint."""
    trace = parsed(*lines)
    report = replay(trace.header, trace.lines, MSCS_PAGE_RULES)

    assert report.kind is VerdictKind.VIOLATES
    assert ("header has no" in header_hint(trace.header, trace.lines, report.violation)) == has_hint
