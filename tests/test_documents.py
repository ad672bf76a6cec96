"""What the documents show works as it is shown, and what they name is there."""

import doctest
import re
from functools import cache
from pathlib import Path

import pytest
from typer.main import get_command
from typer.testing import CliRunner

from clusckpt.cli.app import SUMMARIES, app
from clusckpt.design.collisions import find_conflicts
from clusckpt.files.cluster_file import load_cluster
from clusckpt_spec.prose.markdown import anchor
from clusckpt_spec.prose.pages import headings

REPOSITORY = Path(__file__).resolve().parent.parent
README = REPOSITORY / "README.md"
LIBRARY = REPOSITORY / "docs" / "reference" / "library.md"
FOLDERS = ("docs", "spec/clusckpt_spec", "model", "proofs", "tests")
DOCUMENTS = sorted(
    path.relative_to(REPOSITORY).as_posix()
    for path in (
        *REPOSITORY.glob("*.md"),
        *(one for folder in FOLDERS for one in (REPOSITORY / folder).rglob("*.md")),
    )
)
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)")
NAMED = re.compile(r"`((?:spec|model|proofs|tests|\.ci)/[\w./-]+)`")
CODE = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"(?<!from )clusckpt ([a-z]+)((?: [^`\n#|;]*)?)")


def _block(language: str) -> str:
    """The first fenced block of a language."""
    found = re.search(rf"```{language}\n(.*?)```", README.read_text(encoding="utf-8"), re.DOTALL)
    assert found is not None
    return found.group(1)


@pytest.mark.rule("CKPT-INSTANCES")
def test_the_design_collides(tmp_path: Path) -> None:
    """The design in the README is read, and has the collision of the page's example."""
    path = tmp_path / "cluster.yaml"
    path.write_text(_block("yaml"), encoding="utf-8")

    assert len(find_conflicts(load_cluster(path)).conflicts) == 1
    assert CliRunner().invoke(app, ["review", str(path)]).exit_code == 1


@pytest.mark.rule("CKPT-INSTANCES")
def test_the_review_prints_what_is_shown(tmp_path: Path) -> None:
    """Every line of the review that the README shows is printed, in that order."""
    path = tmp_path / "cluster.yaml"
    path.write_text(_block("yaml"), encoding="utf-8")
    shown = README.read_text(encoding="utf-8").partition(
        "$ clusckpt review cluster.yaml --witness\n"
    )
    wanted = [line for line in shown[2].partition("```")[0].splitlines() if line != "…"]
    printed = CliRunner().invoke(app, ["review", str(path), "--witness"]).stdout.splitlines()
    found = [line.rstrip() for line in printed if line.rstrip() in wanted]

    assert found == wanted


@pytest.mark.parametrize("document", [README, LIBRARY], ids=["README", "library"])
def test_python_examples_answer_as_shown(document: Path) -> None:
    """The Python examples are doctests that pass."""
    failed, attempted = doctest.testfile(str(document), module_relative=False)

    assert (failed, attempted > 0) == (0, True)


@pytest.mark.parametrize("name", DOCUMENTS)
def test_commands_and_options_exist(name: str) -> None:
    """Every command that a document names is one of the application, and so is each option."""
    text = (REPOSITORY / name).read_text(encoding="utf-8")
    unknown = [
        f"{command} {option}"
        for command, rest in COMMAND.findall(text)
        for option in ("", *re.findall(r"(?<= )--[a-z][a-z-]+", rest.partition(" -- ")[0]))
        if command not in SUMMARIES or (option and option not in options(command))
    ]

    assert unknown == []


@cache
def options(command: str) -> set[str]:
    """The options of a command."""
    found = get_command(app).get_command(None, command)
    return {"--help", *(option for one in found.params for option in one.opts)}


@pytest.mark.parametrize("name", DOCUMENTS)
def test_what_is_linked_is_there(name: str) -> None:
    """Every link leads to a file, and to a heading of it; every path in a text is there."""
    document = REPOSITORY / name
    text = re.sub(
        r"^```.*?^```$", "", document.read_text(encoding="utf-8"), flags=re.MULTILINE | re.DOTALL
    )
    wrong = [path for path in NAMED.findall(text) if not (REPOSITORY / path).exists()]
    for place, heading in LINK.findall(text):
        target = document.parent / place if place else document
        if not target.exists():
            wrong.append(place)
        elif heading and heading not in map(anchor, headings(target.read_text(encoding="utf-8"))):
            wrong.append(f"{place}#{heading}")

    assert wrong == []


def test_the_two_commands_are_there() -> None:
    """Both commands that the README gives for a fresh machine are scripts of the repository."""
    named = re.findall(r"^bash (\S+)", README.read_text(encoding="utf-8"), re.MULTILINE)

    assert named == [".ci/demo", ".ci/test"]
    assert all((README.parent / name).is_file() for name in named)
