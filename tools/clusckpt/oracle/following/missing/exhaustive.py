"""Try every sequence of missing events between all lines, on the reference model.

Without missing writes, a cluster has finitely many states, so the search ends. It is feasible only
for a small cluster. Each state keeps the run that reaches it with the fewest assumed events.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from heapq import heapify, heappop, heappush
from itertools import count
from typing import Final

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import (
    NO_PROVENANCE,
    Candidate,
    TooManyCandidates,
    candidate_key,
    sorted_outcomes,
)
from clusckpt.oracle.common.policy import is_settled
from clusckpt.oracle.common.steps import Ordering, Prefix
from clusckpt.oracle.following.explicit.line import is_pending_move, status_matches
from clusckpt.oracle.following.explicit.observation import ObservationComparer
from clusckpt.oracle.following.missing.alphabet import control_events
from clusckpt.oracle.following.missing.run import Events, ExplainedLine
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, internal_events
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.formats.trace import Header, TraceLine

MAX_EXHAUSTIVE_RESOURCES: Final = 4
"""The most resources in a cluster that is searched exhaustively."""

MAX_EXHAUSTIVE_STEPS: Final = 30_000
"""The most model steps that one search computes or states that it visits."""


def can_enumerate(header: Header, lines: Iterable[TraceLine]) -> bool:
    """Return whether the cluster is small and `control_events` has every missing event."""
    # A control code can add a root, and the header does not list the keys that could block it.
    adds_roots = any(isinstance(line.event, ClusterResourceControl) for line in lines)
    return (
        len(header.cluster.resources) <= MAX_EXHAUSTIVE_RESOURCES
        and "registry" not in header.missing
        and not ("hindrances" in header.missing and adds_roots)
    )


def shortest_run(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook, share: float = 1
) -> list[ExplainedLine] | None:
    """Return a run that explains the lines with the fewest assumed events; None if there is none.

    Raises:
        TooManyCandidates: if the search exceeds that `share` of `MAX_EXHAUSTIVE_STEPS`.
        TooManyOrders: if bringing a resource online has too many possible outcomes.
    """
    missing = control_events(header, lines)
    max_steps = int(share * MAX_EXHAUSTIVE_STEPS)
    search = _ExhaustiveSearch(missing, rules, max_steps, settled=is_settled(header))
    ordering = Ordering(lines)
    layer = {ordering.start: [_Path(Candidate(initial_state(header), NO_PROVENANCE))]}
    for _ in lines:
        reached: dict[Prefix, list[_Path]] = {}
        for prefix, paths in layer.items():
            for index, longer in ordering.next_lines(prefix).items():
                reached.setdefault(longer, []).extend(search.after(paths, index, lines[index]))
        layer = {prefix: paths for prefix, paths in reached.items() if paths}
    ends = [path for paths in layer.values() for path in paths]
    return list(min(ends, key=lambda path: path.cost).run) if ends else None


@dataclass(frozen=True, slots=True)
class _Path:
    """A state, the run that reaches it, and the events assumed since. `cost` counts all events."""

    candidate: Candidate
    cost: int = 0
    run: tuple[ExplainedLine, ...] = ()
    pending: Events = ()


class _ExhaustiveSearch:
    """Applies lines to paths, within one budget."""

    def __init__(
        self, missing: Sequence[AnyEvent], rules: Rulebook, max_steps: int, *, settled: bool
    ) -> None:
        self._missing = missing
        self._rules = rules
        self._budget = max_steps
        self._settled = settled
        self._edges: dict[ClusterState, list[tuple[Events, Outcome]]] = {}

    def after(self, paths: Iterable[_Path], index: int, line: TraceLine) -> Iterator[_Path]:
        """Yield the paths that explain one more line."""
        with_log = bool(line.observed and line.observed.logged)
        results = []
        slow_move = is_pending_move(line) and not self._settled
        for path in self._closure(paths, with_log=with_log):
            run = (*path.run, ExplainedLine(index, path.pending))
            for outcome in sorted_outcomes(
                path.candidate.state, line.event, self._rules, slow_move=slow_move
            ):
                logged = path.candidate.logged | outcome.logged
                candidate = Candidate(outcome.state, NO_PROVENANCE, outcome, logged)
                if status_matches(candidate, line):
                    results.append(_Path(candidate, path.cost, run))
        comparer = ObservationComparer(line, self._rules.reading)
        for path in self._closure(results, with_log=with_log) if line.observed else results:
            if next(comparer.mismatches(path.candidate), None) is None:
                run = (*path.run[:-1], replace(path.run[-1], after=path.pending))
                yield _Path(Candidate(path.candidate.state, NO_PROVENANCE), path.cost, run)

    def _closure(self, paths: Iterable[_Path], *, with_log: bool) -> Iterator[_Path]:
        """Yield the cheapest path to each state that internal steps and missing events reach."""
        counter = count()
        known = set()
        queue = [(path.cost, next(counter), path) for path in paths]
        heapify(queue)
        while queue:
            cost, _, path = heappop(queue)
            current = path.candidate
            if (key := candidate_key(current, with_log=with_log)) in known:
                continue
            known.add(key)
            self._spend(1)
            yield path
            for assumed, outcome in self._successors(current.state):
                logged = current.logged | outcome.logged
                candidate = Candidate(outcome.state, NO_PROVENANCE, current.outcome, logged)
                longer = _Path(candidate, cost + len(assumed), path.run, path.pending + assumed)
                heappush(queue, (longer.cost, next(counter), longer))

    def _successors(self, state: ClusterState) -> list[tuple[Events, Outcome]]:
        if (edges := self._edges.get(state)) is None:
            moves: list[tuple[Events, AnyEvent]] = [
                ((), event) for event in internal_events(state, self._rules)
            ]
            moves += [((event,), event) for event in self._missing]
            self._spend(len(moves))
            edges = self._edges[state] = [
                (assumed, outcome)
                for assumed, event in moves
                for outcome in sorted_outcomes(state, event, self._rules)
                if outcome.logged or outcome.state is not state
            ]
        return edges

    def _spend(self, steps: int) -> None:
        spend(50 * steps)
        self._budget -= steps
        if self._budget < 0:
            raise TooManyCandidates
