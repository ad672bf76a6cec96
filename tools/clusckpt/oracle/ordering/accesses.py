"""Translate the registry calls and observations of a history into actions on slots, by root.

A key has a slot for its existence. A value has one for its existence, which a deletion reports, and
one for its data. Only what some step reads gets a slot, and all data that no step observes is 0.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache, cached_property
from typing import Any, Final, NamedTuple

from msgspec.structs import replace

from clusckpt.files.trace_line import (
    has_status,
    has_succeeded,
    is_refused_write,
)
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.ordering.linearizability import Action, Values
from clusckpt_model.names import Folded, FoldedPath, InvalidPath, fold, lies_under, overlap
from clusckpt_model.registry import (
    MAX_LEVELS_PER_CALL,
    RegistryKey,
    content_fits_everywhere,
    find,
    key_path,
    value_of,
    walk,
)
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.trace import ObservedKey, ObservedTree

_IMPOSSIBLE: Final = -1

_VIEWS: Final[Mapping[ControlCode, View]] = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: "native",
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: "32",
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: "64",
    ControlCode.DELETE_REGISTRY_CHECKPOINT: "native",
}


class Item(NamedTuple):
    """The registry value that a slot represents or, without a name, the existence of a key."""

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


@dataclass(eq=False, slots=True)
class RootCheckpoint:
    """A checkpoint at or below the root `top`. `reads` has what steps saw of its copy, by rank."""

    resource: Folded
    given: str
    path: FoldedPath
    is_in_header: bool
    top: FoldedPath = ()
    spelling: str = ""  # of the resource
    reads: dict[int, Values] = field(default_factory=dict)


class RootAccesses:
    """The accesses to one root. `trees` numbers the nodes, and `steps` is by rank."""

    def __init__(self, root: FoldedPath, state: ClusterState) -> None:
        """Start without checkpoints and accesses."""
        self.checkpoints: list[RootCheckpoint] = []
        self.steps: dict[int, Step] = {}
        self.platform, self.has_deletions = state.platform, False
        self.root, self.state = root, state
        self.trees = {node: number for number, node in enumerate(sorted(state.nodes))}
        self.slots: dict[Item, int] = {}
        self.accesses: list[Access] = []
        self.cache: dict[object, Any] = {}  # for `roots.solve`
        self._items: list[Item] = []
        self._uses: list[_Use] = []
        self._data: dict[tuple[int, int, bytes], int] = {}
        self._below: dict[FoldedPath, dict[int, int]] = defaultdict(dict)

    @property
    def resources(self) -> list[Folded]:
        """The resources that checkpoint a part of the tree."""
        return sorted({checkpoint.resource for checkpoint in self.checkpoints})

    def slots_below(self, path: FoldedPath) -> Collection[int]:
        """Return the slots of a key and of its subkeys."""
        return self._below[path].keys()

    def slots_touching(self, path: FoldedPath) -> set[int]:
        """Return the slots that the restore of a key can change. It creates the parent keys too."""
        parents = (Item(path[:length]) for length in range(len(path)))
        return {*self._below[path], *(self.slots[item] for item in parents if item in self.slots)}

    def _slot(self, item: Item) -> int:
        if item not in self.slots:
            slot = self.slots[item] = len(self.slots)
            self._items.append(item)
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
        event, before, self.steps[step.rank] = step.event, [], step
        self.has_deletions |= isinstance(event, events.RegDeleteTree) and any(
            lies_under(writes or (), checkpoint.path) for checkpoint in self.checkpoints
        )
        is_deletion = isinstance(event, events.RegDeleteValue | events.RegDeleteTree)
        if writes is not None and is_deletion and step.returned is not None:
            name = fold(event.name) if isinstance(event, events.RegDeleteValue) else None
            existed = has_status(step, Status.ERROR_SUCCESS)
            before += [(self._slot(Item(writes, name)), int(existed))] if has_own_status else []
            writes = writes if existed else None
        after = (need for path, key in seen for need in self._observed(path, key))
        self._uses.append(_Use(step, node, writes, tuple(before), tuple(after)))

    def add_stored(self, step: Step, checkpoint: RootCheckpoint, tree: ObservedTree | None) -> None:
        """Add an observation of a stored copy. A missing copy is like a missing root."""
        depth, self.steps[step.rank] = len(key_path(checkpoint.given)), step
        keys = {checkpoint.given: None} if tree is None else tree
        checkpoint.reads[step.rank] = dict(
            need
            for text, key in keys.items()
            for need in self._observed((*checkpoint.path, *key_path(text)[depth:]), key)
        )

    def is_change(self, access: Access) -> bool:
        """Return whether a write changes the tree in every order."""
        event = access.step.event
        if isinstance(event, events.RegSetValueEx):
            return self._counts[fold(event.name), value_of(event.name, event.value).content] == 1
        return access.step.returned is not None and not isinstance(event, events.RegCreateKeyEx)

    @cached_property
    def _counts(self) -> Counter[tuple[Folded, bytes]]:
        """How often each name and data occur, in writes and in the initial trees."""
        trees = filter(None, (find(node.registry, self.root) for node in self.state.nodes.values()))
        values = [v for tree in trees for _, key in walk(tree) for v in key.values.values()]
        writes = (s.event for s in self.steps.values() if isinstance(s.event, events.RegSetValueEx))
        values += (value_of(event.name, event.value) for event in writes)
        return Counter((fold(value.name), value.content) for value in values)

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
        """Convert the accesses to actions. Call it last, because only slots that are read count."""
        wanted = {need for use in self._uses for need in (*use.before, *use.after)}
        reads = (needs for checkpoint in self.checkpoints for needs in checkpoint.reads.values())
        wanted.update(need for needs in reads for need in needs.items())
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
        implied = dict[int, int]()
        for slot, value in needs.items():
            path, name, _ = self._items[slot]
            others = [Item(path, name, is_data=not value)]
            others += (Item(path[:length]) for length in range(len(path) + 1) if value)
            implied |= {self.slots[item]: int(value > 0) for item in others if item in self.slots}
            implied |= self._below[path] if name is None and not value else {}
        return {**needs, **implied, **needs}

    def narrowed(self, step: Step, slots: Iterable[int]) -> Step:
        """Return a step that observes only as much of the registry as shows some slots."""
        if (seen := step.observed) is None:
            return step
        items = [self._items[slot] for slot in sorted(slots)]
        registry = {n: part for n, tree in seen.registry.items() if (part := _part(tree, items))}
        stored = {
            name: {root: tree and (_part(tree, items) or tree) for root, tree in copies.items()}
            for name, copies in seen.stored.items()
        }
        return replace(step, observed=replace(seen, registry=registry, stored=stored))

    def isolated(self, step: Step, *, is_checked: bool) -> Step:
        """Return a step without the data of other roots; unless `is_checked`, without results."""
        event, seen = step.event, step.observed
        if isinstance(event, events.RegistryWrite):
            is_own = overlap(self.root, key_path(event.key, event.view, self.platform))
            step = step if is_own and is_checked else replace(step, returned=None)
            step = step if is_own else replace(step, event=events.Observe())
        if seen is None:
            return step
        registry = {
            node: {key: tree[key] for key in tree if lies_under(self.root, key_path(key))}
            for node, tree in (seen.registry.items() if is_checked else ())
        }
        return replace(step, observed=replace(seen, registry=registry, stored={}, containers={}))

    def holders(self, path: FoldedPath) -> set[Folded]:
        """Return the nodes that have a key at the start of the trace."""
        nodes = self.state.nodes.items()
        return {name for name, node in nodes if find(node.registry, path) is not None}

    def initial(self, node: Folded) -> Values:
        """Return the tree of a node at the start of the trace."""
        registry = self.state.nodes[node].registry
        return {slot: self._value(registry, item, slot) for item, slot in self.slots.items()}

    def _value(self, registry: RegistryKey, item: Item, slot: int) -> int:
        key = find(registry, item.path)
        if key is None or item.name is None:
            return int(key is not None)
        value = key.values.get(item.name)
        if value is None or not item.is_data:
            return int(value is not None)
        return self._data.get((slot, value.type, value.content), 0)


def _part(tree: ObservedTree, items: Iterable[Item]) -> ObservedTree:
    part: ObservedTree = {}
    for path, name, _ in items:
        # The key itself, or else an absent ancestor or an existing descendant.
        texts = [text for text in tree if key_path(text) == path]
        for text in texts or [text for text in tree if overlap(key_path(text), path)]:
            key, known = tree[text], part.get(text) or {}
            part[text] = key and known | {n: key[n] for n in key if fold(n) == name}
    return part


def _may_be_refused(step: Step, path: FoldedPath) -> bool:
    return step.returned is None and (step.is_unknown or len(path) > MAX_LEVELS_PER_CALL)


def listed_root(event: events.ClusterResourceControl, platform: Platform) -> FoldedPath | None:
    """Return the root that a control code adds or removes, if the line says which."""
    view = _VIEWS.get(control_code(event.code))
    with suppress(InvalidPath):
        return (
            key_path(event.input, view, platform)
            if view and event.input and not event.caller
            else None
        )
    return None


def _topmost_roots(state: ClusterState, steps: Sequence[Step]) -> dict[FoldedPath, RootAccesses]:
    checkpoints = {
        (entry.folded_root, name): RootCheckpoint(
            name, entry.given, entry.folded_root, is_in_header=True
        )
        for name, resource in state.resources.items()
        for entry in resource.checkpoints.values()
        if entry.root
    }
    for step in steps:
        if isinstance(event := step.event, events.ClusterResourceControl) and has_succeeded(step):
            name, path = fold(event.resource), listed_root(event, state.platform)
            if path and name in state.resources:
                added = RootCheckpoint(name, event.input or "", path, is_in_header=False)
                checkpoints.setdefault((path, name), added)
    found: dict[FoldedPath, RootAccesses] = {}
    for (path, name), checkpoint in sorted(checkpoints.items()):
        checkpoint.spelling = state.resources[name].name
        top = checkpoint.top = next((path[:n] for n in range(len(path)) if path[:n] in found), path)
        found.setdefault(top, RootAccesses(top, state)).checkpoints.append(checkpoint)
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
        _add_stored(step, found)
    for accesses in found.values():
        accesses.finish()
    return {root: own for root, own in found.items() if own.steps}


def _add_stored(step: Step, roots: Mapping[FoldedPath, RootAccesses]) -> None:
    for name, copies in step.observed.stored.items() if step.observed else ():
        seen = {fold(given): tree for given, tree in copies.items()}
        for root in roots.values():
            for checkpoint in root.checkpoints:
                if checkpoint.resource == fold(name) and fold(checkpoint.given) in seen:
                    root.add_stored(step, checkpoint, seen[fold(checkpoint.given)])
