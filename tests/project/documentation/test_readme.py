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
from tests.support.project.documents import DOCS, page

pytest_plugins = ["pytester"]

REPOSITORY = DOCS.parent
README = (REPOSITORY / "README.md").read_text(encoding="utf-8")


def blocks(language):
    """Return the README's code blocks in a language."""
    return re.findall(rf"^```{language}\n(.*?)^```", README, re.DOTALL | re.MULTILINE)


def sessions(program):
    """Return the README's console blocks that run a program."""
    return [block for block in blocks("console") if block.startswith(f"$ {program} ")]


def missing_lines(block, output):
    """Return the lines that a console block shows, and that the output lacks in that order."""
    _, *shown = (line.strip() for line in block.splitlines() if line != "…")
    printed = iter(line.strip() for line in output.splitlines())
    return [line for line in shown if line not in printed]


def test_the_two_commands_precede_the_first_section():
    """Both are scripts of the repository."""
    scripts = re.findall(r"^bash (\S+)", README.partition("\n## ")[0], re.MULTILINE)

    assert scripts == [".ci/demo", ".ci/test"]
    assert all((REPOSITORY / script).is_file() for script in scripts)


def test_the_readme_is_short():
    assert len(README.split()) < 1300


def test_the_pages_for_a_first_adapter_are_short():
    guide = page("how-to/verify-an-implementation.md")
    protocol = page("reference/adapter-protocol.md")

    assert len(f"{README} {guide} {protocol}".split()) <= 5000


def test_the_script_is_the_example_file():
    assert blocks("powershell") == [page("examples/edit.ps1")]


@pytest.mark.parametrize(
    "path", ["spec/clusckpt_spec/system/seven_rules.py", "model/clusckpt_model/rules"]
)
def test_the_core_has_about_the_stated_number_of_lines(path):
    (stated,) = re.findall(rf"\({path}\) \(about ([\d,]+) lines", README)
    source = REPOSITORY / path
    files = source.glob("*.py") if source.is_dir() else [source]
    lines = sum(file.read_text(encoding="utf-8").count("\n") for file in files)

    assert lines == pytest.approx(int(stated.replace(",", "")), rel=0.1)


def test_the_log_of_the_picture_leaves_no_doubt_about_the_rule():
    (trace,) = clusckpt.check(DOCS / "examples/skipped-restore.jsonl").traces
    (violation,) = trace.violations

    assert (violation.rule, violation.or_else) == ("CKPT-RESTORE-BEFORE-ONLINE", None)


def test_the_design_is_the_example_file():
    assert blocks("yaml") == [page("examples/cluster.yaml")]


def test_the_query_and_the_machine_are_those_of_the_example_files():
    query, machine, _ = blocks("python fragment")

    assert query in page("examples/deleted_copy.py")
    assert machine in page("examples/test_lost_setting.py")


@pytest.mark.long
@pytest.mark.parametrize(
    ("bug", "outcome"), [("Replicator.restore = print", "failed"), ("", "passed")]
)
def test_the_pytest_example_fails_only_with_a_bug(pytester, bug, outcome):
    *_, example = blocks("python fragment")
    pytester.makepyfile(f"{page('examples/replicator.py')}\n{bug}\n{example}")

    pytester.runpytest_subprocess("-W", "error").assert_outcomes(**{outcome: 1})


@pytest.mark.long
def test_the_faulty_replicator_fails_with_names_as_they_were_written():
    """The example stores names in lower case."""
    (block,) = sessions("pytest")
    example = block.split()[2]
    # Without our conftest, the examples would depend on every literal in the source.
    arguments = [sys.executable, "-m", "pytest", "-W", "error", "-p", "tests.conftest", example]
    done = subprocess.run(  # noqa: S603
        arguments, cwd=REPOSITORY, capture_output=True, encoding="utf-8", check=False
    )

    assert done.returncode == 1
    assert re.search(r"allowed  Software\\App\\.+ on N.: the key exists", done.stdout)
    assert missing_lines(block, done.stdout) == []


@pytest.mark.long(keep=["review1", "review0", "prove"])
@pytest.mark.parametrize("block", sessions("clusckpt"), ids=lambda block: block.split()[2])
def test_commands_print_what_is_shown(block, monkeypatch):
    """The query is proved, and each other command finds a problem."""
    monkeypatch.chdir(REPOSITORY)
    command = block.splitlines()[0]
    _, _, *words = [sys.executable if w == "python" else w for w in shlex.split(command)]
    done = run(*words)

    assert done.returncode == (0 if words[0] == "prove" else 1)
    assert missing_lines(block, done.stdout) == []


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


def test_the_demo_fails_if_its_machine_finds_nothing(monkeypatch):
    monkeypatch.setattr("clusckpt.cli.demo.run_state_machine_as_test", lambda *_, **__: None)
    done = run("demo", "--quick")

    assert done.returncode == 1
    assert "Unexpected: it is not true that the bug was found" in done.stdout


@pytest.mark.long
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
