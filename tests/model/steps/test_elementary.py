"""Tests for the guards and effects of the elementary steps."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, Transition
from clusckpt_model.steps.elementary import (
    begin_online,
    can_host,
    complete_online,
    crash,
    delete,
    enter_state,
    fail,
    join,
    may_begin_online,
    may_complete_online,
    set_persistent_state,
    sorted_checkpoints,
    stop_resource,
    terminate,
)
from clusckpt_model.steps.restore import try_restore
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import CryptGenKey
from tests.support.model.drive import ADD, ADD_CRYPTO, Driver, rules_with

A, B, GA, N1, N2 = fold("A"), fold("B"), fold("GA"), fold("N1"), fold("N2")
KEY = "Software\\Acme"
PAGE = MSCS_PAGE_RULES


@pytest.fixture
def cluster() -> Driver:
    """A cluster in which A has a root and a container on N1."""
    driver = Driver()
    driver.write("N1", KEY, "first")
    driver.do(CryptGenKey("N1", "1\\\\Box", "k1"))
    driver.control("A", ADD, KEY)
    driver.control("A", ADD_CRYPTO, "1\\\\Box")
    return driver


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_only_stopped_resource_can_begin_online(cluster: Driver) -> None:
    """A stopped resource on an active owner can begin to come online; a running one cannot."""
    assert may_begin_online(cluster.state, A)
    pending = begin_online(Transition(cluster.state), A).state
    assert not may_begin_online(pending, A)
    assert may_begin_online(fail(Transition(pending), A).state, A)
    assert not may_begin_online(crash(Transition(cluster.state), N1).state, A)


def test_online_requires_a_possible_owner() -> None:
    cluster = Driver(PAGE, Resource("A", group="GA", possible_owners=("N2",)))

    assert not may_begin_online(cluster.state, A)


def test_dll_online_waits_for_every_restore(cluster: Driver) -> None:
    transition = begin_online(Transition(cluster.state), A)
    assert not may_complete_online(PAGE, cluster.state, A)
    for entry in sorted_checkpoints(cluster.state.resources[A]):
        assert not may_complete_online(PAGE, transition.state, A)
        (transition,) = try_restore(PAGE, transition, A, entry)

    assert may_complete_online(PAGE, transition.state, A)
    transition = complete_online(PAGE, transition, A)
    assert transition.state.resources[A].state is ResourceState.ONLINE
    assert [move.action for move in transition.moves] == [
        "begin_online",
        "restore",
        "restore",
        "complete_online",
    ]


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_dll_online_waits_for_dependencies() -> None:
    needing = Resource("B", group="GA", dependencies=("A",))
    cluster = Driver(PAGE, Resource("A", group="GA"), needing)
    transition = begin_online(begin_online(Transition(cluster.state), A), B)

    assert not may_complete_online(PAGE, transition.state, B)
    assert may_complete_online(PAGE, complete_online(PAGE, transition, A).state, B)


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_stopping_a_resource_clears_its_restore_progress(cluster: Driver) -> None:
    transition = begin_online(Transition(cluster.state), A)
    (_, root) = sorted_checkpoints(cluster.state.resources[A])
    (transition,) = try_restore(PAGE, transition, A, root)
    for end in (fail(transition, A), terminate(transition, A), crash(transition, N1)):
        resource = end.state.resources[A]

        assert resource == enter_state(resource, resource.state)
        assert end.state.copies == cluster.state.copies
    assert stop_resource(transition.state, A, ResourceState.FAILED) == fail(transition, A).state


@pytest.mark.rule("CKPT-FAILOVER")
def test_crash_takes_resources_on_the_node_offline(cluster: Driver) -> None:
    """Apart from the node and its resources, nothing changes."""
    running = begin_online(Transition(cluster.state), A)
    elsewhere = crash(running, N2)
    here = crash(running, N1)

    assert elsewhere.state.resources == running.state.resources
    assert here.state.resources[A].state is ResourceState.OFFLINE
    assert here.state.nodes[N1].registry == cluster.state.nodes[N1].registry
    assert join(here, N1).state.nodes == cluster.state.nodes


def test_host_must_be_active_possible_owner_of_all_resources() -> None:
    bound = Resource("B", group="GA", possible_owners=("N1",))
    cluster = Driver(PAGE, Resource("A", group="GA"), bound)

    assert can_host(cluster.state, GA, N1)
    assert not can_host(cluster.state, GA, N2)
    assert not can_host(crash(Transition(cluster.state), N1).state, GA, N1)


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_deletion_uses_the_rulebook_clause(cluster: Driver) -> None:
    """A clause of the rulebook determines what is deleted with a resource (A42)."""
    later = rules_with({AmbiguityID.A42: "two-steps"})

    assert len(delete(PAGE, Transition(cluster.state), A).state.copies) == 0
    assert len(delete(later, Transition(cluster.state), A).state.copies) == 2


def test_persistent_state_is_separate_from_resource_state(cluster: Driver) -> None:
    state = set_persistent_state(cluster.state, [A], online=True)

    assert state.resources[A].persistent_online
    assert state.resources[A].state is ResourceState.OFFLINE
    assert not state.resources[B].persistent_online
