"""Tests that an internal event has outcomes only in states where it is enabled."""

import pytest

from clusckpt_model.names import fold
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureCheckpoint,
    CaptureDelayPasses,
    DllOffline,
    DllOnline,
    DllTerminate,
    DropStoredCopies,
    LoseStoredCopy,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    QuorumChange,
    RegDeleteTree,
    RestoreCheckpoint,
    TakeSnapshot,
)
from tests.support.model.drive import ADD, Driver, rules_with

KEY, OTHER = "Software\\Acme", "Software\\Other"
A = fold("A")
SAVES = {"A2": "saved", "A3": "either"}


def online(**choices: str) -> Driver:
    """A cluster, under these choices, in which A is online with two roots."""
    cluster = Driver(rules_with({AmbiguityID[name]: choice for name, choice in choices.items()}))
    for key in (KEY, OTHER):
        cluster.write("N1", key, "first")
        cluster.control("A", ADD, key)
    cluster.do(OnlineClusterResource("A"))
    return cluster


def going(**choices: str) -> Driver:
    """The same, with A going offline."""
    cluster = online(**choices)
    cluster.state = next(
        one.state
        for one in cluster.outcomes(OfflineClusterResource("A"))
        if one.state.resources[A].state is ResourceState.OFFLINE_PENDING
    )
    return cluster


@pytest.mark.parametrize(
    "event",
    [
        CaptureCheckpoint("X", KEY),
        RestoreCheckpoint("X", KEY),
        DllOnline("X"),
        DllOffline("X"),
        DllTerminate("X"),
        DropStoredCopies("X"),
        LoseStoredCopy("X", KEY),
    ],
)
def test_events_are_disabled_for_unknown_resource(event: AnyEvent) -> None:
    assert not online().can(event)


@pytest.mark.rule("CKPT-ONLINE-STATES")
@pytest.mark.parametrize("event", [DllOnline("A"), DllOffline("A"), DllTerminate("A")])
def test_dll_entry_points_are_disabled_while_online(event: AnyEvent) -> None:
    """While a resource is online, neither Online nor Offline nor Terminate ends."""
    assert not online().can(event)


