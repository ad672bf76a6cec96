"""A move that returns ERROR_IO_PENDING, carried out by internal steps."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    BringOnline,
    DllOffline,
    DllOnline,
    DllTerminate,
    FailClusterResource,
    FailoverClusterGroup,
    MoveClusterGroup,
    NodeCrash,
    OnlineClusterResource,
    QuorumChange,
    RestoreCheckpoint,
    RestoreClusterDatabase,
    TakeOffline,
)
from clusckpt_spec.register import RuleID
from tests.support.model.drive import Driver, with_root

KEY = "Software\\Acme"
TRANSFER = FailoverClusterGroup("GA", "N2")


@pytest.fixture
def cluster() -> Driver:
    """A cluster in which A is online on N1 with a checkpoint, and its move to N2 has begun."""
    driver = with_root()
    driver.do(OnlineClusterResource("A"))
    driver.do(BackupClusterDatabase("D:\\B"))
    driver.begin_move("GA", "N2")
    return driver


@pytest.mark.rule("CKPT-MOVE-GROUP", "CKPT-CAPTURE-ONLINE")
def test_a_write_on_the_old_node_reaches_the_new_one(cluster: Driver) -> None:
    """Exactly one step is possible at each point, so nothing restarts on the old node."""
    cluster.write("N1", KEY, "late")
    stop = TakeOffline("A"), DllOffline("A")
    for event in (*stop, TRANSFER, BringOnline("A"), RestoreCheckpoint("A", KEY), DllOnline("A")):
        assert cluster.by_itself() == [event]
        cluster.do(event)

    assert cluster.by_itself() == []
    assert (cluster.state.owner("A"), cluster.value("N2", KEY)) == ("N2", "late")


@pytest.mark.rule("CKPT-MOVE-GROUP")
def test_dependents_begin_to_stop_first() -> None:
    cluster = Driver(MSCS_PAGE_RULES, Resource("A", "GA", dependencies=("C",)), Resource("C", "GA"))
    cluster.do(OnlineClusterResource("A"))
    cluster.begin_move("GA", "N2")

    assert cluster.by_itself() == [TakeOffline("A")]
    cluster.do(TakeOffline("A"))
    assert cluster.by_itself() == [DllOffline("A"), TakeOffline("C")]


def test_only_a_move_stops_a_resource() -> None:
    cluster = with_root()
    cluster.do(OnlineClusterResource("A"))

    assert not cluster.can(TakeOffline("A"))
    assert not cluster.can(TakeOffline("X"))


def test_a_termination_is_possible_but_never_assumed(cluster: Driver) -> None:
    cluster.do(TakeOffline("A"))

    assert cluster.can(DllTerminate("A"))
    assert DllTerminate("A") not in cluster.by_itself()


@pytest.mark.rule("CKPT-MOVE-GROUP")
def test_a_failed_resource_does_not_delay_the_transfer(cluster: Driver) -> None:
    assert not cluster.can(TRANSFER)
    cluster.do(FailClusterResource("A"))

    assert cluster.by_itself() == [TRANSFER]
    assert cluster.do(TRANSFER).rule is RuleID.MOVE_GROUP


@pytest.mark.rule("CKPT-MOVE-GROUP")
def test_another_move_fails_unless_it_names_the_owner(cluster: Driver) -> None:
    assert cluster.statuses(MoveClusterGroup("GA", "N2")) == {Status.UNSPECIFIED_FAILURE}
    assert cluster.statuses(MoveClusterGroup("GA", "N1")) == {
        Status.ERROR_SUCCESS,
        Status.UNSPECIFIED_FAILURE,
    }


@pytest.mark.parametrize(
    ("event", "state"),
    [
        (NodeCrash("N1"), ResourceState.OFFLINE),
        (NodeCrash("N2"), ResourceState.ONLINE),
        (QuorumChange("lost"), ResourceState.OFFLINE),
        (RestoreClusterDatabase("D:\\B", "N1", force=True), ResourceState.OFFLINE),
        (RestoreClusterDatabase("D:\\B", "N2", force=True), ResourceState.OFFLINE),
    ],
)
def test_a_move_is_abandoned_if_one_of_its_nodes_leaves(
    cluster: Driver, event: AnyEvent, state: ResourceState
) -> None:
    cluster.do(event)

    assert cluster.state.groups[fold("GA")].target is None
    assert (cluster.state.owner("A"), cluster.resource_state("A")) == ("N1", state)


def test_a_database_restore_abandons_a_move_from_a_node_that_is_down() -> None:
    """The restored resources may be unable to run on the target."""
    cluster = with_root()
    cluster.do(BackupClusterDatabase("D:\\B"))
    cluster.do(NodeCrash("N1"))
    cluster.begin_move("GA", "N2")
    cluster.do(RestoreClusterDatabase("D:\\B", "N2"))

    assert cluster.state.groups[fold("GA")].target is None
