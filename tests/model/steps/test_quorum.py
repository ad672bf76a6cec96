"""Tests for a full or lost quorum, and for lost and recreated stored copies."""

from dataclasses import replace

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    ClusterResourceControl,
    CreateClusterResource,
    CryptGenKey,
    DeleteClusterResource,
    FailClusterResource,
    LoseStoredCopy,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    QuorumChange,
    RecreateCheckpoints,
    RegDeleteTree,
    RegOpenKeyEx,
    RestoreClusterDatabase,
)
from tests.support.model.drive import ADD, ADD_CRYPTO, GET, Driver

KEY, OTHER = "Software\\Acme", "Software\\Other"
BOX = "1\\\\Box"
FAILS = {Status.UNSPECIFIED_FAILURE}


@pytest.fixture
def cluster() -> Driver:
    """A cluster in which A has two roots and a container on N1, and is offline."""
    driver = Driver(MSCS_PAGE_RULES)
    for key in (KEY, OTHER):
        driver.write("N1", key, "first")
        driver.control("A", ADD, key)
    driver.do(CryptGenKey("N1", BOX, "k1"))
    driver.control("A", ADD_CRYPTO, BOX)
    return driver


@pytest.mark.parametrize("quorum", ["full", "lost"])
def test_changing_the_quorum_to_its_current_state_does_nothing(cluster: Driver, quorum) -> None:
    changed = cluster.do(QuorumChange(quorum)).state

    assert cluster.do(QuorumChange(quorum)).state == changed


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_restore_succeeds_while_quorum_is_full(cluster: Driver) -> None:
    cluster.write("N1", KEY, "edited")
    cluster.do(QuorumChange("full"))
    cluster.do(OnlineClusterResource("A"))

    assert cluster.value("N1", KEY) == "first"


@pytest.mark.rule("CKPT-FAILOVER")
def test_quorum_loss_stops_all_nodes_and_resources(cluster: Driver) -> None:
    cluster.do(NodeCrash("N2"))
    cluster.do(OnlineClusterResource("A"))
    cluster.do(RegOpenKeyEx("N1", KEY))
    outcome = cluster.do(QuorumChange("lost"))

    assert [move.action for move in outcome.moves] == ["crash"]
    assert not cluster.state.is_served
    assert cluster.resource_state("A") is ResourceState.OFFLINE
    assert cluster.state.nodes[fold("N1")].opened == {("SOFTWARE", "ACME")}
    assert not cluster.can(NodeJoin("N1"))
    assert cluster.by_itself() == []
    cluster.do(QuorumChange("online"))
    cluster.do(NodeJoin("N1"))


@pytest.mark.rule("CKPT-ONLINE-STATES", "CKPT-OFFLINE-STATES", "CKPT-DELETE-STATES")
@pytest.mark.parametrize(
    "event",
    [
        OnlineClusterResource("A"),
        OfflineClusterResource("A"),
        FailClusterResource("A"),
        DeleteClusterResource("A"),
        DeleteClusterResource("X"),
        OnlineClusterResource("X"),
        CreateClusterResource("X", "GA"),
        MoveClusterGroup("GA", "N1"),
        MoveClusterGroup("GX"),
        ClusterResourceControl("A", GET, output_size=99),
        ClusterResourceControl("X", GET),
        RecreateCheckpoints("A"),
        BackupClusterDatabase("D:\\B"),
    ],
)
def test_requests_fail_without_a_quorum(cluster: Driver, event: AnyEvent) -> None:
    cluster.do(QuorumChange("lost"))
    before = cluster.state

    assert cluster.statuses(event) == FAILS
    cluster.do(event, Status.UNSPECIFIED_FAILURE)
    assert cluster.state == before


