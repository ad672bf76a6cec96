"""Test the `.reg` parser, including the line numbers in its reports."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import Unread
from clusckpt.importers.hives import REG_READER, reg_text
from clusckpt.importers.hives.reg_text import RegExport, read_reg
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt.importers.reader import FileContents
from clusckpt_model.registry import RegistryKey, Value, find
from tests.support.fuzz.outcome import survives
from tests.support.hives.trees import trees

VERSION_5 = "Windows Registry Editor Version 5.00\r\n\r\n"
KEY = "HKEY_LOCAL_MACHINE\\Software\\Acme"
ROOT = tuple(KEY.split("\\"))


def read(*lines: str, version: str = VERSION_5, encoding: str = "utf-16") -> RegExport:
    """Parse a file with one key, whose values begin at line 4."""
    text = "\r\n".join([f"{version}[{KEY}]", *lines, ""])
    return read_reg(text.encode(encoding), "acme.reg")


def only_value(found: RegExport) -> Value:
    """The one value of the key."""
    assert found.unread == ()
    [value] = (find(found.tree, ROOT) or RegistryKey()).values.values()
    return value


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ('"Port"=dword:00000050', Value("Port", 4, b"P\0\0\0")),
        ('"Name"="web"', Value("Name", 1, "web\0".encode("utf-16-le"))),
        ('@="web"', Value("", 1, "web\0".encode("utf-16-le"))),
        (r'"a\\b"="\"C:\\\""', Value(r"a\b", 1, '"C:\\"\0'.encode("utf-16-le"))),
        ('"Ü=]"="[Ü]" ; a comment', Value("Ü=]", 1, "[Ü]\0".encode("utf-16-le"))),
        ('"Lines"="one\r\ntwo"', Value("Lines", 1, "one\r\ntwo\0".encode("utf-16-le"))),
        ('"Lines"="\r\n[HKEY_USERS]"', Value("Lines", 1, "\r\n[HKEY_USERS]\0".encode("utf-16-le"))),
        ('"Blob"=hex:01,FF ; a comment', Value("Blob", 3, b"\x01\xff")),
        ('"Blob"=hex:', Value("Blob", 3, b"")),
        ('"Long"=hex(b):01,02,\\\r\n  03,04', Value("Long", 11, b"\1\2\3\4")),
        ('"Odd"=hex(ffffffff):01', Value("Odd", 0xFFFFFFFF, b"\1")),
    ],
)
def test_every_value_syntax_gives_exact_type_and_bytes(line: str, value: Value) -> None:
    assert only_value(read(line)) == value


def test_last_duplicate_value_wins() -> None:
    """A duplicate value has its last contents, as after `reg import`."""
    assert only_value(read('"Port"=dword:1', '"PORT"=dword:2')).content == b"\2\0\0\0"


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ('"Port"=-', "the line deletes a value, which an export never does"),
        ('"Port"="80', "the data is not a quoted string, a dword: value or a hex: value"),
        ('"Port"=80', "the data is not a quoted string, a dword: value or a hex: value"),
        ('"Port"=dword:', "the data is not a quoted string, a dword: value or a hex: value"),
        ('"Port"=hex:1,2', "the data is not a quoted string, a dword: value or a hex: value"),
        ('"Port"="80" 81', "unexpected characters after the string"),
        (
            r'"Port"="a\nb"',
            (
                "a single backslash in a string is ambiguous, because programs interpret it "
                "differently"
            ),
        ),
        ("Port=80", "the line is not a key, a value or a comment"),
        ('"Port', "the line is not a key, a value or a comment"),
        ("[-HKEY_LOCAL_MACHINE\\A]", "the line deletes a key, which an export never does"),
        ("[HKEY_LOCAL_MACHINE\\A", "the line is not a bracketed key of at most 400 levels"),
        ("[HKEY_LOCAL_MACHINE\\\\A]", "the line is not a bracketed key of at most 400 levels"),
        ("[HKEY_LOCAL_MACHINE\\A] B", "the line is not a bracketed key of at most 400 levels"),
    ],
)
def test_unparsable_line_is_reported_and_skipped(line: str, reason: str) -> None:
    found = read('"First"="1"', "; a comment", line)

    assert found.unread == (Unread(6, line, reason),)
    assert found.exported == (ROOT,)


def test_values_of_unparsable_key_are_dropped() -> None:
    """Values under a key that could not be read belong to no other key."""
    found = read(
        "[-HKEY_LOCAL_MACHINE\\B]", '"Port"=dword:1', "", "[HKEY_LOCAL_MACHINE\\C]", "@=hex:"
    )

    key, value = found.unread
    assert (key.line, value.line) == (4, 5)
    assert "deletes a key" in key.reason
    assert "not under a readable key" in value.reason
    assert find(found.tree, ROOT) == RegistryKey()


def test_values_after_missing_quote_are_not_misattributed() -> None:
    """If a missing quote may have hidden a key, later values are not given to the previous key."""
    found = read('"Path"="C:\\', "[HKEY_LOCAL_MACHINE\\Other]", '"Port"=dword:1', '"Size"=dword:1')

    assert find(found.tree, ROOT) == RegistryKey()
    assert [(one.line, one.reason) for one in found.unread] == [
        (4, "unexpected characters after the string"),
        (7, "the value is not under a readable key"),
    ]


def test_export_roots_are_keys_without_listed_ancestor() -> None:
    found = read(
        "[HKEY_LOCAL_MACHINE\\Software\\Acme\\Web]", "[HKEY_USERS\\S-1]", "[HKEY_USERS\\S-2]"
    )

    assert set(found.exported) == {ROOT, ("HKEY_USERS", "S-1"), ("HKEY_USERS", "S-2")}


def test_regedit4_strings_use_one_byte_per_character() -> None:
    """This also applies to the value types that hold text."""
    found = read('"Path"=hex(2):41,00', version="REGEDIT4\r\n", encoding="cp1252")

    assert only_value(found) == Value("Path", 2, b"A\0\0\0")


@pytest.mark.parametrize("line", ['"Name"="Müller"', '"Name"=hex(2):fc,00', "[HKEY_USERS\\ü]"])
def test_non_ascii_text_in_regedit4_is_reported(line: str) -> None:
    """A version 4 file does not declare its code page, so a non-ASCII byte is ambiguous."""
    found = read(line, version="REGEDIT4\r\n", encoding="cp1252")

    (part,) = found.unread
    assert "encoding" in part.reason or "code page" in part.reason


def test_export_resaved_as_utf_8_is_read() -> None:
    """A UTF-8 export is read; in a Windows-1252 one, the non-ASCII line is reported."""
    assert only_value(read('"Name"="Müller"', encoding="utf-8")).content[2:4] == b"\xfc\0"
    assert read('"Name"="Müller"', encoding="cp1252").unread[0].line == 4


@pytest.mark.parametrize(
    ("raw", "line", "came"),
    [
        (b"REGEDIT5\r\n", 1, "missing .reg file header"),
        (b"REGEDIT4\r\n", None, "no readable key"),
        (VERSION_5.encode("utf-16")[:-1], None, "no readable key"),
        (b"REGEDIT4\n" + b"x\n" * 10_001, 10_003, "more than 10000 unreadable lines"),
    ],
)
def test_invalid_or_empty_export_is_rejected(raw: bytes, line: int | None, came: str) -> None:
    with pytest.raises(UnusableInput) as refused:
        read_reg(raw, "acme.reg")

    assert (refused.value.line, refused.value.came) == (line, came)


def test_line_count_is_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    """A file with too many lines is rejected at the line that exceeds the limit."""
    monkeypatch.setattr(reg_text, "MAX_LINES", 5)

    assert read('"Port"=dword:1', "").unread == ()
    with pytest.raises(UnusableInput, match="got more than 5 lines; allowed"):
        read('"Port"=dword:1', "", "")


@settings(max_examples=30)
@given(tree=trees())
def test_export_round_trips(tree: RegistryKey) -> None:
    found = read_reg(format_reg_file(tree, ROOT), "acme.reg")

    assert found.unread == ()
    assert find(found.tree, ROOT) == tree


PIECES = (
    '"',
    "\\",
    "\\\r\n",
    "\r\n",
    "=",
    "[",
    "]",
    f"[{KEY}]\r\n",
    "hex:",
    "01,",
    "@",
    "-",
    ";",
    "ü",
)


@settings(max_examples=60)
@given(
    pieces=st.lists(st.sampled_from(PIECES) | st.text(max_size=3)),
    encoding=st.sampled_from(["utf-8", "utf-16"]),
)
def test_random_text_never_crashes_the_parser(pieces: list[str], encoding: str) -> None:
    text = "".join([VERSION_5, *pieces])

    assert survives(REG_READER, FileContents("acme.reg", text.encode(encoding, "surrogatepass")))
