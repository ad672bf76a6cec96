"""Compare the observation of a trace line with a candidate state, and list the mismatches."""

from collections.abc import Callable, Iterable, Iterator
from fnmatch import fnmatchcase
from functools import partial
from typing import Final

from clusckpt.oracle.common.calls import checkpoint_events
from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.following.explicit.buffer_observations import buffer_mismatches
from clusckpt.oracle.following.explicit.logged_failures import can_name
from clusckpt.oracle.verdict import NO_COPY, Mismatch, format_names
from clusckpt_model.backups import backup_id, manifest
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, fold_path, parse_path
from clusckpt_model.registry import (
    RegistryKey,
    canonical,
    describe_key,
    describe_observed,
    find,
    mismatched_values,
    observed_matches,
)
from clusckpt_model.registry.serialization import WholeKey
from clusckpt_model.rules import LogEntry, Part
from clusckpt_model.state import (
    Backup,
    CheckpointKind,
    CheckpointName,
    ClusterState,
    Copy,
    NoTree,
    group_state,
)
from clusckpt_spec.api.states import group_label, state_label
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import (
    Observation,
    ObservedKey,
    ObservedTree,
    TraceLine,
)
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

RULES_BY_EVENT_ID = {
    1024: RuleID.RESTORE_BEFORE_ONLINE,
    1080: RuleID.ROOT_DELETED,
    1121: RuleID.CRYPTO_CONTAINERS,
}
"""The rule for each Windows event ID. Other event IDs are unrelated to checkpoints."""


def backup_mismatches(
    state: ClusterState, seen: Observation, reading: Reading
) -> Iterator[Mismatch]:
    """Yield a mismatch for each backup whose observed files differ from those in a state."""
    for path, files in seen.backup_files.items():
        backup = state.backups.get(backup_id(path))
        allowed = manifest(backup, reading) if backup is not None else frozenset()
        unnamed = _resources_without_id(backup) if backup is not None else frozenset()
        if not _files_match(files, [_documented_pattern(pattern, unnamed) for pattern in allowed]):
            what = f"files of the backup at {path}"
            yield Mismatch(
                Part.BACKUP,
                backup_id(path),
                None,
                what,
                format_names(files),
                format_names(allowed),
                ("backup_files", path),
            )


_WILDCARD: Final = "\0"
"""Matches any name in a file pattern. No file name can contain this character."""


def _resources_without_id(backup: Backup) -> frozenset[str]:
    """Return the resources whose GUID is unknown. Their backup folders may have any name."""
    return frozenset(resource.name for resource in backup.resources.values() if not resource.id)


def _documented_pattern(pattern: str, unnamed: frozenset[str]) -> str:
    """Relax a file pattern: for a checkpoint's file, only the extension is documented."""
    folder, separator, file = pattern.rpartition("\\")
    if not folder:
        return pattern
    extension = file.rpartition(".")[2]
    return f"{_WILDCARD if folder in unnamed else folder}{separator}{_WILDCARD}.{extension}"


def _files_match(files: Iterable[str], allowed: Iterable[str]) -> bool:
    """Return whether the files match the patterns one to one, ignoring case."""
    # Try wildcard folders last, or they could take a file that an exact pattern needs.
    unmatched = sorted(
        (fold(pattern) for pattern in allowed),
        key=lambda pattern: (pattern[:1] == _WILDCARD, pattern),
    )
    for file in files:
        match = next(
            (pattern for pattern in unmatched if _matches_pattern(fold(file), pattern)), None
        )
        if match is None:
            return False
        unmatched.remove(match)
    return not unmatched


def _matches_pattern(file: str, pattern: str) -> bool:
    """Return whether a file name matches a pattern. Only `?` and `_WILDCARD` are special."""
    return fnmatchcase(
        file, pattern.replace("[", "[[]").replace("*", "[*]").replace(_WILDCARD, "*")
    )


def group_mismatches(state: ClusterState, seen: Observation) -> Iterator[Mismatch]:
    """Yield a mismatch for each group whose observed state differs from that in a state."""
    for name, label in seen.groups.items():
        group = fold(name)
        actual = group_label(group_state(state, group))
        if actual != label:
            member = next(iter(state.members(group)), group)
            yield Mismatch(
                Part.STATE, member, None, f"state of group {name}", label, actual, ("groups", name)
            )


