"""What a change of a registry tree does beside changing it: copies are stored, restores undone.

CKPT-CAPTURE-ONLINE: "Whenever anything changes on the checkpointed registry tree and the resource
is online, the Cluster service stores a copy of the tree on the quorum resource." How soon it does
so is the ambiguity A1; what a change between online and offline is worth, A3; and whether another
resource's restore is a change, A24.
"""

from collections.abc import Callable

from z3 import And, If, Not, Or

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.state import State, exists, online, pending, running, stopping
from clusckpt_spec.system.terms import Term

Changed = Callable[[Term, Term], Term]
"""Which trees changed: whether that under root `p`, as resource `r` sees it, did."""


def immediate(reading: Reading) -> bool:
    """Whether a change while online is captured by the change itself (A1)."""
    return reading[AmbiguityID.A1] == "immediate"


def delayed(reading: Reading) -> bool:
    """Whether a capture is separate from the change, and may read first and store later (A1)."""
    return not immediate(reading)


def without_snapshots(s: State, discarded: Changed) -> State:
    """The state `s` without the snapshots of the `discarded` roots."""
    if immediate(s.reading):
        return s
    return s.updated(snapshot=lambda r, p, k: If(discarded(r, p), s.absent(), s.snapshot(r, p, k)))


def either_way(reading: Reading) -> bool:
    """Whether a change between online and offline may be captured or not (A3)."""
    return reading[AmbiguityID.A3] == "either"


def severs(reading: Reading) -> bool:
    """Whether a root that is made anew while its resource is online may go unnoticed (A45)."""
    return reading[AmbiguityID.A45] != "followed"


def may_wait(reading: Reading) -> bool:
    """Whether there are changes that are captured later, if at all."""
    open_questions = (AmbiguityID.A3, AmbiguityID.A24, AmbiguityID.A45)
    return not immediate(reading) or "either" in {reading[one] for one in open_questions}


def faithful(reading: Reading) -> bool:
    """Whether a copy and its tree differ only by what waits to be captured.

    A failed restore that is survived (A25) leaves a tree that is not the copy, and so do a restore
    for another resource that does not count as a change (A24) and a root that is made anew (A45).
    """
    seen = reading[AmbiguityID.A24] != "not-recaptured" and not severs(reading)
    return seen and reading[AmbiguityID.A25] == "fatal"


def exact(reading: Reading) -> bool:
    """Whether, wherever a resource is online, its copies are its trees: nothing waits or fails."""
    return faithful(reading) and not may_wait(reading)


def watched(s: State, after: State, n: Term, changed: Changed, r: Term, p: Term) -> Term:
    """Root `p` of `r`, which is online on node `n`, is among the trees that changed there.

    A tree whose root is gone cannot be copied: the last good copy stays (CKPT-ROOT-DELETED).
    """
    listed = And(online(s, r), s.owner(r) == n, s.checkpoint(r, p))
    return And(listed, changed(r, p), exists(after, n, p))


def captured(s: State, after: State, n: Term, changed: Changed) -> State:
    """The state `after`, with every copy taken, or dirty, that the change on node `n` calls for.

    A copy that had been lost is there again, and counts as what the node has.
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
    """Root `p` of `r` changed and may be captured; one that was made anew always may, or never."""
    choice = s.reading[AmbiguityID.A45]
    if choice == "either":
        return Or(s.dirty(r, p), s.severed(r, p))
    return And(s.dirty(r, p), *followed(s, r, p))


def followed(s: State, r: Term, p: Term) -> tuple[Term, ...]:
    """The condition, where a root that is made anew is another key, that this one was not (A45)."""
    return (Not(s.severed(r, p)),) if severs(s.reading) else ()


def copied(s: State, taken: Changed) -> State:
    """The state `s`, except that every copy `taken` is the tree as its owner has it.

    Nothing of it waits any more; online, the node has what is stored. An older snapshot is
    discarded, so it cannot overwrite this copy later.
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
    """The state `after`, as the change on node `n` concerns what is not online and not at rest.

    Reading A3: it counts as an offline change, so a restored tree waits to be restored again; or
    it may be captured or not, and a restored tree may be restored again or not.
    """
    if either_way(s.reading):
        return _dirty(s, after, n, lambda r, p: And(changed(r, p), between(s, r, p)))

    def waits_again(r: Term, p: Term) -> Term:
        return And(pending(s, r), s.owner(r) == n, changed(r, p))

    return after.updated(restored=lambda r, p: And(after.restored(r, p), Not(waits_again(r, p))))


def between(s: State, r: Term, p: Term) -> Term:
    """Root `p` of `r` is past its restore and not yet online, or on the way to offline."""
    return Or(stopping(s, r), And(pending(s, r), s.restored(r, p)))


def restored_over(s: State, after: State, n: Term, changed: Changed) -> State:
    """The state `after` a restore on node `n`, as it concerns resources that are online (A24)."""
    choice = s.reading[AmbiguityID.A24]
    if choice == "recaptured":
        return captured(s, after, n, changed)
    if choice == "either":
        return _dirty(s, after, n, lambda r, p: And(changed(r, p), online(s, r)))
    return diverging(s, after, n, changed)


def diverging(s: State, after: State, n: Term, changed: Changed) -> State:
    """The state `after`, in which the trees that changed on node `n` differ from their copies."""

    def unnoticed(r: Term, p: Term) -> Term:
        return And(running(s, r), s.owner(r) == n, changed(r, p))

    return after.updated(diverged=lambda r, p: Or(after.diverged(r, p), unnoticed(r, p)))


def _dirty(s: State, after: State, n: Term, concerned: Changed) -> State:
    def marked(r: Term, p: Term) -> Term:
        return And(s.owner(r) == n, s.checkpoint(r, p), concerned(r, p))

    return after.updated(dirty=lambda r, p: Or(after.dirty(r, p), marked(r, p)))
