"""Generated programs use only names that exist and calls that the implementation supports."""

from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.traces.trace_checks import ClusterNames, event_faults, header_faults
from clusckpt.files.traces.trace_line import CALLS
from clusckpt.testkit.conformance import Program
from clusckpt.testkit.conformance.generators.scenarios import SCENARIOS
from clusckpt.testkit.conformance.generators.strategies import (
    MAX_CALLS,
    callable_events,
    programs,
    scenarios_for,
)
from clusckpt.testkit.conformance.programs.reduction import shrink_program
from clusckpt_spec.formats.events import NodeCrash, OnlineClusterResource, RegSetValueEx
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PREMISES

MAX_CLOSING = 10
"""A write on each node, the delay, and two moves of each group."""

FEW = ("OnlineClusterResource", "RegSetValueEx")
every = st.sampled_from(SCENARIOS).flatmap(lambda one: programs(CALLS, one))


def faults(program: Program) -> list[object]:
    """Return the validation errors in a trace of the program."""
    names = ClusterNames.of(program.start.cluster)
    found: list[object] = list(header_faults(program.header))
    for event in program.events:
        found += event_faults(event, names)
        names.learn(event)
    return found


def names_the_spare(program: Program) -> bool:
    """Return whether a program uses the resource that exists only after it is created."""
    return any(getattr(event, "resource", "") == "R9" for event in program.events)


@settings(max_examples=60, derandomize=True, database=None, deadline=None)
@given(every)
def test_programs_use_known_names_and_bounded_length(program: Program) -> None:
    assert faults(program) == []
    assert len(program.events) <= MAX_CALLS + MAX_CLOSING


@settings(max_examples=20, derandomize=True, database=None, deadline=None)
@given(programs(FEW))
def test_programs_use_only_supported_calls(program: Program) -> None:
    """An implementation with two calls gets programs of these two."""
    assert {type(event).__name__ for event in program.events} <= set(FEW)


@settings(max_examples=8, derandomize=True, database=None, deadline=None)
@given(every)
def test_shrink_candidates_use_only_known_names(program: Program) -> None:
    tried: list[Program] = []

    def is_wanted(part: Program) -> bool:
        tried.append(part)
        return False

    assert shrink_program(program, is_wanted) == program
    assert tried
    assert [fault for one in tried if not names_the_spare(one) for fault in faults(one)] == []


@settings(max_examples=5, derandomize=True, database=None, deadline=None)
@given(every)
def test_shrinking_keeps_only_the_relevant_call(program: Program) -> None:
    """Parts of the cluster that the call does not name are removed too."""
    wanted = Program(program.start, (*program.events, NodeCrash("N1")))
    short = shrink_program(wanted, lambda one: one.events[-1:] == (NodeCrash("N1"),))

    assert short.events == (NodeCrash("N1"),)
    assert short.start.cluster.resources == ()
    assert short.start.cluster.nodes == ("N1",)


def test_every_rule_has_a_scenario() -> None:
    assert frozenset().union(*(one.rules for one in SCENARIOS)) == frozenset(RuleID) - PREMISES


def test_scenarios_need_their_calls() -> None:
    """A scenario is offered only if its calls are supported and it covers a requested rule."""
    few = callable_events(FEW)
    about = scenarios_for(callable_events(CALLS), frozenset({RuleID.RESTORE_DATABASE}))

    assert few == {OnlineClusterResource, RegSetValueEx}
    assert {one.name for one in scenarios_for(few)} == {
        "no copy at first",
        "edit before online",
    }
    assert [one.name for one in about] == ["restore refused", "backed up"]
    assert scenarios_for(frozenset()) == ()
