"""The elementary steps in a resource's life cycle, one per action of the transition system.

Each step takes a transition and returns the extended transition. The caller first checks the step's
guard, such as `may_begin_online` for `begin_online`.
"""

from collections.abc import Iterable
from dataclasses import replace

from rpds import HashTrieMap

from clusckpt_model.names import Folded
from clusckpt_model.rules import Change, Move, Part, Rulebook, Transition
from clusckpt_model.rules.capture import monitored_copy, try_capture
from clusckpt_model.rules.clause import clause
from clusckpt_model.rules.removal import without_unlisted
from clusckpt_model.state import STOPPED, Checkpoint, CheckpointName, ClusterState, Resource
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.register.record import RuleID

RUNNING = (ResourceState.ONLINE, ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)

_NOTHING: frozenset[CheckpointName] = frozenset()


def may_begin_online(state: ClusterState, name: Folded) -> bool:
    """Return whether the resource is stopped and its owner is up and is a possible owner."""
    owner = state.owner_of(name)
    resource = state.resources[name]
    possible = owner in resource.possible_owners
    return resource.state in STOPPED and state.nodes[owner].up and possible


@clause(RuleID.ONLINE_STATES)
def begin_online(transition: Transition, name: Folded) -> Transition:
    """Put a resource into the online pending state, with nothing restored yet."""
    return _change_state(transition, name, ResourceState.ONLINE_PENDING, "begin_online")


def may_complete_online(rules: Rulebook, state: ClusterState, name: Folded) -> bool:
    """Return whether the resource DLL's Online entry point may run.

    All required checkpoints must be restored, and all dependencies must be online.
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
    """Put a resource online after its DLL's Online entry point has run.

    Under some readings, this step takes the first capture of new checkpoints (A4, A5).
    """
    resource = replace(transition.state.resources[name], state=ResourceState.ONLINE)
    change = Change(Part.STATE, name, RuleID.RESTORE_BEFORE_ONLINE)
    transition = transition.to(
        transition.state.with_resource(name, resource),
        change,
        move=Move("complete_online", (name,)),
    )
    if rules.first_copy_at_online:
        for checkpoint in sorted_checkpoints(resource):
            if checkpoint.name in resource.uncaptured:
                transition = try_capture(transition, name, checkpoint, RuleID.KB_CAPTURE_AT_ADD)
    return transition


@clause(RuleID.OFFLINE_STATES, RuleID.KB_SAVE_AT_OFFLINE)
def begin_offline(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """Put an online resource into the offline pending state.

    CKPT-KB-SAVE-AT-OFFLINE: "When the resource is brought offline, all the checkpoints associated
    with this resource are saved." If the reading has this rule (A2), the save happens here, unless
    it is done one checkpoint at a time by `save` (A3).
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
    """Return whether the save at offline is mandatory for a checkpoint.

    It is optional for a product's unmonitored containers: the product may keep the first copy
    (A39), or capture the container before the resource goes offline.
    """
    return bool(checkpoint.root) or not rules.of_product or rules.reading.monitors_containers


