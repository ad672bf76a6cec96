"""Actions that add, remove, capture, lose and recreate the checkpoints of a resource."""

from z3 import And, ForAll, If, Implies, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.capture import (
    capturable,
    delays_capture,
    may_leave_pending,
    still_monitored,
    with_new_copies,
    without_snapshots,
)
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.state import State, exists, in_flight, online, overlap, pending
from clusckpt_spec.system.symbols import DELETED, Symbol, bound
from clusckpt_spec.system.terms import Term


@action(RuleID.ADD_REGISTRY, RuleID.KB_CAPTURE_AT_ADD, resource="resource", root="key")
def add_checkpoint(s: State, resource: Term, root: Term) -> Transition:
    """A root is added to the checkpoint list; the owner's tree is its first copy (A4, A5).

    The design must allow the root for this resource. The root must exist on the owner, unless the
    reading accepts an absent tree (A6). If the resource is online, the root counts as restored.
    """
    node = s.owner(resource)

    def added(r: Term, p: Term) -> Term:
        return And(r == resource, p == root)

    def local(r: Term, p: Term, k: Term, otherwise: Term) -> Term:
        return If(And(added(r, p), s.under(p, k)), s.registry(node, k), otherwise)

    after = s.updated(
        checkpoint=lambda r, p: Or(s.checkpoint(r, p), added(r, p)),
        stored=lambda r, p: Or(s.stored(r, p), added(r, p)),
        copy=lambda r, p, k: local(r, p, k, s.copy(r, p, k)),
        restored=lambda r, p: Or(s.restored(r, p), And(added(r, p), online(s, r))),
        seen=lambda r, p, k: local(r, p, k, s.seen(r, p, k)),
        mine=lambda r, p, k: local(r, p, k, s.mine(r, p, k)),
        diverged=lambda r, p: And(s.diverged(r, p), Not(added(r, p))),
        copy_origin=lambda r, p, k, x: And(s.copy_origin(r, p, k, x), Not(added(r, p))),
    )
    guard = And(
        s.status(resource) != DELETED,
        s.up(node),
        s.claims(resource, root),
        Not(s.checkpoint(resource, root)),
    )
    if s.reading.add_requires_existing_key:
        guard = And(guard, exists(s, node, root))
    return Transition(guard=guard, after=with_history(s, after))


def _restored_without(s: State, resource: Term, root: Term) -> Symbol:
    """The value of `restored` after a root loses its copy.

    The restore of that copy may have overwritten keys of a nested root. If changes made while
    online pending are overwritten (A3), the nested root must be restored again.
    """

    def undone(p: Term) -> Term:
        if s.reading.may_capture_pending_changes:
            return p == root
        return Or(p == root, And(pending(s, resource), overlap(s, p, root)))

    return lambda r, p: And(s.restored(r, p), Not(And(r == resource, undone(p))))


@action(RuleID.DELETE_REGISTRY, resource="resource", root="key")
def remove_checkpoint(s: State, resource: Term, root: Term) -> Transition:
    """A root and its stored copy are removed, in any state of the resource (A33)."""

    def kept(r: Term, p: Term) -> Term:
        return Not(And(r == resource, p == root))

    after = without_snapshots(s, lambda r, p: And(r == resource, p == root)).updated(
        checkpoint=lambda r, p: And(s.checkpoint(r, p), kept(r, p)),
        stored=lambda r, p: And(s.stored(r, p), kept(r, p)),
        copy=lambda r, p, k: If(kept(r, p), s.copy(r, p, k), s.absent()),
        restored=_restored_without(s, resource, root),
        saved=lambda r, p: And(s.saved(r, p), kept(r, p)),
        dirty=lambda r, p: And(s.dirty(r, p), kept(r, p)),
        severed=lambda r, p: And(s.severed(r, p), kept(r, p)),
    )
    return Transition(
        guard=And(
            s.status(resource) != DELETED,
            s.up(s.owner(resource)),
            s.checkpoint(resource, root),
        ),
        after=with_history(s, after),
    )


@action(
    RuleID.CAPTURE_ONLINE,
    RuleID.KB_CAPTURE_ONLINE,
    RuleID.ROOT_DELETED,
    when=may_leave_pending,
    resource="resource",
    root="key",
)
def capture(s: State, resource: Term, root: Term) -> Transition:
    """A changed tree is copied in one step, which covers all changes so far (A1).

    Ambiguity A45 decides whether a root that was deleted and recreated is captured.
    """
    node = s.owner(resource)
    after = with_new_copies(s, lambda r, p: And(r == resource, p == root))
    guard = And(
        capturable(s, resource, root), exists(s, node, root), _past_restore(s, resource, root)
    )
    return Transition(guard=guard, after=with_history(s, after))


