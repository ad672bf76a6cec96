"""What is connected: things in sets, within which each is tied to the others.

networkx has this too, and takes longer to import than a short trace takes to judge.
"""

from collections.abc import Iterable
from typing import TypeVar

T = TypeVar("T")


def connected(ties: Iterable[tuple[T, T]]) -> list[set[T]]:
    """The sets of things that ties connect; what is tied to nothing is tied to itself.

    >>> connected([(1, 2), (3, 3), (4, 2)])
    [{1, 2, 4}, {3}]
    """
    found: dict[T, set[T]] = {}
    for start, other in ties:
        both = found.setdefault(start, {start}), found.setdefault(other, {other})
        small, large = sorted(both, key=len)
        if small is not large:
            large |= small
            found.update(dict.fromkeys(small, large))
    return list({id(part): part for part in found.values()}.values())
