"""A violating program shrinks to the events that it needs, and prints as a numbered list."""

from dataclasses import replace

import pytest

from clusckpt.testkit.planted import GALLERY
from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    RegCreateKeyEx,
)
from clusckpt_spec.register import RuleID
from tests.support.model.machines import RuleBroken
from tests.support.monitors.run import RecordedEvent, Run, first_violation, shrink_run, start_run
from tests.support.monitors.scenes import KEY, cluster, code

MINDS_CASE = next(bug for bug in GALLERY if bug.name == "case-sensitive duplicate check")
ADD, AGAIN = code("ADD_REGISTRY_CHECKPOINT"), code("ADD_REGISTRY_CHECKPOINT", KEY.upper())
NEEDED = (RegCreateKeyEx("N1", KEY), ADD, AGAIN)
LONG = (
    NodeCrash("N2"),
    RegCreateKeyEx("N1", KEY),
    NodeJoin("N2"),
    ADD,
    RegCreateKeyEx("N2", KEY),
    RegCreateKeyEx("N1", "Software\\C"),
    AGAIN,
)

MOVE = MoveClusterGroup("GA", "N2")
MOVED = (RegCreateKeyEx("N1", KEY), ADD, MOVE, MoveClusterGroup("GA", "N1"), AGAIN)

TOLD = r"""CKPT-NAMES-CASELESS
got: ERROR_SUCCESS
allowed: ERROR_ALREADY_EXISTS, and nothing changes
because: Paths that differ only in letter case name the same root. The checkpoint list \
preserves the case that was used to add it.
program, judged by mscs-page:
  1. RegCreateKeyEx(node='N1', key='Software\\A') -> ERROR_SUCCESS
  2. ClusterResourceControl(resource='A', code=20971682, input='Software\\A') -> ERROR_SUCCESS
  3. ClusterResourceControl(resource='A', code=20971682, input='SOFTWARE\\A') -> ERROR_SUCCESS\
""".replace("\\\n", "")
"""The whole message."""


def happened(*events: AnyEvent) -> tuple[RecordedEvent, ...]:
    """Events that all succeed."""
    return tuple(RecordedEvent(event, Status.ERROR_SUCCESS) for event in events)


def begun() -> Run:
    """Start a run of a model that compares names case-sensitively."""
    return start_run(MINDS_CASE.rulebook, cluster(), MINDS_CASE.judged_by, MINDS_CASE.behaviour)


def stays_without_checkpoints(
    state: ClusterState, event: AnyEvent, rules: Rulebook
) -> frozenset[Outcome]:
    """A faulty step that does not move a group whose resources have no checkpoints."""
    outcomes = step(state, event, rules)
    if isinstance(event, MoveClusterGroup) and not state.resources[fold("A")].checkpoints:
        return frozenset(replace(outcome, state=state) for outcome in outcomes)
    return outcomes


def test_program_shrinks_to_the_required_events() -> None:
    """Three of seven events are needed; a node cannot join unless it has stopped."""
    run, violation = shrink_run(begun(), happened(*LONG))

    assert violation.rule is RuleID.NAMES_CASELESS
    assert tuple(one.event for one in run.program) == NEEDED


def test_shrunk_program_violates_the_same_rule() -> None:
    stuck = replace(begun(), behaviour=stays_without_checkpoints)
    other, same = first_violation(stuck, happened(MOVE)), shrink_run(stuck, happened(*MOVED))

    assert other is not None
    assert other[1].rule is RuleID.MOVE_GROUP
    assert same[1].rule is RuleID.NAMES_CASELESS
    assert tuple(one.event for one in same[0].program) == NEEDED


def test_program_ends_with_its_first_violation() -> None:
    found = first_violation(begun(), happened(*LONG, NodeCrash("N1")))

    assert found is not None
    assert found[0].program[-1].event == AGAIN


def test_shrinking_a_passing_program_is_rejected() -> None:
    with pytest.raises(ValueError, match="violates no rule") as refused:
        shrink_run(start_run(MSCS_PAGE_RULES, cluster()), happened(*LONG))

    assert str(refused.value) == ("cannot shrink a program that violates no rule")


def test_violation_message_includes_the_program() -> None:
    """The message has the rule, got, allowed and because, and the program as a list."""
    run, violation = shrink_run(begun(), happened(*LONG))

    assert str(RuleBroken(violation, begun(), run)) == TOLD
