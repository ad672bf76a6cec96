"""Each mutant outcome, tested on a small system whose mutants are known."""

import pytest

from clusckpt_proofs.mutation.classification import Classifier, Fate
from clusckpt_proofs.mutation.findings import describe_difference
from clusckpt_proofs.mutation.mutants import mutants
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.proofs.mutation.toy import SYSTEM, fates, harness
from tests.support.proofs.undecided import script_solvers


def _of(fate: Fate, name: str) -> set[str]:
    return {mutant for mutant, one in fates(name).items() if one.fate(MSCS_PAGE.name) is fate}


def test_mutants_that_break_a_claim_are_killed_by_proof() -> None:
    assert _of(Fate.PROOF, "light") == {
        "light/known.1/drop-update/0",
        "light/known.1/and-or/0",
        "light/known.1/negate/1",
        "light/known.1/confuse-times/0",
    }
    assert _of(Fate.PROOF, "dim") == {
        "dim/lit.1/drop-conjunct/0",
        "dim/lit.1/and-or/0",
        "dim/lit.1/negate/0",
        "dim/lit.1/swap-variable/0",
        "dim/known/skip-frame/0",
    }


def test_mutants_of_history_variables_are_marked() -> None:
    """A guard that reads one is not a mutant of it."""
    marked = {one.mutant.where for one in fates("dim").values() if one.mutant.of_history}
    marked |= {one.mutant.where for one in fates("light").values() if one.mutant.of_history}

    assert marked == {"known", "known.1"}


def test_dropping_a_redundant_guard_is_equivalent() -> None:
    """A lit lamp is always known, so the guard need not check it."""
    assert _of(Fate.EQUIVALENT, "dim") == {"dim/guard/drop-guard/1"}
    assert _of(Fate.EQUIVALENT, "light") == set()


def test_mutants_of_unconstrained_behavior_survive() -> None:
    """No claim constrains these changes, and the toy has no executed obligations."""
    assert _of(Fate.SURVIVED, "light") == {
        "light/dusty/skip-frame/0",
        "light/guard/change-symbol/0",
        "light/guard/drop-guard/0",
        "light/guard/fix-condition/0",
        "light/guard/negate/0",
        "light/known.1/change-symbol/0",
        "light/known.1/change-symbol/1",
        "light/known.1/drop-disjunct/0",
        "light/known.1/fix-condition/0",
        "light/known.1/negate/0",
        "light/known.1/swap-variable/0",
        "light/known.1/swap-variable/1",
        "light/lit.1/and-or/0",
        "light/lit.1/change-symbol/0",
        "light/lit.1/drop-disjunct/0",
        "light/lit.1/drop-update/0",
        "light/lit.1/fix-condition/0",
        "light/lit.1/negate/0",
        "light/lit.1/negate/1",
        "light/lit.1/swap-variable/0",
    }


def test_survivor_description_shows_the_changed_effect() -> None:
    """The description names the action, the differing value and the state."""
    name = "light/lit.1/drop-disjunct/0"
    judgement = fates("light")[name]
    assert judgement.case is not None
    story = list(describe_difference(harness("light"), judgement.mutant.clause, judgement.case))

    assert story[0].startswith("the mutant changes the effect of light(R1)")
    assert "  lit(R2) becomes false instead of true" in story
    assert story[-1].startswith("where lit(R2)")


def test_guard_mutant_is_described_as_enabling_the_action() -> None:
    judgement = fates("light")["light/guard/drop-guard/0"]
    assert judgement.case is not None
    story = list(describe_difference(harness("light"), judgement.mutant.clause, judgement.case))

    assert story[0] == "the mutant enables light(R1)"


@pytest.mark.parametrize("name", ["light", "dim"])
def test_mutants_and_their_names_are_unique(name: str) -> None:
    chosen = harness(name)
    every = list(mutants(SYSTEM, chosen.clause))
    said = [
        (one.clause.guard.sexpr(), tuple(entry.body.sexpr() for entry in one.clause.definitions))
        for one in every
        if one.operator != "skip-frame"
    ]

    assert len({one.name for one in every}) == len(every)
    assert len(set(said)) == len(said)


def test_solver_timeout_gives_unknown(monkeypatch) -> None:
    chosen = harness("dim")
    chosen.cases.clear()
    judge = Classifier(chosen)
    script_solvers(monkeypatch, gives_up=lambda _: True)
    decided = {judge.classify(one).fate(MSCS_PAGE.name) for one in mutants(SYSTEM, chosen.clause)}

    assert Fate.UNKNOWN in decided
    assert Fate.PROOF not in decided


def test_solver_is_shared_until_it_gives_up(monkeypatch):
    """After a timeout, another check in the same solver can crash Z3."""
    chosen = harness("dim")
    checked = script_solvers(monkeypatch, gives_up=lambda number: number == 1)

    assert chosen.example({"any case": True}) is not None
    with pytest.raises(TimeoutError):
        chosen.example({"any case": True})
    assert chosen.example({"any case": True}) is not None

    first, gave_up, third = checked
    assert gave_up is first
    assert third is not gave_up