class ObservationComparer:
    """Compares one line's observation with many candidates, and each shared tree only once."""

    def __init__(self, line: TraceLine, reading: Reading) -> None:
        """Prepare to compare a line's observation with the candidates after that line."""
        self._line = line
        self._reading = reading
        self._cache: dict[tuple[int, str, str], tuple[Copy, list[Mismatch]]] = {}

    def mismatches(self, candidate: Candidate) -> Iterator[Mismatch]:
        """Yield every difference between the observation and a candidate."""
        seen = self._line.observed
        if seen is None:
            return
        yield from _state_mismatches(candidate.state, seen)
        yield from _owner_mismatches(candidate.state, seen)
        for node, tree in seen.registry.items():
            registry = candidate.state.nodes[fold(node)].registry
            yield from self._cached(
                registry, node, "", partial(_registry_mismatches, registry, node, tree)
            )
        yield from container_mismatches(candidate.state, seen)
        for resource, roots in seen.stored.items():
            for root, written in roots.items():
                copy = copy_of(candidate.state, fold(resource), root)
                compare = partial(_copy_mismatches, copy, resource, root, written)
                yield from (
                    compare() if copy is None else self._cached(copy, resource, root, compare)
                )
        yield from _list_mismatches(candidate, self._line, seen)
        yield from buffer_mismatches(candidate, self._line, seen)
        yield from group_mismatches(candidate.state, seen)
        yield from _log_mismatches(candidate, seen)
        yield from backup_mismatches(candidate.state, seen, self._reading)

    def _cached(
        self, tree: Copy, owner: str, root: str, compare: Callable[[], Iterable[Mismatch]]
    ) -> list[Mismatch]:
        """Return a tree's mismatches. The cache keeps the tree alive so its id stays unique."""
        key = (id(tree), owner, root)
        if key not in self._cache:
            self._cache[key] = tree, list(compare())
        return self._cache[key][1]


def mismatches(candidate: Candidate, line: TraceLine, reading: Reading) -> Iterator[Mismatch]:
    """Yield every difference between a line's observation and a candidate."""
    return ObservationComparer(line, reading).mismatches(candidate)


def _state_mismatches(state: ClusterState, seen: Observation) -> Iterator[Mismatch]:
    for name, label in seen.states.items():
        resource = state.resources.get(fold(name))
        actual = "no such resource" if resource is None else state_label(resource.state)
        if actual != label:
            yield Mismatch(
                Part.STATE, fold(name), None, f"state of {name}", label, actual, ("states", name)
            )


def _owner_mismatches(state: ClusterState, seen: Observation) -> Iterator[Mismatch]:
    for group, node in seen.owners.items():
        owner = state.groups[fold(group)].owner
        if owner != fold(node):
            actual = state.nodes[owner].name
            yield Mismatch(
                Part.OWNER, fold(group), None, f"owner of {group}", node, actual, ("owners", group)
            )


def _registry_mismatches(
    registry: RegistryKey, node: str, seen: ObservedTree
) -> Iterator[Mismatch]:
    for text, key in seen.items():
        path = canonical(parse_path(text))
        expected = find(registry, path)
        if not observed_matches(expected, key):
            place = ("registry", node, text)
            mismatch = partial(Mismatch, Part.REGISTRY, fold(node), fold_path(path), place=place)
            yield _key_mismatch(mismatch, f"{text} on {node}", key, expected)


def container_mismatches(state: ClusterState, seen: Observation) -> Iterator[Mismatch]:
    """Yield each observed key container that differs from a state's."""
    for node, containers in seen.containers.items():
        for text, keys in containers.items():
            name = container_id(text)
            container = state.nodes[fold(node)].containers.get(name)
            actual = None if container is None else container.keys
            if actual != keys:
                what = f"container {text} on {node}"
                yield Mismatch(
                    Part.CONTAINER,
                    fold(node),
                    name,
                    what,
                    _describe_container(keys),
                    _describe_container(actual),
                    ("containers", node, text),
                )


