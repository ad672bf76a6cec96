"""Progress on standard error: a bar at a terminal, and an occasional line in a log."""

import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final

from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

from clusckpt.cli.output import stderr_console
from clusckpt.reporting.console import CursorConsole

LOG_INTERVAL: Final = 10.0
"""The minimum number of seconds between two progress lines in a log."""

QUIET_SECONDS: Final = 2.0
"""Work that ends sooner shows no activity."""


@contextmanager
def progress(unit: str, total: int | None) -> Iterator[Callable[[int], None]]:
    """Yield a function that takes the number of finished units."""
    if sys.stderr.isatty():
        with Progress(console=CursorConsole(stderr=True)) as bar:
            task = bar.add_task(unit, total=total)
            yield lambda done: bar.update(task, completed=done)
        return
    began = last = time.monotonic()

    def log(done: int) -> None:
        nonlocal last
        if time.monotonic() - last >= LOG_INTERVAL:
            last = time.monotonic()
            stderr_console().print(
                f"{done}{f' of {total}' if total else ''} {unit}, {last - began:.0f} s"
            )

    yield log


@contextmanager
def transient_bar(label: str, total: int | None = None) -> Iterator[Callable[[int, int], None]]:
    """Show a bar on a terminal only, and remove it afterwards.

    Yields:
        A function that takes the number of newly finished units and the total.
    """
    terminal = CursorConsole(stderr=True)
    with Progress(console=terminal, transient=True, disable=not terminal.is_terminal) as bar:
        task = bar.add_task(label, total=total)
        yield lambda finished, total: bar.update(task, advance=finished, total=total)


@contextmanager
def activity(first: str) -> Iterator[Callable[[str], None]]:
    """On a terminal, show what long work is doing. Yield a function that takes the next phase."""
    if not sys.stderr.isatty():
        yield lambda _: None
        return
    columns = SpinnerColumn(), TextColumn("{task.description}"), TimeElapsedColumn()
    line = Progress(
        *columns, console=CursorConsole(stderr=True), transient=True, redirect_stdout=False
    )
    task = line.add_task(first, total=None)
    timer = threading.Timer(QUIET_SECONDS, line.start)
    timer.start()
    try:
        yield lambda phase: line.update(task, description=phase)
    finally:
        timer.cancel()
        timer.join()
        if line.live.is_started:
            line.stop()
