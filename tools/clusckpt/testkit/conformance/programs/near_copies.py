"""Values that differ as little as possible from a given value.

An implementation that detects changes by a hash, a size or a loose comparison misses such a write.
"""

from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Final

from clusckpt.testkit.conformance.programs.alphabets import (
    draw_bytes,
    draw_text,
    draw_value,
    lookalike,
)
from clusckpt.testkit.conformance.programs.contents import raw
from clusckpt_model.registry import Value
from clusckpt_model.registry.serialization import value_of, written_value
from clusckpt_spec.formats.values import RawValue, RegistryType, WrittenValue

_OTHER_TYPES: Final[dict[int, RegistryType]] = {
    RegistryType.REG_SZ: RegistryType.REG_EXPAND_SZ,
    RegistryType.REG_EXPAND_SZ: RegistryType.REG_SZ,
    RegistryType.REG_BINARY: RegistryType.REG_NONE,
}
_BYTES: Final = raw(RegistryType.REG_BINARY, bytes(range(1, 9)))
_LONG_VALUES: Final = (
    "x" * 300,
    "x" * 5000,
    raw(RegistryType.REG_BINARY, b"\x11" * 5000),
    "x" * 33_000,
)


@dataclass(frozen=True, slots=True)
class NearCopy:
    """A small change of a value, with values to try it on. `change` may return its argument."""

    change: Callable[[WrittenValue], WrittenValue]
    originals: tuple[WrittenValue, ...]


def _other_type(written: WrittenValue) -> WrittenValue:
    value = value_of("", written)
    kind = _OTHER_TYPES.get(value.type, RegistryType.REG_BINARY)
    return written_value(Value("", kind, value.content))


def _number_as_text(value: WrittenValue) -> WrittenValue:
    return str(value) if isinstance(value, int) else value


def _text_change(change: Callable[[str], str]) -> Callable[[WrittenValue], WrittenValue]:
    return lambda value: change(value) if isinstance(value, str) else value


def _element_change(position: float) -> Callable[[WrittenValue], WrittenValue]:
    """Change one character or byte, at a position from 0 to 1, and keep the length."""

    def changed(text: str) -> str:
        index = round(position * (len(text) - 1))
        return text and f"{text[:index]}{'1' if text[index] == '0' else '0'}{text[index + 1 :]}"

    def change(value: WrittenValue) -> WrittenValue:
        if isinstance(value, int):
            return value ^ 1 << round(position * 31)
        if isinstance(value, str):
            return changed(value)
        is_text = value.type.endswith(("_SZ", "_LINK"))  # their terminators must stay
        return value if is_text else RawValue(value.type, changed(value.hex))

    return change


def _emptied(value: WrittenValue) -> WrittenValue:
    if isinstance(value, RawValue):
        return RawValue(value.type, "") if value.type == "REG_BINARY" else value
    return type(value)()


NEAR_COPIES: Final = (
    NearCopy(_other_type, ("text", _BYTES, 1)),
    NearCopy(_text_change(str.swapcase), ("Text",)),
    NearCopy(_element_change(1), ("text", 1, _BYTES, "before\0after")),
    NearCopy(_element_change(1), _LONG_VALUES),
    NearCopy(_element_change(0.5), _LONG_VALUES),
    NearCopy(_number_as_text, (1,)),
    NearCopy(_text_change(lambda text: f"{text} "), ("text", "")),
    NearCopy(_text_change(lambda text: f"{text}\0more"), ("text",)),
    NearCopy(_text_change(lambda text: text[::-1]), ("ab",)),
    NearCopy(_text_change(lambda text: text[:-1]), ("text",)),
    NearCopy(_emptied, ("text", 1, _BYTES)),
)


def draw_near_copy(random: Random) -> tuple[WrittenValue, WrittenValue]:
    """Draw a value and a small change of it, in either direction."""
    pair: list[WrittenValue]
    match random.randrange(3):
        case 0:
            pair = [text := draw_text(random), lookalike(random, text)]
        case 1:
            data = draw_bytes(random)
            cut = random.choice((1, len(data) // 2, random.randrange(len(data))))
            head = data[:cut]
            tail = data[cut:]
            other = random.choice((tail + head, head, tail, data + head, data + b"\0", data[::-1]))
            pair = [raw(RegistryType.REG_BINARY, content) for content in (data, other)]
        case _:
            pair = [value := draw_value(random)]
            changes = (near.change(value) for near in NEAR_COPIES)
            pair.append(random.choice([other for other in changes if other != value]))
    random.shuffle(pair)
    return pair[0], pair[1]
