"""Review clusters in local worker processes with memory and time limits.

Each process handles one cluster at a time, so a crash or timeout can be attributed to that cluster.
The cluster gets an error row, and a new process continues with the rest.
"""

import os
import sys
from collections.abc import Generator, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from math import inf
from multiprocessing import get_context
from multiprocessing.connection import Connection, wait
from multiprocessing.context import SpawnProcess
from time import monotonic

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.rows import ClusterResult, timed_out, unfinished
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.system.workers import ignore_interrupts, limit_jobs, uninterrupted

if sys.platform != "win32":
    import resource

MIN_ADDRESS_SPACE = 4 * 1024**3
"""The smallest address space limit, in bytes. The largest clusters need half of it."""


def bound_memory(jobs: int) -> None:
    """Limit this process to its share of physical memory, so that no input can exhaust it.

    Args:
        jobs: the number of processes that share it.
    """
    if sys.platform != "win32":
        memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
        share = max(MIN_ADDRESS_SPACE, memory // jobs)
        hard_limit = resource.getrlimit(resource.RLIMIT_AS)[1]
        # Some systems define this limit but refuse to set it.
        with suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_AS, (share, hard_limit))


EXIT_TIMEOUT_S = 5.0
"""Seconds to wait for a process to exit after it closes its pipe."""


def review_in_processes(
    clusters: Iterator[ClusterFiles], task: Task, jobs: int, timeout_s: float
) -> Generator[ClusterResult]:
    """Review clusters in worker processes, and yield the results as they complete.

    Args:
        clusters: consumed lazily.
        task: the review options.
        jobs: the number of processes.
        timeout_s: the time limit per cluster, in seconds.

    Raises:
        UnusableInput: a worker process fails to start.
    """
    workers: list[_Worker] = []
    try:
        while True:
            while len(workers) < limit_jobs(jobs) and (cluster := next(clusters, None)) is not None:
                with uninterrupted():
                    workers.append(_start_worker(cluster, task, jobs))
            if not workers:
                return
            for worker in _wait_for_workers(workers):
                result = worker.receive()
                if result is None:
                    worker.assign(worker.cluster, timeout_s)
                    continue
                if worker.lost or (cluster := next(clusters, None)) is None:
                    workers.remove(worker)
                    worker.stop()
                else:
                    worker.assign(cluster, timeout_s)
                yield result
    finally:
        for worker in workers:
            worker.stop()


@dataclass(slots=True, eq=False)
class _Worker:
    """A worker process, its pipe, and the cluster that it is reviewing or gets after startup."""

    process: SpawnProcess
    pipe: Connection
    cluster: ClusterFiles
    deadline: float = inf
    lost: bool = False

    def assign(self, cluster: ClusterFiles, timeout_s: float) -> None:
        """Send a cluster. If the process has just died, `receive` detects that."""
        self.cluster = cluster
        self.deadline = monotonic() + timeout_s
        with suppress(OSError):
            self.pipe.send(cluster)

    def receive(self) -> ClusterResult | None:
        """Return the result for the current cluster, or None for the startup message.

        Raises:
            UnusableInput: the process died during startup.
        """
        try:
            if self.pipe.poll():
                result: ClusterResult | None = self.pipe.recv()
                return result
        except EOFError, OSError:
            self.process.join(EXIT_TIMEOUT_S)
            if self.deadline == inf:
                raise _startup_error(self.process) from None
            self.lost = True
            why = f"the worker process exited with status {self.process.exitcode}"
            return unfinished(self.cluster, why, "run the same command again")
        self.lost = True
        return timed_out(self.cluster)

    def stop(self) -> None:
        """Kill the process and close its pipe."""
        self.process.kill()
        self.process.join()
        self.pipe.close()


def _startup_error(process: SpawnProcess) -> UnusableInput:
    came = f"a worker process that exited with status {process.exitcode} during startup"
    allowed = "a running worker process"
    advice = "see its output above, or try --jobs 1"
    return UnusableInput(sys.executable, None, came, allowed, advice)


def _wait_for_workers(workers: Sequence[_Worker]) -> list[_Worker]:
    """Wait until some workers have a message or have timed out, and return them."""
    soonest = min(worker.deadline for worker in workers)
    pipes = [worker.pipe for worker in workers]
    ready = wait(pipes, None if soonest == inf else max(0.0, soonest - monotonic()))
    return [worker for worker in workers if worker.pipe in ready or worker.deadline <= monotonic()]


def _start_worker(cluster: ClusterFiles, task: Task, jobs: int) -> _Worker:
    # A forked child would inherit locks without the threads that hold them.
    context = get_context("spawn")
    ours, theirs = context.Pipe()
    process = context.Process(target=_worker_main, args=(theirs, task, jobs), daemon=True)
    process.start()
    theirs.close()
    return _Worker(process, ours, cluster)


def _worker_main(pipe: Connection, task: Task, jobs: int) -> None:
    """Review the clusters received on the pipe until it closes."""
    ignore_interrupts()
    bound_memory(jobs)
    with suppress(EOFError, OSError):
        pipe.send(None)
        while True:
            pipe.send(review_cluster(pipe.recv(), task))
