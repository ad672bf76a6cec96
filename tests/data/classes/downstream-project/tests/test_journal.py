"""The library: a journal of the replicator is judged afterwards."""

from replicator import Replicator

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind, initial_state, replay, step
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import OnlineClusterResource, RegSetValueEx
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine

ROOT = "Software\\Shop"
SHOP = Resource("Shop", group="G", registry_checkpoints=(RegistryCheckpoint(ROOT),))
CLUSTER = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), (SHOP,))
HEADER = Header(TRACE_FORMAT, CLUSTER, registry={"N1": {ROOT: {"Port": 1}}})


def test_a_start_brings_the_saved_settings_back() -> None:
    """What was changed while the service rested is overwritten, as the rules have it."""
    shop = Replicator(ROOT, "N1")
    shop.write("N1", ROOT, "Port", 1)
    shop.save()
    lines = [TraceLine(2, RegSetValueEx("N1", ROOT, "Port", 2), shop.write("N1", ROOT, "Port", 2))]
    returned, port = shop.start(), shop.read("N1", ROOT, "Port")
    seen = Observation(states={"Shop": "Online"}, registry={"N1": {ROOT: {"Port": port}}})
    lines.append(TraceLine(3, OnlineClusterResource("Shop"), returned, seen))
    report = replay(HEADER, lines, WINDOWS_OBSERVED_RULES)

    assert report.kind is VerdictKind.CONFORMS, report.violation


def test_a_start_returns_what_a_cluster_may_return() -> None:
    """The status is one of those that the rules allow."""
    outcomes = step(initial_state(HEADER), OnlineClusterResource("Shop"), WINDOWS_OBSERVED_RULES)

    assert Replicator(ROOT, "N1").start() in {outcome.status for outcome in outcomes}
