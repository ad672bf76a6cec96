"""The fleet summary lists the worst clusters, widely shared keys and inconclusive reviews."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest
from rich.console import Console

from clusckpt.design.fleet import summary as module
from clusckpt.design.fleet.results import open_results
from clusckpt.design.fleet.summary import fleet_text, shared_keys, summarize, worst_first
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt_spec.formats.fleet import (
    FLEET_FORMAT,
    ClusterRow,
    FindingRow,
    FleetSummary,
    SameName,
    SeverityCount,
    SharedKey,
)
from tests.support.design.fleet.cases import KEY, cluster, colliding, sound

TEXT = r"""
Fleet all: 6 clusters: 3 failed, 2 undecided (1 could not be read), 1 passed

Findings
  result                              clusters  findings
  can lose data after one node fails  3         3

Keys shared in several clusters
  key              clusters  examples
  Software\Shared  2         a, b

Worst clusters
  cluster  name  worst finding
  a        SQL   can lose data after one node fails
  b        sql   can lose data after one node fails
  c              can lose data after one node fails

Open
  e: empty file; expected a cluster, a trace or the output of Get-ClusterCheckpoint (check that the
  command that wrote the file succeeded)
  d: A and B may collide at Software\Shared: the possible owners of "A", "B" are unknown; add the
  field to every resource of the group, disks and IP addresses too, for example possible_owners:
  [N1, N2]

Duplicate cluster names (possibly one cluster exported on different days)
  SQL: a, b
"""


def summary(folder: Path, **contents: bytes) -> FleetSummary:
    """The summary of a fleet with these files."""
    with open_results(folder) as results:
        for place, raw in contents.items():
            results.add(review_cluster(cluster(place, raw), Task()))
        return summarize("all", results)


def fleet(folder: Path) -> FleetSummary:
    """The summary of a fleet of every kind of cluster."""
    return summary(
        folder,
        a=colliding("SQL"),
        b=colliding("sql", key=KEY.upper()),
        c=colliding(key=r"Software\Other"),
        d=colliding(owners=None),
        e=b"",
        f=sound("Files"),
    )


def row(place: str, **counts: Any) -> ClusterRow:
    """Return a cluster row with the given number of findings."""
    return ClusterRow(FLEET_FORMAT, place, **counts)


def test_every_cluster_is_counted(tmp_path: Path) -> None:
    """Failing, inconclusive and passing clusters add up to the total; the worst status wins."""
    found = fleet(tmp_path)

    assert (found.status, found.clusters) == (1, 6)
    assert (found.fail, found.open, found.unusable, found.hold) == (3, 2, 1, 1)
    assert found.severities == (SeverityCount("one-failure", 3, 3),)
    assert found.keys == (SharedKey(KEY, 2, ("a", "b")),)
    assert found.names == (SameName("SQL", ("a", "b")),)
    assert [one.cluster for one in found.listed] == ["a", "b", "c", "e", "d"]
    assert (found.passed, found.keys_left_out) == (("f",), 0)
    assert [one.cluster for one in found.findings] == ["a", "b", "c"]


@pytest.mark.parametrize(
    ("contents", "status"), [({"a": sound()}, 0), ({"a": sound(), "b": b"\0"}, 3)]
)
def test_unreadable_file_makes_the_fleet_inconclusive(
    tmp_path: Path, contents: dict[str, bytes], status: int
) -> None:
    """The same fleet passes without the unreadable file."""
    assert summary(tmp_path, **contents).status == status


def test_clusters_are_sorted_worst_first() -> None:
    """Failed clusters come before undecided and passed ones. Then severity outranks counts."""
    ordered = [
        row("a", status=1, worst="now", now=2),
        row("b", status=1, worst="now", now=1, one_failure=9),
        row("c", status=1, worst="one-failure", one_failure=1),
        row("e", error="unreadable"),
        row("f", unreadable=2),
        row("g", undecided=9),
        row("d", status=0, worst="owner-change", owner_change=1),
        row("h", status=0, worst="advice", advice=3),
        row("j", status=0, worst="note", notes=9),
    ]
    well = [row("i", status=0)]

    assert worst_first([*well, *reversed(ordered)]) == tuple(ordered)


def test_shared_key_is_counted_once_per_cluster() -> None:
    """Keys are compared case-insensitively, and the first clusters are listed as examples."""

    def findings(places: Iterable[str], *keys: str) -> list[FindingRow]:
        told = "0" * 12, "now", "CKPT-INSTANCES", ""
        return [FindingRow(FLEET_FORMAT, place, *told, (), keys) for place in places]  # type: ignore[arg-type]

    rows = [*findings("aabcdefg", "S\\X"), *findings("hi", "s\\x", "S\\Y"), *findings("j", "S\\Z")]

    assert shared_keys(rows) == (
        SharedKey("S\\X", 9, ("a", "b", "c", "d", "e")),
        SharedKey("S\\Y", 2, ("h", "i")),
    )


def test_lists_are_truncated_but_totals_are_complete(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("MAX_CLUSTERS", "MAX_DETAILED"):
        monkeypatch.setattr(module, name, 1)
    monkeypatch.setattr(module, "MAX_KEYS", 0)
    found = fleet(tmp_path)

    assert (found.fail, found.keys, found.keys_left_out, found.passed) == (3, (), 1, ())
    assert [one.cluster for one in found.listed] == ["a"]
    assert [one.cluster for one in found.findings] == ["a"]


def test_text_summary_has_tables_that_fit_a_terminal(tmp_path: Path) -> None:
    console = Console(width=100, highlight=False)
    with console.capture() as capture:
        console.print(fleet_text(fleet(tmp_path)))

    printed = [line.rstrip() for line in capture.get().splitlines()]
    assert printed == TEXT.strip().splitlines()
