"""A feature, a pair of features or a rule counts only where it could have changed a response."""

import pytest
from msgspec.structs import replace

from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.generators.swarm import Feature, Swarm, pairs_of
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.feature_coverage import covered_items
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID

ROOT, SUB, BESIDE = "Software\\App", "Software\\App\\Sub", "Software\\App2"
TREE = {ROOT: {"Port": 1}, SUB: {"Port": 1}, BESIDE: {"Port": 1}}
START = ResetParams(
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", "N1"),),
        (Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(ROOT),)),),
    ),
    {"N1": TREE, "N2": TREE},
)
ONLINE, OFFLINE = events.OnlineClusterResource("R"), events.OfflineClusterResource("R")
WAIT, MOVE, CRASH = (
    events.CaptureDelayPasses(),
    events.MoveClusterGroup("G", "N2"),
    events.NodeCrash("N1"),
)
FULL, FREED = events.QuorumChange("full"), events.QuorumChange("online")
BINARY = RawValue("REG_BINARY", "00ff")


def write(value=2, key=ROOT, name="Port", node="N1"):
    """Return a call that sets a value."""
    return events.RegSetValueEx(node, key, name, value)


def deny(key=SUB, node="N1", *, writable=False):
    """Return a call that denies write access."""
    return events.RegSetKeySecurity(node, key, writable)


def control(verb, key):
    """Return a call that adds or removes a root."""
    return events.ClusterResourceControl("R", f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT", key)


def session_of(observes=("registry", "states", "owners")):
    """Return a session on the model, which by default hides its stored copies."""
    system = ModelSystem(WINDOWS_OBSERVED)
    capabilities = replace(system.initialize(), observes=observes)
    return session_for(system, capabilities, Plan((WINDOWS_OBSERVED,)))


@pytest.mark.parametrize(
    ("name", "covering", "others"),
    [
        (
            "REG_BINARY",
            [ONLINE, write(BINARY), MOVE],
            [
                [ONLINE, write(BINARY), WAIT],
                [ONLINE, write(BINARY), write(), MOVE],
                [write(BINARY), ONLINE, MOVE],
                [ONLINE, write(BINARY, BESIDE), MOVE],
            ],
        ),
        (
            "a denied subkey at a capture",
            [ONLINE, deny(), write(), WAIT, CRASH],
            [
                [ONLINE, deny(ROOT), write(), WAIT, CRASH],
                [ONLINE, deny(node="N2"), write(), WAIT, CRASH],
                [ONLINE, deny(), deny(writable=True), write(), WAIT, CRASH],
                [ONLINE, deny(), events.RegDeleteTree("N1", SUB), write(), WAIT, CRASH],
                [ONLINE, deny(f"{ROOT}\\Missing"), write(), WAIT, CRASH],
                [ONLINE, deny(), write(), WAIT],
            ],
        ),
        (
            "an open subkey at a restore",
            [ONLINE, events.RegOpenKeyEx("N2", SUB), write(), MOVE],
            [
                [ONLINE, events.RegOpenKeyEx("N1", SUB), write(), MOVE],
                [events.RegOpenKeyEx("N1", BESIDE), write(), ONLINE],
                [ONLINE, events.RegOpenKeyEx("N1", SUB), ONLINE],
            ],
        ),
        (
            "a change while offline",
            [write(), ONLINE],
            [[ONLINE, OFFLINE, ONLINE, write(), OFFLINE, ONLINE, MOVE]],
        ),
        (
            "a move",
            [ONLINE, write(), MOVE],
            [[ONLINE, events.MoveClusterGroup("G", "N1"), write(), WAIT, CRASH]],
        ),
        ("a crash after a change", [ONLINE, write(), WAIT, CRASH], [[ONLINE, write(1), CRASH]]),
        (
            "an unwritable quorum",
            [ONLINE, FULL, write(), FREED, MOVE],
            [[ONLINE, FULL, FREED, write(), MOVE], [ONLINE, write(), FULL, FREED, MOVE]],
        ),
    ],
)
def test_a_feature_counts_only_if_its_effect_was_observed(name, covering, others):
    """Each of the other programs has the same kinds of calls."""

    def is_covered(calls):
        lines = session_of().run_program(Program(START, tuple(calls))).trace.lines
        return name in {item.name for item in covered_items(START, lines)}

    assert [*map(is_covered, [covering, *others])] == [True] + [False] * len(others)


@pytest.mark.parametrize("observes", [("registry", "states"), ("registry", "states", "stored")])
@pytest.mark.parametrize(
    ("rule", "testing", "other"),
    [
        (RuleID.KB_CAPTURE_ONLINE, [ONLINE, write(), WAIT, CRASH], [write(), WAIT]),
        (RuleID.KB_RESTORE_AT_ONLINE, [write(), ONLINE], [ONLINE]),
        (RuleID.TREE_REPLACED, [write(name="Extra"), ONLINE], [write(), ONLINE]),
        (
            RuleID.TREE_REPLACED,
            [write(key=f"{SUB}2"), ONLINE],
            [events.RegDeleteTree("N1", SUB), ONLINE],
        ),
        (
            RuleID.ROOT_DELETED,
            [ONLINE, events.RegDeleteTree("N1", ROOT), WAIT, OFFLINE, ONLINE],
            [events.RegDeleteTree("N1", ROOT), WAIT, ONLINE],
        ),
        (RuleID.NAMES_CASELESS, [control("DELETE", ROOT.upper())], [control("DELETE", ROOT)]),
    ],
)
def test_a_rule_that_is_reported_under_another_name_is_tested(rule, testing, other, observes):
    """It does not get the credit of the other rule, unless it only restates that rule."""
    session = session_of(observes)

    assert rule in session.run_program(Program(START, tuple(testing))).tested
    assert rule not in session.run_program(Program(START, tuple(other))).tested


def swarm_run(features, observes):
    """Return the session and the covered pairs after one program with these features."""
    session = session_of(observes)
    swarm = Swarm(session.capabilities, seed=0)
    swarm._features = features  # noqa: SLF001
    swarm.restart()
    swarm.record(session.run_program(swarm.program()))
    return session, swarm.covered


def test_a_pair_with_a_denial_has_a_capture_that_meets_it():
    """The denial lasts while the program writes."""
    features = [Feature.DENIED_KEY, Feature.BURST]
    session, covered = swarm_run(features, ("registry", "states"))

    assert covered == pairs_of(features)
    assert "a denied subkey at a capture" in {item.name for item in session.tried}


def test_no_pair_is_covered_if_no_data_is_observed():
    """The calls were made, but no capture or restore could have changed a response."""
    assert swarm_run([Feature.MOVE, Feature.BURST], ("states",))[1] == set()
