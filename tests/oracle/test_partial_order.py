"""Partial-order reduction loses no state that matches the observation."""

from collections.abc import Sequence
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.oracle import Report, VerdictKind, replay
from clusckpt.oracle.common.candidates import (
    NO_PROVENANCE,
    Candidate,
    apply_event,
    candidate_key,
    closure,
)
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    OfflineClusterResource,
    OnlineClusterResource,
    RegOpenKeyEx,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.readings import READINGS, Reading

NAMES = ("A", "B", "C", "D")


def _header(names: Sequence[str] = NAMES, *, are_tied: bool = False) -> Header:
    """Resources in one group; if they are tied, B needs A, and A and C share a tree."""
    keys = [f"S\\A\\{name}" if are_tied and name == "C" else f"S\\{name}" for name in names]
    resources = tuple(
        Resource(
            name,
            "G",
            dependencies=("A",) if are_tied and name == "B" else (),
            registry_checkpoints=(RegistryCheckpoint(key),),
        )
        for name, key in zip(names, keys, strict=True)
    )
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), resources)
    return Header(TRACE_FORMAT, cluster, registry={"N1": {key: {"v": 0} for key in keys}})


def _moved(states: dict[str, str]) -> Report:
    """Move four resources that were seen online; N2 then has a value that was never written."""
    lines = [
        TraceLine(at, OnlineClusterResource(name), None, Observation({name: "Online"}))
        for at, name in enumerate(NAMES, 2)
    ]
    wrong = Observation(states, registry={"N2": {"S\\A": {"v": 99}}})
    lines.append(TraceLine(6, MoveClusterGroup("G", "N2"), None, wrong))
    return replay(_header(), lines, MSCS_PAGE_RULES)


@pytest.mark.parametrize("states", [{}, dict.fromkeys(NAMES, "Online")])
def test_an_unwritten_value_violates_past_the_state_limit(monkeypatch, states) -> None:
    """It does not matter whether the states were observed."""
    monkeypatch.setattr("clusckpt.oracle.following.factored.component.MAX_PRODUCTS", 12)

    assert _moved(states).kind is VerdictKind.VIOLATES


def test_online_resource_does_not_wait_for_its_dependency() -> None:
    """B came online before A failed, so C, which depends on B, does not wait for A."""
    resources = (Resource("A", "G"), Resource("B", "G", dependencies=("A",)))
    cluster = Cluster(
        CLUSTER_FORMAT,
        ("N1",),
        (Group("G"),),
        (*resources, Resource("C", "G", dependencies=("B",))),
    )
    state = initial_state(Header(TRACE_FORMAT, cluster))
    pending, online = ResourceState.ONLINE_PENDING, ResourceState.ONLINE
    for name, reached in zip("ABC", (pending, online, pending), strict=True):
        resource = replace(state.resources[fold(name)], state=reached)
        state = state.with_resource(fold(name), resource)
    seen = frozenset({fold("B"), fold("C")})
    found = closure([Candidate(state, NO_PROVENANCE)], MSCS_PAGE_RULES, online=seen)

    assert {
        one.state.resources[fold("A")].state for one in found if _are_online(one.state, seen)
    } == {pending, online}


EVENTS: st.SearchStrategy[AnyEvent] = st.one_of(
    st.builds(OnlineClusterResource, st.sampled_from(NAMES[:3])),
    st.builds(OfflineClusterResource, st.sampled_from(NAMES[:3])),
    st.builds(FailClusterResource, st.sampled_from(NAMES[:3])),
    st.builds(MoveClusterGroup, st.just("G"), st.sampled_from(["N1", "N2"])),
    st.builds(RegSetValueEx, st.just("N1"), st.just("S\\C"), st.just("v"), st.integers(1, 2)),
    st.builds(RegOpenKeyEx, st.just("N2"), st.just("S\\A")),
    st.just(NodeCrash("N1")),
)


@settings(max_examples=18)
@given(
    happened=st.lists(EVENTS, min_size=1, max_size=4),
    reading=st.sampled_from(list(READINGS.values())),
    names=st.sets(st.sampled_from(NAMES[:3]), min_size=2),
    are_tied=st.booleans(),
)
def test_reduction_keeps_every_matching_state(
    happened: list[AnyEvent], reading: Reading, names: set[str], *, are_tied: bool
) -> None:
    """The reduced and the full closure agree on matching states, under every reading."""
    rules, online = rulebook(reading), frozenset(map(fold, names))
    start = _header(NAMES[:3], are_tied=are_tied)
    found = [Candidate(initial_state(start), NO_PROVENANCE)]
    for event in (*map(OnlineClusterResource, NAMES[:3]), *happened):
        found = apply_event(found[-1:], event, rules) or found

    def fitting(every: list[Candidate]) -> set[object]:
        return {candidate_key(one) for one in every if _are_online(one.state, online)}

    assert fitting(closure(found, rules, online=online)) == fitting(closure(found, rules))


def _are_online(state: ClusterState, names: frozenset[str]) -> bool:
    return all(state.resources[fold(name)].state is ResourceState.ONLINE for name in names)
