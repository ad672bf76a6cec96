"""Updates of the history variables, which properties refer to and no guard depends on.

Every action updates `inconsistent`, `seen`, `unchanged` and `diverged` in the same way. Some
actions add updates of their own.

`mine` tracks writes, checkpoint additions and database restores. It deliberately ignores a restore
for another resource: the collision theorem is about that difference. `origin` and `copy_origin`
track where data came from, even when captures are delayed or restores fail.
"""

from collections.abc import Callable

from z3 import And, Exists, If, Or

from clusckpt_spec.system.capture import RootPredicate, changed_while_online
from clusckpt_spec.system.state import State, exists, online, running
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.terms import Term

Keys = Callable[[Term], Term]
"""A set of keys, as a predicate."""


def with_own_data(s: State, after: State, n: Term, changed: RootPredicate, touched: Keys) -> State:
    """Return `after` with `mine` updated for a write to the keys `touched` on node `n`.

    If the root did not exist before the write, the update covers the entire tree.
    """

    def rewritten(r: Term, p: Term, k: Term) -> Term:
        replaced = Or(touched(k), s.registry(n, p) == s.absent())
        return And(changed_while_online(s, after, n, changed, r, p), s.under(p, k), replaced)

    return after.updated(
        mine=lambda r, p, k: If(rewritten(r, p, k), after.registry(n, k), s.mine(r, p, k))
    )


def with_history(s: State, after: State) -> State:
    """Return `after` with the history updates that all actions share."""

    def last_seen(r: Term, p: Term, k: Term) -> Term:
        n = after.owner(r)
        watched = And(online(after, r), after.checkpoint(r, p), exists(after, n, p))
        return If(watched, after.registry(n, k), after.seen(r, p, k))

    def still_unchanged(r: Term, p: Term, k: Term) -> Term:
        same = after.copy(r, p, k) == s.copy(r, p, k)
        return And(s.unchanged(r, p, k), after.checkpoint(r, p), same)

    return after.updated(
        inconsistent=lambda r: Or(s.inconsistent(r), copies_disagree(after, r)),
        seen=last_seen,
        unchanged=still_unchanged,
        diverged=lambda r, p: And(after.diverged(r, p), running(after, r)),
    )


def copies_disagree(s: State, r: Term) -> Term:
    """Two stored copies of `r` have different data for a key that both cover (A22)."""
    p, q, k = bound(s, "key", "p q k")
    both = And(s.stored(r, p), s.stored(r, q), s.under(p, k), s.under(q, k))
    return Exists([p, q, k], And(both, s.copy(r, p, k) != s.copy(r, q, k)))
