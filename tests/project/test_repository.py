"""Repository conventions: top-level files, module length, lint exceptions and the lock file."""

import re
import subprocess
import tomllib
from collections import defaultdict
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from packaging.requirements import Requirement

from tests.support.samples import TEST_DATA
from tests.support.suite.programs import program

REPOSITORY = Path(__file__).resolve().parents[2]
PACKAGES = (
    REPOSITORY / "spec" / "clusckpt_spec",
    REPOSITORY / "model" / "clusckpt_model",
    REPOSITORY / "tools" / "clusckpt",
    REPOSITORY / "proofs" / "clusckpt_proofs",
)
TOP_LEVEL = {
    ".ci",
    ".editorconfig",
    ".gitattributes",
    ".gitignore",
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "LICENSE",
    "README.md",
    "docs",
    "model",
    "proofs",
    "pyproject.toml",
    "spec",
    "tests",
    "tools",
}
MAX_MODULE = 600
SHORTEST_REASON = 15
IGNORED_RULE = re.compile(r'^ *"(?P<code>[A-Z]+[0-9]*)",(?: # (?P<reason>.*))?$', re.MULTILINE)
PINNED = re.compile(r"^(?P<name>[a-z0-9-]+)==(?P<version>[^ ]+)", re.MULTILINE)


def project() -> dict[str, Any]:
    """The contents of pyproject.toml."""
    return tomllib.loads((REPOSITORY / "pyproject.toml").read_text(encoding="utf-8"))


@cache
def tracked_files() -> list[Path]:
    """The files that git tracks. Others, such as a virtual environment, are not the project's."""
    if not (REPOSITORY / ".git").exists():
        pytest.skip("not a git clone, so the tracked files are unknown")
    command = [program("git"), "ls-files", "-z"]
    names = subprocess.check_output(command, cwd=REPOSITORY, encoding="utf-8")  # noqa: S603 - a fixed command
    paths = (REPOSITORY / name for name in names.split("\0"))
    return [path for path in paths if path.is_file()]


def files_in(*folders: Path) -> list[Path]:
    """The tracked files in some folders, at any depth."""
    return [path for path in tracked_files() if any(map(path.is_relative_to, folders))]


def python_modules(*folders: Path) -> list[Path]:
    """The tracked Python modules in some folders."""
    return [path for path in files_in(*folders) if path.suffix == ".py"]


def unexplained(configuration: str) -> list[str]:
    r"""The codes among the lines of pyproject.toml that ignore a rule without a reason.

    >>> unexplained('  "D203", # contradicts D211\n  "D213", # no\n  "D401",\n')
    ['D213', 'D401']
    """
    return [
        found["code"]
        for found in IGNORED_RULE.finditer(configuration)
        if len(found["reason"] or "") < SHORTEST_REASON
    ]


def test_top_level_has_exactly_the_allowed_entries() -> None:
    names = {path.relative_to(REPOSITORY).parts[0] for path in tracked_files()}

    assert names == TOP_LEVEL


def test_test_folders_mirror_the_source():
    tests = REPOSITORY / "tests"
    tools = {path.parent.name for path in tracked_files() if path.match("clusckpt/*/__init__.py")}
    folders = {path.relative_to(tests).parts[0] for path in python_modules(tests)}

    assert folders - tools == {
        *(
            "spec",
            "model",
            "proofs",
            "project",
            "routes",
            "support",
            "data",
            "logger",
            "benchmarks",
        ),
        *("__init__.py", "conftest.py"),
    }


def test_helpers_are_in_support_and_no_module_imports_a_test():
    """`tests/__init__.py` would also resolve a helper without `support`, as a second module."""
    tests = REPOSITORY / "tests"
    modules = [
        path
        for path in python_modules(tests)
        if path.parent != tests and path.relative_to(tests).parts[0] not in {"data", "benchmarks"}
    ]
    other_import = re.compile(
        r"^ *(?:from|import) tests\b(?!\.(support|benchmarks)\b)", re.MULTILINE
    )

    assert [
        path
        for path in modules
        if path.name.startswith("test_") == path.is_relative_to(tests / "support")
        or other_import.search(path.read_text(encoding="utf-8"))
    ] == []


