"""Choose what to observe after a call: all that a program names, or only what may differ."""

from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

import msgspec

from clusckpt.files.keys.hive_prefixes import HIVE
from clusckpt.oracle.common import TooManyCandidates
from clusckpt.oracle.following import apply_line
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.roots import added_roots, named_roots
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.containers import container_id
from clusckpt_model.names import (
    FoldedPath,
    InvalidPath,
    Path,
    fold,
    fold_path,
    join_path,
    lies_under,
    parse_path,
)
from clusckpt_model.registry import canonical
from clusckpt_model.state import ClusterState
from clusckpt_model.steps.restore import TooManyOrders
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import NamedValues, Observable, ObserveParams
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import Reading


def observation_request(
    program: Program, observes: Iterable[Observable], *, whole_trees: bool = False
) -> ObserveParams:
    """Return a request to observe everything that a program names and the system can report.

    Args:
        program: the whole program; names that it uses later are observed from the start.
        observes: the observable parts, from the system's capabilities.
        whole_trees: whether the system shows stray values without being asked for their names.
    """
    observable = frozenset(observes)
    cluster = program.start.cluster
    resources = _resources(program)
    groups = tuple(group.name for group in cluster.groups)
    watched = _watched_keys(program, with_strays=not whole_trees)
    containers = _containers(program)
    nodes = cluster.nodes
    return ObserveParams(
        states=resources if "states" in observable else (),
        owners=groups if "owners" in observable else (),
        groups=groups if "groups" in observable else (),
        checkpoints=resources if "checkpoints" in observable else (),
        registry=dict.fromkeys(nodes, _by_path(watched))
        if "registry" in observable and watched
        else {},
        containers=dict.fromkeys(nodes, containers)
        if "containers" in observable and containers
        else {},
        stored=_stored_copies(program, watched) if "stored" in observable else {},
        backup_files=_backups(program) if "backup_files" in observable else (),
    )


def without_data(asked: ObserveParams) -> ObserveParams:
    """Return only the part of a request that asks for states and owners."""
    return ObserveParams(states=asked.states, owners=asked.owners, groups=asked.groups)


def _resources(program: Program) -> tuple[str, ...]:
    """Return the initial resources. Those created later cannot be observed from the start."""
    return tuple(resource.name for resource in program.start.cluster.resources)


WatchedKeys = Mapping[FoldedPath, tuple[Path, tuple[str, ...]]]
"""For each folded key path: the path as written, and the value names to observe."""


_MAX_STRAY_NAMES = 8
_MAX_STRAY_READS = 64
"""How many written value names are looked for in every key, and at most in all keys together."""


def _watched_keys(program: Program, *, with_strays: bool) -> WatchedKeys:
    """Return each key that a program names, as a path in the native view, without its parents.

    Each key is checked for its own values, and also for a few value names that the program writes
    elsewhere, in case they end up in the wrong key.
    """
    platform = program.start.cluster.platform
    called = dict.fromkeys(
        event.name
        for event in program.events
        if with_strays and isinstance(event, events.RegSetValueEx | events.RegDeleteValue)
    )
    return _group_by_key(tuple(dict.fromkeys(_named_keys(program))), tuple(called), platform)


