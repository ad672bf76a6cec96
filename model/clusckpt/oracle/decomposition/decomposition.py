"""A decomposition: a trace followed in the parts of the cluster, each with its own possible states.

Sets of different parts do not multiply, and a line is followed only in the parts that it concerns.
Where a line concerns the whole cluster or breaks a rule, parts are put together for it.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Final

from msgspec import structs

from clusckpt.core.rules import Rulebook
from clusckpt.files.line_contents import NumberedLine, numbered_line
from clusckpt.oracle.candidates import Candidate, TooManyCandidates
from clusckpt.oracle.decomposition.access import Access, access
from clusckpt.oracle.decomposition.automaton import Automaton, CreatesAbove, Known
from clusckpt.oracle.decomposition.factors import Factors, factored, multiplied
from clusckpt.oracle.decomposition.layout import Layout, layout_of, routed
from clusckpt.oracle.line import followed
from clusckpt.oracle.search_mode import SearchMode, Unlikely, reached
from clusckpt.oracle.verdict import Violation
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.trace import Observation, TraceLine

MOST_ROUTES: Final = 20_000
"""The routes of so many different lines are remembered; then all are forgotten."""


class Decomposition:
    """The parts of a cluster, with the states of each that remain possible."""

    def __init__(
        self,
        layout: Layout,
        factors: Factors,
        rules: Rulebook,
        mode: SearchMode = SearchMode.EVERY,
    ) -> None:
        """Begin with the states of the parts; once it is not exact, it can judge no more lines."""
        self._layout, self._rules, self._mode = layout, rules, mode
        self._automaton = Automaton(rules, mode, layout.parents)
        self._routes: dict[bytes, tuple[Access, ...] | None] = {}
        self._followed = 0
        self.is_exact = True
        self._begin(factors)

    def _begin(self, factors: Factors) -> None:
        self._shared = factors.shared
        self._parts = [self._automaton.known(one) for one in factors.sets]
        self._reached = [self._followed] * len(self._parts)

    @property
    def _platform(self) -> Platform:
        return self._parts[0].set.candidates[0].state.platform

    @property
    def remembered(self) -> tuple[int, int]:
        """How many candidates and lines are known at the moment, and how many routes."""
        return self._automaton.remembered, len(self._routes)

    @property
    def breadth(self) -> int:
        """How many states are followed of the part that has most."""
        return max(len(one.set.candidates) for one in self._parts)

    def objection(self, line: TraceLine, earlier: Observation | None = None) -> Violation | None:
        """What a line would violate if it came next; it is not followed.

        `earlier` is what was observed right before it.

        Raises:
            TooManyCandidates: if more states remain possible than are followed.
            TooManyOrders: if more ends of an online are possible than are followed.
        """
        route = routed(line, self._layout, self._platform)
        parts = range(len(self._parts)) if route is None else [stop.part for stop in route]
        return followed(self._together(parts), line, self._rules, self._mode, earlier)[1]

    def follow(
        self, line: TraceLine, earlier: Observation | None = None
    ) -> tuple[list[Candidate] | None, Violation | None]:
        """Follow one more line: the violation, if it breaks a rule.

        `earlier` is what was observed right before it.

        With it come the candidates of the cluster, if its parts are not known to be apart after
        the line. The decomposition is then at its end; `decomposed` may begin another one.

        Raises:
            TooManyCandidates: if more states remain possible than are followed.
            TooManyOrders: if more ends of an online are possible than are followed.
            Unlikely: if only a few states are followed, and none of them fits.
        """
        told = numbered_line(line)
        route = self._routes[told.key] if told.key in self._routes else self._routed(told)
        try:
            after = None if route is None else self._after(route, line)
        except CreatesAbove:
            route = None
        if route is None:
            every = self._together(range(len(self._parts)))
            return followed(every, line, self._rules, self._mode, earlier)
        if after is None and self._mode is SearchMode.LIKELY:
            raise Unlikely
        if after is None:
            self._sample(route, line)
            return self._broken(line, [one.stop.part for one in route], earlier)
        self._followed += 1
        for part, known in after:
            self._parts[part], self._reached[part] = known, self._followed
        if self._automaton.is_full:
            self._forget()
        return None, None

    def _routed(self, told: NumberedLine) -> tuple[Access, ...] | None:
        if len(self._routes) >= MOST_ROUTES:
            self._routes.clear()
        layout, platform = self._layout, self._platform
        route = routed(told.line, layout, platform)
        found = None if route is None else tuple(access(one, layout, platform) for one in route)
        self._routes[told.key] = found
        return found

    def _after(self, route: Iterable[Access], line: TraceLine) -> list[tuple[int, Known]] | None:
        """What is known of the parts on a route after a line; None if it does not fit one."""
        found = []
        for one in route:
            after = self._automaton.after(self._parts[one.stop.part], one, line)
            if after is None:
                return None
            found.append((one.stop.part, after))
        return found

    def _sample(self, route: Sequence[Access], line: TraceLine) -> None:
        """No forgotten tree was needed to refuse a line, so the latest ones do to say why.

        Later lines can be judged only if the event replaces whichever tree it was.
        """
        if not any(self._parts[one.stop.part].is_truncated for one in route):
            return
        after = self._after([structs.replace(one, looks=()) for one in route], line)
        if after is None or any(known.is_truncated for _, known in after):
            if self._mode is SearchMode.FEW:
                raise TooManyCandidates
            self.is_exact = False
        for one in route:
            self._parts[one.stop.part] = self._parts[one.stop.part].sample(1)

    def _broken(
        self, line: TraceLine, parts: Sequence[int], earlier: Observation | None
    ) -> tuple[list[Candidate] | None, Violation | None]:
        """What a line violates that fits no state of the parts that it concerns."""
        together = self._together(parts)
        found, violation = followed(together, line, self._rules, self._mode, earlier)
        others = [part for part in range(len(self._parts)) if part not in parts]
        self._followed += 1
        factors = factored(found, self._layout, parts)
        if factors is None or factors.shared != self._shared:
            return self._multiplied([found, *map(self._rested, others)]), violation
        for part, candidates in zip(parts, factors.sets, strict=True):
            self._parts[part] = self._automaton.known(candidates)
            self._reached[part] = self._followed
        return None, violation

    def _together(self, parts: Sequence[int]) -> list[Candidate]:
        """The candidates of some parts, put together."""
        return self._multiplied([self._rested(part) for part in parts])

    def _multiplied(self, sets: Sequence[Sequence[Candidate]]) -> list[Candidate]:
        return multiplied(sets, self._shared, self._mode)

    def _rested(self, part: int) -> Sequence[Candidate]:
        """The candidates of a part, with what the service may have done since its last line."""
        candidates = self._automaton.candidates(self._parts[part])
        if self._reached[part] == self._followed:
            return candidates
        return reached(candidates, self._rules, self._mode)

    def _forget(self) -> None:
        self._automaton.forget()
        self._parts = [
            Known(self._automaton.set_of(one.set.candidates), one.held) for one in self._parts
        ]

    def search(self, mode: SearchMode) -> None:
        """Go on from here with more of the possible states, or with fewer."""
        self._mode, self._automaton = mode, Automaton(self._rules, mode, self._layout.parents)
        if mode is SearchMode.LIKELY:
            self._parts = [one.sample() for one in self._parts]
        self._forget()

    def again(self, layout: Layout, factors: Factors) -> "Decomposition":
        """A decomposition of other states; what was learnt of the same parts is kept."""
        if layout != self._layout:
            return Decomposition(layout, factors, self._rules, self._mode)
        self._begin(factors)
        return self


def decomposed(
    candidates: Sequence[Candidate],
    rules: Rulebook,
    earlier: Decomposition | None = None,
    mode: SearchMode = SearchMode.EVERY,
) -> Decomposition | None:
    """The decomposition of some candidates; None if they cannot be told apart exactly.

    Args:
        candidates: the states of the cluster that are possible.
        rules: the rulebook of the reading to judge by.
        earlier: a decomposition of the same cluster, which this one may learn from.
        mode: how many of the possible states are followed.
    """
    layout = _layout_of(candidates[0])
    if layout is None or any(_layout_of(one) != layout for one in candidates[1:]):
        return None
    factors = factored(candidates, layout, range(layout.count))
    if factors is None:
        return None
    if earlier is not None:
        return earlier.again(layout, factors)
    return Decomposition(layout, factors, rules, mode)


def _layout_of(candidate: Candidate) -> Layout | None:
    """The layout for all lines to come: which keys are absent is asked of the states then."""
    layout = layout_of(candidate.state)
    return layout and replace(layout, absent={})
