"""Claims believed TRUE under windows-observed. Written from the manual, without the prover."""
from z3 import And, If, Implies, Not, Or
from clusckpt_proofs.queries import (
    DELETED, FAILED, ONLINE, for_all, invariant, step_property, there_exists,
)

# Stored copies


@invariant(r="resource", p="key", k="key")
def no_leftover_data_without_a_copy(s, r, p, k):
    """A root without a stored copy has no data left on the quorum."""
    return Implies(Not(s.stored(r, p)), s.copy(r, p, k) == s.absent())


@invariant(r="resource", p="key")
def stored_exactly_when_root_is_in_copy(s, r, p):
    """A copy is stored exactly when it contains its root key."""
    return s.stored(r, p) == (s.copy(r, p, p) != s.absent())


@invariant(r="resource", p="key", k="key")
def quorum_holds_only_designed_keys(s, r, p, k):
    """Every key in a stored copy is one that the design gives to the resource."""
    return Or(s.copy(r, p, k) == s.absent(), s.covers(r, k))


@invariant(r="resource", p="key")
def deleted_resource_has_no_work_left(s, r, p):
    """A deleted resource has no copy, no pending capture and no restore or save mark."""
    leftovers = [s.stored(r, p), s.dirty(r, p), s.restored(r, p), s.saved(r, p)]
    return Implies(s.status(r) == DELETED, Not(Or(leftovers)))


@invariant(r="resource", p="key")
def clean_saved_root_is_still_on_the_owner(s, r, p):
    """A root that was saved and has not changed since exists on the owner."""
    return Implies(And(s.saved(r, p), Not(s.dirty(r, p))), s.exists(s.owner(r), p))


# The backup


@invariant(r="resource", p="key")
def backup_is_blank_until_taken(s, r, p):
    """Before the first backup, the backup has no resource, checkpoint or copy."""
    return Implies(
        Not(s.backed_up()),
        And(Not(s.backup_exists(r)), Not(s.backup_checkpoint(r, p)), Not(s.backup_stored(r, p))),
    )


@invariant(r="resource", p="key", k="key")
def backup_data_belongs_to_a_backed_up_resource(s, r, p, k):
    """Any data in the backup belongs to a resource that is in the backup."""
    return Implies(s.backup_copy(r, p, k) != s.absent(), s.backup_exists(r))


@invariant(r="resource", p="key", k="key")
def backup_never_holds_the_parent_of_a_root(s, r, p, k):
    """The backup of a root does not include the keys above that root."""
    return Implies(s.above(k, p), s.backup_copy(r, p, k) == s.absent())


@invariant(r="resource", p="key")
def unchanged_stored_root_is_recoverable(s, r, p):
    """A stored root that is unchanged since the backup has a copy in the backup."""
    return Implies(And(s.stored(r, p), s.unchanged(r, p, p)), s.backup_stored(r, p))


@invariant(r="resource")
def inconsistent_backup_means_inconsistent_resource(s, r):
    """A resource that was inconsistent at backup time is still marked inconsistent."""
    return Implies(s.backup_inconsistent(r), s.inconsistent(r))


# Snapshots and pending changes


@invariant(r="resource", p="key", k="key")
def snapshot_is_held_on_a_live_node(s, r, p, k):
    """A snapshot in flight belongs to a resource on an active possible owner."""
    node = s.owner(r)
    return Implies(s.snapshot(r, p, k) != s.absent(), And(s.up(node), s.possible(r, node)))


@invariant(r="resource", p="key")
def rootless_snapshot_is_blank(s, r, p):
    """A snapshot that lacks its root has no keys at all."""
    blank = for_all(lambda k: s.snapshot(r, p, k) == s.absent(), k="key")
    return Implies(s.snapshot(r, p, p) == s.absent(), blank)


@invariant(r="resource", p="key", k="key")
def failed_resource_has_no_capture_in_flight(s, r, p, k):
    """A failed resource has neither a pending change nor a snapshot."""
    return Implies(
        s.status(r) == FAILED, And(Not(s.dirty(r, p)), s.snapshot(r, p, k) == s.absent())
    )


@invariant(r="resource", p="key")
def starting_copy_is_dirty_only_after_restore(s, r, p):
    """While online pending, a stored root has a pending change only after its restore."""
    return Implies(And(s.pending(r), s.stored(r, p), s.dirty(r, p)), s.restored(r, p))


