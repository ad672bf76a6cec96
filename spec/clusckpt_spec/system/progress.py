"""Progress: what happens in the end, if what can always happen does happen some time.

Safety says what never goes wrong; a cluster that never captures anything is safe. Where a capture
may wait (A1), the documents promise that it comes. The rule for that is the classical one for weak
fairness (Lamport, The Temporal Logic of Actions, rule WF1): as long as something waits, no step
ends the waiting but by reaching the goal, and one action, which can happen all the while, reaches
it. If that action is treated fairly, the goal is reached, however many nodes, resources and keys
there are.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from inspect import cleandoc

from z3 import And, ForAll, Implies, Not, Or

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.checkpoints import (
    capture,
    snapshot_is_current,
    store_snapshot,
    take_snapshot,
)
from clusckpt_spec.system.capture import followed, may_wait
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State, exists, in_flight, online
from clusckpt_spec.system.symbols import Symbols, bound
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class Progress:
    """What waits, what it leads to, and the action, with its elements, that fairness is for."""

    name: str
    purpose: str
    rules: tuple[RuleID, ...]
    variables: tuple[tuple[str, str], ...]
    waiting: Callable[..., Term]
    goal: Callable[..., Term]
    helpful: Action
    """Its parameters are the first variables, in order."""
    when: Callable[[Reading], bool]

    def elements(self, s: Symbols) -> tuple[Term, ...]:
        """The elements that it is about."""
        return tuple(bound(s, sort, name)[0] for name, sort in self.variables)


def comes(reading: Reading) -> bool:
    """Whether a capture that waits is promised to come (A1), and is not optional."""
    return may_wait(reading) and reading[AmbiguityID.A1] == "eventual"


def _waits(s: State, r: Term, p: Term) -> Term:
    return And(online(s, r), s.dirty(r, p), exists(s, s.owner(r), p), *followed(s, r, p))


def _captured(s: State, r: Term, p: Term) -> Term:
    (k,) = bound(s, "key", "k")
    n = s.owner(r)
    equal = ForAll([k], Implies(s.under(p, k), s.copy(r, p, k) == s.registry(n, k)))
    overtaken = Or(Not(online(s, r)), Not(s.checkpoint(r, p)), Not(exists(s, n, p)))
    return Or(And(s.stored(r, p), equal), overtaken)


captured_in_the_end = Progress(
    name="captured_in_the_end",
    purpose=cleandoc(
        """A change while online is captured in the end: at some time the copy is the tree.

        Unless the resource stops, or the checkpoint or its root is gone, before that. This is for a
        capture in one step; `read_in_the_end` and `stored_in_the_end` are for one in two steps.
        """
    ),
    rules=(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE),
    variables=(("r", "resource"), ("p", "key")),
    waiting=_waits,
    goal=_captured,
    helpful=capture,
    when=comes,
)


def _awaits_read(s: State, r: Term, p: Term) -> Term:
    return And(_waits(s, r, p), Not(in_flight(s, r, p)))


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
        """A snapshot is eventually stored, or replaced by a newer copy, and frees its root.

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
"""All of them."""
