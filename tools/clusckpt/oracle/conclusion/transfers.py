"""Find a written value that a read shows on another node, or in a stored copy."""

from collections import defaultdict
from collections.abc import Iterator, Mapping

from clusckpt_model.logs.checkpoint_rules import content_of
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import value_of
from clusckpt_spec.formats.values import WrittenValue

Data = WrittenValue | None
"""A value as a line has it, or None if it does not exist."""

Keys = dict[FoldedPath, Mapping[str, Data] | None]
"""The values that a read shows, by key. A key that does not exist has None."""

_Slot = tuple[FoldedPath, Folded]


def is_same(first: Data, second: Data) -> bool:
    """Return whether two spellings are the same data."""
    if first is None or second is None:
        return first is second
    return first == second or value_of("", first) == value_of("", second)


class Transfers:
    """Compares each read with what its node was last known to have, until one `is_shown`.

    That needs no knowledge of starts, so it also finds an edit that was made while the checkpoint
    was removed, and a value that the writer's node had before.
    """

    def __init__(
        self, initial: Mapping[Folded, Mapping[FoldedPath, Mapping[Folded, Data]]]
    ) -> None:
        """Start with the data of each node."""
        self.is_shown = False
        self._initial = initial
        self._latest: dict[tuple[Folded, _Slot], Data] = {}
        self._writers = defaultdict[tuple[_Slot, object], set[Folded]](set)

    def write(self, node: Folded, path: FoldedPath, name: Folded, data: Data) -> None:
        """Record a write that may have succeeded."""
        if not self.is_shown:
            self._latest[node, (path, name)] = data
            self._writers[(path, name), content_of(data)].add(node)

    def read(self, node: Folded, keys: Keys) -> None:
        """Record what a node has."""
        for slot, data in self._values(keys):
            known = self._latest.get((node, slot), self._first(node, slot))
            writers = self._writers.get((slot, content_of(data)), set())
            self.is_shown |= bool(writers - {node}) and not is_same(data, known)
            self._latest[node, slot] = data

    def read_copy(self, first_owner: Folded | None, keys: Keys) -> None:
        """Record what a stored copy has. At first, it had the data of a node."""
        for slot, data in self._values(keys):
            is_written = (slot, content_of(data)) in self._writers
            self.is_shown |= is_written and not is_same(data, self._first(first_owner, slot))

    def _values(self, keys: Keys) -> Iterator[tuple[_Slot, Data]]:
        for path, values in () if self.is_shown else keys.items():
            for name, data in (values or {}).items():
                yield (path, fold(name)), data

    def _first(self, node: Folded | None, slot: _Slot) -> Data:
        path, name = slot
        return self._initial.get(node, {}).get(path, {}).get(name) if node else None
