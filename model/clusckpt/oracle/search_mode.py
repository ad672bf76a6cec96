"""Search modes: track every possible state, or only a few likely ones.

The internal steps of several resources multiply the number of states. One matching run is enough to
show that a trace conforms. All states are needed only to show a violation, or to list what the
rules allow instead.
"""

from collections.abc import Iterable, Iterator
from enum import Enum, auto
from itertools import islice
from typing import Final

from clusckpt.core.names import Folded
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import ClusterState
from clusckpt.core.steps import internal_events
from clusckpt.oracle.candidates import Candidate, apply_internal_event, candidate_key, closure
from clusckpt_spec.formats.events import FailoverClusterGroup, InternalEvent

MAX_LIKELY_STATES: Final = 8
"""The most states that are tracked in `SearchMode.LIKELY`."""

MAX_VISITED_STATES: Final = 1_000
"""The most states visited in the search for quiescent states."""


class SearchMode(Enum):
    """How many of the possible states the oracle tracks."""

    EVERY = auto()
    """All states. A line that matches none of them is a violation."""
    LIKELY = auto()
    """A few states. A trace that matches one to the end conforms; any other is undecided."""


class NoLikelyState(Exception):
    """No tracked state matches a line, but a state that was not tracked might."""


def reachable_candidates(
    candidates: Iterable[Candidate],
    rules: Rulebook,
    mode: SearchMode,
    *,
    with_log: bool = False,
    online: frozenset[Folded] = frozenset(),
) -> list[Candidate]:
    """Return the candidates and the states that internal steps can reach from them.

    Args:
        candidates: the possible states.
        rules: the rulebook of the reading to apply.
        mode: whether to add every reachable state, or only a few quiescent ones.
        with_log: whether to distinguish states by their event log entries.
        online: resources observed online. States in which they are not online may be omitted.

    Raises:
        TooManyCandidates: if every state is requested and the limit is exceeded.
    """
    if mode is not SearchMode.LIKELY:
        return closure(candidates, rules, with_log=with_log, online=online)
    known: dict[object, Candidate] = {}
    visited: set[ClusterState] = set()
    for candidate in candidates:
        for reached in (candidate, *_quiescent_candidates(candidate, rules, visited)):
            known.setdefault(candidate_key(reached, with_log=with_log), reached)
        if len(known) >= MAX_LIKELY_STATES:
            break
    return list(islice(known.values(), MAX_LIKELY_STATES))


def _quiescent_candidates(
    candidate: Candidate, rules: Rulebook, visited: set[ClusterState]
) -> Iterator[Candidate]:
    """Yield reachable states in which no internal step is enabled, avoiding visited states."""
    stack = [candidate]
    while stack and len(visited) < MAX_VISITED_STATES:
        current = stack.pop()
        if current.state in visited:
            continue
        visited.add(current.state)
        next_events = list(_representative_events(current.state, rules))
        if not next_events:
            yield current
        for event in next_events:
            stack += apply_internal_event(current, event, rules)


def _representative_events(state: ClusterState, rules: Rulebook) -> Iterator[InternalEvent]:
    """Yield the first enabled internal step; for a failover, one step for each target node."""
    possible = internal_events(state, rules)
    first = next(possible, None)
    if first is None:
        return
    yield first
    if isinstance(first, FailoverClusterGroup):
        for event in possible:
            if isinstance(event, FailoverClusterGroup) and event.group == first.group:
                yield event