@pytest.mark.rule("CKPT-OFFLINE-STATES")
@pytest.mark.parametrize("event", [DllOffline("A"), DllTerminate("A")])
def test_offline_or_terminate_completes_pending_offline(event: AnyEvent) -> None:
    """A resource that is going offline is offline after Offline, or after Terminate."""
    cluster = going()
    assert cluster.by_itself() == [DllOffline("A"), DllTerminate("A")]
    cluster.do(event)

    assert cluster.resource_state("A") is ResourceState.OFFLINE


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_only_what_changed_is_captured() -> None:
    """Each change is captured once, and names are compared case-insensitively."""
    cluster = online(A1="eventual")
    assert not cluster.can(CaptureCheckpoint("A", KEY))
    cluster.write("N1", KEY, "second")

    assert cluster.by_itself() == [CaptureCheckpoint("A", KEY), TakeSnapshot("A", KEY)]
    outcome = cluster.do(CaptureCheckpoint("a", KEY.upper()))
    assert [move.action for move in outcome.moves] == ["capture"]
    assert not cluster.can(CaptureCheckpoint("A", KEY))


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-ROOT-DELETED")
def test_a_capture_that_fails_is_tried_again() -> None:
    """The capture stays pending if the root is missing or the quorum is full."""
    cluster = online(A1="eventual")
    cluster.do(RegDeleteTree("N1", KEY))
    outcome = cluster.do(CaptureCheckpoint("A", KEY))
    assert outcome.moves == ()
    cluster.write("N1", KEY, "second")
    cluster.do(QuorumChange("full"))
    outcome = cluster.do(CaptureCheckpoint("A", KEY))
    assert outcome.moves == ()
    cluster.do(QuorumChange("online"))
    cluster.do(CaptureDelayPasses())

    assert cluster.copied("A", KEY) == "second"


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE")
def test_offline_waits_for_each_root_to_be_saved() -> None:
    """If later changes may count, each root is saved separately and Offline waits (A2, A3)."""
    cluster = going(**SAVES)
    cluster.write("N1", KEY, "last")

    assert cluster.by_itself() == [
        CaptureCheckpoint("A", KEY),
        CaptureCheckpoint("A", OTHER),
        DllTerminate("A"),
    ]
    outcomes = cluster.outcomes(CaptureCheckpoint("A", KEY))
    assert {tuple(move.action for move in one.moves) for one in outcomes} == {
        ("capture",),
        ("save",),
    }
    cluster.state = next(one.state for one in outcomes if one.moves[0].action == "save")
    assert cluster.copied("A", KEY) == "last"
    cluster.do(CaptureCheckpoint("A", OTHER))
    assert cluster.by_itself() == [DllOffline("A"), DllTerminate("A")]


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE")
def test_terminate_saves_nothing_more() -> None:
    """A resource that is terminated while going offline keeps its existing copies (A2)."""
    cluster = going(**SAVES)
    cluster.write("N1", KEY, "last")
    cluster.do(DllTerminate("A"))

    assert cluster.copied("A", KEY) == "first"


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE", "CKPT-ROOT-DELETED")
def test_offline_does_not_wait_for_a_deleted_root() -> None:
    """A root that was deleted cannot be saved, and Offline does not wait for it (A2)."""
    cluster = going(**SAVES)
    cluster.do(RegDeleteTree("N1", KEY))
    cluster.do(CaptureCheckpoint("A", OTHER))

    assert cluster.can(DllOffline("A"))


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE")
@pytest.mark.parametrize("between", ["overwritten", "captured", "either"])
@pytest.mark.parametrize(("choice", "copied"), [("saved", "second"), ("not-saved", "first")])
def test_save_at_orderly_offline_depends_on_the_choice(
    choice: str, copied: str, between: str
) -> None:
    """An orderly offline saves what was not captured yet, or does not (A2)."""
    cluster = online(A1="optional", A2=choice, A3=between)
    cluster.write("N1", KEY, "second")
    cluster.do(OfflineClusterResource("A"))

    assert cluster.resource_state("A") is ResourceState.OFFLINE
    assert cluster.copied("A", KEY) == copied


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE")
def test_offline_save_includes_change_while_going_offline() -> None:
    """If changes while going offline count, the save at offline includes them (A2, A3)."""
    cluster = going(A1="optional", A2="saved", A3="captured")
    cluster.write("N1", KEY, "last")
    cluster.do(DllOffline("A"))

    assert cluster.copied("A", KEY) == "last"


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE")
def test_a_save_on_a_full_quorum_is_tried_once() -> None:
    """A save that fails on a full quorum is logged, and Offline stops waiting (A2)."""
    cluster = going(**SAVES)
    cluster.do(QuorumChange("full"))
    for key in (KEY, OTHER):
        outcome = cluster.do(CaptureCheckpoint("A", key))
        assert [entry.about for entry in outcome.logged] == [key]

    assert cluster.can(DllOffline("A"))


def test_delay_does_not_force_an_optional_capture() -> None:
    """An optional capture is still optional after the delay has passed (A24)."""
    cluster = online(A24="either")
    cluster.write("N2", KEY, "of B")
    cluster.control("B", ADD, KEY)
    cluster.do(MoveClusterGroup("GB", "N1"), Status.ERROR_IO_PENDING)
    cluster.do(OnlineClusterResource("B"))
    cluster.do(CaptureDelayPasses())

    assert cluster.copied("A", KEY) == "first"
    assert cluster.by_itself() == [CaptureCheckpoint("A", KEY)]


def test_delay_changes_nothing_without_pending_captures() -> None:
    cluster = online(A1="eventual")
    before = cluster.state
    assert cluster.statuses(CaptureDelayPasses()) == {Status.ERROR_SUCCESS}
    cluster.do(CaptureDelayPasses())

    assert cluster.state == before
