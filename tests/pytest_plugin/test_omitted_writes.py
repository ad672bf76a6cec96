"""A test with `saw` is told when its read could not have shown a lost write."""

from random import Random

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, ReferenceCluster
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.pytest_plugin.omitted_writes import find_omissions
from clusckpt.testkit.systems.methods import event_of
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from tests.support.messages import assert_facts
from tests.support.oracle.factored.traces import random_trace
from tests.support.stateful.full_replicator import FullReplicator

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
RESULTS = {
    "write move empty": "undecided",
    "write move no-keys": "undecided",
    "write move port-1": "undecided",
    "write move-away empty": "undecided",
    "write move empty back size-N1": "undecided",
    "write write-denied move empty": "undecided",
    "write write-3-on-N2 move empty": "undecided",
    "write wait crash empty": "undecided",
    "write wait write crash empty": "undecided",
    "write-stored crash empty": "undecided",
    "write-at-1 move-at-3 empty": "undecided",
    "write-at-1 crash-at-900 empty": "undecided",
    "remove write-32 add-32 move empty-32": "undecided",
    "write write-port move port-2": "note",
    "write offline write-port move online port-1": "note",  # It tests rule 2.
    "write move": "",
    "write no-keys move": "",
    "write move size": "",
    "write move empty size": "",
    "write move other-key": "",
    "write move back empty-N1": "",
    "write write-on-N2 move empty": "",
    "write move write-3-on-N2 empty": "",
    "write delete move empty": "",
    "write crash empty": "",
    "write died move online empty": "",
    "write wait write-3 crash empty": "",
    "write offline lose-copy move online no-keys": "",
    "write remove move no-keys": "",
    "write-denied move empty": "",
    "write-unknown move empty": "",
    "write-32 move no-keys": "",
    "write-at-1 move-at-1 empty": "",
}


def recorded(steps, cluster=None, **options):
    oracle = CheckpointOracle(**options)
    oracle.begin(cluster or SmallCluster())
    for step in ["online", *steps.split()]:
        oracle.saw(**STEPS[step])
    return oracle


def result_of(oracle):
    oracle.check()
    if oracle.undecided_reason:
        return "undecided"
    return "note" if oracle.omission_notes else ""


@pytest.mark.parametrize("steps", RESULTS)
def test_result(steps):
    assert result_of(recorded(steps)) == RESULTS[steps]


def test_a_write_must_be_due_under_every_reading():
    assert result_of(recorded("write crash empty", readings=[MSCS_PAGE])) == "undecided"
    assert not result_of(recorded("write crash empty", readings=[MSCS_PAGE, WINDOWS_OBSERVED]))


def test_a_write_is_due_only_on_the_known_target_of_a_failover():
    oracle = recorded("write wait crash no-keys", SmallCluster(nodes=["N1", "N2", "N3"]))
    before = result_of(oracle)
    oracle.saw(**STEPS["no-keys"], owners={"G": "N2"})

    assert (before, result_of(oracle)) == ("", "undecided")


def test_an_expected_violation_or_a_watched_object_leaves_only_the_note():
    expecting = recorded("write move")
    with expecting.breaks("CKPT-RESTORE-BEFORE-ONLINE"):
        expecting.saw(**STEPS["port-2"])
    watching = recorded("write move empty")
    watching.watch(ReferenceCluster).online("SQL")
    watching.close()

    assert (result_of(expecting), result_of(watching)) == ("note", "note")


@pytest.mark.parametrize(
    ("steps", "options", "outcomes", "verdict"),
    [
        ("write move empty", [], {"passed": 1, "warnings": 1}, "undecided"),
        ("write move empty", ["--clusckpt-fail-undecided"], {"failed": 1}, "undecided"),
        ("write write-port move port-2", ["--clusckpt-fail-undecided"], {"passed": 1}, "conforms"),
    ],
)
def test_pytest_names_the_value_and_the_remedy(pytester, steps, options, outcomes, verdict):
    pytester.makepyfile(f"""
        def test_it(checkpoint_cluster, checkpoint_oracle):
            checkpoint_oracle.begin(checkpoint_cluster)
            for step in {[STEPS[step] for step in ["online", *steps.split()]]}:
                checkpoint_oracle.saw(**step)
    """)
    result = pytester.runpytest_inprocess("-W", "default", "--tb=no", *options)

    result.assert_outcomes(**outcomes)
    assert_facts(result.stdout.str(), f"checked: 1 {verdict}", '"Size"', "exact=True", "None")


def test_any_call_can_be_followed_without_its_status():
    for random in map(Random, range(60)):
        header, lines = random_trace(random, WINDOWS_OBSERVED_RULES, 14)
        bare = tuple(TraceLine(line.number, line.event) for line in lines)

        assert find_omissions(Trace(header, bare), [WINDOWS_OBSERVED]).notes == ()


def random_call(random):
    node = random.choice(["N1", "N2"])
    name = random.choice(["PORT", "SIZE"])
    write = "set_value", node, KEY, name, random.choice([2, 3])
    others = [("online", "SQL"), ("offline", "SQL"), ("wait",), ("delete_value", node, KEY, name)]
    return random.choice([*[write, ("move", "G", node)] * 3, *others])


@pytest.mark.parametrize("random", [*map(Random, range(2))])
def test_the_note_names_what_a_start_has_written_on_a_plain_cluster(random):
    cluster = SmallCluster()
    counts = set()
    for _ in range(150):
        calls = [("online", "SQL"), *(random_call(random) for _ in range(12))]
        system = FullReplicator(*cluster.initial)
        restored = set()
        for method, *arguments in calls:
            before = system.read_key("N2", KEY) or {}
            getattr(system, method)(*arguments)
            after = system.read_key("N2", KEY) or {}
            restored &= after.items()
            if method != "set_value":
                restored |= after.items() - before.items() - {("PORT", 1)}
        *lines, last = (
            TraceLine(number, event_of(*call)) for number, call in enumerate([*calls, ["wait"]], 2)
        )
        last = TraceLine(last.number, last.event, observed=Observation(registry={"N2": {}}))
        found = find_omissions(Trace(cluster.header, (*lines, last)), [WINDOWS_OBSERVED])
        named = {name for name in ("PORT", "SIZE") if name in "".join(found.notes)}
        counts.add(len(named))

        assert named == {name for name, _ in restored}, calls
    assert counts == {0, 1, 2}
