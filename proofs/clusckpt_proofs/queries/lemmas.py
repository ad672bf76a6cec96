"""The invariants that queries assume besides those of the specification.

The rules read a table such as `copy` only where it matters, so their invariants say nothing about
its other entries. An induction would start from a state with data there, and fail. `ALWAYS` rules
those states out. It is not in the specification, each of whose invariants is needed for a theorem.

`test_query_lemmas.py` proves each lemma under every reading, with and without a design. Those of
`LEMMAS` are proved with only the actions removed that they need.
"""

from typing import Final

from z3 import And, ForAll, Implies, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.restore import replicates, restores
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.state import State, running
from clusckpt_spec.system.symbols import Symbol, bound
from clusckpt_spec.system.terms import Term


def _origins_of_copies(s: State) -> tuple[Symbol, ...]:
    return s.copy_origin, s.snapshot_origin, s.backup_copy_origin


@invariant(RuleID.IN_BACKUP, r="resource", p="key", k="key")
def data_is_stored_under_its_root(s: State, r: Term, p: Term, k: Term) -> Claim:
    """A copy, on the quorum or in the backup, has data only if it is stored, and under its root."""
    in_copy = Implies(s.copy(r, p, k) != s.absent(), And(s.stored(r, p), s.under(p, k)))
    in_backup = Implies(
        s.backup_copy(r, p, k) != s.absent(), And(s.backup_stored(r, p), s.under(p, k))
    )
    return Claim({}, And(in_copy, in_backup))


@invariant(RuleID.IN_BACKUP, r="resource", p="key", k="key", x="resource")
def no_backup_is_empty(s: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """Without a backup, nothing is in the backup."""
    held = Or(s.backup_exists(r), s.backup_inconsistent(r), s.backup_copy_origin(r, p, k, x))
    return Claim({"in the backup": held}, s.backed_up())


@invariant(RuleID.RESTORE_DATABASE, r="resource")
def inconsistency_outlives_the_backup(s: State, r: Term) -> Claim:
    """A resource that was inconsistent at the backup still is."""
    return Claim({"at the backup": s.backup_inconsistent(r)}, s.inconsistent(r))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, r="resource", p="key")
def diverged_only_while_running(s: State, r: Term, p: Term) -> Claim:
    """Only the tree of a running resource has diverged."""
    return Claim({"diverged": s.diverged(r, p)}, running(s, r))


@invariant(RuleID.INSTANCES, n="node", k="key", x="resource", y="resource")
def key_has_one_origin(s: State, n: Term, k: Term, x: Term, y: Term) -> Claim:
    """A key on a node has at most one origin."""
    return Claim({"both": And(s.origin(n, k, x), s.origin(n, k, y))}, x == y)


@invariant(RuleID.INSTANCES, r="resource", p="key", k="key", x="resource", y="resource")
def copy_has_one_origin(s: State, r: Term, p: Term, k: Term, x: Term, y: Term) -> Claim:
    """A key in a copy, a snapshot or the backup has at most one origin."""
    both = [And(origin(r, p, k, x), origin(r, p, k, y)) for origin in _origins_of_copies(s)]
    return Claim({"both": Or(both)}, x == y)


@invariant(RuleID.INSTANCES, r="resource", p="key", k="key", x="resource")
def origin_is_within_the_design(s: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """A copied key has an origin only if the design gives that key to both resources."""
    has_origin = Or([origin(r, p, k, x) for origin in _origins_of_copies(s)])
    is_shared = Or(x == r, Not(Or(s.alone(r), s.alone(x))))
    return Claim(
        {"origin": has_origin}, And(s.claims(r, p), s.under(p, k), s.covers(x, k), is_shared)
    )


@invariant(RuleID.RESTORE_BEFORE_ONLINE, r="resource")
def only_nested_copies_disagree(s: State, r: Term) -> Claim:
    """A resource is consistent if the design gives it no nested roots."""
    p, q = bound(s, "key", "p q")
    flat = ForAll([p, q], Implies(And(s.claims(r, p), s.claims(r, q), s.under(p, q)), p == q))
    return Claim({"no nested roots": flat}, Not(Or(s.inconsistent(r), s.backup_inconsistent(r))))


ALWAYS: Final = (
    data_is_stored_under_its_root,
    no_backup_is_empty,
    inconsistency_outlives_the_backup,
    diverged_only_while_running,
    key_has_one_origin,
    copy_has_one_origin,
    origin_is_within_the_design,
    only_nested_copies_disagree,
)
"""The invariants that every query assumes."""


@invariant(RuleID.KB_CAPTURE_AT_ADD, r="resource", p="key")
def listed_means_stored(s: State, r: Term, p: Term) -> Claim:
    """Every listed checkpoint has a copy, on the quorum and in the backup."""
    in_backup = Implies(s.backup_checkpoint(r, p), s.backup_stored(r, p))
    return Claim({}, And(Implies(s.checkpoint(r, p), s.stored(r, p)), in_backup))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, n="node", k="key")
def nothing_is_blocked(s: State, n: Term, k: Term) -> Claim:
    """No key is blocked, so no restore fails."""
    return Claim({}, Not(s.blocked(n, k)))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, when=restores, r="resource", p="key")
def only_shared_keys_diverge(s: State, r: Term, p: Term) -> Claim:
    """A tree diverges only if another resource's copy can replace it unnoticed (A24, A31)."""
    unnoticed = s.reading.restore_never_triggers_capture or replicates(s.reading)
    premises = {"no conflict": s.alone(r), "root": s.claims(r, p)} if unnoticed else {}
    return Claim(premises, Not(s.diverged(r, p)))


@invariant(RuleID.FAILOVER, n="node")
def every_node_is_up(s: State, n: Term) -> Claim:
    """No node is down, so nothing fails over."""
    return Claim({}, s.up(n))


LEMMAS: Final = {
    "lose_copy": (listed_means_stored,),
    "block": (nothing_is_blocked, only_shared_keys_diverge),
    "fail_restore": (only_shared_keys_diverge,),
    "crash": (every_node_is_up,),
}
"""The invariants that hold once an action is removed. Removing more actions preserves them."""
