"""The trees that a number may be: one, or every copy that may be stored since somebody looked.

A counter makes more of those than can be kept. Most are never asked for: the next orderly move or
capture replaces whichever it was. So the oldest are forgotten, and a trace is undecided only if one
of them would make a difference.
"""

from collections.abc import Iterable, Sequence
from itertools import islice
from typing import Final

from clusckpt.core.registry import RegistryKey
from clusckpt.oracle.candidates import LARGEST_SET, TooManyCandidates
from clusckpt.oracle.search_mode import SearchMode

FEW_TREES: Final = 256
"""So many trees are kept at first, since every line copies them; a second pass keeps more."""

Held = dict[RegistryKey, None]
"""The trees that a number may be, the latest last; no two numbers have one in common."""


class Truncated(Held):
    """The latest trees that a number may be; `forgotten` has at least the hashes of the others."""

    def __init__(self, latest: Held, forgotten: set[int]) -> None:
        """Take both; the hashes are shared, and only become more."""
        super().__init__(latest)
        self.forgotten = forgotten

    def __contains__(self, tree: object) -> bool:
        if hash(tree) in self.forgotten:
            raise TooManyCandidates
        return super().__contains__(tree)


def complete(trees: Held) -> Held:
    """The trees, for whoever needs every one.

    Raises:
        TooManyCandidates: if some are forgotten.
    """
    if isinstance(trees, Truncated):
        raise TooManyCandidates
    return trees


def united(held: Sequence[Held], numbers: Iterable[int], mode: SearchMode) -> Held:
    """What a number may be that stands for all of these; likely trees need not be all."""
    found: Held = {}
    forgotten: set[int] = set()
    # What has gathered most is oldest.
    for trees in sorted(map(held.__getitem__, numbers), key=len, reverse=True):
        found |= trees
        if isinstance(trees, Truncated):
            forgotten = forgotten | trees.forgotten if forgotten else trees.forgotten
    if len(found) > (FEW_TREES if mode is SearchMode.FEW else LARGEST_SET):
        older = len(found) // 2
        forgotten.update(map(hash, islice(found, older)))
        found = dict.fromkeys(islice(found, older, None))
    return Truncated(found, forgotten) if forgotten and mode is not SearchMode.LIKELY else found


def with_tree(tree: RegistryKey | None, held: tuple[Held, ...]) -> tuple[tuple[Held, ...], int]:
    """The trees with one more, if it is new, and its number; that of no tree is -1."""
    if tree is None:
        return held, -1
    for at, trees in enumerate(held):
        if tree in trees:
            return held, at
    return (*held, {tree: None}), len(held)
