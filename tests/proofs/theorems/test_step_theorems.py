"""The step theorems hold, and fail for an action that violates them."""

from dataclasses import replace

import pytest
import z3

from clusckpt_proofs.proving.obligation import Result
from clusckpt_proofs.proving.unbounded import check_unsat, step_theorem_obligations
from clusckpt_spec.readings import LIVE_PAIR, MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.actions.ownership import join
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Transition, action
from clusckpt_spec.system.independence import independent, twin
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import OFFLINE, ONLINE, declare, unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


@pytest.mark.long
@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-TREE-REPLACED", "CKPT-OFFLINE-OVERWRITTEN")
@pytest.mark.parametrize("reading", [MSCS_PAGE, WINDOWS_OBSERVED], ids=lambda one: one.name)
def test_step_theorems_hold_for_every_action(reading: Reading) -> None:
    verdicts = [one.verdict() for one in step_theorem_obligations(CHECKPOINTS, reading)]

    assert verdicts
    assert [one.name for one in verdicts if one.result is not Result.HOLDS] == []


def test_step_theorem_covers_all_but_its_exempt_actions() -> None:
    names = {one.name for one in step_theorem_obligations(CHECKPOINTS, LIVE_PAIR)}
    actions = {one.name for one in CHECKPOINTS.actions_under(LIVE_PAIR)}
    about = {
        name.rsplit("/", 1)[1] for name in names if "/registry_changes_under_roots_only/" in name
    }

    assert about == actions - {"write", "delete_tree"}


@action(node="node", key="key", resource="resource")
def mixed_up(s: State, node: Term, key: Term, resource: Term) -> Transition:
    """One key of every copy of a resource is taken from any node."""

    def taken(r: Term, p: Term, k: Term) -> Term:
        return z3.If(z3.And(r == resource, k == key), s.registry(node, k), s.copy(r, p, k))

    return Transition(z3.BoolVal(val=True), s.updated(copy=taken))


@action(node="node", key="key")
def wiped(s: State, node: Term, key: Term) -> Transition:
    """The cluster service empties any key of any node."""

    def emptied(n: Term, k: Term) -> Term:
        return z3.If(z3.And(n == node, k == key), s.empty(), s.registry(n, k))

    return Transition(z3.BoolVal(val=True), s.updated(registry=emptied))


@action(resource="resource")
def jumped(s: State, resource: Term) -> Transition:
    """A resource that is offline is online at once."""

    def online(r: Term) -> Term:
        return z3.If(r == resource, ONLINE, s.status(r))

    return Transition(s.status(resource) == OFFLINE, s.updated(status=online))


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-TREE-REPLACED", "CKPT-OFFLINE-OVERWRITTEN")
@pytest.mark.parametrize(
    ("faulty", "theorem"),
    [
        (mixed_up, "copy_is_some_past_tree"),
        (mixed_up, "copies_rest_with_their_resource"),
        (wiped, "registry_changes_under_roots_only"),
        (jumped, "comes_online_restored"),
        (jumped, "states_follow_one_another"),
    ],
)
def test_faulty_action_violates_a_step_theorem(faulty: Action, theorem: str) -> None:
    claim = next(one for one in CHECKPOINTS.step_theorems if one.name == theorem)
    specification = replace(CHECKPOINTS, actions=(faulty,))
    system = TransitionSystem(specification, MSCS_PAGE, unbounded())
    refuted = z3.Not(claim.claim(system.before, system.after).formula())
    answer = check_unsat([*system.axioms.values(), system.relations[faulty.name], refuted])

    assert answer.result is Result.FAILS


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
@pytest.mark.parametrize(("one", "expected"), [(join, Result.HOLDS), (mixed_up, Result.FAILS)])
def test_copy_from_a_non_owner_fails_the_independence_check(one: Action, expected: Result) -> None:
    """A stored copy may depend only on the owner node."""
    state = declare(State, unbounded(), MSCS_PAGE)
    axioms = CHECKPOINTS.axioms(state).values()

    assert check_unsat([*axioms, z3.Not(independent(state, twin(state), one))]).result is expected
