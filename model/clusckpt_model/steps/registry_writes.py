"""Handlers for registry and key container API calls on a node.

A call names its key in a view, and the model stores the key under its canonical path. A call that
exceeds the registry's size limits fails with an undocumented status and changes nothing.

Opening a key or denying the Cluster service write access changes no contents, but can block a
restore. Deleting a key discards its handles and permissions, because a key that is later created at
the same path is a different key.
"""

from collections.abc import Callable
from dataclasses import replace

from clusckpt_model.blocking import is_blocked, without_blocks
from clusckpt_model.containers import container_id
from clusckpt_model.names import (
    Folded,
    FoldedPath,
    Path,
    fold,
    fold_path,
    lies_under,
    overlap,
    parse_path,
)
from clusckpt_model.registry import (
    EMPTY_KEY,
    MAX_LEVELS_PER_CALL,
    RegistryKey,
    canonical,
    content_fits_everywhere,
    delete_key,
    find,
    key_fits,
    missing_levels,
    put_key,
    value_name_fits,
    value_of,
)
from clusckpt_model.rules import Change, Move, Part, Rulebook, Transition
from clusckpt_model.rules.capture import mark_severed
from clusckpt_model.state import Checkpoint, CheckpointKind, ClusterState, Container, Node
from clusckpt_model.steps.outcome import Outcome, outcome, unchanged
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    CryptGenKey,
    CryptSetProvParam,
    RegCloseKey,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegistryWrite,
    RegOpenKeyEx,
    RegSetKeySecurity,
    RegSetValueEx,
)
from clusckpt_spec.register.record import RuleID

_RULE = RuleID.CAPTURE_ONLINE


def create_key(rules: Rulebook, state: ClusterState, event: RegCreateKeyEx) -> frozenset[Outcome]:
    """Handle RegCreateKeyEx. An existing key is unchanged.

    One call can create 32 levels, but a caller may repeat it, so more are created or refused.
    """
    node = fold(event.node)
    path = _event_path(state, event)
    refusal = unchanged(Status.UNSPECIFIED_FAILURE, state, _RULE)
    if not key_fits(path):
        return refusal
    transition = _ensure_key(rules, Transition(state), node, path)
    success = frozenset({outcome(Status.ERROR_SUCCESS, transition, _RULE)})
    return success | refusal if _is_too_deep(state, node, path) else success


def _is_too_deep(state: ClusterState, node: Folded, path: Path) -> bool:
    return missing_levels(state.nodes[node].registry, path) > MAX_LEVELS_PER_CALL


def set_value(rules: Rulebook, state: ClusterState, event: RegSetValueEx) -> frozenset[Outcome]:
    """Handle RegSetValueEx, creating the key first if necessary.

    The node's hive format is unknown, so a value that is too large for the standard format may be
    either stored or refused.
    """
    node = fold(event.node)
    path = _event_path(state, event)
    refusal = unchanged(Status.UNSPECIFIED_FAILURE, state, _RULE)
    if not key_fits(path) or not value_name_fits(event.name):
        return refusal
    value = value_of(event.name, event.value)
    transition = _ensure_key(rules, Transition(state), node, path)
    key = find(transition.state.nodes[node].registry, path) or EMPTY_KEY
    transition = _write_key(rules, transition, node, path, key.with_value(value))
    success = frozenset({outcome(Status.ERROR_SUCCESS, transition, _RULE)})
    may_refuse = _is_too_deep(state, node, path) or not content_fits_everywhere(value)
    return success | refusal if may_refuse else success


def delete_value(rules: Rulebook, state: ClusterState, event: RegDeleteValue) -> frozenset[Outcome]:
    """Handle RegDeleteValue, which fails if the key or value does not exist."""
    node = fold(event.node)
    path = _event_path(state, event)
    key = find(state.nodes[node].registry, path)
    if key is None or fold(event.name) not in key.values:
        return unchanged(Status.ERROR_FILE_NOT_FOUND, state, _RULE)
    transition = _write_key(rules, Transition(state), node, path, key.without_value(event.name))
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, _RULE)})


def delete_tree(rules: Rulebook, state: ClusterState, event: RegDeleteTree) -> frozenset[Outcome]:
    """Handle RegDeleteTree: delete a key and its subkeys, or fail if it does not exist."""
    node = fold(event.node)
    path = _event_path(state, event)
    registry = state.nodes[node].registry
    if find(registry, path) is None:
        return unchanged(Status.ERROR_FILE_NOT_FOUND, state, _RULE)
    folded_path = fold_path(path)
    transition = Transition(state)
    if rules.severs_deleted_roots:
        transition = mark_severed(transition, node, folded_path)
    transition = transition.to(
        transition.state.with_registry(node, delete_key(registry, path)),
        Change(Part.REGISTRY, node, _rule_of_change(state, node, folded_path), folded_path),
        move=Move("delete_tree", (node, folded_path)),
    )
    freed = without_blocks(transition.state.nodes[node], folded_path)
    transition = transition.to(transition.state.with_node(node, freed))
    transition = _apply_capture_rules(
        rules, transition, node, lambda entry: overlap(entry.folded_root, folded_path)
    )
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, _RULE)})


def generate_keys(rules: Rulebook, state: ClusterState, event: CryptGenKey) -> frozenset[Outcome]:
    """Handle CryptGenKey for a machine key container.

    The reading decides whether the Cluster service monitors containers (A39), and what happens to a
    change made while the resource is pending (A3).
    """
    name = fold(event.node)
    container = container_id(event.container)
    node = state.nodes[name]
    keys = Container(event.keys, exportable=event.exportable)
    if node.containers.get(container) == keys:
        return unchanged(Status.ERROR_SUCCESS, state, RuleID.CRYPTO_CONTAINERS)
    changed_node = replace(node, containers=node.containers.insert(container, keys))
    change = Change(Part.CONTAINER, name, RuleID.CRYPTO_CONTAINERS, container)
    transition = Transition(state).to(state.with_node(name, changed_node), change)

    def changed(checkpoint: Checkpoint) -> bool:
        crypto = checkpoint.name.kind is CheckpointKind.CRYPTO
        return crypto and container_id(checkpoint.given) == container

    transition = rules.capture(rules.between(transition, name, changed), name, changed)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, RuleID.CRYPTO_CONTAINERS)})


