"""The contents of registry values in a line of a trace: what changes most from line to line.

Neither a line's being allowed nor what the rules say of it depends on them, but for their being the
same or not. So numbers can stand for them.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

import msgspec
from msgspec import structs

from clusckpt.core.registry import content_fits_everywhere, value_of
from clusckpt_spec.formats.events import NodeCrash, RegSetValueEx
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.formats.values import RawValue, RegistryType, WrittenValue

Content = tuple[int, bytes]
"""What a registry value holds: the number of its type, and its bytes."""


class NumberedLine(msgspec.Struct, frozen=True):
    """A line with numbers for contents, from 0, and these contents.

    `key` is the same for lines that differ in nothing but their numbers, moments and contents.
    """

    line: TraceLine
    contents: tuple[Content, ...]
    key: bytes


def numbered_line(line: TraceLine) -> NumberedLine:
    """A line with numbers for contents; one that only some registries can hold is kept.

    Raises:
        ValueError: if a value does not fit its type.

    >>> found = numbered_line(TraceLine(2, RegSetValueEx("N1", "Software", "Port", "eighty")))
    >>> found.line.event.value, len(found.contents)
    (0, 1)
    """
    if _latest[0][0] is line:
        return _latest[0][1]
    numbers: dict[Content, int] = {}

    def number(written: WrittenValue) -> WrittenValue:
        content = _content(written)
        return written if content is None else numbers.setdefault(content, len(numbers))

    blank = with_contents(line, number)
    key = _encode((blank.event, blank.returned, blank.observed))
    result = NumberedLine(blank, tuple(numbers), key)
    _latest[0] = line, result
    return result


@lru_cache(maxsize=16)  # what is seen has mostly just been written
def _content(written: WrittenValue) -> Content | None:
    value = value_of("", written)
    return (value.type, value.content) if content_fits_everywhere(value) else None


def repeated_line(line: TraceLine, numbered: NumberedLine, number: int) -> TraceLine:
    """A line that comes again under another number; it is not numbered anew."""
    copy = structs.replace(line, number=number)
    _latest[0] = copy, numbered
    return copy


_encode = msgspec.msgpack.Encoder().encode
_placeholder = TraceLine(0, NodeCrash(""))
_latest: Final = [(_placeholder, NumberedLine(_placeholder, (), b""))]
"""The line that was asked for last: who reads it and who judges it ask one after the other."""


def as_written(content: Content) -> RawValue:
    """A content as a line may write it."""
    kind, data = content
    return RawValue(RegistryType(kind).name, data.hex())


def with_contents(line: TraceLine, change: Callable[[WrittenValue], WrittenValue]) -> TraceLine:
    """A line with every value changed that it writes, or that was seen after it."""
    event, observed = line.event, line.observed
    if isinstance(event, RegSetValueEx):
        event = structs.replace(event, value=change(event.value))
    if observed is not None and observed.registry:
        observed = structs.replace(observed, registry=_map_values(observed.registry, change))
    if observed is not None and observed.stored:
        observed = structs.replace(observed, stored=_map_values(observed.stored, change))
    return TraceLine(line.number, event, line.returned, observed)


def _map_values(
    values: dict[str, Any], change: Callable[[WrittenValue], WrittenValue]
) -> dict[str, Any]:
    """Trees, keys or values by their names, with every value changed that is there."""
    result = values.copy()
    for name, item in values.items():
        if item is not None:
            result[name] = _map_values(item, change) if isinstance(item, dict) else change(item)
    return result
