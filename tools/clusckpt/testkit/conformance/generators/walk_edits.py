"""The registry edits of a random walk, chosen from what the walk has written so far.

An edit names no node. What precedes its last `WAIT` only prepares the tree, so that the walk can
give that tree to another node before it makes the change itself.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from random import Random
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.testkit.conformance.execution.walk_state import Tree
from clusckpt.testkit.conformance.programs.alphabets import (
    draw_key_name,
    draw_value,
    draw_value_name,
    is_key_name,
    is_value_name,
    lookalike,
    lookalikes,
)
from clusckpt.testkit.conformance.programs.contents import NAME_POOL, VALUE_POOL
from clusckpt.testkit.conformance.programs.near_copies import NEAR_COPIES, draw_near_copy
from clusckpt_model.names import SEPARATOR, fold, is_under
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    RegDeleteTree,
    RegDeleteValue,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.values import WrittenValue

Bursts = Iterator[Sequence[AnyEvent]]
"""Calls to make. Nothing needs to be observed between the calls of one burst."""


class Choices(NamedTuple):
    """The random part of a step: one byte for each decision. Zero is always the simplest."""

    situation: int
    edit: int
    exit: int
    timing: int
    key: int
    name: int
    value: int
    detail: int
    node: int
    focus: int
    drawn: int
    second_edit: int
    handover: int
    seed_high: int
    seed_low: int

    @property
    def seed(self) -> int:
        """The seed of what is drawn. It stays while the other bytes shrink."""
        return self.seed_high << 8 | self.seed_low


def pick[T](options: Sequence[T], byte: int) -> T:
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

_BULK: Final = (1, 40, 40, 40, 40, 70, 70, 140)

_CONFLICTS: Final = (
    *("sds", "sds", "sks", "sks", "sd", "sk", "ds", "dsd", "ksk", "skb", "sos", "sdo"),
    *("sko", "sdsd", "sbkb", "sdks"),
)
"""Calls that set (s), set in another case (o) or below (b), and delete the value (d) or key (k)."""

_PATTERNS_FOR_AAB: Final = (
    *("a_b", "a_b", "a%b", "a?b", "a*b", "a[a]b", "a.b", "a.b", "a+b", "a(a)b", "aa"),
)
"""Names that match "aab" in SQL, as a glob, as a regular expression or as a prefix."""

_LATEST_VALUE_SHARE: Final = 80
"""Of 256 edits, so many change the value that was changed last, or else another existing one."""

_EXISTING_VALUE_SHARE: Final = 32
"""Of 256 edits, so many change any existing value. The rest choose a key and a name afresh."""

_TWIN_KEY_PROBABILITY: Final = 0.6
"""How often the twin of an edit in a subkey has a similar key, and not a similar value name."""

WAIT: Final = (CaptureDelayPasses(),)


def split_edit(bursts: Bursts) -> tuple[list[Sequence[AnyEvent]], list[Sequence[AnyEvent]]]:
    """Split an edit after its last wait."""
    whole = list(bursts)
    end = max((index for index, burst in enumerate(whole, 1) if burst is WAIT), default=0)
    return whole[:end], whole[end:]


def moved(event: AnyEvent, source: str, target: str) -> AnyEvent:
    """Return a call below `target` in place of one below `source`. Others stay as they are."""
    if isinstance(event, RegistryWrite) and is_under(source, event.key):
        return replace(event, key=target + event.key[len(source) :])
    return event


def other_case(name: str) -> str:
    """Swap the case of the Latin and Cyrillic letters, on which all implementations agree."""
    return re.sub("[A-Za-zÀ-ÖØ-Þà-öø-þ\u0410-\u044f]+", lambda found: found[0].swapcase(), name)


class Editor:
    """Generates one edit below a root.

    With `only_value`, no other data is invented. With `one_value`, the edit stays with the value
    that was changed last.
    """

    def __init__(
        self,
        tree: Tree,
        root: str,
        choices: Choices,
        *,
        serial: int,
        only_value: WrittenValue | None,
        one_value: bool,
    ) -> None:
        """Choose the key and the value name. `serial` is a number that no earlier edit had."""
        self._tree = tree
        self._root = root
        self._choices = choices
        self._serial = serial
        self._only_value = only_value
        self._random = Random(choices.seed)  # noqa: S311 - not used for security
        self._is_drawn = one_in(2, choices.drawn)
        """Whether names and data are drawn at random, and not picked from the fixed lists."""
        latest = tree.latest if tree.latest and is_under(root, tree.latest[0]) else None
        existing = self._existing_values()
        if latest and (one_value or choices.key < _LATEST_VALUE_SHARE):
            self._key, self._name = latest
        elif existing and choices.key < _LATEST_VALUE_SHARE + _EXISTING_VALUE_SHARE:
            self._key, self._name = pick(existing, choices.name)
        else:
            self._key, self._name = self._new_slot()

    def _new_slot(self) -> tuple[str, str]:
        key = pick(_SUBKEYS, self._choices.key * 7 % 256)
        name = pick(_NAMES, self._choices.name)
        if self._is_drawn:
            drawn = SEPARATOR + draw_key_name(self._random)
            second = SEPARATOR + draw_key_name(self._random)
            key = self._random.choice(("", drawn, drawn, drawn + second, key + drawn, drawn + key))
            name = self._random.choice((name, *[draw_value_name(self._random)] * 3))
        return self._root + key, name

    def twin(self) -> Callable[[AnyEvent], AnyEvent]:
        """Return a function that repeats a call on a sibling key or value with a similar name."""
        parent, _, last = self._key.rpartition(SEPARATOR)
        is_key = len(self._key) > len(self._root) and self._random.random() < _TWIN_KEY_PROBABILITY
        own = last if is_key else self._name
        other = lookalike(self._random, own, fold) if self._is_drawn else f"{own}2"
        other = other if (is_key_name if is_key else is_value_name)(other) else f"{own}2"
        if is_key:
            return lambda event: moved(event, self._key, parent + SEPARATOR + other)
        return lambda event: (
            replace(event, name=other)
            if isinstance(event, RegSetValueEx | RegDeleteValue) and event.name == own
            else event
        )

    def _set(self, value: WrittenValue, slot: tuple[str, str] | None = None) -> AnyEvent:
        return RegSetValueEx("", *(slot or (self._key, self._name)), value)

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

    def _any_value(self) -> WrittenValue:
        """Return a new number, or a value of any type."""
        value = self._choices.value
        if value < 64 or self._only_value is not None:  # noqa: PLR2004 - a quarter
            return self._number()
        return (
            draw_value(self._random) if self._is_drawn else pick(VALUE_POOL, (value - 64) * 4 // 3)
        )

    def prepare(self, slot: tuple[str, str] | None = None) -> Bursts:
        """Write a value and wait, so that the next change is the only one."""
        yield [self._set(self._number(1), slot)]
        yield WAIT

    def write(self) -> Bursts:
        """Write one value."""
        yield [self._set(self._any_value())]

    def write_number(self) -> Bursts:
        """Write a number that is new."""
        yield [self._set(self._number())]

    def write_drawn(self) -> Bursts:
        """Write several values with drawn keys, names and data."""
        self._is_drawn = self._choices.drawn > 0
        is_plain = self._only_value is not None or not self._choices.value
        count = pick((1, 3, 4, 4, 6, 6, 9, 9), self._choices.detail)
        yield [
            self._set(self._number() if is_plain else draw_value(self._random), self._new_slot())
            for _ in range(count)
        ]

    def write_near_copy(self) -> Bursts:
        """Change the present value slightly, or first write one that the change fits."""
        if self._only_value is not None:
            yield from self.write()
            return
        present = self._history(self._key, self._name)[-1:]
        if self._is_drawn:
            original, changed = draw_near_copy(self._random)
        else:
            near = pick(NEAR_COPIES, self._choices.value)
            options = [value for value in present if near.change(value) != value]
            original = pick([*options, *near.originals], self._choices.detail)
            changed = near.change(original)
        if original not in present:
            yield [self._set(original)]
            yield WAIT
        yield [self._set(changed)]

    def write_earlier_value(self) -> Bursts:
        """Return to a value that was there before the present one, or write that one again."""
        earlier = self._history(self._key, self._name)[::-1]
        if len(earlier) < 2:  # noqa: PLR2004 - the present value and an earlier one
            if not earlier:
                yield from self.prepare()
            first = earlier[0] if earlier else self._number(1)
            yield from self.write_number()
            yield WAIT
            yield [self._set(first)]
        else:
            yield [self._set(pick([earlier[1], *earlier[1:4], earlier[0]], self._choices.value))]

    def write_in_other_case(self) -> Bursts:
        """Write through another spelling of the key or of the value name."""
        key = self._key
        name = self._name
        slots = (
            (key, other_case(name)),
            (other_case(key), name),
            (other_case(key), other_case(name)),
        )
        yield [self._set(self._number(), pick(slots, self._choices.detail))]

    def write_beside_root(self) -> Bursts:
        """Write to keys whose names only resemble the root's."""
        parent, _, own = self._root.rpartition(SEPARATOR)
        others = [] if own.isalnum() else filter(is_key_name, lookalikes(own, fold))
        below = pick(("", "\\Sub"), self._choices.detail)
        yield [self._set(self._number(), (f"{self._root}2{below}", self._name))]
        yield [self._set(self._number(), (f"{parent}\\{name}\\Sub", "Port")) for name in others]

    def write_burst(self, counts: Sequence[int] = _REPEATS) -> Bursts:
        """Write one value several times, or several values or subkeys, without a pause."""
        key = self._key
        name = self._name
        value = self._choices.value
        yield [
            self._set(
                self._number(index),
                pick((None, (key, f"Item {index}"), *[(f"{key}\\{index}", name)] * 2), value),
            )
            for index in range(pick(counts, self._choices.detail))
        ]

    def write_in_bulk(self) -> Bursts:
        """Make more changes than a small queue or batch holds, after an ordinary capture."""
        yield from self.prepare()
        yield from self.write_burst(_BULK)

    def capture_repeatedly(self) -> Bursts:
        """Take one value through many captures."""
        for index in range(pick(_REPEATS, self._choices.detail)):
            if index:
                yield WAIT
            yield [self._set(self._number(index))]

    def move_data(self) -> Bursts:
        """Rename a value, or exchange two: the tree keeps its data, but in other places."""
        here = self._key, self._name
        as_key = f"{self._key}\\{self._name if is_key_name(self._name) else 'Sub'}", "Port"
        places = (self._key, f"{self._name}2"), (f"{self._key}\\Sub", self._name), as_key
        there = pick(places, self._choices.detail)
        yield from self.prepare()
        if one_in(2, self._choices.value):
            yield [self._set(self._number(2), there)]
            yield WAIT
            yield [self._set(self._number(1), there), self._set(self._number(2))]
        else:
            yield [self._set(self._number(1), there), RegDeleteValue("", *here)]

    def delete_value(self) -> Bursts:
        """Delete a value that exists, often the last one of its key."""
        slot = self._key, self._name
        if one_in(2, self._choices.value) and (existing := self._existing_values()):
            slot = pick(existing, self._choices.detail)
        elif (fold(self._key), fold(self._name)) not in self._tree.values:
            yield from self.prepare()
        yield [RegDeleteValue("", slot[0], self._spelled(slot[1]))]

    def _subkey(self) -> tuple[str, list[Sequence[AnyEvent]]]:
        """Choose a subkey, and return it with the calls that create it, if it needs any."""
        is_own = len(self._key) > len(self._root)
        if (existing := self._existing_subkeys()) and (not is_own or one_in(3, self._choices.name)):
            return pick(existing, self._choices.detail), []
        key = self._key if is_own else f"{self._root}\\Sub"
        below = pick(("", "", "\\Deep"), self._choices.detail)
        is_there = fold(key) in self._tree.keys
        return key, [] if is_there else [*self.prepare((key + below, self._name))]

    def delete_key(self) -> Bursts:
        """Delete a subkey that exists."""
        key, calls = self._subkey()
        yield from calls
        yield [RegDeleteTree("", self._spelled(key))]

    def recreate_key(self) -> Bursts:
        """Delete a subkey, and create it again with the same value or another one."""
        key, calls = self._subkey()
        yield from calls
        yield [RegDeleteTree("", key)]
        if one_in(3, self._choices.value):
            yield WAIT
        yield [self._set(self._number(self._choices.value % 2), (key, self._name))]

    def write_conflicts(self) -> Bursts:
        """Set and delete one value or its key several times, all within one capture.

        A replicator that ships operations must not merge or reorder these wrongly.
        """
        pattern = pick(_CONFLICTS, self._choices.detail)
        is_root = "k" in pattern and len(self._key) == len(self._root)
        key = f"{self._root}\\Sub" if is_root else self._key
        name = self._name
        if one_in(2, self._choices.value):
            yield from self.prepare((key, name))
        elif pattern[0] != "s":
            pattern = f"s{pattern}"
        yield [
            {
                "s": self._set(self._number(index), (key, name)),
                "o": self._set(self._number(index), (other_case(key), other_case(name))),
                "b": self._set(self._number(index), (f"{key}\\Deep", name)),
                "d": RegDeleteValue("", key, name),
                "k": RegDeleteTree("", key),
            }[letter]
            for index, letter in enumerate(pattern, 2)
        ]

    def delete_beside_match(self) -> Bursts:
        """Delete a key or value whose name, read as a pattern, also matches a sibling's."""
        own = pick(_PATTERNS_FOR_AAB, self._choices.detail)
        key = f"{self._root}\\{own}"
        sibling = f"{self._root}\\aab"
        deletion: AnyEvent = RegDeleteTree("", key)
        slots = [(key, "Port"), (sibling, "Port"), (f"{sibling}\\Deep", "Port")]
        if one_in(3, self._choices.value):
            slots = [(self._key, own), (self._key, "aab")]
            deletion = RegDeleteValue("", self._key, own)
        yield [self._set(self._number(index), slot) for index, slot in enumerate(slots)]
        yield WAIT
        yield [deletion]

    def copy_key(self) -> Bursts:
        """Copy a subkey to a new name or parent, and often delete the original."""
        key, calls = self._subkey()
        yield from calls
        values = [slot for slot in self._existing_values() if is_under(key, slot[0])]
        writes = [self._set(self._history(*slot)[-1], slot) for slot in values[: _REPEATS[4]]]
        target = pick((f"{key}2", f"{self._root}\\Moved\\Sub"), self._choices.detail * 4 % 256)
        copies = [moved(write, key, target) for write in (calls[0] if calls else writes)]
        yield copies if one_in(3, self._choices.value) else [*copies, RegDeleteTree("", key)]

    def create_empty_key(self) -> Bursts:
        """Create a subkey that has no values."""
        slot = f"{self._key}\\Empty", self._name
        yield [self._set(self._number(), slot), RegDeleteValue("", *slot)]

    def delete_everything(self) -> Bursts:
        """Leave the root without subkeys and values, unless that takes many calls."""
        depth = self._root.count(SEPARATOR) + 1
        keys = [key for key in self._existing_subkeys() if key.count(SEPARATOR) == depth]
        slots = [slot for slot in self._existing_values() if len(slot[0]) == len(self._root)]
        calls: list[AnyEvent] = [RegDeleteTree("", key) for key in keys]
        calls += [RegDeleteValue("", *slot) for slot in slots]
        yield calls[: _REPEATS[-1]]

    def do_nothing(self) -> Bursts:
        """Let the step consist of its exit."""
        yield from ()

    def _spelled(self, name: str) -> str:
        return other_case(name) if one_in(6, self._choices.name) else name


EDITS: Final[Mapping[Callable[[Editor], Bursts], int]] = {
    Editor.do_nothing: 2,
    Editor.write: 7,
    Editor.delete_value: 4,
    Editor.delete_key: 4,
    Editor.write_near_copy: 10,
    Editor.write_earlier_value: 4,
    Editor.write_in_other_case: 1,
    Editor.write_beside_root: 1,
    Editor.create_empty_key: 1,
    Editor.delete_everything: 1,
    Editor.recreate_key: 2,
    Editor.move_data: 2,
    Editor.write_conflicts: 5,
    Editor.delete_beside_match: 5,
    Editor.copy_key: 1,
    Editor.write_burst: 1,
    Editor.capture_repeatedly: 1,
    Editor.write_drawn: 8,
    Editor.write_in_bulk: 1,
}
"""Each kind of edit with its weight, the simplest first."""
