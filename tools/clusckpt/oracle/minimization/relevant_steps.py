"""Select the steps of a history that bear on a wrong value, as the start of its slice."""

from bisect import bisect
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain, product
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.files.traces.trace_line import SUCCESS_OR_OMITTED
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.verdict import Violation
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, overlap
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Part
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Observation, ObservedTree, TraceLine

_Claims = dict[tuple[FoldedPath, Folded | None], object]
"""For each value or key: its data, None if it is absent, or `_EXISTS`."""

_MAX_CLAIMS: Final = 32
"""A line that shows more is left to the minimizer, which first finds out what is wrong."""

_TREES: Final = (Part.REGISTRY, Part.COPY)
_EXISTS = sentinel("_EXISTS")
_UNCHANGED = sentinel("_UNCHANGED")


def relevant_steps(
    cluster: Cluster,
    steps: Sequence[TraceLine],
    violation: Violation,
    needed: Sequence[TraceLine] = (),
) -> Iterator[list[TraceLine]]:
    """Yield subsequences that may reproduce the violation of the last step, shortest first.

    For example, Port is set to 1, 2, 3 and 4, and the last step sees 2. The `essential` writes are
    that of the value which was seen, 2, and the final one, 4. The `near` ones add the write that
    replaced it, 3. Later subsequences keep all writes to Port, and the lifetimes before them.
    Each one has the `needed` writes.
    """
    earlier = _with_instant_stops(steps[:-1])
    last = steps[-1]
    claims = _claims(cluster, last, violation)
    if not 0 < len(claims) <= _MAX_CLAIMS:
        return
    writes = _relevant_writes(cluster, earlier, claims, needed)
    others = _unrelated_names(cluster, claims)
    controls = {
        index
        for index, step in enumerate(earlier)
        if not (step.event.traits.is_write or _subject(step) in others)
    }
    starts = sorted(index for index in controls if _is_arrival(earlier[index]))
    oldest = min([*writes.near, *starts[-2:]], default=0)
    recent = max((index for index in starts if index <= oldest), default=0)

    def subsequence(indexes: set[int], kept_claims: _Claims, first: int = 0) -> list[TraceLine]:
        return [*(_reduced(earlier[n], kept_claims) for n in sorted(indexes) if n >= first), last]

    # Lifetimes without a kept write usually pass the tree on unchanged.
    used = {bisect(starts, index) for index in (*writes.essential, *starts[-2:])}
    own_runs = {index for index in controls if bisect(starts, index) in used}
    yield subsequence(own_runs | writes.essential, {})
    choices = writes.near, writes.near | writes.last_in_key, writes.every
    for first, kept in product(dict.fromkeys([recent, 0]), choices):
        yield subsequence(controls | kept, {}, first)
    # An earlier observation can be what rules out the old version.
    yield subsequence(controls | writes.every, claims)


class _RelevantWrites(NamedTuple):
    """Positions of writes. `last_in_key` has the last write of any value in the wrong keys."""

    essential: set[int]
    near: set[int]
    last_in_key: set[int]
    every: set[int]


def _relevant_writes(
    cluster: Cluster, steps: Sequence[TraceLine], claims: _Claims, needed: Sequence[TraceLine]
) -> _RelevantWrites:
    writes = [
        (index, key_path(event.key, event.view, cluster.platform), event)
        for index, step in enumerate(steps)
        if isinstance(event := step.event, events.RegistryWrite)
        and step.returned in SUCCESS_OR_OMITTED
    ]
    histories = [_history(writes, path, name, seen) for (path, name), seen in claims.items()]
    shown = {index for index, _, _ in writes if steps[index] in needed}
    newest = max(history.origin for history in histories)
    near = {*shown}
    for changes, around, _ in histories:
        near.update(around, changes[-1:])
        # In a mixture of versions, it matters what each value was when the newest was written.
        near.update(changes[: bisect(changes, newest)][-1:])
    changes, around, _ = histories[0]
    essential = {*shown, *around[:1], *changes[-1:]} if len(histories) == 1 else near
    # Which rule is named can depend on whether the key changed at all.
    in_key = [
        index
        for index, key, event in writes
        if isinstance(event, events.RegSetValueEx)
        and any(lies_under(path, key) for path, _ in claims)
    ]
    every = {*chain(in_key[-1:], shown, *(history.changes for history in histories))}
    return _RelevantWrites(essential, near, {*in_key[-1:]}, every)


class _History(NamedTuple):
    """The positions of the writes of one value or key.

    Attributes:
        changes: all of them.
        around: the last that gives it what was seen, and the next. If it was seen as missing and no
            write deletes it, this has only the first.
        origin: the write of the data that was seen, or 0 if there is none.
    """

    changes: list[int]
    around: list[int]
    origin: int


