"""A test with `saw` is undecided if its reads leave out a value that had to survive."""

from random import Random

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, ReferenceCluster
from clusckpt.oracle.conclusion import Writes
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from tests.support.messages import assert_facts
from tests.support.oracle.factored.traces import random_trace

pytest_plugins = ["pytester"]

KEY = "Software\\Acme"
KEY_32 = "Software\\Wow6432Node\\Acme"
ON = {"states": {"SQL": "Online"}}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "Size", "value": 2}
CODE = {"call": "ClusterResourceControl", "resource": "SQL", "input": KEY}


def read(tree, node="N2", **flags):
    return {"call": "Observe", "registry": {node: tree}, **flags}


STEPS = {
    "write": WRITE,
    "write-3": WRITE | {"value": 3},
    "write-port": WRITE | {"name": "Port"},
    "write-on-N2": WRITE | {"node": "N2"},
    "write-3-on-N2": WRITE | {"node": "N2", "value": 3},
    "write-denied": WRITE | {"value": 4, "returned": 5},
    "write-unknown": WRITE | {"returned": "unknown"},
    "write-32": WRITE | {"view": "32"},
    "write-stored": WRITE | {"stored": {"SQL": {KEY: {KEY: {"Size": 2}}}}},
    "write-at-1": WRITE | {"at": 1, "done": 2},
    "delete": {"call": "RegDeleteValue", "node": "N1", "key": KEY, "name": "SIZE"},
    "add-32": CODE | {"code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT"},
    "remove": CODE | {"code": "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"},
    "wait": {"call": "CaptureDelayPasses"},
    "online": {"call": "OnlineClusterResource", "resource": "SQL", **ON},
    "offline": {"call": "OfflineClusterResource", "resource": "SQL", "returned": 0},
    "died": {"call": "Died", "resource": "SQL"},
    "lose-copy": {"call": "LoseStoredCopy", "resource": "SQL", "checkpoint": KEY},
    "move": {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0},
    "move-away": {"call": "MoveClusterGroup", "group": "G", **ON},
    "move-at-1": {"call": "MoveClusterGroup", "group": "G", "node": "N2", "at": 1, "done": 4},
    "move-at-3": {"call": "MoveClusterGroup", "group": "G", "node": "N2", "at": 3, "done": 4},
    "back": {"call": "MoveClusterGroup", "group": "G", "node": "N1", **ON},
    "crash": {"call": "NodeCrash", "node": "N1", **ON},
    "crash-at-900": {"call": "NodeCrash", "node": "N1", "at": 900, **ON},
    "empty": read({KEY: {}}),
    "empty-32": read({KEY_32: {}}),
    "empty-N1": read({KEY: {}}, "N1"),
    "no-keys": read({}, whole_tree=True),
    "other-key": read({"Software\\Other": None}),
    "port-1": read({KEY: {"Port": 1}}),
    "port-2": read({KEY: {"Port": 2}}),
    "size": read({KEY.upper(): {"SIZE": 2}}),
    "size-N1": read({KEY: {"Size": 2}}, "N1"),
}
OMITTED = 'leaves out "Size"'
RESULTS = {
    "write move empty": OMITTED,
    "write move no-keys": OMITTED,
    "write move port-1": OMITTED,
    "write move-away empty": OMITTED,
    "write move empty back size-N1": "",
    "write write-denied move empty": OMITTED,
    "write write-3-on-N2 move empty": OMITTED,
    "write wait crash empty": OMITTED,
    "write wait write crash empty": OMITTED,
    "write-stored crash empty": OMITTED,
    "write-at-1 move-at-3 empty": OMITTED,
    "write-at-1 crash-at-900 empty": OMITTED,
    "remove write-32 add-32 move empty-32": OMITTED,
    "write write-port move port-2": OMITTED,
    "write offline write-port move online port-1": OMITTED,
    "write move": "no line reads any data",
    "write no-keys move": "",
    "write move size": "",
    "write move empty size": "",
    "write move other-key": "",
    "write move back empty-N1": OMITTED,
    "write write-on-N2 move empty": OMITTED,
    "write move write-3-on-N2 empty": "",
    "write delete move empty": "",
    "write crash empty": "",
    "write died move online empty": "",
    "write wait write-3 crash empty": OMITTED,
    "write offline lose-copy move online no-keys": "",
    "write remove move no-keys": "",
    "write-denied move empty": "",
    "write-unknown move empty": "",
    "write-32 move no-keys": "every write is outside the checkpoints",
    "write-at-1 move-at-1 empty": "",
}


def recorded(steps, cluster=None, **options):
    oracle = CheckpointOracle(**options)
    oracle.begin(cluster or SmallCluster())
    for step in ["online", *steps.split()]:
        oracle.saw(**STEPS[step])
    return oracle


def reason_of(oracle):
    oracle.check()
    return oracle.undecided_reason


@pytest.mark.parametrize("steps", RESULTS)
def test_result(steps):
    reason = reason_of(recorded(steps))

    assert RESULTS[steps] in reason
    assert bool(reason) == bool(RESULTS[steps]), reason


def test_a_write_must_be_due_under_every_reading():
    assert OMITTED in reason_of(recorded("write crash empty", readings=[MSCS_PAGE]))
    assert not reason_of(recorded("write crash empty", readings=[MSCS_PAGE, WINDOWS_OBSERVED]))


def test_a_write_is_due_only_on_the_known_target_of_a_failover():
    oracle = recorded("write wait crash no-keys", SmallCluster(nodes=["N1", "N2", "N3"]))
    assert not reason_of(oracle)

    oracle.saw(**STEPS["no-keys"], owners={"G": "N2"})
    assert OMITTED in reason_of(oracle)


def test_an_expected_violation_ends_the_check_of_its_trace():
    oracle = recorded("write move")
    with oracle.breaks("CKPT-RESTORE-BEFORE-ONLINE"):
        oracle.saw(**STEPS["port-2"])

    assert not reason_of(oracle)


def test_another_trace_does_not_make_up_for_an_ambiguous_read():
    oracle = recorded("write move empty")
    oracle.watch(ReferenceCluster).online("SQL")
    oracle.close()

    assert OMITTED in reason_of(oracle)


def test_following_the_advice_gives_a_verdict():
    partial, whole = recorded("write move"), recorded("write move")
    partial.saw(**STEPS["port-1"], exact=False)

    assert not reason_of(partial)
    with pytest.raises(RuleBroken):
        whole.saw(**STEPS["port-1"], whole_tree=True)


@pytest.mark.parametrize("steps", ["write move empty", "write write-port move port-2"])
def test_pytest_names_the_value_and_the_remedy(pytester, steps):
    pytester.makepyfile(f"""
        def test_it(checkpoint_cluster, checkpoint_oracle):
            checkpoint_oracle.begin(checkpoint_cluster)
            for step in {[STEPS[step] for step in ["online", *steps.split()]]}:
                checkpoint_oracle.saw(**step)
    """)
    result = pytester.runpytest_inprocess("--tb=short")

    result.assert_outcomes(failed=1)
    assert_facts(
        result.stdout.str(), OMITTED, "whole_tree=True", "exact=False", "checked: 1 undecided"
    )


def test_any_call_can_be_followed_without_its_status():
    for random in map(Random, range(60)):
        header, lines = random_trace(random, WINDOWS_OBSERVED_RULES, 14)
        bare = tuple(TraceLine(line.number, line.event) for line in lines)

        assert not Writes(header).follow_all(bare).omissions
