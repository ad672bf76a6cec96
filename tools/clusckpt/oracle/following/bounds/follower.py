"""The follower that the commands use: exact while that is cheap, and between two bounds beyond.

1. It follows a component exactly up to a low limit, and a sample of its states from there. A
   sample that explains every line shows that the trace conforms.
2. If the sample rejects a line, it asks the upper bound. A line that this rejects is a violation.
3. Otherwise it reads the trace again, *thoroughly*: with a high limit and a larger sample, which
   becomes exact again as soon as the observations leave no other states.

If that also ends between the bounds, the trace can no longer be shown to conform. The follower
goes on from the nearest states, because the upper bound may still reject a later line.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Final, Self

from msgspec import structs

from clusckpt.oracle.common.budget import (
    is_out_of_work,
    share_of_budget,
    spend,
)
from clusckpt.oracle.common.candidates import NoLikelyState
from clusckpt.oracle.common.reasons import also_out_of_work
from clusckpt.oracle.following.bounds.upper_bound import UpperBound
from clusckpt.oracle.following.factored.component import MAX_PRODUCTS, Inexact
from clusckpt.oracle.following.factored.follower import FactoredProgress, ProductFollower
from clusckpt.oracle.following.factored.states import FactoredStates, LineApplier
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.impossible import TraceFacts
from clusckpt.oracle.following.rejection import FollowerResult, Rejection
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.trace import Header, TraceLine

QUICK_CONTROLS: Final = 24
"""The first limit on the control states of a component."""

_CONTROLS_AFTER_A_LOSS: Final = 256
"""A component that passed the high limit once is likely to pass it again, which is slow."""

_THOROUGH_SHARE: Final = 0.75
"""The rest of the work budget is kept for later lines, which the upper bound may reject."""


@dataclass
class BoundedProgress(FactoredProgress):
    """The progress of a `FactoredFollower`.

    Attributes:
        source, count, lines: the lines so far are the first `count` of `source`, or else `lines`.
        undecided: the result at the first line that was between the bounds.
    """

    upper_bound: UpperBound = field(init=False)
    is_thorough: bool = False
    source: Iterable[TraceLine] | None = None
    count: int = 0
    lines: list[TraceLine] = field(default_factory=list)
    undecided: FollowerResult | None = None


class FactoredFollower(ProductFollower):
    """Gives the verdicts of `Follower` at a cost that is linear in the number of disjoint roots."""

    _now: BoundedProgress
    _record = BoundedProgress

    def __init__(
        self,
        header: Header,
        rules: Rulebook,
        *,
        keep_going: bool = False,
        settled: bool = False,
        thorough: bool = False,
    ) -> None:
        """Start with the cluster of a header. `settled`: no resource is pending after a line."""
        super().__init__(header, rules, keep_going=keep_going, settled=settled)
        self._has_bounds = True
        self._now.is_thorough = thorough
        if not self._now.is_thorough:
            self._now.states = replace(
                self._now.states, max_controls=QUICK_CONTROLS, keeps_unfinished=False
            )
        self._now.upper_bound = UpperBound(header, self._rules)

    @property
    def is_undecided(self) -> bool:
        """Whether some line is neither known to be possible, nor known to be a violation."""
        return bool(self._now.undecided or self._now.why_undecided) and not self._now.rejections

    def result(self) -> FollowerResult:
        """Return the verdict on the lines so far."""
        return (
            self._now.undecided
            if self._now.undecided and not self._now.rejections
            else super().result()
        )

    def can_reread(self, lines: Iterable[TraceLine]) -> None:
        """Name the lines that will be followed. If they can be read twice, they are not kept."""
        super().can_reread(lines)
        if self._has_bounds and not self._now.count and not isinstance(lines, Iterator):
            self._now.source = lines

    def expect_steps(self, expected: Sequence[TraceLine]) -> None:
        """Announce the steps of a history, and follow them with the high limit and no bounds.

        The bounds cannot handle planned restores and captures.
        """
        super().expect_steps(expected)
        now = self._now
        self._has_bounds = False
        now.is_thorough = True
        now.lines = list(expected)
        now.states = replace(now.states, max_controls=MAX_PRODUCTS, keeps_unfinished=True)

    def _earlier_lines(self) -> list[TraceLine]:
        if self._now.source is not None:
            self._now.lines = [*islice(self._now.source, self._now.count)]
            self._now.source = None
        return self._now.lines

    def _follow(self, line: TraceLine) -> None:
        """Follow a line, and take step 3 of this module if it ends between the bounds.

        `why_undecided` is set if the present line has done that. `undecided` keeps the result of
        the first such line once the thorough pass has failed too, and the follower has gone on.
        """
        was_open = not self.has_ended
        super()._follow(line)
        if not was_open or not self._has_bounds:
            return
        self._now.count += 1
        if self._now.source is None:  # The lines cannot be read again, so keep them.
            self._now.lines.append(line)
        if self._now.rejections and self._now.why_undecided:
            self._become_thorough()  # to list the later violations
        first = self._now.undecided
        if first and first.why_undecided and self._now.why_undecided and is_out_of_work():
            why = also_out_of_work(first.why_undecided, line.number)
            self._now.undecided = replace(first, why_undecided=why)
        if self._now.undecided or self._now.rejections:
            return
        if self._now.why_undecided and not self._become_thorough():
            self._continue_undecided(line)
        elif self._now.is_thorough and self._now.lost_at and line.observed:
            # Some component has only a sample of its states, and this line may leave no others.
            self._regain_precision()

    def _become_thorough(self) -> bool:
        """Follow the trace again with the high limit; return whether the result was adopted."""
        has_shared_cell = any(len(cell.checkpoints) > 1 for cell in self._now.states.layout.cells)
        hit_low_limit = self._now.has_cut_controls or (self._now.lost_at and has_shared_cell)
        if self._now.is_thorough or not hit_low_limit or is_out_of_work():
            return False
        self._now.is_thorough = True
        with share_of_budget(_THOROUGH_SHARE):
            other = self._followed_again()
            if is_out_of_work() and self._now.why_undecided:
                self._now.why_undecided = other._now.why_undecided or self._now.why_undecided  # noqa: SLF001
        if is_better := not other.is_undecided and len(other.result().rejections) >= len(
            self._now.rejections
        ):
            self._now = other._now  # noqa: SLF001
        return is_better

    def _followed_again(self) -> Self:
        """Return a follower that has checked the lines so far with all states."""
        states = self._now.states
        other = type(self)(
            self._header,
            self._rules,
            keep_going=states.keeps_going,
            settled=states.settled,
            thorough=True,
        )
        other._now.later = self._now.later  # noqa: SLF001
        for line in self._earlier_lines():
            other.follow(line)
        return other

    def _continue_undecided(self, line: TraceLine) -> None:
        self._now.undecided = super().result()
        with suppress(*UNDECIDED_ERRORS):
            self._now.states = self._nearest(line)[0]
            self._now.why_undecided = None
            self._now.last_observation = line.observed
            self._now.explained += 1

    def _nearest(self, line: TraceLine) -> tuple[FactoredStates, Rejection | None]:
        """Change the nearest states to match a rejected line. They may not be real states."""

        def forced(states: FactoredStates) -> tuple[FactoredStates, Rejection | None]:
            applier = LineApplier(replace(states, keeps_going=True), line, states.route(line))
            nearest, rejection = applier.result(self._now.last_observation, trusts_sample=True)
            return replace(nearest, keeps_going=states.keeps_going), rejection

        return self._attempt(forced, [line])

    def _regain_precision(self) -> None:
        for number in [
            number for number in self._now.lost_at if number in self._now.states.components
        ]:
            if self._now.states.components[number].is_idle:
                with suppress(*UNDECIDED_ERRORS):
                    states = self._flush_all([number])
                    if exact := self._now.upper_bound.completed(
                        states, number, self._earlier_lines()
                    ):
                        limit = min(states.max_controls, _CONTROLS_AFTER_A_LOSS)
                        self._now.states = replace(
                            states.with_components({number: exact}), max_controls=limit
                        )
                        del self._now.lost_at[number]

    def _apply(self, line: TraceLine) -> tuple[FactoredStates, Rejection | None]:
        try:
            return super()._apply(line)
        except Inexact as reason:
            if self._now.skips_snapshots:
                self._now = self._followed_again()._now  # noqa: SLF001
                return self._apply(line)
            bound = self._now.upper_bound
            earlier = self._earlier_lines()
            rejection = (
                bound.rejection(self._now.states, reason.component, earlier, line)
                if self._has_bounds
                else None
            ) or self._impossible_observation([*earlier, line])
            if rejection is None and not (self._now.undecided and bound.has_budget):
                raise
        return self._nearest(line)[0], rejection

    def _impossible_observation(self, lines: Sequence[TraceLine]) -> Rejection | None:
        """Return a rejection if the last line observes a value that no line has written."""
        spend(500 + 3 * len(lines))
        line = lines[-1]
        if part := TraceFacts(self._header, lines, self._rules).impossible_part(line):
            rejection = self._nearest(structs.replace(line, returned=None, observed=part))[1]
            if rejection is not None:
                allowed = (*rejection.allowed, "possibly others; too many states remain to list")
                return replace(rejection, allowed=allowed, has_unlisted=True)
        return None

    def rejection_if_next(self, line: TraceLine) -> Rejection | None:
        """Return the rejection that a line would cause if it came next, without consuming it.

        Raises:
            TooManyCandidates, TooManyOrders, NoLikelyState: if that is undecided.
        """
        try:
            rejection = super().rejection_if_next(line)
        except Inexact:
            if not self._become_thorough():
                raise
            return self.rejection_if_next(line)
        if rejection is None and self._now.undecided:
            raise NoLikelyState
        return rejection
