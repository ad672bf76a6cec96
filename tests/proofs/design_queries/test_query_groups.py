"""A verdict about a design is true of runs in which each group moves as a whole."""

import re
import warnings
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from z3 import Implies

from clusckpt.files.errors import UnusableInput
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import invariant, load_queries, step_property
from clusckpt_proofs.queries.design_runs import GroupSteps
from clusckpt_proofs.queries.design_system import ProofFacts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.proofs.design_questions import ask, group_queries
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "queries/groups"


def answer(name, design):
    (query,) = load_queries(DATA / name)
    return check_invariant(query, design=DATA / design)


def is_allowed(trace):
    """Judge by the rules alone, because `check` is undecided on a run that touches no data."""
    return check_by_the_rules(trace, other_readings=False).passed


@pytest.mark.long
def test_no_member_stays_behind_when_its_group_moves():
    result = answer("group_move.py", "web3.json")

    assert result.verdict == "violated"
    assert is_allowed(result.trace)


def test_a_member_moves_along():
    query = step_property(
        lambda s, t: Implies(t.owner("Site") != s.owner("Site"), t.owner("IP") != s.owner("IP"))
    )

    assert check_invariant(query, design=DATA / "web3.json").verdict == "proved"


def test_the_steps_of_a_group_share_a_line_and_are_numbered_without_gaps():
    steps = GroupSteps(Mock())
    for name, group in ("Disk", "G"), ("IP", "G"), ("Site", "H"):
        for action in "begin_online", "complete_online":
            steps.take(action, SimpleNamespace(name=name, group=group))

    assert [*steps.lines(2)] == ["3-6. start Disk, IP", "7-8. start Site"]


@pytest.mark.long
def test_a_long_plain_run_has_one_line_for_each_group_and_numbers_its_steps_without_gaps():
    result = answer("all_online.py", "pin5.json")
    ranges = re.findall(r"(?m)^ *(\d+)(?:-(\d+))?\. ", str(result))
    numbers = [n for first, last in ranges for n in range(int(first), int(last or first) + 1)]

    assert numbers == [*range(1, len(result.steps) + 1)]
    assert result.verdict == "reachable"
    assert len(result.counterexample) < len(result.steps) / 2
    assert is_allowed(result.trace)


def test_a_mistake_is_reported_with_warnings_as_errors():
    with warnings.catch_warnings(action="error"):
        (query,) = load_queries(DATA / "query_typo.py")
        with pytest.raises(UnusableInput, match=r"query_typo\.py"):
            check_invariant(query)

    assert query.function.__globals__["__spec__"].loader


@pytest.mark.long
def test_a_run_without_faults_says_that_it_rests_on_an_operator():
    query = step_property(
        lambda s, t, r, p: Implies(s.stored(r, p), t.stored(r, p)), r="resource", p="key"
    )
    result = check_invariant(query, without=["faults", "delete", "restore_database"])

    assert "--without remove_checkpoint" in "".join(result.warnings)
    assert not check_invariant(invariant(lambda s, n: s.up(n), n="node")).warnings


@pytest.mark.long
@pytest.mark.parametrize("seed", [0, 3])
def test_random_designs_notice_members_that_move_one_by_one(tmp_path, seed, monkeypatch):
    monkeypatch.setattr(ProofFacts, "group_moves", lambda *_: {})
    _, expected, result = next(ask(tmp_path, seed, group_queries))

    assert (expected, result.verdict) == ("refuted by a run", "proved")
