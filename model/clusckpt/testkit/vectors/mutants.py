"""Replay a vector's path on mutants of the model: planted bugs and other ambiguity choices."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache

from clusckpt.core.rules import Rulebook, rulebook
from clusckpt.testkit.planted import GALLERY, PlantedBug
from clusckpt.testkit.vectors.exploration import (
    Follower,
    Model,
    Seen,
    Sights,
    States,
    TooManyStates,
)
from clusckpt.testkit.vectors.paths import Leg, seen_as
from clusckpt.testkit.vectors.script import Program
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.vectors import Start
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

MOST_MISSES = 2
"""The maximum number of near misses to record per bug and event."""


@dataclass(frozen=True, slots=True)
class Miss:
    """A near miss: a result that a planted bug produces and the rules forbid."""

    bug: PlantedBug
    sight: Seen
    returned: tuple[Status, ...]


@dataclass(frozen=True, slots=True)
class Held:
    """The result of replaying a path on a planted bug, with its near misses by step number.

    `killed` is true if the bug fails the vector whichever nondeterministic choices it makes.
    """

    misses: dict[int, tuple[Miss, ...]]
    killed: bool


class Rival:
    """A mutant model that replays paths of the correct model from one initial state."""

    def __init__(self, model: Model, start: Start) -> None:
        """Start with an empty cache."""
        self._follower = Follower(model, start)
        self._known: dict[Program, Sights | None] = {}

    def sights(self, legs: tuple[Leg, ...]) -> Iterator[Sights | None]:
        """Yield the mutant's possible results at each step, or None where it cannot follow."""
        states = self._follower.begun
        for number, leg in enumerate(legs, start=1):
            prefix = tuple(one.planned for one in legs[:number])
            if prefix not in self._known:
                self._known[prefix] = self._after(states, leg)
            found = self._known[prefix]
            yield found
            states = frozenset() if found is None else seen_as(found, leg.observed)
            if not states:
                return

    def _after(self, states: States, leg: Leg) -> Sights | None:
        try:
            return self._follower.sights(states, leg.planned.event) or None
        except TooManyStates:
            return None


def differs(rival: Rival, legs: tuple[Leg, ...]) -> bool:
    """Return whether a mutant allows different results at any step of a path."""
    for leg, found in zip(legs, rival.sights(legs), strict=False):
        if found is None or _told(found) != _told(leg.sights):
            return True
    return False


def held(bug: PlantedBug, rival: Rival, legs: tuple[Leg, ...]) -> Held:
    """Replay a path on a planted bug and collect its forbidden results."""
    misses: dict[int, tuple[Miss, ...]] = {}
    certain = True
    for number, (leg, found) in enumerate(zip(legs, rival.sights(legs), strict=False)):
        ends = _ends(found or {})
        told = list(_missed(bug, leg, found or {}, ends))[:MOST_MISSES]
        if told:
            misses[number] = tuple(told)
        wrong = {one: _forbidden(leg.sights, one, returned) for one, returned in ends.items()}
        if ends and all(wrong[one] == returned for one, returned in ends.items()):
            return Held(misses, certain)
        others = [one for one in ends if not wrong[one] and one.observed != leg.observed]
        certain = certain and not others
    return Held(misses, killed=False)


@cache
def other_choices(reading: Reading, ambiguity: AmbiguityID) -> tuple[Rulebook, ...]:
    """Return one rulebook for each alternative choice in an ambiguity."""
    others = [one.name for one in AMBIGUITIES[ambiguity].choices if one.name != reading[ambiguity]]
    return tuple(
        rulebook(replace(reading, choices={**reading.choices, ambiguity: other}))
        for other in others
    )


def bugs_against(rules: frozenset[RuleID], readings: frozenset[str]) -> list[PlantedBug]:
    """Return the planted bugs that violate one of these rules under one of these readings."""
    return [bug for bug in GALLERY if bug.rule in rules and bug.judged_by.name in readings]


def _missed(
    bug: PlantedBug, leg: Leg, found: Sights, ends: dict[Seen, tuple[Status, ...]]
) -> Iterator[Miss]:
    """Yield the forbidden results: first those of settled states, then intermediate ones."""
    ways = {one: tuple(sorted(reached.returned)) for one, reached in found.items()}
    for returned in (ends, {one: ways[one] for one in ways if one not in ends}):
        for sight, statuses in sorted(returned.items(), key=_order):
            wrong = _forbidden(leg.sights, sight, statuses)
            if wrong:
                yield Miss(bug, sight, wrong)


def _ends(found: Sights) -> dict[Seen, tuple[Status, ...]]:
    """Return the results with nothing pending, or all results if none settles."""
    settled = {one: tuple(sorted(reached.settled)) for one, reached in found.items()}
    ends = {one: returned for one, returned in settled.items() if returned}
    return ends or {one: tuple(sorted(reached.returned)) for one, reached in found.items()}


def _forbidden(allowed: Sights, sight: Seen, returned: tuple[Status, ...]) -> tuple[Status, ...]:
    there = allowed.get(sight)
    right: frozenset[Status] = frozenset() if there is None else there.returned
    return tuple(one for one in returned if not any(good.satisfied_by(one) for good in right))


def _told(found: Sights) -> dict[Seen, frozenset[Status]]:
    return {one: reached.returned for one, reached in found.items()}


def _order(entry: tuple[Seen, tuple[Status, ...]]) -> tuple[bytes, str, tuple[Status, ...]]:
    sight, returned = entry
    return sight.observed, repr((sight.listed, sight.sizes)), returned