@action(RuleID.CAPTURE_ONLINE, when=delays_capture, resource="resource", root="key")
def take_snapshot(s: State, resource: Term, root: Term) -> Transition:
    """A capture reads a changed tree to store it later. A root has at most one snapshot (A1)."""
    node = s.owner(resource)

    def read(r: Term, p: Term, k: Term) -> Term:
        return And(r == resource, p == root, s.under(p, k))

    after = s.updated(
        snapshot=lambda r, p, k: If(read(r, p, k), s.registry(node, k), s.snapshot(r, p, k)),
        snapshot_origin=lambda r, p, k, x: If(
            read(r, p, k), s.origin(node, k, x), s.snapshot_origin(r, p, k, x)
        ),
    )
    guard = And(
        s.dirty(resource, root),
        *(() if s.reading.may_monitor_recreated_root else still_monitored(s, resource, root)),
        exists(s, node, root),
        _past_restore(s, resource, root),
        Not(in_flight(s, resource, root)),
    )
    return Transition(guard=guard, after=with_history(s, after))


@action(RuleID.CAPTURE_ONLINE, when=delays_capture, resource="resource", root="key")
def store_snapshot(s: State, resource: Term, root: Term) -> Transition:
    """The snapshot becomes the stored copy. The root stays dirty if its tree now differs."""
    current = snapshot_is_current(s, resource, root)

    def own(r: Term, p: Term) -> Term:
        return And(r == resource, p == root)

    after = without_snapshots(s, own).updated(
        copy=lambda r, p, k: If(own(r, p), s.snapshot(r, p, k), s.copy(r, p, k)),
        stored=lambda r, p: Or(s.stored(r, p), own(r, p)),
        restored=lambda r, p: Or(s.restored(r, p), And(own(r, p), online(s, r))),
        dirty=lambda r, p: And(s.dirty(r, p), Not(And(own(r, p), current))),
        diverged=lambda r, p: And(s.diverged(r, p), Not(own(r, p))),
        copy_origin=lambda r, p, k, x: If(
            own(r, p), s.snapshot_origin(r, p, k, x), s.copy_origin(r, p, k, x)
        ),
    )
    return Transition(
        guard=And(in_flight(s, resource, root), _past_restore(s, resource, root)),
        after=with_history(s, after),
    )


def _past_restore(s: State, r: Term, p: Term) -> Term:
    return Or(Not(pending(s, r)), s.restored(r, p))


def snapshot_is_current(s: State, r: Term, p: Term) -> Term:
    """The snapshot of root `p` of `r` equals the tree on the owner."""
    (j,) = bound(s, "key", "j")
    return ForAll([j], Implies(s.under(p, j), s.snapshot(r, p, j) == s.registry(s.owner(r), j)))


@action(RuleID.RESTORE_BEFORE_ONLINE, resource="resource", root="key")
def lose_copy(s: State, resource: Term, root: Term) -> Transition:
    """The file of a stored copy is lost from the quorum. The checkpoint stays in the list."""

    def kept(r: Term, p: Term) -> Term:
        return Not(And(r == resource, p == root))

    after = s.updated(
        stored=lambda r, p: And(s.stored(r, p), kept(r, p)),
        copy=lambda r, p, k: If(kept(r, p), s.copy(r, p, k), s.absent()),
        restored=_restored_without(s, resource, root),
        saved=lambda r, p: And(s.saved(r, p), kept(r, p)),
    )
    return Transition(guard=s.stored(resource, root), after=with_history(s, after))


@action(RuleID.KB_CAPTURE_AT_ADD, resource="resource")
def recreate(s: State, resource: Term) -> Transition:
    """The recovery tool recreates the copies from the owner's trees, in any resource state."""
    node = s.owner(resource)

    def remade(r: Term, p: Term) -> Term:
        return And(r == resource, s.checkpoint(r, p), exists(s, node, p))

    def local(r: Term, p: Term, k: Term, otherwise: Term) -> Term:
        return If(And(remade(r, p), s.under(p, k)), s.registry(node, k), otherwise)

    after = with_new_copies(s, remade).updated(
        seen=lambda r, p, k: local(r, p, k, s.seen(r, p, k)),
        mine=lambda r, p, k: local(r, p, k, s.mine(r, p, k)),
        copy_origin=lambda r, p, k, x: And(s.copy_origin(r, p, k, x), Not(remade(r, p))),
    )
    guard = And(s.status(resource) != DELETED, s.up(node))
    return Transition(guard=guard, after=with_history(s, after))
