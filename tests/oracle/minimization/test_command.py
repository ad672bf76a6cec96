"""`clusckpt check --slice` writes test vectors, and slices with the original trace's verdict."""

import json
from importlib import resources
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli.app import app
from clusckpt.oracle.minimization import slices
from clusckpt.oracle.minimization.minimize import NotViolated

DATA = Path(str(resources.files("clusckpt").joinpath("data", "incidents")))
BREAKING = DATA / "rc11-login-mode-flips.jsonl"
CONFORMING = DATA / "rc03-optimizer-edits-lost.jsonl"


def _run(*arguments: str | Path) -> Result:
    return CliRunner().invoke(app, [str(argument) for argument in arguments])


def test_slice_and_vector_are_written_and_reported(tmp_path: Path) -> None:
    """The message has the slice size and a rerun command. A conforming trace has no slice."""
    result = _run("check", CONFORMING, BREAKING, "--slice", tmp_path)
    name = tmp_path / "rc11-login-mode-flips"

    assert result.exit_code == 1
    assert sorted(one.name for one in tmp_path.iterdir()) == [
        "rc11-login-mode-flips.slice.jsonl",
        "rc11-login-mode-flips.vector.json",
    ]
    assert f"{BREAKING}:3 minimized to 2 lines\n" in result.stderr
    assert f"clusckpt check --reading windows-observed {name}.slice.jsonl" in result.stderr


def test_violation_report_includes_the_slice_by_default() -> None:
    """Text and JSON reports have the slice without `--slice`."""
    text = _run("check", BREAKING).stdout
    (found,) = json.loads(_run("check", "--format", "json", BREAKING).stdout)["traces"]

    assert "  slice    steps that reproduce the violation (--slice writes them):\n" in text
    assert "           line 2: SQL Server (I03) is asked to come online" in text
    assert found["slice"]["is_shortest"]
    assert [one["line"] for one in found["slice"]["lines"]] == [2, 3]


def test_violation_that_cannot_be_sliced_prints_the_reason(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The exit status is still 1."""

    def refused(*_: object, **__: object) -> None:
        raise NotViolated

    monkeypatch.setattr(slices, "minimize_trace", refused)
    result = _run("check", BREAKING, "--slice", tmp_path)

    assert result.exit_code == 1
    assert (
        f"{BREAKING}: no slice: the violation depends on unlogged events or timing" in result.stderr
    )


def test_slice_violates_the_same_rule_as_its_trace(tmp_path: Path) -> None:
    _run("check", "--reading", "mscs-page", BREAKING, "--slice", tmp_path)
    result = _run("check", "--reading", "mscs-page", tmp_path / f"{BREAKING.stem}.slice.jsonl")

    assert result.exit_code == 1
    assert result.stdout.startswith("violates CKPT-RESTORE-BEFORE-ONLINE ")


def test_traces_with_the_same_name_get_separate_slices(tmp_path: Path) -> None:
    _run("check", "--reading", "mscs-page", BREAKING, BREAKING, "--slice", tmp_path)

    assert (tmp_path / "rc11-login-mode-flips-2.slice.jsonl").exists()


def test_names_that_differ_only_in_case_get_separate_slices(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """File names are case-insensitive on Windows."""
    monkeypatch.setattr("clusckpt.checking.slices.normcase", str.lower)
    louder = tmp_path / BREAKING.name.upper()
    louder.write_bytes(BREAKING.read_bytes())
    _run("check", "--reading", "mscs-page", louder, BREAKING, "--slice", tmp_path / "slices")

    assert (tmp_path / "slices" / "rc11-login-mode-flips-2.slice.jsonl").exists()


def test_unwritable_slice_folder_is_only_a_warning(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("", encoding="utf-8")
    result = _run("check", "--reading", "mscs-page", BREAKING, "--slice", tmp_path / "file")

    assert result.exit_code == 1
    assert "violates" in result.stdout
    assert "a folder that cannot be written" in result.stderr
