"""The main theorem, rule 6 and the save at offline for key containers.

Each is stated as a `Guarantee` about runs, and proved by induction over the steps of a run. The
invariant starts to hold with the first step, and each later step preserves it and satisfies the
conclusion, unless that step ends the guarantee.
"""

from collections.abc import Callable, Mapping
from typing import Final

from z3 import And, Exists, ForAll, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import saves_at_request, saves_while_pending
from clusckpt_spec.system.actions.restore import replicates, restores
from clusckpt_spec.system.clause import Claim, StepTheorem, step_theorem
from clusckpt_spec.system.containers.events import container_event
from clusckpt_spec.system.containers.state import (
    ContainerState,
    has_keys,
    online,
    pending,
    stopping,
)
from clusckpt_spec.system.step_property import Guarantee
from clusckpt_spec.system.symbols import OFFLINE, Symbols, bound
from clusckpt_spec.system.terms import Term


def survival(s: ContainerState, t: ContainerState, r: Term, p: Term, d: Term) -> Guarantee:
    """Return the statement of `keys_survive`."""
    e = container_event(s)
    host = s.host(r)
    conclusion = Implies(online(t, r), has_keys(t, t.host(r), p, d))
    is_replaced = Not(has_keys(t, host, p, d))
    if _undoes_pending_changes(s.reading):
        is_replaced = And(Or(online(s, r), stopping(s, r)), is_replaced)
    elif restores(s.reading):
        is_replaced = And(_is_past_restore(s, r, p), is_replaced)
    exceptions = {"collision": And(_another_imports(s, r, p, host), is_replaced)}
    if restores(s.reading):
        exceptions["removal"] = e.unlists(r, p)
        if not s.reading.failed_restore_is_fatal:
            exceptions["failed restore"] = e.import_fails(r, p)
    else:
        (n,) = bound(s, "node", "n")
        conclusion = And(conclusion, ForAll([n], Implies(e.imports(r, p, n), has_keys(t, n, p, d))))
        exceptions["early move"] = And(t.host(r) != host, Not(has_keys(s, t.host(r), p, d)))
    return Guarantee(
        start=And(_is_added_or_saved(s, t, r, p), has_keys(s, host, p, d), s.exportable(d)),
        conclusion=conclusion,
        superseded=And(e.generates(host, p), is_replaced),
        exceptions=exceptions,
        superseded_by="new keys",
    )


@step_theorem(
    RuleID.CRYPTO_CONTAINERS, RuleID.RESTORE_BEFORE_ONLINE, r="resource", p="key", d="data"
)
def keys_survive(s: ContainerState, t: ContainerState, r: Term, p: Term, d: Term) -> Claim:
    """The keys of a checkpointed container are there whenever its resource is online.

    This is the induction step. The invariant says that the stored copy has the keys, and that the
    host has them too unless a restore is still to come.
    """

    def kept(state: ContainerState) -> Term:
        is_there = has_keys(state, state.host(r), p, d)
        is_stored = state.crypto_stored(r, p)
        is_in_copy = state.crypto_copy(r, p) == d
        if not restores(s.reading):
            return And(is_there, Implies(is_stored, is_in_copy))
        return And(is_stored, is_in_copy, Implies(_is_past_restore(state, r, p), is_there))

    comes_online = And(kept(s), s.crypto_stored(r, p), pending(s, r), online(t, r))
    return Claim({}, _induction(survival(s, t, r, p, d), kept(s), kept(t)), example=comes_online)


def overwriting(s: ContainerState, t: ContainerState, r: Term, q: Term, p: Term) -> Guarantee:
    """Return the statement of `instances_overwrite_keys`."""
    e = container_event(s)
    host = s.host(r)
    is_overwritten = has_keys(t, host, p, t.crypto_copy(q, p))
    if not restores(s.reading):
        return Guarantee(
            start=And(_shares(s, r, q, p), e.imports(q, p, host)),
            conclusion=is_overwritten,
            superseded=Not(_shares(t, r, q, p)),
            exceptions={
                "new keys": e.generates(host, p),
                "collision": _another_imports(s, q, p, host),
                "new copy": t.crypto_copy(q, p) != s.crypto_copy(q, p),
            },
            superseded_by="stop or removal",
        )
    exceptions = {}
    if not _undoes_pending_changes(s.reading):
        is_restored = s.crypto_restored(q, p)
        exceptions["new keys"] = And(is_restored, e.generates(s.host(q), p))
        exceptions["collision"] = And(is_restored, _another_imports(s, q, p, s.host(q)))
    if not s.reading.failed_restore_is_fatal:
        exceptions["failed restore"] = e.import_fails(q, p)
    return Guarantee(
        start=And(Not(pending(s, q)), pending(t, q)),
        conclusion=Implies(_comes_online_beside(s, t, r, q, p), is_overwritten),
        superseded=Not(Or(pending(s, q), pending(t, q))),
        exceptions=exceptions,
        superseded_by="start is over",
    )


@step_theorem(RuleID.INSTANCES, RuleID.CRYPTO_CONTAINERS, r="resource", q="resource", p="key")
def instances_overwrite_keys(
    s: ContainerState, t: ContainerState, r: Term, q: Term, p: Term
) -> Claim:
    """If `q` comes online where `r` runs with the same container, its keys replace those of `r`.

    This is the induction step. The invariant says that the container has the stored keys of `q`
    from its restore until `q` is online, or, without restores, from its replication on.
    """

    def kept(state: ContainerState) -> Term:
        copy = state.crypto_copy(q, p)
        if not restores(s.reading):
            return And(online(state, r), has_keys(state, state.host(r), p, copy))
        is_restored = And(pending(state, q), state.crypto_restored(q, p))
        return Implies(is_restored, has_keys(state, state.host(q), p, copy))

    differs = s.crypto_copy(r, p) != s.crypto_copy(q, p)
    meets = And(kept(s), _comes_online_beside(s, t, r, q, p), differs)
    return Claim({}, _induction(overwriting(s, t, r, q, p), kept(s), kept(t)), example=meets)


