"""The README's examples and the demo work as shown."""

import re
import shlex
import subprocess
import sys
from copy import deepcopy
from itertools import product
from pathlib import Path

import pytest

import clusckpt
from clusckpt.cli.demo_replicator import MergingReplicator
from clusckpt.stateful.coverage import UNREPORTED
from tests.support.commands import run
from tests.support.documents import DOCS, page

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


def test_the_rule_and_the_theorem_are_quoted_from_the_specification():
    specification = (REPOSITORY / "spec/README.md").read_text(encoding="utf-8")
    quoted = [*re.findall(r"^> .*\n", README, re.MULTILINE), *blocks("text")]

    assert [text in specification for text in quoted] == [True, True, True]
    assert quoted[1] in specification.partition(quoted[0])[2].partition("###")[0]


@pytest.mark.rule("CKPT-INSTANCES")
def test_the_graph_has_the_edges_of_the_example_design():
    (drawing,) = blocks("mermaid")
    labels = dict(re.findall(r'(\w+)\["(.*?)"\]', drawing))
    drawn = {
        (labels.get(source, source), relation, labels.get(target, target))
        for sources, relation, targets in re.findall(r"  (.+) -- (.+) --> ([\w &]+)", drawing)
        for source, target in product(sources.split(" & "), targets.split(" & "))
    }
    graph = clusckpt.collision_graph(DOCS / "examples/cluster.yaml")
    name = graph.nodes(data="name")

    assert drawn == {
        (name[a], relation, name[b]) for a, b, relation in graph.edges(data="relation")
    }


def test_the_state_machine_is_the_example_file():
    (machine,) = blocks("python fragment")

    assert page("examples/test_lost_setting.py").endswith(machine)


@pytest.mark.parametrize("block", blocks("console"), ids=lambda block: block.split()[2])
def test_commands_print_what_is_shown(block, monkeypatch):
    """Each command finds a problem, and prints the quoted lines in order."""
    monkeypatch.chdir(REPOSITORY)
    command, *shown = (line.strip() for line in block.splitlines() if line != "…")
    _, program, *words = [sys.executable if w == "python" else w for w in shlex.split(command)]
    if program == "pytest":
        arguments = [sys.executable, "-m", program, *words]
        done = subprocess.run(arguments, capture_output=True, encoding="utf-8", check=False)  # noqa: S603
    else:
        done = run(*words)
    printed = iter(line.removeprefix("E ").strip() for line in done.stdout.splitlines())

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

    def replace_tree(system, keys):
        for key in [key for key in keys if f"{key}\\".startswith(f"{system.root}\\")]:
            del keys[key]
        keys.update(deepcopy(system.copy))

    monkeypatch.setattr(MergingReplicator, "restore", replace_tree)
    done = run("demo", "--quick")
    UNREPORTED.clear()

    assert done.returncode == 1
    assert "Unexpected: it is not true that the bug was found" in done.stdout
