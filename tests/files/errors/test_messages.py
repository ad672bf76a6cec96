"""Input quoted in messages is escaped and truncated."""

import pytest

from clusckpt.messages.text import (
    closest,
    cut,
    did_you_mean,
    escaped,
    format_value,
    listed,
    quoted,
    shell_command,
)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Software\\Grün", "Software\\Grün"),
        ("a\r\nb", r"a\u000d\u000ab"),
        ("\u202egnp.exe", r"\u202egnp.exe"),
        ("\ud800", r"\ud800"),
    ],
)
def test_unprintable_characters_are_escaped(text: str, expected: str) -> None:
    assert escaped(text) == expected


def test_long_text_is_truncated() -> None:
    """The message gives the original length."""
    assert cut("x" * 81) == "x" * 80 + "…"
    assert quoted("x" * 10_000_000) == '"' + "x" * 80 + '…" (10000000 characters)'
    assert quoted("x" * 80) == '"' + "x" * 80 + '"'


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("no", '"no"'),
        (None, "null"),
        (False, "false"),
        (7, "7"),
        (2.5, "2.5"),
        ({"a": 1}, "an object with 1 field"),
        ([1, 2], "a list of length 2"),
    ],
)
def test_scalars_are_shown_as_json_and_containers_by_size(value: object, expected: str) -> None:
    assert format_value(value) == expected


def test_name_list_is_truncated_after_twelve() -> None:
    assert listed([]) == "none"
    assert listed(["a"] * 12).count('"a"') == 12
    assert listed(["a"] * 14).endswith('"a" and 2 more')


def test_closest_name_matches_only_misspellings() -> None:
    """A misspelled name matches; an unrelated name and a huge one do not."""
    known = ["OnlineClusterResource", "NodeCrash"]

    assert closest("onlineClusterResourse", known) == "OnlineClusterResource"
    assert closest("Backup", known) is None
    assert closest("N" * 1_000_000, known) is None


def test_hint_suggests_closest_name_or_fallback() -> None:
    assert did_you_mean("NodeCrsh", ["NodeCrash"], "x") == 'did you mean "NodeCrash"?'
    assert did_you_mean("Backup", ["NodeCrash"], "look it up") == "look it up"


@pytest.mark.parametrize(
    ("platform", "expected"),
    [
        ("linux", "clusckpt check 'C:\\my traces\\a.jsonl'"),
        ("win32", 'clusckpt check "C:\\my traces\\a.jsonl"'),
    ],
)
def test_commands_are_quoted_for_the_platform_shell(
    monkeypatch: pytest.MonkeyPatch, platform: str, expected: str
) -> None:
    """A printed command can be typed as it is."""
    monkeypatch.setattr("sys.platform", platform)

    assert shell_command(["clusckpt", "check", r"C:\my traces\a.jsonl"]) == expected
