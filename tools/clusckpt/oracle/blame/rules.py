"""Choose the rule to report when an observation does not match a candidate state.

The oracle normally blames the rule that last wrote the mismatching stored copy or tree. Some rules
are never blamed, because they only refine another rule. If a system does not expose its stored
copies, a wrong copy becomes visible only after a restore; see `capture_or_restore`.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from clusckpt.oracle.common.calls import is_online_trigger, resource_of
from clusckpt.oracle.common.candidates import Candidate, Provenance, can_affect, changes_at
from clusckpt.oracle.verdict import Mismatch
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, fold_path, lies_under, parse_path
from clusckpt_model.registry import canonical
from clusckpt_model.rules import Part
from clusckpt_model.rules.clause import Where
from clusckpt_model.state import CheckpointName, ClusterState
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Observable
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.register import RuleID

_ONLINE = state_label(ResourceState.ONLINE)

_IMPOSSIBLE_EVENT_RULES: dict[type[events.Event], RuleID] = {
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
    events.TakeOffline: RuleID.MOVE_GROUP,
    events.FailoverClusterGroup: RuleID.FAILOVER,
    events.NodeCrash: RuleID.FAILOVER,
    events.NodeJoin: RuleID.FAILOVER,
    events.CaptureDelayPasses: RuleID.ONLINE_STATES,
}
"""A rule for each event that cannot be refused. Any other event always has an outcome."""

_UNTOUCHED_PART_RULES: dict[Part, RuleID] = {
    Part.STATE: RuleID.ONLINE_STATES,
    Part.OWNER: RuleID.MOVE_GROUP,
    Part.REGISTRY: RuleID.RESTORE_BEFORE_ONLINE,
    Part.CONTAINER: RuleID.CRYPTO_CONTAINERS,
    Part.COPY: RuleID.OFFLINE_OVERWRITTEN,
    Part.LIST: RuleID.GET_REGISTRY,
    Part.LOG: RuleID.RESTORE_BEFORE_ONLINE,
    Part.BACKUP: RuleID.IN_BACKUP,
}
"""The rule to blame for a part that changed although no rule had ever written it."""

_UNCHANGED_COPY_RULES: dict[type, RuleID] = {
    events.RecreateCheckpoints: RuleID.KB_CAPTURE_AT_ADD,
    events.OnlineClusterResource: RuleID.RESTORE_BEFORE_ONLINE,
    events.MoveClusterGroup: RuleID.RESTORE_BEFORE_ONLINE,
}
"""By event type, the more specific rule that requires a stored copy to stay unchanged."""


_REQUEST_RULES: dict[type, RuleID] = {
    events.OnlineClusterResource: RuleID.ONLINE_STATES,
    events.OfflineClusterResource: RuleID.OFFLINE_STATES,
    events.DeleteClusterResource: RuleID.DELETE_STATES,
    events.MoveClusterGroup: RuleID.MOVE_GROUP,
    events.ClusterResourceControl: RuleID.NOT_PASSED_TO_DLL,
}
"""The rule for the resource states after each request. A control code changes no state."""


_REMOVAL_RULES: Final = {
    Part.REGISTRY: RuleID.DELETE_REGISTRY,
    Part.CONTAINER: RuleID.DELETE_CRYPTO,
}


def rule_of_impossible_event(event: events.Event) -> RuleID:
    """Return the rule to blame for an event that cannot happen in any possible state."""
    if event.traits.origin in {"environment", "service"}:
        return _IMPOSSIBLE_EVENT_RULES[type(event)]
    return RuleID.ONLINE_STATES


def rule_of_mismatch(
    provenance: Provenance, mismatch: Mismatch, event: events.Event | None = None
) -> RuleID:
    """Return the rule that last determined the mismatching part, unless the mismatch names one.

    If a tree was restored over a change made while the resource was offline, the more specific rule
    about offline changes is blamed. After a request, given as `event`, a resource that should be
    online and is not violates the rule of the request. A resource that is online too early has not
    waited for its restores; `rule_about_states` has the last word on that.
    """
    if mismatch.rule is not None:
        return mismatch.rule
    request_rule = _REQUEST_RULES.get(type(event))
    if mismatch.part is Part.STATE and mismatch.got != _ONLINE and request_rule is not None:
        return request_rule
    if (
        event
        and is_online_trigger(event)
        and (removal := rule_of_removal(provenance, mismatch, event))
    ):
        return removal
    rules = changes_at(provenance, mismatch.part, mismatch.subject, mismatch.where)
    if not rules:
        of_event = _rule_of_copy(event, mismatch.where) if mismatch.part is Part.COPY else None
        return of_event or _UNTOUCHED_PART_RULES[mismatch.part]
    restored_over = rules[-1] is RuleID.RESTORE_BEFORE_ONLINE
    if restored_over and RuleID.OFFLINE_OVERWRITTEN in rules[-2:]:
        return RuleID.OFFLINE_OVERWRITTEN
    return rules[-1]


_STATE_RULES: Final = frozenset(
    (
        *_REQUEST_RULES.values(),
        RuleID.FAILOVER,
        RuleID.RESTORE_DATABASE,
        RuleID.DELETED_WITH_RESOURCE,
    )
)


def rule_about_states(rule: RuleID, mismatch: Mismatch, event: events.Event) -> RuleID:
    """Replace a rule about data, if what is wrong is a state or an owner."""
    if mismatch.part not in {Part.STATE, Part.OWNER} or rule in _STATE_RULES:
        return rule
    return _REQUEST_RULES.get(type(event), _UNTOUCHED_PART_RULES[mismatch.part])


def rule_of_removal(
    provenance: Provenance, mismatch: Mismatch, event: events.Event
) -> RuleID | None:
    """Return the rule of a deletion, if it removed the checkpoint of a node's key or container.

    If such data is wrong after a start, the removed checkpoint was still restored. That does not
    follow if the checkpoint was added again, or another one has been restored there since.
    The deletion of a whole resource counts only for the start of its namesake.
    """
    starting = resource_of(event)
    removals = [
        (moment, rule)
        for (part, subject, name), entries in provenance.latest.items()
        for moment, rule in entries[-1:]
        if part is Part.COPY and mismatch.part in _REMOVAL_RULES
        if (subject == starting and rule is RuleID.DELETED_WITH_RESOURCE)
        or (
            rule is _REMOVAL_RULES[mismatch.part]
            and isinstance(name, CheckpointName)
            and _covers(name, mismatch.where)
        )
    ]
    if not removals:
        return None
    removed, removal = max(removals)
    is_restored = any(
        moment > removed
        and rule is RuleID.RESTORE_BEFORE_ONLINE
        and can_affect(where, mismatch.where)
        for moment, where, rule in provenance.rules(mismatch.part, mismatch.subject)
    )
    return None if is_restored else removal


def _covers(checkpoint: CheckpointName, where: Where) -> bool:
    if isinstance(where, tuple):
        root = canonical(parse_path(checkpoint.folded), "32" if checkpoint.alternate else "native")
        return lies_under(fold_path(root), where)
    return container_id(checkpoint.folded) == where


def was_observed(seen: Observation | None, mismatch: Mismatch) -> bool:
    """Return whether an observation includes the part that a mismatch is about."""
    if seen is None or not mismatch.place:
        return False
    part, *names = mismatch.place
    entry = getattr(seen, part)
    for name in names:
        if not isinstance(entry, dict) or name not in entry:
            return False
        entry = entry[name]
    if mismatch.part is Part.REGISTRY and entry is not None:
        return {*map(fold, entry)}.issuperset(map(fold, mismatch.seen or ()))
    return True


def rule_of_side_effect(
    state: ClusterState, mismatch: Mismatch, event: events.Event, event_rule: RuleID
) -> RuleID | None:
    """Return the rule to blame when an event changed something that it should not have.

    The result is None if the event has no rule about that part.

    Args:
        state: the expected state after the event.
        mismatch: the changed part, which was still correct right before the event.
        event: the call or cluster event.
        event_rule: the rule that determines the event's status.
    """
    if isinstance(event, events.DeleteClusterResource):
        is_refused = fold(event.resource) in state.resources
        return event_rule if is_refused else RuleID.DELETED_WITH_RESOURCE
    if isinstance(event, events.BackupClusterDatabase) and mismatch.part is not Part.BACKUP:
        return None  # Its rule is about what the backup contains.
    if mismatch.part is Part.COPY and (copy_rule := _rule_of_copy(event, mismatch.where)):
        return copy_rule
    if isinstance(event, events.KeyEvent | events.CaptureDelayPasses | events.Observe):
        return _rule_of_capture(state, mismatch, event) if mismatch.part is Part.COPY else None
    if mismatch.part is Part.STATE:
        return _REQUEST_RULES.get(type(event), event_rule)
    is_restored = mismatch.part in (Part.REGISTRY, Part.CONTAINER) and is_online_trigger(event)
    return None if is_restored else event_rule


def rule_that_applies(
    rule: RuleID, candidate: Candidate, mismatch: Mismatch, event: events.Event
) -> RuleID:
    """Replace a rule whose situation did not occur, for any part other than a node's key."""
    if mismatch.part is Part.CONTAINER and rule is RuleID.RESTORE_BEFORE_ONLINE:
        return RuleID.CRYPTO_CONTAINERS
    if mismatch.part is Part.OWNER and isinstance(event, events.NodeCrash):
        return RuleID.FAILOVER
    if mismatch.part is Part.OWNER and isinstance(event, events.RestoreClusterDatabase):
        return RuleID.RESTORE_DATABASE
    is_copy = mismatch.part is Part.COPY
    return _copy_rule_that_applies(rule, candidate, mismatch, event) if is_copy else rule


