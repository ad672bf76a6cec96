"""Side effects of a registry change: captures, pending captures and repeated restores.

CKPT-CAPTURE-ONLINE: "Whenever anything changes on the checkpointed registry tree and the resource
is online, the Cluster service stores a copy of the tree on the quorum resource." Three ambiguities
apply: how soon the copy is stored (A1), how a change is treated while the resource is online
pending or offline pending (A3), and whether another resource's restore is a change (A24).
"""

from collections.abc import Callable

from z3 import And, If, Not, Or

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.state import State, exists, online, pending, running, stopping
from clusckpt_spec.system.terms import Term

Changed = Callable[[Term, Term], Term]
"""A predicate over a resource `r` and a root `p`: whether that tree changed."""


def immediate(reading: Reading) -> bool:
    """Whether a change while online is captured in the same step (A1)."""
    return reading.captures_immediately


def delayed(reading: Reading) -> bool:
    """Whether a capture is separate from the change, and may read first and store later (A1)."""
    return not immediate(reading)


def without_snapshots(s: State, discarded: Changed) -> State:
    """Return `s` without the snapshots of the `discarded` roots."""
    if immediate(s.reading):
        return s
    return s.updated(snapshot=lambda r, p, k: If(discarded(r, p), s.absent(), s.snapshot(r, p, k)))


def either_way(reading: Reading) -> bool:
    """Whether capture is optional for a change made in a pending state (A3)."""
    return reading.may_capture_pending_changes


def severs(reading: Reading) -> bool:
    """Whether a root recreated while its resource is online may be unmonitored (A45)."""
    return not reading.monitors_recreated_root


def may_wait(reading: Reading) -> bool:
    """Whether a change can be pending: captured in a later step, or never."""
    open_questions = (AmbiguityID.A3, AmbiguityID.A24, AmbiguityID.A45)
    return not immediate(reading) or "either" in {reading[one] for one in open_questions}


def faithful(reading: Reading) -> bool:
    """Whether a copy and its tree differ only by pending changes.

    Three things break this: a non-fatal restore failure (A25), a restore for another resource that
    does not count as a change (A24), and an unmonitored recreated root (A45).
    """
    seen = not reading.restore_never_triggers_capture and not severs(reading)
    return seen and reading.failed_restore_is_fatal


def exact(reading: Reading) -> bool:
    """Whether the reading is `faithful` and never leaves a change pending."""
    return faithful(reading) and not may_wait(reading)


def watched(s: State, after: State, n: Term, changed: Changed, r: Term, p: Term) -> Term:
    """Resource `r` is online on node `n`, and the tree under its root `p` changed there.

    A tree whose root is deleted cannot be copied, so the last good copy is kept
    (CKPT-ROOT-DELETED).
    """
    listed = And(online(s, r), s.owner(r) == n, s.checkpoint(r, p))
    return And(listed, changed(r, p), exists(after, n, p))


def captured(s: State, after: State, n: Term, changed: Changed) -> State:
    """Return `after` with the trees that changed on node `n` captured or marked dirty.

    A capture recreates a lost copy, and the root then counts as restored.
    """
    if not immediate(s.reading):
        return _dirty(s, after, n, lambda r, p: And(changed(r, p), online(s, r)))

    def taken(r: Term, p: Term) -> Term:
        return And(watched(s, after, n, changed, r, p), *followed(s, r, p))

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
    return And(s.dirty(r, p), *followed(s, r, p))


def followed(s: State, r: Term, p: Term) -> tuple[Term, ...]:
    """The condition that the root was not deleted, for readings where that matters (A45)."""
    return (Not(s.severed(r, p)),) if severs(s.reading) else ()


def copied(s: State, taken: Changed) -> State:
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


def changed_between(s: State, after: State, n: Term, changed: Changed) -> State:
    """Return `after` with the effect of a change on node `n` on resources in a pending state.

    Under one choice of A3 it is an offline change, so a restored tree must be restored again. Under
    the other, both the capture and a second restore are optional.
    """
    if either_way(s.reading):
        return _dirty(s, after, n, lambda r, p: And(changed(r, p), between(s, r, p)))

    def waits_again(r: Term, p: Term) -> Term:
        return And(pending(s, r), s.owner(r) == n, changed(r, p))

    return after.updated(restored=lambda r, p: And(after.restored(r, p), Not(waits_again(r, p))))


def between(s: State, r: Term, p: Term) -> Term:
    """Resource `r` is offline pending, or is online pending with root `p` already restored."""
    return Or(stopping(s, r), And(pending(s, r), s.restored(r, p)))


def restored_over(s: State, after: State, n: Term, changed: Changed) -> State:
    """Return `after` with the effect of a restore on node `n` on online resources (A24)."""
    if s.reading.restore_triggers_capture:
        return captured(s, after, n, changed)
    if s.reading.restore_may_trigger_capture:
        return _dirty(s, after, n, lambda r, p: And(changed(r, p), online(s, r)))
    return diverging(s, after, n, changed)


def diverging(s: State, after: State, n: Term, changed: Changed) -> State:
    """Return `after` with the trees that changed on node `n` marked as diverged."""

    def unnoticed(r: Term, p: Term) -> Term:
        return And(running(s, r), s.owner(r) == n, changed(r, p))

    return after.updated(diverged=lambda r, p: Or(after.diverged(r, p), unnoticed(r, p)))


def _dirty(s: State, after: State, n: Term, concerned: Changed) -> State:
    def marked(r: Term, p: Term) -> Term:
        return And(s.owner(r) == n, s.checkpoint(r, p), concerned(r, p))

    return after.updated(dirty=lambda r, p: Or(after.dirty(r, p), marked(r, p)))
