"""The command line, run in this process: a new one would spend most of its time on imports."""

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
class Done:
    """What a command came to."""

    returncode: int
    stdout: str
    stderr: str


def run(*arguments: str | Path) -> Done:
    """Run `clusckpt` into a pipe as Windows makes it, with a code page; UTF-8 must come out."""
    written = BytesIO()
    with TextIOWrapper(written, "cp1252") as pipe:
        status, stderr = run_into(pipe, *arguments)
        return Done(status, written.getvalue().decode("utf-8"), stderr)


def run_into(stdout: TextIO, *arguments: str | Path) -> tuple[int, str]:
    """The status of `clusckpt` when it writes there, and what it says on standard error."""
    with (
        patch.object(sys, "argv", ["clusckpt", *map(str, arguments)]),
        redirect_stdout(stdout),
        redirect_stderr(StringIO()) as stderr,
        pytest.raises(SystemExit) as ended,
    ):
        main()
    return int(ended.value.code or 0), stderr.getvalue()
