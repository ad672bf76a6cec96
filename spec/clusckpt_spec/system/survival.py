"""The proof of `setting_survives`, and the weaker theorem for readings that delay captures.

Both proofs are inductions over the steps of a run, for one arbitrary resource `r`, root `p`, key
`k` and data `d`. The invariant starts to hold with the addition or the write, each later step
preserves it unless that step is an exception, and it implies the conclusion.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from z3 import And, Exists, ForAll, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system import seven_rules
from clusckpt_spec.system.actions.lifecycle import saves_while_pending
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.capture import keeps_copies_current, may_stop_monitoring
from clusckpt_spec.system.clause import Claim, step_theorem
from clusckpt_spec.system.events import event
from clusckpt_spec.system.rule_theorems import PAGE
from clusckpt_spec.system.seven_rules import collides, comes_online, contested, setting_survives
from clusckpt_spec.system.state import (
    NEVER,
    State,
    exists,
    in_flight,
    online,
    overlap,
    pending,
    running,
    stopping,
)
from clusckpt_spec.system.step_property import Guarantee
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.terms import Term

RULES: Final = (RuleID.CAPTURE_ONLINE, RuleID.OFFLINE_OVERWRITTEN, RuleID.RESTORE_BEFORE_ONLINE)
"""The rules that both theorems rest on."""

VARIABLES: Final[Mapping[str, str]] = {"r": "resource", "p": "key", "k": "key", "d": "data"}

PREMISES: Final = (
    seven_rules.online_change_is_stored,
    seven_rules.offline_change_is_overwritten,
    seven_rules.tree_is_restored_before_online,
    seven_rules.add_stores_the_first_copy,
    seven_rules.registry_otherwise_stays,
    seven_rules.list_otherwise_stays,
    seven_rules.copy_otherwise_stays,
    seven_rules.status_and_owner,
)
"""The formulas of the page from which `setting_survives` follows. Each is necessary."""

COROLLARY_PREMISES: Final = (
    seven_rules.backup_includes_checkpoints,
    seven_rules.database_restore_brings_the_backup,
    seven_rules.list_otherwise_stays,
    seven_rules.copy_otherwise_stays,
    seven_rules.backup_otherwise_stays,
    seven_rules.status_and_owner,
)
"""The formulas from which `collision_needs_a_key_collision` follows."""


def satisfies_premises(reading: Reading) -> bool:
    """Whether a reading satisfies the formulas from which `setting_survives` follows."""
    return all(entry.holds_under(reading) for entry in PAGE if entry.formula in PREMISES)


def elements(s: State) -> list[Term]:
    """Return the variables of both theorems."""
    return [bound(s, sort, name)[0] for name, sort in VARIABLES.items()]


def kept(s: State, r: Term, p: Term, k: Term, d: Term) -> Term:
    """Return the inductive invariant of `setting_survives`."""
    can_capture = Or(online(s, r), stopping(s, r))
    is_there = Implies(can_capture, s.registry(s.owner(r), k) == d)
    return And(_is_stored(s, r, p, k, d), is_there)


def induction(s: State, t: State) -> Term:
    """Return the induction step of `setting_survives`, with its variables free."""
    r, p, k, d = elements(s)
    guarantee = setting_survives(s, t, r, p, k, d)
    applies = And(Or(guarantee.start, kept(s, r, p, k, d)), guarantee.goes_on)
    return Implies(applies, And(kept(t, r, p, k, d), guarantee.conclusion))


def collision_needs_a_key_collision(s: State, t: State) -> Term:
    """Return the induction for a corollary: without a key collision, no collision exception occurs.

    In a key collision, two resources list overlapping roots and have a possible owner in common.
    """
    r, p, k, d = elements(s)
    (x,) = bound(s, "resource", "x")
    (i,) = bound(s, "key", "i")
    (n,) = bound(s, "node", "n")

    def is_well_formed(state: State, resource: Term, root: Term) -> Term:
        in_backup = And(state.backed_up(), state.backup_stored(resource, root))
        return And(
            Implies(running(state, resource), state.possible(resource, state.owner(resource))),
            Implies(state.stored(resource, root), state.checkpoint(resource, root)),
            Implies(in_backup, state.backup_checkpoint(resource, root)),
        )

    shared = And(s.checkpoint(x, i), overlap(s, i, p), s.possible(r, n), s.possible(x, n))
    collision = And(s.under(p, k), setting_survives(s, t, r, p, k, d).exceptions["collision"])
    everywhere = ForAll([x, i], is_well_formed(s, x, i))
    return And(
        Implies(seven_rules.initial(s), is_well_formed(s, r, p)),
        Implies(is_well_formed(s, r, p), is_well_formed(t, r, p)),
        Implies(And(everywhere, collision), Exists([x, i, n], And(x != r, shared))),
    )


def _is_stored(s: State, r: Term, p: Term, k: Term, d: Term) -> Term:
    return And(s.checkpoint(r, p), s.under(p, k), s.stored(r, p), s.copy(r, p, k) == d)


def delayed_guarantee(s: State, t: State, r: Term, p: Term, k: Term, d: Term) -> Guarantee:
    """Return the statement of `captured_setting_survives`."""
    e = event(s)
    n = s.owner(r)
    main = setting_survives(s, t, r, p, k, d)
    saves = saves_while_pending(s.reading)
    in_order = e.completes_offline(r) if saves else NEVER
    exceptions = {
        **main.exceptions,
        # A change in a pending state may be captured, and need not be overwritten (A3).
        "collision": And(running(s, r), collides(s, r, k)),
        "nested root": And(pending(s, r), contested(s, r, p, k)),
    }
    until_captured = {"early stop": And(running(s, r), Not(running(t, r)), Not(in_order))}
    if not s.reading.failed_restore_is_fatal:
        exceptions["failed restore"] = e.restore_fails(r, p)
    since_online = {}
    if saves and may_stop_monitoring(s.reading):
        # A root that is recreated may be neither captured nor saved until the next start (A45).
        since_online["deleted root"] = And(e.edits(n, p), Not(exists(t, n, p)))
    elif saves:
        until_captured["deleted root"] = And(in_order, Not(exists(s, n, p)))
    return replace(
        main,
        exceptions=exceptions,
        until_captured=until_captured,
        captured=And(Or(e.adds(r, p), e.stores(r, p)), t.copy(r, p, k) == d),
        since_online=since_online,
        comes_online=comes_online(s, t, r),
    )


def restores_late_copies(reading: Reading) -> bool:
    """Whether a reading restores before online, although its copies are not always current."""
    return restores(reading) and not keeps_copies_current(reading)


@step_theorem(*RULES, when=restores_late_copies, r="resource", p="key", k="key", d="data")
def captured_setting_survives(s: State, t: State, r: Term, p: Term, k: Term, d: Term) -> Claim:
    """A setting survives if it was captured or the resource went offline in order.

    This is the induction step of the weaker form of `setting_survives`. Its invariant has two
    phases: before the capture the data is on the owner, and afterwards it is in the copy too.
    Where a deleted root matters, the root is not `severed` if the resource has come online since.
    """
    guarantee = delayed_guarantee(s, t, r, p, k, d)

    def is_intact(state: State) -> Term:
        return Not(state.severed(r, p) if guarantee.since_online else NEVER)

    def is_there(state: State) -> Term:
        return state.registry(state.owner(r), k) == d

    def uncaptured(state: State) -> Term:
        listed = And(state.checkpoint(r, p), state.under(p, k), Not(state.saved(r, p)))
        has_root = [exists(state, state.owner(r), p)] if guarantee.since_online else []
        is_up = Or(online(state, r), stopping(state, r))
        return And(listed, is_up, is_there(state), is_intact(state), *has_root)

    def captured(state: State) -> Term:
        # No older snapshot, and no tree without the data, can replace the copy.
        is_past_restore = Or(online(state, r), stopping(state, r), state.restored(r, p))
        return And(
            _is_stored(state, r, p, k, d),
            Implies(in_flight(state, r, p), state.snapshot(r, p, k) == d),
            Implies(Or(is_past_restore, state.dirty(r, p)), is_there(state)),
        )

    deletes = Or(NEVER, *guarantee.since_online.values())
    stays_intact = Implies(
        Or(guarantee.comes_online, And(is_intact(s), Not(deletes))), is_intact(t)
    )
    begun = Or(And(guarantee.start, is_intact(s)), uncaptured(s))
    waits = And(begun, Not(Or(deletes, *guarantee.until_captured.values())))
    phases = And(
        Implies(Or(captured(s), And(Or(guarantee.start, waits), guarantee.captured)), captured(t)),
        Implies(And(waits, Not(guarantee.captured)), uncaptured(t)),
        Implies(Or(captured(t), uncaptured(t)), guarantee.conclusion),
    )
    return Claim({}, And(stays_intact, Implies(guarantee.goes_on, phases)))
