"""Every Python block in the documentation runs, and every data block loads.

A block that is incomplete on purpose has `fragment` after its language.
"""

import doctest
import re
from functools import partial
from textwrap import dedent
from typing import NamedTuple

import msgspec
import pytest

from clusckpt import load_cluster, load_trace
from clusckpt.files.designs.baseline_file import load_baseline
from clusckpt.files.reading_file import load_reading
from clusckpt_proofs.queries import load_queries
from clusckpt_spec.formats.check import CheckReport
from clusckpt_spec.formats.conformance import ConformanceReport
from clusckpt_spec.formats.stand_ins import StandInFile
from clusckpt_spec.formats.vectors import VectorFile
from tests.support.project.documents import DOCS
from tests.support.samples import matching

REPOSITORY = DOCS.parent
PAGES = [
    *matching(REPOSITORY, "*.md"),
    *matching(DOCS, "**/*.md"),
    REPOSITORY / "spec/README.md",
    REPOSITORY / "model/README.md",
    REPOSITORY / "proofs/README.md",
]
FENCE = re.compile(r"^ *(`{3,}|~{3,})(.*)\n((?s:.*?))^ *\1 *$", re.MULTILINE)
PYTHON_LINE = re.compile(
    r"^(>>> |import \w|from \S+ import |def \w+\(|class \w+[(:])", re.MULTILINE
)
DATA_LANGUAGES = {"yaml", "json", "jsonl", "toml"}
OTHER_LANGUAGES = {"", "text", "console", "diff", "sh", "ini", "powershell", "mermaid"}


class Block(NamedTuple):
    """A fenced code block. `info` is the text after the opening fence."""

    page: str
    line: int
    info: str
    text: str

    def __str__(self):
        return f"{self.page}:{self.line}"


def blocks_in(page, text):
    """Return the code blocks of a Markdown text, in order."""
    return [
        Block(page, text.count("\n", 0, match.start()) + 1, match[2].strip(), dedent(match[3]))
        for match in FENCE.finditer(text)
    ]


def is_mislabelled(block):
    """Return whether a block would escape the tests below without being marked as a fragment."""
    if block.info in OTHER_LANGUAGES:
        return bool(PYTHON_LINE.search(block.text))
    return block.info.removesuffix(" fragment") not in {"python", *DATA_LANGUAGES}


def decode(kind, path):
    """Read a JSON file as a structure."""
    return msgspec.json.decode(path.read_bytes(), type=kind)


LOADERS = {
    "cluster": load_cluster,
    "trace": load_trace,
    "baseline": load_baseline,
    "reading": load_reading,
    "check": partial(decode, CheckReport),
    "conformance": partial(decode, ConformanceReport),
    "stand-ins": partial(decode, StandInFile),
    "vectors": partial(decode, VectorFile),
}
BLOCKS = [
    block
    for path in PAGES
    for block in blocks_in(path.relative_to(REPOSITORY).as_posix(), path.read_text("utf-8"))
]
PYTHON = [block for block in BLOCKS if block.info == "python"]
SESSIONS = [block for block in PYTHON if block.text.startswith(">>>")]
QUERIES = [b for b in PYTHON if b not in SESSIONS and "clusckpt_proofs.queries" in b.text]
MODULES = [b for b in PYTHON if b not in SESSIONS + QUERIES]


def test_no_block_is_mislabelled():
    """Every block has a known language, and Python code is labelled as Python."""
    assert [str(block) for block in BLOCKS if is_mislabelled(block)] == []


@pytest.mark.parametrize(
    ("markdown", "expected"),
    [
        ("```py\nx = 1\n```", True),
        ("```python skip\nx = 1\n```", True),
        ("1. Step\n   ~~~\n   import clusckpt\n   ~~~", True),
        ("```python fragment\nreview(design)\n```", False),
        ("```\nclusckpt rules\n```", False),
    ],
)
def test_a_mislabelled_block_is_detected(markdown, expected):
    """Only the word `fragment` exempts a block."""
    (block,) = blocks_in("page.md", markdown)

    assert is_mislabelled(block) is expected


@pytest.mark.parametrize("page", sorted({block.page for block in SESSIONS}))
def test_interactive_examples_print_what_is_shown(page, monkeypatch):
    """The `>>>` blocks of a page run as one doctest, in page order."""
    monkeypatch.chdir(REPOSITORY)
    failed, attempted = doctest.testfile(
        str(REPOSITORY / page), module_relative=False, encoding="utf-8"
    )

    assert (failed, attempted > 0) == (0, True)


@pytest.mark.parametrize("block", QUERIES, ids=str)
def test_query_examples_load(block, tmp_path):
    """Each block is a complete file for `prove --invariant`, with its own imports."""
    path = tmp_path / "mine.py"
    path.write_text(block.text, encoding="utf-8")

    assert [query.name for query in load_queries(path)] == re.findall(r"def (\w+)", block.text)


@pytest.mark.parametrize("block", MODULES, ids=str)
def test_other_python_examples_are_steps_of_a_guide(block):
    """test_tutorial.py saves and runs each block that its page tells the reader to save."""
    lines = (REPOSITORY / block.page).read_text("utf-8").splitlines()

    assert block.page.startswith(("docs/tutorial", "docs/how-to/"))
    assert re.search(r" as `\w+\.py`", lines[block.line - 3])


@pytest.mark.parametrize("block", [b for b in BLOCKS if b.info in DATA_LANGUAGES], ids=str)
def test_data_examples_load(block, tmp_path):
    """Each block names its format, and the reader for that format accepts it."""
    path = tmp_path / f"example.{block.info}"
    path.write_text(block.text, encoding="utf-8")
    name = re.findall(r"clusckpt-([a-z-]+)/1", block.text)[0]

    assert LOADERS[name](path) is not None
