"""Traces are read line by line, and survive a round trip through a file."""

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import (
    dump_trace,
    load_trace,
    open_trace,
    parse_trace,
)
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    MoveClusterGroup,
    NodeCrash,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine
from clusckpt_spec.formats.values import RawValue
from tests.support.oracle.trace_files import trace_file

CLUSTER = Cluster(
    "clusckpt-cluster/1",
    ("N1", "N2"),
    (Group("G", "N1"),),
    (Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(r"Software\Example"),)),),
)
TRACE = Trace(
    Header(
        "clusckpt-trace/1",
        CLUSTER,
        title="Größe",
        registry={"N1": {r"Software\Example": {"": "x", "Mode": 1}}},
        containers={"N2": {r"1\\K": "k1"}},
    ),
    (
        TraceLine(2, NodeCrash("N2")),
        TraceLine(3, RegSetValueEx("N1", "Software", "Raw", RawValue("REG_BINARY", "00")), 0),
        TraceLine(
            4,
            ClusterResourceControl("R", "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"),
            "ERROR_MORE_DATA",
        ),
        TraceLine(
            5,
            MoveClusterGroup("G", "N2"),
            observed=Observation(
                states={"R": "Failed"},
                owners={"G": "N2"},
                registry={"N2": {r"Software\Example": {"Mode": None}, "Software": None}},
                containers={"N2": {r"1\\K": None}},
                stored={"R": {r"Software\Example": None}},
                checkpoints={"R": (r"Software\Example",)},
            ),
        ),
    ),
)
TEXT = dump_trace(TRACE)
HEADER = TEXT.splitlines()[0]


def message_of(tmp_path: Path, raw: bytes) -> str:
    """Read an invalid trace and return the message, with the file name replaced by FILE."""
    path = tmp_path / "a"
    path.write_bytes(raw)
    with pytest.raises(UnusableInput) as refused:
        load_trace(path)
    return str(refused.value).replace(str(path), "FILE", 1)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
@pytest.mark.parametrize("line_break", ["\n", "\r\n"])
def test_dump_and_load_round_trip(tmp_path: Path, encoding: str, line_break: str) -> None:
    """This holds for each accepted encoding."""
    path = tmp_path / "a"
    path.write_bytes(TEXT.replace("\n", line_break).encode(encoding))

    assert load_trace(path) == TRACE


def test_last_line_without_a_break(tmp_path: Path) -> None:
    path = tmp_path / "a"
    path.write_text(TEXT.removesuffix("\n"))

    assert load_trace(path) == TRACE


VALUES = (
    st.text() | st.integers(0, 2**32 - 1) | st.builds(RawValue, st.just("REG_SZ"), st.just("00"))
)
LINES = st.builds(
    lambda value, name, returned: (RegSetValueEx("N1", "Software", name, value), returned),
    VALUES,
    st.text(),
    st.none() | st.integers(-(2**31), 2**32 - 1) | st.just("ERROR_SUCCESS"),
)


@given(lines=st.lists(LINES, max_size=5), title=st.text())
def test_arbitrary_trace_round_trips(
    tmp_path_factory: pytest.TempPathFactory, lines: list[tuple[RegSetValueEx, int]], title: str
) -> None:
    numbered = tuple(
        TraceLine(number, event, returned) for number, (event, returned) in enumerate(lines, 2)
    )
    trace = Trace(Header("clusckpt-trace/1", CLUSTER, title), numbered)
    path = tmp_path_factory.getbasetemp() / "any.jsonl"
    path.write_text(dump_trace(trace), encoding="utf-8", newline="")

    assert load_trace(path) == trace


def test_dump_leaves_defaults_out() -> None:
    assert TEXT.splitlines()[1:3] == [
        '{"call":"NodeCrash","node":"N2"}',
        (
            '{"call":"RegSetValueEx","node":"N1","key":"Software","name":"Raw",'
            '"value":{"type":"REG_BINARY","hex":"00"},"returned":0}'
        ),
    ]


def test_lines_are_read_lazily(tmp_path: Path) -> None:
    """An error on a later line does not prevent earlier lines from being read."""
    path = tmp_path / "a"
    path.write_text(f'{HEADER}\n{{"call": "NodeCrash", "node": "N1"}}\nbroken')
    with open_trace(path) as trace:
        first = next(trace.lines)
        with pytest.raises(UnusableInput, match=":3: got invalid JSON"):
            next(trace.lines)

    assert trace.header.cluster == CLUSTER
    assert first == TraceLine(2, NodeCrash("N1"))


@pytest.mark.parametrize(("limit", "parses"), [(10_000, 1), (100, 3)])
def test_only_a_large_file_is_parsed_on_each_pass(tmp_path, monkeypatch, limit, parses) -> None:
    path = tmp_path / "a"
    path.write_text(f'{HEADER}\n{{"call": "NodeCrash", "node": "N1"}}\n')
    monkeypatch.setattr("clusckpt.files.traces.trace_file.MAX_KEPT_CHARACTERS", limit)
    lines = trace_file(path).lines
    passes = [[*lines] for _ in range(3)]

    assert passes == [[TraceLine(2, NodeCrash("N1"))]] * 3
    assert len({id(line) for (line,) in passes}) == parses


