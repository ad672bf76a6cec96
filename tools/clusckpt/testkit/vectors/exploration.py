"""Compute every result that an event can have from a set of possible states.

Internal steps of the Cluster service may occur before and after the event, and all are explored.
The result does not depend on the order of outcomes. States are numbered and their successors are
cached, because programs with a common prefix reach the same states.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass

import msgspec

from clusckpt.testkit.systems.model import Behaviour
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import LogEntry, Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, internal_events, step
from clusckpt_model.steps.internal import CaptureStep
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent, RegistryWrite
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.vectors import Start
from clusckpt_spec.register import RuleID

MAX_STATES = 600
"""A program that reaches more possible states than this produces no test vector."""

type Note = RuleID | str
"""A rule that determined an outcome, or the name of an action that was taken."""

Notes = frozenset[Note]
Log = frozenset[LogEntry]
States = frozenset[int]
"""A set of state numbers."""

Listed = tuple[tuple[str, ...], ...] | None


@dataclass(frozen=True, slots=True)
class VisibleResult:
    """The visible result of an event, except for its status.

    `observed` is an observation encoded as JSON. For a list code, `listed` has the output and
    `sizes` its allowed sizes in bytes.
    """

    observed: bytes
    listed: Listed = None
    sizes: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True)
class Reached:
    """The statuses and states that share one visible result.

    `settled` are the statuses after which no internal step is pending, except for timer captures.
    `notes` are the rules and actions that applied.
    """

    returned: frozenset[Status]
    settled: frozenset[Status]
    states: States
    notes: Notes


Results = dict[VisibleResult, Reached]


class TooManyStates(Exception):
    """The number of possible states exceeds `MAX_STATES`."""


@dataclass(frozen=True, slots=True)
class Model:
    """The model to explore: a rulebook and a step function, either of which may be a mutant.

    `is_noted` enables recording of the rules and actions that apply.
    """

    rules: Rulebook
    behaviour: Behaviour = step
    is_noted: bool = False


@dataclass(frozen=True, slots=True)
class _Route:
    """A reachable state, with the response, log entries and notes collected on the way to it."""

    state: int
    log: Log = frozenset()
    notes: Notes = frozenset()
    status: Status = Status.ERROR_SUCCESS
    listed: Listed = None
    sizes: tuple[int, ...] = ()


class Explorer:
    """Explores one model from one initial state, with caching."""

    def __init__(self, model: Model, start: Start) -> None:
        """Build and number the initial state."""
        self._model = model
        self._watch = start.watch
        self._numbers: dict[ClusterState, int] = {}
        self._states: list[ClusterState] = []
        self._moves: dict[int, list[tuple[bool, _Route]]] = {}
        self._reach: dict[int, list[_Route]] = {}
        self._outcomes: dict[tuple[int, AnyEvent], list[_Route]] = {}
        self._seen: dict[tuple[int, Log], bytes] = {}
        given = start.registry, start.containers
        header = Header(TRACE_FORMAT, start.cluster, registry=given[0], containers=given[1])
        self.initial: States = frozenset({self._number(initial_state(header))})

    def results(self, states: States, event: AnyEvent) -> Results:
        """Return every possible result of an event, or none if the event is impossible.

        Args:
            states: the possible states before the event.
            event: the event to apply.

        Raises:
            TooManyStates: if more than `MAX_STATES` are possible on the way.
        """
        found: defaultdict[VisibleResult, list[_Route]] = defaultdict(list)
        for route in self._routes(states, event):
            observed = self._observed(route.state, route.log)
            found[VisibleResult(observed, route.listed, route.sizes)].append(route)
        return {visible: self._reached(routes) for visible, routes in found.items()}

    def _routes(self, states: States, event: AnyEvent) -> set[_Route]:
        before = {*self._reachable_from(state) for state in states}
        answered = {
            _joined(first, then) for first in before for then in self._after(first.state, event)
        }
        found = {
            _joined(then, last, then)
            for then in answered
            for last in self._reachable_from(then.state)
        }
        if len(found) > MAX_STATES:
            raise TooManyStates
        return found

    def _reached(self, routes: list[_Route]) -> Reached:
        return Reached(
            frozenset(route.status for route in routes),
            frozenset(route.status for route in routes if self._is_settled(route.state)),
            frozenset(route.state for route in routes),
            frozenset().union(*(route.notes for route in routes)),
        )

    def _is_settled(self, state: int) -> bool:
        return all(is_capture for is_capture, _ in self._internal_steps(state))

    def _observed(self, state: int, log: Log) -> bytes:
        known = state, log
        if known not in self._seen:
            reading = self._model.rules.reading
            view = StateView(self._states[state], logged=log)
            observation = observation_of(view, self._watch, reading)
            self._seen[known] = msgspec.json.encode(observation)
        return self._seen[known]

    def _reachable_from(self, state: int) -> list[_Route]:
        """Return the states that internal steps can reach from a state, including itself."""
        if state not in self._reach:
            notes: dict[tuple[int, Log], Notes] = {}
            waiting = {(state, Log()): Notes()}
            while waiting:
                place, collected = waiting.popitem()
                if place in notes and collected <= notes[place]:
                    continue
                notes[place] = collected = notes.get(place, Notes()) | collected
                if len(notes) > MAX_STATES:
                    raise TooManyStates
                for _, route in self._internal_steps(place[0]):
                    after = route.state, place[1] | route.log
                    waiting[after] = waiting.get(after, Notes()) | collected | route.notes
            self._reach[state] = [_Route(*place, collected) for place, collected in notes.items()]
        return self._reach[state]

    def _internal_steps(self, state: int) -> list[tuple[bool, _Route]]:
        """Return the possible internal steps, each with a flag for whether it is a capture."""
        if state not in self._moves:
            self._moves[state] = [
                (isinstance(event, CaptureStep), route)
                for event in internal_events(self._states[state], self._model.rules)
                for route in self._after(state, event)
            ]
        return self._moves[state]

    def _after(self, state: int, event: AnyEvent) -> list[_Route]:
        known = state, event
        if known not in self._outcomes:
            found = self._model.behaviour(self._states[state], event, self._model.rules)
            # An implementation runs a vector as an adapter does: a move ends within its step.
            self._outcomes[known] = [
                self._route(event, outcome) for outcome in found if not outcome.begins_move
            ]
        return self._outcomes[known]

    def _route(self, event: AnyEvent, outcome: Outcome) -> _Route:
        number = self._number(outcome.state)
        log = outcome.logged if self._watch.logged else Log()
        notes = Notes(_notes(event, outcome)) if self._model.is_noted else Notes()
        return _Route(number, log, notes, outcome.status, _listed(outcome), _sizes(outcome))

    def _number(self, state: ClusterState) -> int:
        number = self._numbers.setdefault(state, len(self._states))
        if number == len(self._states):
            self._states.append(state)
        return number


def _joined(first: _Route, then: _Route, answer: _Route | None = None) -> _Route:
    """Concatenate two paths. The response is that of `answer` if given, otherwise of `then`."""
    response = answer or then
    log = first.log | then.log
    notes = first.notes | then.notes
    return _Route(then.state, log, notes, response.status, response.listed, response.sizes)


def _listed(outcome: Outcome) -> Listed:
    """Return the output of a successful list code, grouped by rank unless a bug changed it."""
    listing = outcome.listing
    output = outcome.output
    if output is None or outcome.status is not Status.ERROR_SUCCESS:
        return None
    if listing is not None and output == frozenset(listing.strings):
        return tuple(tuple(sorted(rank)) for rank in listing.ranks)
    return (tuple(sorted(output)),)


def _sizes(outcome: Outcome) -> tuple[int, ...]:
    return () if outcome.listing is None else tuple(sorted(outcome.listing.sizes))


def _notes(event: AnyEvent, outcome: Outcome) -> Iterator[Note]:
    yield from (move.action for move in outcome.moves)
    yield from (change.rule for change in outcome.changes)
    if not isinstance(event, RegistryWrite):
        yield outcome.rule
