"""Clusters reviewed on the cores of this machine, each process in bounded memory.

Each process has one cluster at a time, so that it is known which one a process dies of, or takes
too long for. That cluster has its answer then, and another process goes on.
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
from clusckpt.design.fleet.rows import Reviewed, too_late, unfinished
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.system.workers import ignore_interrupts, side_by_side, uninterrupted

if sys.platform != "win32":
    import resource

LEAST = 4 * 1024**3
"""So many bytes of addresses every process may have: the largest clusters need half of them."""


def bound_memory(jobs: int) -> None:
    """Let this process have its share of the machine's memory, so that no input takes all of it.

    Args:
        jobs: the number of processes that share it.
    """
    if sys.platform != "win32":
        memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
        share = max(LEAST, memory // jobs)
        most = resource.getrlimit(resource.RLIMIT_AS)[1]
        # Some systems know the limit and refuse to set it.
        with suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_AS, (share, most))


LAST_WORDS_S = 5.0
"""How long a process that closed its pipe may take to end, in seconds."""


def review_in_processes(
    clusters: Iterator[ClusterFiles], task: Task, jobs: int, timeout_s: float
) -> Generator[Reviewed, None, None]:
    """Review clusters in processes of their own, and give each answer as it comes.

    Args:
        clusters: read one by one, as they are needed.
        task: what is asked of each.
        jobs: the number of processes.
        timeout_s: the longest that one cluster may take, in seconds.

    Raises:
        UnusableInput: a process does not even begin.
    """
    workers: list[_Worker] = []
    try:
        while True:
            while (
                len(workers) < side_by_side(jobs) and (cluster := next(clusters, None)) is not None
            ):
                with uninterrupted():
                    workers.append(_started(cluster, task, jobs))
            if not workers:
                return
            for worker in _heard(workers):
                answer = worker.answer()
                if answer is None:
                    worker.take(worker.cluster, timeout_s)
                    continue
                if worker.lost or (cluster := next(clusters, None)) is None:
                    workers.remove(worker)
                    worker.end()
                else:
                    worker.take(cluster, timeout_s)
                yield answer
    finally:
        for worker in workers:
            worker.end()


@dataclass(slots=True, eq=False)
class _Worker:
    """A process, the pipe to it, and the cluster that it has, or gets when it has begun."""

    process: SpawnProcess
    pipe: Connection
    cluster: ClusterFiles
    deadline: float = inf
    lost: bool = False

    def take(self, cluster: ClusterFiles, timeout_s: float) -> None:
        """Give it a cluster. If it has just died, its pipe will say so."""
        self.cluster, self.deadline = cluster, monotonic() + timeout_s
        with suppress(OSError):
            self.pipe.send(cluster)

    def answer(self) -> Reviewed | None:
        """What comes of its cluster; nothing when it has only begun.

        Raises:
            UnusableInput: it died before that.
        """
        try:
            if self.pipe.poll():
                answer: Reviewed | None = self.pipe.recv()
                return answer
        except (EOFError, OSError):
            self.process.join(LAST_WORDS_S)
            if self.deadline == inf:
                raise _not_begun(self.process) from None
            self.lost = True
            why = f"the worker process exited with status {self.process.exitcode}"
            return unfinished(self.cluster, why, "run the same command again")
        self.lost = True
        return too_late(self.cluster)

    def end(self) -> None:
        """End the process, whatever it does."""
        self.process.kill()
        self.process.join()
        self.pipe.close()


def _not_begun(process: SpawnProcess) -> UnusableInput:
    came = f"a worker process that exited with status {process.exitcode} during startup"
    allowed, advice = "a running worker process", "see its output above, or try --jobs 1"
    return UnusableInput(sys.executable, None, came, allowed, advice)


def _heard(workers: Sequence[_Worker]) -> list[_Worker]:
    """The workers that have something to say, or should have by now; waits for the first."""
    soonest = min(worker.deadline for worker in workers)
    pipes = [worker.pipe for worker in workers]
    ready = wait(pipes, None if soonest == inf else max(0.0, soonest - monotonic()))
    return [one for one in workers if one.pipe in ready or one.deadline <= monotonic()]


def _started(cluster: ClusterFiles, task: Task, jobs: int) -> _Worker:
    # A child that is forked has the locks of this process, but not the threads that hold them.
    context = get_context("spawn")
    ours, theirs = context.Pipe()
    process = context.Process(target=_work, args=(theirs, task, jobs), daemon=True)
    process.start()
    theirs.close()
    return _Worker(process, ours, cluster)


def _work(pipe: Connection, task: Task, jobs: int) -> None:
    """Review what comes, until nothing can come any more."""
    ignore_interrupts()
    bound_memory(jobs)
    with suppress(EOFError, OSError):
        pipe.send(None)
        while True:
            pipe.send(review_cluster(pipe.recv(), task))
