"""The search mode: every state that remains possible is followed, or a few likely ones.

What the cluster service does by itself in several resources multiplies. To show that a trace
conforms, one run that explains it is enough; only to show that it does not, or what is allowed
instead, every state has to be known.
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
"""So many likely states are followed."""

MOST_PASSED: Final = 1_000
"""So many states are passed on the ways to where the cluster service rests."""


class SearchMode(Enum):
    """How many of the states that remain possible are followed."""

    EVERY = auto()
    """Every one: what fits none of them breaks a rule."""
    LIKELY = auto()
    """A few: a trace that fits one of them to its end conforms, and nothing is known of others."""


class Unlikely(Exception):
    """No likely state fits a line; nothing is known of the others."""


def reached(
    candidates: Iterable[Candidate],
    rules: Rulebook,
    mode: SearchMode,
    *,
    with_log: bool = False,
    online: frozenset[Folded] = frozenset(),
) -> list[Candidate]:
    """The candidates with states that the cluster service may reach from them by itself.

    Args:
        candidates: the states that are possible.
        rules: the rulebook of the reading to judge by.
        mode: whether every such state is wanted, or where the service comes to rest.
        with_log: whether states are told apart by what was logged.
        online: resources that were seen online; states in which they are not may be left out.

    Raises:
        TooManyCandidates: if every state is wanted, and there are more than are followed.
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
    """Where the service has nothing left to do, on ways that do not meet those that were passed."""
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
    """The first step that the service may take; if a group fails over, to each of the nodes."""
    possible = internal_events(state, rules)
    first = next(possible, None)
    if first is None:
        return
    yield first
    if isinstance(first, FailoverClusterGroup):
        for one in possible:
            if isinstance(one, FailoverClusterGroup) and one.group == first.group:
                yield one
