"""Actions that affect resource ownership: move, node crash, failover and node join."""

from z3 import And, If, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.capture import without_snapshots
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.state import State, resting, running
from clusckpt_spec.system.symbols import DELETED, OFFLINE
from clusckpt_spec.system.terms import Term


@action(RuleID.MOVE_GROUP, resource="resource", node="node")
def move(s: State, resource: Term, node: Term) -> Transition:
    """An offline or failed resource moves to another active possible owner.

    The group of a deleted resource can move to any active node. Its owner still matters, because a
    database restore can bring the resource back.
    """
    return Transition(
        guard=And(s.up(s.owner(resource)), _can_move_to(s, resource, node)),
        after=with_history(s, _with_owner(s, resource, node)),
    )


@action(RuleID.FAILOVER, resource="resource", node="node")
def failover(s: State, resource: Term, node: Term) -> Transition:
    """A resource whose owner is down moves to an active possible owner."""
    return Transition(
        guard=And(Not(s.up(s.owner(resource))), _can_move_to(s, resource, node)),
        after=with_history(s, _with_owner(s, resource, node)),
    )


@action(RuleID.FAILOVER, node="node")
def crash(s: State, node: Term) -> Transition:
    """A node crashes. Its running resources go offline without a save; its registry is kept."""

    def stopped(r: Term) -> Term:
        return And(s.owner(r) == node, running(s, r))

    after = without_snapshots(s, lambda r, _: stopped(r)).updated(
        up=lambda n: And(s.up(n), n != node),
        status=lambda r: If(stopped(r), OFFLINE, s.status(r)),
        restored=lambda r, p: And(s.restored(r, p), Not(stopped(r))),
        saved=lambda r, p: And(s.saved(r, p), Not(stopped(r))),
        dirty=lambda r, p: And(s.dirty(r, p), Not(stopped(r))),
        severed=lambda r, p: And(s.severed(r, p), Not(stopped(r))),
    )
    return Transition(guard=s.up(node), after=with_history(s, after))


@action(RuleID.FAILOVER, node="node")
def join(s: State, node: Term) -> Transition:
    """A node that was down rejoins the cluster with its registry unchanged."""
    after = s.updated(up=lambda n: Or(s.up(n), n == node))
    return Transition(guard=Not(s.up(node)), after=with_history(s, after))


def _can_move_to(s: State, resource: Term, node: Term) -> Term:
    movable = And(resting(s, resource), s.possible(resource, node))
    return And(s.up(node), s.owner(resource) != node, Or(movable, s.status(resource) == DELETED))


def _with_owner(s: State, resource: Term, node: Term) -> State:
    return s.updated(owner=lambda r: If(r == resource, node, s.owner(r)))
