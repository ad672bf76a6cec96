"""Replay a vector's path on mutants of the model: planted bugs and other ambiguity choices."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache

from clusckpt.testkit.planted import GALLERY, PlantedBug
from clusckpt.testkit.vectors.exploration import (
    Explorer,
    Model,
    Results,
    States,
    TooManyStates,
    VisibleResult,
)
from clusckpt.testkit.vectors.paths import PathStep, states_observed_as
from clusckpt.testkit.vectors.script import Program
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.vectors import Start
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

MAX_NEAR_MISSES = 2
"""The maximum number of near misses to record per bug and event."""


@dataclass(frozen=True, slots=True)
class Miss:
    """A near miss: a result that a planted bug produces and the rules forbid."""

    bug: PlantedBug
    visible: VisibleResult
    returned: tuple[Status, ...]


@dataclass(frozen=True, slots=True)
class BugReplay:
    """The result of replaying a path on a planted bug, with its near misses by step number.

    `killed` is true if the bug fails the vector whichever nondeterministic choices it makes.
    """

    misses: dict[int, tuple[Miss, ...]]
    killed: bool


class Mutant:
    """A mutant model that replays paths of the correct model from one initial state."""

    def __init__(self, model: Model, start: Start) -> None:
        """Start with an empty cache."""
        self._explorer = Explorer(model, start)
        self._known: dict[Program, Results | None] = {}

    def results(self, steps: tuple[PathStep, ...]) -> Iterator[Results | None]:
        """Yield the mutant's possible results at each step, or None where it cannot follow."""
        states = self._explorer.initial
        for number, step in enumerate(steps, start=1):
            prefix = tuple(earlier.planned for earlier in steps[:number])
            if prefix not in self._known:
                self._known[prefix] = self._after(states, step)
            found = self._known[prefix]
            yield found
            states = frozenset() if found is None else states_observed_as(found, step.observed)
            if not states:
                return

    def _after(self, states: States, step: PathStep) -> Results | None:
        try:
            return self._explorer.results(states, step.planned.event) or None
        except TooManyStates:
            return None


def differs(mutant: Mutant, steps: tuple[PathStep, ...]) -> bool:
    """Return whether a mutant allows different results at any step of a path."""
    for step, found in zip(steps, mutant.results(steps), strict=False):
        if found is None or _statuses_by_result(found) != _statuses_by_result(step.results):
            return True
    return False


def replay_bug(bug: PlantedBug, mutant: Mutant, steps: tuple[PathStep, ...]) -> BugReplay:
    """Replay a path on a planted bug and collect its forbidden results."""
    misses: dict[int, tuple[Miss, ...]] = {}
    certain = True
    for number, (step, found) in enumerate(zip(steps, mutant.results(steps), strict=False)):
        ends = _settled_results(found or {})
        near_misses = list(_missed(bug, step, found or {}, ends))[:MAX_NEAR_MISSES]
        if near_misses:
            misses[number] = tuple(near_misses)
        wrong = {
            visible: _forbidden(step.results, visible, returned)
            for visible, returned in ends.items()
        }
        if ends and all(wrong[visible] == returned for visible, returned in ends.items()):
            return BugReplay(misses, certain)
        others = [
            visible for visible in ends if not wrong[visible] and visible.observed != step.observed
        ]
        certain = certain and not others
    return BugReplay(misses, killed=False)


@cache
def other_choices(reading: Reading, ambiguity: AmbiguityID) -> tuple[Rulebook, ...]:
    """Return one rulebook for each alternative choice in an ambiguity."""
    others = [
        option.name
        for option in AMBIGUITIES[ambiguity].choices
        if option.name != reading[ambiguity]
    ]
    return tuple(
        rulebook(replace(reading, choices={**reading.choices, ambiguity: other}))
        for other in others
    )


def bugs_against(rules: frozenset[RuleID], readings: frozenset[str]) -> list[PlantedBug]:
    """Return the planted bugs that violate one of these rules under one of these readings."""
    return [bug for bug in GALLERY if bug.rule in rules and bug.judged_by.name in readings]


def _missed(
    bug: PlantedBug, step: PathStep, found: Results, ends: dict[VisibleResult, tuple[Status, ...]]
) -> Iterator[Miss]:
    """Yield the forbidden results: first those of settled states, then intermediate ones."""
    ways = {visible: tuple(sorted(reached.returned)) for visible, reached in found.items()}
    for returned in (ends, {visible: ways[visible] for visible in ways if visible not in ends}):
        for visible, statuses in sorted(returned.items(), key=_order):
            wrong = _forbidden(step.results, visible, statuses)
            if wrong:
                yield Miss(bug, visible, wrong)


def _settled_results(found: Results) -> dict[VisibleResult, tuple[Status, ...]]:
    """Return the results with nothing pending, or all results if none settles."""
    settled = {visible: tuple(sorted(reached.settled)) for visible, reached in found.items()}
    ends = {visible: returned for visible, returned in settled.items() if returned}
    return ends or {visible: tuple(sorted(reached.returned)) for visible, reached in found.items()}


def _forbidden(
    allowed: Results, visible: VisibleResult, returned: tuple[Status, ...]
) -> tuple[Status, ...]:
    there = allowed.get(visible)
    right: frozenset[Status] = frozenset() if there is None else there.returned
    return tuple(
        status for status in returned if not any(good.satisfied_by(status) for good in right)
    )


def _statuses_by_result(found: Results) -> dict[VisibleResult, frozenset[Status]]:
    return {visible: reached.returned for visible, reached in found.items()}


def _order(
    entry: tuple[VisibleResult, tuple[Status, ...]],
) -> tuple[bytes, str, tuple[Status, ...]]:
    visible, returned = entry
    return visible.observed, repr((visible.listed, visible.sizes)), returned
