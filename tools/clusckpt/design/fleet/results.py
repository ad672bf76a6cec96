"""Store fleet results in a crash-safe SQLite database, and export them as JSON Lines.

Each cluster is stored once, atomically with its findings. Results are committed about once a
second, and the next run reviews again any that a crash lost.
"""

import json
import sqlite3
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from time import monotonic

import msgspec

from clusckpt.design.fleet.discovery import DATABASE_NAME, ClusterFiles, read_cluster, relative_name
from clusckpt.design.fleet.rows import ClusterResult
from clusckpt.design.fleet.task import Task
from clusckpt.files.atomic_write import atomic_writer
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import SURROGATE
from clusckpt_spec.formats.fleet import ClusterRow, FindingRow

SAVED_AFTER_S = 1.0
"""The minimum interval between automatic commits, in seconds."""

_CLUSTER = msgspec.json.Decoder(ClusterRow)
_FINDING = msgspec.json.Decoder(FindingRow)
_SETUP_STATEMENTS = (
    # Keep other writers out from the first write until the connection closes.
    "PRAGMA locking_mode = EXCLUSIVE",
    "BEGIN EXCLUSIVE",
    "CREATE TABLE IF NOT EXISTS clusters (cluster TEXT PRIMARY KEY, fingerprint TEXT, row TEXT)",
    "CREATE TABLE IF NOT EXISTS findings (cluster TEXT, number INTEGER, row TEXT)",
    "CREATE INDEX IF NOT EXISTS in_order ON findings (cluster, number)",
    "COMMIT",
)

ResultStream = Generator[ClusterResult]
"""Cluster results in any order. Closing the generator stops the remaining workers."""

Executor = Callable[[Iterator[ClusterFiles]], ResultStream]
"""A function that consumes clusters lazily and reviews them."""


class Results:
    """The stored rows of a fleet, read in cluster order."""

    def __init__(self, connection: sqlite3.Connection) -> None:
        """Lock the database and create any missing tables."""
        self._connection = connection
        self._saved = monotonic()
        for statement in _SETUP_STATEMENTS:
            connection.execute(statement)

    def fingerprints(self) -> dict[str, str]:
        """Map each cluster to the fingerprint of the inputs of its last review."""
        return dict(self._connection.execute("SELECT cluster, fingerprint FROM clusters"))

    def add(self, reviewed: ClusterResult) -> None:
        """Insert or replace the rows of a cluster."""
        row = reviewed.cluster
        self._remove([row.cluster])
        values = row.cluster, row.fingerprint, _to_json(row)
        self._connection.execute("INSERT INTO clusters VALUES (?, ?, ?)", values)
        findings = (
            (row.cluster, number, _to_json(finding))
            for number, finding in enumerate(reviewed.findings)
        )
        self._connection.executemany("INSERT INTO findings VALUES (?, ?, ?)", findings)
        if monotonic() - self._saved > SAVED_AFTER_S:
            self.save()

    def keep(self, places: Iterable[str]) -> None:
        """Delete all clusters except these; the others have left the fleet."""
        self._remove(self.fingerprints().keys() - set(places))

    def save(self) -> None:
        """Commit pending changes."""
        self._connection.commit()
        self._saved = monotonic()

    def clusters(self) -> Iterator[ClusterRow]:
        """Yield the row of every cluster."""
        rows = self._connection.execute("SELECT row FROM clusters ORDER BY cluster")
        return (_CLUSTER.decode(row) for (row,) in rows)

    def findings(self) -> Iterator[FindingRow]:
        """Yield all finding rows, by cluster and most severe first."""
        rows = self._connection.execute("SELECT row FROM findings ORDER BY cluster, number")
        return (_FINDING.decode(row) for (row,) in rows)

    def findings_of(self, cluster: str) -> Iterator[FindingRow]:
        """Yield the finding rows of one cluster, most severe first."""
        query = "SELECT row FROM findings WHERE cluster = ? ORDER BY number"
        return (_FINDING.decode(row) for (row,) in self._connection.execute(query, [cluster]))

    def _remove(self, places: Iterable[str]) -> None:
        parameters = [(place,) for place in places]
        self._connection.executemany("DELETE FROM clusters WHERE cluster = ?", parameters)
        self._connection.executemany("DELETE FROM findings WHERE cluster = ?", parameters)


@contextmanager
def open_results(folder: Path) -> Iterator[Results]:
    """Open the results database in a folder, creating both if necessary.

    Raises:
        UnusableInput: the database cannot be read or written, or another run has locked it.
    """
    path = folder / DATABASE_NAME
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise _storage_error(folder, error) from error
    try:
        with closing(sqlite3.connect(path, timeout=1)) as connection:
            results = Results(connection)
            try:
                yield results
            finally:
                results.save()
    except sqlite3.Error as error:
        raise _storage_error(path, error) from error


def _storage_error(path: Path, error: Exception) -> UnusableInput:
    came = f"results that cannot be written or resumed ({getattr(error, 'strerror', error)})"
    if getattr(error, "sqlite_errorcode", None) == sqlite3.SQLITE_BUSY:
        allowed = "a folder that no other run is using"
        advice = "wait for the other run, or choose another --output"
    else:
        allowed = "a new folder or the results folder of one fleet, with room to write"
        advice = "fix that cause, or choose another --output"
    return UnusableInput(str(path), None, came, allowed, advice)


def _to_json(row: ClusterRow | FindingRow) -> str:
    """Encode a row as JSON, replacing lone surrogates, which registry names can contain."""
    text = json.dumps(msgspec.to_builtins(row), ensure_ascii=False)
    return SURROGATE.sub("\N{REPLACEMENT CHARACTER}", text)


def write_json_lines(folder: Path, results: Results) -> None:
    """Write `clusters.jsonl` and `findings.jsonl`, and delete stale Parquet tables.

    Raises:
        UnusableInput: a file cannot be written.
    """
    encode = msgspec.json.Encoder().encode
    for name, rows in (("clusters", results.clusters()), ("findings", results.findings())):
        with atomic_writer(folder / f"{name}.jsonl") as stream:
            stream.writelines(encode(row) + b"\n" for row in rows)
        (folder / f"{name}.parquet").unlink(missing_ok=True)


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
