"""Plausible claims believed FALSE under windows-observed. Written without the prover."""
from z3 import And, Implies, Not, Or
from clusckpt_proofs.queries import DELETED, FAILED, invariant, step_property, there_exists


@invariant(r="resource", p="key")
def online_checkpoints_all_have_copies(s, r, p):
    """Every checkpoint of an online resource has a stored copy."""
    return Implies(And(s.online(r), s.checkpoint(r, p)), s.stored(r, p))


@invariant(r="resource", p="key", k="key")
def online_copy_is_always_current(s, r, p, k):
    """While a resource is online, its copy equals the tree on its owner."""
    live = And(s.online(r), s.stored(r, p), s.under(p, k))
    return Implies(live, s.copy(r, p, k) == s.registry(s.owner(r), k))


@invariant(r="resource", p="key")
def checkpointed_root_exists_somewhere(s, r, p):
    """A checkpointed root exists on at least one node."""
    return Implies(s.checkpoint(r, p), there_exists(lambda n: s.exists(n, p), n="node"))


@invariant(r="resource")
def owner_is_always_active(s, r):
    """The owner of a resource that is not deleted is up."""
    return Or(s.status(r) == DELETED, s.up(s.owner(r)))


@invariant(r="resource", p="key")
def resource_with_a_checkpoint_sits_on_a_possible_owner(s, r, p):
    """A resource that has a checkpoint is hosted by one of its possible owners."""
    return Implies(s.checkpoint(r, p), s.possible(r, s.owner(r)))


@invariant(r="resource", p="key")
def backup_lists_every_checkpoint(s, r, p):
    """Once a backup exists, it lists every current checkpoint."""
    return Implies(And(s.backed_up(), s.checkpoint(r, p)), s.backup_checkpoint(r, p))


@invariant(r="resource", p="key")
def deleted_resource_is_gone_from_the_backup(s, r, p):
    """A deleted resource has no copy in the backup."""
    return Not(And(s.status(r) == DELETED, s.backup_stored(r, p)))


@invariant(r="resource", p="key")
def backup_has_a_copy_of_all_it_lists(s, r, p):
    """The backup lists a root exactly when it has a copy of it."""
    return s.backup_checkpoint(r, p) == s.backup_stored(r, p)


@invariant(r="resource", p="key")
def snapshot_matches_the_live_root(s, r, p):
    """A snapshot in flight has the data that the root now has on the owner."""
    held = s.snapshot(r, p, p)
    return Implies(held != s.absent(), held == s.registry(s.owner(r), p))


@invariant(r="resource", p="key")
def only_online_resources_get_dirty(s, r, p):
    """Only an online resource has a pending change."""
    return Implies(s.dirty(r, p), s.online(r))


@invariant(n="node", k="key", r="resource")
def restored_data_is_only_on_the_owner(s, n, k, r):
    """Data restored for a resource is found only on its current owner."""
    return Implies(s.origin(n, k, r), s.owner(r) == n)


@invariant(r="resource", x="resource", p="key", k="key")
def copies_never_hold_foreign_data(s, r, x, p, k):
    """A stored copy never contains data restored for another resource."""
    return Implies(And(s.stored(r, p), s.copy_origin(r, p, k, x)), x == r)


@invariant(r="resource", outer="key", inner="key")
def nested_copies_always_agree(s, r, outer, inner):
    """The copies of an outer and an inner root agree on the inner root."""
    nested = And(s.stored(r, outer), s.stored(r, inner), s.above(outer, inner))
    return Implies(nested, s.copy(r, outer, inner) == s.copy(r, inner, inner))


@invariant(r="resource", p="key")
def conflict_free_resource_never_diverges(s, r, p):
    """An online resource without a conflict has no diverged root."""
    return Implies(And(s.alone(r), s.online(r)), Not(s.diverged(r, p)))


@invariant(r="resource", p="key")
def severed_root_stays_missing(s, r, p):
    """A severed root does not exist on the owner."""
    return Implies(s.severed(r, p), s.registry(s.owner(r), p) == s.absent())


@invariant(n="node", k="key")
def only_existing_keys_are_blocked(s, n, k):
    """A key that is blocked exists."""
    return Implies(s.blocked(n, k), s.exists(n, k))


@invariant(r="resource", p="key")
def failure_leaves_the_copy_up_to_date(s, r, p):
    """The copy of a failed resource has the root data that was last seen online."""
    return Implies(And(s.status(r) == FAILED, s.stored(r, p)), s.copy(r, p, p) == s.seen(r, p, p))


@step_property(n="node", k="key")
def registry_of_a_down_node_is_frozen(s, t, n, k):
    """The registry of a node that is down does not change."""
    return Implies(Not(s.up(n)), t.registry(n, k) == s.registry(n, k))


@step_property(r="resource")
def online_ends_through_offline_pending(s, t, r):
    """An online resource stays online, starts to go offline, or fails."""
    return Implies(s.online(r), Or(t.online(r), t.stopping(r), t.status(r) == FAILED))


@step_property(r="resource", p="key", k="key")
def stopped_resource_keeps_its_copy_data(s, t, r, p, k):
    """While a resource is at rest, a copy that stays stored keeps its data."""
    kept = And(s.resting(r), s.stored(r, p), t.stored(r, p))
    return Implies(kept, t.copy(r, p, k) == s.copy(r, p, k))
