"""The README's examples and the demo work as shown."""

import re
import shlex
import subprocess
import sys
from copy import deepcopy
from pathlib import Path

import pytest

import clusckpt
from clusckpt.cli.demo_replicator import MergingReplicator
from clusckpt.stateful.coverage import UNREPORTED
from tests.support.commands import run
from tests.support.documents import DOCS, page

pytest_plugins = ["pytester"]

REPOSITORY = DOCS.parent
README = (REPOSITORY / "README.md").read_text(encoding="utf-8")


def blocks(language):
    """Return the README's code blocks in a language."""
    return re.findall(rf"^```{language}\n(.*?)^```", README, re.DOTALL | re.MULTILINE)


def test_the_two_commands_precede_the_first_section():
    """Both are scripts of the repository."""
    scripts = re.findall(r"^bash (\S+)", README.partition("\n## ")[0], re.MULTILINE)

    assert scripts == [".ci/demo", ".ci/test"]
    assert all((REPOSITORY / script).is_file() for script in scripts)


def test_the_readme_is_short():
    assert len(README.split()) <= 1250


def test_the_formula_is_that_of_the_specification():
    (formula,) = blocks("text")

    assert formula in (REPOSITORY / "spec/README.md").read_text(encoding="utf-8")


def test_the_log_of_the_picture_leaves_no_doubt_about_the_rule():
    (trace,) = clusckpt.check(DOCS / "examples/skipped-restore.jsonl").traces
    (violation,) = trace.violations

    assert (violation.rule, violation.or_else) == ("CKPT-RESTORE-BEFORE-ONLINE", None)


def test_the_design_is_the_example_file():
    assert blocks("yaml") == [page("examples/cluster.yaml")]


@pytest.mark.parametrize(
    ("bug", "outcome"), [("Replicator.restore = print", "failed"), ("", "passed")]
)
def test_the_pytest_example_fails_only_with_a_bug(pytester, bug, outcome):
    (example,) = blocks("python fragment")
    pytester.makepyfile(f"{page('examples/replicator.py')}\n{bug}\n{example}")

    pytester.runpytest_subprocess().assert_outcomes(**{outcome: 1})


def test_the_faulty_replicator_fails_with_names_as_they_were_written():
    """The example stores names in lower case."""
    # Without our conftest, the examples would depend on every literal in the source.
    example = DOCS / "examples/test_lost_setting.py"
    arguments = [sys.executable, "-m", "pytest", "-p", "tests.conftest", example]
    done = subprocess.run(  # noqa: S603
        arguments, cwd=REPOSITORY, capture_output=True, encoding="utf-8", check=False
    )

    assert done.returncode == 1
    assert re.search(r"allowed  Software\\App\\.+ on N.: the key exists", done.stdout)


@pytest.mark.parametrize("block", blocks("console"), ids=lambda block: block.split()[2])
def test_commands_print_what_is_shown(block, monkeypatch):
    """Each command finds a problem, and prints the quoted lines in order."""
    monkeypatch.chdir(REPOSITORY)
    command, *shown = (line.strip() for line in block.splitlines() if line != "…")
    _, _, *words = [sys.executable if w == "python" else w for w in shlex.split(command)]
    done = run(*words)
    printed = iter(line.strip() for line in done.stdout.splitlines())

    assert done.returncode == 1
    assert [line for line in shown if line not in printed] == []


def test_the_demo_shows_a_collision_and_a_shrunk_bug(tmp_path, monkeypatch):
    """It announces both, prints no installation path and leaves no file."""
    monkeypatch.chdir(tmp_path)
    done = run("demo", "--quick")
    lines = done.stdout.splitlines()

    assert (done.returncode, done.stderr, list(tmp_path.iterdir())) == (0, "", [])
    assert "are expected" in lines[0]
    assert "A[0] and A[1] both checkpoint Software\\A" in done.stdout
    assert "CKPT-OFFLINE-OVERWRITTEN is violated, as expected" in done.stdout
    assert done.stdout.count("a process writes") == 1
    assert lines[-1].startswith("Next: clusckpt review")
    assert str(Path(clusckpt.__file__).parent) not in done.stdout
    assert len(lines) <= 38


@pytest.mark.thorough
def test_the_demo_fails_if_its_replicator_has_no_bug(monkeypatch):
    """The violation comes from the planted bug: with a restore that replaces, none is found."""

    def replace_tree(system, node, root, copy):
        for key in system.capture(node, root):
            del system.keys[node][key]
        system.keys[node].update(deepcopy(copy))

    monkeypatch.setattr(MergingReplicator, "restore", replace_tree)
    done = run("demo", "--quick")
    UNREPORTED.clear()

    assert done.returncode == 1
    assert "Unexpected: it is not true that the bug was found" in done.stdout
