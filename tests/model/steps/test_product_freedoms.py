"""With `of_product`, the model also allows what no document forbids, and without it does not."""

from dataclasses import replace

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import KB174070_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_model.steps.internal import capturable
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from tests.support.model.drive import ADD, ADD_CRYPTO, Driver, rules_with, with_root

KEY, BOX = "Software\\Acme", "1\\\\Box"

pytestmark = pytest.mark.parametrize("of_product", [False, True])


def states_after(cluster, event, status=Status.ERROR_SUCCESS):
    """Return the states after an event that returns a status."""
    return {outcome.state for outcome in cluster.outcomes(event) if outcome.status is status}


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


def test_adding_a_missing_key_may_store_nothing(of_product):
    cluster = Driver(replace(rules_with({AmbiguityID.A6: "succeeds-empty"}), of_product=of_product))
    states = states_after(cluster, events.ClusterResourceControl("A", ADD, KEY))

    assert {len(state.copies) for state in states} == {1, *[0] * of_product}


def stale_peer(of_product):
    """Return a cluster that replicates eagerly, after N2 has overwritten what it received."""
    cluster = with_root(replace(rules_with({AmbiguityID.A31: "eager"}), of_product=of_product))
    cluster.do(events.OnlineClusterResource("A"))
    cluster.write("N2", KEY, "local")
    return cluster


def test_an_unchanged_copy_may_be_replicated_again(of_product):
    states = states_after(stale_peer(of_product), events.CaptureCheckpoint("A", KEY))

    assert any(state.registry("N2")[KEY]["v"] == "first" for state in states) is of_product


def test_replication_may_skip_a_node_whose_key_is_open(of_product):
    cluster = stale_peer(of_product)
    cluster.do(events.RegOpenKeyEx("N2", KEY))
    cluster.write("N1", KEY, "second")

    assert cluster.value("N2", KEY) == ("local" if of_product else "second")
