"""Follow a planned order with the model, and reorder what the plan does not decide.

`plan` orders the reads and writes of the registry. It knows nothing of resource states, stored
copies and keys that resources share, so the follower can still reject a step. The order is then
*repaired*:

1. The search goes back to a saved copy of the follower, and tries the orders from there depth
   first. It remembers the states that each set of steps has led to.
2. It leaves out what cannot bear on the rejected step: other roots and groups (`Follower.focus`)
   and most writes (`reduction`). They are put back into the order that it finds, and the follower
   checks that order in full. So a pass never depends on the plan, or on these reductions.
3. If there is no such order, it goes twice as far back. At the start of the trace, the step is a
   violation.

A repair for one root can break another. A step that is rejected again is therefore repaired
together with the roots of the repairs in between, and after that without any reduction.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import accumulate
from math import inf
from typing import Any, Final, Generic, NamedTuple, Protocol, Self, TypeVar

from clusckpt.oracle.budget import OutOfWork, is_out_of_work, out_of_work_message, spend
from clusckpt.oracle.histories.expansion import History
from clusckpt.oracle.histories.plan import Plan
from clusckpt.oracle.histories.reduction import Choice, without_unseen_writes
from clusckpt.oracle.histories.steps import Ordering, Prefix, Step, arranged
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine

_SAVE_EVERY: Final = 8
_MAX_SAVED: Final = 64
"""Copies of the follower are at least so many steps apart, and older ones are thinned out."""

_NOTHING_SEEN: Final = (None, Observation())

Focus = frozenset[Hashable]
"""The parts of a cluster that a search is about."""


class Follower(Protocol):
    """What the search needs of a follower; see `replay.BaseFollower`."""

    @property
    def has_ended(self) -> bool:
        """Whether the report is final."""

    @property
    def decisive(self) -> str:
        """Why the verdict is undecided, if it is."""

    @property
    def rejections(self) -> int:
        """How many lines were not accepted."""

    def follow(self, line: TraceLine) -> None:
        """Check one more line."""

    def fork(self) -> Self:
        """Return an independent copy."""

    def trial(self) -> Self:
        """Return a copy that need not describe its violations."""

    def has_call(self, thread: int) -> bool:
        """Return whether the call of a thread is in progress."""

    def visit(self, visited: dict[Hashable, Any], place: Hashable) -> bool:
        """Remember the states at a place, and return whether any is new there."""

    def focus(self, rejected: Step) -> Focus | None:
        """Return the parts of the cluster that the last rejection is about, if they are known."""

    def restricted(self, choices: Sequence[Choice], focus: Focus) -> list[Choice] | None:
        """Return what some steps do to these parts; None if other parts may bear on them."""

    def is_separable(self) -> bool:
        """Return whether no root has affected anything but itself so far."""

    def leave_undecided(self, decisive: str) -> None:
        """Turn the last violation into a part of the reason for an undecided verdict."""


_F = TypeVar("_F", bound=Follower)


class _Entangled(Exception):
    """The parts that a search left out can affect the others after all."""


class OrderSearch(Generic[_F]):
    """Follows a history. `order` is the best order so far."""

    def __init__(self, history: History, plan: Plan, follower: _F) -> None:
        """Start with a follower that has read nothing."""
        self._header, self._variants = history.header, history.variants
        self.order, self._plan = [*plan.order], plan
        self._saved = [(0, follower)]
        # From `_untouched` on the order is the first one, for which `_earliest` holds.
        self._untouched = 0
        self._earliest = [*accumulate((step.begin for step in reversed(self.order)), min)][::-1]
        self._repairs: list[Focus | None] = []
        self._attempts: dict[int, list[int]] = {}
        self._doubt = ""

    def result(self) -> _F | None:
        """Return the follower after the step that ends its report; None to try the next plan."""
        order = self.order
        position, follower = self._restart()
        rejections, saved_at = follower.rejections, position
        while position < len(order):
            step = order[position]
            if refuted := step if step.overlap else self._plan.refuted.get(step.rank):
                # The report ends here, because what follows would depend on the order.
                (last := follower.fork()).follow(refuted)
                if last.rejections > rejections:
                    order[position] = refuted
                    return last
            follower.follow(step)
            position += 1
            if follower.rejections == rejections:
                # A copy between writes includes their whole burst, so those get ever rarer.
                is_local = step.event.traits.origin == "application"
                if position - saved_at >= _SAVE_EVERY + is_local * position // _MAX_SAVED:
                    self._save(saved_at := position, follower)
                continue
            if not self._plan.may_repair:
                return None
            if not self._repair(position - 1, follower):
                if self._doubt and not follower.decisive:
                    follower.leave_undecided(self._doubt)
                if follower.has_ended:
                    break
                # The violation is a fact from now on, and so is the order before it.
                self._saved = [(position, follower)]
            position, follower = self._restart()
            rejections, saved_at = follower.rejections, position
        return None if self._plan.refuted and not follower.rejections else follower

    def _restart(self) -> tuple[int, _F]:
        position, follower = self._saved[-1]
        return position, follower.fork()

    def _save(self, position: int, follower: _F) -> None:
        self._saved.append((position, follower.fork()))
        if len(self._saved) > _MAX_SAVED:
            del self._saved[1 : _MAX_SAVED // 2 : 2]

    def _repair(self, position: int, rejecting: _F) -> bool:
        """Reorder the steps so that they get past one. Without success, `_doubt` may say why."""
        step, focus = self.order[position], rejecting.focus(self.order[position])
        earlier = self._attempts.setdefault(step.rank, [])
        same = [number for number in earlier if self._repairs[number] == focus]
        earlier.append(len(self._repairs))
        self._repairs.append(focus)
        if same:
            since = self._repairs[same[0] :]
            focus = None if None in since else frozenset().union(*filter(None, since))
        repair = _Repair(position, step, rejecting, focus, is_reduced=len(same) <= 1)
        try:
            try:
                return self._go_back(repair)
            except _Entangled:
                repair.focus = None
                return self._go_back(repair)
        except OutOfWork:
            self._doubt = out_of_work_message(step.number)
            return False

    def _go_back(self, repair: "_Repair[_F]") -> bool:
        distance = 0
        for index in reversed(range(len(self._saved))):
            start, follower = self._saved[index]
            if index and repair.position - start < distance:
                continue
            distance = 2 * (repair.position - start) + 1
            horizon = self._horizon(start, repair.position)
            if found := self._search(follower, self._choices(start, horizon), start, repair):
                self._adopt(found, start, horizon)
                del self._saved[index + 1 :]
                return True
        return False

    def _choices(self, start: int, stop: int) -> list[Choice]:
        """Return the ways to take some steps, the present one first."""
        return [
            (step, *(other for other in self._variants.get(step.rank, ()) if other is not step))
            for step in self.order[start:stop]
        ]

    def _required(self, start: int, position: int) -> list[Step]:
        """Return the steps that a repair must place. Others can wait, if they have no end."""
        return [*(s for s in self.order[start:position] if s.end < inf), self.order[position]]

    def _horizon(self, start: int, position: int) -> int:
        """Return the position from which on every step follows all that a repair must place."""
        late = max(step.late for step in self._required(start, position))
        horizon = max(position + 1, self._untouched)
        while horizon < len(self.order) and self._earliest[horizon] <= late:
            horizon += 1
        return horizon

    def _search(
        self, start: _F, choices: list[Choice], offset: int, repair: "_Repair[_F]"
    ) -> "_Found | None":
        """Return an accepted order of the steps that a repair must place, and of some others."""
        fewer = None
        if repair.is_reduced and repair.focus is not None:
            fewer = repair.rejecting.restricted(choices, repair.focus)
        choices = fewer or choices
        if repair.is_reduced:
            choices = without_unseen_writes(self._header, choices, repair.step)
        required = {step.rank for step in self._required(offset, repair.position)}
        search = _DepthFirst(choices, required, is_restricted=fewer is not None)
        found = search.order(start.trial())
        self._doubt = search.doubt
        if found is None:
            return None
        later = {choice[0].rank for choice in choices}.difference(step.rank for step in found)
        return _Found([self._ways(step.rank)[step.variant] for step in found], later)

    def _ways(self, rank: int) -> Choice:
        return self._variants.get(rank) or (self._by_rank[rank],)

    @cached_property
    def _by_rank(self) -> dict[int, Step]:
        return {step.rank: step for step in self.order}

    def _adopt(self, found: "_Found", start: int, horizon: int) -> None:
        """Change the order. A call without an end that the search did not need is left out."""
        steps = [
            next(filter(_does_nothing, self._ways(step.rank)), step)
            if step.rank in found.later and step.end == inf
            else step
            for step in self.order[start:horizon]
        ]
        taken = {step.rank: step for step in found.order}
        chains = [[*taken], *([found.order[-1].rank, rank] for rank in found.later)]
        self.order[start:horizon] = arranged([taken.get(s.rank, s) for s in steps], chains)
        self._untouched = max(self._untouched, horizon)


class _Found(NamedTuple):
    """An accepted order, and the ranks of the steps that have to follow it."""

    order: list[Step]
    later: set[int]


@dataclass(slots=True)
class _Repair(Generic[_F]):
    """A rejected step, the follower that rejected it, and what the search may leave out."""

    position: int
    step: Step
    rejecting: _F
    focus: Focus | None
    is_reduced: bool


@dataclass(slots=True)
class _Node:
    """A point of the search. `left` counts the required steps that have not been taken."""

    follower: Follower
    left: int
    depth: int
    moves: list[tuple[Step, Prefix]] = field(default_factory=list)


class _DepthFirst:
    """One search. `doubt` is set if the follower could not decide some order."""

    def __init__(
        self, choices: Sequence[Choice], required: set[int], *, is_restricted: bool
    ) -> None:
        self._choices, self._is_restricted = choices, is_restricted
        self._required = required & {choice[0].rank for choice in choices}
        self._ordering = Ordering([choice[0] for choice in choices])
        self.doubt = ""

    def order(self, start: Follower) -> list[Step] | None:
        """Return the first accepted order that has all required steps."""
        visited: dict[Hashable, Any] = {}
        path: list[Step] = []
        stack = [_Node(start, len(self._required), 0, self._moves(start, self._ordering.start))]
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
            moves = self._moves(follower, prefix)
            # Comparing states applies the deferred writes, so a run of writes is left alone.
            may_meet = len(moves) > 1 or not step.event.traits.is_write
            if not (stack and may_meet) or follower.visit(visited, prefix):
                stack.append(_Node(follower, left, len(path), moves))
        return None

    def _accepts(self, follower: Follower, step: Step) -> bool:
        spend(10)
        rejections = follower.rejections
        follower.follow(step)
        if is_out_of_work():
            raise OutOfWork
        if self._is_restricted and not follower.is_separable():
            raise _Entangled
        self.doubt = self.doubt or follower.decisive
        return follower.rejections == rejections

    def _moves(self, follower: Follower, prefix: Prefix) -> list[tuple[Step, Prefix]]:
        """Return the steps that can come next, the most likely last."""
        moves = []
        for index, longer in self._ordering.next_lines(prefix).items():
            first, *others = choice = self._choices[index]
            is_idle = _does_nothing(first) and not first.closes and not others
            if is_idle or (first.closes and not follower.has_call(first.thread)):
                return [(first, longer)]  # It commutes with every other step.
            # To leave out a call that has no end, it is enough never to take it.
            moves += [
                (step, longer)
                for step in choice
                if step.end < inf or step.rank in self._required or not _does_nothing(step)
            ]
        return moves[::-1]


def _does_nothing(step: Step) -> bool:
    return isinstance(step.event, events.Observe) and step.observed in _NOTHING_SEEN
