"""Tests for delayed captures that read a tree first and store it later (A1)."""

import pytest

from clusckpt import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, initial_state, step
from clusckpt.pytest_plugin import SmallCluster
from clusckpt_spec.formats import events

pytestmark = pytest.mark.rule("CKPT-CAPTURE-ONLINE")

KEY = "Software\\Acme"
READ, STORE = events.TakeSnapshot("SQL", KEY), events.StoreSnapshot("SQL", KEY)
TWO, THREE = (events.RegSetValueEx("N1", KEY, "Port", port) for port in (2, 3))
REMOVE = events.ClusterResourceControl("SQL", "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT", KEY)


def after(*calls, rules=WINDOWS_OBSERVED_RULES):
    """The state of an online resource after calls that succeed."""
    state = initial_state(SmallCluster().header)
    for event in (events.OnlineClusterResource("SQL"), *calls):
        (state,) = (outcome.state for outcome in step(state, event, rules) if outcome.status == 0)
    return state


@pytest.mark.parametrize(
    ("calls", "port"),
    [
        ((), 1),
        ((STORE,), 2),
        ((STORE, READ, STORE), 3),
        ((STORE, events.CaptureDelayPasses()), 3),
        ((events.CaptureDelayPasses(),), 3),
        ((events.QuorumChange("full"), STORE), 1),
    ],
)
def test_store_writes_snapshot_and_later_write_is_captured(calls, port):
    (copy,) = after(TWO, READ, THREE, *calls).copies.values()

    assert copy.values["PORT"].content[0] == port


@pytest.mark.parametrize(
    "event",
    [
        events.NodeCrash("N1"),
        REMOVE,
        events.OfflineClusterResource("SQL"),
        events.CaptureCheckpoint("SQL", KEY),
        events.CaptureDelayPasses(),
    ],
)
def test_stale_snapshot_is_discarded(event):
    """After these events no snapshot is left that could overwrite the copy."""
    assert not step(after(TWO, READ, THREE, event), STORE, WINDOWS_OBSERVED_RULES)


def test_snapshot_is_disabled_unless_preconditions_hold():
    """It needs a change, delayed capture, a checkpoint, and no other snapshot in flight."""
    strangers = (
        events.TakeSnapshot("X", KEY),
        events.StoreSnapshot("X", KEY),
        events.TakeSnapshot("SQL", "X"),
    )

    assert not step(after(), READ, WINDOWS_OBSERVED_RULES)
    assert not step(after(TWO, rules=MSCS_PAGE_RULES), READ, MSCS_PAGE_RULES)
    assert not step(after(TWO, READ, THREE), READ, WINDOWS_OBSERVED_RULES)
    assert not any(step(after(TWO), event, WINDOWS_OBSERVED_RULES) for event in strangers)
