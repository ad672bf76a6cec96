"""Recognize a violation that a value missing from the trace header may have caused."""

from collections.abc import Iterable, Iterator
from math import inf

from clusckpt.oracle.verdict import Violation
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


def header_hint(header: Header, lines: Iterable[TraceLine], violation: Violation) -> str:
    """Return a hint if a violation shows a value that the header lacks and no line has written.

    The header's `registry` is the whole initial registry, so a value that it omits does not exist.
    Without such a value, the hint is empty.
    """
    if violation.mismatch is None:
        return ""
    known = {
        (_last_level(key), fold(name))
        for tree in header.registry.values()
        for key, values in tree.items()
        for name in values
    }
    seen = None
    first_writes: dict[tuple[str, Folded], float] = {}
    latest = inf  # the time by which a write must begin, to come before the violation
    for line in lines:
        # In a timed trace, a line further down can have come first.
        if line.number > violation.line and latest == inf:
            break
        if isinstance(line.event, RegSetValueEx):
            value = _last_level(line.event.key), fold(line.event.name)
            began = -inf if line.at is None else line.at
            first_writes[value] = min(began, first_writes.get(value, inf))
        if line.number == violation.line:
            seen = line.observed or seen
            if line.at is not None:
                latest = (line.done or line.at) + (header.skew or 0)
    known.update(value for value, began in first_writes.items() if began <= latest)
    if seen:
        for key, name in _observed_values(seen, violation.mismatch.place):
            if (_last_level(key), fold(name)) not in known:
                return (
                    f'the header has no value "{name}" in {key}, and no earlier line writes it; if '
                    'it existed before the trace began, add it to "registry" in the header'
                )
    return ""


def _last_level(key: str) -> str:
    """Return the name of a key without its path, which differs between views and aliases."""
    return fold(key.rpartition("\\")[2])


def _observed_values(seen: Observation, place: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    """Yield the key and name of each existing value in the key or stored copy of a mismatch."""
    match place:
        case ("registry", node, key):
            tree = {key: seen.registry.get(node, {}).get(key)}
        case ("stored", resource, root):
            tree = seen.stored.get(resource, {}).get(root) or {}
        case _:
            return
    for key, values in tree.items():
        yield from ((key, name) for name, data in (values or {}).items() if data is not None)
