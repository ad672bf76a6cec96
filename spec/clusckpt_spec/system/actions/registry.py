"""Registry changes on any node, by applications, administrators or setup programs."""

from z3 import And, ForAll, If, Implies, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.capture import (
    RootPredicate,
    may_stop_monitoring,
    with_captures,
    with_pending_state_change,
)
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.history import Keys, with_history, with_own_data
from clusckpt_spec.system.state import State, above, exists, online, overlap
from clusckpt_spec.system.symbols import Symbol, bound
from clusckpt_spec.system.terms import Term


@action(
    RuleID.CAPTURE_ONLINE,
    RuleID.KB_CAPTURE_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    node="node",
    key="key",
    data="data",
)
def write(s: State, node: Term, key: Term, data: Term) -> Transition:
    """A key is created on a node, or its data is changed."""
    (j,) = bound(s, "key", "j")
    changes = And(data != s.absent(), data != s.registry(node, key))
    return Transition(
        guard=And(changes, ForAll([j], Implies(above(s, j, key), exists(s, node, j)))),
        after=_with_registry_change(
            s,
            node,
            changed=lambda _, p: s.under(p, key),
            touched=lambda k: k == key,
            registry=lambda n, k: If(And(n == node, k == key), data, s.registry(n, k)),
        ),
    )


@action(
    RuleID.CAPTURE_ONLINE,
    RuleID.ROOT_DELETED,
    RuleID.OFFLINE_OVERWRITTEN,
    node="node",
    key="key",
)
def delete_tree(s: State, node: Term, key: Term) -> Transition:
    """A key and all its subkeys are deleted on a node.

    If the deleted tree contains a root of an online resource, a key recreated at that path is a new
    key and may not be monitored (A45). A restore for another resource does not delete a root in
    this sense; ambiguity A24 decides its effect.
    """

    def lost(r: Term, p: Term) -> Term:
        listed = And(online(s, r), s.owner(r) == node, s.checkpoint(r, p))
        return And(listed, s.under(key, p), exists(s, node, p))

    after = _with_registry_change(
        s,
        node,
        changed=lambda _, p: overlap(s, p, key),
        touched=lambda k: s.under(key, k),
        registry=lambda n, k: If(And(n == node, s.under(key, k)), s.absent(), s.registry(n, k)),
    )
    if may_stop_monitoring(s.reading):
        after = after.updated(severed=lambda r, p: Or(s.severed(r, p), lost(r, p)))
    return Transition(guard=exists(s, node, key), after=after)


@action(RuleID.RESTORE_BEFORE_ONLINE, node="node", key="key")
def block(s: State, node: Term, key: Term) -> Transition:
    """A process opens a key, or its permissions are removed, so a restore can fail on it."""
    after = s.updated(blocked=lambda n, k: Or(s.blocked(n, k), And(n == node, k == key)))
    guard = And(exists(s, node, key), Not(s.blocked(node, key)))
    return Transition(guard=guard, after=with_history(s, after))


@action(RuleID.RESTORE_BEFORE_ONLINE, node="node", key="key")
def unblock(s: State, node: Term, key: Term) -> Transition:
    """A blocked key on a node can no longer make a restore fail."""
    after = s.updated(blocked=lambda n, k: And(s.blocked(n, k), Not(And(n == node, k == key))))
    return Transition(guard=s.blocked(node, key), after=with_history(s, after))


def _with_registry_change(
    s: State, node: Term, changed: RootPredicate, touched: Keys, registry: Symbol
) -> State:
    """Return the state with the new registry, the resulting captures and updated history.

    A deleted key has no handles or permissions, so it is not blocked.
    """

    def deleted(n: Term, k: Term) -> Term:
        return And(n == node, touched(k), registry(n, k) == s.absent())

    after = s.updated(
        registry=registry,
        blocked=lambda n, k: And(s.blocked(n, k), Not(deleted(n, k))),
        origin=lambda n, k, x: And(s.origin(n, k, x), Not(And(n == node, touched(k)))),
    )
    after = with_captures(s, with_pending_state_change(s, after, node, changed), node, changed)
    return with_history(s, with_own_data(s, after, node, changed, touched))
