"""Another project uses the fixtures, the library and the test vectors, as its developers would."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.samples import TEST_DATA
from tests.support.suite.programs import python_package

PROJECT = TEST_DATA / "classes/downstream-project"
RESTORES = "self.settings[self.owner] = others | self.saved"


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a command from this environment, without the variables that pytest has set."""
    program = shutil.which(arguments[0], path=Path(sys.executable).parent)
    assert program is not None
    clean = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    return subprocess.run(  # noqa: S603 - our own command
        [program, *arguments[1:]],
        env=clean | {"PYTHONIOENCODING": "utf-8"},
        capture_output=True,
        encoding="utf-8",
        check=False,
        timeout=300,
    )


@pytest.fixture
def replicator(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The downstream project's module, in a folder outside the repository."""
    monkeypatch.chdir(shutil.copytree(PROJECT, tmp_path / "replicator"))
    written = run("clusckpt", "vectors", "--output", "vectors")
    assert written.returncode == 0, written.stderr
    return Path("replicator.py")


@pytest.mark.usefixtures("replicator")
def test_downstream_tests_pass() -> None:
    """All three kinds of tests pass with warnings as errors, and none is vacuous."""
    ended = run("pytest")
    passed = re.search(r"(\d+) passed in", ended.stdout)

    assert ended.returncode == 0, ended.stdout
    assert "\n1 trace checked: 1 conforms\n" in ended.stdout
    assert passed is not None
    assert int(passed[1]) > 50


def test_downstream_tests_detect_a_bug(replicator: Path) -> None:
    """Each kind of test fails for a service that starts without its saved settings."""
    source = replicator.read_text(encoding="utf-8")
    replicator.write_text(source.replace(RESTORES, "pass"), encoding="utf-8")
    ended = run("pytest")

    assert RESTORES in source
    assert set(re.findall(r"^FAILED tests.(\w+)", ended.stdout, re.MULTILINE)) == {
        "test_failover",
        "test_journal",
        "test_vectors",
    }
    # The service does not expose its saved settings, so either rule can be at fault.
    assert "CKPT-CAPTURE-ONLINE is violated" in ended.stdout
    assert "(CKPT-RESTORE-BEFORE-ONLINE)" in ended.stdout


@pytest.mark.long
def test_downstream_code_is_type_checked(replicator: Path) -> None:
    """A type checker accepts valid calls to the library and rejects invalid ones."""
    python_package("mypy")
    source = Path("tests", "test_failover.py").read_text(encoding="utf-8")
    Path("mistaken.py").write_text(
        source.replace('"Port", 2)\n', '"Port", 2.5)\n', 1), encoding="utf-8"
    )
    ended = run(
        "mypy", "--strict", f"--cache-dir={os.devnull}", str(replicator), "tests", "mistaken.py"
    )
    error, summary = ended.stdout.splitlines()

    assert summary == "Found 1 error in 1 file (checked 5 source files)"
    assert error.startswith("mistaken.py:")
    assert 'Argument 4 to "RegSetValueEx" has incompatible type "float"' in error
