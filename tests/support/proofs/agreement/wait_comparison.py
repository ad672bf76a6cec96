"""Compare deadlock in the `calls` system with cycles in the model's wait-for graph.

A system state is deadlocked if some control code can never return. The two criteria must agree on
every reachable state of a small scope (CKPT-NOT-PASSED-TO-DLL).
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

import networkx as nx

from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.system.compiler import Concrete, Program, Table
from tests.support.model.waits.wait_graph import (
    Code,
    ControlCall,
    EntryPoint,
    OrdinaryCode,
    closed_cycle,
    wait_for_graph,
)


@dataclass(frozen=True)
class CallCodes:
    """The details that the transition system leaves open: the calling entry point and the codes."""

    inside: EntryPoint = EntryPoint.ONLINE
    checkpoint_code: Code = ControlCode.ADD_REGISTRY_CHECKPOINT
    other_code: Code = OrdinaryCode.GET_PRIVATE_PROPERTIES


USUAL = CallCodes()
"""Online, which adds a checkpoint or asks for properties."""


@dataclass(frozen=True)
class WaitComparison:
    """The numbers of compared and deadlocked states, and the states where the two differ."""

    states: int
    stuck: int
    disagreements: tuple[Concrete, ...]


def compare_waits(program: Program, start: Concrete, codes: CallCodes = USUAL) -> WaitComparison:
    """Compare every reachable state of the calls with the graph of the calls in it.

    Args:
        program: the transition system of calls on a small scope.
        start: its initial state.
        codes: the entry point and the codes that stand for those of the system.
    """
    steps = reachable(program, start)
    stuck = set(stuck_states(program, steps))
    cyclic = {
        state
        for state in steps
        if closed_cycle(wait_for_graph(calls_of(program, state, codes))) is not None
    }
    return WaitComparison(len(steps), len(stuck), tuple(sorted(stuck ^ cyclic)))


def reachable(program: Program, start: Concrete) -> nx.DiGraph[Concrete]:
    """Return the graph of states reachable from the first one, with an edge for each step."""
    graph: nx.DiGraph[Concrete] = nx.DiGraph()
    graph.add_node(start)
    waiting = [start]
    while waiting:
        state = waiting.pop()
        for _, successor in program.steps(state):
            if successor not in graph:
                waiting.append(successor)
            graph.add_edge(state, successor)
    return graph


def stuck_states(program: Program, steps: nx.DiGraph[Concrete]) -> Iterator[Concrete]:
    """Return the states in which an issued control code can never return."""
    issued = {state: frozenset(_issued(_tables(program, state))) for state in steps}
    backward = steps.reverse(copy=False)
    stuck: set[Concrete] = set()
    for pair in frozenset().union(*issued.values()):
        answered = [state for state in steps if pair not in issued[state]]
        stuck |= set(steps).difference(*nx.bfs_layers(backward, answered))
    return (state for state in steps if state in stuck)


def calls_of(program: Program, state: Concrete, codes: CallCodes) -> Iterator[ControlCall]:
    """The calls that a state of the transition system stands for."""
    tables = _tables(program, state)
    for issuer, target in _issued(tables):
        about_checkpoints = tables["checkpoint_code"][issuer]
        code = codes.checkpoint_code if about_checkpoints else codes.other_code
        on_its_way = about_checkpoints or tables["passed"][issuer][target]
        yield ControlCall(f"R{issuer}", codes.inside, code, f"R{target}", on_its_way)


def _issued(tables: Mapping[str, Table]) -> Iterator[tuple[int, int]]:
    for issuer, row in enumerate(tables["request"]):
        yield from ((issuer, target) for target, issued in enumerate(row) if issued)


def _tables(program: Program, state: Concrete) -> dict[str, Table]:
    named = zip(program.symbols, state, strict=True)
    return {symbol.name: table for symbol, table in named}
