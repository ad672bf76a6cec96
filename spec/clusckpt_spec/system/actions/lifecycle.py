"""The resource lifecycle: create, online, offline, fail and delete.

The steps between accepting and completing an online request are in `restore`.
"""

from z3 import And, Exists, ForAll, If, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.capture import (
    still_monitored,
    with_new_copies,
    without_snapshots,
)
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.state import State, exists, online, resting, running, stopping
from clusckpt_spec.system.symbols import (
    DELETED,
    FAILED,
    OFFLINE,
    OFFLINE_PENDING,
    ONLINE_PENDING,
    bound,
)
from clusckpt_spec.system.terms import Term


@action(RuleID.ONLINE_STATES, resource="resource")
def begin_online(s: State, resource: Term) -> Transition:
    """A resource becomes online pending on its owner. Nothing has been restored yet."""
    n = s.owner(resource)
    return Transition(
        guard=And(resting(s, resource), s.up(n), s.possible(resource, n)),
        after=with_history(s, with_status(s, resource, ONLINE_PENDING)),
    )


@action(RuleID.OFFLINE_STATES, RuleID.KB_SAVE_AT_OFFLINE, resource="resource")
def begin_offline(s: State, resource: Term) -> Transition:
    """An online resource becomes offline pending.

    If the reading saves at offline (A2) and ignores later changes (A3), all trees are saved in this
    step. If later changes may count, any saves are separate steps, and dirty roots may still be
    captured.
    """

    def saved(r: Term, p: Term) -> Term:
        return And(r == resource, can_be_saved(s, r, p))

    before = with_new_copies(s, saved) if saves_at_request(s.reading) else s
    after = with_status(before, resource, OFFLINE_PENDING)
    if s.reading.may_capture_pending_changes:
        after = after.updated(dirty=s.dirty, severed=s.severed, snapshot=s.snapshot)
    return Transition(guard=online(s, resource), after=with_history(s, after))


def can_be_saved(s: State, r: Term, p: Term) -> Term:
    """Root `p` of `r` is listed, exists on the owner, and is still monitored (A45)."""
    return And(s.checkpoint(r, p), exists(s, s.owner(r), p), *still_monitored(s, r, p))


def saves_at_request(reading: Reading) -> bool:
    """Whether all checkpoints are saved when the offline request is accepted (A2, A3)."""
    return reading.saves_at_offline and not reading.may_capture_pending_changes


def saves_while_pending(reading: Reading) -> bool:
    """Whether checkpoints are saved one by one while the resource is offline pending (A2, A3)."""
    return reading.saves_at_offline and reading.may_capture_pending_changes


@action(RuleID.KB_SAVE_AT_OFFLINE, when=saves_while_pending, resource="resource", root="key")
def save(s: State, resource: Term, root: Term) -> Transition:
    """The current tree of one checkpoint is saved while its resource is offline pending."""

    def taken(r: Term, p: Term) -> Term:
        return And(r == resource, p == root)

    after = with_new_copies(s, taken).updated(saved=lambda r, p: Or(s.saved(r, p), taken(r, p)))
    savable = can_be_saved(s, resource, root)
    guard = And(stopping(s, resource), savable, Not(s.saved(resource, root)))
    return Transition(guard=guard, after=with_history(s, after))


@action(RuleID.OFFLINE_STATES, RuleID.KB_SAVE_AT_OFFLINE, resource="resource")
def complete_offline(s: State, resource: Term) -> Transition:
    """The resource DLL's Offline completes, after every save that the reading requires (A2)."""
    (p,) = bound(s, "key", "p")
    guard = stopping(s, resource)
    if saves_while_pending(s.reading):
        savable = can_be_saved(s, resource, p)
        guard = And(guard, ForAll([p], Implies(savable, s.saved(resource, p))))
    return Transition(guard=guard, after=with_history(s, with_status(s, resource, OFFLINE)))


@action(RuleID.OFFLINE_STATES, resource="resource")
def terminate(s: State, resource: Term) -> Transition:
    """The resource DLL's Terminate runs instead of Offline, or clears a failure.

    Nothing more is saved (A2).
    """
    failed = And(s.status(resource) == FAILED, s.up(s.owner(resource)))
    return Transition(
        guard=Or(stopping(s, resource), failed),
        after=with_history(s, with_status(s, resource, OFFLINE)),
    )


@action(RuleID.ONLINE_STATES, RuleID.OFFLINE_STATES, resource="resource")
def fail(s: State, resource: Term) -> Transition:
    """A resource that is online, online pending or offline pending fails. Nothing is saved."""
    return Transition(
        guard=running(s, resource), after=with_history(s, with_status(s, resource, FAILED))
    )


@action(RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES, resource="resource")
def delete(s: State, resource: Term) -> Transition:
    """An offline or failed resource is deleted, with its checkpoints and stored copies.

    At least one node must be active to handle the request.
    """
    (n,) = bound(s, "node", "n")
    after = with_status(s, resource, DELETED).updated(
        checkpoint=lambda r, p: And(s.checkpoint(r, p), r != resource),
        stored=lambda r, p: And(s.stored(r, p), r != resource),
        copy=lambda r, p, k: If(r == resource, s.absent(), s.copy(r, p, k)),
    )
    guard = And(resting(s, resource), Exists([n], s.up(n)))
    return Transition(guard=guard, after=with_history(s, after))


@action(RuleID.DELETED_WITH_RESOURCE, resource="resource")
def create(s: State, resource: Term) -> Transition:
    """A deleted resource is created again, offline and without checkpoints."""
    guard = And(s.status(resource) == DELETED, s.up(s.owner(resource)))
    return Transition(guard=guard, after=with_history(s, with_status(s, resource, OFFLINE)))


def with_status(s: State, resource: Term, status: Term) -> State:
    """Return the state with a new status for a resource and its in-progress work cleared."""
    return without_snapshots(s, lambda r, _: r == resource).updated(
        status=lambda r: If(r == resource, status, s.status(r)),
        restored=lambda r, p: And(s.restored(r, p), r != resource),
        saved=lambda r, p: And(s.saved(r, p), r != resource),
        dirty=lambda r, p: And(s.dirty(r, p), r != resource),
        severed=lambda r, p: And(s.severed(r, p), r != resource),
    )
