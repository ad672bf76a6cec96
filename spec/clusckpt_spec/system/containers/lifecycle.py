"""The lifecycle of a resource with key containers: online, offline, fail, move and delete.

These are the actions of `checkpoints`, reduced to their effect on containers.
"""

from collections.abc import Callable

from z3 import And, Exists, ForAll, If, Implies, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import saves_at_request, saves_while_pending
from clusckpt_spec.system.actions.restore import missing_is_fatal, restores
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.containers.state import (
    ContainerState,
    can_be_stored,
    in_phase,
    online,
    pending,
    resting,
    running,
    stopping,
)
from clusckpt_spec.system.symbols import (
    DELETED,
    FAILED,
    OFFLINE,
    OFFLINE_PENDING,
    ONLINE,
    ONLINE_PENDING,
    bound,
)
from clusckpt_spec.system.terms import Term

ContainerPredicate = Callable[[Term, Term], Term]
"""A predicate over a resource and a container: whether it is saved."""


@action(RuleID.CRYPTO_CONTAINERS, RuleID.ONLINE_STATES, resource="resource")
def accept_online(s: ContainerState, resource: Term) -> Transition:
    """A resource becomes online pending on its host. No container has been restored yet."""
    guard = And(resting(s, resource), s.active(s.host(resource)))
    return Transition(guard=guard, after=in_phase(s, resource, ONLINE_PENDING))


@action(RuleID.CRYPTO_CONTAINERS, RuleID.RESTORE_BEFORE_ONLINE, resource="resource")
def run_online(s: ContainerState, resource: Term) -> Transition:
    """The resource DLL's Online runs, after every restore that the reading requires (A27)."""
    (p,) = bound(s, "key", "p")
    required = s.crypto_checkpoint if missing_is_fatal(s.reading) else s.crypto_stored
    guard = pending(s, resource)
    if restores(s.reading):
        done = Implies(required(resource, p), s.crypto_restored(resource, p))
        guard = And(guard, ForAll([p], done))
    after = s.updated(phase=lambda r: If(r == resource, ONLINE, s.phase(r)))
    return Transition(guard=guard, after=after)


@action(RuleID.KB_SAVE_AT_OFFLINE, RuleID.CRYPTO_CONTAINERS, resource="resource")
def accept_offline(s: ContainerState, resource: Term) -> Transition:
    """An online resource becomes offline pending, and may save its containers (A2, A3)."""

    def taken(r: Term, p: Term) -> Term:
        return And(r == resource, s.crypto_checkpoint(r, p))

    before = _with_new_copies(s, taken) if saves_at_request(s.reading) else s
    guard = online(s, resource)
    return Transition(guard=guard, after=in_phase(before, resource, OFFLINE_PENDING))


@action(
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.CRYPTO_CONTAINERS,
    when=saves_while_pending,
    resource="resource",
    container="key",
)
def save_container(s: ContainerState, resource: Term, container: Term) -> Transition:
    """One container of an offline pending resource is saved, if its keys are exportable."""

    def taken(r: Term, p: Term) -> Term:
        return And(r == resource, p == container)

    after = _with_new_copies(s, taken).updated(
        crypto_saved=lambda r, p: Or(s.crypto_saved(r, p), taken(r, p))
    )
    unsaved = And(
        _listed_and_present(s, resource, container), Not(s.crypto_saved(resource, container))
    )
    return Transition(guard=And(stopping(s, resource), unsaved), after=after)


@action(RuleID.KB_SAVE_AT_OFFLINE, RuleID.OFFLINE_STATES, resource="resource")
def run_offline(s: ContainerState, resource: Term) -> Transition:
    """The resource DLL's Offline completes, after every save that the reading requires (A2)."""
    (p,) = bound(s, "key", "p")
    guard = stopping(s, resource)
    if saves_while_pending(s.reading):
        saved = Implies(_listed_and_present(s, resource, p), s.crypto_saved(resource, p))
        guard = And(guard, ForAll([p], saved))
    return Transition(guard=guard, after=in_phase(s, resource, OFFLINE))


@action(RuleID.OFFLINE_STATES, RuleID.CRYPTO_CONTAINERS, resource="resource")
def run_terminate(s: ContainerState, resource: Term) -> Transition:
    """The resource DLL's Terminate runs instead of Offline, or clears a failure.

    Nothing more is saved (A2).
    """
    failed = And(s.phase(resource) == FAILED, s.active(s.host(resource)))
    return Transition(guard=Or(stopping(s, resource), failed), after=in_phase(s, resource, OFFLINE))


