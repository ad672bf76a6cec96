"""Queries with `--without`, and the lemmas that they assume."""

import json
from pathlib import Path

import pytest
import z3
from z3 import And, Implies

from clusckpt_proofs import check_invariant
from clusckpt_proofs.proving.unbounded import check_unsat
from clusckpt_proofs.queries import ONLINE, ONLINE_PENDING, Bounds, load_queries, step_property
from clusckpt_proofs.queries.without import (
    LEMMAS,
    only_nested_copies_disagree,
    specification_without,
)
from clusckpt_spec.readings import READINGS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import mentioned
from tests.support.commands import run

EXAMPLE = Path(__file__).parents[2] / "docs/examples/without_faults.py"
HAS_COPY, RULE_3 = load_queries(EXAMPLE)


def assert_inductive(system, lemma, known, updates=None):
    """Prove a lemma, given formulas that hold in every reachable step and some of its updates."""
    before, after = lemma.formula(system.before), lemma.formula(system.after)
    axioms = list(system.axioms.values())

    assert check_unsat([*axioms, system.initial, z3.Not(before)]).result == "holds"
    for name, relation in system.relations.items():
        used = [term for term in relation.children() if not updates or updates & mentioned(term)]
        terms = [*axioms, *known, before, *used, z3.Not(after)]
        assert check_unsat(terms).result == "holds", (lemma.name, name)


@pytest.mark.gate_cases("*mscs-page", "*windows-observed")
@pytest.mark.parametrize("reading", READINGS)
@pytest.mark.parametrize("excluded", LEMMAS)
def test_lemmas_are_inductive(reading, excluded):
    """Queries assume these lemmas without proving them again."""
    system = TransitionSystem(specification_without((excluded,)), READINGS[reading], unbounded())

    for lemma in LEMMAS[excluded]:
        if lemma.when(system.reading):
            assert_inductive(system, lemma, [system.invariant])


@pytest.mark.gate_cases("mscs-page", "windows-observed")
@pytest.mark.parametrize("reading", READINGS)
def test_nested_copies_lemma_is_inductive(reading):
    """It follows from two shipped invariants. With all of them, Z3 times out."""
    system = TransitionSystem(CHECKPOINTS, READINGS[reading], unbounded())
    known = [
        system.invariants_after[name] for name in ("stored_means_listed", "listed_means_claimed")
    ]
    updates = {"inconsistent_next", "backup_inconsistent_next", "stored_next"}

    assert_inductive(system, only_nested_copies_disagree, known, updates)


def test_example_is_proved_with_its_assumption():
    """The command of the manual repeats the assumption in each verdict."""
    options = ("--without", "lose_copy", "--without", "fail_restore", "--format", "json")
    done = run("prove", "--invariant", EXAMPLE, *options)
    assumption = "Assuming that these actions never happen: fail_restore, lose_copy."

    assert done.returncode == 0
    assert [
        (result["verdict"], result["assumptions"], result["warnings"])
        for result in json.loads(done.stdout)
    ] == [("proved", [assumption], [])] * 2


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("query", "without", "cause", "bounds"),
    [
        (HAS_COPY, "fail_restore", "lose_copy", None),
        # The run has six steps. By default, every larger scope is first searched to five.
        (RULE_3, "lose_copy", "fail_restore", Bounds(1, 1, 1)),
    ],
    ids=["has_copy", "rule_3"],
)
def test_other_faults_still_happen(query, without, cause, bounds):
    """Removing one action neither removes another nor adds its lemma."""
    result = check_invariant(query, without=without, bounds=bounds)

    assert result.verdict == "violated"
    assert cause in result.steps
    assert without not in result.steps


def test_rule_3_needs_a_premise_without_faults():
    """A write between the restore and the end of Online is not a fault."""

    @step_property(r="resource", p="key")
    def unconditional(s, t, r, p):
        comes_online = And(s.status(r) == ONLINE_PENDING, t.status(r) == ONLINE, s.stored(r, p))
        return Implies(comes_online, t.registry(t.owner(r), p) == t.copy(r, p, p))

    assert check_invariant(unconditional, without="faults", bounds=Bounds(1, 1, 1)).status == 1


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("--invariant", EXAMPLE, "--without", "lose_cpy"), 'did you mean "lose_copy"'),
        (("--without", "faults"), "needs --invariant"),
    ],
)
def test_invalid_option_exits_with_status_2(arguments, message):
    done = run("prove", *arguments)

    assert done.returncode == 2
    assert message in done.stderr
