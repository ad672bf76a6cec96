"""Recognize an incident that is about a key container, which `explain` does not diagnose.

It shows the evidence, and leaves the cause open. If the user describes a lost setting, an event
1121 is only a note, unless it names the `--service` and no registry key or value is given.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from typing import Final

from clusckpt.explain.diagnosis import Incident
from clusckpt.explain.facts import Facts
from clusckpt.explain.traces import MAX_LINES
from clusckpt.files.keys.key_checks import crypto_fault
from clusckpt.files.keys.written_keys import read_key
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.importers.facts import Facts as FileFacts
from clusckpt.importers.facts import ResourceFacts, Sighting, SightingKind
from clusckpt.oracle import Judgement, JudgementKind
from clusckpt.oracle.preparation import without_refused_writes
from clusckpt_model.containers import container_id
from clusckpt_model.names import SEPARATOR, fold
from clusckpt_model.rules import Part
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import CryptGenKey

_ABOUT_KEYS: Final = re.compile(
    r"\b((en|de)?crypt|certs?\b|certificate|container|key ?pair|private key|(?<!registry )keys)",
    re.IGNORECASE,
)


def about_key(key: str, files: Sequence[FileFacts], traces: Sequence[TraceFile]) -> list[str]:
    """Return why `--key` is a container, which it may name in full or by its parts."""
    listed = [*facts.resources for facts in files]
    traced = (*trace.header.cluster.resources for trace in traces)
    holders: list[ResourceFacts | Resource] = [*listed, *traced]
    roots = (root.key for holder in holders for root in holder.registry_checkpoints)
    if fold(read_key(key).key) in map(fold, roots):
        return []
    key = key.strip()
    evidence = [
        f"{holder.name} has a checkpoint on the key container {given}."
        for holder in holders
        for given in holder.crypto_checkpoints
        if key and container_id(key) in _spellings(given)
    ]
    sightings = (*facts.sightings for facts in files)
    named = {fold(entry.about) for entry in sightings if entry.event == CRYPTO_RESTORE_FAILED}
    if key and fold(key) in named:
        evidence.append(f"Event {CRYPTO_RESTORE_FAILED} names {key} as a key container.")
    if not (evidence or crypto_fault(key)):
        evidence.append(f"{key} is the name of a key container.")
    return [*dict.fromkeys(evidence)]


def _spellings(container: str) -> set[str]:
    _, provider, name = fold(container).split(SEPARATOR, 2)
    return {container_id(container), provider, name, f"{provider}{SEPARATOR}{name}"}


def _sightings(incident: Incident, files: Sequence[FileFacts]) -> Iterator[Sighting]:
    """Yield the events of the files, except those about another role."""
    members = {fold(member.name) for member in incident.topology.members}
    for facts in files:
        for entry in facts.sightings:
            if not (incident.names.service and entry.resource) or fold(entry.resource) in members:
                yield entry


def _failed_restores(sightings: Iterable[Sighting]) -> list[str]:
    sentences = (
        f"Event {entry.event} shows that the keys of {entry.resource or 'a resource'} were not "
        f"restored to the container {entry.about or 'that it names'}."
        for entry in sightings
        if entry.event == CRYPTO_RESTORE_FAILED
    )
    return [*dict.fromkeys(sentences)]


def describes_setting(facts: Facts, text: str | None) -> bool:
    """Return whether the user has given facts, or a text that does not suggest a container."""
    return bool(facts.known() or (text and not _ABOUT_KEYS.search(text)))


def losses(
    incident: Incident,
    files: Sequence[FileFacts],
    traces: Sequence[TraceFile],
    verdict_of: Callable[[TraceFile], Judgement],
    *,
    service: str,
    is_described: bool,
) -> list[str]:
    """Return what the files show of lost keys, if that may be the user's incident.

    A System log often has an event 1121 that has nothing to do with it. So if the user has
    described a loss, an event counts only if it names the `service` that the user named.
    """
    sightings = _sightings(incident, files)
    if is_described:
        named = {fold(service), fold(incident.names.service)} if service else set()
        sightings = (entry for entry in sightings if fold(entry.resource) in named)
    in_traces = (*_in_trace(trace, verdict_of) for trace in traces)
    return [*dict.fromkeys((*_failed_restores(sightings), *in_traces))]


def notes(files: Sequence[FileFacts]) -> list[str]:
    """Return a note on each event 1121, for the diagnosis of a registry value."""
    sightings = (*facts.sightings for facts in files)
    return [f"{text} This diagnosis does not cover that." for text in _failed_restores(sightings)]


def shows_registry_loss(incident: Incident, files: Sequence[FileFacts]) -> bool:
    """Return whether the files can show a lost registry value too."""
    has_failure = any(
        entry.kind is not SightingKind.SAVED and entry.event != CRYPTO_RESTORE_FAILED
        for entry in _sightings(incident, files)
    )
    # Only exports that differ show a loss, and those give the incident its key.
    names = incident.names
    return bool(incident.observed or names.key or names.setting) or has_failure


def _in_trace(trace: TraceFile, verdict_of: Callable[[TraceFile], Judgement]) -> Iterator[str]:
    lines = [*without_refused_writes(trace.header, [*islice(trace.lines, MAX_LINES)])]
    generated = {}
    for line in lines:
        if isinstance(line.event, CryptGenKey) and has_succeeded(line):
            generated[fold(line.event.node), container_id(line.event.container)] = line.event.keys
        if line.observed is None:
            continue
        if any(entry.id == CRYPTO_RESTORE_FAILED for entry in line.observed.logged or ()):
            yield f"Line {line.number} of the trace logs a failed restore of a key container."
        for node, containers in line.observed.containers.items():
            for name, keys in containers.items():
                place = fold(node), container_id(name)
                if generated.get(place, keys) != keys:
                    del generated[place]
                    yield f"At line {line.number} of the trace, {name} on {node} has lost its keys."
    if any(line.observed and line.observed.containers for line in lines):
        verdict = verdict_of(trace)
        wrong = verdict.deciding_report.violation
        verb = "violates" if verdict.kind is JudgementKind.VIOLATES else "may violate"
        if wrong and wrong.mismatch and wrong.mismatch.part is Part.CONTAINER:
            yield f"Line {wrong.line} of the trace {verb} {wrong.rule}: {wrong.comparison}."
