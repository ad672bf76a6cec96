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
from tests.support.messages import assert_facts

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
    """Return the error message of a rejected command."""
    result = CliRunner().invoke(app, command.split())
    assert isinstance(result.exception, UnusableInput), result.output
    return str(result.exception)


def contents(folder: Path) -> dict[str, bytes]:
    """All files of a folder."""
    return {str(path): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_every_path_parameter_is_classified_as_input_or_output() -> None:
    """A new path parameter cannot bypass the conflict check."""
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
def test_output_path_that_is_an_input_is_rejected(
    folder: Path, command: str, option: str, file: str, what: str
) -> None:
    """The error names the file and the option, and nothing is written."""
    before = contents(folder)

    assert refusal(f"{command} {option} {file}") == (
        f"{file}: got a path for {option} that conflicts with {what}; allowed: {ALLOWED}; "
        f"next: choose another path for {option}"
    )
    assert contents(folder) == before


def test_only_new_outputs_are_allowed_in_an_input_folder(folder: Path) -> None:
    """An existing file there is an input. The results folder of a fleet is allowed."""
    fleet = CliRunner().invoke(
        app, ["review", "--fleet", ".", "--glob", "*.yaml", "--output", "results"]
    )

    first = CliRunner().invoke(app, ["review", ".", "--output", "new.html"])

    assert first.exit_code != 2
    assert_facts(
        refusal("review . --output new.html"),
        "new.html:",
        "--output",
        'an input (".")',
        ALLOWED,
        "another path",
        "--output",
    )
    assert fleet.exit_code == 1
    assert (folder / "results" / "summary.html").exists()


@pytest.mark.parametrize("named", [Path.symlink_to, Path.hardlink_to, None])
def test_conflict_is_detected_through_links_and_dot_dot(
    folder: Path, named: Callable[..., None] | None
) -> None:
    """A symbolic link, a hard link and an indirect path all lead to the input."""
    other = folder / "sub" / ".." / "a.yaml" if named is None else folder / "other"
    (folder / "sub").mkdir()
    if named is not None:
        named(other, folder / "a.yaml")

    assert 'a path for --output that conflicts with an input ("a.yaml")' in refusal(
        f"review a.yaml --output {other}"
    )


def test_slice_does_not_overwrite_an_input_trace(folder: Path) -> None:
    """The slice of one trace would have the path of another input."""
    (folder / "a.jsonl").rename("a.slice.jsonl")
    shutil.copy("a.slice.jsonl", "a.jsonl")

    message = refusal("check a.jsonl a.slice.jsonl --slice .")
    assert_facts(message, "a.slice.jsonl:", "input trace", "overwrite", "another folder", "--slice")
    assert (folder / "a.slice.jsonl").read_bytes() == TRACE.read_bytes()


def test_output_that_is_not_an_input_is_written(folder: Path) -> None:
    (folder / "mscs-page").write_text("old")
    result = CliRunner().invoke(app, ["review", "a.yaml", "--output", str(folder / "old")])
    again = CliRunner().invoke(app, ["review", "a.yaml", "--output", str(folder / "old")])

    assert (result.exit_code, again.exit_code) == (1, 1)
    assert "can lose data" in (folder / "old").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    "command",
    [
        "review a.yaml --output",
        "export a.yaml --to cluster --output",
        "check a.jsonl --output",
        "check a.jsonl --slice",
    ],
)
def test_an_output_cannot_replace_a_new_pseudonym_mapping(folder, command):
    before = contents(folder)

    assert ALLOWED in refusal(f"{command} ./new.json --stand-ins new.json")
    assert contents(folder) == before
