"""Run pytest in a temporary copy of the repository, and interpret the result."""

import os
import shutil
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from enum import StrEnum
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import pytest

from tests.support.samples import matching

ROOT: Final = Path(__file__).resolve().parents[3]
SOURCE_ROOTS: Final = ("spec", "model", "tools", "proofs")


class Outcome(StrEnum):
    """What happened to a mutant."""

    KILLED = "killed"
    SURVIVED = "survived"
    NOT_REACHED = "not reached"
    IMPORT_ERROR = "import error"
    TIMEOUT = "timeout"
    ERROR = "error"


@contextmanager
def temporary_copy(changed: Mapping[str, str]) -> Iterator[Path]:
    """Yield a copy of the code and the tests, in which some files have a new text."""
    with TemporaryDirectory(prefix="mutant-") as directory:
        copy = Path(directory)
        for name in (*SOURCE_ROOTS, "tests", "docs"):
            shutil.copytree(ROOT / name, copy / name)
        for path in (ROOT / "pyproject.toml", *matching(ROOT, "*.md")):
            shutil.copy(path, copy)
        for file, text in changed.items():
            (copy / file).write_text(text, encoding="utf-8")
        yield copy


def run_pytest(copy: Path, arguments: Sequence[str], seconds: int) -> tuple[Outcome, str]:
    """Run tests of the gate until the first failure, for at most `seconds` of CPU time.

    PYTHONPATH precedes the editable installation, so the tests import the copy.
    """
    environment = os.environ | {
        "PYTHONPATH": os.pathsep.join(str(copy / name) for name in (*SOURCE_ROOTS, "")),
        "PYTHONHASHSEED": "0",
        "PYTHONDONTWRITEBYTECODE": "",
        "COLUMNS": "300",
    }
    limited = ["sh", "-c", f'ulimit -c 0; ulimit -S -t {seconds}; exec "$@"', "sh"]
    options = ["-xq", "--tb=no", "-rfE", "-m", "not long"]
    result = subprocess.run(  # noqa: S603 - the tests are our own
        [*limited, sys.executable, "-m", "pytest", *options, *arguments],
        cwd=copy,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    return interpret(result.returncode, result.stdout + result.stderr)


def interpret(status: int, output: str) -> tuple[Outcome, str]:
    """Return the outcome of a pytest run, and the line of its output that shows why."""
    lines = output.splitlines() or [""]
    failure = next((line for line in lines if line.startswith(("FAILED ", "ERROR "))), "")
    if status == pytest.ExitCode.OK:
        return Outcome.SURVIVED, lines[-1]
    if status == -signal.SIGXCPU:
        return Outcome.TIMEOUT, ""
    if status == pytest.ExitCode.TESTS_FAILED and "::" in failure.partition(" - ")[0]:
        return Outcome.KILLED, failure
    if failure or "while loading conftest" in output:
        return Outcome.IMPORT_ERROR, failure or lines[-1]
    return Outcome.ERROR, f"status {status}: {output[-300:]}"


def choose_tests(times: Mapping[str, float], seconds: float) -> list[str]:
    """Return tests that take at most `seconds` together, in the order in which to run them.

    The fastest case of every test function comes before the second of any, because the cases of
    one function tend to kill the same mutants.
    """
    cases: Counter[str] = Counter()
    rounds = {}
    for test in sorted(times, key=times.get):
        function = test.partition("[")[0]
        rounds[test] = cases[function]
        cases[function] += 1
    chosen = []
    for test in sorted(rounds, key=rounds.get):
        if times[test] <= seconds:
            chosen.append(test)
            seconds -= times[test]
    return chosen
