"""Trees and key containers as flat maps of slots, which can be compared one by one."""

from collections.abc import Iterable
from typing import Final

from clusckpt.oracle.verdict import Mismatch
from clusckpt_model.containers import container_id
from clusckpt_model.names import (
    Folded,
    FoldedPath,
    fold,
)
from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    Value,
    delete_key,
    find,
    key_path,
    put_key,
    value_of,
)
from clusckpt_model.rules import Part
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Observation, ObservedKey, TraceLine

Slot = tuple[FoldedPath, Folded | None]
"""A key and the name of a value, or None for the key itself."""

Data = tuple[int, bytes] | None
"""The type and the bytes of a value, `EXISTS` for a key, or None for what is missing."""

Slots = dict[Slot, Data]

EXISTS: Final = -1, b""

CONTAINERS: Final = Folded("\0")
"""A key container is kept as a key with one value, below this name, which no real key has."""


def data_at(tree: RegistryKey, slot: Slot) -> Data:
    """Return what a registry has in a slot."""
    key = find(tree, slot[0])
    name = slot[1]
    if key is None or name is None:
        return None if key is None else EXISTS
    value = key.values.get(name)
    return None if value is None else (value.type, value.content)


def matches(tree: RegistryKey, slots: Slots) -> bool:
    """Return whether a registry has some data."""
    return all(data_at(tree, slot) == data for slot, data in slots.items())


def slots_of(path: FoldedPath, key: ObservedKey) -> Slots:
    """Return what an observed key shows."""
    slots: Slots = {(path, None): None if key is None else EXISTS}
    for name, written in (key or {}).items():
        value = None if written is None else value_of(name, written)
        slots[path, fold(name)] = None if value is None else (value.type, value.content)
    return slots


def container_root(name: str) -> FoldedPath:
    """Return the key that stands for a key container."""
    return CONTAINERS, container_id(name)


def container_slots(name: str, keys: str | None) -> Slots:
    """Return what an observed key container shows."""
    return slots_of(container_root(name), None if keys is None else {"": keys})


def node_slots(seen: Observation, node: Folded) -> Slots:
    """Return what an observation shows of a node."""
    slots: Slots = {}
    for name, tree in seen.registry.items():
        if fold(name) == node:
            for text, key in tree.items():
                slots |= slots_of(key_path(text), key)
    for name, containers in seen.containers.items():
        if fold(name) == node:
            for text, keys in containers.items():
                slots |= container_slots(text, keys)
    return slots


def with_slots(tree: RegistryKey, slots: Slots) -> RegistryKey:
    """Return the tree with the data of some slots in place of its own."""
    for (path, name), data in slots.items():
        if data_at(tree, (path, name)) == data:
            continue
        key = find(tree, path) or EMPTY_KEY
        if name is not None:
            key = key.with_value(Value(name, *data)) if data else key.without_value(name)
        tree = put_key(tree, path, key) if data or name is not None else delete_key(tree, path)
    return tree


def was_written_elsewhere(seen: Slots, node: Folded, lines: Iterable[TraceLine]) -> bool:
    """Return whether a line writes some of the data on another node.

    Text counts under any name, because a restore can damage a name. Numbers are equal by chance.
    """
    for event in (line.event for line in lines):
        if isinstance(event, RegSetValueEx) and fold(event.node) != node:
            value = value_of("", event.value)
            names = [
                name for (_, name), data in seen.items() if data == (value.type, value.content)
            ]
            if fold(event.name) in names or (names and isinstance(event.value, str)):
                return True
    return False


def rejected_slots(mismatch: Mismatch, observed: Observation) -> Slots:
    """Return the observed data of a node that differs from the nearest state."""
    if mismatch.part is Part.CONTAINER:
        _, node, container = mismatch.place
        slot, data = container_slots(container, observed.containers[node][container]).popitem()
        return {slot: data}
    if mismatch.part is not Part.REGISTRY:
        return {}
    path = key_path(mismatch.place[2])
    expected = put_key(EMPTY_KEY, path, mismatch.expected) if mismatch.expected else EMPTY_KEY
    seen = slots_of(path, mismatch.seen)
    return {slot: data for slot, data in seen.items() if data_at(expected, slot) != data}
