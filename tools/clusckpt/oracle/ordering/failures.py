"""What the search of `linearizability` learns: descriptions of states that have no run."""

from collections import deque
from collections.abc import Iterable
from typing import NamedTuple

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.ordering.reasons import facts_before
from clusckpt_model.logs.actions import Action, State, Test, Var

Move = tuple[int | None, Action]
"""An action with the index of its moment, or with None for a hidden step."""


class Failure(NamedTuple):
    """No run exists from a state with these facts, in which these lines remain or were taken."""

    facts: tuple[Test, ...]
    remaining: frozenset[int]
    taken: frozenset[int]
    observed: frozenset[tuple[int, Var]]
    guards: frozenset[str]


class FailureReason:
    """A failure that is being established, with the moves and facts that are still to examine."""

    def __init__(self, state: State, first: int) -> None:
        """Start without facts. `first` is the index of the first line that remains."""
        self.state = state
        self.first = first
        self.facts = dict[Test, None]()
        self.remaining = {first}
        self.taken = set[int]()
        self.observed = set[tuple[int, Var]]()
        self.tried = set[int]()
        self.inferred = deque[Move]()  # They come last, so that a report has none without need.
        self.relevant = set[Var]()
        self.guards = set[str]()
        self.moves = deque[Move]()
        self.new_facts = deque[Test]()
        self.facts_for_writes = list[Test]()

    def add(self, facts: Iterable[Test]) -> None:
        """Add facts, and queue the new ones to be examined."""
        for fact in facts:
            if fact not in self.facts:
                self.facts[fact] = None
                self.new_facts.append(fact)

    def consider(self, moves: Iterable[Move], fact: Test) -> None:
        """Queue each move that would falsify a fact. For the others, add why they preserve it."""
        for move in moves:
            spend(3)
            if (facts := facts_before(move[1], self.state, fact)) is None:
                (self.inferred if move[1].is_inferred else self.moves).append(move)
            else:
                self.add(facts)

    def finished(self) -> Failure:
        """Return the failure, once nothing is left to examine."""
        remaining = frozenset(self.remaining)
        taken = frozenset(self.taken)
        return Failure(
            tuple(self.facts), remaining, taken, frozenset(self.observed), frozenset(self.guards)
        )
