"""The README's examples and the demo work as shown."""

import re
import shlex
import sys
from pathlib import Path

import pytest

from tests.commands import run
from tests.documents import DOCS, page

pytest_plugins = ["pytester"]

REPOSITORY = DOCS.parent
README = (REPOSITORY / "README.md").read_text(encoding="utf-8")


def blocks(language):
    """Return the README's code blocks in a language."""
    return re.findall(rf"^```{language}\n(.*?)^```", README, re.DOTALL | re.MULTILINE)


def test_the_first_screen_has_the_two_commands():
    """Both are scripts of the repository."""
    scripts = re.findall(r"^bash (\S+)", "\n".join(README.splitlines()[:20]), re.MULTILINE)

    assert scripts == [".ci/demo", ".ci/test"]
    assert all((REPOSITORY / script).is_file() for script in scripts)


@pytest.mark.rule("CKPT-INSTANCES")
def test_the_design_is_the_example_file():
    """The command below it reads that file."""
    assert blocks("yaml") == [page("examples/cluster.yaml")]


@pytest.mark.parametrize("block", blocks("console"), ids=lambda block: block.split()[2])
def test_commands_print_what_is_shown(block, monkeypatch):
    """Each finds a problem, and prints the quoted lines in their order."""
    monkeypatch.chdir(REPOSITORY)
    command, *shown = (line for line in block.splitlines() if line != "…")
    words = [sys.executable if word == "python" else word for word in shlex.split(command)[2:]]
    done = run(*words)

    assert done.returncode == 1
    assert [line for line in done.stdout.splitlines() if line in shown] == shown


@pytest.mark.parametrize(
    ("port", "outcome"), [('settings["N1"]}}', "passed"), ('{"Port": 1}}}', "failed")]
)
def test_the_pytest_example(pytester, port, outcome):
    """It passes, and fails if N2 gets the old port."""
    (example,) = blocks("python")
    pytester.makepyfile(example.replace('settings["N1"]}}', port))

    pytester.runpytest_inprocess().assert_outcomes(**{outcome: 1})


def test_the_demo_fits_two_screens(tmp_path):
    """The proofs add ten lines."""
    done = run("demo", "--quick", "--output", tmp_path / "demo.txt")
    lines = Path(tmp_path / "demo.txt").read_text(encoding="utf-8").splitlines()

    assert done.returncode == 0
    assert "27 of 28 traces conform." in lines
    assert len(lines) <= 60
