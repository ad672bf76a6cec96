"""As an open choice, an early restore (A30, A31) is optional."""

import pytest

from clusckpt.oracle.common.policy import varied, with_choice
from clusckpt_model.initial import initial_state
from clusckpt_model.registry import find
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_model.steps import step
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header

CAPTURE = [
    events.OnlineClusterResource("R"),
    events.RegSetValueEx("N1", "App", "v", 2),
    events.CaptureDelayPasses(),
]


@pytest.mark.parametrize(
    ("choice", "calls", "other_root", "arrives"),
    [
        ("A30 at-move", [events.MoveClusterGroup("G", "N2")], "Other", {False, True}),
        ("A31 eager", CAPTURE, "Other", {False, True}),
        ("A31 eager", CAPTURE, "App", {False, True}),
    ],
)
def test_an_early_restore_is_permitted_and_never_required(choice, calls, other_root, arrives):
    rules = varied(
        WINDOWS_OBSERVED_RULES, with_choice(WINDOWS_OBSERVED_RULES.reading, *choice.split())
    )
    resources = tuple(
        Resource(name, "G", registry_checkpoints=(RegistryCheckpoint(root),))
        for name, root in (("R", "App"), ("Q", other_root))
    )
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), resources)
    states = {initial_state(Header(TRACE_FORMAT, cluster, registry={"N1": {"App": {"v": 1}}}))}
    for call in calls:
        ends = [end for state in states for end in step(state, call, rules)]
        states = {end.state for end in ends if end.status.name == "ERROR_SUCCESS"}

    assert {find(state.nodes["N2"].registry, ("App",)) is not None for state in states} == arrives


@pytest.mark.parametrize(("other_root", "seen"), [("App", {9}), ("Other", {9, 2})])
def test_an_open_choice_sends_no_copy_to_a_running_instance(other_root, seen):
    rules = varied(
        WINDOWS_OBSERVED_RULES, with_choice(WINDOWS_OBSERVED_RULES.reading, "A31", "eager")
    )
    resources = tuple(
        Resource(name, group, registry_checkpoints=(RegistryCheckpoint(root),))
        for name, group, root in (("R", "G", "App"), ("Q", "H", other_root))
    )
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"), Group("H", "N2")), resources)
    registry = {"N1": {"App": {"v": 9}}, "N2": {"App": {"v": 9}}}
    states = {initial_state(Header(TRACE_FORMAT, cluster, registry=registry))}
    for call in [events.OnlineClusterResource("Q"), *CAPTURE]:
        ends = [end for state in states for end in step(state, call, rules)]
        states = {end.state for end in ends if end.status.name == "ERROR_SUCCESS"}
    keys = [find(state.nodes["N2"].registry, ("App",)) for state in states]

    assert {key.values["V"].content[0] for key in keys} == seen
