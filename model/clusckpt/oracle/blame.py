"""A mismatch between an observation and a candidate, and which rule is to blame for it.

What was observed shows that a copy or a tree is wrong; the oracle names the rule that put it
there last. Some rules never do: they say how another one does it. And where a system does not show
its stored copies, a wrong copy is only seen once it has been restored.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Final

from clusckpt.core.names import Folded, fold, overlap
from clusckpt.core.rules import Part
from clusckpt.core.rules.clause import Where
from clusckpt.core.state import CheckpointName, ClusterState
from clusckpt.oracle.candidates import Provenance
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Observable
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.register import RuleID


@dataclass(frozen=True, slots=True)
class Mismatch:
    """A part of an observation that a candidate does not have.

    `what` names the part, `got` is what was seen, `allowed` what the candidate has there. `rule`
    is the rule that is broken, where that does not depend on how the part came about, and `place`
    where the part stands in an observation.
    """

    part: Part
    subject: Folded
    where: Where
    what: str
    got: str
    allowed: str
    place: tuple[str, ...] = ()
    rule: RuleID | None = None


NO_COPY: Final = "no copy"
"""How an observation without a stored copy is told."""

_ONLINE = state_label(ResourceState.ONLINE)

_IMPOSSIBLE: dict[type[events.Event], RuleID] = {
    events.DllOnline: RuleID.RESTORE_BEFORE_ONLINE,
    events.DllOffline: RuleID.OFFLINE_STATES,
    events.DllTerminate: RuleID.OFFLINE_STATES,
    events.CaptureCheckpoint: RuleID.CAPTURE_ONLINE,
    events.TakeSnapshot: RuleID.CAPTURE_ONLINE,
    events.StoreSnapshot: RuleID.CAPTURE_ONLINE,
    events.FailbackClusterGroup: RuleID.FAILOVER,
    events.QuorumChange: RuleID.FAILOVER,
    events.LoseStoredCopy: RuleID.RESTORE_BEFORE_ONLINE,
    events.DropStoredCopies: RuleID.DELETED_WITH_RESOURCE,
    events.RestoreCheckpoint: RuleID.RESTORE_BEFORE_ONLINE,
    events.BringOnline: RuleID.ONLINE_STATES,
    events.FailoverClusterGroup: RuleID.FAILOVER,
    events.NodeCrash: RuleID.FAILOVER,
    events.NodeJoin: RuleID.FAILOVER,
}

_UNTOUCHED: dict[Part, RuleID] = {
    Part.STATE: RuleID.ONLINE_STATES,
    Part.OWNER: RuleID.MOVE_GROUP,
    Part.REGISTRY: RuleID.RESTORE_BEFORE_ONLINE,
    Part.CONTAINER: RuleID.CRYPTO_CONTAINERS,
    Part.COPY: RuleID.OFFLINE_OVERWRITTEN,
    Part.LIST: RuleID.GET_REGISTRY,
    Part.LOG: RuleID.RESTORE_BEFORE_ONLINE,
    Part.BACKUP: RuleID.IN_BACKUP,
}
"""The rule that a part breaks when it changed although no rule had ever touched it."""

_COPY_UNTOUCHED_BY: dict[type, RuleID] = {
    events.RecreateCheckpoints: RuleID.KB_CAPTURE_AT_ADD,
    events.OnlineClusterResource: RuleID.RESTORE_BEFORE_ONLINE,
    events.MoveClusterGroup: RuleID.RESTORE_BEFORE_ONLINE,
}
"""The same of a stored copy, where the event says more: which rule leaves the copy alone."""


_ASKED_FOR: dict[type, RuleID] = {
    events.OnlineClusterResource: RuleID.ONLINE_STATES,
    events.OfflineClusterResource: RuleID.OFFLINE_STATES,
    events.DeleteClusterResource: RuleID.DELETE_STATES,
    events.MoveClusterGroup: RuleID.MOVE_GROUP,
    events.ClusterResourceControl: RuleID.NOT_PASSED_TO_DLL,
}
"""The rule about the states that a request leads to; a control code leads to none."""


def rule_of_impossible(event: events.Event) -> RuleID:
    """The rule that an event breaks which cannot happen where it is said to have happened."""
    return _IMPOSSIBLE.get(type(event), RuleID.ONLINE_STATES)


def rule_of_mismatch(
    provenance: Provenance, mismatch: Mismatch, event: events.Event | None = None
) -> RuleID:
    """The rule that determined last what was seen otherwise.

    A tree that was restored over a change made while the resource was offline breaks the rule
    about offline changes, which is the more telling one. Some mismatches name their rule. After a
    request, given as `event`, a resource that is not online where it should be breaks the rule of
    the request; one that is online too soon has not waited for its restores.
    """
    if mismatch.rule is not None:
        return mismatch.rule
    asked_for = _ASKED_FOR.get(type(event))
    if mismatch.part is Part.STATE and mismatch.got != _ONLINE and asked_for is not None:
        return asked_for
    relevant = sorted(
        (moment, rule)
        for moment, where, rule in provenance.rules(mismatch.part, mismatch.subject)
        if concerns(where, mismatch.where)
    )
    if not relevant:
        of_event = _rule_of_copy(event, mismatch.where) if mismatch.part is Part.COPY else None
        return of_event or _UNTOUCHED[mismatch.part]
    rules = [rule for _, rule in relevant]
    restored_over = rules[-1] is RuleID.RESTORE_BEFORE_ONLINE
    if restored_over and RuleID.OFFLINE_OVERWRITTEN in rules[-2:]:
        return RuleID.OFFLINE_OVERWRITTEN
    return rules[-1]


def was_looked_at(seen: Observation | None, mismatch: Mismatch) -> bool:
    """Whether an observation has the place of a mismatch, too."""
    if seen is None or not mismatch.place:
        return False
    part, *names = mismatch.place
    there = getattr(seen, part)
    for name in names:
        if not isinstance(there, dict) or name not in there:
            return False
        there = there[name]
    return True


COMES_ONLINE = (
    events.OnlineClusterResource
    | events.MoveClusterGroup
    | events.FailClusterResource
    | events.NodeCrash
    | events.NodeJoin
)
"""After these something may have come online."""


def rule_of_unasked(
    state: ClusterState, mismatch: Mismatch, event: events.Event, of_event: RuleID
) -> RuleID:
    """The rule by which an event should have left alone what it changed.

    Args:
        state: the cluster as it should be after the event.
        mismatch: what was seen; right before the event it was as it should be.
        event: what was called or happened.
        of_event: the rule that says what the event answers.
    """
    if isinstance(event, events.DeleteClusterResource):
        return RuleID.DELETED_WITH_RESOURCE
    if mismatch.part is Part.STATE:
        return _ASKED_FOR.get(type(event), of_event)
    if mismatch.part is Part.COPY and (told := _rule_of_copy(event, mismatch.where)):
        return told
    if mismatch.part is Part.COPY and isinstance(
        event, events.RegistryWrite | events.CaptureDelayPasses
    ):
        return _rule_of_capture(state, mismatch, event)
    # Only a restore changes a node on which nobody writes.
    restores = _is_write_elsewhere(event, mismatch.subject) or isinstance(event, COMES_ONLINE)
    if mismatch.part in (Part.REGISTRY, Part.CONTAINER) and restores:
        return RuleID.RESTORE_BEFORE_ONLINE
    return of_event


def _is_write_elsewhere(event: events.Event, node: Folded) -> bool:
    return isinstance(event, events.RegistryWrite) and fold(event.node) != node


def _rule_of_capture(state: ClusterState, mismatch: Mismatch, event: events.Event) -> RuleID:
    """The rule that keeps a copy as it is: its resource is not online there, or another one is."""
    resource = state.resources.get(mismatch.subject)
    if resource is None or not isinstance(mismatch.where, CheckpointName):
        return RuleID.CAPTURE_ONLINE
    owner = state.owner_of(mismatch.subject)
    if resource.state is ResourceState.ONLINE and not _is_write_elsewhere(event, owner):
        return RuleID.CAPTURE_ONLINE
    shared = any(
        mismatch.where in other.checkpoints and other.state is ResourceState.ONLINE
        for name, other in state.resources.items()
        if name != mismatch.subject
    )
    return RuleID.INSTANCES if shared else RuleID.OFFLINE_OVERWRITTEN


def _rule_of_copy(event: events.Event | None, where: Where) -> RuleID | None:
    """The rule by which an event leaves a stored copy as it is, if it has one of its own."""
    if isinstance(event, events.RegDeleteTree) and isinstance(where, CheckpointName):
        is_gone = f"{where.folded}\\".startswith(f"{fold(event.key)}\\")
        return RuleID.ROOT_DELETED if is_gone else None
    return _COPY_UNTOUCHED_BY.get(type(event))


def concerns(changed: Where, seen: Where) -> bool:
    """Whether a change at one place can show at another."""
    if changed is None or seen is None:
        return True
    if isinstance(changed, tuple) and isinstance(seen, tuple):
        return overlap(changed, seen)
    return changed == seen


_ALWAYS: Final[Mapping[RuleID, RuleID]] = MappingProxyType(
    {
        RuleID.INSTANCES: RuleID.OFFLINE_OVERWRITTEN,
        RuleID.KB_RESTORE_AT_ONLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_CAPTURE_ONLINE: RuleID.CAPTURE_ONLINE,
        RuleID.TREE_REPLACED: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.NAMES_CASELESS: RuleID.ADD_REGISTRY,
        RuleID.ROOT_DELETED: RuleID.CAPTURE_ONLINE,
    }
)
_WITHOUT_COPIES: Final[Mapping[RuleID, RuleID]] = MappingProxyType(
    {
        **_ALWAYS,
        RuleID.CAPTURE_ONLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_CAPTURE_ONLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_CAPTURE_AT_ADD: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_SAVE_AT_OFFLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.ROOT_DELETED: RuleID.RESTORE_BEFORE_ONLINE,
    }
)


def blamed_instead(observes: Iterable[Observable]) -> Mapping[RuleID, RuleID]:
    """Each of these rules with the one that the oracle names.

    Args:
        observes: what the system under test shows.

    >>> blamed_instead(["registry"])[RuleID.CAPTURE_ONLINE].value
    'CKPT-RESTORE-BEFORE-ONLINE'
    >>> RuleID.CAPTURE_ONLINE in blamed_instead(["registry", "stored"])
    False
    """
    return _ALWAYS if "stored" in observes else _WITHOUT_COPIES


def may_be_blamed(rules: frozenset[RuleID], observes: Iterable[Observable]) -> frozenset[RuleID]:
    """The rules that the oracle may name when one of these is broken.

    >>> ", ".join(sorted(may_be_blamed(frozenset({RuleID.ROOT_DELETED}), ["stored"])))
    'CKPT-CAPTURE-ONLINE, CKPT-ROOT-DELETED'
    """
    others = blamed_instead(observes)
    return rules | {others[rule] for rule in rules if rule in others}
