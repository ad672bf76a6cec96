"""Tests that dependencies come online before their dependents and go offline after them."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, Transition
from clusckpt_model.steps.dependencies import (
    in_dependency_order,
    resources_to_start,
    running_dependents,
    should_auto_start,
)
from clusckpt_model.steps.elementary import fail
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import (
    BringOnline,
    DllOnline,
    FailClusterResource,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegOpenKeyEx,
)
from tests.support.model.drive import ADD, Driver

DISK, NAME, APP, LONER = fold("Disk"), fold("Name"), fold("App"), fold("Loner")
ONLINE, OFFLINE = ResourceState.ONLINE, ResourceState.OFFLINE
KEY = "Software\\Acme"


@pytest.fixture
def cluster() -> Driver:
    """A group in which App depends on Name, Name on Disk, and Loner on nothing."""
    return Driver(
        MSCS_PAGE_RULES,
        Resource("App", group="GA", dependencies=("Name",)),
        Resource("Name", group="GA", dependencies=("Disk",)),
        Resource("Disk", group="GA"),
        Resource("Loner", group="GA"),
    )


def states(cluster: Driver) -> list[ResourceState]:
    """The states of Disk, Name and App."""
    return [cluster.resource_state(name) for name in ("Disk", "Name", "App")]


def started(outcome_moves: object, action: str) -> list[str]:
    """The resources of the moves of one kind, in order."""
    assert isinstance(outcome_moves, tuple)
    return [str(move.arguments[0]) for move in outcome_moves if move.action == action]


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_online_starts_dependencies_first(cluster: Driver) -> None:
    """Resources that are not dependencies stay offline."""
    outcome = cluster.do(OnlineClusterResource("App"))

    assert started(outcome.moves, "complete_online") == [DISK, NAME, APP]
    assert states(cluster) == [ONLINE, ONLINE, ONLINE]
    assert cluster.resource_state("Loner") is OFFLINE


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_online_skips_dependencies_that_are_online(cluster: Driver) -> None:
    cluster.do(OnlineClusterResource("Name"))
    assert resources_to_start(cluster.state, APP) == [APP]
    outcome = cluster.do(OnlineClusterResource("App"))

    assert started(outcome.moves, "begin_online") == [APP]


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_offline_takes_the_dependents_first(cluster: Driver) -> None:
    """The dependencies of the resource stay online."""
    cluster.do(OnlineClusterResource("App"))
    cluster.do(OnlineClusterResource("Loner"))
    assert running_dependents(cluster.state, DISK) == [APP, NAME]
    outcome = cluster.do(OfflineClusterResource("Name"))

    assert started(outcome.moves, "complete_offline") == [APP, NAME]
    assert states(cluster) == [ONLINE, OFFLINE, OFFLINE]
    assert cluster.resource_state("Loner") is ONLINE


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_offline_waits_for_a_pending_dependent(cluster: Driver) -> None:
    """A resource is not taken offline while one of its dependents is coming online."""
    cluster.do(OnlineClusterResource("Name"))
    cluster.do(OnlineClusterResource("App"), Status.ERROR_IO_PENDING)

    assert cluster.statuses(OfflineClusterResource("Name")) == {Status.UNSPECIFIED_FAILURE}


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_dependent_already_going_offline_finishes_first(cluster: Driver) -> None:
    cluster.do(OnlineClusterResource("App"))
    cluster.state = next(
        one.state
        for one in cluster.outcomes(OfflineClusterResource("App"))
        if one.state.resources[APP].state is ResourceState.OFFLINE_PENDING
    )
    moves = {one.moves for one in cluster.outcomes(OfflineClusterResource("Name"))}

    assert {tuple(started(one, "begin_offline")) for one in moves} == {(NAME,)}
    assert {tuple(started(one, "complete_offline")) for one in moves} == {(), (APP, NAME)}


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE", "CKPT-ONLINE-STATES")
def test_dependent_does_not_come_online_if_dependency_fails(cluster: Driver) -> None:
    """The restore of the dependency is blocked, and may fail."""
    cluster.write("N1", KEY, "first")
    cluster.control("Disk", ADD, KEY)
    cluster.do(RegOpenKeyEx("N1", KEY))
    outcomes = cluster.outcomes(OnlineClusterResource("App"))
    ends = {tuple(one.state.resources[name].state for name in (DISK, APP)) for one in outcomes}

    pending, online = ResourceState.ONLINE_PENDING, ResourceState.ONLINE
    failed, offline = ResourceState.FAILED, ResourceState.OFFLINE
    assert ends == {
        (pending, pending),
        (online, online),
        *((failed, dependent) for dependent in (pending, failed, offline)),
    }
    assert Status.ERROR_SUCCESS not in {one.status for one in outcomes if one.logged}


def test_a_failed_restore_does_not_stop_a_dependent_that_is_online(cluster: Driver) -> None:
    cluster.write("N1", KEY, "first")
    cluster.control("Disk", ADD, KEY)
    cluster.do(OnlineClusterResource("App"))
    cluster.state = fail(Transition(cluster.state), DISK).state
    cluster.do(RegOpenKeyEx("N1", KEY))
    failures = [end for end in cluster.outcomes(OnlineClusterResource("Disk")) if end.logged]

    assert {end.state.resources[APP].state for end in failures} == {ONLINE}


def test_a_move_is_completed_once_its_resources_are_online(cluster: Driver) -> None:
    cluster.do(OnlineClusterResource("App"))
    outcomes = cluster.outcomes(MoveClusterGroup("GA", "N2"))
    (completed,) = (end for end in outcomes if end.is_completed)

    assert completed.status is Status.ERROR_SUCCESS
    assert completed.state.resources[APP].state is ONLINE


@pytest.mark.rule("CKPT-MOVE-GROUP")
def test_move_follows_dependency_order(cluster: Driver) -> None:
    """Dependents go offline first, and dependencies come online first."""
    cluster.do(OnlineClusterResource("App"))
    outcome = cluster.do(MoveClusterGroup("GA", "N2"))

    assert started(outcome.moves, "complete_offline") == [APP, NAME, DISK]
    assert started(outcome.moves, "complete_online") == [DISK, NAME, APP]


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_service_starts_dependencies_first(cluster: Driver) -> None:
    cluster.do(OnlineClusterResource("App"))
    for name in ("App", "Name", "Disk"):
        cluster.do(FailClusterResource(name))

    assert not should_auto_start(cluster.state, APP)
    assert not should_auto_start(cluster.state, LONER)
    assert not cluster.can(BringOnline("App"))
    for name in ("Disk", "Name", "App"):
        cluster.do(BringOnline(name))
        assert not should_auto_start(cluster.state, fold(name))
    for name in ("Disk", "Name", "App"):
        cluster.do(DllOnline(name))
    assert states(cluster) == [ONLINE, ONLINE, ONLINE]


def test_dependency_outside_the_group_is_ignored() -> None:
    outside = Resource("B", group="GB")
    inside = Resource("A", group="GA", dependencies=("B",))
    cluster = Driver(MSCS_PAGE_RULES, inside, outside)

    assert in_dependency_order(cluster.state, fold("GA")) == [fold("A")]


def test_shared_dependency_starts_first_and_only_once() -> None:
    top = Resource("Top", group="GA", dependencies=("Left", "Right"))
    sides = [Resource(name, group="GA", dependencies=("Base",)) for name in ("Left", "Right")]
    cluster = Driver(MSCS_PAGE_RULES, top, *sides, Resource("Base", group="GA"))

    assert resources_to_start(cluster.state, fold("Top")) == [
        fold(n) for n in ("Base", "Left", "Right", "Top")
    ]
