"""Ctrl-C ends every command with status 130 and no message."""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import NoReturn

import pytest
from rpds import HashTrieMap

from clusckpt.messages.interrupts import interruptible

# In the background a shell has Ctrl-C ignored, which whoever it starts inherits.
PROGRAM = (
    "from signal import *; signal(SIGINT, default_int_handler); "
    "from clusckpt.cli import main; main()"
)


@pytest.mark.long
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no groups of processes to ask")
@pytest.mark.parametrize("jobs", ["1", "2"])
def test_ctrl_c_stops_prove_and_leaves_complete_files(tmp_path: Path, jobs: str) -> None:
    """This holds in the solver and in worker processes."""
    command = [sys.executable, "-c", PROGRAM, "prove", "--jobs", jobs]
    with subprocess.Popen(  # noqa: S603 - our own
        [*command, "--reading", "mscs-page", "--certificates", tmp_path],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as process:
        while not list(tmp_path.rglob("*.smt2")):
            assert process.poll() is None
            time.sleep(0.01)
        os.killpg(process.pid, signal.SIGINT)
        told = process.communicate()
    files = [path.read_text() for path in tmp_path.rglob("*.smt2")]

    assert (told, process.returncode) == (("", ""), 130)
    assert all(text.endswith("(check-sat)\n") for text in files)


class Ends:
    """An object that is interrupted in its finalizer, where Python ignores every exception."""

    def __del__(self) -> None:
        """Press Ctrl-C."""
        signal.raise_signal(signal.SIGINT)


def wait_for(_: Ends) -> NoReturn:
    """Finalize the object, then keep running until interrupted."""
    del _
    while True:
        time.sleep(0.01)


def test_interrupt_is_raised_again_if_python_drops_it() -> None:
    """Where Python would ignore the exception, it is raised shortly afterwards."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt), interruptible():
            wait_for(Ends())
    finally:
        signal.signal(signal.SIGINT, before)


class Key:
    """An object that is interrupted while it is hashed."""

    def __hash__(self) -> int:
        """Press Ctrl-C."""
        signal.raise_signal(signal.SIGINT)
        return 0


def hash_and_wait() -> NoReturn:
    """Use a key in a persistent map, then keep running until interrupted."""
    HashTrieMap().insert(Key(), 1)
    while True:
        time.sleep(0.01)


def test_interrupt_in_a_persistent_map_is_not_a_type_error() -> None:
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt), interruptible():
            hash_and_wait()
    finally:
        signal.signal(signal.SIGINT, before)
