"""The results of a fleet, in one file that survives whatever ends the command, and as tables.

A cluster is there once, with all its findings, or not at all: SQLite sees to both. A result is on
the disk after a second; what a crash takes is reviewed again by the next run.
"""

import json
import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from time import monotonic

import msgspec

from clusckpt.design.fleet.rows import Reviewed
from clusckpt.files.atomic_write import replaced
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import SURROGATE
from clusckpt_spec.formats.fleet import ClusterRow, FindingRow

FILE_NAME = "fleet.sqlite"

SAVED_AFTER_S = 1.0
"""How long a result may be in memory only, in seconds."""

_CLUSTER = msgspec.json.Decoder(ClusterRow)
_FINDING = msgspec.json.Decoder(FindingRow)
_LAYOUT = (
    # From the first write on, nobody else can write until this process is done.
    "PRAGMA locking_mode = EXCLUSIVE",
    "BEGIN EXCLUSIVE",
    "CREATE TABLE IF NOT EXISTS clusters (cluster TEXT PRIMARY KEY, fingerprint TEXT, row TEXT)",
    "CREATE TABLE IF NOT EXISTS findings (cluster TEXT, number INTEGER, row TEXT)",
    "CREATE INDEX IF NOT EXISTS in_order ON findings (cluster, number)",
    "COMMIT",
)


class Results:
    """The rows of a fleet so far, in the order of their clusters."""

    def __init__(self, connection: sqlite3.Connection) -> None:
        """Take a database, and make its tables if it has none."""
        self._connection = connection
        self._saved = monotonic()
        for statement in _LAYOUT:
            connection.execute(statement)

    def fingerprints(self) -> dict[str, str]:
        """What the review of each cluster depended on, by its place."""
        return dict(self._connection.execute("SELECT cluster, fingerprint FROM clusters"))

    def add(self, reviewed: Reviewed) -> None:
        """Put a cluster in, instead of what was known of it."""
        row = reviewed.cluster
        self._remove([row.cluster])
        told = row.cluster, row.fingerprint, _written(row)
        self._connection.execute("INSERT INTO clusters VALUES (?, ?, ?)", told)
        findings = (
            (row.cluster, number, _written(one)) for number, one in enumerate(reviewed.findings)
        )
        self._connection.executemany("INSERT INTO findings VALUES (?, ?, ?)", findings)
        if monotonic() - self._saved > SAVED_AFTER_S:
            self.save()

    def keep(self, places: Iterable[str]) -> None:
        """Remove every cluster that is not among these: it has left the fleet."""
        self._remove(self.fingerprints().keys() - set(places))

    def save(self) -> None:
        """Write to the disk what is in memory only."""
        self._connection.commit()
        self._saved = monotonic()

    def clusters(self) -> Iterator[ClusterRow]:
        """The row of every cluster."""
        rows = self._connection.execute("SELECT row FROM clusters ORDER BY cluster")
        return (_CLUSTER.decode(row) for (row,) in rows)

    def findings(self) -> Iterator[FindingRow]:
        """The rows of all findings, the worst of each cluster first."""
        rows = self._connection.execute("SELECT row FROM findings ORDER BY cluster, number")
        return (_FINDING.decode(row) for (row,) in rows)

    def findings_of(self, cluster: str) -> Iterator[FindingRow]:
        """The rows of the findings of one cluster, the worst first."""
        wanted = "SELECT row FROM findings WHERE cluster = ? ORDER BY number"
        return (_FINDING.decode(row) for (row,) in self._connection.execute(wanted, [cluster]))

    def _remove(self, places: Iterable[str]) -> None:
        every = [(place,) for place in places]
        self._connection.executemany("DELETE FROM clusters WHERE cluster = ?", every)
        self._connection.executemany("DELETE FROM findings WHERE cluster = ?", every)


@contextmanager
def open_results(folder: Path) -> Iterator[Results]:
    """The results in a folder, which is made if need be.

    Raises:
        UnusableInput: they cannot be read or written, or another run is at it.
    """
    path = folder / FILE_NAME
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise _refusal(folder, error) from error
    try:
        with closing(sqlite3.connect(path, timeout=1)) as connection:
            results = Results(connection)
            try:
                yield results
            finally:
                results.save()
    except sqlite3.Error as error:
        raise _refusal(path, error) from error


def _refusal(path: Path, error: Exception) -> UnusableInput:
    return UnusableInput(
        str(path),
        None,
        f"results that cannot be written or resumed ({getattr(error, 'strerror', error)})",
        "a new folder or the results folder of one fleet, not in use by another run",
        "wait for the other run, or choose another --output",
    )


def _written(row: ClusterRow | FindingRow) -> str:
    """A row as JSON. The registry allows half a surrogate pair in a name, which no text does."""
    text = json.dumps(msgspec.to_builtins(row), ensure_ascii=False)
    return SURROGATE.sub("\N{REPLACEMENT CHARACTER}", text)


def write_json_lines(folder: Path, results: Results) -> None:
    """Write `clusters.jsonl` and `findings.jsonl`, a row a line.

    Tables that an earlier run wrote as Parquet say something else by now, and are removed.

    Raises:
        UnusableInput: they cannot be written.
    """
    encode = msgspec.json.Encoder().encode
    for name, rows in (("clusters", results.clusters()), ("findings", results.findings())):
        with replaced(folder / f"{name}.jsonl") as stream:
            stream.writelines(encode(row) + b"\n" for row in rows)
        (folder / f"{name}.parquet").unlink(missing_ok=True)
