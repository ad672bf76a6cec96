"""Test the conversion of logs to traces, and the oracle's verdicts on those traces."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from clusckpt.files.traces.trace_file import dump_trace, load_trace
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.cluster_log import read_log
from clusckpt.importers.logs.trace import OmittedSighting, trace_from_logs
from clusckpt.oracle import VerdictKind, judge, replay
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import READINGS
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/exports/logs"
KEY = r"System\CurrentControlSet\Services\MSExchangeDSAccess\Instance0"
BOX = r"1\Microsoft Enhanced Cryptographic Provider v1.0\Box"
EXCHANGE = Resource(
    "Exchange Information Store Instance",
    "Exchange",
    registry_checkpoints=(RegistryCheckpoint(KEY),),
    crypto_checkpoints=(BOX,),
)
CLUSTER = Cluster(CLUSTER_FORMAT, ("NODE1", "NODE2"), (Group("Exchange"),), (EXCHANGE,))
NOON = datetime(2005, 4, 27, 12, tzinfo=UTC)
NOT_SAVED = Sighting(SightingKind.NOT_SAVED, 1, NOON, NOON, about=KEY, status=1018)
NOT_RESTORED = Sighting(
    SightingKind.NOT_RESTORED,
    at=NOON,
    last=NOON,
    node="NODE2",
    resource=EXCHANGE.name,
    about=KEY,
    event=1024,
)


def _trace(*logs: Iterable[Sighting]) -> Trace:
    trace, left_out = trace_from_logs(CLUSTER, {f"log {n}": log for n, log in enumerate(logs)})

    assert left_out == ()
    return trace


def _left_out(sighting: Sighting, cluster: Cluster = CLUSTER) -> str:
    trace, left_out = trace_from_logs(cluster, {"a": [sighting]})
    (one,) = left_out

    assert trace.lines == ()
    return one.reason


def _needs_missing_event(trace: Trace) -> bool:
    report = replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
    return report.kind is VerdictKind.UNDECIDED and "an event that the log omits" in report.decisive


def test_the_published_log_is_undecided() -> None:
    """KB897666: no save succeeds, and the log omits the deletion of the root that explains it."""
    with (DATA / "clusterlog-2003-kb897666.txt").open("rb") as stream:
        sightings = read_log(stream, "cluster.log").sightings
    trace, left_out = trace_from_logs(CLUSTER, {"cluster.log": sightings})

    assert left_out == (
        OmittedSighting("cluster.log", sightings[0], "the entry names no key or key container"),
    )
    assert _needs_missing_event(trace)


def test_retried_save_violates_no_reading() -> None:
    """No source forbids a capture without a change, so a timer fits immediate captures too."""
    again = replace(NOT_SAVED, times=200, last=NOON + timedelta(seconds=597))
    trace = _trace([again])

    assert [line.at for line in trace.lines] == [0, 597]
    reports = judge(trace.header, trace.lines, tuple(READINGS.values())).reports
    assert {name: report.kind for name, report in reports.items()} == dict.fromkeys(
        READINGS, VerdictKind.UNDECIDED
    )


def test_container_is_matched_without_its_provider() -> None:
    """Event 1121 names the container without its provider."""
    seen = replace(NOT_RESTORED, resource="", about="box", event=1121)
    trace = _trace([seen])

    assert trace.lines[0].observed is not None
    assert trace.lines[0].observed.logged is not None
    assert trace.lines[0].observed.logged[0].about == BOX
    assert _needs_missing_event(trace)


def test_logs_of_several_nodes_are_merged_by_timestamp() -> None:
    """Lines are sorted by time and name their clock; the header has the clock skew."""
    later = replace(NOT_RESTORED, at=NOON + timedelta(seconds=60))
    trace = _trace([later], [replace(NOT_SAVED, node="NODE1")])

    assert trace.header.skew == 300
    assert [(line.at, line.clock) for line in trace.lines] == [(0, "NODE1"), (60, "NODE2")]
    assert _needs_missing_event(trace)


@pytest.mark.parametrize("skew", [0, 300])
@pytest.mark.parametrize("later", [SightingKind.SAVED, SightingKind.NOT_RESTORED])
def test_a_save_on_the_old_node_during_a_move_is_no_violation(
    later: SightingKind, skew: int
) -> None:
    """The saves of a move are on the old node, and the next entries on the new one."""
    saved = replace(NOT_SAVED, kind=SightingKind.SAVED, status=0, node="NODE1")
    old = [replace(saved, at=NOON + timedelta(seconds=second)) for second in (0, 1)]
    new = replace(NOT_RESTORED, kind=later, at=NOON + timedelta(seconds=2))
    trace, _ = trace_from_logs(CLUSTER, {"old": old, "new": [new]}, skew)

    assert [line.observed.owners["Exchange"] for line in trace.lines if line.observed] == [
        "NODE1",
        "NODE1",
        "NODE2",
    ]
    assert _needs_missing_event(trace)


def test_successful_save_gives_a_valid_trace(tmp_path: Path) -> None:
    trace = _trace([replace(NOT_SAVED, kind=SightingKind.SAVED, status=0, node="NODE1")])
    (tmp_path / "trace.jsonl").write_text(dump_trace(trace))

    assert load_trace(tmp_path / "trace.jsonl") == trace
    assert _needs_missing_event(trace)


def test_resource_on_impossible_owner_is_a_violation() -> None:
    """The positive control: a resource on a node that cannot host it breaks a rule."""
    bound = Resource(
        EXCHANGE.name,
        "Exchange",
        possible_owners=("NODE1",),
        registry_checkpoints=(RegistryCheckpoint(KEY),),
    )
    cluster = Cluster(CLUSTER_FORMAT, CLUSTER.nodes, CLUSTER.groups, (bound,))
    trace, _ = trace_from_logs(cluster, {"a": [NOT_RESTORED]})

    assert replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES).kind is VerdictKind.VIOLATES


def test_omitted_log_entries_have_a_reason() -> None:
    """An entry that matches no checkpoint with certainty is omitted from the trace."""
    twice = Cluster(
        CLUSTER_FORMAT, CLUSTER.nodes, CLUSTER.groups, (EXCHANGE, _renamed(EXCHANGE, "Other"))
    )
    local = replace(NOT_SAVED, at=NOON.replace(tzinfo=None))

    assert _left_out(replace(NOT_SAVED, about="Software\\X")) == (
        'the cluster has no checkpoint "Software\\X"'
    )
    assert _left_out(replace(NOT_RESTORED, resource="SQL")) == (
        f'the cluster has no checkpoint "{KEY}" of "SQL"'
    )
    assert _left_out(replace(NOT_RESTORED, node="N3")) == 'the cluster has no node "N3"'
    assert _left_out(NOT_SAVED, twice) == (
        f'"{KEY}" is checkpointed by several resources: "{EXCHANGE.name}", "Other"'
    )
    assert _left_out(replace(NOT_SAVED, status=5)) == "no published rule explains status 5"
    (omitted,) = trace_from_logs(CLUSTER, {"a": [local], "b": [NOT_RESTORED]})[1]
    assert_facts(omitted.reason, "no time zone", "cannot be ordered")


def _renamed(resource: Resource, name: str) -> Resource:
    """The resource under another name."""
    return Resource(name, resource.group, registry_checkpoints=resource.registry_checkpoints)
