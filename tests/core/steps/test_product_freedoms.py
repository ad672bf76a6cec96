"""With `of_product`, the model also allows what no document forbids, and without it does not."""

from dataclasses import replace

import pytest

from clusckpt.core.names import fold
from clusckpt.core.rules import KB174070_RULES, MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt.core.steps.internal import capturable
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Resource
from tests.drive import ADD_CRYPTO, Driver, rules_with, with_root

KEY, BOX = "Software\\Acme", "1\\\\Box"

pytestmark = pytest.mark.parametrize("of_product", [False, True])


def states_after(cluster, event, status=Status.ERROR_SUCCESS):
    """Return the states after an event that returns a status."""
    return {outcome.state for outcome in cluster.outcomes(event) if outcome.status is status}


def test_a_request_may_change_the_persistent_state_of_other_resources(of_product):
    rules = replace(MSCS_PAGE_RULES, of_product=of_product)
    cluster = Driver(rules, Resource("A", "GA"), Resource("B", "GA", dependencies=("A",)))
    started = states_after(cluster, events.OnlineClusterResource("B"))
    cluster.state = next(iter(started))
    stopped = states_after(cluster, events.OfflineClusterResource("A"))

    assert {state.resources[fold("A")].persistent_online for state in started} == {
        False,
        of_product,
    }
    assert {state.resources[fold("B")].persistent_online for state in stopped} == {
        True,
        not of_product,
    }


def test_a_move_may_succeed_before_its_resources_are_online(of_product):
    cluster = with_root(replace(MSCS_PAGE_RULES, of_product=of_product))
    cluster.do(events.OnlineClusterResource("A"))
    moved = states_after(cluster, events.MoveClusterGroup("GA", "N2"))

    assert (
        ResourceState.ONLINE_PENDING in {state.resources[fold("A")].state for state in moved}
    ) is of_product


def test_a_failed_online_may_return_before_any_restore(of_product):
    cluster = with_root(replace(rules_with({AmbiguityID.A25: "fatal"}), of_product=of_product))
    cluster.do(events.RegOpenKeyEx("N1", KEY))
    failed = states_after(cluster, events.OnlineClusterResource("A"), Status.UNSPECIFIED_FAILURE)

    assert {state.resources[fold("A")].state for state in failed} == {
        ResourceState.FAILED,
        *[ResourceState.ONLINE_PENDING] * of_product,
    }


def test_a_lost_copy_may_be_captured_again_without_a_change(of_product):
    cluster = with_root(replace(WINDOWS_OBSERVED_RULES, of_product=of_product))
    cluster.do(events.OnlineClusterResource("A"))
    cluster.do(events.LoseStoredCopy("A", KEY))

    assert len(capturable(cluster.rules, cluster.state, fold("A"))) == of_product


def test_an_unmonitored_container_need_not_be_saved_at_offline(of_product):
    rules = rules_with({AmbiguityID.A39: "not-monitored"}, KB174070_RULES.reading)
    cluster = Driver(replace(rules, of_product=of_product))
    cluster.do(events.CryptGenKey("N1", BOX, "old"))
    cluster.control("A", ADD_CRYPTO, BOX)
    cluster.do(events.OnlineClusterResource("A"))
    cluster.do(events.CryptGenKey("N1", BOX, "new"))
    cluster.do(events.OfflineClusterResource("A"))

    assert cluster.copied_keys("A", BOX) == ("old" if of_product else "new")
