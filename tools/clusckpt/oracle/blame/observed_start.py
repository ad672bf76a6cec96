"""What a rejected line shows of a checkpoint after its last start."""

from typing import NamedTuple

from clusckpt.oracle.blame.seen_trees import CheckpointHistory, Slots, TreeVersion, data_at, matches
from clusckpt_model.registry import RegistryKey, find


class ObservedStart(NamedTuple):
    """The data of a checkpoint after its last start, without what was written since.

    Attributes:
        past: the versions before that start.
        own: the registry that the node would have without a restore.
        seen: all observed data of the checkpoint.
        rejected: the part of it that the nearest state of the model does not have.
        unexpected: the part of it that no version has which the stored copy may be.
    """

    history: CheckpointHistory
    past: list[TreeVersion]
    own: RegistryKey
    seen: Slots
    rejected: Slots
    unexpected: Slots

    @property
    def is_added_to_copy(self) -> bool:
        """Whether all unexpected data is the node's own, in places where the copy has none."""
        copy = self.past[-1].tree
        is_own = matches(self.own, self.unexpected)
        return is_own and not any(data_at(copy, slot) for slot in self.unexpected)

    def as_restored(self) -> list[TreeVersion]:
        """Return what a restore of each version gives. One without the root changes nothing."""
        root = self.history.root
        return [
            version if find(version.tree, root) else version._replace(tree=self.own)
            for version in self.past
        ]
