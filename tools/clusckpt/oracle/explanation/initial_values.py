"""Recognize a violation that a value missing from the trace header may have caused."""

from collections.abc import Iterable, Iterator

from clusckpt.oracle.verdict import Violation
from clusckpt_model.names import fold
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
    is_timed = False
    for line in lines:
        # In a timed trace, a line further down can have come first.
        if line.number > violation.line and not is_timed:
            break
        if isinstance(line.event, RegSetValueEx):
            known.add((_last_level(line.event.key), fold(line.event.name)))
        if line.number == violation.line:
            seen = line.observed or seen
            is_timed = line.at is not None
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
