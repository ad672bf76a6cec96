"""Run programs under a reading, choosing one allowed observation after each event.

The choice depends only on the events so far. Programs with a common prefix therefore follow the
same path, which is computed once.
"""

from dataclasses import dataclass
from hashlib import sha256

import msgspec

from clusckpt.testkit.vectors.exploration import (
    Follower,
    Model,
    Reached,
    Seen,
    Sights,
    States,
    TooManyStates,
)
from clusckpt.testkit.vectors.script import Planned, Program
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.formats.vectors import Start


@dataclass(frozen=True, slots=True)
class Leg:
    """One step of a path: an event, its allowed results, and the result to continue from."""

    planned: Planned
    sights: Sights
    chosen: Seen

    @property
    def observed(self) -> bytes:
        """The observation that the path continues from."""
        return self.chosen.observed


class Paths:
    """Computes and caches the paths of one model from one initial state."""

    def __init__(self, model: Model, start: Start) -> None:
        """Start with an empty cache."""
        self._follower = Follower(model, start)
        self._known: dict[Program, tuple[Leg, States] | None] = {}

    def along(self, program: Program) -> tuple[Leg, ...]:
        """Return the path of a program, up to an impossible event or too many possible states."""
        legs: list[Leg] = []
        states = self._follower.begun
        for number in range(1, len(program) + 1):
            prefix = program[:number]
            if prefix not in self._known:
                self._known[prefix] = self._leg(states, prefix)
            found = self._known[prefix]
            if found is None:
                break
            legs.append(found[0])
            states = found[1]
        return tuple(legs)

    def _leg(self, states: States, prefix: Program) -> tuple[Leg, States] | None:
        try:
            found = self._follower.sights(states, prefix[-1].event)
        except TooManyStates:
            return None
        if not found:
            return None
        chosen = _chosen(found, prefix)
        return Leg(prefix[-1], found, chosen), seen_as(found, chosen.observed)


def seen_as(found: Sights, observed: bytes) -> States:
    """Return the states that produce an observation, whatever the status."""
    fitting = [one.states for sight, one in found.items() if sight.observed == observed]
    return frozenset().union(*fitting)


def _chosen(found: Sights, prefix: Program) -> Seen:
    """Choose one suitable result to continue from, by a hash of the events so far."""
    wanted = prefix[-1].state
    fitting = [one for one, reached in found.items() if _fits(one, reached, wanted)]
    ordered = sorted(fitting or found, key=_order)
    told = msgspec.json.encode([[one.event, one.state, one.draw] for one in prefix])
    return ordered[int.from_bytes(sha256(told).digest()[:4], "big") % len(ordered)]


def _fits(sight: Seen, reached: Reached, wanted: str | None) -> bool:
    if wanted is None:
        return bool(reached.settled)
    return wanted in msgspec.json.decode(sight.observed, type=Observation).states.values()


def _order(sight: Seen) -> tuple[bytes, str, tuple[int, ...]]:
    return sight.observed, repr(sight.listed), sight.sizes