# Origins


@invariant(n="node", k="key", a="resource", b="resource")
def a_key_has_one_origin(s, n, k, a, b):
    """A key on a node was last restored for at most one resource."""
    return Implies(And(s.origin(n, k, a), s.origin(n, k, b)), a == b)


@invariant(n="node", k="key", x="resource")
def restored_key_is_under_a_designed_root(s, n, k, x):
    """A key restored for a resource lies under some root that the design allows it."""
    return Implies(
        s.origin(n, k, x), there_exists(lambda p: And(s.claims(x, p), s.under(p, k)), p="key")
    )


@invariant(r="resource", x="resource", p="key", k="key")
def foreign_data_in_copy_needs_a_shared_node(s, r, x, p, k):
    """A copy holds another resource's data only if the two have a common possible owner."""
    shared = there_exists(lambda n: And(s.possible(r, n), s.possible(x, n)), n="node")
    return Implies(And(s.copy_origin(r, p, k, x), x != r), shared)


@invariant(r="resource", x="resource", p="key", k="key")
def snapshot_origin_is_covered_by_its_source(s, r, x, p, k):
    """Snapshot data that came from a restore for x is in a key that x covers."""
    return Implies(s.snapshot_origin(r, p, k, x), s.covers(x, k))


@invariant(r="resource", x="resource", p="key", k="key")
def lone_resource_leaks_into_no_running_tree(s, r, x, p, k):
    """Data restored for a conflict-free resource is never in another running resource's tree."""
    in_tree = And(s.running(r), s.checkpoint(r, p), s.under(p, k))
    return Implies(And(in_tree, s.alone(x), s.origin(s.owner(r), k, x)), r == x)


# Owners and statuses


@invariant(n="node")
def down_node_runs_nothing(s, n):
    """Every resource owned by a node that is down is offline, failed or deleted."""
    idle = for_all(
        lambda r: Implies(s.owner(r) == n, Or(s.resting(r), s.status(r) == DELETED)), r="resource"
    )
    return Or(s.up(n), idle)


@invariant(r="resource")
def homeless_resource_is_never_online(s, r):
    """A resource with no active possible owner is not online."""
    homeless = for_all(lambda n: Not(And(s.up(n), s.possible(r, n))), n="node")
    return Implies(homeless, s.status(r) != ONLINE)


@invariant(a="resource", b="resource", p="key", q="key")
def lone_resource_shares_no_tree_with_a_neighbour(s, a, b, p, q):
    """A conflict-free online resource has no root that overlaps one of an online neighbour."""
    neighbours = And(a != b, s.online(a), s.online(b), s.owner(a) == s.owner(b))
    clash = And(s.checkpoint(a, p), s.checkpoint(b, q), s.overlap(p, q))
    return Not(And(s.alone(a), neighbours, clash))


@invariant(r="resource", p="key")
def marks_fit_the_phase(s, r, p):
    """A stopping resource has no restore marks, and any other has no save marks."""
    return If(s.stopping(r), Not(s.restored(r, p)), Not(s.saved(r, p)))


@invariant(n="node", k="key")
def key_in_use_is_on_an_active_node(s, n, k):
    """A key is in use only on a node that is in the cluster."""
    return Implies(s.in_use(n, k), s.up(n))


# Roots and nested keys


@invariant(r="resource", p="key")
def severed_root_is_never_saved(s, r, p):
    """A root that was deleted while online is not saved at the following offline."""
    return Not(And(s.severed(r, p), s.saved(r, p)))


@invariant(r="resource", outer="key", inner="key")
def outer_copy_contains_the_inner_root(s, r, outer, inner):
    """For a consistent resource, the copy of an outer root contains a stored inner root."""
    nested = And(s.stored(r, outer), s.stored(r, inner), s.above(outer, inner))
    return Implies(And(nested, Not(s.inconsistent(r))), s.copy(r, outer, inner) != s.absent())


@invariant(r="resource", p="key", k="key")
def contested_key_needs_a_second_root(s, r, p, k):
    """A key of a stored copy is contested only if the resource lists another, overlapping root."""
    other = there_exists(lambda q: And(q != p, s.checkpoint(r, q), s.overlap(p, q)), q="key")
    return Implies(And(s.stored(r, p), s.under(p, k), s.contested(r, p, k)), other)


