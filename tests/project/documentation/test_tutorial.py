"""The tutorial and the guides work as written, from top to bottom."""

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.commands import run
from tests.support.samples import matching

REPOSITORY = Path(__file__).resolve().parents[3]
PAGES = [REPOSITORY / "docs/tutorial.md", *matching(REPOSITORY, "docs/how-to/*.md")]
TUTORIAL = PAGES[0].read_text(encoding="utf-8")
BLOCK = re.compile(
    r"(?:(?:as|in|of) `(?P<file>\w+\.\w+)`[^`\n]*:\n\n)?^```(?P<language>\w+)\n"
    r"(?P<text>(?s:.*?))^```\n(?:\nThe exit status is (?P<status>\d))?",
    re.MULTILINE,
)
"""A code block, with the file that the text before it names and the exit status after it."""

FAILURE = re.compile(r"^(?:violate[sd]|E   )|[:;] 1 (?:finding|failed)|is missing", re.MULTILINE)
"""Shown output that implies status 1, where the text does not state the status."""


def edit(path, diff):
    old, new = (
        "".join(line[1:] for line in diff.splitlines(keepends=True) if line[0] != other)
        for other in "+-"
    )
    text = path.read_text(encoding="utf-8")
    assert text.count(old) == 1
    path.write_text(text.replace(old, new), encoding="utf-8")


def execute(command):
    _, program, *words = (sys.executable if w == "python" else w for w in shlex.split(command))
    if program == "clusckpt":
        done = run(*words)
        for file in Path().glob("*.py"):  # The reader's next command imports an edited file anew.
            sys.modules.pop(file.stem, None)
        return done
    Path("conftest.py").write_text("import tests.conftest  # seeds Hypothesis", encoding="utf-8")
    arguments = [sys.executable, "-B", "-m", program, *words]
    return subprocess.run(arguments, capture_output=True, encoding="utf-8", check=False)  # noqa: S603


def matches(shown, output):
    """Compare line by line, where `...` is any number of lines or any part of one."""
    pattern = "".join(
        r"(?:.*\n)*" if line == "..." else re.escape(line).replace(r"\.\.\.", ".*") + "\n"
        for line in shown
    )
    return re.fullmatch(pattern, "".join(f"{x.rstrip()}\n" for x in output.rstrip().splitlines()))


@pytest.mark.long(
    keep=[
        "README",
        "diagnose*",
        "install",
        "log-an-application",
        "query-invariants",
        "review-a-design",
        "test-a-slow-system",
    ]
)
@pytest.mark.parametrize(
    "path",
    PAGES,
    ids=lambda path: path.stem,
)
def test_a_reader_can_follow_the_page(path, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(REPOSITORY / "docs/examples", tmp_path / "examples"))
    monkeypatch.setenv("PYTHONPATH", str(REPOSITORY))
    monkeypatch.setenv("PYTEST_ADDOPTS", "-W error")  # as many readers do
    text, commands = path.read_text(encoding="utf-8"), 0
    for block in BLOCK.finditer(text):
        if block["language"] == "console":
            command, *shown = block["text"].splitlines()
            done, commands = execute(command), commands + 1
            status = block["status"] or int(bool(FAILURE.search("\n".join(shown))))
            assert done.returncode == int(status), done.stdout + done.stderr
            assert matches(shown, done.stdout), done.stdout
        elif block["language"] == "diff":
            edit(Path(block["file"]), block["text"])
        elif block["file"]:
            Path(block["file"]).write_text(block["text"], encoding="utf-8")

    assert commands == text.count("\n$ ")


def test_the_design_is_the_example_file():
    """The design on the page is the one that the commands read."""
    design = (REPOSITORY / "docs/examples/cluster.yaml").read_text(encoding="utf-8")

    assert f"```yaml\n{design}```" in TUTORIAL


def test_the_index_links_to_every_example():
    folder = REPOSITORY / "docs/examples"
    linked = re.findall(r"\]\(([\w.-]+)[/)]", (folder / "README.md").read_text(encoding="utf-8"))
    names = {path.name for path in folder.glob("[a-z]*") if path.name != "counterexamples"}

    assert names - {*linked} == {"pytest.ini"}


def test_the_sample_log_becomes_a_trace(tmp_path):
    examples, trace = REPOSITORY / "docs/examples", tmp_path / "trace.jsonl"
    files = examples / "cluster.yaml", examples / "cluster.log"

    assert run("export", *files, "--to", "trace", "--output", trace).returncode == 0
    assert "line 2 needs an event that the log omits" in run("check", trace).stdout


@pytest.mark.parametrize("path", PAGES, ids=lambda path: path.stem)
def test_a_guide_is_short(path):
    prose = re.sub(r"(?sm)^```.*?^```", "", path.read_text(encoding="utf-8"))

    assert len(prose.split()) < 1200
