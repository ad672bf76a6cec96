"""Tests that checkpoint control codes cannot deadlock, although ordinary control codes can."""

from itertools import product

import networkx as nx
import pytest

from clusckpt_spec.api.control_codes import ControlCode
from tests.support.messages import assert_facts
from tests.support.model.waits.wait_graph import (
    Caller,
    ClusterService,
    Code,
    ControlCall,
    DllEntryPoint,
    EntryPoint,
    OrdinaryCode,
    ResourceMonitor,
    Waiter,
    closed_cycle,
    explain_cycle,
    wait_for_graph,
)

ASK = OrdinaryCode.GET_PRIVATE_PROPERTIES
ADD = ControlCode.ADD_REGISTRY_CHECKPOINT


def cycle_of(*calls: ControlCall) -> list[Waiter] | None:
    """Return the wait-for cycle of some calls."""
    return closed_cycle(wait_for_graph(calls))


def chain(*codes: Code, inside: EntryPoint = EntryPoint.ONLINE) -> list[ControlCall]:
    """Calls around a ring: R0 issues the first code for R1, and the last resource one for R0."""
    size = len(codes)
    return [
        ControlCall(f"R{number}", inside, code, f"R{(number + 1) % size}")
        for number, code in enumerate(codes)
    ]


def test_entry_points_are_those_of_a_resource_dll() -> None:
    """Only Startup is omitted, because it runs before any resource exists."""
    assert [entry_point.value for entry_point in EntryPoint] == [
        "Open",
        "Close",
        "Online",
        "Offline",
        "Terminate",
        "LooksAlive",
        "IsAlive",
        "Arbitrate",
        "Release",
        "ResourceControl",
        "ResourceTypeControl",
    ]


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
@pytest.mark.parametrize("inside", EntryPoint)
def test_checkpoint_codes_never_deadlock(inside: EntryPoint) -> None:
    """Each of the eleven codes can be issued from each entry point, for any resource."""
    calls = [ControlCall("R", inside, code, target) for code in ControlCode for target in "RQ"]

    assert len(calls) == 2 * 11
    assert [call for call in calls if cycle_of(call) is not None] == []


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
@pytest.mark.parametrize("inside", EntryPoint)
@pytest.mark.parametrize("code", OrdinaryCode)
def test_ordinary_code_for_own_resource_deadlocks(inside: EntryPoint, code: OrdinaryCode) -> None:
    """An ordinary code in the same place waits for the entry point that waits for it."""
    cycle = cycle_of(ControlCall("R", inside, code, "R"))

    assert cycle is not None
    assert set(cycle) == {
        DllEntryPoint("R", inside),
        ClusterService(1),
        ResourceMonitor("R"),
        DllEntryPoint("R", EntryPoint.RESOURCE_CONTROL),
    }


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
@pytest.mark.parametrize("inside", EntryPoint)
def test_ordinary_code_for_idle_resource_does_not_deadlock(inside: EntryPoint) -> None:
    assert cycle_of(ControlCall("R", inside, ASK, "Q")) is None


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
@pytest.mark.parametrize(("one", "other"), list(product(EntryPoint, repeat=2)))
def test_mutual_calls_deadlock_only_with_ordinary_codes(one: EntryPoint, other: EntryPoint) -> None:
    """Ordinary codes from A to B and from B to A form a cycle, unless one is a checkpoint code."""
    there, back = ControlCall("A", one, ASK, "B"), ControlCall("B", other, ASK, "A")
    codes = [
        (ControlCall("A", one, first, "B"), ControlCall("B", other, second, "A"))
        for code in ControlCode
        for first, second in ((code, ASK), (ASK, code), (code, code))
    ]

    assert cycle_of(there, back) is not None
    assert [pair for pair in codes if cycle_of(*pair) is not None] == []


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
@pytest.mark.parametrize("codes", list(product((ASK, ADD), repeat=4)))
def test_ring_deadlocks_only_if_all_codes_are_ordinary(codes: tuple[Code, ...]) -> None:
    assert (cycle_of(*chain(*codes)) is not None) == (set(codes) == {ASK})


