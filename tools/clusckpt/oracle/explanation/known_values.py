"""The values that each node is known to have, from which a read can show a change."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import chain

from clusckpt.oracle.explanation.wrong_copies import Slot
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import RegistryKey, Value, key_path, value_of, walk
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Header, Observation, ObservedTree
from clusckpt_spec.formats.values import WrittenValue

Values = dict[Slot, object]
"""The data in some slots. None is a missing value or key."""


class KnownValues:
    """Follows the writes and reads of a trace, and the restores that it has not read.

    Attributes:
        by_node: the value that was last written or observed, by node, key and name.
        existed: the keys and values that any node has had.
    """

    def __init__(self, start: ResetParams | Header) -> None:
        """Start with the initial values."""
        self.by_node = defaultdict[Folded, dict[FoldedPath, dict[Folded | None, object]]](dict)
        self.existed: set[Slot] = set()
        self._names: dict[FoldedPath, set[Folded | None]] = {}
        """The names of the values that each key has had, or was seen to lack, on any node."""
        self._unread = defaultdict[Folded, Values](dict)
        """By node, what restores have left in the slots since they were last read or written."""
        self._discounted = defaultdict[Folded, Values](dict)
        """Those of the unread values that say nothing about the latest start."""
        for node, tree in start.registry.items():
            for key, named in tree.items():
                self.create(fold(node), key_path(key))
                for name, value in named.items():
                    self.write(fold(node), (key_path(key), fold(name)), data_of(value))

    def _set(self, node: Folded, slot: Slot, value: object) -> object:
        path, name = slot
        self._names.setdefault(path, set()).add(name)
        named = self.by_node[node].setdefault(path, {})
        old = named.get(name)
        named[name] = value
        if value is not None:
            self.existed.add(slot)
        return old

    def write(self, node: Folded, slot: Slot, value: object) -> object:
        """Record a written value, and return the one that it replaces."""
        known = self._set(node, slot, value)
        self._discounted[node].pop(slot, None)
        return self._unread[node].pop(slot, known)

    def create(self, node: Folded, path: FoldedPath) -> None:
        """Record that a key and its ancestors exist."""
        for key in upwards(path):
            self.write(node, (key, None), value=True)

    def read(self, node: Folded, values: Values) -> Values:
        """Record observed values, and return those that show a change."""
        unread = self._unread[node]
        discounted = self._discounted[node]
        changed = {}
        for slot, data in values.items():
            known = self._set(node, slot, data)
            earlier = known
            if unread:
                unread.pop(slot, None)
                earlier = discounted.pop(slot, known)
            if data not in (known, earlier):
                changed[slot] = data
        return changed

    def slots_under(self, node: Folded, root: FoldedPath) -> list[Slot]:
        """Return the known slots of a key and its subkeys."""
        keys = self.by_node[node]
        return [(key, name) for key in keys if lies_under(root, key) for name in keys[key]]

    def had_values_under(self, node: Folded, root: FoldedPath) -> bool:
        """Return whether a key or one of its subkeys was last known to have a value."""
        slots = self.slots_under(node, root)
        return any(self.by_node[node][key][name] for key, name in slots if name is not None)

    def note_restore(self, node: Folded, root: FoldedPath, tree: RegistryKey | None) -> None:
        """Record the tree that the model has restored, which the trace need not show."""
        unread = self._unread[node]
        unread |= dict.fromkeys(slot for slot in unread if lies_under(root, slot[0]))
        unread |= dict.fromkeys(self.slots_under(node, root))
        for path, key in walk(tree, root) if tree else ():
            unread[path, None] = True
            for name, value in key.values.items():
                unread[path, name] = Value("", value.type, value.content)

    def discount_restores(self, node: Folded, root: FoldedPath = ()) -> None:
        """From now on, a read shows no change if the restores so far explain it."""
        for slot, data in self._unread[node].items():
            if lies_under(root, slot[0]):
                self._discounted[node][slot] = data

    def shown_by(self, tree: ObservedTree, seen: Observation) -> dict[FoldedPath, Values]:
        """Return the values that each key of an observed tree shows."""
        shown: dict[FoldedPath, Values] = {}
        for key, named in tree.items():
            path = key_path(key)
            is_exact = named is None or seen.exact or seen.whole_tree
            shown[path] = {(path, name): None for name in self._names.get(path, ()) if is_exact}
            shown[path] |= {
                (path, fold(name)): data_of(value) for name, value in (named or {}).items()
            }
            shown[path][path, None] = None if named is None else True
        if not seen.whole_tree:
            return shown
        for path in self._names.keys() - chain(*map(upwards, shown)):
            if listed := next((above for above in upwards(path) if above in shown), None):
                shown[listed] |= {(path, name): None for name in self._names[path]}
        return shown


def data_of(value: WrittenValue | None) -> object:
    """Return a form in which all notations of a value are equal."""
    return None if value is None else value_of("", value)


def upwards(path: FoldedPath) -> Iterator[FoldedPath]:
    """Yield a key and its ancestors."""
    return (path[:length] for length in range(len(path), 0, -1))
