"""The open and denied keys of a random walk, which last until a later step releases them.

Only roots and keys that hold the walk's own data are blocked, never a key above them. A reset
deletes those keys, so nothing stays blocked if a run ends early.
"""

from collections.abc import Collection, Sequence
from random import Random
from typing import Final

from clusckpt.testkit.conformance.execution.walk_state import Block, KnownCluster, Tree
from clusckpt.testkit.systems.methods import method_of
from clusckpt_model.names import SEPARATOR, fold, is_under
from clusckpt_spec.formats.events import AnyEvent, RegSetValueEx
from clusckpt_spec.formats.values import WrittenValue

MAX_BLOCKS: Final = 3
"""A blocked restore may fail, so each block multiplies the states that the oracle follows.

Overlapping roots multiply them too, and get one block at a time.
"""


class Blocker:
    """Chooses the next key to open, deny or release."""

    def __init__(self, cluster: KnownCluster, tree: Tree, operations: Collection[str]) -> None:
        """Use the kinds of block that the system has the operations for."""
        self._cluster = cluster
        self._tree = tree
        kinds = Block("", "", is_denial=False), Block("", "", is_denial=True)
        self._kinds = [kind.is_denial for kind in kinds if method_of(kind.call()) in operations]

    def release(self, random: Random) -> list[AnyEvent]:
        """Sometimes return a call that releases a key, more often if several are blocked."""
        present = [block for block in self._cluster.blocks if block.node in self._cluster.up]
        is_due = random.randrange(MAX_BLOCKS) < len(present)
        return [random.choice(present).call(release=True)] if is_due else []

    def block(
        self, random: Random, owner: str, root: str, near: Sequence[str], value: WrittenValue
    ) -> list[AnyEvent]:
        """Return calls that block a key, often at or above a key in `near`.

        Where the key may not exist, they begin by writing `value` to it.
        """
        if not self._kinds:
            return []
        node = random.choice((owner, owner, random.choice(self._cluster.up)))
        key = self._key(random, root, near)
        is_there = fold(key) in self._tree.keys and (node == owner or random.getrandbits(1))
        creation = [] if is_there else [RegSetValueEx(node, key, "Port", value)]
        return [*creation, Block(node, key, random.choice(self._kinds)).call()]

    def _key(self, random: Random, root: str, near: Sequence[str]) -> str:
        keys = self._tree.keys.values()
        below = [key for key in keys if is_under(root, key) and not is_under(key, root)]
        below = below or [f"{root}{SEPARATOR}Sub"]
        edited = [key for key in below if any(is_under(key, other) for other in near)]
        others = [key for key, _ in self._tree.values.values() if not is_under(root, key)]
        return random.choice(
            random.choice(([root], below, below, edited or below, others or [root]))
        )