def saving(s: ContainerState, t: ContainerState, r: Term, p: Term, d: Term) -> Guarantee:
    """Return the statement of `offline_saves_keys`."""
    e = container_event(s)
    host = s.host(r)
    is_unsaved = Not(s.crypto_saved(r, p)) if saves_while_pending(s.reading) else online(s, r)
    exceptions = {
        "removal": e.unlists(r, p),
        "crash": And(e.crashes(host), is_unsaved),
        "failure": And(e.fails(r), is_unsaved),
    }
    if saves_while_pending(s.reading):
        is_replaced_unsaved = And(is_unsaved, Not(has_keys(t, host, p, d)))
        exceptions["termination"] = And(e.terminates(r), is_unsaved)
        exceptions["new keys"] = And(e.generates(host, p), is_replaced_unsaved)
        exceptions["collision"] = And(_another_imports(s, r, p, host), is_replaced_unsaved)
    # The start and the end are changes of state, whichever action makes them. So a stop cannot
    # avoid its save by never being pending, or by ending without its own Offline.
    leaves_online = And(online(s, r), Not(online(t, r)))
    is_over = Or(e.stops_in_order(r), Not(stopping(t, r)))
    can_be_saved = And(s.crypto_checkpoint(r, p), has_keys(s, host, p, d), s.exportable(d))
    return Guarantee(
        start=And(leaves_online, can_be_saved),
        conclusion=Implies(is_over, _is_stored(t, r, p, d)),
        superseded=Not(Or(online(s, r), stopping(s, r))),
        exceptions=exceptions,
        superseded_by="stop is over",
    )


@step_theorem(
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.CRYPTO_CONTAINERS,
    when=lambda reading: reading.saves_at_offline,
    r="resource",
    p="key",
    d="data",
)
def offline_saves_keys(s: ContainerState, t: ContainerState, r: Term, p: Term, d: Term) -> Claim:
    """When a stop ends, the copy has the exportable keys that the host had when it began.

    This is the induction step. The invariant says that, while the resource is offline pending, the
    host has the keys until the save, and the stored copy has them from then on.
    """

    def kept(state: ContainerState) -> Term:
        is_safe = _is_stored(state, r, p, d)
        if saves_while_pending(s.reading):
            is_saved = state.crypto_saved(r, p)
            is_there = And(state.crypto_checkpoint(r, p), has_keys(state, state.host(r), p, d))
            is_safe = Or(And(is_saved, is_safe), And(Not(is_saved), is_there, s.exportable(d)))
        return And(Not(online(state, r)), Implies(stopping(state, r), is_safe))

    goes_offline = And(kept(s), stopping(s, r), t.phase(r) == OFFLINE)
    return Claim({}, _induction(saving(s, t, r, p, d), kept(s), kept(t)), example=goes_offline)


STATEMENTS: Final[Mapping[StepTheorem, Callable[..., Guarantee]]] = {
    keys_survive: survival,
    instances_overwrite_keys: overwriting,
    offline_saves_keys: saving,
}
"""The guarantee that each induction step proves."""


def guarantee_of(theorem: StepTheorem, s: Symbols, t: Symbols) -> Guarantee:
    """Return the guarantee that a theorem of `STATEMENTS` proves, with its variables free."""
    elements = (bound(s, sort, name)[0] for name, sort in theorem.variables)
    return STATEMENTS[theorem](s, t, *elements)


def _induction(guarantee: Guarantee, kept_before: Term, kept_after: Term) -> Term:
    applies = And(Or(guarantee.start, kept_before), guarantee.goes_on)
    return Implies(applies, And(kept_after, guarantee.conclusion))


def _undoes_pending_changes(reading: Reading) -> bool:
    """Whether every change while online pending causes another restore. A replication does not."""
    return reading.overwrites_pending_changes and not replicates(reading)


def _is_added_or_saved(s: ContainerState, t: ContainerState, r: Term, p: Term) -> Term:
    is_added = And(Not(s.crypto_checkpoint(r, p)), t.crypto_checkpoint(r, p))
    if saves_at_request(s.reading):
        return Or(is_added, And(s.crypto_checkpoint(r, p), online(s, r), stopping(t, r)))
    if saves_while_pending(s.reading):
        return Or(is_added, And(Not(s.crypto_saved(r, p)), t.crypto_saved(r, p)))
    return is_added


def _is_stored(s: ContainerState, r: Term, p: Term, d: Term) -> Term:
    return And(s.crypto_stored(r, p), s.crypto_copy(r, p) == d)


def _is_past_restore(s: ContainerState, r: Term, p: Term) -> Term:
    """The container is not going to be restored before the resource next starts."""
    return Or(online(s, r), stopping(s, r), s.crypto_restored(r, p))


def _another_imports(s: ContainerState, r: Term, p: Term, n: Term) -> Term:
    """A copy of the same container that belongs to another resource is written to node `n`."""
    (x,) = bound(s, "resource", "x")
    return Exists([x], And(x != r, container_event(s).imports(x, p, n)))


def _shares(s: ContainerState, r: Term, q: Term, p: Term) -> Term:
    """Resource `r` is online, and both resources have a stored copy of the container."""
    return And(online(s, r), s.crypto_stored(r, p), s.crypto_stored(q, p))


def _comes_online_beside(s: ContainerState, t: ContainerState, r: Term, q: Term, p: Term) -> Term:
    return And(Not(online(s, q)), online(t, q), t.host(q) == s.host(r), _shares(s, r, q, p))
