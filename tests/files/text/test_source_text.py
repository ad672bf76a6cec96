"""Text files are decoded only if their encoding can be determined."""

import tracemalloc
from pathlib import Path

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import source_text
from clusckpt.files.syntax.source_text import (
    FILE_LIMIT,
    decode,
    decoded_text,
    opened,
    read_source,
    unreadable,
)
from tests.support.messages import assert_facts

TEXT = "nodes: [Größe, N2]\r\n"


def read_text(path):
    return decoded_text(read_source(path), path)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
def test_accepted_encodings(tmp_path: Path, encoding: str) -> None:
    """UTF-8 and UTF-16 give the same text, with and without a byte order mark."""
    path = tmp_path / "a.yaml"
    path.write_bytes(TEXT.encode(encoding))

    assert read_text(path) == TEXT


def test_utf_16_with_the_other_byte_order(tmp_path: Path) -> None:
    path = tmp_path / "a.yaml"
    path.write_bytes(b"\xfe\xff" + TEXT.encode("utf-16-be"))

    assert read_text(path) == TEXT


def test_leading_nul_padding_is_not_taken_for_utf_32() -> None:
    assert decode(b"\0\0\0\0{}") == "\0\0\0\0{}"


def test_binary_file_is_rejected_with_its_line(tmp_path: Path) -> None:
    path = tmp_path / "a.yaml"
    path.write_bytes(b"a\n\x7fELF\x00\x00")

    with pytest.raises(UnusableInput, match=":2: got NUL character"):
        read_text(path)


@pytest.mark.parametrize("raw", [b"", b"\xef\xbb\xbf", b" \r\n\t\n", b"\xff\xfe"])
def test_empty_file_is_rejected(tmp_path: Path, raw: bytes) -> None:
    path = tmp_path / "a.yaml"
    path.write_bytes(raw)
    with pytest.raises(UnusableInput) as refused:
        read_text(path)

    assert_facts(
        str(refused.value),
        f"{path}:",
        "empty file",
        "cluster",
        "trace",
        "Get-ClusterCheckpoint",
        "succeeded",
    )


def test_missing_file_is_named_in_the_error(tmp_path: Path) -> None:
    with pytest.raises(UnusableInput) as refused:
        read_text(tmp_path / "none")

    assert str(refused.value) == f"{tmp_path / 'none'}: file not found"


def test_directory_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(UnusableInput) as refused:
        read_text(tmp_path)

    assert str(refused.value) == f"{tmp_path}: is a directory, not a file"


@pytest.mark.parametrize("name", ["a\0b", "x" * 5000])
def test_invalid_file_name_is_rejected(name: str) -> None:
    with pytest.raises(UnusableInput, match="cannot read the file"):
        opened(name)


def test_permission_error_is_reported() -> None:
    error = unreadable("a.yaml", PermissionError(13, "Permission denied"))

    assert str(error) == "a.yaml: cannot read the file: Permission denied"


def test_file_that_opens_but_cannot_be_read() -> None:
    """An OS error while reading is reported like one while opening."""
    with pytest.raises(UnusableInput, match="cannot read the file"):
        read_text("/proc/self/mem")


def test_size_is_limited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A file at the limit is accepted, and one byte more is rejected."""
    path = tmp_path / "a.yaml"
    path.write_bytes(b"12345678")
    monkeypatch.setattr(source_text, "FILE_LIMIT", 8)
    accepted = read_text(path)
    monkeypatch.setattr(source_text, "FILE_LIMIT", 7)
    with pytest.raises(UnusableInput, match="got a file larger than 7 bytes"):
        read_text(path)

    assert accepted == "12345678"
    assert FILE_LIMIT == 268435456


def test_archives_and_workbooks_are_identified() -> None:
    with pytest.raises(UnusableInput, match=r"got a ZIP archive .*; next: extract the archive"):
        decoded_text(b"PK\3\4\x14\0", "a.zip")


def test_a_small_file_takes_little_memory(tmp_path):
    """The size limit is not allocated up front."""
    path = tmp_path / "small.txt"
    path.write_bytes(b"x" * 6000)
    tracemalloc.start()
    text = read_text(path)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()

    assert len(text) == 6000
    assert peak < 2**20


@pytest.mark.skipif(not Path("/dev/zero").exists(), reason="needs an endless device")
def test_the_limit_applies_to_a_stream_without_a_size(monkeypatch):
    """Pipes and devices report a size of zero."""
    monkeypatch.setattr(source_text, "FILE_LIMIT", 100_000)
    with pytest.raises(UnusableInput, match="larger than 100000 bytes"):
        read_text("/dev/zero")
