"""Long work shows what it is doing on a terminal, and never in a pipe."""

import io
import sys
import threading

import pytest

from clusckpt.cli import progress

HIDE_CURSOR = "\x1b[?25l"


@pytest.mark.parametrize(
    ("is_terminal", "seconds", "is_shown"), [(True, 0, True), (True, 60, False), (False, 0, False)]
)
def test_activity_is_shown_only_late_and_on_a_terminal(is_terminal, seconds, is_shown, monkeypatch):
    stream = io.StringIO()
    stream.isatty = lambda: is_terminal
    monkeypatch.setattr(sys, "stderr", stream)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(progress, "QUIET_SECONDS", seconds)

    with progress.activity("reading") as show:
        show("checking")
        for timer in threading.enumerate():
            if isinstance(timer, threading.Timer) and timer.interval == 0:
                timer.join()

    assert ("checking" in stream.getvalue()) is is_shown
    assert is_shown or not stream.getvalue()
    assert HIDE_CURSOR not in stream.getvalue()
