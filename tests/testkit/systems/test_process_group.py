"""An adapter's child processes are terminated, on platforms with and without process groups."""

import subprocess
import sys
from unittest.mock import Mock

import pytest

from clusckpt.testkit.systems.adapter_process import AdapterProcess
from clusckpt.testkit.systems.process_group import ProcessGroup


def test_windows_uses_taskkill_on_the_process_tree(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without process groups or signals, taskkill ends the adapter and its children."""
    commands: list[list[str]] = []
    monkeypatch.setattr("sys.platform", "win32")
    monkeypatch.setattr(subprocess, "run", lambda command, **_: commands.append(command))
    ProcessGroup(4711, "mark").end(grace_s=600)

    assert commands == [["taskkill", "/F", "/T", "/PID", "4711"]]


@pytest.mark.parametrize(
    "failure", [None, FileNotFoundError(), subprocess.TimeoutExpired("taskkill", 30)]
)
def test_the_adapter_is_killed_if_taskkill_fails(monkeypatch, failure):
    """It may be denied, missing or stuck."""
    adapter = AdapterProcess([sys.executable, "-c", "import time; time.sleep(600)"], grace_s=0)
    with monkeypatch.context() as windows:
        windows.setattr("sys.platform", "win32")
        windows.setattr(subprocess, "run", Mock(side_effect=failure))
        adapter.end()

    assert adapter.exit_status(60) not in {None, 0}
