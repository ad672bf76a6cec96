"""Run the command line in the test process, which avoids the cost of imports in a subprocess."""

import sys
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass
from io import BytesIO, StringIO, TextIOWrapper
from pathlib import Path
from typing import TextIO
from unittest.mock import patch

import pytest

from clusckpt.cli import main


@dataclass(frozen=True)
class CommandResult:
    """The exit status and output of a command."""

    returncode: int
    stdout: str
    stderr: str


def run(*arguments: str | Path) -> CommandResult:
    """Run `clusckpt` with stdout like a Windows pipe with a code page. It must write UTF-8."""
    written = BytesIO()
    with TextIOWrapper(written, "cp1252") as pipe:
        status, stderr = run_into(pipe, *arguments)
        return CommandResult(status, written.getvalue().decode("utf-8"), stderr)


def unwrapped(text: str) -> str:
    """Return a report on one line, to search it for a sentence."""
    return " ".join(text.split())


def run_into(stdout: TextIO, *arguments: str | Path) -> tuple[int, str]:
    """Run `clusckpt` with the given stdout, and return its exit status and standard error."""
    with (
        patch.object(sys, "argv", ["clusckpt", *map(str, arguments)]),
        redirect_stdout(stdout),
        redirect_stderr(StringIO()) as stderr,
        pytest.raises(SystemExit) as ended,
    ):
        main()
    return int(ended.value.code or 0), stderr.getvalue()
