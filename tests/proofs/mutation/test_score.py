"""The score counts every mutant of every action, once for each reading."""

from dataclasses import replace

import pytest
import z3

from clusckpt_proofs import Result
from clusckpt_proofs.agreement import ALL_SCOPES
from clusckpt_proofs.mutation import disagreement
from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.findings import Finding, run_task
from clusckpt_proofs.mutation.mutants import mutants
from clusckpt_proofs.mutation.score import Score, run_mutation_tests
from clusckpt_proofs.mutation.tasks import (
    Task,
    classifier_for,
    fingerprint,
    plan_tasks,
    select_mutants,
)
from clusckpt_proofs.recheck.expectation import SPECIFICATIONS
from clusckpt_spec.readings import KB174070, MSCS_PAGE, READINGS
from tests.support.proofs.mutation.relation import relation

CALL_ACTIONS = ("pass_on", "answer", "return_from_entry_point")


@pytest.fixture(scope="module")
def calls() -> Score:
    """The score of half of the small system, under two readings."""
    return run_mutation_tests(plan_tasks([MSCS_PAGE, KB174070], CALL_ACTIONS))


def _finding(fate: Fate, *killers: str) -> Finding:
    return Finding("r", "s", "a", "a/guard/negate/0", "negate", "", fate, killers)


@pytest.mark.long
def test_no_mutant_is_unknown_and_survivors_are_explained(calls: Score) -> None:
    survivors = calls.fates(Fate.SURVIVED)

    assert calls.fates(Fate.UNKNOWN) == []
    assert survivors
    assert all(one.story for one in survivors)


@pytest.mark.long
@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
def test_passing_on_a_checkpoint_code_is_caught(calls: Score) -> None:
    """A service that may forward any code violates the claim about forwarded codes."""
    name = "pass_on/guard/drop-guard/1"
    found = next(one for one in calls.findings if one.name == name)

    assert found.fate is Fate.PROOF
    assert "checkpoint_code_waits_for_no_dll" in found.killers


@pytest.mark.long(keep=["delete/checkpoint.1/*"])
@pytest.mark.parametrize(
    ("name", "killer"),
    [
        ("delete/checkpoint.1/drop-update/0", "deleted_leaves_no_checkpoint"),
        ("crash/status.1/drop-update/0", "hosted_by_active_possible_owner"),
    ],
)
def test_mutant_is_killed_by_the_claim_for_its_rule(name: str, killer: str) -> None:
    """A mutant that breaks a published rule violates the claim that states it."""
    judge = classifier_for(Task(("mscs-page",), "checkpoints", name.partition("/")[0]))
    every = mutants(judge.harness.instance.system, judge.harness.clause)
    mutant = next(one for one in every if one.name == name)
    broken = judge.harness.broken(judge.harness.terms, mutant.clause)

    assert judge.classify(mutant).fate("mscs-page") is Fate.PROOF
    assert judge.harness.example({killer: broken[killer]}) is not None


@pytest.mark.long
def test_identical_actions_share_results_across_readings(calls: Score) -> None:
    one, other = (
        [replace(found, reading="") for found in calls.findings if found.reading == reading.name]
        for reading in (MSCS_PAGE, KB174070)
    )
    prints = {fingerprint(task) for task in plan_tasks([MSCS_PAGE, KB174070], ["answer"])}

    assert one == other
    assert len(prints) == 1
    assert fingerprint(Task(("mscs-page",), "calls", "pass_on")) not in prints


