"""Cmdlet names are aliases for events; for other calls, the error suggests which events to use."""

import json

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_checks import ClusterNames
from clusckpt.files.traces.trace_line import parse_line
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegSetValueEx,
)

NAMES = ClusterNames.of(
    Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G"),), (Resource("R", group="G"),))
)


@pytest.mark.parametrize(
    ("fields", "event"),
    [
        ({"call": "Start-ClusterResource", "resource": "R"}, OnlineClusterResource("R")),
        ({"call": "Stop-ClusterResource", "resource": "R"}, OfflineClusterResource("R")),
        ({"call": "StopClusterResource", "resource": "R"}, OfflineClusterResource("R")),
        ({"call": "move-clustergroup", "group": "G"}, MoveClusterGroup("G")),
        (
            {"call": "Set-ItemProperty", "node": "N1", "key": "HKLM:\\A", "name": "v", "value": 1},
            RegSetValueEx("N1", "A", "v", 1),
        ),
    ],
)
def test_cmdlet_name_is_an_alias_for_its_event(fields: dict[str, object], event: AnyEvent) -> None:
    assert parse_line(json.dumps(fields), "a trace", 2, NAMES).event == event


@pytest.mark.parametrize(
    ("call", "advice"),
    [
        (
            "Restart-Computer",
            "for a clean shutdown, use MoveClusterGroup for each group that moved",
        ),
        (
            "Stop-ClusterNode",
            "for a clean shutdown, use MoveClusterGroup for each group that moved",
        ),
        ("Reboot", "for a clean shutdown, use MoveClusterGroup for each group that moved"),
        ("NodeShutdown", "for a clean shutdown, use MoveClusterGroup for each group that moved"),
        (
            "Start-ClusterGroup",
            "use one OnlineClusterResource event for each resource in the group",
        ),
        ("Add-ClusterCheckpoint", 'use ClusterResourceControl with the "resource", the "code"'),
        ("New-Item", "use RegCreateKeyEx; New-Item -Force deletes an existing key"),
        ("OnlineClusterResourse", 'did you mean "OnlineClusterResource"?'),
        ("Sing", "see docs/reference/formats.md for the format"),
    ],
)
def test_unsupported_call_error_suggests_events(call: str, advice: str) -> None:
    with pytest.raises(UnusableInput) as refused:
        parse_line(json.dumps({"call": call, "node": "N1"}), "a trace", 2, NAMES)

    assert refused.value.advice.startswith(advice)
