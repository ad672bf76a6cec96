"""The registry edits of a random walk, chosen from what the walk has written so far."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple, TypeVar

from clusckpt.core.names import SEPARATOR, Folded, fold
from clusckpt.testkit.conformance.contents import NAME_POOL, VALUE_POOL
from clusckpt.testkit.conformance.near_copies import NEAR_COPIES
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    RegDeleteTree,
    RegDeleteValue,
    RegSetValueEx,
)
from clusckpt_spec.formats.values import WrittenTree, WrittenValue

_T = TypeVar("_T")

Bursts = Iterator[Sequence[AnyEvent]]
"""Calls to make. Nothing needs to be observed between the calls of one burst."""


class Choices(NamedTuple):
    """The random part of a step: one byte for each decision. Zero is always the simplest."""

    situation: int
    edit: int
    exit: int
    hurry: int
    key: int
    name: int
    value: int
    detail: int
    node: int
    focus: int


def pick(options: Sequence[_T], byte: int) -> _T:
    """Select an option. A smaller byte selects an earlier one, which lets a shrinker search."""
    return options[byte * len(options) >> 8]


def one_in(count: int, byte: int) -> bool:
    """Return True for the largest bytes, with a probability of one in `count`."""
    return byte * count >> 8 == count - 1


_SUBKEYS: Final = (
    *("", "", "", "\\Sub", "\\Sub", "\\Sub\\Deep", "\\Sub\\Deep", "\\Sub2"),
    *("\\Größe 1.0", "\\a=b;[c]", "\\Software\\App", "\\a\\b\\c\\d\\e\\f\\g\\h\\i"),
)
_NAMES: Final = (*("Port", "Mode") * 10, "", "", "", "", "Port2", "Sub", "@", *NAME_POOL)
_REPEATS: Final = (2, 3, 3, 4, 6, 9, 12, 18)
"""Counts around the usual thresholds of batches, generations and compaction."""

_WAIT: Final = (CaptureDelayPasses(),)


class Tree:
    """The keys and values that the online resources should have, with each value's history."""

    def __init__(self, initial: WrittenTree) -> None:
        """Start with the given keys."""
        self.keys: dict[Folded, str] = {}
        self.values: dict[tuple[Folded, Folded], tuple[str, str]] = {}
        self.history: dict[tuple[Folded, Folded], list[WrittenValue]] = {}
        self.latest: tuple[str, str] | None = None
        for key, values in initial.items():
            self.keys[fold(key)] = key
            for name, value in values.items():
                self.apply(RegSetValueEx("", key, name, value))
        self.latest = None

    def apply(self, event: AnyEvent) -> None:
        """Record a write or a deletion."""
        match event:
            case RegSetValueEx(key=key, name=name, value=value):
                self.latest = self.values[fold(key), fold(name)] = key, name
                self.history.setdefault((fold(key), fold(name)), []).append(value)
                while key:
                    self.keys.setdefault(fold(key), key)
                    key = key.rpartition(SEPARATOR)[0]
            case RegDeleteValue(key=key, name=name):
                self.values.pop((fold(key), fold(name)), None)
            case RegDeleteTree(key=key):
                self.keys = {at: text for at, text in self.keys.items() if not is_under(key, at)}
                self.values = {at: slot for at, slot in self.values.items() if at[0] in self.keys}


def is_under(root: str, key: str) -> bool:
    """Return whether a key is a root or lies below it."""
    return (fold(key) + SEPARATOR).startswith(fold(root) + SEPARATOR)


