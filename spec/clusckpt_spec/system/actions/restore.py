"""Actions that restore stored copies before a resource comes online, and their failures."""

from z3 import And, ForAll, If, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import with_status
from clusckpt_spec.system.capture import (
    with_divergence,
    with_pending_state_change,
    with_restore_side_effects,
    without_snapshots,
)
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.state import State, above, exists, overlap, pending
from clusckpt_spec.system.symbols import DELETED, FAILED, ONLINE, Symbol, bound
from clusckpt_spec.system.terms import Term


def restores(reading: Reading) -> bool:
    """Whether copies are restored before online, rather than replicated continuously."""
    return reading.product.restore_when == "before-online"


@action(
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.KB_RESTORE_AT_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    RuleID.TREE_REPLACED,
    RuleID.INSTANCES,
    when=restores,
    resource="resource",
    root="key",
)
def restore(s: State, resource: Term, root: Term) -> Transition:
    """One stored copy of an online pending resource replaces the tree on its owner.

    Missing ancestors of the root are created empty. If the copies of nested roots of one resource
    differ, the last restore wins (A22). Ambiguity A24 decides whether the restore counts as a
    change for other resources on that node. A blocked key need not prevent the restore.
    """
    node = s.owner(resource)

    def tree(n: Term, k: Term) -> Term:
        return If(n == node, with_copy(s, resource, root, node, k), s.registry(n, k))

    def changed(r: Term, p: Term) -> Term:
        return And(r != resource, overlap(s, p, root))

    def own(r: Term, p: Term) -> Term:
        return And(r == resource, p == root)

    after = without_snapshots(s, own).updated(
        registry=tree,
        restored=lambda r, p: Or(own(r, p), s.restored(r, p)),
        dirty=lambda r, p: And(s.dirty(r, p), Not(own(r, p))),
        diverged=lambda r, p: And(s.diverged(r, p), Not(own(r, p))),
        origin=origin_after_restore(s, resource, root, node),
    )
    after = with_restore_side_effects(
        s, with_pending_state_change(s, after, node, changed), node, changed
    )
    return Transition(guard=_awaits_restore(s, resource, root), after=with_history(s, after))


def with_copy(s: State, resource: Term, root: Term, node: Term, k: Term) -> Term:
    """The data of key `k` on a node after a stored copy replaces the tree under a root.

    Restoring the copy of an absent tree (A6) deletes the tree and creates no ancestors.
    """
    created = And(above(s, k, root), Not(exists(s, node, k)))
    made = And(created, s.copy(resource, root, root) != s.absent())
    return If(
        s.under(root, k),
        s.copy(resource, root, k),
        If(made, s.empty(), s.registry(node, k)),
    )


def origin_after_restore(s: State, resource: Term, root: Term, node: Term) -> Symbol:
    """The value of `origin` after a stored copy replaces a tree on a node."""

    def origin(n: Term, k: Term, x: Term) -> Term:
        replaced = And(n == node, s.under(root, k))
        return If(replaced, x == resource, s.origin(n, k, x))

    return origin


@action(RuleID.RESTORE_BEFORE_ONLINE, when=restores, resource="resource", root="key", key="key")
def fail_restore(s: State, resource: Term, root: Term, key: Term) -> Transition:
    """A restore fails on a blocked key. The resource fails or continues to come online (A25)."""

    def own(r: Term, p: Term) -> Term:
        return And(r == resource, p == root)

    after = s.updated(
        restored=lambda r, p: Or(s.restored(r, p), own(r, p)),
        diverged=lambda r, p: Or(s.diverged(r, p), own(r, p)),
    )
    if s.reading.failed_restore_is_fatal:
        after = with_status(s, resource, FAILED)
    cause = And(s.under(root, key), s.blocked(s.owner(resource), key))
    return Transition(
        guard=And(_awaits_restore(s, resource, root), cause), after=with_history(s, after)
    )


def missing_is_fatal(reading: Reading) -> bool:
    """Whether a missing stored copy prevents a resource from coming online (A27)."""
    return restores(reading) and reading.missing_copy_is_fatal


@action(RuleID.RESTORE_BEFORE_ONLINE, when=missing_is_fatal, resource="resource", root="key")
def miss_copy(s: State, resource: Term, root: Term) -> Transition:
    """A listed checkpoint has no stored copy, so the resource fails to come online (A27)."""
    listed = And(s.checkpoint(resource, root), Not(s.stored(resource, root)))
    return Transition(
        guard=And(pending(s, resource), listed),
        after=with_history(s, with_status(s, resource, FAILED)),
    )


@action(RuleID.RESTORE_BEFORE_ONLINE, RuleID.OFFLINE_OVERWRITTEN, resource="resource")
def complete_online(s: State, resource: Term) -> Transition:
    """The resource DLL's Online runs, after every restore that the reading requires.

    If a stored copy is missing, the resource adopts the tree that is on its owner (A27).
    """
    (p,) = bound(s, "key", "p")
    required = s.checkpoint if missing_is_fatal(s.reading) else s.stored

    def own_data(r: Term, p: Term, k: Term) -> Term:
        missing = And(r == resource, s.checkpoint(r, p), Not(s.stored(r, p)), s.under(p, k))
        return If(missing, s.registry(s.owner(r), k), s.mine(r, p, k))

    guard = pending(s, resource)
    after = s.updated(status=lambda r: If(r == resource, ONLINE, s.status(r)), mine=own_data)
    if restores(s.reading):
        done = ForAll([p], Implies(required(resource, p), s.restored(resource, p)))
        guard = And(guard, done)
    else:
        after = after.updated(diverged=lambda r, p: Or(s.diverged(r, p), r == resource))
    return Transition(guard=guard, after=with_history(s, after))


def replicates(reading: Reading) -> bool:
    """Whether trees are copied to nodes that do not own the resource (A31, live replication)."""
    return not restores(reading) or reading.replicates_eagerly


@action(
    RuleID.RESTORE_BEFORE_ONLINE,
    when=replicates,
    resource="resource",
    root="key",
    node="node",
)
def replicate(s: State, resource: Term, root: Term, node: Term) -> Transition:
    """A stored copy replaces the tree on an active possible owner other than the owner."""
    other = And(node != s.owner(resource), s.possible(resource, node), s.up(node))

    def changed(_: Term, p: Term) -> Term:
        return overlap(s, p, root)

    after = s.updated(
        registry=lambda n, k: If(
            n == node, with_copy(s, resource, root, node, k), s.registry(n, k)
        ),
        origin=origin_after_restore(s, resource, root, node),
    )
    after = with_divergence(s, after, node, changed)
    guard = And(s.status(resource) != DELETED, s.stored(resource, root), other)
    return Transition(guard=guard, after=with_history(s, after))


def _awaits_restore(s: State, resource: Term, root: Term) -> Term:
    """The copy is not yet restored or, if A3 allows it, the tree changed after its restore."""
    waits = Not(s.restored(resource, root))
    if s.reading.may_capture_pending_changes:
        waits = Or(waits, s.dirty(resource, root))
    return And(pending(s, resource), s.stored(resource, root), waits)
