"""An adapter command that fails to start gets an error with the cause and a hint."""

import os
import shlex
import sys
from pathlib import Path

import pytest

from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import FaultKind, SystemFault

INTERPRETER = "put the interpreter first, as in python adapter.py, or make the file executable"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The working directory of the command, with every kind of adapter."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    Path("My Tools").mkdir()
    for name, first in (
        ("My Tools/adapter", "#!/bin/sh"),
        ("from-windows", "#!/bin/sh\r"),
        ("plain", "print()"),
        ("adapter.py", "#!/usr/bin/env python3"),
        ("foreign", ""),
    ):
        Path(name).write_text(f"{first}\n", encoding="utf-8", newline="")
        Path(name).chmod(0o644 if name == "plain" else 0o755)
    return tmp_path


@pytest.mark.parametrize(
    ("command", "detail", "advice"),
    [
        ("", "no command was given", "give a program and its arguments, such as python adapter.py"),
        (
            "/nowhere/adaptr --fast",
            'program "/nowhere/adaptr" not found',
            "check the name or install the program; pass each argument separately",
        ),
        (
            "My Tools/adapter --fast",
            'program "My" not found',
            'quote the path, because it contains spaces: "My Tools/adapter"',
        ),
        (
            f"'{Path(sys.executable).name} adapter.py'",
            f'program "{Path(sys.executable).name} adapter.py" not found',
            (
                "do not quote the whole command; pass "
                f'"{Path(sys.executable).name}" and its arguments separately'
            ),
        ),
        (
            "adapter.py",
            'program "adapter.py" not found',
            (
                f'include the folder, as in ".{os.sep}adapter.py", or the interpreter, '
                "as in python adapter.py"
            ),
        ),
        ("./plain", '"./plain" is not executable', INTERPRETER),
        ("./foreign", '"./foreign" is not executable', INTERPRETER),
        ("'./My Tools'", '"./My Tools" is not executable', INTERPRETER),
        (
            "./from-windows",
            r'interpreter "/bin/sh\u000d" in the first line of "./from-windows" not found',
            (
                "check that line and its line ending, "
                "or put the interpreter first, as in python adapter.py"
            ),
        ),
    ],
)
def test_launch_error_gives_the_cause_and_a_hint(command: str, detail: str, advice: str) -> None:
    """The error names the program and suggests a correction."""
    with pytest.raises(SystemFault) as caught:
        ProcessSystem(shlex.split(command)).initialize()
    fault = caught.value.fault

    assert (fault.kind, fault.method) == (FaultKind.NOT_STARTED, "initialize")
    assert (fault.detail, fault.advice) == (detail, advice)


def test_other_launch_errors_keep_their_original_message() -> None:
    """The command contains a null byte."""
    with pytest.raises(SystemFault) as caught:
        ProcessSystem(["a\0b"]).initialize()

    assert caught.value.fault.detail == (r'cannot start "a\u0000b" (embedded null byte)')


def test_quoted_path_with_spaces_starts(folder: Path) -> None:
    """The hint about quotes works: the program starts and exits."""
    with pytest.raises(SystemFault) as caught:
        ProcessSystem([str(folder / "My Tools" / "adapter")]).initialize()

    assert caught.value.fault.detail == "the adapter exited with status 0 before responding"


def test_missing_cmd_extension_gets_a_hint(monkeypatch: pytest.MonkeyPatch) -> None:
    """A Windows shell resolves `npm` to npm.cmd, but process creation does not."""
    monkeypatch.setattr("shutil.which", lambda program: f"/tools/{program}.cmd")
    with pytest.raises(SystemFault) as caught:
        ProcessSystem(["npm-of-windows", "start"]).initialize()

    assert caught.value.fault.detail == '"npm-of-windows" is missing its file extension'
    assert caught.value.fault.advice == ('use the full file name: "npm-of-windows.cmd"')
