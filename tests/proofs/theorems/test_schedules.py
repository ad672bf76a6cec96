"""The collision schedule loses data for any conflict, and only for a conflict."""

import pytest
import z3

from clusckpt_proofs.examples.witness_run import run
from clusckpt_proofs.proving.obligation import Kind, Result
from clusckpt_proofs.proving.schedules import schedule_obligations
from clusckpt_proofs.proving.unbounded import check_unsat
from clusckpt_spec.readings import LIVE_PAIR, MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS, conflict
from clusckpt_spec.system.collision import MOVERS, Collision
from clusckpt_spec.system.compiler import Program, Table
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Scope, declare, unbounded

MAX_EVENTS = 8
"""The most events that the collision theorem lets a schedule have."""

WINDOWS = [MSCS_PAGE, WINDOWS_OBSERVED]


@pytest.mark.rule("CKPT-INSTANCES")
def test_schedule_loses_data_for_any_conflict() -> None:
    """Every step is enabled, and one resource ends up online with the other's data.

    Under the readings about Windows that is proved with all other obligations.
    """
    verdicts = [one.verdict() for one in schedule_obligations(CHECKPOINTS, LIVE_PAIR)]

    assert {one.kind for one in verdicts} == {Kind.COLLISION}
    assert [one.name for one in verdicts if one.result is not Result.HOLDS] == []
    assert list(schedule_obligations(CALLS, LIVE_PAIR)) == []


@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
@pytest.mark.parametrize("movers", MOVERS)
def test_schedule_has_at_most_eight_events(reading: Reading, movers: tuple[str, ...]) -> None:
    """Internal steps of the Cluster service do not count as events."""
    internal = {"restore", "complete_online", "replicate"}
    steps = Collision(reading, unbounded(), movers).schedule

    assert sum(one.action.name not in internal for one in steps) <= MAX_EVENTS


@pytest.mark.rule("CKPT-INSTANCES")
@pytest.mark.parametrize("movers", MOVERS)
def test_schedule_premises_include_a_conflict(movers: tuple[str, ...]) -> None:
    collision = Collision(MSCS_PAGE, unbounded(), movers)
    state = declare(State, unbounded(), MSCS_PAGE)
    names = ("loser", "winner", "contested", "shared")
    claimed = conflict(state, *(collision.elements[name] for name in names))
    assumed = [*CHECKPOINTS.axioms(state).values(), *collision.premises(state).values()]

    assert check_unsat([*assumed, z3.Not(claimed)]).result is Result.HOLDS


ELEMENTS = {
    "loser": 0,
    "winner": 1,
    "shared": 0,
    "source": 0,
    "own_root": 0,
    "other_root": 1,
    "contested": 1,
    "ours": 3,
}
CLUSTER = {
    "under": ((True, True), (False, True)),
    "possible": ((True,), (True,)),
    "claims": ((True, False), (False, True)),
    "covers": ((True, True), (False, True)),
    "alone": (False, False),
    "absent": 0,
    "empty": 1,
}
"""One node, and two resources that are given nested roots."""


def played(reading: Reading, elements: dict[str, int], cluster: dict[str, Table]) -> bool | None:
    """Whether the schedule reaches its goal on a small cluster; None if a step may not happen."""
    program = Program(CHECKPOINTS, reading, Scope(1, 2, 2, 4), cluster, history=True)
    tables = {
        entry.name: program.uniform(entry.name, False if entry.range == "bool" else 0)
        for entry in program.symbols
    }
    start = program.concrete(**{**tables, "up": (True,), "registry": ((2, 2),)})
    sorts = program.state.sorts
    collision = Collision(reading, sorts)
    schedule = tuple(
        (one.action.name, tuple(elements[name] for name in one.arguments))
        for one in collision.schedule
    )
    try:
        end = run(program, start, schedule)[-1]
    except ValueError:
        return None
    before, after = (declare(State, sorts, reading, mark) for mark in ("", "_next"))
    goal = z3.And(*collision.goal(before, after).values())
    return program.step_predicate(goal, *elements)(start, end, *elements.values())


@pytest.mark.rule("CKPT-INSTANCES")
@pytest.mark.parametrize("reading", WINDOWS, ids=lambda one: one.name)
def test_schedule_reaches_its_goal_on_a_small_cluster(reading: Reading) -> None:
    assert played(reading, ELEMENTS, CLUSTER) is True


@pytest.mark.rule("CKPT-INSTANCES")
def test_schedule_fails_with_a_single_resource() -> None:
    """A resource cannot collide with itself: it cannot start coming online twice."""
    assert played(MSCS_PAGE, {**ELEMENTS, "winner": 0, "other_root": 0}, CLUSTER) is None


@pytest.mark.rule("CKPT-INSTANCES")
def test_schedule_loses_nothing_with_disjoint_roots() -> None:
    """If the roots share no key, every step happens and nothing is lost."""
    apart = {**CLUSTER, "under": ((True, False), (False, True))}

    assert played(MSCS_PAGE, {**ELEMENTS, "contested": 0}, apart) is False


@pytest.mark.rule("CKPT-INSTANCES")
def test_schedule_fails_without_a_shared_possible_owner() -> None:
    """The other resource cannot come online on the node."""
    assert played(MSCS_PAGE, ELEMENTS, {**CLUSTER, "possible": ((True,), (False,))}) is None
