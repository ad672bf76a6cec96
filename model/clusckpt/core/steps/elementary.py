"""Elementary steps of the life of a resource: one for each action of the transition system.

Each takes a transition and answers the transition after the step. Whether the step may be taken is
asked first, by the function of the same subject that starts with `may_`.
"""

from collections.abc import Iterable
from dataclasses import replace

from rpds import HashTrieMap

from clusckpt.core.names import Folded
from clusckpt.core.rules import Change, Move, Part, Rulebook, Transition
from clusckpt.core.rules.capture import monitored_copy, try_capture
from clusckpt.core.rules.clause import clause
from clusckpt.core.rules.removal import without_unlisted
from clusckpt.core.state import RESTING, Checkpoint, CheckpointName, ClusterState, Resource
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.register.record import RuleID

RUNNING = (ResourceState.ONLINE, ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)

_NOTHING: frozenset[CheckpointName] = frozenset()


def may_begin_online(state: ClusterState, name: Folded) -> bool:
    """A resting resource may begin to come online on an active owner that is a possible one."""
    owner = state.owner_of(name)
    resource = state.resources[name]
    possible = owner in resource.possible_owners
    return resource.state in RESTING and state.nodes[owner].up and possible


@clause(RuleID.ONLINE_STATES)
def begin_online(transition: Transition, name: Folded) -> Transition:
    """The resource is accepted to come online; nothing has been restored yet."""
    return _change_state(transition, name, ResourceState.ONLINE_PENDING, "begin_online")


def may_complete_online(rules: Rulebook, state: ClusterState, name: Folded) -> bool:
    """The resource DLL's Online runs only after every stored copy has been restored.

    And only when everything that the resource depends on is online.
    """
    resource = state.resources[name]
    if resource.state is not ResourceState.ONLINE_PENDING:
        return False
    providers = (state.resources.get(other) for other in resource.dependencies)
    ready = all(
        provider is not None and provider.state is ResourceState.ONLINE for provider in providers
    )
    return ready and rules.waits(state, name) <= resource.restored


