"""Review the clusters of a fleet whose files, options or clusckpt version have changed."""

from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import closing
from pathlib import Path

from clusckpt.design.fleet.discovery import ClusterFiles, read_cluster, relative_name
from clusckpt.design.fleet.results import Results
from clusckpt.design.fleet.rows import ClusterResult
from clusckpt.design.fleet.task import Task

ResultStream = Generator[ClusterResult, None, None]
"""Cluster results in any order. Closing the generator stops the remaining workers."""

Executor = Callable[[Iterator[ClusterFiles]], ResultStream]
"""A function that consumes clusters lazily and reviews them."""


def review_fleet(
    folder: Path,
    clusters: Iterable[Path],
    task: Task,
    results: Results,
    reviewers: Executor,
    done: Callable[[], None],
) -> None:
    """Bring the results of a fleet up to date.

    Args:
        folder: the fleet folder.
        clusters: the files and folders in it that are clusters.
        task: the review options.
        results: the results of earlier runs, updated in place.
        reviewers: runs the reviews.
        done: called after each cluster.
    """
    paths = {relative_name(folder, path): path for path in clusters}
    results.keep(paths)
    known = results.fingerprints()

    def new() -> Iterator[ClusterFiles]:
        for place, path in paths.items():
            cluster = read_cluster(folder, path, task)
            if cluster.fingerprint != known.get(place):
                yield cluster
            else:
                done()

    with closing(reviewers(new())) as answers:
        for reviewed in answers:
            results.add(reviewed)
            done()
