"""Step theorems about key containers and their stored copies."""

from z3 import And, BoolVal, Exists, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import saves_at_request, saves_while_pending
from clusckpt_spec.system.clause import Claim, step_theorem
from clusckpt_spec.system.containers.events import container_event
from clusckpt_spec.system.containers.state import ContainerState, has_keys, online, stopping
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.terms import Term


def ignores_container_changes(reading: Reading) -> bool:
    """Whether containers are not monitored for changes (A39)."""
    return reading.ignores_container_changes


@step_theorem(
    RuleID.CRYPTO_CONTAINERS,
    RuleID.KB_SAVE_AT_OFFLINE,
    when=ignores_container_changes,
    r="resource",
    p="key",
)
def copies_are_taken_of_the_host(s: ContainerState, t: ContainerState, r: Term, p: Term) -> Claim:
    """A container is copied only when added or saved at offline, and always from its host.

    The copy therefore depends on no other node, and includes a change made while online only if one
    of those two events follows the change.
    """
    new = Or(Not(s.crypto_stored(r, p)), t.crypto_copy(r, p) != s.crypto_copy(r, p))
    added = And(Not(s.crypto_checkpoint(r, p)), t.crypto_checkpoint(r, p))
    return Claim(
        {"stored": t.crypto_stored(r, p), "new": new},
        And(t.crypto_copy(r, p) == s.keys(s.host(r), p), Or(added, _saving(s, t, r))),
    )


def _saving(s: ContainerState, t: ContainerState, r: Term) -> Term:
    """This is a step of going offline in which the reading saves containers."""
    if saves_at_request(s.reading):
        return And(online(s, r), stopping(t, r))
    if saves_while_pending(s.reading):
        return And(stopping(s, r), stopping(t, r))
    return BoolVal(False)  # noqa: FBT003 - the z3 constant false


@step_theorem(
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.CRYPTO_CONTAINERS,
    when=saves_while_pending,
    r="resource",
    p="key",
)
def saves_last_until_offline(s: ContainerState, t: ContainerState, r: Term, p: Term) -> Claim:
    """A container stays marked saved while it is listed and its resource is offline pending."""
    goes_on = And(stopping(t, r), t.crypto_checkpoint(r, p))
    return Claim({"saved": s.crypto_saved(r, p), "goes on": goes_on}, t.crypto_saved(r, p))


@step_theorem(RuleID.OFFLINE_STATES, RuleID.CRYPTO_CONTAINERS, r="resource")
def stop_ends_by_call_or_fault(s: ContainerState, t: ContainerState, r: Term) -> Claim:
    """A stop ends only with the resource's Offline or Terminate, its failure or its host's crash.

    Without a failure or a crash, an online resource becomes offline pending first.
    """
    e = container_event(s)
    is_called = And(stopping(s, r), Or(e.stops_in_order(r), e.terminates(r)))
    ends = And(t.phase(r) != s.phase(r), Not(stopping(t, r)))
    return Claim(
        {"has started": Or(online(s, r), stopping(s, r)), "ends": ends},
        Or(is_called, e.fails(r), e.crashes(s.host(r))),
    )


@step_theorem(RuleID.CRYPTO_CONTAINERS, RuleID.DELETE_CRYPTO, r="resource", p="key")
def copy_remains_until_removal(s: ContainerState, t: ContainerState, r: Term, p: Term) -> Claim:
    """A container has a stored copy until its checkpoint is removed or its resource is deleted."""
    is_removed = container_event(s).unlists(r, p)
    gets_new_keys = And(online(s, r), t.keys(s.host(r), p) != s.keys(s.host(r), p))
    return Claim(
        {"stored": s.crypto_stored(r, p)},
        t.crypto_stored(r, p) == Not(is_removed),
        example=gets_new_keys,
    )


@step_theorem(RuleID.CRYPTO_CONTAINERS, n="node", p="key")
def keys_are_generated_or_imported(s: ContainerState, t: ContainerState, n: Term, p: Term) -> Claim:
    """A container changes only if keys are generated in it, or it receives a stored copy."""
    e = container_event(s)
    (r,) = bound(s, "resource", "r")
    changes = Or(t.has_container(n, p) != s.has_container(n, p), t.keys(n, p) != s.keys(n, p))
    has_copy = And(s.crypto_stored(r, p), has_keys(t, n, p, s.crypto_copy(r, p)))
    is_imported = Exists([r], And(e.imports(r, p, n), has_copy))
    return Claim({"new": changes}, Or(e.generates(n, p), is_imported))


CONTAINER_STEP_THEOREMS = (
    copies_are_taken_of_the_host,
    saves_last_until_offline,
    stop_ends_by_call_or_fault,
    copy_remains_until_removal,
    keys_are_generated_or_imported,
)
"""The step theorems of the `containers` system, besides those in `guarantees`."""
