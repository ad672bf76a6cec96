"""Tests for bringing several resources fully online or offline in one call."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, Transition
from clusckpt_model.steps.dependencies import all_offline, all_online
from clusckpt_model.steps.elementary import begin_online
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import OnlineClusterResource
from tests.support.model.drive import ADD, Driver, rules_with

A, B = fold("A"), fold("B")
KEY, INNER = "Software\\Acme", "Software\\Acme\\Inner"
MEMBERS = (Resource("A", group="GA"), Resource("B", group="GA"))


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_only_pending_resources_come_online() -> None:
    cluster = Driver(MSCS_PAGE_RULES, *MEMBERS)
    (end,) = all_online(cluster.rules, begin_online(Transition(cluster.state), A), [A, B])

    assert end.state.resources[A].state is ResourceState.ONLINE
    assert end.state.resources[B].state is ResourceState.OFFLINE


def test_every_restore_outcome_carries_to_the_next_resource() -> None:
    cluster = Driver(MSCS_PAGE_RULES, *MEMBERS)
    cluster.write("N1", INNER, "outer")
    cluster.control("A", ADD, KEY)
    cluster.write("N1", INNER, "inner")
    cluster.control("A", ADD, INNER)
    transition = begin_online(begin_online(Transition(cluster.state), A), B)
    ends = all_online(cluster.rules, transition, [A, B])

    assert len(ends) == 2
    assert {end.state.resources[B].state for end in ends} == {ResourceState.ONLINE}


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_running_resources_go_offline_with_required_saves() -> None:
    """Running resources go offline with every save that the reading asks for (A2, A3)."""
    rules = rules_with({AmbiguityID.A2: "saved", AmbiguityID.A3: "either"})
    cluster = Driver(rules, *MEMBERS)
    cluster.write("N1", KEY, "first")
    cluster.control("A", ADD, KEY)
    cluster.do(OnlineClusterResource("A"))
    transition = all_offline(rules, Transition(cluster.state), [A, B])

    assert [move.action for move in transition.moves] == [
        "begin_offline",
        "save",
        "complete_offline",
    ]
    assert transition.state.resources[A].state is ResourceState.OFFLINE
