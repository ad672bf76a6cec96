"""`docs/reference/library.md` lists every public name, and no other; each example there works."""

import ast
import re
import shutil
from doctest import DocTestParser, DocTestRunner
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules
from types import ModuleType

import pytest

import clusckpt_spec.formats

pytest_plugins = ["pytester"]

REPOSITORY = Path(__file__).resolve().parents[2]
PAGE = (REPOSITORY / "docs" / "reference" / "library.md").read_text(encoding="utf-8")
HEADING = re.compile(r"^##+ `([\w.]+)`$", re.MULTILINE)
ROW = re.compile(
    r"^\| `(?P<name>\w+)` \| (?P<sentence>\S.*\.) \| `(?P<example>.+)` \|$", re.MULTILINE
)
MODULES = [
    "clusckpt",
    "clusckpt.examples",
    "clusckpt.files.errors",
    "clusckpt.pytest_plugin",
    "clusckpt.stateful",
    "clusckpt_proofs.queries",
    "clusckpt_spec.readings",
    *(
        f"clusckpt_spec.formats.{module.name}"
        for module in iter_modules(clusckpt_spec.formats.__path__)
    ),
]


def public_names(module: ModuleType) -> list[str]:
    """Return `__all__`, or else every name that the module defines without an underscore."""
    if hasattr(module, "__all__"):
        return sorted(module.__all__)
    names = []
    for node in ast.parse(Path(str(module.__file__)).read_text(encoding="utf-8")).body:
        match node:
            case ast.ClassDef(name=name) | ast.FunctionDef(name=name):
                names.append(name)
            case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
                names.append(name)
    return sorted(name for name in names if not name.startswith("_"))


def as_example(row: re.Match[str]) -> str:
    """Convert a row's example to a doctest line that prints nothing."""
    example = row["example"]
    assigns = " = " in example.partition("(")[0]
    return f"\n>>> {example if assigns else f'_ = {example}'}\n"


@pytest.mark.parametrize("name", MODULES)
def test_every_public_name_is_listed(name: str) -> None:
    """A module's section has a row for each of its names, with an example that uses it."""
    parts = HEADING.split(PAGE)
    rows = list(ROW.finditer(parts[parts.index(name) + 1]))

    assert sorted(row["name"] for row in rows) == public_names(import_module(name))
    assert [row["name"] for row in rows if row["name"] not in row["example"]] == []


def test_no_other_module_is_listed() -> None:
    """Every section describes a public module or the formats package."""
    assert sorted(HEADING.findall(PAGE)) == sorted([*MODULES, "clusckpt_spec.formats"])


def test_every_example_works(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The examples run as one doctest, in page order, in a folder with their input files."""
    released = REPOSITORY / "tests" / "data" / "released"
    shutil.copy(released / "cluster.yaml", tmp_path)
    shutil.copy(released / "trace-page.jsonl", tmp_path / "trace.jsonl")
    shutil.copy(REPOSITORY / "docs" / "examples" / "questions.py", tmp_path)
    monkeypatch.chdir(tmp_path)
    text = ROW.sub(as_example, HEADING.sub(r"\n>>> from \1 import *\n", PAGE))
    output: list[str] = []
    examples = DocTestParser().get_doctest(text, {}, "library.md", None, 0)
    result = DocTestRunner(verbose=False).run(examples, out=output.append)

    assert "".join(output) == ""
    assert result.attempted > len(ROW.findall(PAGE))


def test_every_fixture_marker_and_option_is_listed(pytester: pytest.Pytester) -> None:
    """The page lists everything that pytest reports for the plugin."""
    output = "\n".join(
        pytester.runpytest_inprocess(flag).stdout.str()
        for flag in ("--fixtures", "--markers", "--help")
    )
    names = set(re.findall(r"(?:--)?\b(?:checkpoint|clusckpt)[-_][a-z][\w-]+", output))

    assert names == {
        "--clusckpt-assume-failures",
        "--clusckpt-fail-undecided",
        "--clusckpt-strict",
        "clusckpt_strict",
        "clusckpt_assume_failures",
        "clusckpt_fail_undecided",
        "checkpoint_cluster",
        "checkpoint_oracle",
        "clusckpt_reading",
        "--clusckpt-reading",
    }
    assert [name for name in names if name not in PAGE] == []
