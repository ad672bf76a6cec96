"""A wrong state is blamed on the request's rule, and wrong data on the rule that last wrote it."""

import pytest

from clusckpt.oracle import replay
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.register import RuleID

KEY = "Software\\App"
RESOURCE = Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(KEY),))
CLUSTER = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (RESOURCE,))
HEADER = Header(TRACE_FORMAT, CLUSTER, registry={"N1": {KEY: {"v": 1}}})
ONLINE, OFFLINE = OnlineClusterResource("R"), OfflineClusterResource("R")
ADD = ClusterResourceControl("R", "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", "Software")


def seen(state: str) -> Observation:
    """Return an observation of the resource's state."""
    return Observation(states={"R": state})


NO_COPY = Observation(stored={"R": {KEY: None}})
OTHER_COPY = Observation(stored={"R": {KEY: {KEY: {"v": 7}}}})


@pytest.mark.parametrize(
    ("before", "event", "observed", "rule"),
    [
        ((), ONLINE, seen("Offline"), RuleID.ONLINE_STATES),
        ((ONLINE,), OFFLINE, seen("Failed"), RuleID.OFFLINE_STATES),
        ((ONLINE,), MoveClusterGroup("G", "N2"), seen("Offline"), RuleID.MOVE_GROUP),
        ((ONLINE,), ADD, seen("Failed"), RuleID.NOT_PASSED_TO_DLL),
        ((ONLINE,), RegDeleteTree("N1", KEY), NO_COPY, RuleID.ROOT_DELETED),
        ((), ONLINE, OTHER_COPY, RuleID.RESTORE_BEFORE_ONLINE),
        ((), RegSetValueEx("N1", KEY, "v", 7), OTHER_COPY, RuleID.OFFLINE_OVERWRITTEN),
    ],
)
def test_wrong_observation_is_blamed_on_the_expected_rule(
    before: tuple[AnyEvent, ...], event: AnyEvent, observed: Observation, rule: RuleID
) -> None:
    """A state or a stored copy is wrong after the last event."""
    lines = [TraceLine(at, one) for at, one in enumerate(before, start=2)]
    report = replay(HEADER, [*lines, TraceLine(9, event, observed=observed)], MSCS_PAGE_RULES)

    assert report.violation is not None
    assert (report.violation.line, report.violation.rule) == (9, rule)
