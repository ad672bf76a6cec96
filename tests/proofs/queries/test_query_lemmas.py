"""Queries assume these lemmas without proving them again."""

from dataclasses import replace

import pytest
import z3

from clusckpt_proofs.proving.unbounded import check_unsat
from clusckpt_proofs.queries.design_system import for_designs
from clusckpt_proofs.queries.lemmas import ALWAYS, LEMMAS, only_nested_copies_disagree
from clusckpt_proofs.queries.without import specification_without
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.clause import Claim
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import mentioned


def failures(system, lemma, known, updates=None):
    """Yield where an induction fails, given formulas that hold in every step, and some updates."""
    before, after = lemma.formula(system.before), lemma.formula(system.after)
    axioms = list(system.axioms.values())
    if check_unsat([*axioms, system.initial, z3.Not(before)]).result != "holds":
        yield lemma.name, "initial"
    for name, relation in system.relations.items():
        used = [term for term in relation.children() if not updates or updates & mentioned(term)]
        if check_unsat([*axioms, *known, before, *used, z3.Not(after)]).result != "holds":
            yield lemma.name, name


def system_of(reading, *, has_design):
    specification = specification_without(())
    return TransitionSystem(
        for_designs(specification) if has_design else specification, reading, unbounded()
    )


@pytest.mark.long(keep=["windows-observed-any"])
@pytest.mark.parametrize("has_design", [False, True], ids=["any", "design"])
@pytest.mark.parametrize("reading", READINGS)
def test_the_lemmas_of_every_query_are_inductive(reading, has_design):
    system = system_of(READINGS[reading], has_design=has_design)
    # One follows from two shipped invariants. With all of them, Z3 times out.
    known = [system.invariants_after[n] for n in ("stored_means_listed", "listed_means_claimed")]
    updates = {"inconsistent_next", "backup_inconsistent_next", "stored_next"}
    found = [*failures(system, only_nested_copies_disagree, known, updates)]
    for lemma in ALWAYS:
        if lemma is not only_nested_copies_disagree:
            found += failures(system, lemma, [system.invariant])

    assert found == []


@pytest.mark.long(keep=["crash-mscs-page"])
@pytest.mark.parametrize("reading", READINGS)
@pytest.mark.parametrize("excluded", LEMMAS)
def test_the_lemmas_without_an_action_are_inductive(reading, excluded):
    system = TransitionSystem(specification_without((excluded,)), READINGS[reading], unbounded())

    for lemma in LEMMAS[excluded]:
        if lemma.when(system.reading):
            assert [*failures(system, lemma, [system.invariant])] == []


def test_a_false_lemma_is_noticed():
    system = system_of(WINDOWS_OBSERVED, has_design=False)
    never = replace(ALWAYS[0], clause=lambda s, *_: Claim({}, s.backed_up()))

    assert next(failures(system, never, [system.invariant]))
