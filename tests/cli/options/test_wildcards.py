"""Wildcards on the command line."""

from pathlib import Path

import pytest

from clusckpt.cli.arguments import expand_wildcards


def test_wildcards_are_expanded_only_on_windows(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Questions, options, variables and brackets are left unchanged."""
    monkeypatch.chdir(tmp_path)
    for name in ("b.jsonl", "a1.jsonl", "a[1].jsonl"):
        Path(name).touch()
    plain = ["Why is it gone?", "--glob=*.jsonl", "%TEMP%"]
    typed = ["check", "*.jsonl", "a[1].*", *plain]
    monkeypatch.setattr("sys.platform", "linux")
    on_linux = expand_wildcards(typed)
    monkeypatch.setattr("sys.platform", "win32")
    on_windows = expand_wildcards(typed)

    assert on_linux == typed
    assert on_windows == ["check", "a1.jsonl", "a[1].jsonl", "b.jsonl", "a[1].jsonl", *plain]


def test_explain_expands_a_wildcard_into_repeated_file_options(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """--file takes one file, and no other argument of explain is a pattern."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sys.platform", "win32")
    for name in ("N1.reg", "N2.reg"):
        Path(name).touch()
    both = ["--file", "N1.reg", "--file", "N2.reg"]

    assert expand_wildcards(["explain", "*", "--file", "*.reg"]) == ["explain", "*", *both]
    assert expand_wildcards(["explain", "--file=N?.reg"]) == ["explain", *both]
