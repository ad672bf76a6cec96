"""The theorems about key containers hold, need their exceptions, and exclude real bugs."""

from dataclasses import replace

import pytest
from msgspec import structs
from z3 import And, BoolVal, ForAll, If, Not, Or

from clusckpt_proofs import Result, obligations
from clusckpt_proofs.examples import small_witness_runs
from clusckpt_proofs.examples.container_checks import container_checks
from clusckpt_proofs.examples.witnesses import witness_obligations
from clusckpt_proofs.proving.batches import discharge_all
from clusckpt_proofs.proving.unbounded import check_unsat, step_theorem_obligations
from clusckpt_proofs.recheck.execution import execution_fault
from clusckpt_proofs.rule_verdicts import container_verdicts
from clusckpt_spec.readings import KB174070, LIVE_PAIR, MSCS_PAGE, READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.containers.guarantees import (
    STATEMENTS,
    instances_overwrite_keys,
    keys_survive,
    offline_saves_keys,
)
from clusckpt_spec.system.containers.state import in_phase, online, pending, stopping
from clusckpt_spec.system.containers.theorems import (
    copy_remains_until_removal,
    keys_are_generated_or_imported,
    stop_ends_by_call_or_fault,
)
from clusckpt_spec.system.symbols import OFFLINE, OFFLINE_PENDING, bound
from tests.support.commands import run, unwrapped

SURVIVAL = keys_survive.name
RULE_6 = instances_overwrite_keys.name
SAVE = offline_saves_keys.name
REMAINS = copy_remains_until_removal.name
FRAME = keys_are_generated_or_imported.name
ENDS = stop_ends_by_call_or_fault.name


def named(generated, end):
    (obligation,) = (entry for entry in generated if entry.name.endswith(end))
    return obligation


def not_holding(generated):
    return [entry.name for entry in discharge_all(generated) if entry.result is not Result.HOLDS]


def keeping(symbol):
    """Return a bug: the action leaves one symbol unchanged."""
    return lambda step, s, *_: replace(
        step, after=step.after.updated(**{symbol: getattr(s, symbol)})
    )


def without_waiting(step, s, resource):
    return replace(step, guard=pending(s, resource))


def copying_the_new_host(step, s, _resource, node):
    return replace(step, after=step.after.updated(crypto_copy=lambda _, p: s.keys(node, p)))


def dropping_the_checkpoints(step, *_):
    def never(*_):
        return BoolVal(val=False)

    return replace(step, after=step.after.updated(crypto_stored=never, crypto_checkpoint=never))


def dropping_the_changed_container(step, s, node, container, _data):
    def dropped(symbol):
        def kept(r, p):
            is_changed = And(online(s, r), s.host(r) == node, p == container)
            return And(getattr(step.after, symbol)(r, p), Not(is_changed))

        return kept

    symbols = "crypto_stored", "crypto_checkpoint", "crypto_restored"
    return replace(step, after=step.after.updated(**{name: dropped(name) for name in symbols}))


def without_saving(step, s, resource):
    return replace(step, guard=stopping(s, resource))


def straight_from_online(step, s, resource):
    return replace(step, guard=Or(step.guard, online(s, resource)))


def ending_every_stop(step, s, *_):
    def phase(r):
        return If(stopping(s, r), OFFLINE, step.after.phase(r))

    return replace(step, after=step.after.updated(phase=phase))


def never_pending_while_a_node_is_down(step, s, resource):
    (n,) = bound(s, "node", "n")
    phase = If(ForAll([n], s.active(n)), OFFLINE_PENDING, OFFLINE)
    return replace(step, after=in_phase(step.after, resource, phase))


def marking_all_as_saved(step, s, resource, *_):
    def saved(r, p):
        return Or(s.crypto_saved(r, p), And(r == resource, s.crypto_checkpoint(r, p)))

    return replace(step, after=step.after.updated(crypto_saved=saved))


def wiping_the_node(step, s, node):
    def remains(n, p):
        return And(s.has_container(n, p), n != node)

    return replace(step, after=step.after.updated(has_container=remains))


@pytest.mark.long(keep=["mscs-page", "windows-observed"])
@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda reading: reading.name)
def test_both_theorems_hold_and_need_each_exception(reading):
    specification = replace(CONTAINERS, step_theorems=(keys_survive, instances_overwrite_keys))
    proofs = list(step_theorem_obligations(specification, reading))

    assert len(proofs) == 2 * len(CONTAINERS.actions_under(reading))
    assert not_holding([*proofs, *container_checks(reading)]) == []


def test_the_save_is_claimed_under_the_readings_that_have_it():
    claimed = [name for name, reading in READINGS.items() if offline_saves_keys.when(reading)]

    assert claimed == ["kb174070", "windows-observed", "vcs-regrep", "live-pair"]