def _event_path(state: ClusterState, event: RegistryWrite) -> Path:
    return canonical(parse_path(event.key), event.view, platform=state.platform)


def _ensure_key(rules: Rulebook, transition: Transition, node: Folded, path: Path) -> Transition:
    """Create a key and its missing ancestors, one elementary step at a time from the top."""
    for length in range(1, len(path) + 1):
        if find(transition.state.nodes[node].registry, path[:length]) is None:
            transition = _write_key(rules, transition, node, path[:length], EMPTY_KEY)
    return transition


def _write_key(
    rules: Rulebook, transition: Transition, node: Folded, path: Path, key: RegistryKey
) -> Transition:
    """Write a key and apply the capture rules. A write that changes nothing has no effect."""
    where = fold_path(path)
    before = transition.state.nodes[node].registry
    if find(before, path) == key:
        return transition
    registry = put_key(before, path, key)
    transition = transition.to(
        transition.state.with_registry(node, registry),
        Change(Part.REGISTRY, node, _rule_of_change(transition.state, node, where), where),
        move=Move("write", (node, where, key.without_subkeys())),
    )
    return _apply_capture_rules(
        rules, transition, node, lambda entry: lies_under(entry.folded_root, where)
    )


def _apply_capture_rules(
    rules: Rulebook, transition: Transition, node: Folded, covers: Callable[[Checkpoint], bool]
) -> Transition:
    """Apply the clauses for a registry change: first to pending resources, then to online ones.

    `covers` returns whether the change affects the tree of a registry checkpoint.
    """

    def changed(checkpoint: Checkpoint) -> bool:
        return bool(checkpoint.root) and covers(checkpoint)

    return rules.capture(rules.between(transition, node, changed), node, changed)


def _rule_of_change(state: ClusterState, node: Folded, where: FoldedPath) -> RuleID:
    """Return the rule that governs a change, which depends on whether a resource is online."""
    covering = {
        resource.state
        for _, resource in state.hosted_on(node)
        for checkpoint in resource.checkpoints.values()
        if checkpoint.root and overlap(checkpoint.folded_root, where)
    }
    offline = covering and ResourceState.ONLINE not in covering
    return RuleID.OFFLINE_OVERWRITTEN if offline else RuleID.CAPTURE_ONLINE


_BLOCKING_RULE = RuleID.RESTORE_BEFORE_ONLINE


def open_key(_: Rulebook, state: ClusterState, event: RegOpenKeyEx) -> frozenset[Outcome]:
    """Handle RegOpenKeyEx: a process keeps a key open. The key must exist."""
    name = fold(event.node)
    where = _folded_event_path(state, event)
    node = state.nodes[name]
    if find(node.registry, where) is None:
        return unchanged(Status.ERROR_FILE_NOT_FOUND, state, _BLOCKING_RULE)
    return _update_blocking(state, name, where, replace(node, opened=node.opened | {where}))


def close_key(_: Rulebook, state: ClusterState, event: RegCloseKey) -> frozenset[Outcome]:
    """Handle RegCloseKey: close every handle to a key, if there are any."""
    name = fold(event.node)
    where = _folded_event_path(state, event)
    node = state.nodes[name]
    return _update_blocking(state, name, where, replace(node, opened=node.opened - {where}))


def set_key_security(
    _: Rulebook, state: ClusterState, event: RegSetKeySecurity
) -> frozenset[Outcome]:
    """Handle RegSetKeySecurity: grant or deny the Cluster service write access to a key."""
    name = fold(event.node)
    where = _folded_event_path(state, event)
    node = state.nodes[name]
    if find(node.registry, where) is None:
        return unchanged(Status.ERROR_FILE_NOT_FOUND, state, _BLOCKING_RULE)
    denied = node.denied - {where} if event.writable else node.denied | {where}
    return _update_blocking(state, name, where, replace(node, denied=denied))


def set_container_security(
    _: Rulebook, state: ClusterState, event: CryptSetProvParam
) -> frozenset[Outcome]:
    """Handle CryptSetProvParam: grant or deny the Cluster service write access to a container."""
    name = fold(event.node)
    container = container_id(event.container)
    node = state.nodes[name]
    if container not in node.containers:
        return unchanged(Status.NTE_BAD_KEYSET, state, RuleID.CRYPTO_CONTAINERS)
    locked = node.locked - {container} if event.writable else node.locked | {container}
    transition = Transition(state.with_node(name, replace(node, locked=locked)))
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, RuleID.CRYPTO_CONTAINERS)})


def _folded_event_path(
    state: ClusterState, event: RegOpenKeyEx | RegCloseKey | RegSetKeySecurity
) -> FoldedPath:
    path = parse_path(event.key)
    return fold_path(canonical(path, event.view, platform=state.platform))


def _update_blocking(
    state: ClusterState, name: Folded, where: FoldedPath, node: Node
) -> frozenset[Outcome]:
    """Replace a node, and log a step if the key became blocked or unblocked."""
    was = is_blocked(state.nodes[name], where)
    now = is_blocked(node, where)
    move = Move("block" if now else "unblock", (name, where)) if was is not now else None
    transition = Transition(state).to(state.with_node(name, node), move=move)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, _BLOCKING_RULE)})