@pytest.mark.rule("CKPT-ONLINE-STATES", "CKPT-MOVE-GROUP")
@pytest.mark.parametrize(
    "event", [OnlineClusterResource("A"), OfflineClusterResource("A"), MoveClusterGroup("GA", "N1")]
)
def test_requests_fail_when_all_nodes_are_down(cluster: Driver, event: AnyEvent) -> None:
    """The request is rejected, and the persistent state is unchanged."""
    for node in ("N1", "N2"):
        cluster.do(NodeCrash(node))
    before = cluster.state

    assert cluster.statuses(event) == FAILS
    cluster.do(event, Status.UNSPECIFIED_FAILURE)
    assert cluster.state == before


@pytest.mark.rule("CKPT-RESTORE-DATABASE")
def test_database_restore_fails_without_a_quorum(cluster: Driver) -> None:
    """A database cannot be restored without a quorum disk to restore it to."""
    cluster.do(BackupClusterDatabase("D:\\B"))
    cluster.do(QuorumChange("lost"))
    event = RestoreClusterDatabase("D:\\B", "N1")

    assert cluster.statuses(event) == {
        Status.ERROR_QUORUM_DISK_NOT_FOUND,
        Status.UNSPECIFIED_FAILURE,
    }


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_losing_a_copy_keeps_its_entry(cluster: Driver) -> None:
    lost = cluster.do(LoseStoredCopy("a", KEY.upper())).state

    assert cluster.copy("A", KEY) is None
    assert len(cluster.state.resources[fold("A")].checkpoints) == 3
    assert cluster.do(LoseStoredCopy("A", KEY)).state == lost
    assert not cluster.can(LoseStoredCopy("A", "Software\\Unknown"))


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_lost_copy_is_recreated_by_next_online_change(cluster: Driver) -> None:
    """The next change while online recreates the copy, and no restore overwrites the tree."""
    cluster.do(OnlineClusterResource("A"))
    cluster.do(LoseStoredCopy("A", KEY))
    cluster.write("N1", KEY, "second")

    assert cluster.copied("A", KEY) == "second"
    assert cluster.by_itself() == []


@pytest.mark.rule("CKPT-KB-CAPTURE-AT-ADD")
@pytest.mark.parametrize("online", [False, True])
def test_recovery_tool_recreates_copies_from_the_owner(cluster: Driver, *, online: bool) -> None:
    """The tool copies the owner's current data in any resource state, and keeps other copies."""
    if online:
        cluster.do(OnlineClusterResource("A"))
    cluster.do(LoseStoredCopy("A", KEY))
    cluster.do(RegDeleteTree("N1", OTHER))
    cluster.do(RecreateCheckpoints("A"))

    assert cluster.copied("A", KEY) == "first"
    assert cluster.copied("A", OTHER) == "first"
    assert cluster.copied_keys("A", BOX) == "k1"


@pytest.mark.rule("CKPT-KB-CAPTURE-AT-ADD")
def test_recovery_tool_requires_active_owner_and_quorum_space(cluster: Driver) -> None:
    """The tool fails on a full quorum, while the owner is down, and for an unknown resource."""
    event = RecreateCheckpoints("A")
    assert cluster.statuses(RecreateCheckpoints("X")) == {Status.ERROR_RESOURCE_NOT_FOUND}
    cluster.do(QuorumChange("full"))
    assert cluster.statuses(event) == FAILS
    cluster.do(QuorumChange("online"))
    cluster.do(NodeCrash("N1"))

    assert cluster.statuses(event) == FAILS


@pytest.mark.parametrize(("of_product", "allowed"), [(False, {True}), (True, {True, False})])
def test_only_a_product_may_forget_the_persistent_states_in_a_restore(of_product, allowed):
    cluster = Driver(replace(MSCS_PAGE_RULES, of_product=of_product))
    cluster.do(OnlineClusterResource("A"))
    cluster.do(BackupClusterDatabase("B"))
    outcomes = cluster.outcomes(RestoreClusterDatabase("B", "N1", force=True))

    assert {outcome.state.resources["A"].persistent_online for outcome in outcomes} == allowed