@action(RuleID.OFFLINE_STATES, RuleID.CRYPTO_CONTAINERS, resource="resource")
def fail_resource(s: ContainerState, resource: Term) -> Transition:
    """A resource that is online, online pending or offline pending fails. Nothing is saved."""
    return Transition(guard=running(s, resource), after=in_phase(s, resource, FAILED))


@action(RuleID.MOVE_GROUP, RuleID.CRYPTO_CONTAINERS, resource="resource", node="node")
def move_resource(s: ContainerState, resource: Term, node: Term) -> Transition:
    """A resource that is not running moves to another active node. No keys are copied.

    The group of a deleted resource can move too, which decides where the resource is recreated.
    """
    guard = And(Not(running(s, resource)), s.active(s.host(resource)), s.active(node))
    return Transition(
        guard=And(guard, s.host(resource) != node), after=_with_host(s, resource, node)
    )


@action(RuleID.FAILOVER, RuleID.CRYPTO_CONTAINERS, resource="resource", node="node")
def fail_over(s: ContainerState, resource: Term, node: Term) -> Transition:
    """A resource whose host is down moves to an active node."""
    guard = And(Not(s.active(s.host(resource))), s.active(node))
    return Transition(guard=guard, after=_with_host(s, resource, node))


@action(RuleID.FAILOVER, RuleID.CRYPTO_CONTAINERS, node="node")
def stop_node(s: ContainerState, node: Term) -> Transition:
    """A node crashes. Its running resources go offline without a save; containers are kept."""

    def stopped(r: Term) -> Term:
        return And(s.host(r) == node, running(s, r))

    after = s.updated(
        active=lambda n: And(s.active(n), n != node),
        phase=lambda r: If(stopped(r), OFFLINE, s.phase(r)),
        crypto_restored=lambda r, p: And(s.crypto_restored(r, p), Not(stopped(r))),
        crypto_saved=lambda r, p: And(s.crypto_saved(r, p), Not(stopped(r))),
    )
    return Transition(guard=s.active(node), after=after)


@action(RuleID.FAILOVER, node="node")
def start_node(s: ContainerState, node: Term) -> Transition:
    """A node that was down rejoins the cluster with its containers unchanged."""
    after = s.updated(active=lambda n: Or(s.active(n), n == node))
    return Transition(guard=Not(s.active(node)), after=after)


@action(RuleID.DELETED_WITH_RESOURCE, RuleID.CRYPTO_CONTAINERS, resource="resource")
def delete_resource(s: ContainerState, resource: Term) -> Transition:
    """An offline or failed resource is deleted with its list and copies. Nodes keep their keys."""
    (n,) = bound(s, "node", "n")
    after = in_phase(s, resource, DELETED).updated(
        crypto_checkpoint=lambda r, p: And(s.crypto_checkpoint(r, p), r != resource),
        crypto_stored=lambda r, p: And(s.crypto_stored(r, p), r != resource),
    )
    return Transition(guard=And(resting(s, resource), Exists([n], s.active(n))), after=after)


@action(RuleID.DELETED_WITH_RESOURCE, resource="resource")
def create_resource(s: ContainerState, resource: Term) -> Transition:
    """A deleted resource is created again, offline and without checkpoints."""
    guard = And(s.phase(resource) == DELETED, s.active(s.host(resource)))
    return Transition(guard=guard, after=in_phase(s, resource, OFFLINE))


def _listed_and_present(s: ContainerState, r: Term, p: Term) -> Term:
    return And(s.crypto_checkpoint(r, p), s.has_container(s.host(r), p))


def _with_new_copies(s: ContainerState, taken: ContainerPredicate) -> ContainerState:
    """Return `s` with a new copy of each container in `taken` that has exportable keys."""

    def good(r: Term, p: Term) -> Term:
        return And(taken(r, p), can_be_stored(s, s.host(r), p))

    return s.updated(
        crypto_stored=lambda r, p: Or(s.crypto_stored(r, p), good(r, p)),
        crypto_copy=lambda r, p: If(good(r, p), s.keys(s.host(r), p), s.crypto_copy(r, p)),
    )


def _with_host(s: ContainerState, resource: Term, node: Term) -> ContainerState:
    return s.updated(host=lambda r: If(r == resource, node, s.host(r)))
