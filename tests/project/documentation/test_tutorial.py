"""The commands in the tutorial and the how-to pages give the exit status and output shown."""

import re
import shlex
import shutil
import sys
from pathlib import Path

import pytest

from tests.support.commands import run

REPOSITORY = Path(__file__).resolve().parents[3]
TUTORIAL = (REPOSITORY / "docs" / "tutorial.md").read_text(encoding="utf-8")
PAGES = TUTORIAL + "".join(
    path.read_text(encoding="utf-8") for path in sorted(REPOSITORY.glob("docs/how-to/*.md"))
)
STEPS = re.findall(
    r"^```console\n\$ clusckpt (.*)\n((?:[^`].*\n)*)```\n\nThe exit status is (\d)",
    PAGES,
    re.MULTILINE,
)


def test_every_command_is_tested():
    """No command is skipped because its block or its exit status is missing."""
    assert len(STEPS) == PAGES.count("$ clusckpt ") > 0


def test_the_design_is_the_example_file():
    """The design on the page is the one that the commands read."""
    design = (REPOSITORY / "docs/examples/cluster.yaml").read_text(encoding="utf-8")

    assert f"```yaml\n{design}```" in TUTORIAL


def test_the_reason_for_strict_is_true(tmp_path):
    """Without the observed states, only `--strict` fails the lost write."""
    trace = (REPOSITORY / "docs/examples/lost-change.jsonl").read_text(encoding="utf-8")
    path = tmp_path / "unobserved.jsonl"
    path.write_text(re.sub(r'"states": \{.*?\},?', "", trace), encoding="utf-8")
    lenient = run("check", path)

    assert (lenient.returncode, run("check", "--strict", path).returncode) == (0, 1)
    assert "only under an assumption" in lenient.stdout


def test_the_index_links_to_every_example():
    folder = REPOSITORY / "docs/examples"
    linked = re.findall(r"\]\(([\w.-]+)[/)]", (folder / "README.md").read_text(encoding="utf-8"))
    names = {path.name for path in folder.glob("[a-z]*") if path.name != "counterexamples"}

    assert names - {*linked} == {"pytest.ini"}


def test_the_sample_log_becomes_a_trace(tmp_path):
    examples, trace = REPOSITORY / "docs/examples", tmp_path / "trace.jsonl"
    files = examples / "cluster.yaml", examples / "cluster.log"

    assert run("export", *files, "--to", "trace", "--output", trace).returncode == 0
    assert "(1 event, " in run("check", trace).stdout


@pytest.mark.parametrize(
    ("command", "shown", "status"), STEPS, ids=[step[0].split()[0] for step in STEPS]
)
def test_step_output_matches_the_page(command, shown, status, tmp_path, monkeypatch):
    """The output matches line by line, where `...` is any number of lines or the rest of one."""
    shutil.copytree(REPOSITORY / "docs/examples", tmp_path / "docs/examples")
    monkeypatch.chdir(tmp_path)
    done = run(*(sys.executable if word == "python" else word for word in shlex.split(command)))
    printed = "".join(f"{line.rstrip()}\n" for line in done.stdout.splitlines())
    pattern = "".join(
        r"(?:.*\n)*" if line == "..." else re.escape(line).replace(r"\.\.\.", ".*") + "\n"
        for line in shown.splitlines()
    )

    assert done.returncode == int(status), done.stderr
    assert re.match(pattern, printed), printed
