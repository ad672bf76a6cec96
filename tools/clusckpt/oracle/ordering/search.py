"""Search the orders of a history on the model itself, where the guards do not decide it.

Most logs are in the right order nearly everywhere, so the search follows the most likely order, and
saves a copy of the follower every few steps. If the model rejects a step, the search goes back to a
saved copy, and tries the orders from there depth first. It remembers the states that each set of
steps has led to, and abandons an order that adds none. If no order works, it goes about twice as
far back. If none works from the start of the trace, the step is a violation. This is exact, but
slow.

For example, copies were saved after 0, 8, 16 and 24 steps, and the model rejects the 27th step, a
read of Port = 1. The search tries the other orders from the copy at 24, then from 16, and then from
0. Suppose that steps 20 and 21 write Port = 1 and Port = 2, and that their times allow either
order. Then the second attempt swaps them, and the likely order resumes after the read.
"""

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Any, Final, Generic, Protocol, Self, TypeVar

from clusckpt.oracle.common.budget import OutOfWork, is_out_of_work, out_of_work_message, spend
from clusckpt.oracle.common.steps import Ordering, Prefix, Step
from clusckpt_model.logs.moments import NEVER
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine

_SAVE_EVERY: Final = 8
_MAX_SAVED: Final = 64
"""Copies of the follower are at least so many steps apart, and older ones are thinned out."""

_NOTHING_SEEN: Final = (None, Observation())

Choice = tuple[Step, ...]
"""The ways to take one step."""


class StepFollower(Protocol):
    """What the search needs of a follower; see `following.follower`."""

    @property
    def has_ended(self) -> bool:
        """Whether the report is final."""

    @property
    def why_undecided(self) -> str:
        """Why the verdict is undecided, if it is."""

    @property
    def unaccepted(self) -> int:
        """How many lines were not accepted."""

    def follow(self, line: TraceLine) -> None:
        """Check one more line."""

    def fork(self) -> Self:
        """Return an independent copy."""

    def trial(self) -> Self:
        """Return a copy that need not describe its violations."""

    def visit(self, visited: dict[Hashable, Any], place: Hashable) -> bool:
        """Remember the states at a place, and return whether any is new there."""

    def leave_undecided(self, why_undecided: str) -> None:
        """Turn the last violation into a part of the reason for an undecided verdict."""


_F = TypeVar("_F", bound=StepFollower)


