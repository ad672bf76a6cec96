"""The `containers` system: capture at add, restore before online, and detection of bugs."""

import pytest
from z3 import And, BoolVal, If, Not, Or

from clusckpt_proofs.examples.small_witness_runs import (
    CONTAINER,
    NEW,
    NOT_EXPORTABLE,
    OLD,
    container_program,
)
from clusckpt_proofs.examples.witness_run import N1, N2, R1, R2, Schedule, run
from clusckpt_spec.prose.formula import formula
from clusckpt_spec.prose.layout import flat
from clusckpt_spec.readings import KB174070, LIVE_PAIR, MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.clause import Transition
from clusckpt_spec.system.compiler import Concrete, Program, Table
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.containers.state import ContainerState
from clusckpt_spec.system.symbols import DELETED, ONLINE, declare, unbounded
from clusckpt_spec.system.terms import Term
from tests.support.spec.system.small_variants import choosing, refuted

ACTIONS = {action.name: action for action in CONTAINERS.actions}

ADDED: Schedule = (
    ("generate_keys", (N1, CONTAINER, OLD)),
    ("add_crypto_checkpoint", (R1, CONTAINER)),
)
TO_ONLINE: Schedule = (
    ("accept_online", (R1,)),
    ("restore_container", (R1, CONTAINER)),
    ("run_online", (R1,)),
)
CHANGED_ONLINE: Schedule = (*ADDED, *TO_ONLINE, ("generate_keys", (N1, CONTAINER, NEW)))
TO_OFFLINE: Schedule = (
    ("accept_offline", (R1,)),
    ("save_container", (R1, CONTAINER)),
    ("run_offline", (R1,)),
)


def _ran(schedule: Schedule, reading: Reading = MSCS_PAGE) -> tuple[Program, Concrete]:
    """Return the program and the final state of a run, skipping actions that the reading lacks."""
    program, start = container_program(reading)
    existing = {action.name for action in CONTAINERS.actions_under(reading)}
    done = tuple(instance for instance in schedule if instance[0] in existing)
    return program, run(program, start, done)[-1]


def _table(program: Program, state: Concrete, name: str) -> Table:
    return state[[entry.name for entry in program.symbols].index(name)]


def _copy(schedule: Schedule, reading: Reading = MSCS_PAGE) -> Table:
    """The keys in the copy after a run."""
    program, state = _ran(schedule, reading)
    return _table(program, state, "crypto_copy")[R1][CONTAINER]


@pytest.mark.rule("CKPT-ADD-CRYPTO")
def test_add_requires_an_exportable_container() -> None:
    program, nothing = _ran(())
    _, fixed = _ran((("generate_keys", (N1, CONTAINER, NOT_EXPORTABLE)),))
    add, refusal = (
        ("add_crypto_checkpoint", (R1, CONTAINER)),
        ("refuse_crypto_checkpoint", (R1, CONTAINER)),
    )

    assert [program.step(state, add) for state in (nothing, fixed)] == [None, None]
    assert [program.step(state, refusal) for state in (nothing, fixed)] == [nothing, fixed]


