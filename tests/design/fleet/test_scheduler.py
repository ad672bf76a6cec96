"""A fleet on a real Dask cluster of two workers, one of which is killed half-way."""

import logging
import os
import signal
import socket
import time
from collections.abc import Iterator

import dask
import pytest
from distributed import Client, LocalCluster

from clusckpt.design.fleet import scheduler, worker
from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.rows import ClusterResult
from clusckpt.design.fleet.scheduler import review_on_scheduler
from clusckpt.design.fleet.task import VERSION, Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.fleet import FindingRow
from tests.support.design.fleet.cases import cluster, colliding, sound
from tests.support.messages import assert_facts
from tests.support.suite.time_outs import with_longer_time_outs


def local(workers: int, *, processes: bool = True) -> LocalCluster:
    """Start a local scheduler with the given number of single-threaded workers."""
    return LocalCluster(
        n_workers=workers,
        threads_per_worker=1,
        processes=processes,
        protocol="tcp",
        host="127.0.0.1",
        dashboard_address=":0",
    )


@pytest.fixture(scope="module")
def address() -> Iterator[str]:
    """The address of a scheduler with two workers."""
    # An answer on a worker that has just died is waited for as long as a connection may take.
    with dask.config.set({"distributed.comm.timeouts.connect": "5s"}), local(2) as found:
        yield found.scheduler_address


def rows(answers: list[ClusterResult]) -> list[tuple[str, int, tuple[FindingRow, ...]]]:
    """Return the deterministic part of the results, in cluster order."""
    ordered = sorted(answers, key=lambda one: one.cluster.cluster)
    return [(one.cluster.cluster, one.cluster.status, one.findings) for one in ordered]


def test_results_are_complete_after_a_worker_is_killed(address: str) -> None:
    """The results equal those of a local run, without losses or duplicates."""
    clusters = [cluster(f"{at:02}", colliding() if at % 3 else sound()) for at in range(40)]
    answers = review_on_scheduler(iter(clusters), Task(), address, timeout_s=600)
    found = [next(answers) for _ in range(10)]
    with Client(address, set_as_default=False) as client:
        before = client.run(os.getpid)
        os.kill(min(before.values()), signal.SIGKILL)
        found += answers

        assert client.run(os.getpid) != before
    assert rows(found) == rows([review_cluster(one, Task()) for one in clusters])


def test_interrupted_run_does_not_wait_for_pending_reviews(address: str) -> None:
    """Closing the result iterator does not block."""
    clusters = (cluster(str(number), colliding()) for number in range(100))
    answers = review_on_scheduler(clusters, Task(), address, timeout_s=600)
    next(answers)
    answers.close()

    assert next(clusters).place != "99"


def test_queue_time_does_not_count_toward_the_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    """A slow review times out, and the reviews queued behind it get their full time."""
    at_once = worker._reviewed  # noqa: SLF001 - a review without an end, which no input has

    def reviewed(files: ClusterFiles, task: Task) -> ClusterResult:
        while files.place == "endless":
            time.sleep(0.01)
        return at_once(files, task)

    monkeypatch.setattr(worker, "_reviewed", reviewed)
    clusters = [cluster(place, sound()) for place in ("endless", "waits", "waits too")]

    def check(seconds):
        with local(1, processes=False) as busy:
            address = busy.scheduler_address
            answers = list(review_on_scheduler(iter(clusters), Task(), address, timeout_s=seconds))

        assert {one.cluster.cluster: one.cluster.error for one in answers} == {
            "endless": "endless: the review timed out (increase --timeout)",
            "waits": "",
            "waits too": "",
        }

    with_longer_time_outs(check, 2)


def test_worker_version_mismatch_stops_the_run(address: str) -> None:
    """Workers with another version review nothing, because their results could differ."""
    answers = review_on_scheduler(iter([cluster("a", sound())]), Task(version="0"), address, 600)
    with pytest.raises(UnusableInput) as refusal:
        next(answers)

    error = refusal.value
    assert error.place == address
    assert_facts(
        error.came, "RuntimeError", "worker", f"clusckpt {VERSION}", "client", "clusckpt 0"
    )
    assert_facts(error.allowed, f"clusckpt {VERSION}")
    assert_facts(error.advice, "install the same packages", "workers")


def test_unreachable_scheduler_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    """The error suggests what to do next."""
    monkeypatch.setattr(scheduler, "CONNECTED_AFTER_S", 0.1)
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        address = f"tcp://127.0.0.1:{reserved.getsockname()[1]}"
        with pytest.raises(UnusableInput) as refusal:
            next(review_on_scheduler(iter(()), Task(), address, 600))

    error = refusal.value
    assert error.place == address
    assert_facts(error.came, "no Dask scheduler", str(error.__cause__))
    assert_facts(error.advice, "scheduler", "workers", "--output")


@pytest.mark.long(keep=["PermissionError"])
@pytest.mark.parametrize("error", [PermissionError, ValueError])
def test_an_error_in_the_input_is_not_blamed_on_the_scheduler(address, error):
    """The level of Dask's logger is restored too."""

    def clusters():
        raise error
        yield

    level = logging.getLogger("distributed.client").level
    with pytest.raises(error):
        next(review_on_scheduler(clusters(), Task(), address, 600))

    assert logging.getLogger("distributed.client").level == level < logging.CRITICAL


@pytest.mark.long
def test_scheduler_without_workers_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    """The run does not wait forever for a worker."""
    monkeypatch.setattr(scheduler, "CONNECTED_AFTER_S", 2)
    with local(0) as idle, pytest.raises(UnusableInput) as refusal:
        next(review_on_scheduler(iter(()), Task(), idle.scheduler_address, 600))

    assert refusal.value.came == (
        "no Dask scheduler with workers (Only 0/1 workers arrived after 2)"
    )