class OrderSearch(Generic[_F]):
    """Follows a history. `order` is the best order so far."""

    def __init__(self, ways: Mapping[int, Choice], follower: _F) -> None:
        """Start with a follower that has read nothing.

        `ways` maps the rank of each step to the ways to take it, in the most likely order.
        """
        self._variants, self.order = ways, [choice[0] for choice in ways.values()]
        self._saved = [(0, follower)]
        # From `_untouched` on the order is the first one, for which `_earliest` holds.
        self._untouched = 0
        self._earliest = [*accumulate((step.moment.early for step in reversed(self.order)), min)][
            ::-1
        ]
        self._doubt = ""

    def result(self) -> _F:
        """Return the follower after the step that ends its report."""
        order = self.order
        position, follower = self._restart()
        unaccepted, saved_at = follower.unaccepted, position
        while position < len(order):
            step = order[position]
            follower.follow(step)
            position += 1
            if follower.unaccepted == unaccepted:
                # A copy between writes includes their whole burst, so those get ever rarer.
                is_local = step.event.traits.origin == "application"
                distance = _SAVE_EVERY + is_local * position // _MAX_SAVED
                if position - saved_at >= distance:
                    self._save(saved_at := position, follower)
                continue
            if not self._reorder(position - 1):
                if self._doubt and not follower.why_undecided:
                    follower.leave_undecided(self._doubt)
                if follower.has_ended:
                    break
                # The violation is a fact from now on, and so is the order before it.
                self._saved = [(position, follower)]
            position, follower = self._restart()
            unaccepted, saved_at = follower.unaccepted, position
        return follower

    def _restart(self) -> tuple[int, _F]:
        position, follower = self._saved[-1]
        return position, follower.fork()

    def _save(self, position: int, follower: _F) -> None:
        self._saved.append((position, follower.fork()))
        if len(self._saved) > _MAX_SAVED:
            del self._saved[1 : _MAX_SAVED // 2 : 2]

    def _reorder(self, position: int) -> bool:
        """Search for an order that accepts a rejected step. If that fails, `_doubt` may say why."""
        distance = 0
        for index in reversed(range(len(self._saved))):
            start, follower = self._saved[index]
            if index and position - start < distance:
                continue
            distance, horizon = 2 * (position - start) + 1, self._horizon(start, position)
            required = {step.rank for step in self._required(start, position)}
            search = _DepthFirst(self._choices(start, horizon), required)
            try:
                found = search.order(follower.trial())
            except OutOfWork:
                self._doubt = out_of_work_message(self.order[position].number)
                return False
            self._doubt = search.doubt
            if found:
                self._adopt(found, start, horizon)
                del self._saved[index + 1 :]
                return True
        return False

    def _choices(self, start: int, stop: int) -> list[Choice]:
        """Return the ways to take some steps, the present one first."""
        return [
            (
                step,
                *(
                    other
                    for other in self._variants.get(step.rank, ())
                    if other.variant != step.variant
                ),
            )
            for step in self.order[start:stop]
        ]

    def _required(self, start: int, position: int) -> list[Step]:
        """Return the steps that a new order must place. Others can wait, if they have no end."""
        return [
            *(s for s in self.order[start:position] if s.moment.last < NEVER),
            self.order[position],
        ]

    def _horizon(self, start: int, position: int) -> int:
        """Return where the search can stop: no step from there on can precede a required one."""
        late = max(step.moment.late for step in self._required(start, position))
        horizon = max(position + 1, self._untouched)
        while horizon < len(self.order) and self._earliest[horizon] <= late:
            horizon += 1
        return horizon

    def _adopt(self, found: list[Step], start: int, horizon: int) -> None:
        """Change the order. A call without an end that the search did not need is left out."""
        taken = {step.rank for step in found}
        self.order[start:horizon] = found + [
            next(filter(_does_nothing, self._variants.get(step.rank, ())), step)
            if step.moment.last == NEVER
            else step
            for step in self.order[start:horizon]
            if step.rank not in taken
        ]
        self._untouched = max(self._untouched, horizon)


@dataclass(slots=True)
class _Node:
    """A point of the search. `left` counts the required steps that have not been taken."""

    follower: StepFollower
    left: int
    depth: int
    moves: list[tuple[Step, Prefix]] = field(default_factory=list)


class _DepthFirst:
    """One search. `doubt` is set if the follower could not decide some order."""

    def __init__(self, choices: Sequence[Choice], required: set[int]) -> None:
        self._choices = choices
        self._required = required & {choice[0].rank for choice in choices}
        self._ordering = Ordering([choice[0] for choice in choices])
        self.doubt = ""

    def order(self, start: StepFollower) -> list[Step] | None:
        """Return the first accepted order that has all required steps."""
        visited: dict[Hashable, Any] = {}
        path: list[Step] = []
        stack = [_Node(start, len(self._required), 0, self._moves(self._ordering.start))]
        while stack:
            node = stack[-1]
            step, prefix = node.moves.pop()
            has_others = bool(node.moves)
            follower = node.follower.fork() if has_others else stack.pop().follower
            if not self._accepts(follower, step):
                continue
            path[node.depth :] = [step]
            if not (left := node.left - (step.rank in self._required)):
                return path
            moves = self._moves(prefix)
            # Comparing states applies the deferred writes, so a burst of writes is left alone.
            may_meet = len(moves) > 1 or not step.event.traits.is_write
            if not (stack and may_meet) or follower.visit(visited, prefix):
                stack.append(_Node(follower, left, len(path), moves))
        return None

    def _accepts(self, follower: StepFollower, step: Step) -> bool:
        spend(10)
        unaccepted = follower.unaccepted
        follower.follow(step)
        if is_out_of_work():
            raise OutOfWork
        self.doubt = self.doubt or follower.why_undecided
        return follower.unaccepted == unaccepted

    def _moves(self, prefix: Prefix) -> list[tuple[Step, Prefix]]:
        """Return the steps that can come next, the most likely last."""
        moves = []
        for index, longer in self._ordering.next_lines(prefix).items():
            first, *others = choice = self._choices[index]
            if _does_nothing(first) and not others:
                return [(first, longer)]  # It commutes with every other step.
            # To leave out a call that has no end, it is enough never to take it.
            moves += [
                (step, longer)
                for step in choice
                if step.moment.last < NEVER
                or step.rank in self._required
                or not _does_nothing(step)
            ]
        return moves[::-1]


def _does_nothing(step: Step) -> bool:
    return isinstance(step.event, events.Observe) and step.observed in _NOTHING_SEEN