def _history(
    writes: Sequence[tuple[int, FoldedPath, events.RegistryWrite]],
    path: FoldedPath,
    name: Folded | None,
    seen: object,
) -> _History:
    effects = ((index, _effect(event, key, path, name)) for index, key, event in writes)
    data_at = {index: data for index, data in effects if data is not _UNCHANGED}
    changes = [*data_at]
    same = [place for place, index in enumerate(changes) if _agrees(data_at[index], seen)]
    if not same:
        return _History(changes, changes[:1] if seen is None else [], 0)
    around = changes[same[-1] : same[-1] + 2]
    return _History(changes, around, 0 if seen in (None, _EXISTS) else around[0])


def _claims(cluster: Cluster, line: TraceLine, violation: Violation) -> _Claims:
    event = line.event
    claims = _Claims()
    if violation.is_about_status and isinstance(
        event, events.RegDeleteValue | events.RegDeleteTree
    ):
        name = fold(event.name) if isinstance(event, events.RegDeleteValue) else None
        path = key_path(event.key, event.view, cluster.platform)
        claims[path, name] = _EXISTS if line.returned in SUCCESS_OR_OMITTED else None
    elif violation.mismatch and violation.mismatch.part in _TREES and (seen := line.observed):
        copies = (copy for roots in seen.stored.values() for copy in roots.values() if copy)
        for tree in copies if violation.mismatch.part is Part.COPY else seen.registry.values():
            for key, values in tree.items():
                path = key_path(key)
                claims |= {(path, fold(name)): data for name, data in (values or {}).items()}
                if all(data is None for data in (values or {}).values()):
                    claims[path, None] = None if values is None else _EXISTS
    return claims


def _effect(
    event: events.RegistryWrite, key: FoldedPath, path: FoldedPath, name: Folded | None
) -> object:
    """Return what a write to `key` makes of a value, or without a name of a key."""
    if isinstance(event, events.RegDeleteTree):
        return None if lies_under(key, path) else _UNCHANGED
    if name is None:
        creates = not isinstance(event, events.RegDeleteValue) and lies_under(path, key)
        return _EXISTS if creates else _UNCHANGED
    if key != path or isinstance(event, events.RegCreateKeyEx) or fold(event.name) != name:
        return _UNCHANGED
    return getattr(event, "value", None)


def _agrees(data: object, seen: object) -> bool:
    return data is not None if seen is _EXISTS else data == seen


def _unrelated_names(cluster: Cluster, claims: _Claims) -> set[tuple[str, Folded]]:
    """Return the groups that have no checkpoint on the wrong keys, and their resources."""
    paths = {path for path, _ in claims}
    related = {
        fold(resource.group)
        for resource in cluster.resources
        for root in resource.registry_checkpoints
        if any(overlap(key_path(root.key, root.view, cluster.platform), path) for path in paths)
    }
    if not related:
        return set()
    return {
        subject
        for resource in cluster.resources
        if fold(resource.group) not in related
        for subject in (("group", fold(resource.group)), ("resource", fold(resource.name)))
    }


def _subject(step: TraceLine) -> tuple[str, Folded]:
    event = step.source.event if isinstance(step, Step) and step.source else step.event
    return event.traits.reach, fold(getattr(event, event.traits.reach, ""))


def _is_arrival(step: TraceLine) -> bool:
    is_implied = isinstance(step, Step) and step.node is not None
    return is_implied and isinstance(step.event, events.MoveClusterGroup)


def _reduced(step: TraceLine, claims: _Claims) -> TraceLine:
    """Remove the results that depend on the omitted writes."""
    seen = step.observed or Observation()
    registry: dict[str, ObservedTree] = defaultdict(dict)
    for node, tree in seen.registry.items():
        for key, values in tree.items():
            if claimed := {
                n: v for n, v in (values or {}).items() if (key_path(key), fold(n)) in claims
            }:
                registry[node][key] = claimed
    seen = replace(seen, registry=dict(registry), stored={}, containers={})
    returned = None if step.event.traits.is_write else step.returned
    return replace(step, returned=returned, observed=None if seen == Observation() else seen)


def _with_instant_stops(steps: Sequence[TraceLine]) -> list[TraceLine]:
    """Finish each orderly shutdown at its first step, as the ordinary run of a plain trace does."""
    ends = {
        step.thread
        for step in steps
        if isinstance(step, Step) and step.closes and isinstance(step.event, events.DllOffline)
    }
    return [
        replace(step, returned=0) if is_part and getattr(step, "opens", None) else step
        for step in steps
        if not (is_part := getattr(step, "thread", None) in ends)
        or not isinstance(step.event, events.DllOffline)
    ]