@pytest.mark.long(keep=["calls"])
@pytest.mark.parametrize("specification", [one for one in SPECIFICATIONS if one != "checkpoints"])
def test_every_small_system_can_be_mutated(
    specification: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A few mutants of every action of every small system are classified without an error."""
    small = {"lists, one view", "containers, new keys", "calls"}
    scopes = [scope for scope in ALL_SCOPES if scope.name in small]
    monkeypatch.setattr(disagreement, "ALL_SCOPES", scopes)
    chosen = [
        replace(task, sample=2, quick=True)
        for task in plan_tasks([MSCS_PAGE])
        if task.specification == specification
    ]
    found = [finding for task in chosen for finding in run_task(task)]

    assert {one.action for one in found} == {task.action for task in chosen}
    assert len(found) == 2 * len(chosen)


def test_quick_mode_kills_the_same_mutants() -> None:
    """Quick mode skips the solver for mutants that the reference model kills."""
    task = Task(("mscs-page",), "calls", "return_from_entry_point")
    every, fewer = (
        {one.name: one.fate for one in run_task(replace(task, quick=quick))}
        for quick in (False, True)
    )
    killed = {Fate.PROOF, Fate.AGREEMENT, Fate.WITNESS}

    assert {name for name, fate in every.items() if fate in killed} == {
        name for name, fate in fewer.items() if fate in killed
    }


def test_failed_obligations_count_per_reading() -> None:
    """A mutant survives under a reading whose obligations hold. An unknown one kills nothing."""
    judge = classifier_for(Task(("mscs-page",), "calls", "pass_on"))
    every = mutants(judge.harness.instance.system, judge.harness.clause)
    caught = next(one for one in map(judge.classify, every) if one.failures)
    undecided = replace(caught.failures["mscs-page"], result=Result.UNKNOWN)

    assert (caught.fate("mscs-page"), caught.fate("other")) == (Fate.WITNESS, Fate.SURVIVED)
    assert replace(caught, failures={"mscs-page": undecided}).fate("mscs-page") is Fate.UNKNOWN


def test_violated_claim_is_not_provable_for_the_mutant() -> None:
    """A claim that fails in a finite scope cannot be proved for unbounded sorts."""
    harness = classifier_for(Task(("mscs-page",), "calls", "pass_on")).harness
    system = harness.instance.system
    checked = 0
    for mutant in mutants(system, harness.clause):
        for name in harness.known_broken(mutant.clause):
            solver = z3.Solver()
            solver.set("timeout", 2_000)
            solver.add(*system.axioms.values(), system.invariant, relation(system, mutant.clause))
            solver.add(z3.Not(harness.claims[name]))
            checked += 1

            assert solver.check() != z3.unsat

    assert checked


def test_samples_are_drawn_with_a_seed() -> None:
    harness = classifier_for(Task(("mscs-page",), "calls", "answer")).harness

    def names(seed: int) -> list[str]:
        task = Task(("mscs-page",), "calls", "answer", sample=5, seed=seed)
        return [mutant.name for mutant in select_mutants(task, harness)]

    assert len(names(1)) == 5
    assert names(1) == names(1)
    assert names(1) != names(2)


def test_every_action_is_planned() -> None:
    planned_actions = {
        (task.readings[0], task.action) for task in plan_tasks(list(READINGS.values()))
    }

    assert {reading for reading, _ in planned_actions} == set(READINGS)
    assert ("live-pair", "replicate") in planned_actions
    assert ("live-pair", "restore") not in planned_actions


@pytest.mark.parametrize(
    ("fates", "status"),
    [
        ((Fate.PROOF, Fate.WITNESS, Fate.EQUIVALENT), 0),
        ((Fate.PROOF, Fate.SURVIVED, Fate.UNKNOWN), 1),
        ((Fate.PROOF, Fate.UNKNOWN), 3),
        ((), 3),
    ],
)
def test_only_a_full_score_exits_with_status_0(fates: tuple[Fate, ...], status: int) -> None:
    """Neither an unknown outcome nor an empty run passes."""
    assert Score(tuple(_finding(fate) for fate in fates)).exit_status == status


def test_score_excludes_equivalent_mutants() -> None:
    fates = (Fate.PROOF, Fate.WITNESS, Fate.EQUIVALENT, Fate.SURVIVED, Fate.UNKNOWN)

    assert Score(tuple(_finding(fate) for fate in fates)).ratio == 0.5


def test_kills_are_counted_per_claim_and_scope() -> None:
    """Every violated claim gets the kill; a scope gets it only if no claim does."""
    agreed = replace(_finding(Fate.AGREEMENT), scope="small")
    noticed = replace(_finding(Fate.PROOF, "one"), scope="small")
    score = Score((_finding(Fate.PROOF, "one", "two"), noticed, agreed, _finding(Fate.SURVIVED)))

    assert score.kills == {"one": 2, "two": 1, "small": 1}
