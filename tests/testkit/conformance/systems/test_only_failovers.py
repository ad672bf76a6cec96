"""If a system can only fail over, `conform` advises a suite that may crash a node."""

import clusckpt
from tests.support.messages import assert_facts
from tests.support.testkit.conformance.faulty_system import DeafParty

CALLS = (
    "OnlineClusterResource",
    "OfflineClusterResource",
    "RegSetValueEx",
    "RegDeleteTree",
    "ClusterResourceControl",
    "NodeCrash",
)


def test_the_quick_suite_needs_permission_to_crash_a_node():
    system = DeafParty(*CALLS)

    report = clusckpt.conform(system, readings=["mscs-page"], suite="quick")

    assert report.verdict == "undecided"
    assert_facts(" ".join(report.undecided_because), "without MoveClusterGroup", "may crash a node")
