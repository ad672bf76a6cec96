"""Actions that generate keys, and that store, restore, replicate and remove their copies.

Microsoft's "Checkpointing" page: "Only exportable, machine-level keysets can be used for cluster
crypto checkpoints". No source requires a container to be captured when it changes, and no built-in
reading does so (A39).
"""

from z3 import And, If, Not, Or

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.restore import replicates, restores
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.containers.state import (
    ContainerState,
    can_be_stored,
    in_phase,
    online,
    pending,
)
from clusckpt_spec.system.symbols import DELETED, FAILED
from clusckpt_spec.system.terms import Term


@action(RuleID.CRYPTO_CONTAINERS, node="node", container="key", data="data")
def generate_keys(s: ContainerState, node: Term, container: Term, data: Term) -> Transition:
    """Keys are generated in a container on a node. The container is created if necessary.

    The change is not captured (A39). If A3 treats a change while online pending as an offline
    change, the container must be restored again.
    """
    after = _with_keys(s, node, container, data)
    changes = Or(Not(s.has_container(node, container)), s.keys(node, container) != data)
    return Transition(guard=changes, after=_changed_before_online(s, after, node, container))


@action(RuleID.ADD_CRYPTO, RuleID.CRYPTO_CONTAINERS, resource="resource", container="key")
def add_crypto_checkpoint(s: ContainerState, resource: Term, container: Term) -> Transition:
    """A container is added to the list; its keys on the host become the stored copy (A4, A5).

    The container must exist and have exportable keys. If the resource is online, the container
    counts as restored.
    """
    n = s.host(resource)

    def here(r: Term, p: Term) -> Term:
        return And(r == resource, p == container)

    after = s.updated(
        crypto_checkpoint=lambda r, p: Or(s.crypto_checkpoint(r, p), here(r, p)),
        crypto_stored=lambda r, p: Or(s.crypto_stored(r, p), here(r, p)),
        crypto_copy=lambda r, p: If(here(r, p), s.keys(n, container), s.crypto_copy(r, p)),
        crypto_restored=lambda r, p: Or(s.crypto_restored(r, p), And(here(r, p), online(s, r))),
    )
    guard = And(_accepts_control_codes(s, resource), Not(s.crypto_checkpoint(resource, container)))
    return Transition(guard=And(guard, can_be_stored(s, n, container)), after=after)


@action(RuleID.ADD_CRYPTO, resource="resource", container="key")
def refuse_crypto_checkpoint(s: ContainerState, resource: Term, container: Term) -> Transition:
    """Adding a container fails with NTE_BAD_KEYSET or NTE_BAD_KEY and stores no copy.

    Ambiguity A41 decides whether the list stays unchanged.
    """
    after = s
    if s.reading.failed_add_stays_listed:
        after = s.updated(
            crypto_checkpoint=lambda r, p: Or(
                s.crypto_checkpoint(r, p), And(r == resource, p == container)
            )
        )
    guard = And(_accepts_control_codes(s, resource), Not(s.crypto_checkpoint(resource, container)))
    missing = Not(can_be_stored(s, s.host(resource), container))
    return Transition(guard=And(guard, missing), after=after)


@action(RuleID.DELETE_CRYPTO, resource="resource", container="key")
def remove_crypto_checkpoint(s: ContainerState, resource: Term, container: Term) -> Transition:
    """A container's list entry and stored copy are removed, in any resource state (A33)."""

    def kept(r: Term, p: Term) -> Term:
        return Not(And(r == resource, p == container))

    after = s.updated(
        crypto_checkpoint=lambda r, p: And(s.crypto_checkpoint(r, p), kept(r, p)),
        crypto_stored=lambda r, p: And(s.crypto_stored(r, p), kept(r, p)),
        crypto_restored=lambda r, p: And(s.crypto_restored(r, p), kept(r, p)),
        crypto_saved=lambda r, p: And(s.crypto_saved(r, p), kept(r, p)),
    )
    guard = And(_accepts_control_codes(s, resource), s.crypto_checkpoint(resource, container))
    return Transition(guard=guard, after=after)


@action(
    RuleID.CRYPTO_CONTAINERS,
    RuleID.RESTORE_BEFORE_ONLINE,
    when=restores,
    resource="resource",
    container="key",
)
def restore_container(s: ContainerState, resource: Term, container: Term) -> Transition:
    """One stored copy replaces the keys of the container on the host, or creates it."""
    n = s.host(resource)
    after = _with_keys(s, n, container, s.crypto_copy(resource, container))
    after = _changed_before_online(s, after, n, container)

    def own(r: Term, p: Term) -> Term:
        return And(r == resource, p == container)

    seen = after.crypto_restored
    return Transition(
        guard=_awaits_restore(s, resource, container),
        after=after.updated(crypto_restored=lambda r, p: Or(own(r, p), seen(r, p))),
    )


@action(
    RuleID.CRYPTO_CONTAINERS,
    RuleID.RESTORE_BEFORE_ONLINE,
    when=restores,
    resource="resource",
    container="key",
)
def fail_container_restore(s: ContainerState, resource: Term, container: Term) -> Transition:
    """A restore fails, for example on a read-only container. The resource may fail (A25)."""
    after = in_phase(s, resource, FAILED)
    if not s.reading.failed_restore_is_fatal:
        after = s.updated(
            crypto_restored=lambda r, p: Or(
                s.crypto_restored(r, p), And(r == resource, p == container)
            )
        )
    return Transition(guard=_awaits_restore(s, resource, container), after=after)


@action(
    RuleID.CRYPTO_CONTAINERS,
    when=replicates,
    resource="resource",
    container="key",
    node="node",
)
def replicate_container(
    s: ContainerState, resource: Term, container: Term, node: Term
) -> Transition:
    """A stored copy is replicated to an active node that does not host the resource (A31)."""
    after = _with_keys(s, node, container, s.crypto_copy(resource, container))
    other = And(node != s.host(resource), s.active(node))
    return Transition(guard=And(s.crypto_stored(resource, container), other), after=after)


def _accepts_control_codes(s: ContainerState, resource: Term) -> Term:
    return And(s.phase(resource) != DELETED, s.active(s.host(resource)))


def _awaits_restore(s: ContainerState, resource: Term, container: Term) -> Term:
    waits = And(s.crypto_stored(resource, container), Not(s.crypto_restored(resource, container)))
    return And(pending(s, resource), waits)


def _with_keys(s: ContainerState, node: Term, container: Term, data: Term) -> ContainerState:
    def here(n: Term, k: Term) -> Term:
        return And(n == node, k == container)

    return s.updated(
        has_container=lambda n, k: Or(s.has_container(n, k), here(n, k)),
        keys=lambda n, k: If(here(n, k), data, s.keys(n, k)),
    )


def _changed_before_online(
    s: ContainerState, after: ContainerState, node: Term, container: Term
) -> ContainerState:
    """Return `after` with the changed container marked as needing another restore (A3)."""
    if not s.reading.overwrites_pending_changes:
        return after

    def again(r: Term, p: Term) -> Term:
        return And(pending(s, r), s.host(r) == node, p == container)

    return after.updated(
        crypto_restored=lambda r, p: And(s.crypto_restored(r, p), Not(again(r, p)))
    )
