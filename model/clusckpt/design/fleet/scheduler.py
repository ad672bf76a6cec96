"""Clusters reviewed on an existing Dask cluster; importing this needs `distributed`.

Files are sent as bytes with each cluster, so workers need no file system in common with anybody,
only clusckpt in the same version. When a worker dies, the scheduler gives its clusters to others;
this process takes the answer to each cluster once, so nothing is lost and nothing is there twice.
"""

import logging
from collections.abc import Generator, Iterator
from concurrent.futures import FIRST_COMPLETED, CancelledError, ThreadPoolExecutor, wait
from concurrent.futures import Future as Waiting
from contextlib import contextmanager
from functools import partial
from itertools import islice

import dask
from distributed import Client, Future, KilledWorker

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.rows import Reviewed, unfinished
from clusckpt.design.fleet.task import VERSION, Task
from clusckpt.design.fleet.worker import review_elsewhere
from clusckpt.files.errors import UnusableInput

MOST_SENT = 1_000
"""The most clusters that are sent at a time."""

CLUSTERS_OF_A_THREAD = 2
"""So many clusters are sent for each thread of a worker: one is there when another is done."""

CONNECTED_AFTER_S = 20
"""How long the scheduler, and then its first worker, may take to be there, in seconds."""


def review_on_scheduler(
    clusters: Iterator[ClusterFiles], task: Task, address: str, timeout_s: float
) -> Generator[Reviewed, None, None]:
    """Review clusters on the workers of a Dask scheduler, and give each answer as it comes.

    Args:
        clusters: read one by one, as they are needed.
        task: what is asked of each.
        address: that of the scheduler, such as tcp://127.0.0.1:8786.
        timeout_s: the longest that one cluster may take, in seconds.

    Raises:
        UnusableInput: the scheduler or its workers are not there, or cannot review.
    """
    # A thread waits for each cluster: an answer that was on a worker that has died takes its time.
    with ThreadPoolExecutor(MOST_SENT) as threads, _connected(address) as client:
        review = partial(_review, client, address, task, timeout_s)
        sent: set[Waiting[Reviewed]] = set()
        while True:
            wanted = max(1, CLUSTERS_OF_A_THREAD * sum(client.nthreads().values()))
            some = islice(clusters, max(0, wanted - len(sent)))
            sent |= {threads.submit(review, one) for one in some}
            if not sent:
                return
            done, sent = wait(sent, return_when=FIRST_COMPLETED)
            for answer in done:
                yield answer.result()


@contextmanager
def _connected(address: str) -> Iterator[Client]:
    """A connection to a scheduler that has workers.

    Raises:
        UnusableInput: there is none at this address, it has no worker, or it goes away.
    """
    # What goes wrong is raised below; its traceback is nothing for whoever reviews clusters.
    logging.getLogger("distributed.client").setLevel(logging.CRITICAL)
    # Files travel with their clusters on purpose: what is put on a worker dies with it.
    sending = dask.config.set({"distributed.admin.large-graph-warning-threshold": "1GB"})
    try:
        with sending, Client(address, timeout=CONNECTED_AFTER_S) as client:
            client.wait_for_workers(1, timeout=CONNECTED_AFTER_S)
            yield client
    except (OSError, ValueError, CancelledError) as error:
        came = f"no Dask scheduler with workers ({' '.join(str(error).split())})"
        allowed = "the address of a running scheduler, such as tcp://127.0.0.1:8786"
        advice = (
            "check that the scheduler is running and has workers, then rerun with the same "
            "--output to resume"
        )
        raise UnusableInput(address, None, came, allowed, advice) from error


def _review(
    client: Client, address: str, task: Task, timeout_s: float, cluster: ClusterFiles
) -> Reviewed:
    """Have a cluster reviewed, and wait for what comes of it, however long others are before it.

    Raises:
        TimeoutError: no worker is left.
        UnusableInput: a worker can review none.
    """
    sent: Future[Reviewed] = client.submit(review_elsewhere, cluster, task, timeout_s, pure=False)
    try:
        return _answer(client, sent)
    except KilledWorker:
        return unfinished(
            cluster, "every worker that tried to review it died", "see the worker logs"
        )
    except (TimeoutError, CancelledError):
        raise
    except Exception as error:  # a review never raises: this is the installation there
        raise UnusableInput(
            address,
            None,
            f"a worker that cannot run the review ({type(error).__name__}: {error})",
            f"workers with clusckpt {VERSION}",
            "install the same packages on the workers as on this computer",
        ) from error


def _answer(client: Client, sent: "Future[Reviewed]") -> Reviewed:
    while True:
        try:
            return sent.result(CONNECTED_AFTER_S)
        except TimeoutError:
            client.wait_for_workers(1, timeout=CONNECTED_AFTER_S)
