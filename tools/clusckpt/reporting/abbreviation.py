"""Shorten escaped text to a number of characters, and keep the parts that a reader needs."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from clusckpt.messages.text import escaped, whole_words

_MIN_RUN: Final = 5
_LAST_NUMBER: Final = re.compile(r"(.*?)(0|[1-9][0-9]{0,9})([^0-9]*)", re.DOTALL)
_MAX_NUMBERED_LENGTH: Final = 300


def numbered_part(field: object) -> tuple[str, int, str] | None:
    """Split a number, or a short text at its last number.

    >>> numbered_part("N1 of 12 keys"), numbered_part(7), numbered_part("none")
    (('N1 of ', 12, ' keys'), ('', 7, ''), None)
    """
    text = str(field) if type(field) in {int, str} else ""
    match = _LAST_NUMBER.fullmatch(text) if len(text) <= _MAX_NUMBERED_LENGTH else None
    return (match[1], int(match[2]), match[3]) if match else None


def counted_runs(rows: Sequence[Sequence[object]]) -> Iterator[range]:
    """Group rows into runs in which each field stays the same, or counts up by one.

    The first and last row of a run determine all the others. A short run is left as single rows.

    >>> [*counted_runs([("start", 0), *((f"v{n}", n + 1) for n in range(8, 14))])]
    [range(0, 1), range(1, 7)]
    """
    start = 0
    while start < len(rows):
        end = start + 1
        first = rows[start]
        second = rows[min(end, len(rows) - 1)]
        parts = [a != b and numbered_part(a) for a, b in zip(first, second, strict=False)]
        while (
            end < len(rows)
            and any(parts)
            and [*rows[end]]
            == [
                type(field)(f"{part[0]}{part[1] + end - start}{part[2]}") if part else field  # type: ignore[call-arg]
                for field, part in zip(first, parts, strict=False)
            ]
        ):
            end += 1
        end = end if end - start >= _MIN_RUN else start + 1
        yield range(start, end)
        start = end


def without_middle(text: str, width: int) -> str:
    r"""Escape text and keep its two ends, where names and paths usually differ.

    >>> print(without_middle("Software\\Example\\Settings", 17), without_middle("a\nb", 17))
    Software…Settings a\u000ab
    """
    text = escaped(text)
    if len(text) <= width:
        return text
    head = (width - 1) // 2
    return f"{whole_words(text, head)}…{whole_words(text[::-1], width - head - 1)[::-1]}"


def around_difference(text: str, other: str, width: int) -> str:
    """Escape text, and keep its start and the place where it first differs from another text.

    >>> around_difference(f"v = {'0' * 50}1{'0' * 50}", f"v = {'0' * 101}", 20)
    'v = …00000100000000…'
    """
    text = escaped(text)
    if len(text) <= width:
        return text
    shared = shared_length(text, escaped(other))
    start = without_middle(text[:shared], max(width // 2, width - len(text) + shared))
    shown = start + text[shared:]
    if len(shown) <= width:
        return shown
    kept = whole_words(shown, width - 1)
    # The word in which the texts differ is needed, even in part.
    return f"{kept if len(kept) > len(start) else shown[: width - 1]}…"


def first_items(items: Sequence[str], total: int, width: int) -> str:
    """Join as many items as fit, and count the rest of a list of `total` items.

    >>> first_items(["one", "two", "three"], 3, 30), first_items(["one", "two", "three"], 9, 22)
    ('one, two, three', 'one, two and 7 more')
    """
    room = width - len(f" and {total} more")
    text = without_middle(items[0], room)
    count = 1
    while count < len(items) and len(longer := f"{text}, {escaped(items[count])}") <= room:
        text = longer
        count = count + 1
    return text if count == total else f"{text} and {total - count} more"


def wrapped_items(lead: str, items: Sequence[str], width: int) -> Iterator[str]:
    """Yield a sentence that lists all items, with indented continuation lines.

    >>> list(wrapped_items("Keys: ", ["one", "two", "three"], 16))
    ['Keys: one, two,', '  three.']
    """
    line = lead
    for index, item in enumerate(items):
        text = without_middle(item, width - len("  ,"))
        if len(line) + len(text) >= width:
            yield line.rstrip()
            line = "  "
        line += text + (", " if index + 1 < len(items) else "")
    yield f"{line}."


def shared_length(first: str, second: str) -> int:
    """Return the length of the longest common prefix of two texts.

    >>> shared_length("Node1", "Node20"), shared_length("Node", "Node1")
    (4, 4)
    """
    for index, (ours, theirs) in enumerate(zip(first, second, strict=False)):
        if ours != theirs:
            return index
    return min(len(first), len(second))
