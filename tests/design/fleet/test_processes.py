"""Each cluster gets exactly one result, even if its worker process crashes or hangs."""

import os
import time
from collections.abc import Callable, Iterator
from multiprocessing import active_children

import pytest

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.processes import review_in_processes
from clusckpt.design.fleet.task import Task
from clusckpt.importers.reader import FileContents
from clusckpt_spec.formats.fleet import ClusterRow
from tests.support.design.fleet.cases import cluster, colliding, sound


class Hostile(FileContents):
    """File contents that run an action in the process that unpickles them."""

    def __init__(self, does: Callable[[int], object], argument: int) -> None:
        """Store the action."""
        super().__init__("hostile", b"")
        self.does = does, (argument,)

    def __reduce__(self) -> tuple[Callable[[int], object], tuple[int]]:
        """Run the action when unpickled."""
        return self.does


@pytest.mark.long
def test_worker_crash_affects_only_its_cluster() -> None:
    """The cluster whose process died is reported, and all others are reviewed.

    No more clusters are in memory than there are processes.
    """
    deadly = ClusterFiles("deadly", (Hostile(os._exit, 7),), fingerprint="of deadly")
    holding = [cluster(f"b{number}", sound()) for number in range(4)]
    rows: dict[str, ClusterRow] = {}
    ahead = []

    def clusters() -> Iterator[ClusterFiles]:
        for number, one in enumerate([deadly, cluster("a", colliding()), *holding], start=1):
            ahead.append(number - len(rows))
            yield one

    for answer in review_in_processes(clusters(), Task(), jobs=2, timeout_s=600):
        assert answer.cluster.cluster not in rows
        rows[answer.cluster.cluster] = answer.cluster

    holds = dict.fromkeys(("b0", "b1", "b2", "b3"), 0)
    assert {place: row.status for place, row in rows.items()} == {"deadly": 3, "a": 1, **holds}
    assert rows["deadly"].error == (
        "deadly: the worker process exited with status 7 (run the same command again)"
    )
    assert (rows["deadly"].fingerprint, rows["a"].fingerprint) == ("", "of a")
    assert max(ahead) <= 3
    assert not active_children()


def test_slow_review_times_out_and_its_process_ends() -> None:
    """The timeout is reported for that cluster."""
    endless = ClusterFiles("endless", (Hostile(time.sleep, 600),), fingerprint="of endless")
    (answer,) = review_in_processes(iter([endless]), Task(), jobs=2, timeout_s=0.1)

    assert answer.cluster.error == "endless: the review timed out (increase --timeout)"
    assert answer.cluster.fingerprint == ""
    assert not active_children()


def test_no_process_starts_without_clusters() -> None:
    assert list(review_in_processes(iter(()), Task(), jobs=2, timeout_s=1)) == []
