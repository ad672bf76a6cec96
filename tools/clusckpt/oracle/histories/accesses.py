"""Translate the registry calls and observations of a history into actions on slots, by root.

A key has a slot for its existence. A value has one for its existence, which a deletion reports, and
one for its data. Only what some step reads gets a slot, and all data that no step observes is 0.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from typing import Any, Final, NamedTuple

from msgspec.structs import replace

from clusckpt.files.trace_line import SUCCESS_OR_OMITTED, has_status, is_refused_write
from clusckpt.oracle.histories.linearizability import Action, Values
from clusckpt.oracle.histories.steps import Step
from clusckpt_model.names import Folded, FoldedPath, InvalidPath, fold, lies_under, overlap
from clusckpt_model.registry import (
    MAX_LEVELS_PER_CALL,
    RegistryKey,
    content_fits_everywhere,
    find,
    key_path,
    value_of,
)
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, ObservedKey, ObservedTree

_IMPOSSIBLE: Final = -1


class Item(NamedTuple):
    """What a slot stands for. Without a name, it is the existence of the key."""

    path: FoldedPath
    name: Folded | None = None
    is_data: bool = False


class Access(NamedTuple):
    """What one step does to one root on one node. `writes` is the key that it changes, if any."""

    step: Step
    node: Folded
    action: Action
    writes: FoldedPath | None


class _Use(NamedTuple):
    """An access before all slots are known: the values needed before its write, and after it."""

    step: Step
    node: Folded
    writes: FoldedPath | None
    before: tuple[tuple[int, int], ...]
    after: tuple[tuple[int, int], ...]


class RootAccesses:
    """The accesses to one root. Its trees are numbered by node, and the stored copy is the last."""

    def __init__(self, root: FoldedPath, state: ClusterState) -> None:
        """Start without accesses. `resources` and `paths` describe each checkpoint in the tree."""
        self.resources: list[Folded] = []
        self.paths: list[FoldedPath] = []
        self.root, self._state = root, state
        self.trees = {node: number for number, node in enumerate(sorted(state.nodes))}
        self.slots: dict[Item, int] = {}
        self.accesses: list[Access] = []
        self.solutions: dict[object, Any] = {}  # the cache of `roots`
        self._uses: list[_Use] = []
        self._data: dict[tuple[int, int, bytes], int] = {}
        self._below: dict[FoldedPath, dict[int, int]] = defaultdict(dict)

    def _slot(self, item: Item) -> int:
        if item not in self.slots:
            slot = self.slots[item] = len(self.slots)
            for length in range(len(item.path) + 1):
                self._below[item.path[:length]][slot] = 0
        return self.slots[item]

    def add(
        self,
        step: Step,
        node: Folded,
        writes: FoldedPath | None,
        seen: Iterable[tuple[FoldedPath, ObservedKey]],
        *,
        has_own_status: bool,
    ) -> None:
        """Add a step. The status of a deletion shows whether its key or value existed."""
        event, before = step.event, []
        is_deletion = isinstance(event, events.RegDeleteValue | events.RegDeleteTree)
        if writes is not None and is_deletion and step.returned is not None:
            name = fold(event.name) if isinstance(event, events.RegDeleteValue) else None
            existed = has_status(step, Status.ERROR_SUCCESS)
            before += [(self._slot(Item(writes, name)), int(existed))] if has_own_status else []
            writes = writes if existed else None
        after = (need for path, key in seen for need in self._observed(path, key))
        self._uses.append(_Use(step, node, writes, tuple(before), tuple(after)))

    def _observed(self, path: FoldedPath, key: ObservedKey) -> Iterator[tuple[int, int]]:
        if key is None or all(data is None for data in key.values()):
            yield self._slot(Item(path)), int(key is not None)
        for name, data in (key or {}).items():
            slot = self._slot(Item(path, fold(name), data is not None))
            if data is None:
                yield slot, 0
            else:
                value, count = value_of(name, data), len(self._data)
                yield slot, self._data.setdefault((slot, value.type, value.content), count + 1)

    def finish(self) -> None:
        """Make the actions, now that it is known what is read."""
        wanted = {need for use in self._uses for need in (*use.before, *use.after)}
        actions: dict[object, Action] = {}
        for step, node, writes, before, after in self._uses:
            event, name, data = step.event, None, 0
            is_optional = writes is not None and _may_be_refused(step, writes)
            if writes is not None and hasattr(event, "name"):
                name = fold(event.name)
                if isinstance(event, events.RegSetValueEx):
                    value = value_of(event.name, event.value)
                    slot = self.slots.get(Item(writes, name, is_data=True), -1)
                    data = self._data.get((slot, value.type, value.content), 0)
                    is_optional |= step.returned is None and not content_fits_everywhere(value)
            key = node, type(event), writes, name, data, before, after, is_optional
            if key not in actions:
                effects = {} if writes is None else self._effects(event, writes, name, data)
                needs = dict(before)
                for slot, seen in () if is_optional else after:
                    if effects.get(slot) != seen:
                        needs[slot] = _IMPOSSIBLE if slot in effects else seen
                is_unseen = bool(effects) and not needs and wanted.isdisjoint(effects.items())
                tree = self.trees[node]
                actions[key] = Action(tree, tree, needs, effects, is_optional, is_unseen)
            self.accesses.append(Access(step, node, actions[key], writes))
        self._uses.clear()

    def _effects(
        self, event: events.Event, path: FoldedPath, name: Folded | None, data: int
    ) -> Values:
        if isinstance(event, events.RegDeleteTree):
            return self._below[path]
        exists = not isinstance(event, events.RegDeleteValue)
        items = {Item(path[:length]): 1 for length in range(len(path) + 1) if exists}
        if name is not None:
            items |= {Item(path, name): int(exists), Item(path, name, is_data=True): data}
        return {self.slots[item]: value for item, value in items.items() if item in self.slots}

    def with_implied(self, needs: Values) -> Values:
        """Add what an observation shows indirectly, such as that the key of a value exists."""
        items, implied = list(self.slots), dict[int, int]()
        for slot, value in needs.items():
            path, name, _ = items[slot]
            others = [Item(path, name, is_data=not value)]
            others += (Item(path[:length]) for length in range(len(path) + 1) if value)
            implied |= {self.slots[item]: int(value > 0) for item in others if item in self.slots}
            implied |= self._below[path] if name is None and not value else {}
        return {**needs, **implied, **needs}

    def narrowed(self, step: Step, slots: Iterable[int]) -> Step:
        """Return a step that observes only as much of the registry as shows some slots."""
        if step.observed is None:
            return step
        registry: dict[str, ObservedTree] = defaultdict(dict)
        for path, name, _ in map(list(self.slots).__getitem__, sorted(slots)):
            for node, tree in step.observed.registry.items():
                # The key itself, or else an absent ancestor or an existing descendant.
                texts = [text for text in tree if key_path(text) == path] or [
                    text for text in tree if overlap(key_path(text), path)
                ]
                for text in texts:
                    key, known = tree[text], registry[node].get(text) or {}
                    registry[node][text] = key and known | {
                        n: key[n] for n in key if fold(n) == name
                    }
        return replace(step, observed=replace(step.observed, registry=dict(registry)))

    def isolated(self, step: Step, *, is_checked: bool) -> Step:
        """Return a step without the data of other roots; unless `is_checked`, without results."""
        event, seen = step.event, step.observed
        if isinstance(event, events.RegistryWrite):
            is_own = overlap(self.root, key_path(event.key, event.view, self._state.platform))
            step = step if is_own and is_checked else replace(step, returned=None)
            step = step if is_own else replace(step, event=events.Observe())
        if seen is None:
            return step
        registry = {
            node: {key: tree[key] for key in tree if lies_under(self.root, key_path(key))}
            for node, tree in (seen.registry.items() if is_checked else ())
        }
        return replace(step, observed=replace(seen, registry=registry, stored={}))

    def holders(self) -> set[Folded]:
        """Return the nodes that have the root at the start of the trace."""
        nodes = self._state.nodes.items()
        return {name for name, node in nodes if find(node.registry, self.root) is not None}

    def initial(self, node: Folded) -> Values:
        """Return the tree of a node at the start of the trace."""
        registry = self._state.nodes[node].registry
        return {slot: self._value(registry, item, slot) for item, slot in self.slots.items()}

    def _value(self, registry: RegistryKey, item: Item, slot: int) -> int:
        key = find(registry, item.path)
        if key is None or item.name is None:
            return int(key is not None)
        value = key.values.get(item.name)
        if value is None or not item.is_data:
            return int(value is not None)
        return self._data.get((slot, value.type, value.content), 0)


def _may_be_refused(step: Step, path: FoldedPath) -> bool:
    is_unknown = step.source is not None and step.source.returned == UNKNOWN
    return step.returned is None and (is_unknown or len(path) > MAX_LEVELS_PER_CALL)


def _topmost_roots(state: ClusterState, steps: Sequence[Step]) -> dict[FoldedPath, RootAccesses]:
    roots = [
        (entry.folded_root, name)
        for name, resource in state.resources.items()
        for entry in resource.checkpoints.values()
        if entry.root
    ]
    # A root that the trace adds is taken to be there from the start. That only suggests an order.
    for event in (step.event for step in steps if step.returned in SUCCESS_OR_OMITTED):
        if (
            isinstance(event, events.ClusterResourceControl)
            and control_code(event.code) is ControlCode.ADD_REGISTRY_CHECKPOINT
            and fold(event.resource) in state.resources
        ):
            with suppress(InvalidPath):
                roots.append((key_path(event.input or ""), fold(event.resource)))
    found: dict[FoldedPath, RootAccesses] = {}
    for path, name in sorted(roots):
        top = next((path[:n] for n in range(len(path)) if path[:n] in found), path)
        found.setdefault(top, RootAccesses(top, state)).resources.append(name)
        found[top].paths.append(path)
    return found | {(): RootAccesses((), state)}


def accesses_by_root(state: ClusterState, steps: Sequence[Step]) -> dict[FoldedPath, RootAccesses]:
    """Return the accesses to each topmost root. The empty path has the keys under none."""
    found = _topmost_roots(state, steps)
    # A restore can create a key above a root, so its existence is left to the model.
    above: dict[FoldedPath, list[FoldedPath]] = defaultdict(list)
    for root, length in ((top, n) for top in found for n in range(len(top))):
        above[root[:length]].append(root)

    @cache
    def root_of(path: FoldedPath) -> FoldedPath:
        return next(path[:n] for n in range(len(path), -1, -1) if path[:n] in found)

    for step in steps:
        event, written = step.event, dict[tuple[FoldedPath, Folded], FoldedPath]()
        seen: dict[tuple[FoldedPath, Folded], list[tuple[FoldedPath, ObservedKey]]] = {}
        if isinstance(event, events.RegistryWrite) and not is_refused_write(step):
            path = key_path(event.key, event.view, state.platform)
            below = above.get(path, ()) if isinstance(event, events.RegDeleteTree) else ()
            written = {(root, fold(event.node)): path for root in (root_of(path), *below)}
        for name, tree in step.observed.registry.items() if step.observed else ():
            for text, key in tree.items():
                if (path := key_path(text)) not in above:
                    seen.setdefault((root_of(path), fold(name)), []).append((path, key))
        for place in written | seen:
            root, node = place
            writes, keys = written.get(place), seen.get(place, ())
            found[root].add(step, node, writes, keys, has_own_status=len(written) == 1)
    for accesses in found.values():
        accesses.finish()
    return {root: own for root, own in found.items() if own.accesses}
