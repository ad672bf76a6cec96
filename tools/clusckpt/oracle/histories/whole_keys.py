"""Replace `exact` in an observation by `null` for each value that the key could have besides.

The model has only the values that the trace names, so the two say the same.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Header, ObservedTree, TraceLine


class ValueNames:
    """The names of the values that each key can have, as far as the trace has been read."""

    def __init__(self, header: Header) -> None:
        """Start with the values of a header."""
        self._platform = header.cluster.platform
        self._names: dict[FoldedPath, dict[Folded, str]] = defaultdict(dict)
        for tree in header.registry.values():
            self._learn_tree(tree)

    def learn(self, line: TraceLine) -> None:
        """Add the value that a line writes, and those that it shows: a write may be missing."""
        event = line.event
        if isinstance(event, RegSetValueEx):
            path = key_path(event.key, event.view, self._platform)
            self._names[path].setdefault(fold(event.name), event.name)
        for tree in line.observed.registry.values() if line.observed else ():
            self._learn_tree(tree)

    def _learn_tree(self, tree: Mapping[str, Mapping[str, object] | None]) -> None:
        for key, values in tree.items():
            for name, value in (values or {}).items():
                if value is not None:
                    self._names[key_path(key)].setdefault(fold(name), name)

    def expanded(self, line: TraceLine) -> TraceLine:
        """Return a line without `exact`."""
        seen = line.observed
        if seen is None or not seen.exact:
            return line
        registry = {node: self._whole(tree, ["native"]) for node, tree in seen.registry.items()}
        # The keys of a stored copy are spelled in the view in which the root was added.
        stored = {
            name: {root: copy and self._whole(copy, ["native", "32"]) for root, copy in own.items()}
            for name, own in seen.stored.items()
        }
        return replace(line, observed=replace(seen, registry=registry, stored=stored, exact=False))

    def _whole(self, tree: ObservedTree, views: Sequence[View]) -> ObservedTree:
        whole = dict(tree)
        for key, values in tree.items():
            if values is not None:
                listed, others = set(map(fold, values)), dict[Folded, str]()
                for view in views:
                    others |= self._names[key_path(key, view, self._platform)]
                whole[key] = values | {
                    name: None for folded, name in sorted(others.items()) if folded not in listed
                }
        return whole


def with_whole_keys(header: Header, lines: Sequence[TraceLine]) -> Sequence[TraceLine]:
    """Return the lines of a trace without `exact`."""
    if not any(line.observed and line.observed.exact for line in lines):
        return lines
    names = ValueNames(header)
    for line in lines:
        names.learn(line)
    return [*map(names.expanded, lines)]