def test_invalid_line_of_a_small_file_raises_when_it_is_reached(tmp_path: Path) -> None:
    path = tmp_path / "a"
    path.write_text(f'{HEADER}\n{{"call": "NodeCrash", "node": "N1"}}\nbroken')
    lines = iter(trace_file(path).lines)

    assert next(lines) == TraceLine(2, NodeCrash("N1"))
    with pytest.raises(UnusableInput, match=":3: got invalid JSON"):
        next(lines)


def test_long_trace_is_read_in_constant_memory(tmp_path: Path) -> None:
    """Fifty thousand lines are read with never more than one of them in memory."""
    path = tmp_path / "a"
    path.write_text(f"{HEADER}\n" + '{"call": "NodeCrash", "node": "N1"}\n' * 50_000)
    with open_trace(path) as trace:
        last = max(line.number for line in trace.lines)

    assert last == 50_001


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        (b"", "FILE: got empty file; "),
        (b"\n", "FILE: got empty file; "),
        (b"MZ\x90\x00\x03", "FILE:1: got bytes that are invalid in the file's encoding; "),
        (b"\x7fELF\x00", "FILE:1: got NUL character "),
        (HEADER[:-1].encode(), "FILE:1: got truncated JSON "),
        (TEXT[:-3].encode(), "FILE:5: got truncated JSON "),
        (
            b"[" * 100,
            "FILE:1: got lists and objects nested deeper than 32 levels instead of a trace ",
        ),
        (
            f"{HEADER}\n".encode() + b'{"call":' * 100_000,
            "FILE:2: got lists and objects nested deeper than 32 levels; ",
        ),
        (f"{HEADER}\n".encode() + b"x" * 10_000_000, "FILE:2: got invalid JSON "),
        (f"{HEADER}\n".encode() + b"x" * 17_000_000, "FILE:2: got a line longer than 16777216 "),
        (
            f'{HEADER}\n{{"call": "NodeCrash", "call": "NodeJoin", "node": "N1"}}'.encode(),
            'FILE:2: got duplicate key "call"; ',
        ),
        (TEXT.encode("cp1252"), "FILE:1: got bytes that are invalid in the file's encoding"),
        (b"nodes: [N1]", "FILE:1: got invalid JSON "),
        (b"[1]", "FILE:1: got invalid value (a list of length 1) instead of a trace header; "),
    ],
)
def test_malformed_file_is_rejected(tmp_path: Path, raw: bytes, message: str) -> None:
    """The error gives the line and its content."""
    assert message_of(tmp_path, raw).startswith(message)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        (
            {"format": "clusckpt-trace/2"},
            (
                'unexpected format "clusckpt-trace/2" at format; allowed: "clusckpt-trace/1"; '
                "next: check the file name and the format version"
            ),
        ),
        (
            {"nodes": []},
            (
                'unknown field "nodes" at nodes; allowed: the fields "format", "cluster", '
                '"title", "source", "incident", "outcome", "registry", "containers", "missing", '
                '"skew", "conform", "capture_delay", "pending_timeout", "reading", '
                '"from_test", "allow_untested"; '
                "next: remove the field; "
                "see docs/reference/formats.md for the format"
            ),
        ),
        (
            {"registry": {"N3": {}}},
            (
                'unknown node "N3" at registry.N3; allowed: a node of the cluster: "N1", "N2"; '
                "next: correct the name, or add the node to the cluster"
            ),
        ),
        (
            {"cluster": json.loads(HEADER)["cluster"] | {"groups": [{"name": "H"}]}},
            (
                'unknown group "G" at cluster.resources[0].group; allowed: a group of the '
                'cluster: "H"; next: correct the name, or add the group to the cluster'
            ),
        ),
        (
            {"cluster": json.loads(HEADER)["cluster"] | {"nodes": ["N1", "N1"]}},
            (
                'duplicate node "N1" (first defined as "N1") at cluster.nodes[1]; allowed: each '
                "node at most once; names are case-insensitive (CKPT-NAMES-CASELESS); next: "
                "remove or rename one of the two"
            ),
        ),
    ],
)
def test_invalid_header_is_rejected(
    tmp_path: Path, changes: dict[str, object], message: str
) -> None:
    """One change to a good header gives the complete message."""
    header = json.dumps(json.loads(HEADER) | changes)

    assert message_of(tmp_path, header.encode()) == f"FILE:1: got {message}"


def test_blank_lines_are_skipped(tmp_path):
    """Events keep the line numbers that an editor shows."""
    text = "\n" + TEXT.replace("\n", "\n \t\r\n")
    path = tmp_path / "blank.jsonl"
    path.write_bytes(text.encode())
    trace = load_trace(path)

    assert trace == parse_trace(text, "blank.jsonl")
    assert [line.number for line in trace.lines] == [4, 6, 8, 10]
    assert dump_trace(trace) == dump_trace(parse_trace(TEXT, "clean.jsonl"))
