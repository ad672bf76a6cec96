"""A pending change is eventually captured under fairness, but not without it."""

from dataclasses import replace

import pytest
import z3

from clusckpt_proofs.examples.witness_run import N1, OLD, R2, UNRELATED, checkpoint_program, run
from clusckpt_proofs.proving.liveness import progress_obligations, wf1_obligations
from clusckpt_proofs.proving.obligation import Kind, Result
from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.progress import captured_in_the_end, captures_eventually
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import bound, unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

NEW = 3


def test_liveness_is_claimed_only_with_delayed_capture() -> None:
    """Readings with immediate capture do not need the claim."""
    promising = {name for name, one in READINGS.items() if captures_eventually(one)}

    assert promising == {"ms-cmrp", "windows-observed", "vcs-regrep", "live-pair"}
    assert {one.name.split("/")[3] for one in progress_obligations(CHECKPOINTS, MSCS_PAGE)} == {
        "start_ends"
    }
    assert list(progress_obligations(CALLS, WINDOWS_OBSERVED)) == []


def test_liveness_is_not_claimed_for_optional_captures() -> None:
    """Under such a reading, a capture may never happen (A1)."""
    choices = {**WINDOWS_OBSERVED.choices, AmbiguityID.A1: "optional"}

    assert not captures_eventually(replace(WINDOWS_OBSERVED, choices=choices))


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-KB-CAPTURE-ONLINE")
def test_every_premise_of_the_fairness_rule_holds() -> None:
    """The capture stays enabled, only the goal ends the wait, and the capture reaches the goal."""
    every = progress_obligations(CHECKPOINTS, WINDOWS_OBSERVED)
    verdicts = [one.verdict() for one in every if "_in_the_end/" in one.name]

    assert {one.kind for one in verdicts} == {Kind.PROGRESS}
    assert len(verdicts) == 3 * (2 + len(CHECKPOINTS.actions_under(WINDOWS_OBSERVED)))
    assert [one.name for one in verdicts if one.result is not Result.HOLDS] == []


@action(resource="resource", root="key")
def forgets(s: State, resource: Term, root: Term) -> Transition:
    """An action that drops a pending change."""

    def kept(r: Term, p: Term) -> Term:
        return z3.And(s.dirty(r, p), z3.Not(z3.And(r == resource, p == root)))

    # One resource and one key: the solver finds a counterexample of this size at once.
    r, p = *bound(s, "resource", "r"), *bound(s, "key", "p")
    return Transition(z3.ForAll([r, p], z3.And(r == resource, p == root)), s.updated(dirty=kept))


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_action_that_drops_a_pending_change_is_detected() -> None:
    """Only a capture may clear a pending change."""
    specification = replace(CHECKPOINTS, actions=(*CHECKPOINTS.actions, forgets))
    system = TransitionSystem(specification, WINDOWS_OBSERVED, unbounded())
    promised = wf1_obligations(system, captured_in_the_end)
    wanting = [one for one in promised if one.verdict().result is not Result.HOLDS]

    assert [one.name.rsplit("/", 1)[1] for one in wanting] == ["forgets"]


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_change_can_stay_pending_forever_without_fairness() -> None:
    """A run can return to the same state with the same change still pending."""
    program, start = checkpoint_program(WINDOWS_OBSERVED)
    online = (
        ("write", (N1, UNRELATED, OLD)),
        ("add_checkpoint", (R2, UNRELATED)),
        ("begin_online", (R2,)),
        ("restore", (R2, UNRELATED)),
        ("complete_online", (R2,)),
        ("write", (N1, UNRELATED, NEW)),
    )
    loop = (("block", (N1, UNRELATED)), ("unblock", (N1, UNRELATED)))
    states = run(program, start, online + loop)
    waits = program.predicate(
        captured_in_the_end.waiting(program.state, *captured_in_the_end.elements(program.state)),
        *(name for name, _ in captured_in_the_end.variables),
    )

    assert all(waits(state, R2, UNRELATED) for state in states[-3:])
    assert states[-1] == states[-3]
