"""Faulty functions for planted bugs, each replacing one clause of a rulebook.

They are not registered as clauses, because they do not implement a rule.
"""

from dataclasses import replace

from rpds import HashTrieMap

from clusckpt_model.names import Folded
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find
from clusckpt_model.rules import MSCS_PAGE_RULES, Transition
from clusckpt_model.rules.capture import IsChanged
from clusckpt_model.rules.removal import delete_with_copies, full_backup
from clusckpt_model.rules.restore import RestoreClauses, apply_restore, with_restored
from clusckpt_model.state import (
    Backup,
    Checkpoint,
    CheckpointKind,
    CheckpointName,
    ClusterState,
    Copies,
    Copy,
)
from clusckpt_spec.api.states import ResourceState

captured = MSCS_PAGE_RULES.capture
"""The correct capture clause of the `mscs-page` reading, which the faulty ones wrap."""


def nothing_captured(transition: Transition, _node: Folded, _changed: IsChanged) -> Transition:
    """Ignore all changes."""
    return transition


def roots_captured_without_subkeys(
    transition: Transition, node: Folded, changed: IsChanged
) -> Transition:
    """Capture only the values of the root itself."""
    after = captured(transition, node, changed)
    copies = after.state.copies
    for key, copy in copies.items():
        if isinstance(copy, RegistryKey) and copy is not transition.state.copies.get(key):
            copies = copies.insert(key, EMPTY_KEY.with_values_of(copy))
    return _with_copies(after, copies)


def captured_offline_too(transition: Transition, node: Folded, changed: IsChanged) -> Transition:
    """Capture changed trees regardless of the resource's state."""
    transition = captured(transition, node, changed)
    copies = transition.state.copies
    for name, resource in transition.state.hosted_on(node):
        for entry in resource.checkpoints.values():
            tree = find(transition.state.nodes[node].registry, entry.root)
            if entry.root and changed(entry) and tree is not None:
                copies = copies.insert((name, entry.name), tree)
    return _with_copies(transition, copies)


def captured_empty_without_root(
    transition: Transition, node: Folded, changed: IsChanged
) -> Transition:
    """Capture an empty tree if the root of an online resource has been deleted."""
    transition = captured(transition, node, changed)
    copies = transition.state.copies
    for name, resource in transition.state.hosted_on(node):
        for entry in resource.checkpoints.values():
            gone = find(transition.state.nodes[node].registry, entry.root) is None
            if resource.state is ResourceState.ONLINE and entry.root and gone:
                copies = copies.insert((name, entry.name), EMPTY_KEY)
    return _with_copies(transition, copies)


def captured_by_key_name(transition: Transition, node: Folded, changed: IsChanged) -> Transition:
    """Store copies by key name, so that resources with the same key share one copy."""
    after = captured(transition, node, changed)
    fresh: dict[CheckpointName, Copy] = {
        name: copy
        for (resource, name), copy in after.state.copies.items()
        if copy != transition.state.copies.get((resource, name))
    }
    copies = after.state.copies
    for resource, name in copies:
        copies = copies.insert((resource, name), fresh.get(name, copies[resource, name]))
    return _with_copies(after, copies)


def merged(there: RegistryKey | None, copy: RegistryKey) -> RegistryKey:
    """Merge the stored copy into the existing tree, without deleting anything."""
    if there is None:
        return copy
    tree = there
    for value in copy.values.values():
        tree = tree.with_value(value)
    for folded, (name, key) in copy.subkeys.items():
        known = tree.subkeys.get(folded)
        entry = (name, merged(None if known is None else known[1], key))
        tree = RegistryKey(tree.values, tree.subkeys.insert(folded, entry))
    return tree


def on_the_first_owner(state: ClusterState, resource: Folded) -> Folded:
    """Return the node where the group started: the first one that can host it."""
    hosts = set(state.nodes)
    for name in state.members(state.resources[resource].group):
        hosts &= state.resources[name].possible_owners
    return min(hosts, default=state.owner_of(resource))


def on_another_node(state: ClusterState, resource: Folded) -> Folded:
    """Return a node that does not own the resource."""
    owner = state.owner_of(resource)
    return min(set(state.nodes) - {owner}, default=owner)


def waits_for_nothing(_state: ClusterState, _resource: Folded) -> frozenset[CheckpointName]:
    """Let a resource come online before its checkpoints are restored."""
    return frozenset()


def resource_deleted_alone(state: ClusterState, resource: Folded) -> ClusterState:
    """Delete a resource but keep its stored copies."""
    return replace(delete_with_copies(state, resource), copies=state.copies)


def backed_up_without_copies(state: ClusterState) -> Backup:
    """Back up the checkpoint lists without the stored copies."""
    return replace(full_backup(state), copies=HashTrieMap())


def restores_no_tree(
    transition: Transition, resource: Folded, checkpoint: Checkpoint, by: RestoreClauses
) -> Transition:
    """Mark a root as restored without changing its tree."""
    if checkpoint.name.kind is CheckpointKind.CRYPTO:
        return apply_restore(transition, resource, checkpoint, by)
    restored_so_far = transition.state.resources[resource].restored
    return transition.to(
        with_restored(transition.state, resource, restored_so_far | {checkpoint.name})
    )


def keeps_containers(
    transition: Transition, resource: Folded, checkpoint: Checkpoint, by: RestoreClauses
) -> Transition:
    """Restore without overwriting any key container that already exists."""
    after = apply_restore(transition, resource, checkpoint, by)
    node = transition.state.owner_of(resource)
    if checkpoint.name.kind is CheckpointKind.REGISTRY:
        return after
    there = after.state.nodes[node]
    containers = there.containers
    for name, container in transition.state.nodes[node].containers.items():
        containers = containers.insert(name, container)
    return after.to(after.state.with_node(node, replace(there, containers=containers)))


def _with_copies(transition: Transition, copies: Copies) -> Transition:
    return transition.to(replace(transition.state, copies=copies))
