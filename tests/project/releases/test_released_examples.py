"""The pytest examples of every released manual keep their outcome with `pytest -W error`.

Users copy these examples, and many treat warnings as errors, so a new warning would break their
tests. `tests/data/released/README.md` describes the stored examples.
"""

import os
import re
import subprocess
import sys
from xml.etree import ElementTree as ET

import pytest

from tests.support.releases.released import RELEASED, RELEASES, documents

(EXAMPLES,) = documents(RELEASED / "manuals" / "examples.yaml")
QUICK = [name for name in EXAMPLES if not name.endswith("-machine")]
OPTIONS = "-W", "error", "-p", "no:cacheprovider", "--junit-xml=report.xml"


def write_files(name, folder):
    """Write the files of an example, and return the name of its test file."""
    files = EXAMPLES[name]["files"]
    for file, text in files.items():
        (folder / file).write_text(text, encoding="utf-8")
    return next(iter(files))


def outcomes(folder):
    """Return the outcome of each test in the JUnit report."""
    report = ET.parse(folder / "report.xml")  # noqa: S314 - pytest has just written it
    return [outcome_of(case) for case in report.iter("testcase")]


def outcome_of(case):
    """Return the outcome of a JUnit test case. A failure is named by its exception class."""
    for child in case:
        if child.tag == "failure":
            return re.match(r"[\w.]*", child.get("message"))[0].rpartition(".")[2]
        if child.tag in {"error", "skipped"}:
            return child.tag
    return "passed"


@pytest.mark.parametrize("name", QUICK)
def test_an_example_keeps_its_outcome(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    # The examples share module names. pytester would also forget the modules of clusckpt.
    modules = [file.removesuffix(".py") for file in EXAMPLES[name]["files"]]
    for module in modules:
        monkeypatch.delitem(sys.modules, module, raising=False)
    pytest.main([*OPTIONS, write_files(name, tmp_path)])
    for module in modules:
        sys.modules.pop(module, None)

    assert outcomes(tmp_path) == EXAMPLES[name]["outcomes"]


@pytest.mark.repeated
@pytest.mark.parametrize("name", EXAMPLES)
def test_an_example_keeps_its_outcome_in_a_new_process(name, tmp_path):
    """This also covers warnings at import, and machines with the user's Hypothesis settings."""
    command = [sys.executable, "-m", "pytest", *OPTIONS, write_files(name, tmp_path)]
    environment = {k: v for k, v in os.environ.items() if not k.startswith(("PYTEST_", "COV"))}
    subprocess.run(command, cwd=tmp_path, env=environment, check=False)  # noqa: S603 - a fixed command

    assert outcomes(tmp_path) == EXAMPLES[name]["outcomes"]


def test_every_release_has_its_examples():
    """The manual of 0.1.0 has no pytest example, and `RELEASES` starts with that release."""
    stored = {release for example in EXAMPLES.values() for release in example["releases"]}

    assert stored == {folder.name for folder in RELEASES[1:]}
