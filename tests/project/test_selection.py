"""The main tests exist, and only `--all` or `-m thorough` changes which tests `.ci/test` runs."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.selection import MAIN

REPOSITORY = Path(__file__).resolve().parents[2]


def collect(*arguments):
    """Run the collection of the main tests."""
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-p",
        "tests.support.selection",
        "--collect-only",
        "-q",
    ]
    return subprocess.run(  # noqa: S603 - our own command
        [*command, *arguments], cwd=REPOSITORY, capture_output=True, encoding="utf-8", check=False
    )


def test_every_listed_path_exists():
    assert [name for name in MAIN if not (REPOSITORY / name).exists()] == []


def test_a_folder_and_a_marker_only_narrow_the_main_tests():
    collected = collect("tests/proofs", "-x", "-m", "rule or not rule").stdout
    files = {line.partition("::")[0] for line in collected.splitlines() if "::" in line}

    assert files == {name for name in MAIN if name.startswith("tests/proofs/")}
    assert "test_every_obligation_holds[mscs-page]" in collected
    assert "test_every_obligation_holds[ms-cmrp]" not in collected


def test_a_folder_without_main_tests_is_an_error():
    done = collect("tests/project/powershell")

    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "tests/project/powershell has no main tests; add --all to run it" in done.stderr


@pytest.mark.skipif(sys.platform == "win32", reason="the scripts in .ci need bash")
@pytest.mark.parametrize(
    ("given", "is_main", "passed"),
    [
        ((), True, ""),
        (("-x",), True, "-x"),
        (("-m", "not thorough"), True, "-m not thorough"),
        (("--all",), False, ""),
        (("-x", "--all", "tests/model"), False, "-x tests/model"),
        (("-x", "tests/core"), True, "-x tests/model"),
        (("tests/test_layering.py",), False, "tests/project/test_layering.py"),
        (("-m", "thorough"), False, "-m thorough"),
    ],
)
def test_the_script_selects_the_environment_and_the_tests(given, is_main, passed, tmp_path):
    """It runs in a copy, where each interpreter only prints its arguments."""
    (tmp_path / ".ci").mkdir()
    (tmp_path / ".ci/setup").touch()
    script = shutil.copy(REPOSITORY / ".ci/test", tmp_path / ".ci")
    for folder in (".venv/bin", ".venv/runtime/bin"):
        (tmp_path / folder).mkdir(parents=True)
        (tmp_path / folder / "python").write_text('#!/bin/sh\necho "$0 $*"\n', encoding="utf-8")
        (tmp_path / folder / "python").chmod(0o755)
    printed = subprocess.check_output(["bash", script, *given], encoding="utf-8")  # noqa: S603, S607

    assert ("-p tests.support.selection" in printed, "runtime/bin" in printed) == (is_main, is_main)
    assert printed.partition("worksteal")[2].strip() == passed
