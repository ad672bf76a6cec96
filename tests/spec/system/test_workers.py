"""A crashed worker process raises an error, and no process is left running."""

import multiprocessing
import os
import subprocess
import sys

import pytest

from clusckpt_spec.system.workers import WorkerCrashed, in_parallel, limit_jobs


def test_results_carry_the_index_of_their_task() -> None:
    assert dict(in_parallel(abs, [-1, -2, -3], 2)) == {0: 1, 1: 2, 2: 3}


def test_one_job_starts_no_process() -> None:
    """With one job, the tasks run in the calling process, in order."""
    assert list(in_parallel(lambda number: (number, os.getpid()), [5, 6], 1)) == [
        (0, (5, os.getpid())),
        (1, (6, os.getpid())),
    ]


def test_worker_crash_raises_an_error() -> None:
    with pytest.raises(WorkerCrashed, match="so there is no result"):
        list(in_parallel(os._exit, [3, 3], 2))


def test_worker_exception_is_propagated() -> None:
    with pytest.raises(ValueError, match="invalid literal"):
        list(in_parallel(int, ["1", "x"], 2))


def test_stopping_early_terminates_the_workers() -> None:
    before = set(multiprocessing.active_children())
    outcomes = in_parallel(abs, [-1, -2, -3, -4], 2)
    next(outcomes)
    during = set(multiprocessing.active_children())
    outcomes.close()

    assert during - before
    assert set(multiprocessing.active_children()) == before


BUSY_PARENT = """
import time
from clusckpt_spec.system.workers import in_parallel

for _ in in_parallel(time.sleep, [0, 600], 2):
    print("one worker is idle, and one has a long task", flush=True)
"""


@pytest.mark.parametrize("end", [subprocess.Popen.terminate, subprocess.Popen.kill])
def test_workers_end_with_their_parent(end):
    """The workers inherit the parent's output, so it closes only when they have all ended."""
    command = [sys.executable, "-c", BUSY_PARENT]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as parent:  # noqa: S603 - a fixed command
        assert b"idle" in parent.stdout.readline()
        end(parent)

        assert parent.communicate(timeout=120) == (b"", None)


@pytest.mark.parametrize(("platform", "processes"), [("linux", 128), ("win32", 61)])
def test_job_count_is_capped_on_windows(
    monkeypatch: pytest.MonkeyPatch, platform: str, processes: int
) -> None:
    """Windows cannot wait for as many processes as a large machine has cores."""
    monkeypatch.setattr("sys.platform", platform)

    assert limit_jobs(128) == processes
