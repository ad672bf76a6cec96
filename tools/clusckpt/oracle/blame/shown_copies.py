"""Remember what the lines have shown of each stored copy, so that no cause contradicts them.

After `a = 1, a = 2`, a wrong a = 1 suggests that the second write was never stored. But if a line
has shown a = 2 in the copy, that write was stored, and the copy must have lost it later.
"""

from collections import defaultdict
from dataclasses import replace
from typing import NamedTuple

from clusckpt.oracle.blame import wording
from clusckpt.oracle.blame.mixed_versions import describe_slot
from clusckpt.oracle.blame.outdated_copies import Fields
from clusckpt.oracle.blame.seen_trees import CheckpointHistory, TreeVersion
from clusckpt.oracle.blame.slots import Data, Slot, Slots, data_at
from clusckpt.oracle.blame.wording import TreeKind
from clusckpt.oracle.verdict import Cause, PossibleCause
from clusckpt_spec.formats.trace import TraceLine


class _Read(NamedTuple):
    """What a line showed in one slot of a copy, and the checkpoint's last version at that time."""

    line: TraceLine
    data: Data
    version: TreeVersion


class ShownCopies:
    """The last observation of each key and value in the stored copies."""

    def __init__(self) -> None:
        """Start with no observation."""
        self._reads = defaultdict[CheckpointHistory, dict[Slot, _Read]](dict)

    def accept(self, line: TraceLine, history: CheckpointHistory, stored: Slots) -> None:
        """Record what a correct line shows of a copy."""
        if history.versions:
            for slot, data in stored.items():
                self._reads[history][slot] = _Read(line, data, history.versions[-1])

    def current(self, history: CheckpointHistory) -> Slots:
        """Return what was shown of a copy since the checkpoint's last version."""
        reads = self._reads[history].items()
        return {slot: read.data for slot, read in reads if read.version is history.versions[-1]}

    def lost_change(self, history: CheckpointHistory, wrong: Slots) -> Fields:
        """Describe a change that the `wrong` data lacks and that the copy had, if there is one."""
        # Values come before keys, because they say more.
        for slot in sorted(wrong, key=lambda slot: slot[1] is None):
            read = self._reads[history].get(slot)
            if read and _is_newer(read, history, slot, wrong[slot]):
                value = describe_slot(history.root, slot, read.data, read.line)
                return {"stored value": value, "copy read": read.line}
        return {}


def _is_newer(read: _Read, history: CheckpointHistory, slot: Slot, wrong: Data) -> bool:
    """Return whether a read showed a version since which the slot has never had the wrong data."""
    is_earlier = False
    for version in reversed(history.versions):
        is_earlier |= version is read.version
        data = data_at(version.tree, slot)
        if is_earlier and data == read.data:
            return data != wrong
        if data == wrong or version.kind == "add":
            break
    return False


def with_later_loss(cause: Cause, lost: Fields) -> Cause:
    """Replace the causes by which a change was never stored. Their rules stay."""
    by_words: dict[str, PossibleCause] = {}
    for fault in cause.possible:
        listed = fault._replace(template=wording.IF_SHOWN.get(fault.template, fault.template))
        by_words.setdefault(listed.template, listed)
    fields = {**cause.further_fields, **lost}
    seen = cause.template.replace(wording.ROWS[TreeKind.DAMAGED_COPY].seen, wording.CHANGED_LATER)
    return replace(cause, template=seen, possible=tuple(by_words.values()), further_fields=fields)
