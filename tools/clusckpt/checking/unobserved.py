"""Find what a conforming trace left untested: unread subkeys and values, and failed writes.

This is advice, from one scan of the lines without the model. Any event that can start a resource
counts as a restore, and the nodes are not distinguished.
"""

from bisect import bisect
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from clusckpt.files.messages import counted, quoted
from clusckpt.files.trace_line import SUCCESS_OR_OMITTED, is_refused_write
from clusckpt.oracle.common import may_be_pending
from clusckpt.oracle.explanation import added_root
from clusckpt_model.logs.cluster import PENDING
from clusckpt_model.logs.moments import orders_by_time
from clusckpt_model.names import SEPARATOR, Folded, FoldedPath, fold, parse_path
from clusckpt_model.registry import canonical, key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import UNKNOWN, Header, Observation, ObservedKey, TraceLine

MAX_NAMED_SUBKEYS: Final = 5


class WriteCoverage:
    """Scans a trace. A streamed file is scanned while it is checked, to avoid parsing it again."""

    def __init__(self, header: Header, lines: Iterable[TraceLine]) -> None:
        """Read nothing yet. The check should read `lines` from this object."""
        self._header = header
        self._given = lines
        self._finished: _Scan | None = None
        self.lines = lines if isinstance(lines, Sequence) or header.skew is not None else self

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines, and scan them unless an earlier pass reached the end."""
        return iter(self._given) if self._finished else self._scanned(self._given)

    def _scanned(self, lines: Iterable[TraceLine]) -> Iterator[TraceLine]:
        scan = _Scan(self._header)
        for index, line in enumerate(lines, 1):
            scan.read(index, line)
            yield line
        self._finished = scan

    def advice(self) -> list[str]:
        """Return the sentences for the report."""
        scan = self._whole_scan()
        return [*scan.advice()] if scan else []

    def has_stored_copies(self) -> bool:
        """Return whether any line observes a stored copy."""
        scan = self._whole_scan()
        return bool(scan and scan.has_stored_copies)

    def has_pending_work(self) -> bool:
        """Return whether any line shows an unfinished start, stop or move."""
        scan = self._whole_scan()
        return bool(scan and scan.has_pending_work)

    def _whole_scan(self) -> "_Scan | None":
        if self._finished is None:
            lines = self._given
            is_timed = self._header.skew is not None or any(map(orders_by_time, lines))
            if is_timed and all(line.at is not None for line in lines):
                lines = sorted(lines, key=_time)
            for _ in self._scanned(lines):
                pass
        return self._finished


def _time(line: TraceLine) -> float:
    """Order a write after each deletion that it overlaps, because it may have survived that."""
    is_creation = isinstance(line.event, events.RegSetValueEx | events.RegCreateKeyEx)
    return (line.done if is_creation else None) or line.at or 0


def _latest(indexes: dict[FoldedPath, int], path: FoldedPath) -> int:
    """Return the greatest index of a key and its ancestors, or 0."""
    return max(indexes.get(path[:length], 0) for length in range(len(path) + 1))


class _Omission(NamedTuple):
    """A write that a read left out, with its index and that of the first restore after it."""

    written: int
    restored: int
    event: events.RegSetValueEx


_Writes = dict[Folded, tuple[int, events.RegSetValueEx]]
"""By the name of a value, its first write since a restore of its key was read, and the index."""


class _Scan:
    """The indexes of the lines at which each key was created, deleted, restored and observed."""

    def __init__(self, header: Header) -> None:
        self._platform = header.cluster.platform
        resources = header.cluster.resources
        self._groups = {fold(resource.name): fold(resource.group) for resource in resources}
        self._roots: dict[FoldedPath, set[Folded]] = defaultdict(set)
        for resource in resources:
            for root in resource.registry_checkpoints:
                self._roots[key_path(root.key, root.view, self._platform)].add(fold(resource.name))
        self._created: dict[FoldedPath, tuple[int, str]] = {}
        self._recent: dict[tuple[str, View], _Writes] = {}  # written since the last deletion
        self._writes: dict[FoldedPath, _Writes] = {}
        self._omitted: dict[FoldedPath, dict[Folded, _Omission]] = defaultdict(dict)
        self._deleted: dict[FoldedPath, int] = {}
        self._seen_keys: dict[FoldedPath, int] = {}
        self._seen_trees: dict[FoldedPath, int] = {}
        self._restores: dict[tuple[str, str], list[int]] = defaultdict(list)
        self._started: dict[Folded, int] = {}
        self._failures = self._first_failure = 0
        self.has_stored_copies = False
        self.has_pending_work = False

    def read(self, index: int, line: TraceLine) -> None:
        event = line.event
        if line.returned and is_refused_write(line):
            self._failures += 1
            self._first_failure = self._first_failure or line.number
        elif isinstance(event, (events.RegSetValueEx, events.RegCreateKeyEx)):
            self._write(index, event)
        elif isinstance(event, events.RegDeleteValue):
            path = key_path(event.key, event.view, self._platform)
            self._writes.get(path, {}).pop(fold(event.name), None)
        elif event.traits.starts != "none":
            resource = fold(getattr(event, "resource", ""))
            group = getattr(event, "group", "")
            self._restores[resource, fold(group)].append(index)
            if isinstance(event, events.Started):
                self._started[resource] = index
        elif isinstance(event, events.RegDeleteTree) and line.returned != UNKNOWN:
            self._deleted[key_path(event.key, event.view, self._platform)] = index
            self._recent.clear()
        elif isinstance(event, events.ClusterResourceControl):
            root = added_root(event, self._platform)
            if root and line.returned in SUCCESS_OR_OMITTED:
                self._roots[root].add(fold(event.resource))
        self.has_pending_work |= may_be_pending(line) or event.traits.origin == "service"
        if line.observed:
            self._observe(index, line.observed)

    def _write(self, index: int, event: events.RegSetValueEx | events.RegCreateKeyEx) -> None:
        writes = self._recent.get((event.key, event.view))
        if writes is None:
            writes = self._create(index, event.key, event.view)
        if isinstance(event, events.RegSetValueEx):
            writes.setdefault(fold(event.name), (index, event))

    def _create(self, index: int, key: str, view: View) -> _Writes:
        path = key_path(key, view, self._platform)
        if path not in self._created or self._created[path][0] < _latest(self._deleted, path):
            native = canonical(parse_path(key), view, platform=self._platform)
            self._created[path] = index, SEPARATOR.join(native)
            self._writes[path] = {}
        self._recent[key, view] = self._writes[path]
        return self._writes[path]

    def _observe(self, index: int, seen: Observation) -> None:
        self.has_stored_copies |= bool(seen.stored)
        for state in (*seen.states.values(), *seen.groups.values()):
            self.has_pending_work |= state.endswith(PENDING)
        for tree in seen.registry.values():
            for key, values in tree.items():
                is_whole = seen.whole_tree or values is None
                path = key_path(key)
                (self._seen_trees if is_whole else self._seen_keys)[path] = index
                if path in self._writes:
                    self._read_values(path, values, is_exact=is_whole or seen.exact)

    def _read_values(self, path: FoldedPath, values: ObservedKey, *, is_exact: bool) -> None:
        """Record which of the values that were written before a restore a read leaves out."""
        writes = self._writes[path]
        omitted = self._omitted[path]
        restored = []
        for name, (written, event) in writes.items():
            restores = [index for _, index in self._next_restores(path, written)]
            if not restores:  # The other writes are later still.
                break
            restored.append(name)
            if not is_exact and written > _latest(self._deleted, path):
                omitted[name] = _Omission(written, min(restores), event)
        for name in restored:
            del writes[name]
        if is_exact:
            omitted.clear()
        if values and omitted:
            for spelled in values:
                omitted.pop(fold(spelled), None)

    def _next_restores(self, path: FoldedPath, after: int) -> Iterator[tuple[Folded, int]]:
        """Yield each resource that checkpoints a key, with its first restore after an index."""
        for length in range(len(path) + 1):
            for name in self._roots.get(path[:length], ()):
                subjects = (name, ""), ("", self._groups.get(name, "")), ("", "")
                later = [
                    indexes[bisect(indexes, after)]
                    for subject in subjects
                    if (indexes := self._restores[subject]) and indexes[-1] > after
                ]
                if later:
                    yield name, min(later)

    def _restores_to_observe(self, path: FoldedPath, created: int) -> Iterator[int]:
        """Yield a subkey's first restore, and the last `Started`, which should have read it too."""
        for name, index in self._next_restores(path[:-1], created):
            yield max(index, self._started.get(name, 0))

    def advice(self) -> Iterator[str]:
        if self._failures:
            more = f" and {self._failures - 1} more" if self._failures > 1 else ""
            yield f"the write of line {self._first_failure}{more} failed, and so tested no capture"
        keys = [
            key
            for path, (created, key) in self._created.items()
            if created > _latest(self._deleted, path)
            and max(self._seen_keys.get(path, 0), _latest(self._seen_trees, path))
            < min(self._restores_to_observe(path, created), default=0)
        ]
        if keys:
            unnamed = len(keys) - MAX_NAMED_SUBKEYS
            more = f" and {unnamed} more" if unnamed > 0 else ""
            yield (
                "subkeys that were written but not observed after a restore: "
                f"{', '.join(keys[:MAX_NAMED_SUBKEYS])}{more}; to detect their loss, read the key "
                'with all its subkeys and add "whole_tree": true to the observation'
            )
        omissions = [
            omission
            for path, by_name in self._omitted.items()
            for omission in by_name.values()
            if _latest(self._seen_trees, path) < omission.restored
        ]
        if omissions:
            first = min(omissions).event
            yield (
                f"the reads after a start or move never mention "
                f"{counted(len(omissions), 'written value')} (the first is {quoted(first.name)} in "
                f"{first.key}); to detect such a loss, read all values and subkeys and add "
                '"whole_tree": true to the observation'
            )
