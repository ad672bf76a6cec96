"""A command rejects an output path that is also an input, however the path is spelled."""

import shutil
from collections.abc import Callable
from importlib import import_module, resources
from inspect import signature
from pathlib import Path

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import SUMMARIES, app
from clusckpt.cli.arguments import OUTPUT_PARAMETERS
from clusckpt.files.errors import UnusableInput

DATA = Path(str(resources.files("clusckpt").joinpath("data")))
TRACE = DATA / "incidents" / "rc11-login-mode-flips.jsonl"
CLUSTER = DATA / "clusters" / "sql-key-management.yaml"
READING = DATA / "readings" / "example.toml"

READ_TOO = "an input"
ALLOWED = "a path that is neither an input nor another output"

READ = {
    *("traces", "files", "inputs", "baseline", "since", "diff", "fleet", "stand_ins"),
    *("invariant", "design"),
}
"""The parameters that name files or folders which are read; stand-ins are gone on with."""


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder with a trace, a design and a reading, in which the commands run."""
    for name, source in {"a.jsonl": TRACE, "a.yaml": CLUSTER, "a.toml": READING}.items():
        shutil.copy(source, tmp_path / name)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def refusal(command: str) -> str:
    """Why a command is refused."""
    result = CliRunner().invoke(app, command.split())
    assert isinstance(result.exception, UnusableInput), result.output
    return str(result.exception)


def contents(folder: Path) -> dict[str, bytes]:
    """All files of a folder."""
    return {str(path): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_every_path_is_read_or_written() -> None:
    """Of each parameter that takes paths it is known which."""
    commands = [getattr(import_module(f"clusckpt.cli.{name}"), name) for name in SUMMARIES]
    paths = {
        name
        for command in commands
        for name, parameter in signature(command).parameters.items()
        if "Path" in str(parameter.annotation)
    }

    assert paths == READ | set(OUTPUT_PARAMETERS)


@pytest.mark.parametrize(
    ("command", "option", "file", "what"),
    [
        ("check a.jsonl", "--output", "a.jsonl", READ_TOO),
        ("check a.jsonl", "--slice", "a.jsonl", READ_TOO),
        ("check a.jsonl --reading a.toml", "--output", "a.toml", READ_TOO),
        ("review a.yaml", "--output", "a.yaml", READ_TOO),
        ("review a.yaml --since a.jsonl", "--output", "a.jsonl", READ_TOO),
        ("review --fleet .", "--output", ".", READ_TOO),
        ("export a.yaml --to cluster", "--output", "a.yaml", READ_TOO),
        ("explain x --file a.yaml", "--reg", "a.yaml", READ_TOO),
        ("explain x --reg new", "--output", "new", "--reg"),
        ("conform --diff a.jsonl a.yaml", "--output", "a.yaml", READ_TOO),
        ("conform python a.jsonl", "--output", "a.jsonl", READ_TOO),
        ("prove --reading a.toml", "--output", "a.toml", READ_TOO),
    ],
)
def test_an_output_that_is_an_input(
    folder: Path, command: str, option: str, file: str, what: str
) -> None:
    """It is refused with the file and the option, and nothing is written."""
    before = contents(folder)

    assert refusal(f"{command} {option} {file}") == (
        f"{file}: got a path for {option} that conflicts with {what}; allowed: {ALLOWED}; "
        f"next: choose another path for {option}"
    )
    assert contents(folder) == before


def test_an_output_in_a_folder_of_inputs(folder: Path) -> None:
    """A new file may lie there; one that is there is read, but for the results of a fleet."""
    fleet = CliRunner().invoke(
        app, ["review", "--fleet", ".", "--glob", "*.yaml", "--output", "results"]
    )

    first = CliRunner().invoke(app, ["review", ".", "--output", "new.html"])

    assert first.exit_code != 2
    assert refusal("review . --output new.html") == (
        'new.html: got a path for --output that conflicts with an input ("."); '
        f"allowed: {ALLOWED}; next: choose another path for --output"
    )
    assert fleet.exit_code == 1
    assert (folder / "results" / "summary.html").exists()


@pytest.mark.parametrize("named", [Path.symlink_to, Path.hardlink_to, None])
def test_the_same_file_by_another_name(folder: Path, named: Callable[..., None] | None) -> None:
    """A link, or a way around, leads to the same file."""
    other = folder / "sub" / ".." / "a.yaml" if named is None else folder / "other"
    (folder / "sub").mkdir()
    if named is not None:
        named(other, folder / "a.yaml")

    assert 'a path for --output that conflicts with an input ("a.yaml")' in refusal(
        f"review a.yaml --output {other}"
    )


def test_a_slice_takes_no_place_of_a_trace(folder: Path) -> None:
    """The slice of one trace would be another that is judged as well."""
    (folder / "a.jsonl").rename("a.slice.jsonl")
    shutil.copy("a.slice.jsonl", "a.jsonl")

    assert refusal("check a.jsonl a.slice.jsonl --slice .") == (
        "a.slice.jsonl: got an input trace that a slice would overwrite; allowed: a separate "
        "folder; next: choose another folder for --slice"
    )
    assert (folder / "a.slice.jsonl").read_bytes() == TRACE.read_bytes()


def test_what_is_apart_is_written(folder: Path) -> None:
    """Another file, also an old one, is written, and a name of a reading is no file."""
    (folder / "mscs-page").write_text("old")
    result = CliRunner().invoke(app, ["review", "a.yaml", "--output", str(folder / "old")])
    again = CliRunner().invoke(app, ["review", "a.yaml", "--output", str(folder / "old")])

    assert (result.exit_code, again.exit_code) == (1, 1)
    assert "can lose data" in (folder / "old").read_text(encoding="utf-8")