def sample_files():
    samples = (path for path in tracked_files() if path.is_relative_to(TEST_DATA))
    return [path for path in samples if not path.is_relative_to(TEST_DATA / "stored")]


def test_the_index_of_the_samples_names_every_folder():
    index = (TEST_DATA / "README.md").read_text("utf-8")
    sections = dict(
        re.findall(r"^## `([\w-]+)/`\n(.*?)(?=^## |\Z)", index, re.MULTILINE | re.DOTALL)
    )
    places = {path.relative_to(TEST_DATA).parts[:-1][:2] for path in sample_files()}
    folders = {place for place in places if len(place) == 2}

    assert [(kind, name) for kind, name in folders if f"`{name}/" not in sections[kind]] == []


def test_no_sample_exists_twice():
    by_content = defaultdict(list)
    for path in sample_files():
        by_content[path.read_bytes()].append(path)

    assert [paths for paths in by_content.values() if len(paths) > 1] == []


def test_the_name_of_a_sample_has_its_verdict_in_one_spelling():
    other = re.compile(r"^(ok|bad|good|lose|valid|slip|mistake)[-_]|-(ok|bad)\b|\.faulty\b")
    names = {name for path in sample_files() for name in path.relative_to(TEST_DATA).parts}

    assert sorted(filter(other.search, names)) == []


def test_tests_find_their_samples_with_a_pattern_that_must_match():
    unchecked = re.compile(r"\b[A-Z][A-Z_]+\.(r?glob|iterdir)\(")
    modules = python_modules(REPOSITORY / "tests")

    assert [path for path in modules if unchecked.search(path.read_text("utf-8"))] == []


def test_modules_are_short() -> None:
    lengths = {
        str(path.relative_to(REPOSITORY)): len(path.read_text(encoding="utf-8").splitlines())
        for path in python_modules(*PACKAGES, REPOSITORY / "tests")
    }

    assert lengths.pop("tools/clusckpt/logger.py") <= 630  # Users copy it as one file.
    assert {path: lines for path, lines in lengths.items() if lines > MAX_MODULE} == {}


def test_ignored_rules_have_reasons() -> None:
    """Every lint rule that pyproject.toml ignores has the reason on the same line."""
    lint = project()["tool"]["ruff"]["lint"]
    ignored = [
        *lint["ignore"],
        *(code for codes in lint["per-file-ignores"].values() for code in codes),
    ]
    configuration = (REPOSITORY / "pyproject.toml").read_text(encoding="utf-8")

    assert sorted(found["code"] for found in IGNORED_RULE.finditer(configuration)) == sorted(
        ignored
    )
    assert unexplained(configuration) == []


def test_packages_reference_nothing_outside_the_repository() -> None:
    pointing = [
        str(path.relative_to(REPOSITORY))
        for path in files_in(*PACKAGES)
        if b"../shared" in path.read_bytes()
    ]

    assert pointing == []


def test_lock_pins_every_dependency() -> None:
    """The lock file has a version within bounds for every project and build requirement."""
    lock = (REPOSITORY / ".ci" / "requirements.lock").read_text(encoding="utf-8")
    pinned = {found["name"]: found["version"] for found in PINNED.finditer(lock)}
    stated = project()
    asked = [
        Requirement(text)
        for text in (
            *stated["build-system"]["requires"],
            *stated["project"]["dependencies"],
            *stated["project"]["optional-dependencies"]["dev"],
        )
    ]

    assert [
        str(requirement)
        for requirement in asked
        if pinned.get(requirement.name.lower(), "0") not in requirement.specifier
    ] == []


def test_lock_names_no_host() -> None:
    """The lock file names the packages, and leaves the package index to the machine."""
    lock = (REPOSITORY / ".ci" / "requirements.lock").read_text(encoding="utf-8")

    assert "://" not in lock
    assert "--index" not in lock
