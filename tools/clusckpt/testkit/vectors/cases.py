"""Build test vectors: run each script under every reading, and compare it with mutants."""

from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import sha256
from typing import Any, Literal

import msgspec

from clusckpt.testkit.planted import GALLERY, PlantedBug
from clusckpt.testkit.vectors.exploration import Model, Note, VisibleResult
from clusckpt.testkit.vectors.mutants import (
    BugReplay,
    Miss,
    Mutant,
    bugs_against,
    differs,
    other_choices,
    replay_bug,
)
from clusckpt.testkit.vectors.paths import Paths, PathStep, with_harmless_captures
from clusckpt.testkit.vectors.script import Script, Topic
from clusckpt_model.rules import rulebook
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.vectors import Start
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RuleID

ID_DIGITS = 12

Returned = int | Literal["failing"]
"""A status as written in a vector file."""


@dataclass(frozen=True, slots=True)
class GeneratedCase:
    """A generated test vector, before its observations are replaced by indexes into a file."""

    id: str
    script: Script
    readings: tuple[str, ...]
    steps: tuple[PathStep, ...]
    ambiguities: tuple[str, ...]
    replays: tuple[tuple[PlantedBug, BugReplay], ...]
    steps_without_stored: int = 0

    @property
    def kills(self) -> tuple[str, ...]:
        """The planted bugs that fail the case."""
        return tuple(bug.name for bug, replay in self.replays if replay.killed)

    @property
    def notes(self) -> frozenset[Note]:
        """The rules and actions that apply along the chosen path."""
        ways = [
            reached.notes
            for step in self.steps
            for visible, reached in step.results.items()
            if visible.observed == step.observed
        ]
        return frozenset().union(*ways)

    @property
    def rules(self) -> tuple[str, ...]:
        """The rules that determine the results, and those that a near miss violates."""
        broken = {bug.rule for bug, replay in self.replays if replay.misses}
        found = self.notes | broken
        return tuple(rule.value for rule in RuleID if rule in found)

    def misses(self, number: int) -> list[Miss]:
        """Return the distinct near misses at a step."""
        known: dict[tuple[VisibleResult, tuple[Status, ...]], Miss] = {}
        for _, replay in self.replays:
            for miss in replay.misses.get(number, ()):
                known.setdefault((miss.visible, miss.returned), miss)
        return list(known.values())


class CaseGenerator:
    """Generates the test vectors of one topic."""

    def __init__(self, topic: Topic) -> None:
        """Start with empty caches."""
        self._topic = topic
        self._paths: dict[tuple[str, str], Paths] = {}
        self._mutants: dict[tuple[object, ...], Mutant] = {}

    def cases(self) -> Iterator[GeneratedCase]:
        """Yield each distinct case, in the order of the scripts and readings."""
        known: set[str] = set()
        for script in self._topic.scripts:
            for steps, readings in self._distinct_paths(script):
                identity = case_id(self._topic.name, self._start(script), steps)
                if identity not in known:
                    known.add(identity)
                    yield self._case(identity, script, readings, steps)

    def _start(self, script: Script) -> Start:
        return self._topic.starts[script.start]

    def _distinct_paths(self, script: Script) -> list[tuple[tuple[PathStep, ...], tuple[str, ...]]]:
        """Return the distinct paths of a script, each with the readings that produce it."""
        found: dict[bytes, tuple[tuple[PathStep, ...], list[str]]] = {}
        for name in READINGS:
            steps = self._along(script, name)
            if len(steps) == len(script.program):
                found.setdefault(content(steps), (steps, []))[1].append(name)
        return [(steps, tuple(names)) for steps, names in found.values()]

    def _along(self, script: Script, reading: str) -> tuple[PathStep, ...]:
        key = script.start, reading
        if key not in self._paths:
            model = Model(rulebook(READINGS[reading]), is_noted=True)
            self._paths[key] = Paths(model, self._start(script))
        return self._paths[key].along(script.program)

    def _case(
        self, identity: str, script: Script, readings: tuple[str, ...], steps: tuple[PathStep, ...]
    ) -> GeneratedCase:
        bugs = bugs_against(self._topic.rules, frozenset(readings))
        return GeneratedCase(
            identity,
            script,
            readings,
            steps,
            tuple(self._ambiguities(script, readings[0], steps)),
            tuple((bug, self._replay(bug, script, steps)) for bug in bugs),
            min(self._paths[script.start, name].steps_without_stored(steps) for name in readings),
        )

    def _replay(self, bug: PlantedBug, script: Script, steps: tuple[PathStep, ...]) -> BugReplay:
        model = Model(bug.rulebook, bug.behaviour)
        return replay_bug(
            bug, self._mutant(model, script, bug.judged_by.name, GALLERY.index(bug)), steps
        )

    def _ambiguities(
        self, script: Script, reading: str, steps: tuple[PathStep, ...]
    ) -> Iterator[str]:
        for ambiguity in self._topic.ambiguities:
            books = other_choices(READINGS[reading], ambiguity)
            rivals = [
                self._mutant(
                    with_harmless_captures(Model(book)), script, reading, ambiguity, number
                )
                for number, book in enumerate(books)
            ]
            if any(differs(rival, steps) for rival in rivals):
                yield ambiguity.value

    def _mutant(self, model: Model, script: Script, *key: object) -> Mutant:
        key = script.start, *key
        if key not in self._mutants:
            self._mutants[key] = Mutant(model, self._start(script))
        return self._mutants[key]


def case_id(file: str, start: Start, steps: tuple[PathStep, ...]) -> str:
    """Return the ID of a case. It is a hash of the contents, so its meaning never changes."""
    data = file.encode() + msgspec.json.encode(start) + content(steps)
    return sha256(data).hexdigest()[:ID_DIGITS]


def content(steps: tuple[PathStep, ...]) -> bytes:
    """Serialize the events and allowed results of a path as JSON."""
    return msgspec.json.encode([_step_content(step) for step in steps])


def _step_content(step: PathStep) -> list[Any]:
    allowed = [
        [
            statuses(step.results[visible].returned),
            visible.observed.decode(),
            visible.listed,
            visible.sizes,
        ]
        for visible in in_order(step)
    ]
    return [step.planned.event, allowed, step.observed.decode()]


def in_order(step: PathStep) -> list[VisibleResult]:
    """Return the allowed results of a step in a deterministic order."""
    return sorted(
        step.results, key=lambda visible: (visible.observed, repr((visible.listed, visible.sizes)))
    )


def statuses(returned: frozenset[Status] | tuple[Status, ...]) -> tuple[Returned, ...]:
    """Convert statuses to their form in a vector file.

    >>> statuses((Status.ERROR_SUCCESS, Status.UNSPECIFIED_FAILURE))
    (0, 'failing')
    """
    numbers = sorted(int(status) for status in returned if status is not Status.UNSPECIFIED_FAILURE)
    return (
        (*numbers, "failing") if any(status.is_any_failure for status in returned) else (*numbers,)
    )
