"""Review one cluster of a fleet, in the main process or in a worker.

Every outcome becomes a result row, including an internal error, so that one cluster cannot affect
the others.
"""

import ctypes
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Lock, Timer, get_ident
from time import perf_counter

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.rows import ClusterResult, rows_of, timed_out, unfinished, unusable
from clusckpt.design.fleet.task import VERSION, Task
from clusckpt.design.review import ReviewInput, document_of, review_design
from clusckpt.design.review.inputs.review_input import design_of, empty_folder
from clusckpt.files.errors import UnusableInput
from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import Facts
from clusckpt.messages.secondary_output import failed_outputs
from clusckpt.messages.text import cut

_REVIEW_LOCK = Lock()
"""A Dask worker has several threads, but only one at a time may use z3, which finds repairs."""


def review_cluster(cluster: ClusterFiles, task: Task) -> ClusterResult:
    """Review one cluster. Errors are reported in the result."""
    with _REVIEW_LOCK:
        return _reviewed(cluster, task)


class ReviewTimeout(BaseException):
    """A review timed out. This is a `BaseException` so that `except Exception` lets it pass."""


@contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    """Interrupt the current thread with an asynchronous exception after a timeout.

    Raises:
        ReviewTimeout: the block did not finish in time.
    """
    thread = ctypes.c_ulong(get_ident())
    late = ctypes.py_object(ReviewTimeout)
    timer = Timer(seconds, ctypes.pythonapi.PyThreadState_SetAsyncExc, (thread, late))
    timer.start()
    try:
        yield
    finally:
        # Once the timer thread has ended, the exception has been raised or never will be.
        timer.cancel()
        timer.join()


def review_on_worker(cluster: ClusterFiles, task: Task, timeout_s: float) -> ClusterResult:
    """Review a cluster on a Dask worker, with a time limit that starts with the review.

    A Dask worker thread cannot be killed from outside, and would block all threads waiting for it.

    Raises:
        RuntimeError: the worker has a different version of clusckpt, so its results could differ.
    """
    if task.version != VERSION:
        message = f"the worker has clusckpt {VERSION}, but the client has clusckpt {task.version}"
        raise RuntimeError(message)
    with _REVIEW_LOCK:
        try:
            with time_limit(timeout_s):
                return _reviewed(cluster, task)
        except ReviewTimeout:
            return timed_out(cluster)


def _reviewed(cluster: ClusterFiles, task: Task) -> ClusterResult:
    began = perf_counter()
    try:
        given = _merge_files(cluster)
        with failed_outputs():
            document = document_of(review_design(given, task.options()))
    except UnusableInput as error:
        return unusable(cluster, error.message, perf_counter() - began)
    except MemoryError:
        advice = "use fewer --jobs, so that each process has more memory"
        return unfinished(cluster, "the review ran out of memory", advice)
    except Exception as error:  # noqa: BLE001 - what breaks one review must not stop the others
        what = f"internal error during the review ({type(error).__name__}: {cut(str(error))})"
        return unusable(
            cluster, f"{cluster.place}: {what}; please report this bug and include the files"
        )
    return rows_of(cluster, given.cluster.name, document, perf_counter() - began)


def _merge_files(cluster: ClusterFiles) -> ReviewInput:
    """Merge the files of a cluster into one design, and record those that are unusable.

    Raises:
        UnusableInput: no file is usable, or the files describe different clusters.
    """
    facts: dict[str, Facts] = {}
    refused = [*cluster.refused]
    for file in cluster.files:
        try:
            facts[file.path] = read_contents(file)
        except UnusableInput as error:
            refused.append(error)
    if not facts and not refused:
        raise empty_folder(cluster.place, "exclude it with --glob")
    try:
        return design_of(facts, refused)
    except UnusableInput as error:
        if not facts:
            raise
        advice = "select the entries that are single clusters, as in --glob=*/*"
        details = error.path, error.line, error.came, error.allowed
        raise UnusableInput(*details, advice) from error
