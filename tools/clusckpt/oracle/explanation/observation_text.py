"""Describe the observation of a trace line, one fact at a time."""

from collections.abc import Iterator
from typing import Final

from clusckpt.messages.text import shortened
from clusckpt_model.registry import describe_observed
from clusckpt_spec.formats.trace import Observation, TraceLine

MAX_FACTS: Final = 40
"""The most facts that are described for one line."""


def describe_observation(line: TraceLine) -> tuple[str, ...]:
    """Return one line of text for each fact that was observed after a line's event.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> describe_observation(TraceLine(2, NodeCrash("N1"), observed=Observation({"SQL": "Failed"})))
    ('state of SQL: Failed',)
    """
    if line.observed is None:
        return ()
    facts = [
        *_state_facts(line.observed),
        *_content_facts(line.observed),
        *_other_facts(line.observed),
    ]
    shown = tuple(map(shortened, facts[:MAX_FACTS]))
    more = len(facts) - MAX_FACTS
    return (*shown, f"and {more} more") if more > 0 else shown


def _state_facts(seen: Observation) -> Iterator[str]:
    yield from (f"state of {name}: {state}" for name, state in seen.states.items())
    yield from (f"state of group {name}: {state}" for name, state in seen.groups.items())
    yield from (f"owner of {group}: {node}" for group, node in seen.owners.items())


def _content_facts(seen: Observation) -> Iterator[str]:
    for node, tree in seen.registry.items():
        yield from (f"{key} on {node}: {describe_observed(values)}" for key, values in tree.items())
    for node, containers in seen.containers.items():
        for name, keys in containers.items():
            yield f"container {name} on {node}: {keys or 'no such container'}"
    for resource, roots in seen.stored.items():
        for root, copy in roots.items():
            what = f"stored copy of {root} of {resource}"
            if not copy:
                yield f"{what}: {'no copy' if copy is None else 'a copy'}"
            for key, values in (copy or {}).items():
                yield f"{what}, key {key}: {describe_observed(values)}"


def _other_facts(seen: Observation) -> Iterator[str]:
    for resource, names in seen.checkpoints.items():
        yield f"checkpoints of {resource}: {', '.join(names) or 'none'}"
    if seen.output is not None:
        yield f"output buffer: {seen.output or 'no bytes'}"
    if seen.bytes_returned is not None:
        yield f"lpcbBytesReturned: {seen.bytes_returned}"
    for event in seen.logged or ():
        about = " ".join(name for name in (event.resource, event.about) if name)
        yield f"event log: {event.id} {about}".rstrip()
    if seen.logged == ():
        yield "event log: no related entries"
    for path, files in seen.backup_files.items():
        yield f"files of the backup at {path}: {', '.join(files) or 'none'}"
