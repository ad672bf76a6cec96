"""A trace may use only its cluster's names, and well-formed keys and values."""

import pytest

from clusckpt.files.traces.trace_checks import ClusterNames, event_faults, header_faults
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    CaptureCheckpoint,
    ClusterResourceControl,
    CreateClusterResource,
    CryptGenKey,
    CryptSetProvParam,
    DropStoredCopies,
    FailbackClusterGroup,
    FailoverClusterGroup,
    LoseStoredCopy,
    MoveClusterGroup,
    NodeCrash,
    OnlineClusterResource,
    RecreateCheckpoints,
    RegCloseKey,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegOpenKeyEx,
    RegSetKeySecurity,
    RegSetValueEx,
    RestoreCheckpoint,
)
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.formats.values import RawValue

CLUSTER = Cluster("clusckpt-cluster/1", ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),))
NAMES = ClusterNames.of(CLUSTER)


@pytest.mark.parametrize(
    "event",
    [
        OnlineClusterResource("r"),
        MoveClusterGroup("g"),
        MoveClusterGroup("G", "n2"),
        BackupClusterDatabase(r"\\share\backup"),
        ClusterResourceControl("R", 20971682, r"\Software\Wrong\On\Purpose"),
        ClusterResourceControl("R", 1, input_bytes="4100", host_node="n2", output_size=0),
        RestoreCheckpoint("R", "anything"),
        RegSetValueEx("N1", "Software", "n1", RawValue("REG_NONE", "")),
        CryptGenKey("N1", r"1\\K", "k1"),
        RegOpenKeyEx("n1", "Software"),
        RegCloseKey("N1", "Software"),
        RegSetKeySecurity("N1", "Software", writable=False),
        CryptSetProvParam("N1", r"1\\K", writable=False),
        CreateClusterResource("New", "g"),
        LoseStoredCopy("r", "anything"),
        RecreateCheckpoints("R"),
        CaptureCheckpoint("R", "anything"),
    ],
)
def test_valid_events_are_accepted(event: AnyEvent) -> None:
    """Known names are accepted in any case, and the arguments of calls are not validated."""
    assert list(event_faults(event, NAMES)) == []


@pytest.mark.parametrize(
    ("event", "field", "came"),
    [
        (OnlineClusterResource("Q"), "resource", 'unknown resource "Q"'),
        (MoveClusterGroup("H"), "group", 'unknown group "H"'),
        (MoveClusterGroup("G", "N3"), "node", 'unknown node "N3"'),
        (FailoverClusterGroup("G", ""), "node", 'unknown node ""'),
        (NodeCrash("N3"), "node", 'unknown node "N3"'),
        (RegCreateKeyEx("N1", "\\A"), "key", r'leading backslash in key "\A"'),
        (RegSetValueEx("N1", "", "v", 1), "key", "empty key"),
        (RegDeleteValue("N1", "A\\", "v"), "key", r'empty component in key "A\"'),
        (RegDeleteTree("N1", r"HKLM\A"), "key", r'hive prefix in key "HKLM\A"'),
        (
            RegSetValueEx("N1", "A", "v", RawValue("REG_SZ", "0")),
            "value",
            'invalid hexadecimal data "0"',
        ),
        (CryptGenKey("N1", "K", "k1"), "container", 'invalid key container "K"'),
        (RegOpenKeyEx("N3", "A"), "node", 'unknown node "N3"'),
        (RegOpenKeyEx("N1", "\\A"), "key", r'leading backslash in key "\A"'),
        (RegCloseKey("N1", ""), "key", "empty key"),
        (
            RegSetKeySecurity("N1", "A\\", writable=True),
            "key",
            r'empty component in key "A\"',
        ),
        (CryptSetProvParam("N1", "K", writable=True), "container", 'invalid key container "K"'),
        (CreateClusterResource("New", "H"), "group", 'unknown group "H"'),
        (CreateClusterResource("", "G"), "resource", 'invalid resource name ""'),
        (LoseStoredCopy("Q", "A"), "resource", 'unknown resource "Q"'),
        (RecreateCheckpoints("Q"), "resource", 'unknown resource "Q"'),
        (CaptureCheckpoint("Q", "A"), "resource", 'unknown resource "Q"'),
        (DropStoredCopies("Q"), "resource", 'unknown resource "Q"'),
        (FailbackClusterGroup("H"), "group", 'unknown group "H"'),
        (
            ClusterResourceControl("R", 1, host_node="N3"),
            "host_node",
            'unknown node "N3"',
        ),
        (
            ClusterResourceControl("R", 1, input_bytes="410"),
            "input_bytes",
            'invalid hexadecimal data "410"',
        ),
        (
            ClusterResourceControl("R", 1, "A", input_bytes="4100"),
            "input_bytes",
            'both "input" and "input_bytes" in one control call',
        ),
    ],
)
def test_invalid_event_field_is_reported(event: AnyEvent, field: str, came: str) -> None:
    assert [(place, fault.came) for place, fault in event_faults(event, NAMES)] == [
        ((field,), came)
    ]


def test_valid_header_is_accepted() -> None:
    header = Header(
        "clusckpt-trace/1",
        CLUSTER,
        registry={"n1": {"Software": {"a": 1}}},
        containers={"N2": {r"1\\K": "k1"}},
    )

    assert list(header_faults(header)) == []


def test_invalid_header_is_reported() -> None:
    """Errors in the cluster, the nodes, the keys and the containers are reported."""
    cluster = Cluster("clusckpt-cluster/1", ("N1",), (), (Resource("R", "X"),))
    header = Header(
        "clusckpt-trace/1",
        cluster,
        registry={"N1": {"": {}}, "n1": {}, "N3": {}},
        containers={"N4": {"K": "k1"}},
    )
    found = {location: fault.came for location, fault in header_faults(header)}

    assert found == {
        ("cluster", "resources", 0, "group"): 'unknown group "X"',
        ("registry", "N3"): 'unknown node "N3"',
        ("registry", "n1"): 'duplicate node "n1" (first defined as "N1")',
        ("registry", "N1", ""): "empty key",
        ("containers", "N4"): 'unknown node "N4"',
        ("containers", "N4", "K"): 'invalid key container "K"',
    }