def _copy_mismatches(
    copy: Copy | None, resource: str, root: str, seen: ObservedTree | None
) -> Iterator[Mismatch]:
    name = CheckpointName(CheckpointKind.REGISTRY, fold(root))
    what = f"stored copy of {root} of {resource}"
    mismatch = partial(Mismatch, Part.COPY, fold(resource), name, place=("stored", resource, root))
    if isinstance(copy, NoTree):  # It can be reported as no copy, or as a copy without keys (A6).
        if any(key is not None for key in (seen or {}).values()):
            yield mismatch(what, "a copy", NO_COPY)
        return
    if seen is None or not isinstance(copy, RegistryKey):
        if (seen is None) != (copy is None):
            got, actual = (NO_COPY, "a copy") if seen is None else ("a copy", NO_COPY)
            yield mismatch(what, got, actual)
        return
    root_depth = len(parse_path(root))
    for text, key in seen.items():
        expected = find(copy, parse_path(text)[root_depth:])
        if not observed_matches(expected, key):
            yield _key_mismatch(mismatch, f"{what}, key {text}", key, expected)


def copy_of(state: ClusterState, resource: Folded, given: str) -> Copy | None:
    """Return the stored copy of a registry checkpoint, looking up its name without regard to case.

    If the reading treats names that differ in case as separate checkpoints, prefer the one with
    that spelling, and otherwise the name that sorts first.
    """
    names = [
        name
        for owner, name in state.copies
        if owner == resource
        if name.kind is CheckpointKind.REGISTRY and fold(name.folded) == fold(given)
    ]
    if names[1:] and resource in state.resources:
        listed = state.resources[resource].checkpoints
        names = [name for name in names if name in listed and listed[name].given == given] or names
    return state.copies[resource, min(names)] if names else None


def _list_mismatches(
    candidate: Candidate, line: TraceLine, seen: Observation
) -> Iterator[Mismatch]:
    for resource, listed in seen.checkpoints.items():
        expected = _expected_list(candidate, line, fold(resource))
        if sorted(expected) != sorted(listed):
            what = f"checkpoints of {resource}"
            yield Mismatch(
                Part.LIST,
                fold(resource),
                None,
                what,
                format_names(listed),
                format_names(expected),
                ("checkpoints", resource),
            )


def _expected_list(candidate: Candidate, line: TraceLine, resource: Folded) -> tuple[str, ...]:
    """Return the result of this line's GET control code, or else the resource's registry roots."""
    event = line.event
    outcome = candidate.outcome
    is_queried = isinstance(event, ClusterResourceControl) and fold(event.resource) == resource
    if is_queried and outcome is not None and outcome.listing is not None:
        return outcome.listing.strings
    entry = candidate.state.resources.get(resource)
    checkpoints = () if entry is None else entry.checkpoints.values()
    return tuple(checkpoint.given for checkpoint in checkpoints if checkpoint.root)


def _key_mismatch(
    create: Callable[..., Mismatch], what: str, seen: ObservedKey, expected: RegistryKey | None
) -> Mismatch:
    """Describe the observed and the expected contents of a key, omitting what they share."""
    if isinstance(seen, WholeKey) and expected is not None:
        others = sorted({*expected.values} - {*map(fold, seen)})
        subkeys = [] if seen.subkeys is None else sorted({*expected.subkeys} - seen.subkeys)
        seen = seen | {expected.values[name].name: None for name in others}
        if observed_matches(expected, seen):
            subkey = f"subkey {expected.subkeys[subkeys[0]][0]}"
            return create(what, f"no {subkey}", subkey, seen={}, expected=expected)
    wrong = mismatched_values(expected, seen)
    shown = wrong
    if wrong and expected is None:  # That a key lacks some values does not explain why it is wrong.
        shown = {name: value for name, value in wrong.items() if value is not None}
    got = describe_observed(shown)
    allowed = describe_key(expected, wrong)
    return create(what, got, allowed, seen=wrong, expected=expected)


def _describe_container(keys: str | None) -> str:
    return "no such container" if keys is None else repr(keys)


def _log_mismatches(candidate: Candidate, seen: Observation) -> Iterator[Mismatch]:
    """Yield a mismatch for each entry that a candidate cannot have logged since the last line.

    An observed log may be filtered, so a missing entry proves nothing. An entry that is present
    must have been possible: a successful restore logs no failure.
    """
    for event in checkpoint_events(seen):
        if not any(can_name(event, entry) for entry in candidate.logged):
            subject = fold(event.resource or "")
            allowed = ", ".join(sorted(map(_describe_entry, candidate.logged))) or "nothing"
            rule = RULES_BY_EVENT_ID.get(event.id)
            got = f"event {event.id}"
            yield Mismatch(
                Part.LOG, subject, None, "event log", got, f"{allowed} logged", rule=rule
            )


def _describe_entry(entry: LogEntry) -> str:
    return f"event {entry.id} about {entry.about}"
