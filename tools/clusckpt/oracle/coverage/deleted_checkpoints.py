"""When a registry shows that the checkpoints of a deleted resource are gone (rule 4).

For example, R is deleted and recreated, a new value is written under its former root, and R starts.
A checkpoint that had outlived the deletion would restore its copy, and so remove that value.
"""

from collections.abc import Iterator

from clusckpt.oracle.coverage.wrong_copies import Slot
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under


class DeletedCheckpoints:
    """The former roots of deleted resources, and the values that no copy of them can have."""

    def __init__(self) -> None:
        """Start with no deletion."""
        self._new_values: dict[tuple[Folded, FoldedPath], set[Slot]] = {}
        self._spellings: dict[tuple[Folded, FoldedPath], Folded] = {}

    def __contains__(self, resource: Folded) -> bool:
        return any(name == resource for name, _ in self._spellings)

    def add(self, resource: Folded, root: FoldedPath, spelling: str, *, has_copy: bool) -> None:
        """Record a root of a deleted resource."""
        self._spellings[resource, root] = fold(spelling)
        if has_copy:
            self._new_values[resource, root] = set()

    def had_copy(self, resource: Folded, spelling: str) -> bool:
        """Return whether the deletion of a resource had to remove a stored copy of this root."""
        copies = (entry for entry in self._new_values if entry[0] == resource)
        return fold(spelling) in map(self._spellings.get, copies)

    def discard(self, resource: Folded, root: FoldedPath) -> None:
        """Record that the recreated resource has a root again, which hides an inherited one."""
        self._new_values.pop((resource, root), None)
        self._spellings.pop((resource, root), None)

    def note_new_value(self, slot: Slot) -> None:
        """Record a value whose name its key has never had, on any node."""
        for (_, root), slots in self._new_values.items():
            if lies_under(root, slot[0]):
                slots.add(slot)

    def lost_at_start(self, resource: Folded) -> Iterator[Slot]:
        """Yield the values that a start would remove if the resource had inherited the copies."""
        for (name, _), slots in self._new_values.items():
            if name == resource:
                yield from slots
