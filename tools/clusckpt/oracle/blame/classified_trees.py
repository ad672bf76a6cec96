"""What is known of a wrong tree, and the causes of a node that has kept its own."""

from dataclasses import dataclass, field

from clusckpt.oracle.blame import wording
from clusckpt.oracle.blame.observed_start import ObservedStart
from clusckpt.oracle.blame.outdated_copies import Fields
from clusckpt.oracle.blame.wording import Detail, TreeKind
from clusckpt.oracle.verdict import Decisive, PossibleCause


@dataclass
class ClassifiedTree:
    """The kind of a tree, and what its row in `wording.ROWS` needs.

    Attributes:
        fields: the names and lines that the words refer to.
        details: the cause for each place in the row. A place without one stays empty.
        decisive: what to record to tell the causes apart.
        is_copy_right: the line also shows a right stored copy, so the fault is not there.
        was_captured: the copy was right at a backup, so no capture before it is at fault.
        has_lost_type: a value has the right bytes and another type. The restore is then the
            likelier cause, because it writes through an API that takes the type.
        seen: a sentence to replace that of the row, which an earlier line contradicts.
    """

    kind: TreeKind
    fields: Fields = field(default_factory=dict)
    details: dict[Detail, PossibleCause] = field(default_factory=dict)
    decisive: Decisive | None = wording.STORED_COPY
    is_copy_right: bool = False
    was_captured: bool = False
    has_lost_type: bool = False
    seen: str = ""


def skipped_restore(start: ObservedStart, *, is_earlier: bool) -> PossibleCause:
    """Return the faults of a restore that would leave a node with its own tree."""
    if start.is_added_to_copy:
        return wording.SKIPPED_MERGED_OR_OUTDATED if is_earlier else wording.SKIPPED_OR_MERGED
    return wording.SKIPPED_OR_OUTDATED if is_earlier else wording.SKIPPED