class Editor:
    """Generates one edit below a root on a node.

    With `only_value`, no other data is invented. With `one_value`, the edit stays with the value
    that was written last.
    """

    def __init__(
        self,
        tree: Tree,
        node: str,
        root: str,
        choices: Choices,
        *,
        serial: int,
        only_value: WrittenValue | None,
        one_value: bool,
    ) -> None:
        """Choose the key and the value name. `serial` is a number that no earlier step had."""
        self._tree, self._node, self._root, self._choices = tree, node, root, choices
        self._serial, self._only_value = serial, only_value
        fresh = root + pick(_SUBKEYS, choices.key * 2 % 256), pick(_NAMES, choices.name)
        latest = tree.latest if tree.latest and is_under(root, tree.latest[0]) else None
        self._key, self._name = latest if latest and (one_value or choices.key < 128) else fresh  # noqa: PLR2004 - half of the time

    def _set(self, value: WrittenValue, slot: tuple[str, str] | None = None) -> AnyEvent:
        return RegSetValueEx(self._node, *(slot or (self._key, self._name)), value)

    def _number(self, offset: int = 0) -> WrittenValue:
        """Return a number that was never written before."""
        return self._serial * 100 + offset if self._only_value is None else self._only_value

    def _history(self, key: str, name: str) -> list[WrittenValue]:
        return self._tree.history.get((fold(key), fold(name)), [])

    def _existing_values(self) -> list[tuple[str, str]]:
        return [slot for slot in self._tree.values.values() if is_under(self._root, slot[0])]

    def _existing_subkeys(self) -> list[str]:
        keys = self._tree.keys.values()
        return [key for key in keys if is_under(self._root, key) and len(key) > len(self._root)]

    def _captured(self, slot: tuple[str, str] | None = None) -> Bursts:
        """Write a value and wait, so that the next change is the only one."""
        yield [self._set(self._number(1), slot)]
        yield _WAIT

    def write(self) -> Bursts:
        """Write a new number, or a value of any type."""
        value = self._choices.value
        is_number = value < 64 or self._only_value is not None  # noqa: PLR2004 - a quarter
        yield [self._set(self._number() if is_number else pick(VALUE_POOL, (value - 64) * 4 // 3))]

    def write_near_copy(self) -> Bursts:
        """Change the present value slightly, or first write one that the change fits."""
        if self._only_value is not None:
            yield from self.write()
            return
        near = pick(NEAR_COPIES, self._choices.value)
        present = self._history(self._key, self._name)[-1:]
        options = [value for value in present if near.change(value) != value]
        original = pick([*options, *near.originals], self._choices.detail)
        if original not in present:
            yield [self._set(original)]
            yield _WAIT
        yield [self._set(near.change(original))]

    def write_earlier_value(self) -> Bursts:
        """Return to a value that was there before the present one, or write that one again."""
        earlier = self._history(self._key, self._name)[::-1]
        if len(earlier) < 2:  # noqa: PLR2004 - the present value and an earlier one
            if not earlier:
                yield from self._captured()
            first = earlier[0] if earlier else self._number(1)
            yield [self._set(self._number())]
            yield _WAIT
            yield [self._set(first)]
        else:
            yield [self._set(pick([earlier[1], *earlier[1:4], earlier[0]], self._choices.value))]

    def write_in_other_case(self) -> Bursts:
        """Write through another spelling of the key or of the value name."""
        key, name = self._key, self._name
        slots = (key, name.swapcase()), (key.swapcase(), name), (key.lower(), name.upper())
        yield [self._set(self._number(), pick(slots, self._choices.detail))]

    def write_beside_root(self) -> Bursts:
        """Write to a key whose name only begins like the root's."""
        yield [self._set(self._number(), (f"{self._root}2", self._name))]

    def write_burst(self) -> Bursts:
        """Write one value several times, or several values, without a pause."""
        spread = one_in(2, self._choices.value)
        yield [
            self._set(self._number(index), (self._key, f"Item {index}") if spread else None)
            for index in range(pick(_REPEATS, self._choices.detail))
        ]

    def capture_repeatedly(self) -> Bursts:
        """Take one value through many captures."""
        for index in range(pick(_REPEATS, self._choices.detail)):
            if index:
                yield _WAIT
            yield [self._set(self._number(index))]

    def move_data(self) -> Bursts:
        """Rename a value, or exchange two: the tree keeps its data, but in other places."""
        here = self._key, self._name
        there = pick(
            ((self._key, f"{self._name}2"), (f"{self._key}\\Sub", self._name)), self._choices.detail
        )
        yield from self._captured()
        if one_in(2, self._choices.value):
            yield [self._set(self._number(2), there)]
            yield _WAIT
            yield [self._set(self._number(1), there), self._set(self._number(2))]
        else:
            yield [self._set(self._number(1), there), RegDeleteValue(self._node, *here)]

    def delete_value(self) -> Bursts:
        """Delete a value that exists, often the last one of its key."""
        slot = self._key, self._name
        if one_in(2, self._choices.value) and (existing := self._existing_values()):
            slot = pick(existing, self._choices.detail)
        elif (fold(self._key), fold(self._name)) not in self._tree.values:
            yield from self._captured()
        yield [RegDeleteValue(self._node, slot[0], self._spelled(slot[1]))]

    def delete_key(self) -> Bursts:
        """Delete a subkey that exists."""
        if not (existing := self._existing_subkeys()):
            existing = [f"{self._root}\\Sub"]
            below = pick(("", "\\Deep"), self._choices.detail)
            yield from self._captured((existing[0] + below, self._name))
        key = pick(existing, self._choices.detail)
        if one_in(4, self._choices.value):  # a sibling whose name begins alike must stay
            yield from self._captured((f"{key}2", self._name))
        yield [RegDeleteTree(self._node, self._spelled(key))]

    def recreate_key(self) -> Bursts:
        """Delete a subkey, and create it again with another value."""
        key = pick(self._existing_subkeys() or [f"{self._root}\\Sub"], self._choices.detail)
        yield from self.delete_key()
        if one_in(2, self._choices.value):
            yield _WAIT
        yield [self._set(self._number(), (key, self._name))]

    def create_empty_key(self) -> Bursts:
        """Create a subkey that has no values."""
        slot = f"{self._key}\\Empty", self._name
        yield [self._set(self._number(), slot), RegDeleteValue(self._node, *slot)]

    def delete_everything(self) -> Bursts:
        """Leave the root without subkeys and values, unless that takes many calls."""
        depth = self._root.count(SEPARATOR) + 1
        keys = [key for key in self._existing_subkeys() if key.count(SEPARATOR) == depth]
        slots = [slot for slot in self._existing_values() if len(slot[0]) == len(self._root)]
        calls: list[AnyEvent] = [RegDeleteTree(self._node, key) for key in keys]
        calls += [RegDeleteValue(self._node, *slot) for slot in slots]
        yield calls[: _REPEATS[-1]]

    def do_nothing(self) -> Bursts:
        """Let the step consist of its exit."""
        yield from ()

    def _spelled(self, name: str) -> str:
        return name.swapcase() if name.isascii() and one_in(6, self._choices.name) else name


EDITS: Final[Mapping[Callable[[Editor], Bursts], int]] = {
    Editor.do_nothing: 3,
    Editor.write: 8,
    Editor.delete_value: 3,
    Editor.delete_key: 3,
    Editor.write_near_copy: 10,
    Editor.write_earlier_value: 4,
    Editor.write_in_other_case: 1,
    Editor.write_beside_root: 1,
    Editor.create_empty_key: 1,
    Editor.delete_everything: 1,
    Editor.recreate_key: 1,
    Editor.move_data: 1,
    Editor.write_burst: 1,
    Editor.capture_repeatedly: 1,
}
"""Each kind of edit with its weight, the simplest first."""
