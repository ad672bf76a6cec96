"""Hash caching for immutable values that are often used in sets and as dictionary keys."""

from functools import cache
from operator import attrgetter

_getter = cache(attrgetter)


class CachedHash:
    """A base class for frozen dataclasses that computes the hash only once.

    A subclass must set `__hash__ = CachedHash.__hash__`, or `@dataclass` generates an uncached one.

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
        """Return the hash of all fields."""
        cached: int | None = getattr(self, "_hash", None)
        if cached is None:
            cached = hash(_getter(*self.__match_args__)(self))
            object.__setattr__(self, "_hash", cached)
        return cached
