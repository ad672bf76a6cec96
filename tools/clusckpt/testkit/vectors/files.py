"""Serialize test vectors deterministically, as one file per topic and a manifest."""

import os
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from hashlib import sha256

import msgspec

from clusckpt.testkit.vectors.bundled import MANIFEST_NAME
from clusckpt.testkit.vectors.cases import CaseGenerator, GeneratedCase, in_order, statuses
from clusckpt.testkit.vectors.exploration import VisibleResult
from clusckpt.testkit.vectors.paths import PathStep
from clusckpt.testkit.vectors.script import Topic
from clusckpt.testkit.vectors.topics import TOPICS
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.vectors import (
    VECTORS_FORMAT,
    VECTORS_MANIFEST,
    Case,
    Coverage,
    ListedFile,
    NearMiss,
    Result,
    Step,
    VectorFile,
    VectorManifest,
)
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.workers import in_parallel

STATUSES = {status.name: status.value for status in Status}
"""The numbers of the status names."""

Counts = dict[str, Counter[str]]


@dataclass(frozen=True, slots=True)
class SerializedFile:
    """A serialized vector file, with its manifest entry and coverage counts."""

    name: str
    content: bytes
    listed: ListedFile
    counts: Counts


def generated(topics: Iterable[Topic] = TOPICS) -> dict[str, bytes]:
    """Generate the topics in parallel, and return all files and the manifest by name."""
    names = [topic.name for topic in topics]
    made = dict(in_parallel(file_of, names, os.cpu_count() or 1))
    written = [made[index] for index in range(len(names))]
    files = {file.name: file.content for file in written}
    return files | {MANIFEST_NAME: manifest(written)}


def file_of(subject: str) -> SerializedFile:
    """Generate the vector file for the topic with this name."""
    (chosen,) = (topic for topic in TOPICS if topic.name == subject)
    return serialize_topic(chosen, list(CaseGenerator(chosen).cases()))


def serialize_topic(topic: Topic, cases: list[GeneratedCase]) -> SerializedFile:
    """Serialize cases as compact JSON, with one case per line."""
    places = _ObservationTable()
    entries = [_case(case, places) for case in cases]
    whole = VectorFile(VECTORS_FORMAT, topic.name, topic.title, STATUSES, topic.starts, (), ())
    head = msgspec.json.encode(whole).removesuffix(b'"observations":[],"cases":[]}')
    lists = [
        b'"observations":[\n' + b",\n".join(places.listed) + b"\n]",
        b'"cases":[\n' + b",\n".join(map(msgspec.json.encode, entries)) + b"\n]",
    ]
    content = head + b"\n" + b",\n".join(lists) + b"}\n"
    steps = sum(len(case.steps) for case in entries)
    digest = sha256(content).hexdigest()
    counts = coverage_counts(cases)
    rules = dict(sorted(counts["rules"].items()))
    listed = ListedFile(len(entries), steps, len(content), digest, rules)
    return SerializedFile(f"{topic.name}.json", content, listed, counts)


def ids_of(files: dict[str, bytes]) -> set[str]:
    """Return the IDs of all cases in generated files."""
    vectors = [content for name, content in files.items() if name != MANIFEST_NAME]
    decoded = [msgspec.json.decode(content, type=VectorFile) for content in vectors]
    return {case.id for file in decoded for case in file.cases}


def manifest(written: list[SerializedFile]) -> bytes:
    """Serialize the manifest of the files as indented JSON."""
    parts = {name: Counter[str]() for name in Coverage.__struct_fields__}
    for file in written:
        for name, counts in file.counts.items():
            parts[name] += counts
    whole = VectorManifest(
        VECTORS_MANIFEST,
        sum(file.listed.cases for file in written),
        {file.name: file.listed for file in written},
        Coverage(**{name: dict(sorted(counts.items())) for name, counts in parts.items()}),
    )
    return msgspec.json.format(msgspec.json.encode(whole), indent=1) + b"\n"


def coverage_counts(cases: list[GeneratedCase]) -> Counts:
    """Count the cases in which each rule, event, action and other item occurs."""
    facts: dict[str, Callable[[GeneratedCase], Iterable[str]]] = {
        "rules": lambda case: case.rules,
        "events": lambda case: {type(path_step.planned.event).__name__ for path_step in case.steps},
        "actions": lambda case: {note for note in case.notes if not isinstance(note, RuleID)},
        "statuses": _statuses,
        "choices": lambda case: (
            f"{name}={READINGS[case.readings[0]][AmbiguityID(name)]}" for name in case.ambiguities
        ),
        "readings": lambda case: case.readings,
        "bugs": lambda case: {bug.name for bug, replay in case.replays if replay.misses},
    }
    return {
        name: Counter(fact for case in cases for fact in of(case)) for name, of in facts.items()
    }


class _ObservationTable:
    """Assigns an index to each distinct observation in a file."""

    def __init__(self) -> None:
        self.listed: list[bytes] = []
        self._known: dict[bytes, int] = {}

    def of(self, observed: bytes) -> int:
        place = self._known.setdefault(observed, len(self.listed))
        if place == len(self.listed):
            self.listed.append(observed)
        return place


def _case(generated: GeneratedCase, places: _ObservationTable) -> Case:
    return Case(
        id=generated.id,
        title=generated.script.title,
        start=generated.script.start,
        readings=generated.readings,
        rules=generated.rules,
        steps=tuple(_step(generated, number, places) for number in range(len(generated.steps))),
        ambiguities=generated.ambiguities,
        kills=generated.kills,
        steps_without_stored=generated.steps_without_stored,
    )


def _step(generated: GeneratedCase, number: int, places: _ObservationTable) -> Step:
    path_step: PathStep = generated.steps[number]
    results = in_order(path_step)
    allowed = tuple(_result(path_step, visible, places) for visible in results)
    missed = tuple(
        NearMiss(
            statuses(miss.returned),
            places.of(miss.visible.observed),
            miss.bug.rule.value,
            miss.bug.name,
            miss.visible.listed,
            miss.visible.sizes,
        )
        for miss in generated.misses(number)
    )
    return Step(path_step.planned.event, allowed, results.index(path_step.chosen), missed)


def _result(path_step: PathStep, visible: VisibleResult, places: _ObservationTable) -> Result:
    returned = statuses(path_step.results[visible].returned)
    return Result(returned, places.of(visible.observed), visible.listed, visible.sizes)


def _statuses(case: GeneratedCase) -> set[str]:
    reached = [*path_step.results.values() for path_step in case.steps]
    return {Status(status).name for there in reached for status in there.returned}
