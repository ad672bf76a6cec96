"""The seven rules of Microsoft's "Checkpointing" page, over what a user can observe.

Each rule is a formula over a state `s` and its successor `t`. It mentions only registries,
statuses, owners, checkpoint lists, stored copies and the backup. Every action of the detailed
system is proved to satisfy all seven under the reading `mscs-page`, for any cluster size.

Throughout, `r` and `q` are resources, `p` is a checkpointed key (a root), and `k` is any key.
"""

from z3 import And, Exists, Implies, Not, Or

from clusckpt_spec.system.call_state import CallState, answerable
from clusckpt_spec.system.state import State, above, exists, online, resting, running
from clusckpt_spec.system.step_property import step_property
from clusckpt_spec.system.symbols import DELETED, bound
from clusckpt_spec.system.terms import Term


def has_nested_roots(s: State, r: Term) -> Term:
    """The design gives `r` one root below another; no source says which is restored last."""
    i, j = bound(s, "key", "i j")
    return Exists([i, j], And(s.claims(r, i), s.claims(r, j), above(s, i, j)))


def _comes_online(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """Resource `r` comes online in this step, and key `k` is in its stored copy of `p`."""
    starts = And(Not(online(s, r)), online(t, r))
    return And(starts, s.stored(r, p), s.under(p, k), Not(has_nested_roots(s, r)))


def _keeps_its_copy(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    return And(t.stored(r, p) == s.stored(r, p), t.copy(r, p, k) == s.copy(r, p, k))


@step_property(r="resource", p="key", j="key", k="key")
def online_change_is_stored(s: State, t: State, r: Term, p: Term, j: Term, k: Term) -> Term:
    """In a step that changes the tree of an online resource, the new copy is the new tree.

    A tree whose root was deleted cannot be copied.
    """
    n = s.owner(r)
    changes = And(s.under(p, j), t.registry(n, j) != s.registry(n, j), exists(t, n, p))
    return Implies(
        And(online(s, r), s.checkpoint(r, p), changes, s.under(p, k)),
        And(t.stored(r, p), t.copy(r, p, k) == t.registry(n, k)),
    )


@step_property(r="resource", p="key", n="node", j="key", k="key")
def offline_change_is_overwritten(
    s: State, t: State, r: Term, p: Term, n: Term, j: Term, k: Term
) -> Term:
    """An offline change does not reach the copy, and the resource comes online with the copy."""
    is_offline_change = And(resting(s, r), t.registry(n, j) != s.registry(n, j))
    return And(
        Implies(is_offline_change, _keeps_its_copy(s, t, r, p, k)),
        Implies(_comes_online(s, t, r, p, k), t.registry(t.owner(r), k) == s.copy(r, p, k)),
    )


@step_property(r="resource", p="key", k="key")
def tree_is_restored_before_online(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """A resource moves while stopped and keeps its copy. Before it is online, the tree is there."""
    return And(
        Implies(t.owner(r) != s.owner(r), And(Not(running(t, r)), _keeps_its_copy(s, t, r, p, k))),
        Implies(_comes_online(s, t, r, p, k), s.registry(t.owner(r), k) == s.copy(r, p, k)),
    )


@step_property(r="resource", p="key")
def checkpoint_is_deleted_with_resource(_s: State, t: State, r: Term, p: Term) -> Term:
    """No step leaves a deleted resource with a checkpoint or a stored copy."""
    return Implies(t.status(r) == DELETED, Not(Or(t.checkpoint(r, p), t.stored(r, p))))


@step_property(r="resource", p="key", k="key")
def backup_includes_checkpoints(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """After a backup step, the backup has every checkpoint and every stored copy.

    This rule alone names its action, because the state cannot show that a backup was requested.
    """
    return And(
        t.backed_up(),
        t.backup_checkpoint(r, p) == s.checkpoint(r, p),
        t.backup_stored(r, p) == s.stored(r, p),
        t.backup_copy(r, p, k) == s.copy(r, p, k),
    )


@step_property(r="resource", q="resource", p="key", k="key")
def instances_overwrite_each_other(s: State, t: State, r: Term, q: Term, p: Term, k: Term) -> Term:
    """If `q` comes online where `r` runs with the same root, the data of `q` replaces that of `r`.

    It does so in the registry and in the stored copy of `r`.
    """
    n = s.owner(r)
    shares = And(online(s, r), s.stored(r, p), Not(has_nested_roots(s, r)), t.owner(q) == n)
    return Implies(
        And(_comes_online(s, t, q, p, k), shares),
        And(t.registry(n, k) == s.copy(q, p, k), t.copy(r, p, k) == s.copy(q, p, k)),
    )


@step_property(r="resource", x="resource")
def checkpoint_code_is_not_passed(_s: CallState, t: CallState, r: Term, x: Term) -> Term:
    """No step passes a checkpoint code from `r` on to the DLL of `x`; it can always return."""
    is_issued = And(t.request(r, x), t.checkpoint_code(r))
    return Implies(is_issued, And(Not(t.passed(r, x)), answerable(t, r, x)))
