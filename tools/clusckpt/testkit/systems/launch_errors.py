"""Explain why an adapter command failed to start, and suggest a fix.

Operating systems report only that something was not found or is not executable, and their messages
differ.
"""

import errno
import os
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from clusckpt.messages.text import quoted
from clusckpt.testkit.systems.system import Fault, FaultKind

_EXAMPLE: Final = "python adapter.py"
_MAX_SHEBANG_BYTES: Final = 256
_NOT_EXECUTABLE: Final = (errno.EACCES, errno.EPERM, errno.ENOEXEC)


def not_started(command: Sequence[str], error: Exception) -> Fault:
    """Return the fault for a command that could not be started.

    Args:
        command: the program and its arguments.
        error: the exception that starting it raised.

    >>> fault = not_started(["adaptr", "--fast"], FileNotFoundError(errno.ENOENT, ""))
    >>> print(fault.detail)
    program "adaptr" not found
    """
    detail, advice = _diagnose(command, error)
    return Fault(FaultKind.NOT_STARTED, "initialize", detail, advice)


def _diagnose(command: Sequence[str], error: Exception) -> tuple[str, str]:
    """Return the cause of the failure and a hint."""
    if not command or not command[0]:
        return "no command was given", f"give a program and its arguments, such as {_EXAMPLE}"
    program = command[0]
    number = getattr(error, "errno", None)
    if advice := _quoting_hint(command):
        return f"program {quoted(program)} not found", advice
    if number in _NOT_EXECUTABLE:
        advice = f"put the interpreter first, as in {_EXAMPLE}, or make the file executable"
        return f"{quoted(program)} is not executable", advice
    if number != errno.ENOENT:
        reason = getattr(error, "strerror", None) or str(error)
        return f"cannot start {quoted(program)} ({reason})", "check the command"
    if there := shutil.which(program):
        return _diagnose_existing_file(program, Path(there))
    advice = "check the name or install the program; pass each argument separately"
    return f"program {quoted(program)} not found", advice


def _quoting_hint(command: Sequence[str]) -> str:
    """Return a hint if the program exists but the command is misquoted or lacks its folder."""
    program = command[0]
    for number in range(len(command), 1, -1):
        path = " ".join(command[:number])
        if Path(path).is_file():
            return f"quote the path, because it contains spaces: {quoted(path)}"
    if Path(program).name == program and Path(program).is_file() and not shutil.which(program):
        here = f"{os.curdir}{os.sep}{program}"
        return f"include the folder, as in {quoted(here)}, or the interpreter, as in {_EXAMPLE}"
    first, *rest = program.split() or [""]
    if rest and not Path(program).exists() and shutil.which(first):
        return f"do not quote the whole command; pass {quoted(first)} and its arguments separately"
    return ""


def _diagnose_existing_file(program: str, there: Path) -> tuple[str, str]:
    """Explain "not found" for a file that exists: a missing extension, loader or interpreter."""
    if there.suffix != Path(program).suffix:  # cmd.exe appends .cmd, but CreateProcess does not
        advice = f"use the full file name: {quoted(there.name)}"
        return f"{quoted(program)} is missing its file extension", advice
    with there.open("rb") as file:
        first = file.readline(_MAX_SHEBANG_BYTES).removesuffix(b"\n")
    if not first.startswith(b"#!"):
        detail = f"{quoted(program)} needs a dynamic loader that is not installed"
        return detail, "use a program built for this machine"
    interpreter = quoted(first.removeprefix(b"#!").strip(b" ").decode(errors="replace"))
    detail = f"interpreter {interpreter} in the first line of {quoted(program)} not found"
    return (
        detail,
        f"check that line and its line ending, or put the interpreter first, as in {_EXAMPLE}",
    )
