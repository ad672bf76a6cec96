"""`ModelSystem` completes pending steps after a call, and sorts outcomes reproducibly."""

import os
import subprocess
import sys

import pytest

from clusckpt import MSCS_PAGE_RULES, ReferenceCluster, step
from clusckpt.examples import two_nodes
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.registry import RegistryKey, Value, put_key
from clusckpt_model.settling import canonical_text, settle
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.adapter import ObserveParams, ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    CaptureDelayPasses,
    ClusterResourceControl,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.model.drive import rules_with

KEY = "Software\\Acme"
START = ResetParams(
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", "N1", ("N1",)),),
        (
            Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(KEY),)),
            Resource("S", "G", dependencies=("R",)),
        ),
    ),
    registry={"N1": {KEY: {"Mode": 1}}},
)


def started() -> ModelSystem:
    """A model whose resources are online on N1."""
    system = ModelSystem(WINDOWS_OBSERVED)
    system.reset(START)
    system.call(OnlineClusterResource("S"))
    return system


def states(system: ModelSystem) -> dict[str, str]:
    """The states of the resources, and who owns the group."""
    seen = system.observe(ObserveParams(states=("R", "S"), owners=("G",)))
    return seen.states | seen.owners


def stored(system: ModelSystem) -> object:
    """The value in the stored copy."""
    seen = system.observe(ObserveParams(stored={"R": {KEY: {KEY: ("Mode",)}}}))
    tree = seen.stored["R"][KEY]
    return None if tree is None else (tree[KEY] or {})["Mode"]


def test_failover_and_failback_complete() -> None:
    """After a crash, the group is online on the other node; it returns when the first rejoins."""
    system = started()
    system.call(NodeCrash("N1"))
    after_crash = states(system)
    system.call(NodeJoin("N1"))

    assert after_crash == {"R": "Online", "S": "Online", "G": "N2"}
    assert states(system) == {"R": "Online", "S": "Online", "G": "N1"}


def test_resource_taken_offline_stays_offline() -> None:
    """The Cluster service does not restart it."""
    system = started()
    system.call(OfflineClusterResource("R"))

    assert states(system) == {"R": "Offline", "S": "Offline", "G": "N1"}


def test_timer_capture_happens_only_after_the_delay() -> None:
    system = started()
    system.call(RegSetValueEx("N1", KEY, "Mode", 2))
    before = stored(system)
    system.call(CaptureDelayPasses())

    assert (before, stored(system)) == (1, 2)


def test_a_stop_completes_with_its_save() -> None:
    """Unlike a timer capture, the save of a resource that is going offline needs no delay."""
    stop = OfflineClusterResource("R")

    def slowest(state, event, rules):
        outcomes = step(state, event, rules)
        unsaved = frozenset(
            found
            for found in outcomes
            if found.status.name == "ERROR_IO_PENDING" and not found.state.resources["R"].saved
        )
        return unsaved if event == stop else outcomes

    rules = rules_with({AmbiguityID.A2: "saved", AmbiguityID.A3: "either"}, WINDOWS_OBSERVED)
    system = ModelSystem(rules, behaviour=slowest)
    system.reset(START)
    system.call(OnlineClusterResource("R"))
    system.call(RegSetValueEx("N1", KEY, "Mode", 2))
    system.call(stop)

    assert (states(system)["R"], stored(system)) == ("Offline", 2)


def test_equal_sets_and_maps_serialize_identically() -> None:
    """Insertion order does not affect the text."""
    names = [f"name {number}" for number in range(50)]
    shuffled = names[::-1]

    assert canonical_text(frozenset(names)) == canonical_text(frozenset(shuffled))
    assert canonical_text(dict.fromkeys(names)) == canonical_text(dict.fromkeys(shuffled))
    assert canonical_text(tuple(names)) != canonical_text(tuple(shuffled))


def test_equal_trees_serialize_identically() -> None:
    """Neither the order of a map nor a cached hash affects the text."""

    def tree(names: list[str]) -> RegistryKey:
        key = RegistryKey()
        for name in names:
            key = put_key(key, (name, "Sub"), RegistryKey()).with_value(Value(name, 3, b"1"))
        return key

    names = [f"name {number}" for number in range(20)]
    text = canonical_text(tree(names))

    assert str(sorted(names)) in text
    assert str(hash(tree(names))) not in text
    assert text == canonical_text(tree(names[::-1])) != canonical_text(tree(names[1:]))


@pytest.mark.gate
def test_outcomes_serialize_identically_in_every_process() -> None:
    """Otherwise the same seed would select other outcomes in the next run."""
    program = """
from clusckpt import step
from clusckpt.examples import two_nodes
from clusckpt_model.settling import canonical_text
from clusckpt_spec.formats.events import RegSetValueEx

state = two_nodes()
for number in range(20):
    write = RegSetValueEx("N1", f"Key {number % 4}", f"Value {number}", number)
    outcome = min(step(state, write), key=canonical_text)
    state = outcome.state
print(canonical_text(outcome))
"""
    first, second = (
        subprocess.check_output(  # noqa: S603 - our own program
            [sys.executable, "-c", program], env=os.environ | {"PYTHONHASHSEED": seed}, text=True
        )
        for seed in "12"
    )

    assert "Value 19" in first
    assert first == second


def test_a_step_that_turns_out_impossible_is_skipped() -> None:
    crash = NodeCrash("N1")
    (crashed,) = step(two_nodes(), crash)

    assert settle(crashed, crash, MSCS_PAGE_RULES, lambda *_: None)[0] == crashed.state


def test_roots_of_one_name_in_two_views_are_both_restored() -> None:
    views = {KEY: {"v": 64}, "Software\\Wow6432Node\\Acme": {"v": 32}}
    reading = rules_with({AmbiguityID.A10: "native-first-only"}, WINDOWS_OBSERVED).reading
    cluster = ReferenceCluster(None, {"N1": views}, resources={"R": []}, reading=reading)
    for suffix in ("_32BIT", ""):
        code = f"CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT{suffix}"
        cluster.perform(ClusterResourceControl("R", code, KEY))
    cluster.online("R")
    cluster.wait()
    cluster.crash("N1")

    assert cluster.state("R") == "Online"
    assert {key: cluster.read_key("N2", key) for key in views} == views


def test_a_request_for_one_resource_starts_no_failover() -> None:
    """In the same state, a crash does start one."""
    asked = []

    def record(_state, event):
        asked.append(event)

    (crashed,) = step(two_nodes(), crash := NodeCrash("N1"))
    settle(crashed, crash, MSCS_PAGE_RULES, record)
    after_a_crash = len(asked)
    settle(crashed, OnlineClusterResource("A"), MSCS_PAGE_RULES, record)

    assert len(asked) == after_a_crash > 0


def test_a_restore_that_a_dependency_undoes_is_repeated_after_a_crash():
    roots = (RegistryCheckpoint("Software\\App"),)
    resources = (
        Resource("R1", "G", dependencies=("R2",), registry_checkpoints=roots),
        Resource("R2", "G", registry_checkpoints=roots),
    )
    cluster = ReferenceCluster(
        Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), resources), {}
    )
    cluster.online("R1")
    cluster.set_value("N1", "Software\\App", "Port", 2)
    cluster.wait()
    cluster.crash("N1")

    assert (cluster.state("R1"), cluster.state("R2")) == ("Online", "Online")
