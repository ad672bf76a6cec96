"""Apply one trace line to an explicit list of candidate states.

After a violation, no state explains the trace. To continue, the nearest states are forced: they
are changed to agree with the observation, and later lines are checked from there.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Final

from clusckpt.files.traces.trace_line import has_status, status_number
from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.candidates import Candidate, apply_event, closure
from clusckpt.oracle.common.partial_order import observed_online
from clusckpt.oracle.following.explicit.observation import ObservationComparer
from clusckpt.oracle.following.rejection import (
    Rejection,
    impossible_event,
    wrong_observation,
    wrong_status,
)
from clusckpt.oracle.verdict import Mismatch, distance, mismatch_sort_key
from clusckpt_model.containers import container_id
from clusckpt_model.names import fold, parse_path
from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    canonical,
    delete_key,
    find,
    put_key,
    value_of,
)
from clusckpt_model.rules import Part, Rulebook
from clusckpt_model.state import STOPPED, CheckpointKind, CheckpointName, ClusterState, Container
from clusckpt_model.steps.dependencies import should_auto_start, transitive_dependencies
from clusckpt_model.steps.elementary import enter_state
from clusckpt_model.steps.ownership import failover_targets
from clusckpt_spec.api.states import ResourceState, state_from_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, ObservedKey, ObservedTree, TraceLine

MAX_FORCED: Final = 8
"""The most states that are forced to match and kept after a violation."""

_FORCED_STATES = {
    events.BringOnline: ResourceState.ONLINE_PENDING,
    events.TakeOffline: ResourceState.OFFLINE_PENDING,
    events.DllOnline: ResourceState.ONLINE,
    events.DllOffline: ResourceState.OFFLINE,
    events.DllTerminate: ResourceState.OFFLINE,
}
"""The resource state to assume after a step that the model considers impossible."""


def forced_to_match(candidates: Iterable[Candidate], seen: Observation | None) -> list[Candidate]:
    """Return the candidates changed to agree with an observation, without duplicates."""
    by_state: dict[ClusterState, Candidate] = {}
    for candidate in candidates:
        state = candidate.state if seen is None else adopt_observation(candidate.state, seen)
        by_state.setdefault(state, replace(candidate, state=state, logged=frozenset()))
        if len(by_state) == MAX_FORCED:
            break
    return list(by_state.values())


def force_event(candidates: Iterable[Candidate], event: AnyEvent) -> list[Candidate]:
    """Return the candidates as if an event that is impossible in all of them had happened."""
    target = _FORCED_STATES.get(type(event))
    name = getattr(event, "resource", None)
    if target is None or name is None:
        return list(candidates)
    return [
        replace(candidate, state=_with_resource_state(candidate.state, name, target), outcome=None)
        for candidate in candidates
    ]


def adopt_observation(state: ClusterState, seen: Observation) -> ClusterState:
    """Return a state changed to agree with an observation, except for its lists, logs and files."""
    for group, node in seen.owners.items():
        if (entry := state.groups[fold(group)]).owner != fold(node):
            entry = replace(entry, owner=fold(node), target=None)
            state = replace(state, groups=state.groups.insert(fold(group), entry))
    for name, tree in seen.registry.items():
        registry = state.nodes[fold(name)].registry
        state = state.with_registry(fold(name), _with_tree(registry, tree, _canonical_path))
    for name, containers in seen.containers.items():
        state = _with_containers(state, name, containers)
    for resource, roots in seen.stored.items():
        for given, written in roots.items():
            state = _with_copy(state, resource, given, written)
    for resource, label in seen.states.items():
        state = _with_resource_state(state, resource, state_from_label(label))
    return state


def _canonical_path(text: str) -> tuple[str, ...]:
    return canonical(parse_path(text))


def _with_tree(
    tree: RegistryKey, seen: ObservedTree, place: Callable[[str], tuple[str, ...]]
) -> RegistryKey:
    for text, key in seen.items():
        path = place(text)
        if key is None:
            tree = delete_key(tree, path) if path else tree
        else:
            tree = put_key(tree, path, _with_values(find(tree, path) or EMPTY_KEY, key))
    return tree


def _with_values(key: RegistryKey, seen: ObservedKey) -> RegistryKey:
    for name, written in (seen or {}).items():
        if written is None:
            key = key.without_value(name)
        else:
            key = key.with_value(value_of(name, written))
    return key


def _with_containers(state: ClusterState, name: str, seen: dict[str, str | None]) -> ClusterState:
    node = state.nodes[fold(name)]
    containers = node.containers
    for text, keys in seen.items():
        container = container_id(text)
        if keys is None:
            containers = containers.discard(container)
        else:
            known = containers.get(container, Container(keys))
            containers = containers.insert(container, replace(known, keys=keys))
    return state.with_node(fold(name), replace(node, containers=containers))


def _with_copy(
    state: ClusterState, resource: str, given: str, seen: ObservedTree | None
) -> ClusterState:
    copy_key = (fold(resource), CheckpointName(CheckpointKind.REGISTRY, fold(given)))
    if seen is None:
        return replace(state, copies=state.copies.discard(copy_key))
    root_depth = len(parse_path(given))
    copy = state.copies.get(copy_key)
    tree = copy if isinstance(copy, RegistryKey) else EMPTY_KEY
    tree = _with_tree(tree, seen, lambda text: tuple(parse_path(text)[root_depth:]))
    return replace(state, copies=state.copies.insert(copy_key, tree))


def _with_resource_state(state: ClusterState, name: str, target: ResourceState) -> ClusterState:
    """Put a resource in a given state. If that is online, no restore remains pending."""
    resource = state.resources.get(fold(name))
    if resource is None or resource.state is target:
        return state
    changed = enter_state(resource, target)
    if target is ResourceState.ONLINE:
        changed = replace(changed, restored=frozenset(resource.checkpoints))
    return state.with_resource(fold(name), changed)


def apply_line(
    candidates: list[Candidate],
    line: TraceLine,
    rules: Rulebook,
    earlier: Observation | None = None,
    *,
    settled: bool = False,
) -> tuple[list[Candidate], Rejection | None]:
    """Return the candidates after a line, and the rejection if no candidate matches it.

    After a violation, the returned candidates are the nearest ones, forced to match.

    Args:
        candidates: the states that are possible before the line.
        line: the event, with its status and the observation made right after it.
        rules: the rulebook of the reading to apply.
        earlier: the observation right before the line, which shows what the event changed.
        settled: whether the call has finished by the end of its line; see `has_finished`.

    Raises:
        TooManyCandidates: if the number of possible states exceeds the limit.
        TooManyOrders: if bringing a resource online has too many possible outcomes.
    """
    log_observed = line.observed is not None and line.observed.logged is not None
    begun = [
        replace(candidate, logged=frozenset(), began=candidate.provenance.clock)
        for candidate in candidates
    ]
    before = closure(begun, rules, with_log=log_observed)
    slow_move = is_pending_move(line) and not settled
    results = apply_event(before, line.event, rules, slow_move=slow_move)
    returned = [candidate for candidate in results if status_matches(candidate, line)]
    possible = closure(returned, rules, with_log=log_observed, online=observed_online(line))
    if settled:
        possible = [found for found in possible if has_finished(found, line.event)] or possible
    comparer = ObservationComparer(line, rules.reading)
    mismatches_by_candidate = [list(comparer.mismatches(candidate)) for candidate in possible]
    matching = [
        candidate
        for candidate, differences in zip(possible, mismatches_by_candidate, strict=True)
        if not differences
    ]
    if matching:
        return matching, None
    if not results:
        return forced_to_match(force_event(before, line.event), line.observed), impossible_event(
            line
        )
    if not returned:
        near = before if call_failed(line) else results
        return forced_to_match(near, line.observed), wrong_status(results, line)
    near = nearest_candidates(possible, mismatches_by_candidate)
    return forced_to_match(near, line.observed), wrong_observation(
        before, possible, mismatches_by_candidate, line, earlier
    )


def is_pending_move(line: TraceLine) -> bool:
    """Return whether a line is a move that returned 997. Only such a move can outlast its line."""
    is_move = isinstance(line.event, events.MoveClusterGroup)
    return is_move and has_status(line, Status.ERROR_IO_PENDING)


def has_finished(candidate: Candidate, event: AnyEvent, *, is_class: bool = False) -> bool:
    """Return whether a call that promises to finish can have returned in this state.

    No resource is starting or stopping, unless it waits for a dependency that has failed. No group
    is left on the node that has just crashed, and one that changed its owner has started there.
    After a restore of the database, no start is due: the cluster forms with every resource offline.
    In a class, its node has also taken over every group that it can host.

    So a crash of N1 has not finished while a resource is still there and N2 could host it. If N2 is
    down too, it has.
    """
    state = candidate.state
    is_restore = isinstance(event, events.RestoreClusterDatabase)
    crashed = fold(event.node) if isinstance(event, events.NodeCrash) else None
    if is_class:
        for group, entry in state.groups.items():  # An empty group can get a resource later.
            if (is_restore or entry.owner == crashed) and failover_targets(state, group):
                return False
    for name, resource in state.resources.items():
        match resource.state:
            case ResourceState.ONLINE_PENDING:
                providers = transitive_dependencies(state, [name])
                is_due = not any(state.resources[other].state in STOPPED for other in providers)
            case ResourceState.OFFLINE if not is_restore:
                is_due = should_auto_start(state, name) and candidate.touches(
                    Part.OWNER, resource.group
                )
            case other_state:
                is_due = other_state is ResourceState.OFFLINE_PENDING
        if is_due or (state.owner_of(name) == crashed and failover_targets(state, resource.group)):
            return False
    return True


def status_matches(candidate: Candidate, line: TraceLine) -> bool:
    """Return whether a candidate's last outcome has the line's status, if the line has one."""
    if line.returned is None or candidate.outcome is None:
        return True
    return candidate.outcome.status.satisfied_by(status_number(line.returned))


def nearest_candidates(
    possible: list[Candidate], mismatches: list[list[Mismatch]]
) -> list[Candidate]:
    """Return the candidates that are nearest to the observation, in a deterministic order."""
    least = min(map(distance, mismatches))
    near = [
        (mismatch_sort_key(differences[0]), index)
        for index, differences in enumerate(mismatches)
        if distance(differences) == least
    ]
    return [possible[index] for _, index in sorted(near)]
