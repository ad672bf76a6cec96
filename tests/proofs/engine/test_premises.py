"""Unnecessary premises and spurious counterexamples are detected."""

import pytest
from z3 import Solver

from clusckpt_proofs import Result
from clusckpt_proofs.examples import premises as needed
from clusckpt_proofs.examples.premises import FiniteSystem, needed_obligations
from clusckpt_proofs.proving.decode import Counterexample, decode
from clusckpt_proofs.proving.obligation import Answer
from clusckpt_proofs.smtlib import text
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Claim, Invariant
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


def _stored(s: State, r: Term, p: Term) -> Claim:
    """Every stored root is listed, with a premise that nothing needs."""
    premises = {"stored": s.stored(r, p), "covered": s.under(p, p)}
    return Claim(premises, s.checkpoint(r, p))


STORED = Invariant("stored", (RuleID.DELETE_REGISTRY,), (("r", "resource"), ("p", "key")), _stored)


@pytest.fixture(scope="module")
def finite() -> FiniteSystem:
    """The checkpoint system over enumerated sorts."""
    return FiniteSystem(CHECKPOINTS, MSCS_PAGE)


def test_a_needed_premise_has_a_counterexample(finite: FiniteSystem) -> None:
    """A root that is not stored need not be listed, so the counterexample violates the claim."""
    found = finite.counterexample(STORED, "stored")

    assert isinstance(found, Counterexample)
    assert found.violates(STORED, "stored")


def test_unnecessary_premise_is_reported_as_a_failure(finite: FiniteSystem) -> None:
    """A premise that always holds can be dropped, and that is reported as a failure."""
    assert finite.counterexample(STORED, "covered") is None


def test_spurious_counterexample_is_rejected(finite: FiniteSystem) -> None:
    found = finite.counterexample(STORED, "stored")

    assert isinstance(found, Counterexample)
    assert not found.violates(STORED, "covered")


def test_solver_timeout_gives_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(needed, "TIMEOUT_MILLISECONDS", 1)
    name = "mscs-page/checkpoints/needed/own_data_while_online/no conflict"
    chosen = next(one for one in needed_obligations(CHECKPOINTS, MSCS_PAGE) if one.name == name)

    assert chosen.verdict().result is Result.UNKNOWN


def test_only_finite_models_are_decoded() -> None:
    """A model over uninterpreted sorts has no named elements, so it is rejected."""
    system = TransitionSystem(CHECKPOINTS, MSCS_PAGE, unbounded())
    solver = Solver()
    solver.check()
    model = solver.model()

    with pytest.raises(ValueError, match="only a system over enumerated sorts can be decoded"):
        decode(system, None, model)


def test_counterexample_does_not_depend_on_query_order() -> None:

    def found(names: list[str]) -> Answer:
        every = {one.name: one for one in needed_obligations(CALLS, MSCS_PAGE)}
        return [every[f"mscs-page/calls/needed/{name}"].discharge() for name in names][-1]

    asked = "passed_means_issued/passed"
    alone = found([asked])
    later = found(["one_code_at_a_time/issued", "checkpoint_code_is_answerable/issued", asked])

    assert alone.run == later.run
    assert text(alone.satisfied, "sat") == text(later.satisfied, "sat")
