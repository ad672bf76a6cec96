"""The least that a passing run must show: a written value that followed its resource."""

from collections import defaultdict
from collections.abc import Collection, Iterator

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.formats.trace import Observation, Trace

_Entry = tuple[Folded, Folded, object]
"""A key, a value name and data. For a key container, the key is empty."""

_MOVES = (events.MoveClusterGroup, events.NodeCrash)


def shows_moved_write(trace: Trace) -> bool:
    """Return whether a value is written, and read on another node after a move or a failover.

    A node that had the same data from the start, or from a write of its own, shows nothing.
    """
    origins = defaultdict[_Entry, set[Folded]](set)
    start = Observation(registry=trace.header.registry, containers=trace.header.containers)  # type: ignore[arg-type]
    for node, entry in _entries(start):
        origins[entry].add(node)
    written: set[_Entry] = set()
    moved: set[_Entry] = set()
    for line in trace.lines:
        event = line.event
        if isinstance(event, events.RegSetValueEx | events.CryptGenKey) and has_succeeded(line):
            entry = _written_entry(event)
            origins[entry].add(fold(event.node))
            written.add(entry)
        elif isinstance(event, _MOVES) and has_succeeded(line):
            moved |= written
        seen = _entries(line.observed) if line.observed and moved else ()
        if any(entry in moved and node not in origins[entry] for node, entry in seen):
            return True
    return False


def _written_entry(write: events.RegSetValueEx | events.CryptGenKey) -> _Entry:
    if isinstance(write, events.CryptGenKey):
        return Folded(""), fold(write.container), write.keys
    return fold(write.key), fold(write.name), write.value


def _entries(seen: Observation) -> Iterator[tuple[Folded, _Entry]]:
    for node, tree in seen.registry.items():
        for key, values in tree.items():
            for name, data in (values or {}).items():
                yield fold(node), (fold(key), fold(name), data)
    for node, containers in seen.containers.items():
        for name, keys in containers.items():
            yield fold(node), (Folded(""), fold(name), keys)


def why_no_write_moved(
    capabilities: Capabilities, accepted: Collection[type[events.AnyEvent]], made: Collection[str]
) -> str:
    """Return the reason for an undecided run, with the calls or the observation that it lacks.

    `accepted` are the calls that the system supports, and `made` the names of those that it got.
    """
    needed = ([events.RegSetValueEx], [events.OnlineClusterResource], _MOVES)
    needs = [
        f"a successful {' or '.join(call.__name__ for call in calls)}"
        for calls in needed
        if not any(call in accepted for call in calls)
    ]
    if "registry" not in capabilities.observes:
        needs.append('"registry" in `observes`')
    if capabilities.nodes == 1:
        needs.append("a second node")
    reason = "no written value was read on another node after a move or a failover"
    if needs:
        return f"{reason}; that needs {', and '.join(needs)}"
    if events.MoveClusterGroup not in accepted and events.NodeCrash.__name__ not in made:
        return f"{reason}; without MoveClusterGroup, that needs a suite that may crash a node"
    return f"{reason}; allow more programs, cases or values, and report each node's registry"