@invariant(r="resource", p="key", n="node")
def parents_of_a_clean_restored_root_exist(s, r, p, n):
    """After a clean, successful restore, every ancestor of the root exists on the owner."""
    clean = And(s.restored(r, p), Not(s.dirty(r, p)), Not(s.diverged(r, p)), Not(s.inconsistent(r)))
    parents = for_all(lambda j: Implies(s.above(j, p), s.exists(n, j)), j="key")
    return Implies(And(clean, n == s.owner(r)), parents)


# Divergence


@invariant(r="resource", p="key")
def divergence_does_not_outlast_a_stop(s, r, p):
    """An offline or failed resource has no diverged root."""
    return Implies(s.resting(r), Not(s.diverged(r, p)))


@invariant(r="resource", p="key")
def diverged_root_is_in_the_design(s, r, p):
    """Only a root that the design allows can diverge."""
    return Implies(s.diverged(r, p), s.claims(r, p))


@invariant(r="resource", p="key")
def missing_online_root_has_an_explanation(s, r, p):
    """If a stored root is missing on the owner while online, it is dirty, diverged or inconsistent."""
    missing = And(s.online(r), s.stored(r, p), Not(s.exists(s.owner(r), p)))
    return Implies(missing, Or(s.dirty(r, p), s.diverged(r, p), s.inconsistent(r)))


@invariant(r="resource", p="key", k="key", d="data")
def settled_setting_can_be_restored(s, r, p, k, d):
    """The data of a settled online tree is something that a restore could bring back."""
    unsettled = Or(s.dirty(r, p), s.diverged(r, p), s.inconsistent(r))
    live = And(s.online(r), s.stored(r, p), s.under(p, k), s.registry(s.owner(r), k) == d)
    return Implies(And(live, Not(unsettled)), s.restorable(r, k, d))


# Steps


@step_property(r="resource", n="node", k="key")
def changing_owner_writes_no_registry(s, t, r, n, k):
    """A move or failover by itself changes no registry."""
    return Implies(s.owner(r) != t.owner(r), t.registry(n, k) == s.registry(n, k))


@step_property(r="resource")
def new_owner_is_active(s, t, r):
    """A resource is only ever handed to a node that is up."""
    return Or(t.owner(r) == s.owner(r), t.up(t.owner(r)))


@step_property(n="node", r="resource", p="key", k="key")
def node_going_down_spares_the_quorum(s, t, n, r, p, k):
    """A node going down changes no stored copy."""
    same = And(t.stored(r, p) == s.stored(r, p), t.copy(r, p, k) == s.copy(r, p, k))
    return Implies(And(s.up(n), Not(t.up(n))), same)


@step_property(a="node", b="node", j="key", k="key")
def one_registry_changes_at_a_time(s, t, a, b, j, k):
    """No step changes the registries of two different nodes."""
    def changed(n, key):
        return t.registry(n, key) != s.registry(n, key)

    return Implies(And(changed(a, j), changed(b, k)), a == b)


@step_property(r="resource", p="key", k="key")
def backup_changes_only_to_the_live_copy(s, t, r, p, k):
    """Data in the backup stays as it is or becomes that of the current stored copy."""
    after = t.backup_copy(r, p, k)
    return Or(after == s.backup_copy(r, p, k), after == s.copy(r, p, k))


@step_property(r="resource", p="key")
def new_checkpoint_has_a_copy_or_is_from_backup(s, t, r, p):
    """A newly listed root has a stored copy, unless it came back from the backup."""
    appears = And(Not(s.checkpoint(r, p)), t.checkpoint(r, p))
    return Implies(appears, Or(t.stored(r, p), s.backup_checkpoint(r, p)))


@step_property(r="resource", p="key")
def divergence_starts_at_a_blocked_key(s, t, r, p):
    """A root diverges only while online pending, with a blocked key in its tree."""
    blocked = there_exists(lambda k: And(s.under(p, k), s.blocked(s.owner(r), k)), k="key")
    return Implies(And(Not(s.diverged(r, p)), t.diverged(r, p)), And(s.pending(r), blocked))


@step_property(r="resource")
def only_a_running_resource_fails(s, t, r):
    """A resource that becomes failed was running just before."""
    return Implies(And(s.status(r) != FAILED, t.status(r) == FAILED), s.running(r))
