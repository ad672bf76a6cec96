"""Noninterference: a stored copy depends only on the registry of the resource's owner.

This property relates two runs, so it is proved by self-composition. A state is paired with a twin
that differs only in the registries of other nodes. Any action that is enabled in both leaves the
resource with the same stored copies in both.
"""

import z3
from z3 import And, ForAll, Implies

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.terms import Term

INDEPENDENCE = "copy_depends_on_its_owner_only"
"""The name of the theorem."""

RULES = (RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_AT_ADD, RuleID.KB_SAVE_AT_OFFLINE)
"""The rules that store copies."""


def twin(s: State) -> State:
    """Return the same state with fresh symbols for the registries and blocked keys."""
    node = s.sorts.node
    key = s.sorts.key
    return s.updated(
        registry=z3.Function("registry_twin", node, key, s.sorts.data),
        blocked=z3.Function("blocked_twin", node, key, z3.BoolSort()),
    )


def same_owner_registry(s: State, other: State, r: Term) -> Term:
    """The owner of a resource has the same registry in both states."""
    (k,) = bound(s, "key", "k")
    n = s.owner(r)
    same = And(s.registry(n, k) == other.registry(n, k), s.blocked(n, k) == other.blocked(n, k))
    return ForAll([k], same)


def independent(s: State, other: State, action: Action) -> Term:
    """An action enabled in a state and in its twin produces the same copies in both.

    The two post-states also agree on `stored`, `restored`, `saved` and `dirty`, and on the registry
    of the node that was the owner, so the argument can be repeated for the next step.
    """
    r, p, k = _elements(s)
    arguments = action.arguments(s.sorts)
    step = action.clause(s, *arguments)
    twin_step = action.clause(other, *arguments)
    n = s.owner(r)
    compared = {
        "copy": (r, p, k),
        "snapshot": (r, p, k),
        "registry": (n, k),
        "blocked": (n, k),
        **dict.fromkeys(("checkpoint", "stored", "restored", "saved", "dirty"), (r, p)),
    }
    same = [
        getattr(step.after, name)(*where) == getattr(twin_step.after, name)(*where)
        for name, where in compared.items()
    ]
    return Implies(And(step.guard, twin_step.guard, same_owner_registry(s, other, r)), And(*same))


def _elements(s: State) -> tuple[Term, Term, Term]:
    (r,) = bound(s, "resource", "r")
    p, k = bound(s, "key", "p k")
    return r, p, k
