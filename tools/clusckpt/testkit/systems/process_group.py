"""Find and terminate all the processes that an adapter has started.

On Linux, /proc identifies the members of the process group, and processes that left the group but
still have the adapter's marker in their environment. Other POSIX systems can only signal the group
as a whole. Windows has no such groups, but tracks the process tree while its root is running.
"""

import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

MARK = "CLUSCKPT_ADAPTER"
"""The environment variable that marks the processes of one adapter."""

_PROC = Path("/proc")
_POLL_S = 0.02
_TASKKILL_S = 30


@dataclass(frozen=True, slots=True)
class Survivor:
    """A process that is still running: its ID and, if known, its truncated command line."""

    pid: int
    command: str


@dataclass(frozen=True, slots=True)
class ProcessGroup:
    """An adapter process and its descendants.

    `leader` is the ID of the adapter's process and of its process group. `mark` is the value of the
    `MARK` environment variable that it was started with.
    """

    leader: int
    mark: str

    def survivors(self) -> list[Survivor]:
        """Return the processes that are still running, excluding zombies."""
        if (_PROC / "self" / "stat").exists():
            return [
                Survivor(int(entry.name), _command(entry))
                for entry in sorted(_PROC.iterdir(), key=lambda entry: entry.name)
                if entry.name.isdigit() and _is_live_member(entry, self)
            ]
        return [Survivor(self.leader, "its process group")] if _group_exists(self.leader) else []

    def left_after(self, wait_s: float) -> list[Survivor]:
        """Wait up to `wait_s` seconds for all processes to exit, and return the remaining ones."""
        deadline = time.monotonic() + wait_s
        while (left := self.survivors()) and time.monotonic() < deadline:
            time.sleep(_POLL_S)
        return left

    def end(self, grace_s: float) -> None:
        """Send SIGTERM to every process, then SIGKILL after `grace_s` seconds.

        SIGKILL is repeated for up to five seconds, in case a process keeps forking. Windows has no
        SIGTERM, so all processes are killed immediately.
        """
        if sys.platform == "win32":
            tree = ["taskkill", "/F", "/T", "/PID", str(self.leader)]
            # If it fails, the caller still kills the adapter itself through its handle.
            with suppress(OSError, subprocess.TimeoutExpired):
                subprocess.run(tree, capture_output=True, check=False, timeout=_TASKKILL_S)  # noqa: S603 - a part of Windows
            return
        self._send(signal.SIGTERM)
        if not self.left_after(grace_s):
            return
        deadline = time.monotonic() + 5
        while self.survivors() and time.monotonic() < deadline:
            self._send(signal.SIGKILL)
            self.left_after(0.2)

    def _send(self, what: signal.Signals) -> None:
        for survivor in self.survivors():
            try:
                if survivor.pid == self.leader:
                    os.killpg(self.leader, what)
                else:
                    os.kill(survivor.pid, what)
            except ProcessLookupError, PermissionError:
                continue


def _is_live_member(entry: Path, group: ProcessGroup) -> bool:
    """Return whether a process is alive and either belongs to the group or has its marker."""
    try:
        fields = (entry / "stat").read_bytes().rpartition(b")")[2].split()
        state = fields[0]
        pgrp = int(fields[2])
        if state in (b"Z", b"X"):
            return False
        mark = f"{MARK}={group.mark}".encode()
        return pgrp == group.leader or mark in (entry / "environ").read_bytes().split(b"\0")
    except OSError:
        return False


def _command(entry: Path) -> str:
    try:
        words = (entry / "cmdline").read_bytes()[:80].split(b"\0")
    except OSError:
        return ""
    return " ".join(word.decode(errors="replace") for word in words if word)


def _group_exists(leader: int) -> bool:
    try:
        os.killpg(leader, 0)
    except AttributeError, OSError:
        return False
    return True


def new_group_options() -> dict[str, object]:
    """Return the `Popen` arguments that start a process in a new process group.

    >>> len(new_group_options())
    1
    """
    flags = getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", None)
    return {"start_new_session": True} if flags is None else {"creationflags": flags}