@clause(RuleID.RESTORE_BEFORE_ONLINE)
def complete_online(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """The resource DLL's Online has run; the resource is online.

    Where the first online after an add captures (A4, A5), it does so now.
    """
    resource = replace(transition.state.resources[name], state=ResourceState.ONLINE)
    change = Change(Part.STATE, name, RuleID.RESTORE_BEFORE_ONLINE)
    transition = transition.to(
        transition.state.with_resource(name, resource),
        change,
        move=Move("complete_online", (name,)),
    )
    if rules.first_copy_at_online:
        for checkpoint in in_order(resource):
            if checkpoint.name in resource.uncaptured:
                transition = try_capture(transition, name, checkpoint, RuleID.KB_CAPTURE_AT_ADD)
    return transition


@clause(RuleID.OFFLINE_STATES, RuleID.KB_SAVE_AT_OFFLINE)
def begin_offline(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """An online resource is accepted to go offline.

    CKPT-KB-SAVE-AT-OFFLINE: "When the resource is brought offline, all the checkpoints
    associated with this resource are saved." At once, unless later changes may count (A2, A3).
    """
    resource = transition.state.resources[name]
    if rules.saves_at_offline and not rules.saves_in_between:
        transition = _save_all(rules, transition, name)
    resource = transition.state.resources[name]
    transition = _change_state(transition, name, ResourceState.OFFLINE_PENDING, "begin_offline")
    if rules.reading.overwrites_pending_changes:
        return transition
    pending = replace(
        transition.state.resources[name],
        dirty=resource.dirty,
        doubtful=resource.doubtful,
        failed=resource.failed,
        severed=resource.severed,
        snapshots=resource.snapshots,
    )
    return transition.to(transition.state.with_resource(name, pending))


def _must_save(rules: Rulebook, checkpoint: Checkpoint) -> bool:
    """A product may keep a container's first copy (A39), or capture it before the offline."""
    return bool(checkpoint.root) or not rules.of_product or rules.reading.monitors_containers


def _save_all(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """Every checkpoint is saved, but for those whose good copy is kept (A28)."""
    resource = transition.state.resources[name]
    for checkpoint in in_order(resource):
        if checkpoint.name not in resource.failed and _must_save(rules, checkpoint):
            transition = try_capture(transition, name, checkpoint, RuleID.KB_SAVE_AT_OFFLINE)
    return transition


def unsaved(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """The checkpoints that a resource which is going offline has yet to save, one by one.

    One whose restore has failed is left out where the good copy is kept (A28).
    """
    resource = state.resources[name]
    if not rules.saves_in_between or resource.state is not ResourceState.OFFLINE_PENDING:
        return []
    return [
        entry
        for entry in in_order(resource)
        if entry.name not in resource.saved | resource.failed
        and _must_save(rules, entry)
        and monitored_copy(state, name, entry) is not None
    ]


def save(transition: Transition, name: Folded, checkpoint: Checkpoint) -> Transition:
    """One checkpoint of a resource that is going offline is saved; if it cannot be, no other try.

    CKPT-KB-SAVE-AT-OFFLINE, where later changes may count as well (A3).
    """
    transition = transition.to(transition.state, move=Move("save", (name, checkpoint.name)))
    transition = try_capture(transition, name, checkpoint, RuleID.KB_SAVE_AT_OFFLINE)
    resource = transition.state.resources[name]
    saved = replace(resource, saved=resource.saved | {checkpoint.name})
    return transition.to(transition.state.with_resource(name, saved))


def may_complete_offline(rules: Rulebook, state: ClusterState, name: Folded) -> bool:
    """The resource DLL's Offline runs when nothing that depends on the resource runs any more."""
    if state.resources[name].state is not ResourceState.OFFLINE_PENDING:
        return False
    dependents = (other for other in state.resources.values() if name in other.dependencies)
    idle = all(other.state not in RUNNING for other in dependents)
    return idle and not unsaved(rules, state, name)


@clause(RuleID.OFFLINE_STATES, RuleID.KB_SAVE_AT_OFFLINE)
def complete_offline(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """The resource DLL's Offline has run; a change on the way counted where A3 says so."""
    if rules.saves_at_offline and rules.reading.captures_pending_changes:
        transition = _save_all(rules, transition, name)
    transition = _change_state(transition, name, ResourceState.OFFLINE, "complete_offline")
    if rules.remembers_node:
        left = replace(transition.state.resources[name], left=transition.state.owner_of(name))
        transition = transition.to(transition.state.with_resource(name, left))
    return transition


@clause(RuleID.OFFLINE_STATES)
def terminate(transition: Transition, name: Folded) -> Transition:
    """The resource DLL's Terminate has run instead of Offline: nothing more is saved (A2)."""
    return _change_state(transition, name, ResourceState.OFFLINE, "terminate")


@clause(RuleID.OFFLINE_STATES)
def fail(transition: Transition, name: Folded) -> Transition:
    """A running resource fails; nothing is saved, and it counts as offline from now on (A29)."""
    return _change_state(transition, name, ResourceState.FAILED, "fail")


@clause(RuleID.DELETED_WITH_RESOURCE)
def delete(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """The resource is deleted, with everything that its deletion deletes."""
    change = Change(Part.COPY, name, RuleID.DELETED_WITH_RESOURCE)
    return transition.to(
        rules.deletion(transition.state, name), change, move=Move("delete", (name,))
    )


def can_host(state: ClusterState, group: Folded, node: Folded) -> bool:
    """Whether a node is active and a possible owner of every resource of a group."""
    members = (state.resources[name] for name in state.members(group))
    return state.nodes[node].up and all(node in member.possible_owners for member in members)


@clause(RuleID.FAILOVER)
def crash(transition: Transition, node: Folded) -> Transition:
    """A node stops at once: its resources are offline, nothing was saved, its registry stays."""
    down = replace(transition.state.nodes[node], up=False)
    state, changes = transition.state.with_node(node, down), []
    for name, resource in transition.state.hosted_on(node):
        if resource.state in RUNNING:
            state = stop_resource(state, name, ResourceState.OFFLINE)
            changes.append(Change(Part.STATE, name, RuleID.FAILOVER))
    return transition.to(state, *changes, move=Move("crash", (node,)))


def join(transition: Transition, node: Folded) -> Transition:
    """A node that was down takes part again, with the registry it has.

    The first one drops what nobody could drop before: copies of what is no longer listed (A33).
    """
    state = transition.state.with_node(node, replace(transition.state.nodes[node], up=True))
    for name in () if transition.state.is_served else state.resources:
        state = without_unlisted(state, name)
    return transition.to(state, move=Move("join", (node,)))


def set_persistent_state(
    state: ClusterState, names: Iterable[Folded], *, online: bool
) -> ClusterState:
    """The state in which resources have a persistent state, to which the service returns them."""
    for name in names:
        resource = state.resources[name]
        state = state.with_resource(name, replace(resource, persistent_online=online))
    return state


def rested(resource: Resource, state: ResourceState) -> Resource:
    """The resource in another state, with nothing under way for it."""
    return replace(
        resource,
        state=state,
        restored=_NOTHING,
        failed=_NOTHING,
        saved=_NOTHING,
        dirty=_NOTHING,
        doubtful=_NOTHING,
        severed=_NOTHING,
        snapshots=HashTrieMap(),
    )


def stop_resource(state: ClusterState, name: Folded, reached: ResourceState) -> ClusterState:
    """The state in which a resource rests, without copies of what it no longer lists (A33).

    With no node left, nobody can drop a copy.
    """
    state = state.with_resource(name, rested(state.resources[name], reached))
    return without_unlisted(state, name) if state.is_served else state


def in_order(resource: Resource) -> list[Checkpoint]:
    """The checkpoints of a resource, in order of name."""
    return [resource.checkpoints[name] for name in sorted(resource.checkpoints)]


def _change_state(
    transition: Transition, name: Folded, state: ResourceState, action: str
) -> Transition:
    """The resource in another state; the move is named after the action."""
    if state in RESTING:
        changed = stop_resource(transition.state, name, state)
    else:
        resource = rested(transition.state.resources[name], state)
        changed = transition.state.with_resource(name, resource)
    rule = RuleID.ONLINE_STATES if state is ResourceState.ONLINE_PENDING else RuleID.OFFLINE_STATES
    return transition.to(changed, Change(Part.STATE, name, rule), move=Move(action, (name,)))
