"""Symbolic trees for a burst of writes.

After n unobserved writes, the stored copy can be any version of the tree and the snapshot any later
one, which makes about n**2 / 2 rows. Two variables, `earlier < later`, stand for all those pairs
until an observation narrows them. For example, five versions become two variables and the last
tree:

>>> trees = [EMPTY_KEY.with_value(Value("Port", 3, bytes([n]))) for n in range(5)]
>>> earlier, later, last = summarized(trees)
>>> [index for index, _ in earlier.options()], [index for index, _ in later.options()]
([0, 1, 2], [1, 2, 3])

If a line shows that the earlier one is version 1, it becomes that tree, and the later one can only
be version 2 or 3:

>>> substitution = earlier.narrowed((1,))
>>> substitution[earlier] == trees[1], [index for index, _ in substitution[later].options()]
(True, [2, 3])

A shape treats trees with different numbers as different, but a tree can return to an earlier
version. Where the rules compare a variable, `Version.split` first separates the equal case.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from msgspec import Struct

from clusckpt.oracle.common.budget import spend
from clusckpt_model.names import fold
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, find, put_key


@dataclass(frozen=True, eq=False)
class _Versions:
    """The successive versions of one tree; compared by identity, which takes constant time."""

    trees: Sequence[RegistryKey]

    @cached_property
    def distinct(self) -> frozenset[RegistryKey]:
        return frozenset(self.trees[:-1])


class Version(Struct, frozen=True, cache_hash=True):
    """A symbolic tree: any of several versions from a burst. Two of them form an ordered pair."""

    versions: _Versions
    earlier: Sequence[int]
    later: Sequence[int]
    is_later: bool

    def options(self) -> list[tuple[int, RegistryKey]]:
        """Return the possible trees with their indexes, oldest first."""
        trees = self.versions.trees
        indexes = self.later if self.is_later else self.earlier
        spend(3 * len(indexes))
        return [(index, trees[index]) for index in indexes]

    def narrowed(self, indexes: tuple[int, ...]) -> dict[Tree, Tree]:
        """Return the substitution that limits this variable to some of its options."""
        earlier = self.earlier
        later = self.later
        if self.is_later:
            earlier = earlier[: bisect_left(earlier, indexes[-1])]
            later = indexes
        else:
            earlier = indexes
            later = later[bisect_right(later, indexes[0]) :]
        substitution: dict[Tree, Tree] = {
            Version(self.versions, self.earlier, self.later, is_later): Version(
                self.versions, earlier, later, is_later
            )
            for is_later in (False, True)
        }
        first = self.versions.trees[indexes[0]]
        if all(self.versions.trees[index] == first for index in indexes[1:]):
            substitution[self] = first
        return substitution

    def split(self, tree: RegistryKey) -> list[dict[Tree, Tree]]:
        """Split this variable into the cases "is `tree`" and "is not"; empty if it never is."""
        if tree not in self.versions.distinct:
            return []
        equal: list[int] = []
        other: list[int] = []
        for index, option in self.options():
            (equal if hash(option) == hash(tree) and option == tree else other).append(index)
        return [self.narrowed(tuple(part)) for part in (other, equal) if equal and part]

    def cases(self) -> list[dict[Tree, Tree]]:
        """Return one substitution for each distinct tree that this variable can be."""
        by_tree = defaultdict(list)
        for index, tree in self.options():
            by_tree[tree].append(index)
        return [self.narrowed(tuple(indexes)) for indexes in by_tree.values()]


Tree = RegistryKey | Version

_WRITES: Final = 3


def with_value(tree: RegistryKey, path: Sequence[str], value: Value) -> RegistryKey:
    """Return the tree with a value set; the same object if that changes nothing."""
    key = (find(tree, tuple(path)) or EMPTY_KEY) if path else tree
    old = key.values.get(fold(value.name))
    if old is not None and old.content == value.content and old.type == value.type:
        return tree
    return put_key(tree, tuple(path), key.with_value(value))


def summarized(trees: Sequence[RegistryKey]) -> Sequence[Tree]:
    """Return at most three writes that lead to the same states as writing each tree in turn."""
    if len(trees) <= _WRITES:
        return trees
    pair = _Versions(trees), range(len(trees) - 2), range(1, len(trees) - 1)
    return Version(*pair, is_later=False), Version(*pair, is_later=True), trees[-1]


def summarized_apart(trees: Sequence[RegistryKey], known: Iterable[Tree]) -> Iterator[Tree]:
    """Like `summarized`, but no variable can equal another one, or one of the `known` trees."""
    seen: set[RegistryKey] = set()
    for tree in known:
        seen |= tree.versions.distinct if isinstance(tree, Version) else {tree}
    start = 0
    for end, tree in enumerate(trees, 1):
        if tree in seen or end == len(trees):
            yield from summarized(trees[start:end])
            start = end
        seen.add(tree)
