"""Tests that each choice of a reading selects a clause with the expected effect."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules.choices import (
    select_backup,
    select_capture,
    select_comparison,
    select_deletion,
    select_pending_change,
    select_recapture,
    select_required_restores,
)
from clusckpt_model.rules.removal import (
    backup_without_crypto,
    case_insensitive,
    case_sensitive,
    delete_leaving_copies,
    delete_with_copies,
    delete_with_trees,
    full_backup,
)
from clusckpt_model.rules.restore import every_checkpoint, every_stored_copy, no_restores
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    CaptureCheckpoint,
    CaptureDelayPasses,
    CryptGenKey,
    DllOffline,
    DllOnline,
    OfflineClusterResource,
    OnlineClusterResource,
    RestoreCheckpoint,
)
from clusckpt_spec.readings import LIVE_PAIR, MSCS_PAGE, READINGS, Product
from tests.support.model.drive import ADD, ADD_CRYPTO, Driver, rules_with

KEY = "Software\\Acme"
BOX = "1\\\\Box"
CAPTURE, RESTORE = CaptureCheckpoint("A", KEY), RestoreCheckpoint("A", KEY)


def cluster_with(**choices: str) -> Driver:
    """A cluster, under these choices, in which A has a root and a container on N1."""
    cluster = Driver(rules_with({AmbiguityID[name]: choice for name, choice in choices.items()}))
    cluster.write("N1", KEY, "first")
    cluster.do(CryptGenKey("N1", BOX, "k1"))
    cluster.control("A", ADD, KEY)
    cluster.control("A", ADD_CRYPTO, BOX)
    return cluster


def coming(**choices: str) -> Driver:
    """Return a cluster in which A is coming online and nothing is restored yet."""
    cluster = cluster_with(**choices)
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    return cluster


def going(**choices: str) -> Driver:
    """The same, with A going offline."""
    cluster = cluster_with(**choices)
    cluster.do(OnlineClusterResource("A"))
    outcomes = cluster.outcomes(OfflineClusterResource("A"))
    (cluster.state,) = (
        one.state
        for one in outcomes
        if one.state.resources[fold("A")].state is ResourceState.OFFLINE_PENDING
    )
    return cluster


EVERY_A3 = [choice.name for choice in AMBIGUITIES[AmbiguityID.A3].choices]


@pytest.mark.rule("CKPT-OFFLINE-OVERWRITTEN", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.parametrize("choice", EVERY_A3)
@pytest.mark.parametrize("soon", ["immediate", "eventual"])
def test_a_change_before_the_restore_is_overwritten(choice: str, soon: str) -> None:
    """This holds under every choice for A3."""
    cluster = coming(A1=soon, A3=choice)
    cluster.write("N1", KEY, "meanwhile")

    assert not cluster.can(CAPTURE)
    cluster.do(RESTORE)
    assert cluster.value("N1", KEY) == "first"
    assert cluster.copied("A", KEY) == "first"


@pytest.mark.rule("CKPT-OFFLINE-OVERWRITTEN")
def test_a_change_after_the_restore_is_overwritten() -> None:
    """If the change counts as an offline change, the resource waits for another restore (A3)."""
    cluster = coming(A3="overwritten")
    cluster.do(RESTORE)
    cluster.do(RestoreCheckpoint("A", BOX))
    cluster.write("N1", KEY, "meanwhile")

    assert not cluster.can(DllOnline("A"))
    assert not cluster.can(CAPTURE)
    cluster.do(RESTORE)
    cluster.do(DllOnline("A"))
    assert cluster.value("N1", KEY) == "first"


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
@pytest.mark.parametrize("soon", ["immediate", "eventual"])
def test_a_change_after_the_restore_is_captured(soon: str) -> None:
    """This applies if the change counts as an online change (A3)."""
    cluster = coming(A1=soon, A3="captured")
    cluster.do(RESTORE)
    cluster.do(RestoreCheckpoint("A", BOX))
    cluster.write("N1", KEY, "meanwhile")

    assert (cluster.copied("A", KEY) == "meanwhile") is (soon == "immediate")
    assert not cluster.can(RESTORE)
    cluster.do(CaptureDelayPasses())
    cluster.do(DllOnline("A"))
    assert cluster.value("N1", KEY) == "meanwhile"
    assert cluster.copied("A", KEY) == "meanwhile"


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN")
def test_change_after_restore_may_be_captured_or_overwritten() -> None:
    """If both are allowed, the change may be captured, overwritten or left as it is (A3)."""
    cluster = coming(A3="either")
    cluster.do(RESTORE)
    cluster.do(RestoreCheckpoint("A", BOX))
    cluster.write("N1", KEY, "meanwhile")
    before = cluster.state

    assert cluster.by_itself() == [RESTORE, CAPTURE, DllOnline("A")]
    cluster.do(CAPTURE)
    assert cluster.copied("A", KEY) == "meanwhile"
    assert RESTORE not in cluster.by_itself()
    cluster.state = before
    cluster.do(RESTORE)
    assert cluster.value("N1", KEY) == "first"
    assert cluster.by_itself() == [DllOnline("A")]
    cluster.state = before
    cluster.do(CaptureDelayPasses())
    cluster.do(DllOnline("A"))
    assert (cluster.value("N1", KEY), cluster.copied("A", KEY)) == ("meanwhile", "first")


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
@pytest.mark.parametrize(
    ("choice", "at_once", "possible"),
    [("overwritten", "first", False), ("captured", "last", False), ("either", "first", True)],
)
def test_capture_while_going_offline_depends_on_the_choice(
    choice: str, at_once: str, *, possible: bool
) -> None:
    """A change while going offline is not captured, is captured, or may be (A3)."""
    cluster = going(A3=choice)
    cluster.write("N1", KEY, "last")

    assert cluster.copied("A", KEY) == at_once
    assert cluster.can(CAPTURE) is possible
    if possible:
        cluster.do(CAPTURE)
        assert cluster.copied("A", KEY) == "last"
    cluster.do(DllOffline("A"))
    assert cluster.resource_state("A") is ResourceState.OFFLINE


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
@pytest.mark.parametrize(
    ("choice", "after_delay"), [("overwritten", "first"), ("captured", "last"), ("either", "first")]
)
def test_delay_while_going_offline_captures_online_changes_only(
    choice: str, after_delay: str
) -> None:
    """While going offline, a capture is required only if the change counts as online (A3)."""
    cluster = going(A1="eventual", A3=choice)
    cluster.write("N1", KEY, "last")
    cluster.do(CaptureDelayPasses())

    assert cluster.copied("A", KEY) == after_delay


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
@pytest.mark.parametrize(("choice", "keys"), [("not-monitored", "k1"), ("monitored", "k2")])
def test_monitored_container_is_captured_while_going_offline(choice: str, keys: str) -> None:
    """If containers are monitored, keys created while going offline are captured (A3, A39)."""
    cluster = going(A3="captured", A39=choice)
    cluster.do(CryptGenKey("N1", BOX, "k2"))

    assert cluster.copied_keys("A", BOX) == keys


def test_reading_selects_the_required_restores() -> None:
    """Online waits for every copy, every checkpoint (A27), or nothing under live-pair."""
    fatal = rules_with({AmbiguityID.A27: "fatal"}).reading

    assert select_required_restores(MSCS_PAGE) is every_stored_copy
    assert select_required_restores(fatal) is every_checkpoint
    assert select_required_restores(LIVE_PAIR) is no_restores
    assert select_required_restores(
        rules_with({}, product=Product(restore_same_node=False)).reading
    ) not in (
        every_stored_copy,
        no_restores,
    )


@pytest.mark.parametrize(
    ("tree", "copies", "clause"),
    [
        ("registry-untouched", "one-step", delete_with_copies),
        ("registry-untouched", "two-steps", delete_leaving_copies),
        ("registry-removed", "one-step", delete_with_copies),
        ("registry-removed", "two-steps", delete_leaving_copies),
    ],
)
def test_reading_selects_the_deletion_clause(tree: str, copies: str, clause: object) -> None:
    """A32 and A42 determine what is deleted with a resource, and when."""
    choices = {AmbiguityID.A32: tree, AmbiguityID.A42: copies}

    selected = select_deletion(rules_with(choices).reading)

    if tree == "registry-removed":
        assert (selected.func, selected.keywords) == (delete_with_trees, {"then": clause})
    else:
        assert selected is clause


def test_reading_selects_backup_and_name_comparison() -> None:
    """A36 determines the contents of a backup, and A9 how names are compared."""
    other = rules_with({AmbiguityID.A36: "registry-only", AmbiguityID.A9: "case-sensitive"}).reading

    assert (select_backup(MSCS_PAGE), select_backup(other)) == (full_backup, backup_without_crypto)
    assert select_comparison(MSCS_PAGE) is case_insensitive
    assert select_comparison(other) is case_sensitive


@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
def test_every_reading_has_a_clause_for_every_decision(reading: object) -> None:
    known = next(one for one in READINGS.values() if one is reading)

    assert all(
        callable(decide(known))
        for decide in (select_capture, select_pending_change, select_recapture)
    )
