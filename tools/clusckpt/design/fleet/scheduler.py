"""Review clusters on an existing Dask cluster. Importing this module requires `distributed`.

File contents are sent with each task, so workers need the same version of clusckpt but no shared
file system. If a worker dies, the scheduler reassigns its tasks. This process collects each result
exactly once.
"""

import logging
from collections.abc import Generator, Iterator
from concurrent.futures import FIRST_COMPLETED, CancelledError, ThreadPoolExecutor, wait
from concurrent.futures import Future as Waiting
from contextlib import ExitStack, contextmanager
from functools import partial
from itertools import islice

import dask
from distributed import Client, Future, KilledWorker

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.rows import ClusterResult, unfinished
from clusckpt.design.fleet.task import VERSION, Task
from clusckpt.design.fleet.worker import review_on_worker
from clusckpt.files.errors import UnusableInput

MAX_IN_FLIGHT = 1_000
"""The maximum number of clusters submitted at a time."""

CLUSTERS_PER_THREAD = 2
"""Clusters submitted per worker thread, so that the next is ready when one finishes."""

CONNECTED_AFTER_S = 20
"""Seconds to wait for the scheduler, and then for its first worker."""


def review_on_scheduler(
    clusters: Iterator[ClusterFiles], task: Task, address: str, timeout_s: float
) -> Generator[ClusterResult]:
    """Review clusters on Dask workers, and yield the results as they complete.

    Args:
        clusters: consumed lazily.
        task: the review options.
        address: the scheduler address, such as tcp://127.0.0.1:8786.
        timeout_s: the time limit per cluster, in seconds.

    Raises:
        UnusableInput: the scheduler or its workers are unavailable or cannot run a review.
    """
    # One thread waits per cluster, because a result lost with a dead worker must be recomputed.
    with ThreadPoolExecutor(MAX_IN_FLIGHT) as threads, _connected(address) as client:
        review = partial(_review, client, address, task, timeout_s)
        sent: set[Waiting[ClusterResult]] = set()
        while True:
            with _reporting(address, OSError, CancelledError):
                wanted = max(1, CLUSTERS_PER_THREAD * sum(client.nthreads().values()))
            batch = islice(clusters, max(0, wanted - len(sent)))
            sent |= {threads.submit(review, resource) for resource in batch}
            if not sent:
                return
            done, sent = wait(sent, return_when=FIRST_COMPLETED)
            for future in done:
                with _reporting(address, OSError, CancelledError):
                    result = future.result()
                yield result


@contextmanager
def _connected(address: str) -> Iterator[Client]:
    """Connect to a scheduler and wait for a worker.

    Raises:
        UnusableInput: the scheduler is unreachable or has no workers.
    """
    with ExitStack() as stack:
        # Errors are raised; Dask's logged tracebacks would not help the user.
        logger = logging.getLogger("distributed.client")
        stack.callback(logger.setLevel, logger.level)
        logger.setLevel(logging.CRITICAL)
        # Large tasks are intentional: data scattered to a worker is lost if that worker dies.
        stack.enter_context(
            dask.config.set({"distributed.admin.large-graph-warning-threshold": "1GB"})
        )
        with _reporting(address, OSError, ValueError, CancelledError):
            client = stack.enter_context(Client(address, timeout=CONNECTED_AFTER_S))
            client.wait_for_workers(1, timeout=CONNECTED_AFTER_S)
        yield client


@contextmanager
def _reporting(address: str, *errors: type[Exception]) -> Iterator[None]:
    """Report the errors of a call to Dask as a missing scheduler. Wrap no other code in this."""
    try:
        yield
    except errors as error:
        came = f"no Dask scheduler with workers ({' '.join(str(error).split())})"
        allowed = "the address of a running scheduler, such as tcp://127.0.0.1:8786"
        advice = (
            "check that the scheduler is running and has workers, then rerun with the same "
            "--output to resume"
        )
        raise UnusableInput(address, None, came, allowed, advice) from error


def _review(
    client: Client, address: str, task: Task, timeout_s: float, cluster: ClusterFiles
) -> ClusterResult:
    """Submit a cluster and wait for its result, however long it is queued.

    Raises:
        TimeoutError: no worker is left.
        UnusableInput: a worker's installation cannot run reviews.
    """
    sent: Future[ClusterResult] = client.submit(
        review_on_worker, cluster, task, timeout_s, pure=False
    )
    try:
        return _wait_for_result(client, sent)
    except KilledWorker:
        return unfinished(
            cluster, "every worker that tried to review it died", "see the worker logs"
        )
    except TimeoutError, CancelledError:
        raise
    except Exception as error:  # a review never raises: this is the installation there
        raise UnusableInput(
            address,
            None,
            f"a worker that cannot run the review ({type(error).__name__}: {error})",
            f"workers with clusckpt {VERSION}",
            "install the same packages on the workers as on this computer",
        ) from error


def _wait_for_result(client: Client, sent: Future[ClusterResult]) -> ClusterResult:
    while True:
        try:
            return sent.result(CONNECTED_AFTER_S)
        except TimeoutError:
            client.wait_for_workers(1, timeout=CONNECTED_AFTER_S)
