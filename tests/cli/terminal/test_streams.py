"""A failed write ends every command with a short message, and never with status 1."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import resources
from pathlib import Path

import pytest

from tests.support.commands import run, run_into

DATA = Path(str(resources.files("clusckpt").joinpath("data")))
TRACE = str(DATA / "incidents" / "rc11-login-mode-flips.jsonl")
CLUSTER = str(DATA / "clusters" / "sql-key-management.yaml")
PROGRAM = (sys.executable, "-c", "from clusckpt.cli import main; main()")
POSIX = pytest.mark.skipif(sys.platform == "win32", reason="Windows has no such devices")

COMMANDS = (
    "--help",
    "--version",
    f"check {TRACE}",
    f"check {TRACE} --format json",
    "conform --model mscs-page --budget 1",
    "demo --quick",
    "explain restarted",
    "export --to script",
    "gallery --list",
    "prove --only CKPT-NOT-PASSED-TO-DLL --reading mscs-page --jobs 1",
    f"review {CLUSTER}",
    f"review {CLUSTER} --format html",
    "rules --format json",
    "vectors --list",
)


@contextmanager
def nobody() -> Iterator[int]:
    """A pipe whose reader has closed it."""
    reading, writing = os.pipe()
    os.close(reading)
    yield writing
    os.close(writing)


def write_error(reason: str) -> str:
    """Return the error message for a failed write to standard output."""
    return f"clusckpt: standard output: cannot write: {reason}\n"


def ended(command: str, stdout: int) -> tuple[int, str]:
    """Run a command with the given stdout, and return its exit status and standard error."""
    finished = subprocess.run(  # noqa: S603 - our own
        [*PROGRAM, *command.split()],
        stdout=stdout,
        stderr=subprocess.PIPE,
        text=True,
        check=False,
        timeout=120,
    )
    return finished.returncode, finished.stderr


@pytest.mark.long(keep=["*-list", "*-login-mode-flips.jsonl", "review /*", "*-format json"])
@POSIX
@pytest.mark.parametrize("command", COMMANDS)
def test_full_disk_exits_2_with_a_message(command: str) -> None:
    """Every command writes through the stream that detects write errors."""
    with Path("/dev/full").open("w", encoding="utf-8") as stdout:
        assert run_into(stdout, *command.split()) == (2, write_error("No space left on device"))


@POSIX
@pytest.mark.parametrize("command", COMMANDS[:4])
def test_broken_pipe_exits_141_silently(command: str) -> None:
    """Typer and Rich would each handle a broken pipe differently."""
    with nobody() as stdout:
        assert ended(command, stdout) == (141, "")


@pytest.mark.long(keep=[">&--2-clusckpt: standard out*"])
@POSIX
@pytest.mark.parametrize(
    ("streams", "status", "stderr"),
    [
        (">&-", 2, write_error("Bad file descriptor")),
        (">&- 2>&-", 2, ""),
        (">/dev/full", 2, write_error("No space left on device")),
        (">/dev/full 2>/dev/full", 2, ""),
        ("--output {} >&- 2>&- <&-", 1, ""),
        ("--output {} >/dev/full", 1, ""),
    ],
)
def test_closed_or_full_stream_fails_only_if_output_needs_it(
    tmp_path: Path, streams: str, status: int, stderr: str
) -> None:
    """An unused stream may be closed, and its descriptor is not confused with a file."""
    path = tmp_path / "answer"
    finished = subprocess.run(  # noqa: S603 - our own
        ["sh", "-c", f'"$@" {streams.format(path)}', "sh", *PROGRAM, "check", TRACE],  # noqa: S607
        capture_output=True,
        text=True,
        check=False,
        timeout=120,
    )

    assert (finished.returncode, finished.stdout, finished.stderr) == (status, "", stderr)
    assert path.exists() == ("{}" in streams)


NAMES = "Grüße 日本"
CODE_PAGE = {"PYTHONIOENCODING": "cp1252"}
NO_LANGUAGE = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """A cluster with names that no one code page has."""
    text = Path(CLUSTER).read_text(encoding="utf-8")
    (tmp_path / "cluster.yaml").write_text(text.replace("SQL Server", NAMES), encoding="utf-8")
    return tmp_path / "cluster.yaml"


@pytest.mark.parametrize("form", ["markdown", "dot", "text"])
def test_every_format_is_utf_8(path: Path, form: str) -> None:
    """Characters that the code page lacks are printed with the same bytes as in a file."""
    finished = run("review", path, "--format", form)

    assert (finished.stderr, finished.returncode) == ("", 1)
    assert NAMES in finished.stdout


@pytest.mark.long(keep=["environment0"])
@pytest.mark.parametrize("environment", [CODE_PAGE, NO_LANGUAGE])
def test_every_pipe_gets_utf_8(path: Path, environment: dict[str, str]) -> None:
    """This holds for any encoding that Python takes from the environment."""
    finished = subprocess.run(  # noqa: S603 - our own
        [*PROGRAM, "review", path],
        capture_output=True,
        check=False,
        env=os.environ | environment,
        timeout=120,
    )

    assert (finished.stderr, finished.returncode) == (b"", 1)
    assert NAMES in finished.stdout.decode("utf-8")
