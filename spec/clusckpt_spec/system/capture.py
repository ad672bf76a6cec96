"""Side effects of a registry change: captures, pending captures and repeated restores.

CKPT-CAPTURE-ONLINE: "Whenever anything changes on the checkpointed registry tree and the resource
is online, the Cluster service stores a copy of the tree on the quorum resource." Three ambiguities
apply: how soon the copy is stored (A1), how a change is treated while the resource is online
pending or offline pending (A3), and whether another resource's restore is a change (A24).
"""

from collections.abc import Callable

from z3 import And, If, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.state import State, exists, online, pending, running, stopping
from clusckpt_spec.system.terms import Term

RootPredicate = Callable[[Term, Term], Term]
"""A predicate over a resource `r` and a root `p`: whether that tree changed."""


def captures_immediately(reading: Reading) -> bool:
    """Whether a change while online is captured in the same step (A1)."""
    return reading.captures_immediately


def delays_capture(reading: Reading) -> bool:
    """Whether a capture is separate from the change, and may read first and store later (A1)."""
    return not captures_immediately(reading)


def without_snapshots(s: State, discarded: RootPredicate) -> State:
    """Return `s` without the snapshots of the `discarded` roots."""
    if captures_immediately(s.reading):
        return s
    return s.updated(snapshot=lambda r, p, k: If(discarded(r, p), s.absent(), s.snapshot(r, p, k)))


def may_stop_monitoring(reading: Reading) -> bool:
    """Whether a root recreated while its resource is online may be unmonitored (A45)."""
    return not reading.monitors_recreated_root


def may_leave_pending(reading: Reading) -> bool:
    """Whether a change can be pending: captured in a later step, or never."""
    return (
        not captures_immediately(reading)
        or reading.may_capture_pending_changes
        or reading.restore_may_trigger_capture
        or reading.may_monitor_recreated_root
    )


def never_diverges(reading: Reading) -> bool:
    """Whether a copy and its tree differ only by pending changes.

    Three things break this: a non-fatal restore failure (A25), a restore for another resource that
    does not count as a change (A24), and an unmonitored recreated root (A45).
    """
    seen = not reading.restore_never_triggers_capture and not may_stop_monitoring(reading)
    return seen and reading.failed_restore_is_fatal


def keeps_copies_current(reading: Reading) -> bool:
    """Whether the reading is `never_diverges` and never leaves a change pending."""
    return never_diverges(reading) and not may_leave_pending(reading)


def changed_while_online(
    s: State, after: State, n: Term, changed: RootPredicate, r: Term, p: Term
) -> Term:
    """Resource `r` is online on node `n`, and the tree under its root `p` changed there.

    A tree whose root is deleted cannot be copied, so the last good copy is kept
    (CKPT-ROOT-DELETED).
    """
    listed = And(online(s, r), s.owner(r) == n, s.checkpoint(r, p))
    return And(listed, changed(r, p), exists(after, n, p))


def with_captures(s: State, after: State, n: Term, changed: RootPredicate) -> State:
    """Return `after` with the trees that changed on node `n` captured or marked dirty.

    A capture recreates a lost copy, and the root then counts as restored.
    """
    if not captures_immediately(s.reading):
        return _with_dirty_roots(s, after, n, lambda r, p: And(changed(r, p), online(s, r)))

    def taken(r: Term, p: Term) -> Term:
        return And(changed_while_online(s, after, n, changed, r, p), *still_monitored(s, r, p))

    return after.updated(
        copy=lambda r, p, k: If(
            And(taken(r, p), s.under(p, k)), after.registry(n, k), s.copy(r, p, k)
        ),
        stored=lambda r, p: Or(s.stored(r, p), taken(r, p)),
        restored=lambda r, p: Or(after.restored(r, p), taken(r, p)),
        diverged=lambda r, p: And(after.diverged(r, p), Not(taken(r, p))),
        copy_origin=lambda r, p, k, x: If(
            And(taken(r, p), s.under(p, k)), after.origin(n, k, x), s.copy_origin(r, p, k, x)
        ),
    )