def _copy_rule_that_applies(
    rule: RuleID, candidate: Candidate, mismatch: Mismatch, event: events.Event
) -> RuleID:
    """Return the rule that a wrong stored copy violates.

    The model names the rule of the step that last touched the root. That can be "an offline change
    is overwritten", although the copy lacks a write that the owner made while online. The capture
    is at fault then.
    """
    state = candidate.state
    provenance = candidate.provenance
    resource = state.resources.get(mismatch.subject)
    if resource is None or not isinstance(mismatch.where, CheckpointName):
        return rule
    if rule is RuleID.ROOT_DELETED and isinstance(event, events.RegDeleteTree):
        watched = _rule_of_capture(state, mismatch, event)
        return rule if watched is RuleID.CAPTURE_ONLINE else watched
    entry = resource.checkpoints.get(mismatch.where)
    if rule is not RuleID.OFFLINE_OVERWRITTEN or entry is None:
        return rule
    writes = {
        (node == state.owner_of(mismatch.subject), written)
        for node in state.nodes
        for written in changes_at(provenance, Part.REGISTRY, node, entry.folded_root)
        if written is not RuleID.RESTORE_BEFORE_ONLINE
    }
    if (True, RuleID.CAPTURE_ONLINE) in writes and resource.state is ResourceState.ONLINE:
        return RuleID.CAPTURE_ONLINE
    # Nothing was written, so the copy should still be the last one, or the first.
    saves = changes_at(provenance, Part.COPY, mismatch.subject, mismatch.where)
    return rule if writes else (RuleID.KB_CAPTURE_AT_ADD, *saves)[-1]


