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
from clusckpt.oracle.candidates import Candidate, closed, identity, unasked
from clusckpt_spec.formats.events import FailoverClusterGroup, InternalEvent

MOST_LIKELY: Final = 8
"""The most states that are tracked in `SearchMode.LIKELY`."""

MOST_PASSED: Final = 1_000
"""The most states visited in the search for quiescent states."""


class SearchMode(Enum):
    """How many of the possible states the oracle tracks."""

    EVERY = auto()
    """All states. A line that matches none of them is a violation."""
    LIKELY = auto()
    """A few states. A trace that matches one to the end conforms; any other is undecided."""


class Unlikely(Exception):
    """No tracked state matches a line, but a state that was not tracked might."""


def reached(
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
        return closed(candidates, rules, with_log=with_log, online=online)
    known: dict[object, Candidate] = {}
    passed: set[ClusterState] = set()
    for candidate in candidates:
        for one in (candidate, *_at_rest(candidate, rules, passed)):
            known.setdefault(identity(one, with_log=with_log), one)
        if len(known) >= MOST_LIKELY:
            break
    return list(islice(known.values(), MOST_LIKELY))


def _at_rest(
    candidate: Candidate, rules: Rulebook, passed: set[ClusterState]
) -> Iterator[Candidate]:
    """Yield reachable states in which no internal step is enabled, avoiding visited states."""
    waiting = [candidate]
    while waiting and len(passed) < MOST_PASSED:
        one = waiting.pop()
        if one.state in passed:
            continue
        passed.add(one.state)
        ways = list(_ways(one.state, rules))
        if not ways:
            yield one
        for event in ways:
            waiting += unasked(one, event, rules)


def _ways(state: ClusterState, rules: Rulebook) -> Iterator[InternalEvent]:
    """Yield the first enabled internal step; for a failover, one step for each target node."""
    possible = internal_events(state, rules)
    first = next(possible, None)
    if first is None:
        return
    yield first
    if isinstance(first, FailoverClusterGroup):
        for one in possible:
            if isinstance(one, FailoverClusterGroup) and one.group == first.group:
                yield one
