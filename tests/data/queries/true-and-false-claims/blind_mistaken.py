"""Queries with a slip that makes them trivially or vacuously true. Docstrings give the intent."""
from z3 import And, Implies, Not, Or
from clusckpt_proofs.queries import (
    DELETED, FAILED, ONLINE, for_all, invariant, step_property, there_exists,
)


@invariant(r="resource", p="key")
def failed_resource_keeps_its_copies(s, r, p):
    """A checkpoint of a failed resource has a stored copy."""
    # Slip: Python `and` in the conclusion keeps only its first operand, which is a premise.
    premise = And(s.status(r) == FAILED, s.checkpoint(r, p))
    return Implies(premise, s.status(r) == FAILED and s.stored(r, p))


@invariant(r="resource", p="key")
def dirty_resource_is_neither_failed_nor_deleted(s, r, p):
    """A resource with a pending change is neither failed nor deleted."""
    # Slip: Or in place of And; every status differs from one of the two.
    return Implies(s.dirty(r, p), Or(s.status(r) != FAILED, s.status(r) != DELETED))


@invariant(r="resource")
def online_resource_has_an_active_owner(s, r):
    """An online resource has an owner that is up."""
    # Slip: `is` gives Python False, so the premise is never met.
    return Implies(s.status(r) is ONLINE, s.up(s.owner(r)))


@invariant(r="resource", p="key")
def dead_resource_has_no_copy(s, r, p):
    """A failed or deleted resource has no stored copy."""
    # Slip: `in` on a list gives Python False.
    return Implies(s.status(r) in [FAILED, DELETED], Not(s.stored(r, p)))


@invariant(r="resource", p="key")
def stored_root_is_present_on_the_owner(s, r, p):
    """A stored root exists on the owner."""
    # Slip: `is not None` in place of `!= s.absent()` is always True.
    return Implies(s.stored(r, p), s.registry(s.owner(r), p) is not None)


@invariant(r="resource", p="key")
def resource_in_transition_is_clean(s, r, p):
    """A resource that is starting or stopping has no pending change."""
    # Slip: And in place of Or; no resource has both statuses.
    return Implies(And(s.pending(r), s.stopping(r)), Not(s.dirty(r, p)))


@step_property(r="resource")
def running_resource_stays_put(s, t, r):
    """A running resource keeps its owner."""
    # Slip: s on both sides; one should be t.
    return Implies(s.running(r), s.owner(r) == s.owner(r))


@step_property(r="resource", p="key")
def copy_vanishes_only_with_its_checkpoint(s, t, r, p):
    """A copy disappears only when its checkpoint is removed."""
    # Slip: the second stored should be of t, so the premise contradicts itself.
    vanishes = And(s.stored(r, p), Not(s.stored(r, p)))
    return Implies(vanishes, Not(t.checkpoint(r, p)))


@invariant(r="resource", q="resource", p="key")
def sharers_of_a_root_have_equal_copies(s, r, q, p):
    """Two resources that store the same root have the same data for it."""
    # Slip: copy and paste left r where q was meant.
    both = And(r != q, s.stored(r, p), s.stored(q, p))
    return Implies(both, s.copy(r, p, p) == s.copy(r, p, p))


@invariant(r="resource", p="key")
def no_other_resource_lists_my_root(s, r, p):
    """No other resource lists a root of this one."""
    # Slip: the lambda's r shadows the outer r, so r != r.
    other = there_exists(lambda r: And(r != r, s.checkpoint(r, p)), r="resource")
    return Implies(s.checkpoint(r, p), Not(other))


@invariant(r="resource")
def online_resource_has_a_standby(s, r):
    """An online resource has another possible owner that is up."""
    # Slip: Implies in place of And under there_exists; the owner itself is a witness.
    standby = there_exists(
        lambda n: Implies(n != s.owner(r), And(s.possible(r, n), s.up(n))), n="node"
    )
    return Implies(s.online(r), standby)


@invariant(r="resource", p="key")
def stored_root_is_also_backed_up(s, r, p):
    """Once there is a backup, every stored root is in it."""
    # Slip: stored in place of backup_stored, so the conclusion repeats a premise.
    return Implies(And(s.backed_up(), s.stored(r, p)), s.stored(r, p))


@invariant(r="resource", p="key")
def online_root_is_stored_or_waiting(s, r, p):
    """A checkpoint of an online resource is stored, or unstored with a capture waiting."""
    # Slip: the inner And was forgotten, which leaves stored or not stored.
    state = Or(s.stored(r, p), Not(s.stored(r, p)), s.dirty(r, p))
    return Implies(And(s.online(r), s.checkpoint(r, p)), state)


@invariant(r="resource", p="key", k="key")
def subkeys_of_a_clean_root_match_the_copy(s, r, p, k):
    """Every proper subkey of a clean online root equals its stored copy."""
    # Slip: the arguments of above are swapped, which contradicts under(p, k).
    subkey = And(s.under(p, k), s.above(k, p))
    clean = And(s.online(r), s.stored(r, p), Not(s.dirty(r, p)))
    return Implies(And(clean, subkey), s.copy(r, p, k) == s.registry(s.owner(r), k))


@invariant(r="resource", p="key")
def failure_loses_no_copy(s, r, p):
    """Either a resource is not failed, or each of its listed roots is stored."""
    # Slip: Python `not` on an == term gives True, so the disjunction always holds.
    return Or(not (s.status(r) == FAILED), s.stored(r, p), Not(s.checkpoint(r, p)))


@invariant(r="resource", p="key")
def deleted_resource_is_not_in_the_backup(s, r, p):
    """A deleted resource has no checkpoint in the backup."""
    # Slip: Python `if` decides the comparison once, so only True is returned.
    if s.status(r) == DELETED:
        return Not(s.backup_checkpoint(r, p))
    return True


@invariant(r="resource", p="key")
def stopping_root_has_no_marks(s, r, p):
    """A stopping resource's root is not dirty, severed or diverged."""
    # Slip: the result of + is thrown away, so And gets an empty list.
    checks = []
    for mark in (s.dirty, s.severed, s.diverged):
        checks + [Not(mark(r, p))]
    return Implies(s.stopping(r), And(checks))


@invariant(r="resource", p="key")
def stored_root_holds_real_values(s, r, p):
    """The root of a stored copy is neither absent nor empty."""
    # Slip: Not(And(...)) in place of Not(Or(...)); no data is both absent and empty.
    data = s.copy(r, p, p)
    return Implies(s.stored(r, p), Not(And(data == s.absent(), data == s.empty())))


@invariant(r="resource", p="key")
def fully_captured_tree_is_not_dirty(s, r, p):
    """A root whose whole tree equals its copy has no pending change."""
    # Slip: And in place of Implies under for_all, and above(p, p) is never true.
    captured = for_all(
        lambda k: And(s.above(p, k), s.copy(r, p, k) == s.registry(s.owner(r), k)), k="key"
    )
    return Implies(captured, Not(s.dirty(r, p)))


@invariant(r="resource")
def running_resource_is_fully_online(s, r):
    """Every running resource is online."""
    # Slip: the implication is backwards, and holds by the definition of running.
    return Implies(s.online(r), s.running(r))
