"""The harness checks the obligations of `prove`, and its shortcuts do not change a result."""

from dataclasses import replace

import pytest
import z3

from clusckpt_proofs import Kind, Result, obligations, prove
from clusckpt_proofs.agreement import ALL_SCOPES, compare
from clusckpt_proofs.mutation.classification import Classifier, Fate
from clusckpt_proofs.mutation.disagreement import ScopeCheck
from clusckpt_proofs.mutation.mutants import SKIP_FRAME, Mutant, mutants
from clusckpt_proofs.mutation.obligations import step_claims
from clusckpt_proofs.mutation.substitution import source_clause, substituted
from clusckpt_proofs.mutation.tasks import Task, classifier_for
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from tests.support.proofs.mutation.relation import relation


def _mutants(specification: str, action: str) -> tuple[Classifier, dict[str, Mutant]]:
    """The classifier of an action, and the mutants that can be written as a clause."""
    classifier = classifier_for(Task(("mscs-page",), specification, action, quick=True))
    every = mutants(classifier.harness.instance.system, classifier.harness.clause)
    return classifier, {entry.name: entry for entry in every if entry.operator != SKIP_FRAME}


def test_claims_are_all_step_obligations_of_the_action() -> None:
    """Only noninterference, which has two steps, is left to the engine."""
    harness = _mutants("checkpoints", "join")[0].harness
    about = {
        entry.name
        for entry in obligations([MSCS_PAGE])
        if entry.name.endswith("/join") and entry.kind is not Kind.WITNESS
    }

    assert about - step_claims(harness.instance.system, harness.action).keys() == {
        "mscs-page/checkpoints/theorem/copy_depends_on_its_owner_only/join"
    }


def test_substituted_mutant_is_the_same_relation_and_is_undone() -> None:
    classifier, every = _mutants("containers", "run_online")
    harness, original = classifier.harness, classifier.harness.action.clause
    system = harness.instance.system
    for mutant in every.values():
        with substituted(harness.action, source_clause(harness.clause, mutant.clause)):
            edited = harness.action.relation(system.before, system.after)
        solver = z3.Solver()
        solver.add(edited != relation(system, mutant.clause))

        assert solver.check() == z3.unsat, mutant.name

    assert harness.action.clause is original


@pytest.mark.long
def test_harness_kills_what_prove_rejects() -> None:
    """The reference model has no counterpart of this action, so only obligations kill."""
    classifier, every = _mutants("calls", "pass_on")
    harness, fates = classifier.harness, set()
    for mutant in list(every.values())[::5]:
        fate = classifier.classify(mutant).fate("mscs-page")
        with substituted(harness.action, source_clause(harness.clause, mutant.clause)):
            results = {entry.result for entry in prove([MSCS_PAGE], RuleID.NOT_PASSED_TO_DLL)}
        fates.add(fate)

        assert (Result.FAILS in results) == (fate in {Fate.PROOF, Fate.WITNESS}), mutant.name

    assert {Fate.PROOF, Fate.WITNESS} <= fates


def test_changed_effect_is_followed_through_the_witness_run() -> None:
    """The mutant's own step is enabled and breaks no invariant, but the next step is disabled."""
    classifier, every = _mutants("calls", "issue_other_code")
    result = classifier.classify(every["issue_other_code/request.1/drop-update/0"])

    assert result.fate("mscs-page") is Fate.WITNESS
    assert "is not enabled" in result.failures["mscs-page"].story[0]


@pytest.mark.long(keep=["calls-answer"])
@pytest.mark.parametrize(
    ("name", "action"),
    [("calls", "answer"), ("containers, new keys", "fail_resource")],
)
def test_cached_comparison_agrees_with_the_full_one(name: str, action: str) -> None:
    scope = next(entry for entry in ALL_SCOPES if entry.name == name)
    classifier, every = _mutants(scope.specification.name, action)
    clause = classifier.harness.clause
    check, results = ScopeCheck(scope, clause), set()
    for mutant in list(every.values())[::3]:
        disagrees = check.disagrees(mutant.clause)
        with substituted(clause.action, source_clause(clause, mutant.clause)):
            found = compare(replace(scope)).disagreement
        results.add(disagrees)

        assert disagrees == (found is not None), mutant.name

    assert results == {False, True}


@pytest.mark.long(keep=["*.1/change-constant/0"])
@pytest.mark.parametrize(
    ("specification", "name"),
    [
        ("lists", "refuse_listed_root/guard/drop-guard/1"),  # Any addition may return 183.
        ("containers", "fail_resource/phase.1/change-constant/0"),  # A failure gives offline.
    ],
)
def test_model_kills_mutants_that_no_obligation_detects(specification: str, name: str) -> None:
    classifier, every = _mutants(specification, name.partition("/")[0])

    assert str(every[name].new) in {"True", "offline"}
    assert classifier.classify(every[name]).fate("mscs-page") is Fate.AGREEMENT
    assert classifier.provers[0].failure(every[name]) is None
