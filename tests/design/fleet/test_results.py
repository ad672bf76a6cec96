"""Stored results hold each cluster once, survive an interrupted run, and can be resumed."""

from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest

from clusckpt.design.fleet import results as module
from clusckpt.design.fleet.discovery import DATABASE_NAME, ClusterFiles, clusters_in
from clusckpt.design.fleet.results import (
    Results,
    ResultStream,
    open_results,
    review_fleet,
)
from clusckpt.design.fleet.rows import ClusterResult, timed_out
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt.design.review.options import FailOn
from clusckpt.files.errors import UnusableInput
from tests.support.design.fleet.cases import cluster, colliding, sound, written
from tests.support.messages import assert_facts

IN_USE = (
    "allowed: a folder that no other run is using; "
    "next: wait for the other run, or choose another --output"
)
REFUSED = (
    "allowed: a new folder or the results folder of one fleet, with room to write; "
    "next: fix that cause, or choose another --output"
)


def run(folder: Path, results: Results, task: Task = Task(), most: int = 100) -> list[str]:  # noqa: B008
    """Update the results in this process, and return the locations of the reviewed clusters."""
    reviewed: list[str] = []

    def here(clusters: Iterator[ClusterFiles]) -> ResultStream:
        for one in clusters:
            if len(reviewed) == most:
                raise KeyboardInterrupt
            reviewed.append(one.place)
            yield review_cluster(one, task)

    review_fleet(folder, clusters_in(folder), task, results, here, lambda: None)
    return reviewed


def test_resumed_run_reviews_only_new_or_changed_clusters(tmp_path: Path) -> None:
    """Clusters that left the fleet are removed from the results."""
    folder = written(tmp_path / "fleet", a=colliding(), b=sound(), c=colliding())
    output = tmp_path / "results"
    with pytest.raises(KeyboardInterrupt), open_results(output) as results:
        run(folder, results, most=1)
    with open_results(output) as results:
        assert run(folder, results) == ["b", "c"]
        assert run(folder, results) == []
        (folder / "a").unlink()
        written(folder, b=colliding(), d=sound())
        assert run(folder, results) == ["b", "d"]
        assert run(folder, results, Task(fail_on=FailOn.NOW)) == ["b", "c", "d"]
        assert [(row.cluster, row.status) for row in results.clusters()] == [
            ("b", 0),
            ("c", 0),
            ("d", 0),
        ]
        assert [row.cluster for row in results.findings()] == ["b", "c"]
        assert [row.cluster for row in results.findings_of("c")] == ["c"]


def test_results_of_another_version_are_not_reused(tmp_path: Path) -> None:
    """Clusters that an earlier version reviewed are reviewed again."""
    folder = written(tmp_path / "fleet", a=sound())
    with open_results(tmp_path / "results") as results:
        first = run(folder, results, Task(version="0.1.0"))

        assert first == run(folder, results) == ["a"]
        assert run(folder, results) == []


def test_unfinished_review_is_retried_in_the_next_run(tmp_path: Path) -> None:
    """The cluster still appears in the results of the first run."""
    folder = written(tmp_path / "fleet", a=sound())
    with open_results(tmp_path) as results:
        results.add(timed_out(cluster("a", sound())))

        assert [row.error for row in results.clusters()] == [
            "a: the review timed out (increase --timeout)"
        ]
        assert run(folder, results) == ["a"]
        assert [row.error for row in results.clusters()] == [""]


def test_results_are_written_to_disk_within_a_second(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A killed process loses at most one second of results, and never half a cluster."""
    monkeypatch.setattr(module, "SAVED_AFTER_S", 0)
    reviewed = review_cluster(cluster("a", colliding()), Task())
    with open_results(tmp_path) as results:
        results.add(reviewed)
        monkeypatch.setattr(module, "SAVED_AFTER_S", 60)
        results.add(ClusterResult(msgspec.structs.replace(reviewed.cluster, cluster="b")))
        # What stands in the file now, as a copy of it after a crash shows.
        (tmp_path / "copy").mkdir()
        (tmp_path / "copy" / DATABASE_NAME).write_bytes((tmp_path / DATABASE_NAME).read_bytes())
    with open_results(tmp_path / "copy") as results:
        assert [row.cluster for row in results.clusters()] == ["a"]
        assert tuple(results.findings()) == reviewed.findings


def test_concurrent_run_on_same_results_is_rejected(tmp_path: Path) -> None:
    with open_results(tmp_path) as results:
        results.add(review_cluster(cluster("a", sound()), Task()))
        with pytest.raises(UnusableInput) as refusal, open_results(tmp_path):
            pass
        results.add(review_cluster(cluster("b", sound()), Task()))

        assert len(results.fingerprints()) == 2
    assert str(refusal.value) == (
        f"{tmp_path / DATABASE_NAME}: got results that cannot be written or resumed "
        f"(database is locked); {IN_USE}"
    )


def test_unrelated_file_is_rejected_and_left_unchanged(tmp_path: Path) -> None:
    """The file has the name of the results file but other contents."""
    (tmp_path / DATABASE_NAME).write_text("my letters " * 100)
    with pytest.raises(UnusableInput) as refusal, open_results(tmp_path):
        pass

    assert_facts(
        str(refusal.value),
        f"{tmp_path / DATABASE_NAME}:",
        "cannot be written",
        "not a database",
        REFUSED,
    )
    assert (tmp_path / DATABASE_NAME).read_text().startswith("my letters")


def test_file_is_rejected_as_results_folder(tmp_path: Path) -> None:
    (tmp_path / "results").write_text("")
    with pytest.raises(UnusableInput) as refusal, open_results(tmp_path / "results"):
        pass

    assert str(refusal.value) == (
        f"{tmp_path / 'results'}: got results that cannot be written or resumed "
        f"(File exists); {REFUSED}"
    )


def test_lone_surrogate_in_a_name_is_replaced(tmp_path: Path) -> None:
    """Registry names that are not valid Unicode still appear in the results."""
    reviewed = review_cluster(cluster("a", sound()), Task())
    odd = msgspec.structs.replace(reviewed.cluster, name="half \ud800")
    with open_results(tmp_path) as results:
        results.add(ClusterResult(odd))

        assert [row.name for row in results.clusters()] == ["half \ufffd"]
