"""The model agrees with `lists`, `containers` and `calls`, and disagrees with wrong clauses."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from z3 import And, BoolVal, Not

from clusckpt_proofs.agreement import ALL_SCOPES, Comparison, FiniteScope, compare
from clusckpt_proofs.mutation.substitution import substituted
from clusckpt_spec.readings import READINGS
from clusckpt_spec.system.call_state import CallState
from clusckpt_spec.system.calls import CALLS, answer
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Transition
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.containers.lifecycle import fail_resource
from clusckpt_spec.system.containers.state import ContainerState, in_phase, running
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.lists.codes import list_roots, refuse_listed_root
from clusckpt_spec.system.lists.state import ListState
from clusckpt_spec.system.symbols import OFFLINE, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term

PINNED = {
    "lists, three names": (169, 169, 5907, 3543),
    "lists, one view": (37, 37, 956, 591),
    "lists, two resources": (81, 81, 2682, 1404),
    "lists, ms-cmrp": (169, 169, 5907, 3267),
    "containers, new keys": (120, 80, 1854, 435),
    "two containers": (304, 204, 5707, 1327),
    "containers, two resources": (2136, 1024, 57512, 8925),
    "containers, two saves": (892, 892, 20216, 5785),
    "containers, two stops": (459, 239, 10977, 1618),
    "containers, two nodes": (1314, 544, 26620, 3936),
    "containers, two hosts": (1178, 496, 26730, 2880),
    "containers, kb174070": (120, 80, 1854, 435),
    "containers, ms-cmrp": (124, 84, 1920, 459),
    "containers, windows-observed": (130, 90, 2000, 501),
    "containers, vcs-regrep": (130, 90, 2000, 501),
    "containers, live-pair": (588, 244, 10458, 0),
    "calls": (16, 4, 720, 16),
}
"""States of model and system, then steps of both; a change here is a change of the rules."""

SCOPES = {scope.name: scope for scope in ALL_SCOPES if scope.specification is not CHECKPOINTS}


@pytest.mark.long(
    keep=["containers, ms-cmrp", "containers, vcs-regrep", "containers, windows-observed", "calls"]
)
@pytest.mark.parametrize("scope", SCOPES.values(), ids=SCOPES)
def test_model_and_side_system_agree(scope: FiniteScope) -> None:
    """In every state of a finite scope, both allow the same steps."""
    assert compare(scope) == Comparison(*PINNED[scope.name], disagreement=None)


@pytest.mark.long(keep=["calls", "lists"])
@pytest.mark.parametrize("specification", [LISTS, CONTAINERS, CALLS], ids=lambda entry: entry.name)
def test_every_clause_is_compared(specification: Specification) -> None:
    """Each action has a scope for each form that its clause takes under a built-in reading."""

    def clauses(scope: FiniteScope) -> set[tuple[str, str]]:
        system = TransitionSystem(specification, scope.reading, unbounded())
        missing = scope.missing_actions
        return {(name, t.sexpr()) for name, t in system.relations.items() if name not in missing}

    scopes = [scope for scope in SCOPES.values() if scope.specification is specification]
    compared = set().union(*map(clauses, scopes))
    wanted = (clauses(replace(scopes[0], reading=reading)) for reading in READINGS.values())

    assert set().union(*wanted) == compared


def _any_addition_exists(s: ListState, resource: Term, _: Term) -> Transition:
    return Transition(s.present(resource), s)


def _lists_nothing(s: ListState, resource: Term) -> Transition:
    return Transition(s.present(resource), s.updated(answered=lambda *_: BoolVal(val=False)))


def _failure_gives_offline(s: ContainerState, resource: Term) -> Transition:
    return Transition(running(s, resource), in_phase(s, resource, OFFLINE))


_ANSWER = answer.clause


def _answer_waits_for_the_dll(s: CallState, resource: Term, target: Term) -> Transition:
    step = _ANSWER(s, resource, target)
    return replace(step, guard=And(step.guard, Not(s.runs(target))))


@pytest.mark.parametrize(
    ("scope", "action", "clause", "reason"),
    [
        ("lists, one view", refuse_listed_root, _any_addition_exists, "model has no event"),
        ("lists, one view", list_roots, _lists_nothing, "returns other names"),
        ("containers, new keys", fail_resource, _failure_gives_offline, "a different state"),
        ("calls", answer, _answer_waits_for_the_dll, "does not allow ('answer'"),
    ],
)
def test_wrong_clause_disagrees(
    scope: str, action: Action, clause: Callable[..., Transition], reason: str
) -> None:
    """The first changes no state, so only the action's name and arguments reveal it."""
    with substituted(action, clause):
        found = compare(replace(SCOPES[scope])).disagreement

    assert found is not None
    assert reason in found.reason