def capturable(s: State, r: Term, p: Term) -> Term:
    """Root `p` of `r` is eligible for capture. A45 decides this for a recreated root."""
    if s.reading.may_monitor_recreated_root:
        return Or(s.dirty(r, p), s.severed(r, p))
    return And(s.dirty(r, p), *still_monitored(s, r, p))


def still_monitored(s: State, r: Term, p: Term) -> tuple[Term, ...]:
    """The condition that the root was not deleted, for readings where that matters (A45)."""
    return (Not(s.severed(r, p)),) if may_stop_monitoring(s.reading) else ()


def with_new_copies(s: State, taken: RootPredicate) -> State:
    """Return `s` with each copy in `taken` replaced by the tree on its owner.

    Those roots become clean and, if the resource is online, count as restored. An older snapshot is
    discarded, so it cannot overwrite the new copy later.
    """
    return without_snapshots(s, taken).updated(
        copy=lambda r, p, k: If(
            And(taken(r, p), s.under(p, k)), s.registry(s.owner(r), k), s.copy(r, p, k)
        ),
        stored=lambda r, p: Or(s.stored(r, p), taken(r, p)),
        restored=lambda r, p: Or(s.restored(r, p), And(taken(r, p), online(s, r))),
        dirty=lambda r, p: And(s.dirty(r, p), Not(taken(r, p))),
        diverged=lambda r, p: And(s.diverged(r, p), Not(taken(r, p))),
        copy_origin=lambda r, p, k, x: If(
            And(taken(r, p), s.under(p, k)), s.origin(s.owner(r), k, x), s.copy_origin(r, p, k, x)
        ),
    )


def with_pending_state_change(s: State, after: State, n: Term, changed: RootPredicate) -> State:
    """Return `after` with the effect of a change on node `n` on resources in a pending state.

    Under one choice of A3 it is an offline change, so a restored tree must be restored again. Under
    the other, both the capture and a second restore are optional.
    """
    if s.reading.may_capture_pending_changes:
        return _with_dirty_roots(
            s, after, n, lambda r, p: And(changed(r, p), in_capture_window(s, r, p))
        )

    def needs_restore(r: Term, p: Term) -> Term:
        return And(pending(s, r), s.owner(r) == n, changed(r, p))

    return after.updated(restored=lambda r, p: And(after.restored(r, p), Not(needs_restore(r, p))))


def in_capture_window(s: State, r: Term, p: Term) -> Term:
    """Resource `r` is offline pending, or is online pending with root `p` already restored."""
    return Or(stopping(s, r), And(pending(s, r), s.restored(r, p)))


def with_restore_side_effects(s: State, after: State, n: Term, changed: RootPredicate) -> State:
    """Return `after` with the effect of a restore on node `n` on online resources (A24)."""
    if s.reading.restore_triggers_capture:
        return with_captures(s, after, n, changed)
    if s.reading.restore_may_trigger_capture:
        return _with_dirty_roots(s, after, n, lambda r, p: And(changed(r, p), online(s, r)))
    return with_divergence(s, after, n, changed)


def with_divergence(s: State, after: State, n: Term, changed: RootPredicate) -> State:
    """Return `after` with the trees that changed on node `n` marked as diverged."""

    def unnoticed(r: Term, p: Term) -> Term:
        return And(running(s, r), s.owner(r) == n, changed(r, p))

    return after.updated(diverged=lambda r, p: Or(after.diverged(r, p), unnoticed(r, p)))


def _with_dirty_roots(s: State, after: State, n: Term, affected: RootPredicate) -> State:
    def marked(r: Term, p: Term) -> Term:
        return And(s.owner(r) == n, s.checkpoint(r, p), affected(r, p))

    return after.updated(dirty=lambda r, p: Or(after.dirty(r, p), marked(r, p)))
