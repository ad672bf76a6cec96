"""Liveness properties, proved under weak fairness.

A cluster that never captures anything satisfies the safety properties. If captures are delayed
(A1), the sources promise that they eventually happen. The proofs use rule WF1 (Lamport, The
Temporal Logic of Actions): while the waiting condition holds, every step preserves it or reaches
the goal, and one helpful action is enabled and reaches the goal. Weak fairness of that action then
implies that the goal is reached, for any number of nodes, resources and keys.

`termination` has the properties that take several steps.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from inspect import cleandoc

from z3 import And, ForAll, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.checkpoints import (
    capture,
    snapshot_is_current,
    store_snapshot,
    take_snapshot,
)
from clusckpt_spec.system.capture import may_leave_pending, still_monitored
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State, exists, in_flight, online
from clusckpt_spec.system.symbols import Symbols, bound
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class Progress:
    """A leads-to property: `waiting` leads to `goal` under weak fairness of `helpful`."""

    name: str
    purpose: str
    rules: tuple[RuleID, ...]
    variables: tuple[tuple[str, str], ...]
    waiting: Callable[..., Term]
    goal: Callable[..., Term]
    helpful: Action
    """The weakly fair action. Its parameters are the first variables, in order."""
    when: Callable[[Reading], bool]

    def elements(self, s: Symbols) -> tuple[Term, ...]:
        """Return the free variables of the property."""
        return tuple(bound(s, sort, name)[0] for name, sort in self.variables)


def captures_eventually(reading: Reading) -> bool:
    """Whether a pending capture is guaranteed to happen eventually (A1)."""
    return may_leave_pending(reading) and reading.captures_eventually


def _awaits_capture(s: State, r: Term, p: Term) -> Term:
    return And(online(s, r), s.dirty(r, p), exists(s, s.owner(r), p), *still_monitored(s, r, p))


def _captured(s: State, r: Term, p: Term) -> Term:
    (k,) = bound(s, "key", "k")
    n = s.owner(r)
    equal = ForAll([k], Implies(s.under(p, k), s.copy(r, p, k) == s.registry(n, k)))
    overtaken = Or(Not(online(s, r)), Not(s.checkpoint(r, p)), Not(exists(s, n, p)))
    return Or(And(s.stored(r, p), equal), overtaken)


captured_in_the_end = Progress(
    name="captured_in_the_end",
    purpose=cleandoc(
        """A change while online is eventually captured: at some point the copy equals the tree.

        This holds unless the resource stops, or the checkpoint or its root is removed, first. It
        covers a one-step capture; `read_in_the_end` and `stored_in_the_end` cover a two-step one.
        """
    ),
    rules=(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE),
    variables=(("r", "resource"), ("p", "key")),
    waiting=_awaits_capture,
    goal=_captured,
    helpful=capture,
    when=captures_eventually,
)


def _awaits_read(s: State, r: Term, p: Term) -> Term:
    return And(_awaits_capture(s, r, p), Not(in_flight(s, r, p)))


def _read(s: State, r: Term, p: Term) -> Term:
    return Or(And(in_flight(s, r, p), snapshot_is_current(s, r, p)), _captured(s, r, p))


read_in_the_end = replace(
    captured_in_the_end,
    name="read_in_the_end",
    purpose="A changed tree with no snapshot in flight is eventually read, or captured.",
    waiting=_awaits_read,
    goal=_read,
    helpful=take_snapshot,
)


def _awaits_store(s: State, r: Term, p: Term, j: Term, d: Term) -> Term:
    return And(online(s, r), in_flight(s, r, p), s.snapshot(r, p, j) == d)


def _stored(s: State, r: Term, p: Term, j: Term, d: Term) -> Term:
    arrived = Or(And(s.stored(r, p), s.copy(r, p, j) == d), _captured(s, r, p))
    return Or(And(Not(in_flight(s, r, p)), arrived), Not(online(s, r)))


stored_in_the_end = replace(
    captured_in_the_end,
    name="stored_in_the_end",
    purpose=cleandoc(
        """A snapshot is eventually stored or superseded by a newer copy, so another can be read.

        With `read_in_the_end`, a change reaches the quorum after at most three fair steps: the
        store of an older snapshot, a read, and its store.
        """
    ),
    variables=(("r", "resource"), ("p", "key"), ("j", "key"), ("d", "data")),
    waiting=_awaits_store,
    goal=_stored,
    helpful=store_snapshot,
)

PROGRESS = (captured_in_the_end, read_in_the_end, stored_in_the_end)
"""All liveness properties."""
