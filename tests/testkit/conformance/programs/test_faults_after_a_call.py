"""Each error path finds captures that have stopped, and a merge with an older copy."""

from functools import cache
from itertools import product

import pytest

from clusckpt.files.traces.trace_line import CALLS
from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster
from clusckpt.testkit.conformance.generators.generations import generation_programs
from clusckpt.testkit.conformance.generators.refusals import refusal_programs
from clusckpt.testkit.conformance.generators.situations import requests
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from tests.support.samples import seeded_sample
from tests.support.testkit.conformance.error_paths import ROOT, START, session_on
from tests.support.testkit.conformance.hidden_faults import (
    CapturesStop,
    CapturesStopUntilARestart,
    FaultAfterACall,
    MergesAnOlderCopy,
    refusal_of,
    return_of_a_generation,
)

EVERY_CALL = frozenset(CALLS.values())
VIEWS = {"registry": ("registry", "containers"), "copies": ("registry", "containers", "stored")}
SECOND_PROGRAM = ", then a change"
HISTORIES = [program.case for program in generation_programs(START, EVERY_CALL, is_class=False)]


@cache
def cases(view):
    """Return the one or two programs of each case."""
    shows_copies = "stored" in VIEWS[view]
    found = {}
    for program in (
        *generation_programs(START, EVERY_CALL, is_class=False, shows_copies=shows_copies),
        *refusal_programs(START, EVERY_CALL, shows_copies=shows_copies),
    ):
        found.setdefault(program.case.removesuffix(SECOND_PROGRAM), []).append(program)
    return found


def tried(fault, is_trigger, programs, view):
    """Return whether a read can show the fault, and whether one of the programs finds it."""
    can_be_seen = False
    for program in programs:
        system = fault(is_trigger)
        violation = session_on(system, VIEWS[view]).run_program(program).violation
        can_be_seen |= system.can_be_seen
        if violation:
            return can_be_seen, True
    return can_be_seen, False


@pytest.mark.long(keep=["create an existing name-MergesAnOlderCopy-registry"])
@pytest.mark.parametrize(
    ("refused", "fault", "view"),
    seeded_sample(
        product(requests(), [CapturesStop, CapturesStopUntilARestart, MergesAnOlderCopy], VIEWS), 40
    ),
    ids=lambda part: getattr(part, "name", None),
)
def test_a_fault_after_a_refusal_is_found_exactly_if_a_read_can_show_it(refused, fault, view):
    own = {case: ps for case, ps in cases(view).items() if case.startswith(f"{refused.name},")}
    results = {
        case: tried(fault, refusal_of(refused.call), programs, view)
        for case, programs in own.items()
    }
    visible = [case for case, (can_be_seen, _) in results.items() if can_be_seen]

    assert visible or fault is CapturesStopUntilARestart  # It needs a resource that is online.
    assert [case for case, (_, is_found) in results.items() if is_found] == visible


@pytest.mark.long(keep=["*stopped first*-registry", "*one path after a change-CapturesStop-copies"])
@pytest.mark.parametrize("view", VIEWS)
@pytest.mark.parametrize("fault", [FaultAfterACall, CapturesStop, MergesAnOlderCopy])
@pytest.mark.parametrize("case", HISTORIES)
def test_a_fault_after_the_return_of_a_generation_is_found(case, fault, view):
    # The earlier backup has only added values to the copy before it.
    is_harmless = fault is FaultAfterACall or (fault is MergesAnOlderCopy and "earlier" in case)
    can_be_seen, is_found = tried(fault, return_of_a_generation, cases(view)[case], view)

    assert can_be_seen == is_found == (not is_harmless)


def test_an_overwritten_value_shows_a_merge_on_a_system_that_cannot_delete():
    calls = EVERY_CALL - {events.RegDeleteValue}
    own = [p for p in generation_programs(START, calls, is_class=False) if "first" in p.case]

    assert tried(MergesAnOlderCopy, return_of_a_generation, own, "registry") == (True, True)


def test_only_the_second_program_finds_a_fault_that_a_restart_cures():
    first, second = cases("registry")["delete, while online"]
    is_trigger = refusal_of(events.DeleteClusterResource("R1"))

    assert tried(CapturesStopUntilARestart, is_trigger, [first], "registry") == (True, False)
    assert tried(CapturesStopUntilARestart, is_trigger, [second], "registry") == (True, True)


def nodes_left_down(program):
    down = set()
    for event in program.events:
        if isinstance(event, events.NodeCrash):
            down.add(event.node)
        elif isinstance(event, events.NodeJoin):
            down.discard(event.node)
    return down


@pytest.mark.long(keep=["2-True"])
@pytest.mark.parametrize("can_join", [True, False])
@pytest.mark.parametrize("count", [2, 3])
def test_every_crashed_node_joins_again(count, can_join):
    cluster = walk_cluster((("R1", "G1", (ROOT,)),), node_names(count), "N1", "x64")
    start = ResetParams(cluster, START.registry)
    calls = EVERY_CALL if can_join else EVERY_CALL - {events.NodeJoin}
    programs = [*generation_programs(start, calls, is_class=False), *refusal_programs(start, calls)]

    assert any(events.NodeCrash("N1") in program.events for program in programs) == can_join
    assert [program.case for program in programs if nodes_left_down(program)] == []
