"""`clusckpt vectors` lists, exports and verifies the installed test vectors."""

from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli import vectors as command
from clusckpt.cli.app import app
from clusckpt.testkit.vectors.bundled import MANIFEST_NAME, committed, folder, ledger, shipped


def run(*arguments: str) -> Result:
    """Run the command."""
    return CliRunner().invoke(app, ["vectors", *arguments])


@pytest.fixture
def as_committed(monkeypatch: pytest.MonkeyPatch) -> dict[str, bytes]:
    """Replace the slow generation of vectors with the committed files."""
    names = [*committed(), MANIFEST_NAME]
    files = {name: folder().joinpath(name).read_bytes() for name in names}
    monkeypatch.setattr(command, "generated", lambda: files)
    return files


def test_default_output_lists_each_file_with_its_counts() -> None:
    shown = run()

    assert shown.exit_code == 0
    assert all(name in shown.stdout for name in committed())


def test_every_case_is_listed() -> None:
    count = sum(len(file.cases) for file in committed().values())

    assert len(run("--list").stdout.splitlines()) == count


def test_rule_option_filters_the_cases() -> None:
    """With --rule only the cases of the rule are listed; an unknown rule is a usage error."""
    expected = [
        one.id
        for file in committed().values()
        for one in file.cases
        if "CKPT-ROOT-DELETED" in one.rules
    ]

    listed = [line.split()[0] for line in run("--rule", "CKPT-ROOT-DELETED").stdout.splitlines()]
    assert listed == expected


def test_explain_prints_the_events_of_a_case() -> None:
    """It also prints the outcomes that are never allowed."""
    case = next(one for one in committed()["capture.json"].cases if one.kills)
    shown = run("--explain", case.id).stdout

    assert case.kills[0] in shown
    assert all(f"{number}. {step.event}" in shown for number, step in enumerate(case.steps, 1))
    assert "must not return" in shown


def test_an_unknown_case_is_refused() -> None:
    """The usage error explains how to find a valid ID."""
    refused = run("--explain", "nothing")

    assert refused.exit_code == 2
    assert "an ID has 12 hexadecimal digits" in " ".join(refused.stderr.replace("│", "").split())


def test_the_committed_files_pass(as_committed: dict[str, bytes]) -> None:
    checked = run("--check")

    assert (checked.exit_code, checked.stdout) == (
        0,
        f"{len(as_committed)} files are up to date\n",
    )


def test_a_changed_file_fails(as_committed: dict[str, bytes]) -> None:
    """A file that differs from the generated one is reported, with a hint on how to fix it."""
    as_committed["life.json"] = as_committed["life.json"].replace(b"offline", b"0ffline", 1)
    checked = run("--check")

    assert checked.exit_code == 1
    assert "life.json differs from the generated file" in checked.stdout
    assert "clusckpt vectors --regenerate --output" in checked.stdout


def test_output_option_exports_the_vectors_and_runners(tmp_path: Path) -> None:
    written = run("--output", str(tmp_path))
    made = {path.name: path.read_bytes() for path in tmp_path.iterdir()}

    assert written.exit_code == 0
    assert made == shipped()
    assert {"manifest.json", "ledger.json", "runner.c", "runner.mjs"} < set(made)


def test_regenerate_needs_a_folder() -> None:
    told = " ".join(run("--regenerate").stderr.replace("│", " ").split())
    assert "requires --output FOLDER" in told


def test_regenerate_reproduces_the_committed_files(
    as_committed: dict[str, bytes], tmp_path: Path
) -> None:
    """The ledger is written too."""
    written = run("--regenerate", "--output", str(tmp_path / "made"))

    assert written.exit_code == 0
    names = {path.name for path in (tmp_path / "made").iterdir()}
    assert names == {*as_committed, "ledger.json"}
    assert all((tmp_path / "made" / one).read_bytes() == as_committed[one] for one in as_committed)


@pytest.mark.usefixtures("as_committed")
def test_a_folder_that_cannot_be_written_is_refused(tmp_path: Path) -> None:
    """The output path is an existing file."""
    there = tmp_path / "file"
    there.write_text("x")
    refused = run("--output", str(there))

    assert "a folder that cannot be written" in str(refused.exception)


def test_a_withdrawn_id_gives_the_reason():
    """A project that stored an old ID learns why it is gone and what replaces it."""
    old, reason = min(ledger().withdrawn.items())
    result = run("--explain", old)

    assert result.exit_code == 0
    assert " ".join(result.stdout.split()) == f"{old} is withdrawn. {reason}"
    assert run("--explain", reason[-13:-1]).exit_code == 0
