"""Find the data that a trace shows in a place where the program did not write it.

Only a capture or a restore can have put it there, so a wrong one would have changed the response.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Observation, ObservedTree, TraceLine
from clusckpt_spec.formats.values import WrittenValue

_Values = dict[Folded, WrittenValue]
_Holder = str | tuple[str, str]
"""A node, or the resource and the root of a stored copy."""

_Known = dict[tuple[_Holder, FoldedPath], _Values | None]


class Transfer(NamedTuple):
    """A key that was created, changed or deleted in a registry or a stored copy.

    `line` is the index of the line that shows it, and `values` has the values that are new there.
    """

    line: int
    key: FoldedPath
    values: Mapping[Folded, WrittenValue]
    is_empty: bool


def transfers(start: ResetParams, lines: Sequence[TraceLine]) -> Iterator[Transfer]:
    """Yield each key whose observation differs from what was written or last observed there."""
    known: _Known = {}
    for node, tree in start.registry.items():
        for key, written in tree.items():
            _write(known, node, key_path(key), written)
    latest: dict[_Holder, ObservedTree] = {}
    for index, line in enumerate(lines):
        event = line.event
        writer = event.node if isinstance(event, events.RegistryWrite) else None
        latest.pop(writer or "", None)
        if isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx) and has_succeeded(line):
            data = {event.name: event.value} if isinstance(event, events.RegSetValueEx) else {}
            _write(known, event.node, key_path(event.key, event.view, start.cluster.platform), data)
        for holder, seen in _trees(line.observed or Observation()):
            previous = latest.get(holder, {})
            latest[holder] = seen
            for key, named in seen.items():
                if key in previous and previous[key] == named:
                    continue
                path = key_path(key)
                before = known.get((holder, path))
                after = _present(named)
                known[holder, path] = after
                if before != after and holder != writer:
                    old = before or {}
                    new = {
                        name: data for name, data in (after or {}).items() if old.get(name) != data
                    }
                    yield Transfer(index, path, new, is_empty=after == {})


def _write(known: _Known, node: str, path: FoldedPath, values: Mapping[str, WrittenValue]) -> None:
    for length in range(1, len(path) + 1):
        present = known[node, path[:length]] = known.get((node, path[:length])) or {}
    present.update((fold(name), value) for name, value in values.items())


def _trees(seen: Observation) -> Iterator[tuple[_Holder, ObservedTree]]:
    yield from seen.registry.items()
    for resource, copies in seen.stored.items():
        yield from (((resource, root), tree or {}) for root, tree in copies.items())


def _present(named: Mapping[str, WrittenValue | None] | None) -> _Values | None:
    if named is None:
        return None
    return {fold(name): value for name, value in named.items() if value is not None}