def _save_all(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """Save every checkpoint whose stored copy is not protected by a failed restore (A28)."""
    resource = transition.state.resources[name]
    for checkpoint in sorted_checkpoints(resource):
        if checkpoint.name not in resource.failed and _must_save(rules, checkpoint):
            transition = try_capture(transition, name, checkpoint, RuleID.KB_SAVE_AT_OFFLINE)
    return transition


def unsaved(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """Return the checkpoints that an offline pending resource still has to save individually.

    Checkpoints whose stored copy is protected after a failed restore are skipped (A28).
    """
    resource = state.resources[name]
    if not rules.saves_in_between or resource.state is not ResourceState.OFFLINE_PENDING:
        return []
    return [
        entry
        for entry in sorted_checkpoints(resource)
        if entry.name not in resource.saved | resource.failed
        and _must_save(rules, entry)
        and monitored_copy(state, name, entry) is not None
    ]


def save(transition: Transition, name: Folded, checkpoint: Checkpoint) -> Transition:
    """Save one checkpoint of an offline pending resource. A failed save is not retried.

    This implements CKPT-KB-SAVE-AT-OFFLINE for readings that may capture pending changes (A3).
    """
    transition = transition.to(transition.state, move=Move("save", (name, checkpoint.name)))
    transition = try_capture(transition, name, checkpoint, RuleID.KB_SAVE_AT_OFFLINE)
    resource = transition.state.resources[name]
    saved = replace(resource, saved=resource.saved | {checkpoint.name})
    return transition.to(transition.state.with_resource(name, saved))


def may_complete_offline(rules: Rulebook, state: ClusterState, name: Folded) -> bool:
    """Return whether the DLL's Offline may run: all dependents stopped and all saves done."""
    if state.resources[name].state is not ResourceState.OFFLINE_PENDING:
        return False
    dependents = (other for other in state.resources.values() if name in other.dependencies)
    idle = all(other.state not in RUNNING for other in dependents)
    return idle and not unsaved(rules, state, name)


@clause(RuleID.OFFLINE_STATES, RuleID.KB_SAVE_AT_OFFLINE)
def complete_offline(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """Put a resource offline after its DLL's Offline has run, saving late changes if A3 says so."""
    if rules.saves_at_offline and rules.reading.captures_pending_changes:
        transition = _save_all(rules, transition, name)
    transition = _change_state(transition, name, ResourceState.OFFLINE, "complete_offline")
    if rules.remembers_node:
        left = replace(transition.state.resources[name], left=transition.state.owner_of(name))
        transition = transition.to(transition.state.with_resource(name, left))
    return transition


@clause(RuleID.OFFLINE_STATES)
def terminate(transition: Transition, name: Folded) -> Transition:
    """Put a resource offline through its DLL's Terminate, which saves nothing more (A2)."""
    return _change_state(transition, name, ResourceState.OFFLINE, "terminate")


@clause(RuleID.OFFLINE_STATES)
def fail(transition: Transition, name: Folded) -> Transition:
    """Put a running resource into the failed state without saving its checkpoints (A29)."""
    return _change_state(transition, name, ResourceState.FAILED, "fail")


def with_failures_cleared(transition: Transition, names: Iterable[Folded]) -> list[Transition]:
    """Return a transition and, if it differs, one in which failed resources have become offline.

    The Cluster service may bring a failed resource to its persistent state Offline, if its owner
    is up. It need not, because no source says that a failure is cleared.
    """
    state = transition.state
    cleared = transition
    for name in names:
        resource = state.resources[name]
        is_due = resource.state is ResourceState.FAILED and not resource.persistent_online
        if is_due and state.nodes[state.owner_of(name)].up:
            cleared = terminate(cleared, name)
    return [transition] if cleared is transition else [transition, cleared]


@clause(RuleID.DELETED_WITH_RESOURCE)
def delete(rules: Rulebook, transition: Transition, name: Folded) -> Transition:
    """Delete a resource using the rulebook's `deletion` clause."""
    change = Change(Part.COPY, name, RuleID.DELETED_WITH_RESOURCE)
    return transition.to(
        rules.deletion(transition.state, name), change, move=Move("delete", (name,))
    )


def can_host(state: ClusterState, group: Folded, node: Folded) -> bool:
    """Return whether a node is up and is a possible owner of every resource in a group."""
    members = (state.resources[name] for name in state.members(group))
    return state.nodes[node].up and all(node in member.possible_owners for member in members)


@clause(RuleID.FAILOVER)
def crash(transition: Transition, node: Folded) -> Transition:
    """Stop a node. Its resources go offline without a save, and its registry is unchanged.

    A move from or to the node is abandoned.
    """
    down = replace(transition.state.nodes[node], up=False)
    state = transition.state.with_node(node, down)
    changes = []
    for name, group in transition.state.groups.items():
        if group.target is not None and node in {group.owner, group.target}:
            state = state.with_target(name, None)
    for name, resource in transition.state.hosted_on(node):
        if resource.state in RUNNING:
            state = state.with_resource(name, enter_state(resource, ResourceState.OFFLINE))
            changes.append(Change(Part.STATE, name, RuleID.FAILOVER))
    if state.is_served:  # As `stop_resource` does, but with one pass over the copies.
        state = without_unlisted(state, {change.subject for change in changes})
    return transition.to(state, *changes, move=Move("crash", (node,)))


def join(transition: Transition, node: Folded) -> Transition:
    """Bring a node back up with its existing registry.

    The first node to return drops the stored copies of removed checkpoints (A33), which could not
    be dropped while every node was down.
    """
    state = transition.state.with_node(node, replace(transition.state.nodes[node], up=True))
    if not transition.state.is_served:
        state = without_unlisted(state, {*state.resources})
    return transition.to(state, move=Move("join", (node,)))


def set_persistent_state(
    state: ClusterState, names: Iterable[Folded], *, online: bool
) -> ClusterState:
    """Set the persistent state of resources, to which the Cluster service tries to return them."""
    for name in names:
        resource = state.resources[name]
        state = state.with_resource(name, replace(resource, persistent_online=online))
    return state


def enter_state(resource: Resource, state: ResourceState) -> Resource:
    """Return the resource in a new state, with its capture and restore progress cleared."""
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
    """Make a resource offline or failed, and drop the copies of its removed checkpoints (A33).

    The copies remain if no node is up to drop them.
    """
    state = state.with_resource(name, enter_state(state.resources[name], reached))
    return without_unlisted(state, {name}) if state.is_served else state


def sorted_checkpoints(resource: Resource) -> list[Checkpoint]:
    """Return the checkpoints of a resource, sorted by name."""
    return [resource.checkpoints[name] for name in sorted(resource.checkpoints)]


def _change_state(
    transition: Transition, name: Folded, state: ResourceState, action: str
) -> Transition:
    """Change the state of a resource and log the step under the name `action`."""
    if state in STOPPED:
        changed = stop_resource(transition.state, name, state)
    else:
        resource = enter_state(transition.state.resources[name], state)
        changed = transition.state.with_resource(name, resource)
    rule = RuleID.ONLINE_STATES if state is ResourceState.ONLINE_PENDING else RuleID.OFFLINE_STATES
    return transition.to(changed, Change(Part.STATE, name, rule), move=Move(action, (name,)))
