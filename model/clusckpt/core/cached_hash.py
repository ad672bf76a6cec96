"""Hashes that are worked out once: for immutable values that are compared again and again."""

from functools import cache
from operator import attrgetter

_getter = cache(attrgetter)


class CachedHash:
    """The base of a frozen dataclass that remembers its hash.

    The dataclass says `__hash__ = Hashed.__hash__`, or it would get one that remembers nothing.

    >>> from dataclasses import dataclass
    >>> @dataclass(frozen=True, slots=True)
    ... class Pair(CachedHash):
    ...     left: int
    ...     right: int
    ...     __hash__ = CachedHash.__hash__
    >>> hash(Pair(1, 2)) == hash(Pair(1, 2)), {Pair(1, 2), Pair(1, 2)}
    (True, {Pair(left=1, right=2)})
    """

    __slots__ = ("_hash",)
    __match_args__: tuple[str, ...] = ()
    _hash: int

    def __hash__(self) -> int:
        """The hash of all fields."""
        cached: int | None = getattr(self, "_hash", None)
        if cached is None:
            cached = hash(_getter(*self.__match_args__)(self))
            object.__setattr__(self, "_hash", cached)
        return cached
