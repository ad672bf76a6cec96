"""Test that the PowerShell readers either read or reject arbitrary input, and never crash."""

import msgspec
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.cluster_exe import CLUSTER_EXE
from clusckpt.importers.facts import Facts
from clusckpt.importers.powershell import READERS
from clusckpt.importers.reader import FileContents, Reader
from tests.support.samples import TEST_DATA, matching

GOOD = [
    path.read_bytes()
    for path in [
        TEST_DATA / "published/powershell-outputs.txt",
        *matching(TEST_DATA / "cluster-output/exports/powershell", "*/*"),
    ]
]
EVERY = (*READERS, CLUSTER_EXE)
PIECES = st.binary(max_size=4) | st.sampled_from(
    [
        b"\n",
        b'"',
        b"'",
        b"...",
        b"----  ----\n",
        b" : ",
        b"{",
        b"}",
        b"[",
        b"]",
        b"<Obj>",
        b"</Obj>",
        b"<Ref RefId='0'/>",
        b"_xD800_",
        b"&a;",
        b"\\ud800",
        b"\0",
        b"\xff\xfe",
        b"1e999",
        b"null",
        b"cluster res x /addcheck:",
        b"PS C:\\>Get-ClusterCheckpoint |\n>> ",
        b"\n> ",
        b"\n```\n",
        b"\n|---|---|\n",
        b"Resource Group Node Status\n-------- ----- ---- ------\n",
        b"a " * 10_000,
        b"a" * 200_000,
        b"[" * 200,
    ]
)


@st.composite
def spoilt_files(draw: st.DrawFn) -> bytes:
    """Draw a valid file with a few pieces replaced, duplicated or inserted."""
    raw = draw(st.sampled_from(GOOD))
    for _ in range(draw(st.integers(1, 4))):
        start = draw(st.integers(0, len(raw)))
        end = draw(st.integers(start, min(len(raw), start + 40)))
        raw = raw[:start] + draw(PIECES | st.just(raw[start:end] * 2)) + raw[end:]
    return raw


def outcome(reader: Reader, raw: bytes) -> Facts | str:
    """Return the facts from a reader, or its one-line error message."""
    contents = FileContents("a", raw)
    try:
        reader.recognises(contents)
        return reader.read(contents)
    except UnusableInput as error:
        return str(error)


def survives(reader: Reader, raw: bytes) -> bool:
    """Return whether a reader returns serializable facts or a printable error message."""
    found = outcome(reader, raw)
    return found.isprintable() if isinstance(found, str) else bool(msgspec.json.encode(found))


@pytest.mark.parametrize("reader", EVERY, ids=lambda reader: reader.name)
@given(raw=st.text(max_size=100).map(str.encode) | st.binary(max_size=50))
@example(raw=b"<Objs/>")
@example(raw=b"Name,OwnerGroup")
@example(raw=b"cluster res /check")
@example(raw=b"cluster res /addcheck:x")
@settings(max_examples=50)
def test_random_text_never_crashes_a_reader(reader: Reader, raw: bytes) -> None:
    assert survives(reader, raw)


@pytest.mark.parametrize("reader", EVERY, ids=lambda reader: reader.name)
@given(raw=spoilt_files())
@settings(max_examples=50)
def test_corrupted_files_never_crash_a_reader(reader: Reader, raw: bytes) -> None:
    assert survives(reader, raw)
