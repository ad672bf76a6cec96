"""Occasional lines on standard error that show that a slow run is alive."""

import sys
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Final

TERMINAL_INTERVAL: Final = 2.0
LOG_INTERVAL: Final = 10.0
"""The minimum number of seconds between two lines of progress."""


def progress_lines(prefix: str = "") -> Callable[[str], None]:
    """Return a function that prints a line of progress to standard error, if one is due."""
    began = last = time.monotonic()

    def show(text: str) -> None:
        nonlocal last
        with suppress(AttributeError, OSError, ValueError):  # standard error is closed
            # A progress bar replaces standard error with a proxy.
            is_terminal = getattr(sys.stderr, "rich_proxied_file", sys.stderr).isatty()
            if time.monotonic() - last >= (TERMINAL_INTERVAL if is_terminal else LOG_INTERVAL):
                last = time.monotonic()
                sys.stderr.write(f"{prefix}{text}, {last - began:.0f} s\n")
                sys.stderr.flush()

    return show