@pytest.mark.parametrize(
    ("theorem", "reading", "name", "bug"),
    [
        (SURVIVAL, MSCS_PAGE, "add_crypto_checkpoint", keeping("crypto_stored")),
        (SURVIVAL, MSCS_PAGE, "move_resource", copying_the_new_host),
        (SURVIVAL, MSCS_PAGE, "stop_node", dropping_the_checkpoints),
        (SURVIVAL, KB174070, "accept_offline", keeping("crypto_copy")),
        (SURVIVAL, WINDOWS_OBSERVED, "save_container", keeping("crypto_copy")),
        (SURVIVAL, WINDOWS_OBSERVED, "restore_container", keeping("has_container")),
        (SURVIVAL, WINDOWS_OBSERVED, "run_online", without_waiting),
        (SURVIVAL, LIVE_PAIR, "replicate_container", keeping("keys")),
        (RULE_6, MSCS_PAGE, "run_online", without_waiting),
        (RULE_6, WINDOWS_OBSERVED, "restore_container", keeping("keys")),
        (RULE_6, LIVE_PAIR, "replicate_container", keeping("keys")),
        (REMAINS, WINDOWS_OBSERVED, "generate_keys", dropping_the_changed_container),
        (REMAINS, LIVE_PAIR, "stop_node", dropping_the_checkpoints),
        (REMAINS, MSCS_PAGE, "remove_crypto_checkpoint", dropping_the_checkpoints),
        (REMAINS, MSCS_PAGE, "remove_crypto_checkpoint", keeping("crypto_stored")),
        (SAVE, WINDOWS_OBSERVED, "run_offline", without_saving),
        (SAVE, LIVE_PAIR, "run_offline", without_saving),
        (SAVE, KB174070, "run_offline", straight_from_online),
        (SAVE, KB174070, "accept_offline", keeping("crypto_copy")),
        (SAVE, WINDOWS_OBSERVED, "accept_offline", marking_all_as_saved),
        (SAVE, WINDOWS_OBSERVED, "save_container", marking_all_as_saved),
        (SAVE, WINDOWS_OBSERVED, "accept_offline", never_pending_while_a_node_is_down),
        (SAVE, WINDOWS_OBSERVED, "run_offline", ending_every_stop),
        (SAVE, WINDOWS_OBSERVED, "run_terminate", ending_every_stop),
        (SAVE, WINDOWS_OBSERVED, "fail_resource", ending_every_stop),
        (SAVE, WINDOWS_OBSERVED, "stop_node", ending_every_stop),
        (ENDS, KB174070, "accept_offline", never_pending_while_a_node_is_down),
        (ENDS, MSCS_PAGE, "run_offline", ending_every_stop),
        (ENDS, MSCS_PAGE, "run_offline", straight_from_online),
        (FRAME, WINDOWS_OBSERVED, "stop_node", wiping_the_node),
    ],
)
def test_a_broken_action_fails_the_proof(theorem, reading, name, bug):
    action = next(action for action in CONTAINERS.actions if action.name == name)
    broken = replace(action, clause=lambda *given: bug(action.clause(*given), *given))
    proofs = step_theorem_obligations(replace(CONTAINERS, actions=(broken,)), reading)

    assert check_unsat(named(proofs, f"{theorem}/{name}").refutation()).result is Result.FAILS


@pytest.mark.parametrize(
    ("part", "value", "case"),
    [
        ("start", False, "in_force"),
        ("superseded", True, "in_force"),
        ("conclusion", True, "removal"),
    ],
)
@pytest.mark.parametrize("theorem", [keys_survive, offline_saves_keys], ids=[SURVIVAL, SAVE])
def test_a_vacuous_guarantee_fails_a_run(theorem, part, value, case, monkeypatch):
    statement = STATEMENTS[theorem]

    def vacuous(*given):
        return replace(statement(*given), **{part: BoolVal(value)})

    monkeypatch.setitem(STATEMENTS, theorem, vacuous)
    check = named(container_checks(KB174070), f"{theorem.name}/{case}")

    assert check.answer().result is Result.FAILS


def test_the_witness_of_rule_6_needs_two_instances(monkeypatch):
    monkeypatch.setattr(small_witness_runs, "_SHARED_CONTAINER", ())

    assert named(witness_obligations(CONTAINERS, MSCS_PAGE), RULE_6).answer().result is Result.FAILS


@pytest.mark.parametrize("theorem", [SURVIVAL, RULE_6, SAVE, REMAINS, FRAME, ENDS])
def test_the_recheck_rejects_a_witness_that_stops_a_step_early(theorem):
    witness = named(witness_obligations(CONTAINERS, KB174070), theorem).answer().run
    earlier = structs.replace(witness.shows, step=witness.shows.step - 1)

    assert execution_fault(witness) is None
    assert execution_fault(structs.replace(witness, shows=earlier)) is not None


@pytest.mark.parametrize(
    ("missing", "expected"),
    [
        (f"theorem/{SURVIVAL}/stop_node", ["not proved", "proved", "proved"]),
        (f"theorem/{RULE_6}/run_online", ["proved", "not proved", "proved"]),
        (f"theorem/{REMAINS}/run_online", ["proved", "proved", "not proved"]),
        ("step/copies_can_be_exported/stop_node", ["not proved"] * 3),
    ],
)
def test_a_verdict_needs_every_obligation_and_invariant(missing, expected):
    holding = {entry.name for entry in obligations([MSCS_PAGE])}
    holding.remove(f"mscs-page/containers/{missing}")

    assert [entry.truth for entry in container_verdicts(MSCS_PAGE, None, holding)] == expected


@pytest.mark.long
def test_prove_prints_the_exceptions_of_the_reading():
    options = "--only CKPT-CRYPTO-CONTAINERS --reading windows-observed --summary --jobs 1"
    done = run("prove", *options.split())

    assert done.returncode == 0
    assert f"collision, removal, failed restore ({SURVIVAL})" in done.stdout
    assert f"new keys, collision, failed restore ({RULE_6})" in done.stdout
    assert f"none ({REMAINS})" in done.stdout
    assert f"crash, failure, termination, new keys, collision ({SAVE})" in unwrapped(done.stdout)
