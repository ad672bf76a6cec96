"""For arbitrary bytes, every reader returns a result or raises `UnusableInput`."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import load_trace
from clusckpt.importers.detection import read_facts
from tests.support.samples import TEST_DATA

PUBLISHED = (TEST_DATA / "published/powershell-outputs.txt").read_bytes()
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1", "N2"],
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [
        {
            "name": "R",
            "group": "G",
            "possible_owners": ["N1"],
            "registry_checkpoints": [{"key": "Software\\Example", "view": "32"}],
            "crypto_checkpoints": ["1\\\\MyKey"],
        }
    ],
}
LINES = [
    {"format": "clusckpt-trace/1", "cluster": CLUSTER, "registry": {"N1": {"Software": {"a": 1}}}},
    {"call": "RegSetValueEx", "node": "N1", "key": "A", "name": "", "value": "x", "returned": 0},
    {"call": "OnlineClusterResource", "resource": "R", "observed": {"states": {"R": "Online"}}},
]
YAML = rb"""format: clusckpt-cluster/1
nodes: [N1, 'N2']
groups:
  - name: G
resources:
  - {name: "R", group: G, registry_checkpoints: [{key: Software\Example}]}
"""
GOOD = {
    "cluster in JSON": json.dumps(CLUSTER, indent=1).encode(),
    "cluster in YAML": YAML,
    "trace": "\n".join(json.dumps(line) for line in LINES).encode(),
    "checkpoint table": PUBLISHED,
}
READERS: list[Callable[[Path], object]] = [
    load_cluster,
    load_trace,
    read_facts,
]
PIECES = st.binary(max_size=4) | st.sampled_from(
    [
        b"{",
        b"[",
        b'"',
        b"\\",
        b"\n",
        b": ",
        b"- ",
        b"&a ",
        b"*a",
        b"!!x ",
        b"null",
        b"\\ud800",
        b"\xff\xfe",
        b"\xef\xbb\xbf",
        b"1e999",
        b"NaN",
        b"----  ----\n",
        b"...",
        b"[" * 40,
    ]
)
PIECES_OR_NONE = PIECES | st.none()


@st.composite
def spoilt_files(draw: st.DrawFn) -> bytes:
    """Draw a valid file with a few pieces replaced, duplicated or inserted."""
    raw = draw(st.sampled_from(list(GOOD.values())))
    for _ in range(draw(st.integers(1, 4))):
        start = draw(st.integers(0, len(raw)))
        end = draw(st.integers(start, min(len(raw), start + 20)))
        piece = draw(PIECES_OR_NONE)
        raw = raw[:start] + (raw[start:end] * 2 if piece is None else piece) + raw[end:]
    return raw


def survives(reader: Callable[[Path], object], path: Path) -> bool:
    """Return whether a reader returns a result or raises an error with a one-line message."""
    try:
        reader(path)
    except UnusableInput as error:
        return str(error).isprintable()
    return True


@pytest.fixture(scope="module")
def path(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a path that every example overwrites."""
    return tmp_path_factory.mktemp("hostile") / "input"


@pytest.mark.long(keep=["load_trace", "read_facts"])
@pytest.mark.parametrize("reader", READERS, ids=lambda reader: reader.__name__)
@given(raw=st.binary(max_size=200) | st.text(max_size=100).map(str.encode))
@example(raw=b"\xff\xfe\x00\xd8")
@example(raw=b'{"a": "\\ud800"}')
@example(raw=b"%")
@example(raw=b"\x85")
@settings(max_examples=150)
def test_random_input_never_crashes_a_reader(
    path: Path, reader: Callable[[Path], object], raw: bytes
) -> None:
    path.write_bytes(raw)

    assert survives(reader, path)


@pytest.mark.long(keep=["load_trace"])
@pytest.mark.parametrize("reader", READERS, ids=lambda reader: reader.__name__)
@given(raw=spoilt_files())
@settings(max_examples=400)
def test_corrupted_files_never_crash_a_reader(
    path: Path, reader: Callable[[Path], object], raw: bytes
) -> None:
    path.write_bytes(raw)

    assert survives(reader, path)


@pytest.mark.parametrize(
    ("name", "reader"),
    [
        ("cluster in JSON", load_cluster),
        ("cluster in YAML", load_cluster),
        ("trace", load_trace),
        ("checkpoint table", read_facts),
    ],
)
def test_uncorrupted_files_are_valid(
    path: Path, name: str, reader: Callable[[Path], object]
) -> None:
    """The seed files for the corruption test are valid."""
    path.write_bytes(GOOD[name])

    assert reader(path)
