"""Invariants of key containers, their stored copies and their restores."""

from z3 import And, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import saves_while_pending
from clusckpt_spec.system.actions.restore import replicates, restores
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.containers.state import (
    ContainerState,
    online,
    pending,
    running,
    stopping,
)
from clusckpt_spec.system.symbols import DELETED
from clusckpt_spec.system.terms import Term


def keeps_restored_keys(reading: Reading) -> bool:
    """Whether a restored container keeps the stored keys until the resource is online.

    This requires that restore failures are fatal (A25), that a change while online pending is
    overwritten again (A3), and that copies reach a node only by a restore (A31).
    """
    fatal = reading.failed_restore_is_fatal
    return fatal and reading.overwrites_pending_changes and not replicates(reading)


def failed_add_changes_nothing(reading: Reading) -> bool:
    """Whether a failed add leaves the list unchanged (A41)."""
    return reading.failed_add_changes_nothing


@invariant(
    RuleID.CRYPTO_CONTAINERS,
    RuleID.RESTORE_BEFORE_ONLINE,
    when=restores,
    r="resource",
    p="key",
)
def containers_restored_before_online(s: ContainerState, r: Term, p: Term) -> Claim:
    """While a resource is online, each stored container has been restored, or its restore failed.

    If the reading survives a failed restore (A25), the host may have other keys, or no container.
    """
    return Claim({"online": online(s, r), "stored": s.crypto_stored(r, p)}, s.crypto_restored(r, p))


@invariant(
    RuleID.CRYPTO_CONTAINERS,
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    when=keeps_restored_keys,
    r="resource",
    p="key",
)
def restored_container_is_the_copy(s: ContainerState, r: Term, p: Term) -> Claim:
    """While a resource is online pending, a restored container has the keys of its copy."""
    n = s.host(r)
    return Claim(
        {"coming online": pending(s, r), "restored": s.crypto_restored(r, p)},
        And(s.has_container(n, p), s.keys(n, p) == s.crypto_copy(r, p)),
    )


@invariant(RuleID.ADD_CRYPTO, RuleID.CRYPTO_CONTAINERS, r="resource", p="key")
def copies_can_be_exported(s: ContainerState, r: Term, p: Term) -> Claim:
    """The keys in every stored copy are exportable."""
    return Claim({"stored": s.crypto_stored(r, p)}, s.exportable(s.crypto_copy(r, p)))


@invariant(
    RuleID.ADD_CRYPTO,
    RuleID.CRYPTO_CONTAINERS,
    when=failed_add_changes_nothing,
    r="resource",
    p="key",
)
def listed_container_has_a_copy(s: ContainerState, r: Term, p: Term) -> Claim:
    """Every listed container has a stored copy: an add does both or neither."""
    return Claim({"listed": s.crypto_checkpoint(r, p)}, s.crypto_stored(r, p))


@invariant(RuleID.DELETE_CRYPTO, RuleID.DELETED_WITH_RESOURCE, r="resource", p="key")
def only_listed_containers_are_stored(s: ContainerState, r: Term, p: Term) -> Claim:
    """Every container with a stored copy is in the checkpoint list."""
    return Claim({"stored": s.crypto_stored(r, p)}, s.crypto_checkpoint(r, p))


@invariant(RuleID.DELETED_WITH_RESOURCE, RuleID.CRYPTO_CONTAINERS, r="resource", p="key")
def deleted_resource_has_no_containers(s: ContainerState, r: Term, p: Term) -> Claim:
    """A deleted resource has no listed container, and therefore no stored copy."""
    return Claim({"deleted": s.phase(r) == DELETED}, Not(s.crypto_checkpoint(r, p)))


@invariant(RuleID.FAILOVER, RuleID.MOVE_GROUP, r="resource")
def host_of_the_running_is_active(s: ContainerState, r: Term) -> Claim:
    """The host of a running resource is an active node."""
    return Claim({"running": running(s, r)}, s.active(s.host(r)))


@invariant(RuleID.CRYPTO_CONTAINERS, RuleID.RESTORE_BEFORE_ONLINE, r="resource", p="key")
def containers_restored_for_the_running(s: ContainerState, r: Term, p: Term) -> Claim:
    """A restored container has a stored copy, and its resource is online or online pending."""
    runs = Or(online(s, r), pending(s, r))
    return Claim({"restored": s.crypto_restored(r, p)}, And(s.crypto_stored(r, p), runs))


@invariant(
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.CRYPTO_CONTAINERS,
    when=saves_while_pending,
    r="resource",
    p="key",
)
def containers_saved_for_the_stopping(s: ContainerState, r: Term, p: Term) -> Claim:
    """A container marked saved is in the list, and its resource is offline pending."""
    return Claim(
        {"saved": s.crypto_saved(r, p)},
        And(s.crypto_checkpoint(r, p), stopping(s, r)),
    )


def never_saves_while_pending(reading: Reading) -> bool:
    """Whether the reading has no separate save step while offline pending (A2, A3)."""
    return not saves_while_pending(reading)


@invariant(
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.CRYPTO_CONTAINERS,
    when=never_saves_while_pending,
    r="resource",
    p="key",
)
def containers_are_not_saved_in_between(s: ContainerState, r: Term, p: Term) -> Claim:
    """If the reading has no separate save step, no container is marked saved."""
    return Claim({}, Not(s.crypto_saved(r, p)))


CONTAINER_INVARIANTS = (
    containers_restored_before_online,
    restored_container_is_the_copy,
    copies_can_be_exported,
    listed_container_has_a_copy,
    only_listed_containers_are_stored,
    deleted_resource_has_no_containers,
    host_of_the_running_is_active,
    containers_restored_for_the_running,
    containers_saved_for_the_stopping,
    containers_are_not_saved_in_between,
)
"""All invariants of the `containers` system."""
