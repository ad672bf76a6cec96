"""A wrong clause fails an obligation. It never ends `prove` with an internal error."""

from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
import z3

from clusckpt_proofs import Kind, Obligation, Result, engine, obligations, prove
from clusckpt_proofs.examples.counterexamples import (
    counterexample_obligations,
    counterexample_traces,
)
from clusckpt_proofs.explanation import explain_obligation
from clusckpt_proofs.mutation.substitution import substituted
from clusckpt_proofs.proving.batches import Batch
from clusckpt_proofs.proving.obligation import Answer
from clusckpt_proofs.rule_verdicts import Truth, rule_verdicts
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.actions.checkpoints import add_checkpoint
from clusckpt_spec.system.actions.lifecycle import begin_online
from clusckpt_spec.system.call_state import CallState
from clusckpt_spec.system.calls import call_entry_point
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Transition
from clusckpt_spec.system.state import State
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term

RULE = RuleID.NOT_PASSED_TO_DLL


def _without_effect(s: CallState, resource: Term) -> Transition:
    return Transition(z3.Not(s.runs(resource)), s)


def _wrong_sort(s: CallState, resource: Term) -> Transition:
    return Transition(z3.And(s.runs(resource), resource), s)


def _unknown_symbol(s: CallState, resource: Term) -> Transition:
    return Transition(z3.Not(s.runs(resource)), s.updated(busy=s.runs))


@pytest.mark.parametrize(
    ("clause", "message"),
    [
        (_without_effect, "step 2 of the run, ('issue_checkpoint_code', (0, 0)), is not enabled"),
        (_wrong_sort, "Z3Exception in the specification: "),
        (_unknown_symbol, "TypeError in the specification: "),
    ],
)
def test_wrong_clause_fails_obligations(clause: Callable[..., Transition], message: str) -> None:
    """Every obligation still gets a verdict, and `--explain` reports the same failure."""
    name = "mscs-page/calls/witness/answer"
    with substituted(call_entry_point, clause):
        expected = {entry.name: entry for entry in obligations([MSCS_PAGE], RULE)}
        verdicts = {entry.name: entry for entry in prove([MSCS_PAGE], RULE)}
        checks = [entry.result for entry in engine.check_rule_formulas([MSCS_PAGE], RULE)]
        explanation = explain_obligation(expected[name])

    assert verdicts.keys() == expected.keys()
    assert {verdicts[name].result, explanation.result, *checks} == {Result.FAILS}
    assert verdicts[name].story[0].startswith(message)


def test_guard_that_reads_a_history_variable_fails_the_runs_without_history() -> None:
    original = add_checkpoint.clause

    def clause(s: State, resource: Term, root: Term) -> Transition:
        return replace(original(s, resource, root), guard=z3.Not(s.inconsistent(resource)))

    with substituted(add_checkpoint, clause):
        verdict = next(engine.check_rule_formulas([MSCS_PAGE]))

    assert verdict.result is Result.FAILS
    assert verdict.story[0].startswith("NameError in the specification: ")


def test_counterexample_that_the_model_rejects_fails_and_has_no_trace() -> None:
    original = begin_online.clause

    def clause(s: State, resource: Term) -> Transition:
        step = original(s, resource)
        return replace(step, after=step.after.updated(backed_up=lambda: z3.BoolVal(val=True)))

    with substituted(begin_online, clause):
        checks = counterexample_obligations(CHECKPOINTS, WINDOWS_OBSERVED)
        results = {entry.verdict().result for entry in checks}
        traces = list(counterexample_traces(WINDOWS_OBSERVED))

    assert (results, traces) == ({Result.FAILS}, [])


def test_obligations_that_cannot_be_built_are_one_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    """It is selected for every rule, and no formula of that system counts as proved."""

    def claims(specification: Specification, _: Reading) -> Iterator[Obligation]:
        yield from ()
        raise KeyError(specification.name)

    monkeypatch.setattr(engine, "GENERATORS", (claims, *engine.GENERATORS))
    verdicts = list(prove([MSCS_PAGE], RULE))
    failed = [entry.name for entry in verdicts if entry.result is Result.FAILS]
    holding = {entry.name for entry in verdicts if entry.result is Result.HOLDS}

    assert "mscs-page/calls/step/claims" in failed
    assert [entry.truth for entry in rule_verdicts(MSCS_PAGE, RULE, holding)] == [Truth.NOT_PROVED]


@pytest.mark.parametrize("error", [MemoryError(), z3.Z3Exception("out of memory")])
def test_lack_of_memory_is_not_a_failed_obligation(error: Exception) -> None:
    def discharge() -> Answer:
        raise error

    obligation = Obligation("r/s/witness/w", Kind.WITNESS, (RULE,), discharge)

    with pytest.raises(type(error)):
        obligation.verdict()
    with pytest.raises(type(error)):
        Batch().verdict(obligation)
