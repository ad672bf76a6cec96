"""Worker processes: portions of work on all cores, ended when the work is interrupted."""

import multiprocessing
import signal
import sys
from collections.abc import Callable, Generator, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager, suppress
from multiprocessing import resource_tracker
from typing import TypeVar

Portion = TypeVar("Portion")
Outcome = TypeVar("Outcome")


class WorkerCrashed(RuntimeError):
    """Raised when a worker process has ended before its work: nothing is known of that work."""

    def __str__(self) -> str:
        """Say what that means, and what to do."""
        return (
            "a worker process ended before its work was done (killed, or out of memory?), "
            "so nothing is shown; run it again, with --jobs 1 to need less memory"
        )


def in_parallel(
    work: Callable[[Portion], Outcome], portions: Sequence[Portion], jobs: int
) -> Generator[tuple[int, Outcome], None, None]:
    """Do the work, yielding each outcome with the number of its portion as it comes.

    With one job, or one portion, no process is started and the order is that of the portions.

    Raises:
        WorkerCrashed: if a worker process has ended before its work.
    """
    if jobs <= 1 or len(portions) <= 1:
        yield from ((number, work(portion)) for number, portion in enumerate(portions))
        return
    try:
        with _pool(min(side_by_side(jobs), len(portions))) as pool:
            with uninterrupted():  # the first submission starts all processes
                waiting = {pool.submit(work, portion): at for at, portion in enumerate(portions)}
            for done in as_completed(waiting):
                yield waiting[done], done.result()
    except BrokenProcessPool:
        raise WorkerCrashed from None


def side_by_side(jobs: int) -> int:
    """How many of so many processes can be waited for: on Windows 61, whatever the machine has."""
    return min(jobs, 61) if sys.platform == "win32" else jobs


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Ctrl-C waits until this is done, and never reaches processes that begin meanwhile.

    It is meant for all of a group, and the process that began the others ends them. Windows cannot
    make it wait.
    """
    if sys.platform == "win32":
        yield
        return
    # With the first process begins one of Python's own, after which no signal would wait any more.
    resource_tracker.ensure_running()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGINT])


def ignore_interrupts() -> None:
    """What a process does first that another one ends: for Windows, as `uninterrupted` says."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)


@contextmanager
def _pool(jobs: int) -> Iterator[ProcessPoolExecutor]:
    # A fork would copy the locks of this process's threads; a new process starts clean anywhere.
    others = set(multiprocessing.active_children())
    context = multiprocessing.get_context("spawn")
    pool = ProcessPoolExecutor(jobs, context, initializer=ignore_interrupts)
    try:
        yield pool
    except BaseException:
        # Ctrl-C, a fault, or a reader who wants no more: nobody waits for what is under way.
        while left := set(multiprocessing.active_children()) - others:
            for worker in left:
                worker.terminate()
                worker.join()
        raise
    finally:
        # Its thread must end before Python does, or the two race to close a pipe. If the thread
        # could not start for lack of memory, that error is the one to report.
        with suppress(RuntimeError):
            pool.shutdown()
