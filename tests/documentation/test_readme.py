"""The README's examples and the demo work as shown."""

import re
import shlex
import sys
from copy import deepcopy
from pathlib import Path

import pytest

import clusckpt
from clusckpt.cli.demo_replicator import MergingReplicator
from clusckpt.stateful.coverage import UNREPORTED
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
def test_pytest_example_passes_and_detects_stale_port(pytester, port, outcome):
    """It passes, and fails if N2 gets the old port."""
    (example,) = blocks("python")
    pytester.makepyfile(example.replace('settings["N1"]}}', port))

    pytester.runpytest_inprocess().assert_outcomes(**{outcome: 1})


def test_the_demo_shows_a_collision_and_a_shrunk_bug(tmp_path, monkeypatch):
    """It announces both, prints no installation path and leaves no file."""
    monkeypatch.chdir(tmp_path)
    done = run("demo", "--quick")
    lines = done.stdout.splitlines()

    assert (done.returncode, done.stderr, list(tmp_path.iterdir())) == (0, "", [])
    assert "are expected" in lines[0]
    assert "A[0] and A[1] both checkpoint Software\\A" in done.stdout
    assert "CKPT-OFFLINE-OVERWRITTEN is violated, as expected" in done.stdout
    assert lines[-1].startswith("Next: clusckpt review")
    assert str(Path(clusckpt.__file__).parent) not in done.stdout
    assert len(lines) <= 38


def test_the_demo_fails_if_its_replicator_has_no_bug(monkeypatch):
    """The violation comes from the planted bug: with a restore that replaces, none is found."""

    def replace_tree(system, keys):
        for key in [key for key in keys if f"{key}\\".startswith(f"{system.root}\\")]:
            del keys[key]
        keys.update(deepcopy(system.copy))

    monkeypatch.setattr(MergingReplicator, "restore", replace_tree)
    done = run("demo", "--quick")
    UNREPORTED.clear()

    assert done.returncode == 1
    assert "Unexpected: it is not true that the bug was found" in done.stdout
