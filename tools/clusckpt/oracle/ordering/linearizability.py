"""A linearizability checker for reads, writes and copies of registry trees.

This is the depth-first search of Wing, Gong and Lowe that Porcupine uses: take an operation that no
other one has to precede, apply it, backtrack if its result is wrong, and cache what has failed.
A tree is a set of registers, called *slots*. Two changes make use of that.

**An operation is taken as late as possible.** The search takes the one that returns first. It tries
an overlapping operation before that one only if it supplies a value that is missing, or if the two
conflict on a slot that has caused a failure. Operations on different slots commute, so their orders
are never enumerated. (The operations that are tried form a stubborn set.)

**A failure records its reason:** the slots on which the rest of the history has no order, and the
facts about their present values that it depends on. The cache holds these reasons, and not whole
states. On the way back:

- An operation on other slots is skipped. This is P-compositionality, with a partition that is found
  as needed: values are searched together only where a deletion or a read ties them.
- A write removes the facts about its slots, so the order of overwritten writes does not matter.
- A read removes the facts that it implies. A failure without facts holds for every state, so the
  search ends there. An observation of a whole tree therefore cuts the history.

For example, `a = 1` overlaps `b = 1`, then `a = 2` overlaps `b = 2`, and a later read sees `a = 1`.
The read fails because of the fact "a is not 1". `b = 2` is skipped, and `a = 2` removes the fact.
So there is no order, and no second order was tried.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Generator, Iterable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from itertools import chain
from operator import attrgetter
from typing import Final, NamedTuple

from rpds import HashTrieMap

from clusckpt.oracle.common.budget import OutOfWork, spend

Values = Mapping[int, int]
"""A value for each of some slots. In a tree, a slot that is not listed has the value 0."""

Time = tuple[float, ...]


@dataclass(frozen=True, eq=False, slots=True)
class Action:
    """What an operation does. Operations with the same `Action` object are interchangeable.

    Attributes:
        source, target: the numbers of two trees. If they differ, the first is copied to the second.
        needs: the values that the source must have.
        effects: the values that the target gets.
        is_optional: whether the operation may have had no effect.
        is_unseen: whether it needs nothing, and no operation needs any of its effects.
        is_urgent: whether to try it as early as possible first.
        region: the slots that a copy replaces, if not all.
        after: the labels of copies that must come first. Those must also begin and end first.
    """

    source: int
    target: int
    needs: Values
    effects: Values
    is_optional: bool = False
    is_unseen: bool = False
    is_urgent: bool = False
    region: frozenset[int] | None = None
    after: tuple[int, ...] = ()

    @property
    def is_copy(self) -> bool:
        """Whether it replaces one tree by another."""
        return self.source != self.target

    def touches(self, slots: AbstractSet[int]) -> bool:
        """Return whether it reads or writes any of some slots."""
        return self.is_copy or not (
            self.needs.keys().isdisjoint(slots) and self.effects.keys().isdisjoint(slots)
        )


class Operation(NamedTuple):
    """An action that takes effect between two times. `label` is for the caller."""

    begin: Time
    end: Time
    action: Action
    label: int


class Result(NamedTuple):
    """A linearization, or the longest partial one.

    Attributes:
        order: the operations, each with whether it has an effect.
        stuck: the first operation to return that no order includes; None for a linearization.
        slots: the history has no order even on these slots alone; None if the budget ran out.
        since: it has none whatever the state was when this operation was the next to return.
        needs_start: whether the failure depends on the initial trees after all.
    """

    order: list[tuple[Operation, bool]]
    stuck: Operation | None = None
    slots: frozenset[int] | None = None
    since: Operation | None = None
    needs_start: bool = False


_Trees = tuple["HashTrieMap[int, int]", ...]

_Fact = tuple[int, int, int, bool]
"""A tree, a slot, a value, and whether the slot has that value."""

_Path = tuple["_Path", Sequence[int], bool] | None
"""A linked list of the operations taken, and whether they had an effect."""


class _Failure(NamedTuple):
    """The remaining operations have no order on `slots`, from any state with these facts."""

    slots: frozenset[int]
    facts: frozenset[_Fact]


_Visit = Generator[tuple[_Trees, _Path], _Failure, _Failure]
"""A recursive call, as a generator: it yields each next state, and receives its failure."""

_STEP_UNITS: Final = 12


def linearize(operations: Iterable[Operation], trees: Sequence[Values]) -> Result:
    """Search for an order in which each operation finds the values that it needs."""
    needed = (op for op in operations if not (op.action.is_optional and op.action.is_unseen))
    return _Linearizer(sorted(needed, key=attrgetter("end"))).run(tuple(map(HashTrieMap, trees)))


def trees_after(
    order: Iterable[tuple[Operation, bool]], trees: Sequence[Values]
) -> Sequence[Values]:
    """Return the trees that a part of a linearization leads to."""
    current: _Trees = tuple(map(HashTrieMap, trees))
    for operation, has_effect in order:
        current = _applied(operation.action, current) if has_effect else current
    return [dict(tree.items()) for tree in current]


class _Linearizer:
    """A depth-first search for a linearization. Operations are numbered by their return time.

    All before `_next` have been taken. Of those that overlap its return, `_early` have been taken,
    and `_waiting` have not.
    """

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations
        self._actions = [operation.action for operation in operations]
        self._copies = {op.label: n for n, op in enumerate(operations) if op.action.is_copy}
        ends = [operation.end for operation in operations]
        self._called: list[list[int]] = [[] for _ in range(len(operations) + 1)]
        self._reads, self._urgent = set[int](), set[int]()
        unseen: dict[object, set[int]] = defaultdict(set)
        self._overwrites: dict[Action, set[int]] = {}
        for number, (begin, _, action, _) in enumerate(operations):
            self._called[bisect_left(ends, begin, hi=number)].append(number)
            if action.is_urgent:
                self._urgent.add(number)
            if not (action.effects or action.is_copy):
                self._reads.add(number)
            elif not (action.needs or action.is_copy) and action not in self._overwrites:
                self._overwrites[action] = unseen[action.target, frozenset(action.effects)]
            if action.is_unseen:
                self._overwrites[action].add(number)
        self._next, self._early, self._waiting = 0, set[int](), set(self._called[0])
        self._cache: dict[int, list[tuple[set[int], set[int], _Failure]]] = defaultdict(list)
        self._is_refuted = False

    def run(self, trees: _Trees) -> Result:
        """Run the recursion on a stack of its own, because it is as deep as the history is long."""
        stack: list[_Visit] = []
        furthest, operations = 0, self._operations
        path: _Path = None
        longest = path
        try:
            while self._next < len(operations):
                if self._next > furthest:
                    furthest, longest = self._next, path
                stack.append(self._visit(trees, path))
                failure = None
                while True:
                    try:
                        trees, path = stack[-1].send(failure) if failure else next(stack[-1])
                        break
                    except StopIteration as end:
                        failure = end.value
                        stack.pop()
                    if self._is_refuted or not stack:
                        stuck, since = operations[furthest], operations[self._next]
                        order = self._order(longest)
                        return Result(order, stuck, failure.slots, since, bool(failure.facts))
        except OutOfWork:
            return Result(self._order(longest), operations[furthest])
        return Result(self._order(path))

    def _order(self, path: _Path) -> list[tuple[Operation, bool]]:
        order: list[tuple[Operation, bool]] = []
        while path:
            path, numbers, has_effect = path
            order += ((self._operations[number], has_effect) for number in reversed(numbers))
        return order[::-1]

    def _visit(self, trees: _Trees, path: _Path) -> _Visit:
        """Try the ways to go on from one state. It returns only if they all fail."""
        first, actions = self._next, self._actions
        if first in self._cache and (known := self._cached(trees)):
            return known
        # A read that is right now loses nothing by being taken now.
        if self._reads and (number := self._right_read(trees)) is not None:
            return (yield from self._take(number, trees, path))
        todo, slots, facts = [first], frozenset[int](), frozenset[_Fact]()
        if actions[first].is_optional:
            failure = slots, facts = yield from self._take(first, trees, path, has_effect=False)
            if not actions[first].touches(slots):
                return failure
        todo += (n for n in self._waiting & self._urgent if not self._awaited(actions[n]))
        tried: set[Action] = set()
        while todo:
            action = actions[number := todo.pop()]
            if action in tried:  # Of two equal operations, the one that returns first is enough.
                continue
            tried.add(action)
            if action.after and (awaited := self._awaited(action)):
                others, failure = awaited, _Failure(slots, facts)
            elif _is_enabled(action, trees):
                failure = yield from self._take(number, trees, path)
                if not action.touches(failure.slots):
                    return failure
                others, failure = self._conflicting(action, failure), self._before(action, failure)
            else:
                others, failure = self._lacking(action, trees, slots)
            slots, facts = slots | failure.slots, facts | failure.facts
            spend(_STEP_UNITS + 2 * len(self._waiting) + len(slots) + len(facts))
            todo += sorted(others, reverse=True)
        return self._remembered(_Failure(slots, facts))

    def _right_read(self, trees: _Trees) -> int | None:
        for number in sorted(self._waiting & self._reads):
            action = self._actions[number]
            if number != self._next and _is_enabled(action, trees) and not self._awaited(action):
                return number
        return None

    def _awaited(self, action: Action) -> list[int]:
        """Return the copies that have yet to be taken before an action."""
        return [n for label in action.after if (n := self._copies.get(label, -1)) in self._waiting]

    def _take(self, number: int, trees: _Trees, path: _Path, *, has_effect: bool = True) -> _Visit:
        """Apply an operation, search from the resulting state, and then undo the operation."""
        action, start = self._actions[number], self._next
        waiting, early, numbers = self._waiting, self._early, [number]
        if has_effect:
            trees = _applied(action, trees)
            # A write that nobody sees is best placed just before one that overwrites it.
            if unseen := self._overwrites.get(action):
                numbers[:0] = sorted((waiting & unseen) - {number})
        waiting.difference_update(numbers)
        early.update(numbers)
        units = _STEP_UNITS + len(action.effects) + len(numbers)
        while self._next in early:
            early.remove(self._next)
            self._next += 1
            waiting.update(self._called[self._next])
            units += 1 + len(self._called[self._next])
        spend(units)
        failure = yield trees, (path, numbers, has_effect)
        while self._next > start:
            waiting.difference_update(self._called[self._next])
            self._next -= 1
            early.add(self._next)
        early.difference_update(numbers)
        waiting.update(numbers)
        return failure

    def _suppliers(self, action: Action, slot: int) -> list[int]:
        """Return the waiting operations that can give a slot the value that an action needs."""
        spend(1 + len(self._waiting) // 4)
        tree, value = action.source, action.needs[slot]
        return [
            number
            for number in self._waiting
            if (other := self._actions[number]).target == tree
            and (other.source != tree or other.effects.get(slot) == value)
        ]

    def _lacking(
        self, action: Action, trees: _Trees, known: frozenset[int]
    ) -> tuple[list[int], _Failure]:
        """For one value that an action lacks, return the operations that write it, and a failure.

        Any one value is enough. The best has no supplier, and is in a slot that matters already.
        """
        tree, needs = trees[action.source], action.needs
        options: list[tuple[int, int, int, list[int]]] = []
        for slot in chain(sorted(known & needs.keys()), needs):
            spend(1)
            if tree.get(slot, 0) != needs[slot]:
                suppliers = self._suppliers(action, slot)
                options.append((len(suppliers), len(options), slot, suppliers))
                if not suppliers:
                    break
        *_, slot, suppliers = min(options)
        fact = action.source, slot, needs[slot], False
        return suppliers, _Failure(frozenset({slot}), frozenset({fact}))

    def _conflicting(self, action: Action, failure: _Failure) -> list[int]:
        """Return the waiting operations that might avoid a failure by coming before an action."""
        test = _disturbs_copy if action.is_copy else _disturbs_write
        return [n for n in self._waiting if test(self._actions[n], action, failure)]

    def _before(self, action: Action, failure: _Failure) -> _Failure:
        """Restate a failure after an action in terms of the state before it."""
        source, target, needs = action.source, action.target, action.needs
        region = failure.slots if action.region is None else action.region
        facts = {
            (source if tree == target and slot in region else tree, slot, value, holds)
            for tree, slot, value, holds in failure.facts
            if not (tree == target and slot in action.effects)
            if not (slot in needs and (tree == source or (tree == target and slot in region)))
        }
        # In a state without such a value the action fails too, unless another can supply it.
        facts.update(
            (source, slot, needs[slot], True)
            for slot in failure.slots & needs.keys()
            if self._suppliers(action, slot)
        )
        return _Failure(failure.slots, frozenset(facts))

    def _remembered(self, failure: _Failure) -> _Failure:
        """Cache a failure, with the operations that must be waiting or taken for it to apply.

        It also applies with fewer optional operations left, or more reads and unseen writes.
        """
        actions, slots = self._actions, failure.slots
        spend(_STEP_UNITS + len(self._waiting) + len(self._early))
        waiting = {
            n for n in self._waiting if not actions[n].is_optional and actions[n].touches(slots)
        }
        taken = {
            n
            for n in self._early - self._reads
            if not actions[n].is_unseen and actions[n].touches(slots)
        }
        self._cache[self._next].append((waiting, taken, failure))
        # Every order passes through this point if nothing relevant was called before it.
        self._is_refuted = not (failure.facts or taken) and waiting <= {*self._called[self._next]}
        return failure

    def _cached(self, trees: _Trees) -> _Failure | None:
        entries = self._cache[self._next]
        spend(1 + len(entries) // 4)
        for waiting, taken, failure in reversed(entries):
            if (
                waiting <= self._waiting
                and taken <= self._early
                and all((trees[t].get(s, 0) == v) == holds for t, s, v, holds in failure.facts)
            ):
                return failure
        return None


def _is_enabled(action: Action, trees: _Trees) -> bool:
    tree, count = trees[action.source], 0
    for count, (slot, value) in enumerate(action.needs.items(), 1):
        if tree.get(slot, 0) != value:
            spend(1 + count // 4)
            return False
    if count:
        spend(1 + count // 4)
    return True


def _applied(action: Action, trees: _Trees) -> _Trees:
    tree = trees[action.source]
    if action.region is not None:
        tree = trees[action.target].update({slot: tree.get(slot, 0) for slot in action.region})
    for slot, value in action.effects.items():
        if tree.get(slot, 0) != value:
            tree = tree.insert(slot, value)
    return *trees[: action.target], tree, *trees[action.target + 1 :]


def _disturbs_write(other: Action, write: Action, failure: _Failure) -> bool:
    """Return whether an action and a write do not commute on the slots of a failure."""
    slots = failure.slots & write.effects.keys()
    if not slots or write.target not in {other.source, other.target}:
        return False
    if other.is_copy:
        return True
    # Such a write matters only to a read in between, which asks for it as a supplier.
    if other.is_optional and failure.slots & other.effects.keys() <= slots:
        return False
    return any(
        values.get(slot, write.effects[slot]) != write.effects[slot]
        for values in (other.needs, other.effects)
        for slot in slots
    )


def _disturbs_copy(other: Action, copy: Action, failure: _Failure) -> bool:
    """Return whether an action uses the tree that a copy replaces, or changes a copied fact."""
    if other.is_copy:
        return copy.target in {other.source, other.target} or other.target == copy.source
    if other.target == copy.target:
        return other.touches(failure.slots)
    return other.target == copy.source and any(
        tree == copy.target and slot in other.effects and (other.effects[slot] == value) != holds
        for tree, slot, value, holds in failure.facts
    )
