"""Recognize a violation that a value missing from the trace header may have caused."""

from collections.abc import Iterable, Iterator

from clusckpt.core.names import fold
from clusckpt.oracle.verdict import Violation
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


def header_hint(header: Header, lines: Iterable[TraceLine], violation: Violation) -> str:
    """Return a hint if a violation shows a value that the header lacks and no line has written.

    The header's `registry` is the whole initial registry, so a value that it omits does not exist.
    Without such a value, the hint is empty.
    """
    known = {
        (_last_level(key), fold(name))
        for tree in header.registry.values()
        for key, values in tree.items()
        for name in values
    }
    for line in lines:
        if line.number > violation.line:
            break
        if isinstance(line.event, RegSetValueEx):
            known.add((_last_level(line.event.key), fold(line.event.name)))
        if line.number < violation.line or line.observed is None:
            continue
        for place, key, name in _observed_values(line.observed):
            if violation.got.startswith(place) and (_last_level(key), fold(name)) not in known:
                return (
                    f'the header has no value "{name}" in {key}, and no earlier line writes it; if '
                    'it existed before the trace began, add it to "registry" in the header'
                )
    return ""


def _last_level(key: str) -> str:
    """Return the name of a key without its path, which differs between views and aliases."""
    return fold(key.rpartition("\\")[2])


def _observed_values(seen: Observation) -> Iterator[tuple[str, str, str]]:
    """Yield the key and name of each existing value, after the place as a violation names it."""
    keys = [
        (f"{key} on {node}: ", key, values)
        for node, tree in seen.registry.items()
        for key, values in tree.items()
    ]
    keys += [
        (f"stored copy of {root} of {resource}", key, values)
        for resource, roots in seen.stored.items()
        for root, tree in roots.items()
        for key, values in (tree or {}).items()
    ]
    for place, key, values in keys:
        yield from ((place, key, name) for name, data in (values or {}).items() if data is not None)