def _is_write_on_other_node(event: events.Event, node: Folded) -> bool:
    return isinstance(event, events.RegistryWrite) and fold(event.node) != node


def _rule_of_capture(state: ClusterState, mismatch: Mismatch, event: events.Event) -> RuleID:
    """Return the rule to blame for a stored copy that changed after a write or a delay.

    It depends on whether the copy's resource is online on the node that was written to, and on
    whether another online resource has the same checkpoint.
    """
    resource = state.resources.get(mismatch.subject)
    if resource is None or not isinstance(mismatch.where, CheckpointName):
        return RuleID.CAPTURE_ONLINE
    owner = state.owner_of(mismatch.subject)
    if resource.state is ResourceState.ONLINE and not _is_write_on_other_node(event, owner):
        return RuleID.CAPTURE_ONLINE
    shared = any(
        mismatch.where in other.checkpoints and other.state is ResourceState.ONLINE
        for name, other in state.resources.items()
        if name != mismatch.subject
    )
    return RuleID.INSTANCES if shared else RuleID.OFFLINE_OVERWRITTEN


def _rule_of_copy(event: events.Event | None, where: Where) -> RuleID | None:
    """Return the event's own rule for leaving a stored copy unchanged, if it has one."""
    if isinstance(event, events.RegDeleteTree) and isinstance(where, CheckpointName):
        is_gone = f"{where.folded}\\".startswith(f"{fold(event.key)}\\")
        return RuleID.ROOT_DELETED if is_gone else None
    return _UNCHANGED_COPY_RULES.get(type(event))


_SUBSTITUTES: Final[Mapping[RuleID, RuleID]] = frozendict(
    {
        RuleID.INSTANCES: RuleID.OFFLINE_OVERWRITTEN,
        RuleID.KB_RESTORE_AT_ONLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_CAPTURE_ONLINE: RuleID.CAPTURE_ONLINE,
        RuleID.TREE_REPLACED: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.NAMES_CASELESS: RuleID.ADD_REGISTRY,
        RuleID.ROOT_DELETED: RuleID.CAPTURE_ONLINE,
    }
)
_SUBSTITUTES_WITHOUT_COPIES: Final[Mapping[RuleID, RuleID]] = frozendict(
    {
        **_SUBSTITUTES,
        RuleID.CAPTURE_ONLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_CAPTURE_ONLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_CAPTURE_AT_ADD: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.KB_SAVE_AT_OFFLINE: RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.ROOT_DELETED: RuleID.RESTORE_BEFORE_ONLINE,
    }
)


def blame_substitutes(observes: Iterable[Observable]) -> Mapping[RuleID, RuleID]:
    """Map each rule whose violation can be reported as another rule to that other rule.

    Args:
        observes: the kinds of data that the system under test exposes.

    >>> blame_substitutes(["registry"])[RuleID.CAPTURE_ONLINE].value
    'CKPT-RESTORE-BEFORE-ONLINE'
    >>> RuleID.CAPTURE_ONLINE in blame_substitutes(["registry", "stored"])
    False
    """
    return _SUBSTITUTES if "stored" in observes else _SUBSTITUTES_WITHOUT_COPIES


def reportable_rules(rules: frozenset[RuleID], observes: Iterable[Observable]) -> frozenset[RuleID]:
    """Return the rules that the oracle may report when one of `rules` is violated.

    >>> ", ".join(sorted(reportable_rules(frozenset({RuleID.ROOT_DELETED}), ["stored"])))
    'CKPT-CAPTURE-ONLINE, CKPT-ROOT-DELETED'
    """
    others = blame_substitutes(observes)
    return rules | {others[rule] for rule in rules if rule in others}
