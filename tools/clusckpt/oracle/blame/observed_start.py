"""What a rejected line shows of a checkpoint after its last start."""

from typing import NamedTuple

from clusckpt.oracle.blame.seen_trees import CheckpointHistory, TreeVersion
from clusckpt.oracle.blame.slots import Slots, data_at, matches
from clusckpt.oracle.blame.wording import TreeKind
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
    def changed(self) -> Slots:
        """The unexpected data, and the rejected data that differs from the latest version."""
        copy = self.past[-1].tree
        stale = {slot: data for slot, data in self.rejected.items() if data_at(copy, slot) != data}
        return stale | self.unexpected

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


def kind_after_start(
    start: ObservedStart,
    *,
    is_earlier: bool,
    lacks_change: bool,
    is_of_other: bool,
    is_passive: bool,
) -> TreeKind:
    """Return the first kind that fits. A tree can fit several, and the simplest comes first."""
    is_own = matches(start.own, start.seen)
    is_merged = start.is_added_to_copy
    is_partly_own = matches(start.own, start.unexpected) and all(start.unexpected.values())
    had_root = find(start.history.replaced, start.history.root) is not None
    fits = {
        TreeKind.NO_TREE: is_own and not had_root,
        TreeKind.OWN_TREE_OF_OTHER: is_own and is_of_other,
        TreeKind.OWN_TREE: is_own,
        TreeKind.MERGED_TREE: is_merged,
        TreeKind.EARLIER_TREE: is_earlier,
        TreeKind.CHANGE_MISSING: lacks_change,
        TreeKind.PARTLY_OWN_TREE: is_partly_own,
        TreeKind.OTHER_CHECKPOINT: is_of_other,
        TreeKind.PASSIVE_CHANGE: is_passive,
    }
    return next((kind for kind, does_fit in fits.items() if does_fit), TreeKind.NEVER_WRITTEN)