@pytest.mark.rule("CKPT-ADD-CRYPTO")
def test_a_failed_add_may_list_without_a_copy() -> None:
    """Where a failed add lists its entry (A41), there is an entry without a copy."""
    reading = choosing(MSCS_PAGE, A41="listed-without-copy")
    program, state = _ran((("refuse_crypto_checkpoint", (R1, CONTAINER)),), reading)
    listed, stored = (_table(program, state, f"crypto_{one}") for one in ("checkpoint", "stored"))

    assert (listed[R1][CONTAINER], stored[R1][CONTAINER]) == (True, False)


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_a_change_while_online_is_not_captured() -> None:
    """New keys on the host of an online resource are not stored until an offline saves them."""
    copies = [_copy(CHANGED_ONLINE, one) for one in (MSCS_PAGE, KB174070, WINDOWS_OBSERVED)]
    after = [
        _copy((*CHANGED_ONLINE, *TO_OFFLINE), one)
        for one in (MSCS_PAGE, KB174070, WINDOWS_OBSERVED)
    ]

    assert (copies, after) == ([OLD, OLD, OLD], [OLD, NEW, NEW])


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_non_exportable_keys_are_not_saved() -> None:
    """If the keys are no longer exportable, a save at offline keeps the last good copy."""
    fixed: Schedule = (
        *ADDED,
        *TO_ONLINE,
        ("generate_keys", (N1, CONTAINER, NOT_EXPORTABLE)),
        *TO_OFFLINE,
    )

    assert [_copy(fixed, one) for one in (KB174070, WINDOWS_OBSERVED)] == [OLD, OLD]


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS", "CKPT-RESTORE-BEFORE-ONLINE")
def test_the_keys_follow_the_resource() -> None:
    """After a move, the new host has the stored keys before the resource is online there."""
    move: Schedule = (*ADDED, ("move_resource", (R1, N2)))
    program, state = _ran((*move, ("accept_online", (R1,))))
    restored = program.step(state, ("restore_container", (R1, CONTAINER)))

    assert program.step(state, ("run_online", (R1,))) is None
    assert restored is not None
    assert _table(program, restored, "has_container")[N2][CONTAINER]
    assert _table(program, restored, "keys")[N2][CONTAINER] == OLD
    assert program.step(restored, ("run_online", (R1,))) is not None


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_a_change_before_online_is_overwritten_or_stays() -> None:
    """Keys that change after their restore are restored again if A3 requires it, or else kept."""
    changed: Schedule = (*ADDED, *TO_ONLINE[:2], ("generate_keys", (N1, CONTAINER, NEW)))
    online = [
        program.step(state, ("run_online", (R1,))) is not None
        for program, state in (_ran(changed, one) for one in (MSCS_PAGE, WINDOWS_OBSERVED))
    ]

    assert online == [False, True]


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_live_pair_replicates_keys_without_a_restore() -> None:
    """With continuous replication, the other node already has the keys."""
    program, state = _ran((*ADDED, ("replicate_container", (R1, CONTAINER, N2))), LIVE_PAIR)

    assert _table(program, state, "keys")[N2][CONTAINER] == OLD
    assert "restore_container" not in {one.name for one in CONTAINERS.actions_under(LIVE_PAIR)}


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE", "CKPT-DELETE-CRYPTO")
def test_deletions_leave_containers_and_no_copy() -> None:
    """Deleting a checkpoint or its resource drops the copy; the node keeps its container."""
    deletions: tuple[Schedule, ...] = (
        (("remove_crypto_checkpoint", (R1, CONTAINER)),),
        (("delete_resource", (R1,)),),
    )
    for deletion in deletions:
        program, state = _ran((*ADDED, *deletion))

        assert not _table(program, state, "crypto_stored")[R1][CONTAINER]
        assert _table(program, state, "has_container")[N1][CONTAINER]
        assert _table(program, state, "keys")[N1][CONTAINER] == OLD


def test_each_resource_has_its_own_container_copy() -> None:
    """Each resource that lists a container has its own copy, captured at its own time."""
    later: Schedule = (
        ("generate_keys", (N1, CONTAINER, NEW)),
        ("add_crypto_checkpoint", (R2, CONTAINER)),
    )
    program, state = _ran((*ADDED, *later))
    copies = _table(program, state, "crypto_copy")

    assert (copies[R1][CONTAINER], copies[R2][CONTAINER]) == (OLD, NEW)


def test_guard_and_claim_print_in_the_documented_notation() -> None:
    state = declare(CONTAINERS.state_type, unbounded(), MSCS_PAGE)
    online = ACTIONS["run_online"]
    guard = online.clause(state, *online.arguments(state.sorts)).guard
    (claim,) = (one for one in CONTAINERS.invariants if one.name == "copies_can_be_exported")

    assert flat(formula(guard)) == (
        "phase(resource) = online pending"
        " ∧ (∀ p : Key. crypto_stored(resource, p) → crypto_restored(resource, p))"
    )
    assert flat(formula(claim.claim(state).conclusion)) == "exportable(crypto_copy(r, p))"


@pytest.mark.long
@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_mutant_that_monitors_containers_is_refuted() -> None:
    """If new keys reached the copies of online resources, one theorem would not hold."""

    def generate(s: ContainerState, node: Term, container: Term, data: Term) -> Transition:
        step = ACTIONS["generate_keys"].clause(s, node, container, data)

        def copy(r: Term, p: Term) -> Term:
            watched = And(s.phase(r) == ONLINE, s.host(r) == node, p == container)
            return If(watched, data, s.crypto_copy(r, p))

        return Transition(step.guard, step.after.updated(crypto_copy=copy))

    found = refuted(CONTAINERS, "generate_keys", generate)

    assert "copies_are_taken_of_the_host" in found


@pytest.mark.long
@pytest.mark.rule("CKPT-ADD-CRYPTO")
def test_mutant_that_adds_non_exportable_keys_is_refuted() -> None:
    """If an add accepted non-exportable keys, they would appear in a stored copy."""

    def add(s: ContainerState, resource: Term, container: Term) -> Transition:
        step = ACTIONS["add_crypto_checkpoint"].clause(s, resource, container)
        there = s.has_container(s.host(resource), container)
        fresh = Not(s.crypto_checkpoint(resource, container))
        return Transition(And(s.phase(resource) != DELETED, there, fresh), step.after)

    found = refuted(CONTAINERS, "add_crypto_checkpoint", add)

    assert "copies_can_be_exported" in found


@pytest.mark.long
@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_mutant_that_skips_waiting_for_restore_is_refuted() -> None:
    """If the online did not wait, a stored container might not have been restored."""

    def online(s: ContainerState, resource: Term) -> Transition:
        step = ACTIONS["run_online"].clause(s, resource)
        return Transition(Or(step.guard, BoolVal(val=True)), step.after)

    assert "containers_restored_before_online" in refuted(CONTAINERS, "run_online", online)
