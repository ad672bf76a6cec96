"""Recognize a tree that has a later change without an earlier one, and describe both values."""

from collections.abc import Iterator, Sequence
from itertools import takewhile

from clusckpt.oracle.blame.outdated_copies import Fields
from clusckpt.oracle.blame.seen_trees import TreeVersion, versions_after
from clusckpt.oracle.blame.slots import Data, Slot, Slots, data_at
from clusckpt.oracle.common.steps import source_of
from clusckpt_model.names import FoldedPath, fold, join_path
from clusckpt_model.registry import Value, describe_value
from clusckpt_model.registry.serialization import describe_name
from clusckpt_spec.formats.trace import TraceLine


def mixed_versions(root: FoldedPath, versions: Sequence[TreeVersion], seen: Slots) -> Fields:
    """Return the change that a tree lacks and a later one that it has, or nothing if it is no mix.

    After {a: 1}, {a: 2} and {a: 2, b: 3}, the tree {a: 1, b: 3} is a mix. It still is if an even
    earlier version was {a: 1, b: 3} too.
    """
    ages = {}
    # Values come before keys, because they say more.
    for slot in sorted(seen, key=lambda slot: slot[1] is None):
        ages[slot] = len(versions_after(versions, {slot: seen[slot]}))
        if data_at(versions[-1 - ages[slot]].tree, slot) != seen[slot]:
            return {}  # No version has this data.
    if not any(ages.values()):
        return {}
    oldest = max(ages, key=ages.__getitem__)
    before, *later = versions[-1 - ages[oldest] :]
    newer = [slot for slot in ages if data_at(before.tree, slot) != seen[slot]]
    missed = later[0].line
    # A part of one change is no mix of two.
    newer = [slot for slot in newer if data_at(later[0].tree, slot) != seen[slot]]
    # One capture cannot span two lifetimes of the resource.
    for version in takewhile(lambda version: version.kind != "start", later):
        for slot in newer:
            is_set = data_at(version.tree, slot) == seen[slot]
            if is_set and missed and version.line:
                return {
                    "missed": missed,
                    "included": version.line,
                    "old value": describe_slot(root, oldest, seen[oldest], missed),
                    "new value": describe_slot(root, slot, seen[slot], version.line),
                }
    return {}


def describe_slot(root: FoldedPath, slot: Slot, data: Data, line: TraceLine) -> str:
    """Describe a key or a value by its path below the root, as a line spells it."""
    path, name = slot
    spellings = {fold(word): word for word in _names_in(source_of(line))}
    levels = tuple(spellings.get(level, level) for level in path[len(root) :])
    if name is None:
        key = f"subkey {join_path(levels)}" if levels else "root key"
        return f"the {key}" if data else f"no {key}"
    place = join_path((*levels, describe_name(spellings.get(name, name))))
    return f"{place} = {describe_value(Value(name, *data))}" if data else f"no {place}"


def _names_in(line: TraceLine) -> Iterator[str]:
    """Yield the names of the keys and values that a line shows in a copy, or writes."""
    if line.observed:
        for copies in line.observed.stored.values():
            for tree in copies.values():
                for key, values in (tree or {}).items():
                    yield from (*key.split("\\"), *(values or ()))
    yield from getattr(line.event, "key", "").split("\\")
    yield getattr(line.event, "name", "")
