"""Files are read line by line, with line numbers, and invalid text is rejected."""

import io
from pathlib import Path

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import source_text as module
from clusckpt.files.syntax.source_text import LINE_LIMIT, text_lines


def lines_of(path: Path, raw: bytes) -> list[tuple[int, str]]:
    """Write bytes to a file and read its lines."""
    path.write_bytes(raw)
    with text_lines(path) as numbered:
        return list(numbered)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_lines_are_stripped_and_numbered_from_one(tmp_path: Path, encoding: str) -> None:
    """This holds for each accepted encoding."""
    lines = lines_of(tmp_path / "a", "ä\r\n\nb\u2028c\n".encode(encoding))

    assert lines == [(1, "ä"), (2, ""), (3, "b\u2028c")]


def test_last_line_without_a_break(tmp_path: Path) -> None:
    assert lines_of(tmp_path / "a", b"a\nb") == [(1, "a"), (2, "b")]


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        (b"a\nb\xff\nc", ":2: got bytes that are invalid in the file's encoding"),
        (b"\xff\xfea\0\n\0\0\xd8\n\0", ":2: got bytes that are invalid in the file's encoding"),
        (b"a\nb\0\n", ":2: got NUL character"),
        ("ab".encode("utf-16")[:-1], ":1: got bytes that are invalid in the file's encoding"),
    ],
)
def test_undecodable_line_is_named_in_the_error(tmp_path: Path, raw: bytes, message: str) -> None:
    with pytest.raises(UnusableInput) as refused:
        lines_of(tmp_path / "a", raw)

    assert str(refused.value).startswith(f"{tmp_path / 'a'}{message}")


def test_lines_before_an_invalid_one_are_yielded(tmp_path: Path) -> None:
    path = tmp_path / "a"
    path.write_bytes(b"good\nb\xff\n")
    with text_lines(path) as numbered:
        first = next(numbered)
        with pytest.raises(UnusableInput):
            next(numbered)

    assert first == (1, "good")


def test_line_length_is_limited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A line at the limit is accepted, and one character more is rejected."""
    monkeypatch.setattr(module, "LINE_LIMIT", 4)
    accepted = lines_of(tmp_path / "a", b"1234\r\n1234")
    with pytest.raises(UnusableInput, match=":2: got a line longer than 4 characters"):
        lines_of(tmp_path / "a", b"1\n12345\n")

    assert accepted == [(1, "1234"), (2, "1234")]
    assert LINE_LIMIT == 16777216


def test_endless_line_is_refused_at_once() -> None:
    """A device that never ends a line is rejected at the limit instead of being read forever."""
    with (
        text_lines("/dev/zero") as numbered,
        pytest.raises(UnusableInput, match=":1: got a line longer than 16777216 characters"),
    ):
        next(numbered)


class FailingStream(io.BytesIO):
    """A stream that fails after its first chunk."""

    def read1(self, size: int | None = -1) -> bytes:
        """Return the first chunk, and fail on later calls."""
        if self.tell() > 0:
            raise OSError(5, "Input/output error")
        return super().read1(min(size or 0, 8))

    def peek(self, _size: int = 0) -> bytes:
        """Return the first bytes without advancing."""
        return self.getvalue()[:2]


def test_io_error_is_reported_with_its_line(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "opened", lambda _path: FailingStream(b"12345\n78" * 9))
    with text_lines("a") as numbered:
        first = next(numbered)
        with pytest.raises(UnusableInput) as refused:
            next(numbered)

    assert first == (1, "12345")
    assert str(refused.value) == "a: cannot read the file: Input/output error"


def test_io_error_on_first_read_is_reported() -> None:
    with (
        pytest.raises(UnusableInput, match="cannot read the file"),
        text_lines("/proc/self/mem"),
    ):
        pass


def test_directory_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(UnusableInput, match="is a directory"), text_lines(tmp_path):
        pass
