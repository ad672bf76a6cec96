"""Run tasks in a pool of worker processes, and terminate them on interruption."""

import multiprocessing
import os
import signal
import sys
from collections.abc import Callable, Generator, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager, suppress
from multiprocessing import resource_tracker
from threading import Thread


class WorkerCrashed(RuntimeError):
    """Raised when a worker process exits before finishing, so its result is unknown."""

    def __str__(self) -> str:
        """Return the error message, with a suggested fix."""
        return (
            "a worker process ended unexpectedly (killed or out of memory), so there is no "
            "result; run the command again, with --jobs 1 to use less memory"
        )


def in_parallel[Task, Outcome](
    work: Callable[[Task], Outcome], tasks: Sequence[Task], jobs: int
) -> Generator[tuple[int, Outcome]]:
    """Apply `work` to each task, and yield `(index, result)` pairs as they complete.

    With one job or one portion, no process is started and results are yielded in order.

    Raises:
        WorkerCrashed: if a worker process exits before finishing.
    """
    if jobs <= 1 or len(tasks) <= 1:
        yield from ((number, work(task)) for number, task in enumerate(tasks))
        return
    try:
        with _pool(min(limit_jobs(jobs), len(tasks))) as pool:
            with uninterrupted():  # the first submission starts all processes
                indices = {pool.submit(work, task): index for index, task in enumerate(tasks)}
            for future in as_completed(indices):
                yield indices[future], future.result()
    except BrokenProcessPool:
        raise WorkerCrashed from None


def limit_jobs(jobs: int) -> int:
    """Limit the number of processes to 61 on Windows, the most that a pool can wait for."""
    return min(jobs, 61) if sys.platform == "win32" else jobs


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Defer Ctrl-C until the block ends, and block it in processes started inside the block.

    Ctrl-C is sent to the entire process group, but only the parent should handle it, by terminating
    the workers. Windows cannot defer the signal.
    """
    if sys.platform == "win32":
        yield
        return
    # Start the resource tracker first: starting it inside the block would unblock SIGINT.
    resource_tracker.ensure_running()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGINT])


def ignore_interrupts() -> None:
    """Ignore Ctrl-C in a worker process. Needed on Windows; see `uninterrupted`."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)


def _prepare_worker() -> None:
    ignore_interrupts()
    Thread(target=_exit_with_parent, daemon=True).start()


def _exit_with_parent() -> None:
    """End this worker when its parent ends. After SIGTERM or SIGKILL, the parent cannot do that."""
    if parent := multiprocessing.parent_process():
        parent.join()
        os._exit(1)


@contextmanager
def _pool(jobs: int) -> Iterator[ProcessPoolExecutor]:
    # A fork would copy the locks of this process's threads; spawn is safe on every platform.
    others = set(multiprocessing.active_children())
    context = multiprocessing.get_context("spawn")
    pool = ProcessPoolExecutor(jobs, context, initializer=_prepare_worker)
    try:
        yield pool
    except BaseException:
        # After Ctrl-C, an error or a closed generator, do not wait for running tasks.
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
