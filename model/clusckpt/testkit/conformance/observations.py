"""Choose what to observe after a call: all that a program names, or only what may differ."""

from collections.abc import Iterable, Iterator
from typing import Any

import msgspec

from clusckpt.core.containers import container_id
from clusckpt.core.names import (
    FoldedPath,
    InvalidPath,
    Path,
    fold,
    fold_path,
    join_path,
    lies_under,
    parse_path,
)
from clusckpt.core.registry import canonical
from clusckpt.core.state import ClusterState
from clusckpt.core.steps.restore import TooManyOrders
from clusckpt.oracle.candidates import TooManyCandidates
from clusckpt.oracle.line import followed
from clusckpt.testkit.conformance.checked_run import JudgedRun
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import NamedValues, Observable, ObserveParams
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.events import CryptGenKey, RegistryWrite
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import Reading

ROOT_ADDS: dict[ControlCode, View] = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: "native",
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: "64",
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: "32",
}
"""The codes that add a root, each with the view in which it names the root."""


def wanted(program: Program, observes: Iterable[Observable]) -> ObserveParams:
    """Return a request to observe everything that a program names and the system can report.

    Args:
        program: the whole program; names that it uses later are observed from the start.
        observes: the observable parts, from the system's capabilities.
    """
    able = frozenset(observes)
    cluster = program.start.cluster
    resources = _resources(program)
    groups = tuple(group.name for group in cluster.groups)
    held = _held(program)
    containers = _containers(program)
    nodes = cluster.nodes
    return ObserveParams(
        states=resources if "states" in able else (),
        owners=groups if "owners" in able else (),
        groups=groups if "groups" in able else (),
        checkpoints=resources if "checkpoints" in able else (),
        registry=dict.fromkeys(nodes, _by_path(held)) if "registry" in able and held else {},
        containers=dict.fromkeys(nodes, containers) if "containers" in able and containers else {},
        stored=_stored(program, held) if "stored" in able else {},
        backup_files=_backups(program) if "backup_files" in able else (),
    )


def _resources(program: Program) -> tuple[str, ...]:
    """Return the initial resources. Those created later cannot be observed from the start."""
    return tuple(one.name for one in program.start.cluster.resources)


Held = dict[FoldedPath, tuple[Path, tuple[str, ...]]]
"""For each folded key path: the path as written, and the value names to observe."""


_MAX_STRAY_NAMES = 8
"""The number of written value names that are looked for in every key."""


def _held(program: Program) -> Held:
    """Return each key that a program names, as a path in the native view, without its parents.

    Each key is checked for its own values, and also for a few value names that the program writes
    elsewhere, in case they end up in the wrong key.
    """
    platform = program.start.cluster.platform
    called = dict.fromkeys(
        one.name
        for one in program.events
        if isinstance(one, events.RegSetValueEx | events.RegDeleteValue)
    )
    found: dict[FoldedPath, tuple[Path, dict[str, str]]] = {}
    for text, view, names in _named_keys(program):
        try:
            path = canonical(parse_path(text), view, platform=platform)
        except InvalidPath:
            continue
        _, known = found.setdefault(
            fold_path(path), (path, {fold(one): one for one in list(called)[:_MAX_STRAY_NAMES]})
        )
        for name in names:
            known.setdefault(fold(name), name)
    return {place: (path, tuple(names.values())) for place, (path, names) in found.items()}


def _named_keys(program: Program) -> Iterator[tuple[str, View, Iterable[str]]]:
    for tree in program.start.registry.values():
        yield from ((key, "native", held) for key, held in tree.items())
    for resource in program.start.cluster.resources:
        yield from ((one.key, one.view, ()) for one in resource.registry_checkpoints)
    for event in program.events:
        if isinstance(event, events.RegistryWrite):
            yield event.key, event.view, (event.name,) if hasattr(event, "name") else ()
    for _, given, view in _added_roots(program):
        yield given, view, ()


def _added_roots(program: Program) -> Iterator[tuple[str, str, View]]:
    """Yield the resource, input string and view of each control code that adds a root."""
    for event in program.events:
        if isinstance(event, events.ClusterResourceControl) and event.input is not None:
            code = control_code(event.code)
            if code in ROOT_ADDS:
                yield event.resource, event.input, ROOT_ADDS[code]