@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
def test_checkpoint_code_completes_despite_a_deadlock() -> None:
    """A checkpoint code completes even if its target resource is deadlocked."""
    graph = wait_for_graph(
        [
            ControlCall("A", EntryPoint.ONLINE, ASK, "A"),
            ControlCall("B", EntryPoint.ONLINE, ADD, "A"),
            ControlCall("C", EntryPoint.ONLINE, ASK, "A"),
        ]
    )
    stuck = set(closed_cycle(graph) or ())

    assert nx.descendants(graph, DllEntryPoint("B", EntryPoint.ONLINE)) == {ClusterService(2)}
    assert nx.descendants(graph, DllEntryPoint("C", EntryPoint.ONLINE)) >= stuck != set()


def test_dll_is_blocked_if_any_of_its_calls_is() -> None:
    add = ControlCall("R", EntryPoint.IS_ALIVE, ADD, "R")
    ask = ControlCall("R", EntryPoint.ONLINE, ASK, "R")

    assert cycle_of(add, add) is None
    assert cycle_of(add, ask) is not None


def test_undispatched_code_blocks_no_resource_monitor() -> None:
    held = ControlCall("R", EntryPoint.ONLINE, ASK, "R", on_its_way=False)

    assert cycle_of(held) is None


@pytest.mark.parametrize("code", [ASK, ADD])
def test_external_caller_does_not_deadlock(code: Code) -> None:
    """Nothing waits for a program outside the DLLs, so its codes form no cycle."""
    graph = wait_for_graph([ControlCall(None, None, code, "R")])

    assert closed_cycle(graph) is None
    assert list(graph.predecessors(Caller(1))) == []
    assert ClusterService(1) in graph.successors(Caller(1))


def test_names_are_compared_without_case() -> None:
    """A resource is reported in the case in which it first appears."""
    cycle = cycle_of(ControlCall("Sql", EntryPoint.ONLINE, ASK, "SQL"))

    assert cycle is not None
    assert ResourceMonitor("Sql") in cycle


def test_each_party_waits_for_the_next() -> None:
    """The parties of a cycle are in order, and each appears once."""
    graph = wait_for_graph(chain(ASK, ASK, ASK))
    cycle = closed_cycle(graph) or []

    assert len(set(cycle)) == len(cycle) == 12
    assert all(graph.has_edge(cycle[place - 1], one) for place, one in enumerate(cycle))


def test_explanation_names_every_party() -> None:
    """In a deadlock over two resources, each party appears once, with its reason for waiting."""
    text = explain_cycle(chain(ASK, ASK))
    lines = text.splitlines()

    assert lines[0] == "deadlock: 8 parties wait for each other in a cycle:"
    assert len(lines) == 1 + 3 * 8
    assert lines[-3:] == [
        "  ResourceControl of R0",
        "    waits for Online of R0:",
        "    a resource DLL handles only one call at a time for each resource",
    ]
    for waiting in ("Online of R1", "the resource monitor of R0", "ResourceControl of R1"):
        assert lines.count(f"  {waiting}") == 1


def test_no_deadlock_explanation_cites_the_rule() -> None:
    assert_facts(
        explain_cycle(chain(ADD, ADD)),
        "no deadlock",
        "no cycle",
        "none to a resource DLL",
        "CKPT-NOT-PASSED-TO-DLL",
    )


def test_each_party_has_a_readable_name() -> None:
    parties = [
        Caller(1),
        ClusterService(2),
        ResourceMonitor("SQL"),
        DllEntryPoint("SQL", EntryPoint.IS_ALIVE),
    ]

    assert [str(party) for party in parties] == [
        "the caller of call 1",
        "the cluster service, busy with call 2",
        "the resource monitor of SQL",
        "IsAlive of SQL",
    ]