@lru_cache(maxsize=1)  # A walk asks after every call, and most calls name nothing new.
def _group_by_key(
    named: tuple[tuple[str, View, tuple[str, ...]], ...],
    called: tuple[str, ...],
    platform: Platform,
) -> WatchedKeys:
    """Collect the value names of each key, and add the first few of `called` to every key."""
    keys: dict[FoldedPath, tuple[Path, dict[str, str]]] = {}
    for text, view, names in named:
        try:
            path = canonical(parse_path(text), view, platform=platform)
        except InvalidPath:
            continue
        _, known = keys.setdefault(fold_path(path), (path, {}))
        for name in names:
            known.setdefault(fold(name), name)
    stray = called[: max(1, min(_MAX_STRAY_NAMES, _MAX_STRAY_READS // max(1, len(keys))))]
    for _, known in keys.values():
        for name in stray:
            known.setdefault(fold(name), name)
    return {place: (path, tuple(names.values())) for place, (path, names) in keys.items()}


def _named_keys(program: Program) -> Iterator[tuple[str, View, tuple[str, ...]]]:
    for tree in program.start.registry.values():
        yield from ((key, "native", (*values,)) for key, values in tree.items())
    for resource in program.start.cluster.resources:
        yield from ((root.key, root.view, ()) for root in resource.registry_checkpoints)
    for event in program.events:
        if isinstance(event, events.RegistryWrite):
            yield event.key, event.view, (event.name,) if hasattr(event, "name") else ()
    for _, given, view in added_roots(program):
        # An observation loses its hive, so the answer would count for the key without it.
        if not HIVE.match(given):
            yield given, view, ()


def _containers(program: Program) -> tuple[str, ...]:
    named = [*containers for containers in program.start.containers.values()]
    named += [*entry.crypto_checkpoints for entry in program.start.cluster.resources]
    named += [event.container for event in program.events if isinstance(event, events.CryptGenKey)]
    return tuple({container_id(container): container for container in named}.values())


def _backups(program: Program) -> tuple[str, ...]:
    """Return the paths of the backups that a program creates."""
    made = (
        event.path for event in program.events if isinstance(event, events.BackupClusterDatabase)
    )
    return tuple(dict.fromkeys(made))


def _stored_copies(program: Program, watched: WatchedKeys) -> dict[str, dict[str, NamedValues]]:
    """Return the stored copies to observe: one for each root of each initial resource."""
    asked: dict[str, dict[str, NamedValues]] = {}
    seen: set[tuple[str, str]] = set()
    for resource, given, view in named_roots(program):
        if (fold(resource), fold(given)) not in seen:
            seen.add((fold(resource), fold(given)))
            asked.setdefault(resource, {})[given] = _keys_in_copy(given, view, watched)
    return asked


def _keys_in_copy(given: str, view: View, watched: WatchedKeys) -> NamedValues:
    """Return the observed keys under a root, with paths that start with the root as given."""
    path = parse_path(given)
    root = fold_path(canonical(path, view))
    return {
        join_path((*path, *key[len(root) :])): values
        for place, (key, values) in watched.items()
        if lies_under(root, place)
    }


def _by_path(watched: WatchedKeys) -> NamedValues:
    return {join_path(key): values for key, values in watched.values()}


JsonData = Any
"""Part of an observation or of an observation request, as plain JSON data."""


def decisive_parts(run: CheckedRun, line: TraceLine, asked: ObserveParams) -> ObserveParams:
    """Reduce an observation request to what a call may have changed or is still unknown.

    Anything that is equal in all possible states before and after the call, under every reading, is
    omitted, as is data that the call itself wrote. If an owner may have changed, resource states
    are kept, because resources may have failed to follow their group. If there are too many
    possible states, the request is returned unchanged.

    Args:
        run: the run up to the call.
        line: the call with its status; it has not been followed yet.
        asked: the full observation request.
    """
    try:
        states = list(_possible_states(run, line))
    except TooManyCandidates, TooManyOrders:
        return asked
    views = [observation_of(StateView(state), asked, reading) for state, reading in states]
    seen: list[JsonData] = msgspec.to_builtins(views)
    wanted: dict[str, JsonData] = msgspec.to_builtins(asked)
    open_parts = {
        part: names if part == "logged" else _differing_names(names, _children(seen, part))
        for part, names in wanted.items()
    }
    if open_parts.get("owners"):
        open_parts["states"] = wanted.get("states", ())
    return msgspec.convert(open_parts, ObserveParams)


def _possible_states(run: CheckedRun, line: TraceLine) -> Iterator[tuple[ClusterState, Reading]]:
    """Yield the possible states after a call and, unless it is a direct write, before it."""
    written = line.event.traits.is_write
    for name, follower in run.followers.items():
        if follower.has_ended:
            continue
        rules = run.rulebooks[name]
        before = follower.candidates()
        after, _ = apply_line(before, line, rules)
        for candidate in after if written else (*before, *after):
            yield candidate.state, rules.reading


def _differing_names(asked: JsonData, seen: list[JsonData]) -> JsonData:
    """Filter a request recursively to the names whose values differ between the observations."""
    if not isinstance(asked, dict):
        return [name for name in asked if _differs(_children(seen, name))]
    if not any(isinstance(below, dict) for below in asked.values()):
        return {name: below for name, below in asked.items() if _differs(_children(seen, name))}
    narrowed = {
        name: _differing_names(below, _children(seen, name)) for name, below in asked.items()
    }
    return {name: below for name, below in narrowed.items() if below}


def _children(seen: Iterable[JsonData], name: str) -> list[JsonData]:
    return [None if observation is None else observation.get(name) for observation in seen]


def _differs(seen: list[JsonData]) -> bool:
    return any(observation != seen[0] for observation in seen)