def _containers(program: Program) -> tuple[str, ...]:
    named = [one for held in program.start.containers.values() for one in held]
    named += [one for entry in program.start.cluster.resources for one in entry.crypto_checkpoints]
    named += [one.container for one in program.events if isinstance(one, events.CryptGenKey)]
    return tuple({container_id(one): one for one in named}.values())


def _backups(program: Program) -> tuple[str, ...]:
    """Return the paths of the backups that a program creates."""
    made = (one.path for one in program.events if isinstance(one, events.BackupClusterDatabase))
    return tuple(dict.fromkeys(made))


def _stored(program: Program, held: Held) -> dict[str, dict[str, NamedValues]]:
    """Return the stored copies to observe: one for each root of each initial resource."""
    asked: dict[str, dict[str, NamedValues]] = {}
    seen: set[tuple[str, str]] = set()
    for resource, given, view in named_roots(program):
        if (fold(resource), fold(given)) not in seen:
            seen.add((fold(resource), fold(given)))
            asked.setdefault(resource, {})[given] = _in_copy(given, view, held)
    return asked


def named_roots(program: Program) -> Iterator[tuple[str, str, View]]:
    """Yield (resource, key, view) for each initial or added root of the initial resources."""
    for resource in program.start.cluster.resources:
        yield from ((resource.name, one.key, one.view) for one in resource.registry_checkpoints)
    at_start = set(_resources(program))
    added = (root for root in _added_roots(program) if root[0] in at_start)
    yield from (root for root in added if _is_path(root[1]))


def _in_copy(given: str, view: View, held: Held) -> NamedValues:
    """Return the observed keys under a root, with paths that start with the root as given."""
    path = parse_path(given)
    root = fold_path(canonical(path, view))
    return {
        join_path((*path, *key[len(root) :])): values
        for place, (key, values) in held.items()
        if lies_under(root, place)
    }


def _by_path(held: Held) -> NamedValues:
    return {join_path(key): values for key, values in held.values()}


def _is_path(text: str) -> bool:
    try:
        parse_path(text)
    except InvalidPath:
        return False
    return True


Plain = Any
"""Part of an observation or of an observation request, as plain JSON data."""


def decisive_parts(run: JudgedRun, line: TraceLine, asked: ObserveParams) -> ObserveParams:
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
        states = list(_possible(run, line))
    except (TooManyCandidates, TooManyOrders):
        return asked
    views = [observation_of(StateView(state), asked, reading) for state, reading in states]
    seen: list[Plain] = msgspec.to_builtins(views)
    wanted: dict[str, Plain] = msgspec.to_builtins(asked)
    open_parts = {
        part: names if part == "logged" else _open(names, _within(seen, part))
        for part, names in wanted.items()
    }
    if open_parts.get("owners"):
        open_parts["states"] = wanted.get("states", ())
    return msgspec.convert(open_parts, ObserveParams)


def _possible(run: JudgedRun, line: TraceLine) -> Iterator[tuple[ClusterState, Reading]]:
    """Yield the possible states after a call and, unless it is a direct write, before it."""
    written = isinstance(line.event, RegistryWrite | CryptGenKey)
    for name, follower in run.followers.items():
        if follower.has_ended:
            continue
        rules = run.rulebooks[name]
        before = follower.candidates()
        after, _ = followed(before, line, rules)
        for candidate in after if written else (*before, *after):
            yield candidate.state, rules.reading


def _open(asked: Plain, seen: list[Plain]) -> Plain:
    """Filter a request recursively to the names whose values differ between the observations."""
    if not isinstance(asked, dict):
        return [name for name in asked if _differs(_within(seen, name))]
    if not any(isinstance(below, dict) for below in asked.values()):
        return {name: below for name, below in asked.items() if _differs(_within(seen, name))}
    narrowed = {name: _open(below, _within(seen, name)) for name, below in asked.items()}
    return {name: below for name, below in narrowed.items() if below}


def _within(seen: Iterable[Plain], name: str) -> list[Plain]:
    return [None if one is None else one.get(name) for one in seen]


def _differs(seen: list[Plain]) -> bool:
    return any(one != seen[0] for one in seen)
