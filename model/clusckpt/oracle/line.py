"""Apply one trace line to an explicit list of candidate states.

After a violation, no state explains the trace. To continue, the nearest states are repaired: they
are changed to agree with the observation, and later lines are checked from there.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Final

from clusckpt.core.containers import container_id
from clusckpt.core.names import fold, parse_path
from clusckpt.core.registry import (
    EMPTY_KEY,
    RegistryKey,
    canonical,
    delete_key,
    find,
    put_key,
    value_of,
)
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import CheckpointKind, CheckpointName, ClusterState, Container
from clusckpt.core.steps.elementary import rested
from clusckpt.files.trace_line import status_number
from clusckpt.oracle.candidates import Candidate, outcomes
from clusckpt.oracle.observation import Sight
from clusckpt.oracle.partial_order import seen_online
from clusckpt.oracle.search_mode import SearchMode, Unlikely, reached
from clusckpt.oracle.verdict import Violation, impossible, nearest, wrong_observation, wrong_status
from clusckpt_spec.api.states import ResourceState, state_from_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, ObservedKey, ObservedTree, TraceLine

MOST_REPAIRED: Final = 8
"""The most states that are repaired and kept after a violation."""

_ARRIVED = {
    events.BringOnline: ResourceState.ONLINE_PENDING,
    events.DllOnline: ResourceState.ONLINE,
    events.DllOffline: ResourceState.OFFLINE,
    events.DllTerminate: ResourceState.OFFLINE,
}
"""The resource state to assume after a step that the model considers impossible."""


def repaired(candidates: Iterable[Candidate], seen: Observation | None) -> list[Candidate]:
    """Return the candidates changed to agree with an observation, without duplicates."""
    found: dict[ClusterState, Candidate] = {}
    for candidate in candidates:
        state = candidate.state if seen is None else adopted(candidate.state, seen)
        found.setdefault(state, replace(candidate, state=state, logged=frozenset()))
        if len(found) == MOST_REPAIRED:
            break
    return list(found.values())


def happened(candidates: Iterable[Candidate], event: AnyEvent) -> list[Candidate]:
    """Return the candidates as if an event that is impossible in all of them had happened."""
    reached = _ARRIVED.get(type(event))
    name = getattr(event, "resource", None)
    if reached is None or name is None:
        return list(candidates)
    return [
        replace(one, state=_in_state(one.state, name, reached), outcome=None) for one in candidates
    ]


def adopted(state: ClusterState, seen: Observation) -> ClusterState:
    """Return a state changed to agree with an observation, except for its lists, logs and files."""
    for group, node in seen.owners.items():
        entry = replace(state.groups[fold(group)], owner=fold(node))
        state = replace(state, groups=state.groups.insert(fold(group), entry))
    for name, tree in seen.registry.items():
        registry = state.nodes[fold(name)].registry
        state = state.with_registry(fold(name), _with_tree(registry, tree, _canonical))
    for name, containers in seen.containers.items():
        state = _with_containers(state, name, containers)
    for resource, roots in seen.stored.items():
        for given, written in roots.items():
            state = _with_copy(state, resource, given, written)
    for resource, label in seen.states.items():
        state = _in_state(state, resource, state_from_label(label))
    return state


def _canonical(text: str) -> tuple[str, ...]:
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
        which = container_id(text)
        if keys is None:
            containers = containers.discard(which)
        else:
            known = containers.get(which, Container(keys))
            containers = containers.insert(which, replace(known, keys=keys))
    return state.with_node(fold(name), replace(node, containers=containers))


def _with_copy(
    state: ClusterState, resource: str, given: str, seen: ObservedTree | None
) -> ClusterState:
    at = (fold(resource), CheckpointName(CheckpointKind.REGISTRY, fold(given)))
    if seen is None:
        return replace(state, copies=state.copies.discard(at))
    above = len(parse_path(given))
    copy = state.copies.get(at)
    tree = copy if isinstance(copy, RegistryKey) else EMPTY_KEY
    tree = _with_tree(tree, seen, lambda text: tuple(parse_path(text)[above:]))
    return replace(state, copies=state.copies.insert(at, tree))


def _in_state(state: ClusterState, name: str, reached: ResourceState) -> ClusterState:
    """Put a resource in a given state. If that is online, no restore remains pending."""
    resource = state.resources.get(fold(name))
    if resource is None or resource.state is reached:
        return state
    changed = rested(resource, reached)
    if reached is ResourceState.ONLINE:
        changed = replace(changed, restored=frozenset(resource.checkpoints))
    return state.with_resource(fold(name), changed)


def followed(
    candidates: list[Candidate],
    line: TraceLine,
    rules: Rulebook,
    mode: SearchMode = SearchMode.EVERY,
    earlier: Observation | None = None,
) -> tuple[list[Candidate], Violation | None]:
    """Return the candidates after a line, and the violation if no candidate matches it.

    After a violation, the returned candidates are the nearest ones, repaired.

    Args:
        candidates: the states that are possible before the line.
        line: the event, with its status and the observation made right after it.
        rules: the rulebook of the reading to apply.
        mode: whether to track all possible states or only likely ones.
        earlier: the observation right before the line, which shows what the event changed.

    Raises:
        Unlikely: if only likely states are tracked and none of them matches.
        TooManyCandidates: if the number of possible states exceeds the limit.
        TooManyOrders: if bringing a resource online has too many possible outcomes.
    """
    looked = line.observed is not None and line.observed.logged is not None
    begun = [replace(one, logged=frozenset(), began=one.provenance.clock) for one in candidates]
    before = reached(begun, rules, mode, with_log=looked)
    every = outcomes(before, line.event, rules)
    returned = [one for one in every if returns(one, line)]
    possible = reached(returned, rules, mode, with_log=looked, online=seen_online(line))
    sight = Sight(line, rules.reading)
    wrong = [list(sight.mismatches(one)) for one in possible]
    fitting = [one for one, found in zip(possible, wrong, strict=True) if not found]
    if fitting:
        return fitting, None
    if mode is SearchMode.LIKELY:
        raise Unlikely
    if not every:
        return repaired(happened(before, line.event), line.observed), impossible(line)
    if not returned:
        near = before if has_failed(line) else every
        return repaired(near, line.observed), wrong_status(every, line)
    near = nearest(possible, wrong)
    return repaired(near, line.observed), wrong_observation(before, possible, wrong, line, earlier)


def has_failed(line: TraceLine) -> bool:
    """Return whether a line's call returned an error, so that nothing should have changed."""
    succeeded = (Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING)
    return line.returned is not None and status_number(line.returned) not in succeeded


def returns(candidate: Candidate, line: TraceLine) -> bool:
    """Return whether a candidate's last outcome has the line's status, if the line has one."""
    if line.returned is None or candidate.outcome is None:
        return True
    return candidate.outcome.status.satisfied_by(status_number(line.returned))
