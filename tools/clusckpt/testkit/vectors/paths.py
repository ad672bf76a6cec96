"""Run programs under a reading, choosing one allowed observation after each event.

The choice depends only on the events so far. Programs with a common prefix therefore follow the
same path, which is computed once.
"""

from dataclasses import dataclass, replace
from functools import cache
from hashlib import sha256

import msgspec

from clusckpt.testkit.vectors.exploration import (
    Explorer,
    Model,
    Reached,
    Results,
    States,
    TooManyStates,
    VisibleResult,
)
from clusckpt.testkit.vectors.script import PlannedEvent, Program
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.formats.vectors import Start


@dataclass(frozen=True, slots=True)
class PathStep:
    """One step of a path: an event, its allowed results, and the result to continue from."""

    planned: PlannedEvent
    results: Results
    chosen: VisibleResult

    @property
    def observed(self) -> bytes:
        """The observation that the path continues from."""
        return self.chosen.observed


def with_harmless_captures(model: Model) -> Model:
    """Allow the first copy of a root at any time while it is online, as `conform` does."""
    return replace(model, rules=replace(model.rules, harmless_captures=True))


class Paths:
    """Computes and caches the paths of one model from one initial state.

    A harmless capture is allowed, but no path goes on from one, because few systems make it.
    """

    def __init__(self, model: Model, start: Start) -> None:
        """Start with an empty cache."""
        self._explorers = Explorer(model, start), Explorer(with_harmless_captures(model), start)
        self._known: dict[Program, tuple[PathStep, list[States]] | None] = {}

    def along(self, program: Program) -> tuple[PathStep, ...]:
        """Return the path of a program, up to an impossible event or too many possible states."""
        steps: list[PathStep] = []
        states = [explorer.initial for explorer in self._explorers]
        for number in range(1, len(program) + 1):
            prefix = program[:number]
            if prefix not in self._known:
                self._known[prefix] = self._leg(states, prefix)
            found = self._known[prefix]
            if found is None:
                break
            steps.append(found[0])
            states = found[1]
        return tuple(steps)

    def steps_without_stored(self, steps: tuple[PathStep, ...]) -> int:
        """Count the first steps of a path whose results are complete if `stored` is not observed.

        After a write, such an observer cannot tell a capture from none. If the path goes on from
        the capture, and a crash follows, the old value is a further result. After a stop it is not.
        """
        explorer = self._explorers[1]
        states = explorer.initial
        for count, step in enumerate(steps):
            try:
                found = explorer.results(states, step.planned.event)
            except TooManyStates:
                return count
            if not _answers(found) <= _answers(step.results):
                return count
            chosen = _without_stored(step.observed)
            alike = (found[own].states for own in found if _without_stored(own.observed) == chosen)
            states = frozenset().union(*alike)
        return len(steps)

    def _leg(self, states: list[States], prefix: Program) -> tuple[PathStep, list[States]] | None:
        try:
            usual, allowed = (
                explorer.results(own, prefix[-1].event)
                for explorer, own in zip(self._explorers, states, strict=True)
            )
        except TooManyStates:
            return None
        if not usual:
            return None
        chosen = _chosen(usual, prefix)
        after = [states_observed_as(found, chosen.observed) for found in (usual, allowed)]
        return PathStep(prefix[-1], allowed, chosen), after


@cache
def _without_stored(observed: bytes) -> bytes:
    seen = msgspec.json.decode(observed, type=Observation)
    return msgspec.json.encode(msgspec.structs.replace(seen, stored={}))


def _answers(found: Results) -> set[tuple[Status, VisibleResult]]:
    return {
        (status, replace(visible, observed=_without_stored(visible.observed)))
        for visible, reached in found.items()
        for status in reached.returned
    }


def states_observed_as(found: Results, observed: bytes) -> States:
    """Return the states that produce an observation, whatever the status."""
    fitting = [visible.states for sight, visible in found.items() if sight.observed == observed]
    return frozenset().union(*fitting)


def _chosen(found: Results, prefix: Program) -> VisibleResult:
    """Choose one suitable result to continue from, by a hash of the events so far."""
    wanted = prefix[-1].state
    fitting = [visible for visible, reached in found.items() if _fits(visible, reached, wanted)]
    ordered = sorted(fitting or found, key=_order)
    encoded = msgspec.json.encode(
        [[planned.event, planned.state, planned.draw] for planned in prefix]
    )
    return ordered[int.from_bytes(sha256(encoded).digest()[:4], "big") % len(ordered)]


def _fits(visible: VisibleResult, reached: Reached, wanted: str | None) -> bool:
    if wanted is None:
        return bool(reached.settled)
    return wanted in msgspec.json.decode(visible.observed, type=Observation).states.values()


def _order(visible: VisibleResult) -> tuple[bytes, str, tuple[int, ...]]:
    return visible.observed, repr(visible.listed), visible.sizes
