"""What the JSON and YAML parsers share: tokens, limits, and building a document from tokens.

Nothing here is recursive, so deeply nested input gives an error message, not a stack overflow.
"""

import math
import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal, NamedTuple

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import quoted

Scalar = str | int | float | bool | None

MIN_INTEGER = -(2**63)
MAX_INTEGER = 2**64 - 1
MAX_NUMBER_LENGTH = 40
"""The maximum number of characters in a number. Longer ones are rejected before conversion."""

SURROGATE = re.compile("[\ud800-\udfff]")


def fits_64_bits(number: int) -> bool:
    """Return whether an integer fits in 64 bits, signed or unsigned."""
    return MIN_INTEGER <= number <= MAX_INTEGER


def checked_number(number: float, written: str, path: str, line: int) -> int | float:
    """Return the number if it is a finite float or an integer that fits in 64 bits.

    Raises:
        UnusableInput: The number is out of range.
    """
    if isinstance(number, int):
        if fits_64_bits(number):
            return number
    elif math.isfinite(number):
        return number
    raise number_error(written, path, line)


def number_error(written: str, path: str, line: int) -> UnusableInput:
    """Return the exception for an unsupported number."""
    return UnusableInput(
        path,
        line,
        f"unsupported number {quoted(written)}",
        f"a finite number; integers must be from {MIN_INTEGER} to {MAX_INTEGER}",
        "correct the number, or put it in double quotes if it is text",
    )


def checked_text(text: str, path: str, line: int) -> str:
    """Return the text if it is valid Unicode.

    Raises:
        UnusableInput: The text contains an unpaired surrogate.
    """
    if not text.isascii() and SURROGATE.search(text):
        raise UnusableInput(
            path,
            line,
            f"unpaired surrogate in {quoted(text)}",
            "valid Unicode text",
            r"complete or remove the unpaired escape in the range \uD800 to \uDFFF",
        )
    return text


DEPTH_LIMIT = 32
"""The maximum nesting depth of lists and objects."""


class Token(NamedTuple):
    """A token of a document: a scalar, or the start or end of a list or object.

    Only scalars have a `value`, and the offsets `start` and `end` of that value in the text.
    """

    kind: Literal["mapping", "sequence", "end", "scalar"]
    line: int
    value: Scalar = None
    start: int = 0
    end: int = 0


@dataclass(slots=True)
class _Frame:
    """A list or object that is still being built. `key` is the key whose value comes next."""

    container: dict[str, object] | list[object]
    key: str | None = None

    def accept(self, value: object, line: int, path: str) -> None:
        if isinstance(self.container, list):
            self.container.append(value)
        elif self.key is None:
            self.key = _new_key(self.container, value, line, path)
        else:
            self.container[self.key] = value
            self.key = None


def is_too_deep(content: object) -> bool:
    """Return whether lists and objects are nested deeper than `DEPTH_LIMIT`.

    >>> is_too_deep({"nodes": ["N1"]})
    False
    """
    inside = [content]
    for _ in range(DEPTH_LIMIT + 1):
        containers = [item for item in inside if isinstance(item, (dict, list))]
        inside = [
            child
            for item in containers
            for child in (item.values() if isinstance(item, dict) else item)
            if isinstance(child, (dict, list))
        ]
    return bool(containers)


def assemble(tokens: Iterable[Token], path: str) -> object:
    """Build a document from its tokens. Return None if there are none.

    Raises:
        UnusableInput: A key is repeated or is not a string, or the nesting is too deep.
    """
    top: list[object] = []
    stack = [_Frame(top)]
    for token in tokens:
        if token.kind == "end":
            stack.pop()
        elif token.kind == "scalar":
            stack[-1].accept(token.value, token.line, path)
        else:
            opened = _Frame({} if token.kind == "mapping" else [])
            stack[-1].accept(opened.container, token.line, path)
            stack.append(opened)
            if len(stack) > DEPTH_LIMIT + 1:
                raise depth_error(path, token.line)
    return top[0] if top else None


def depth_error(path: str, line: int) -> UnusableInput:
    """Return the exception for lists and objects that are nested too deeply."""
    return UnusableInput(
        path,
        line,
        f"lists and objects nested deeper than {DEPTH_LIMIT} levels",
        f"at most {DEPTH_LIMIT} levels; the formats need fewer than 10",
        "check that this is the right file",
    )


def _new_key(container: dict[str, object], key: object, line: int, path: str) -> str:
    if not isinstance(key, str):
        raise UnusableInput(
            path,
            line,
            "non-string key",
            "field names and other keys as strings",
            "put the key in double quotes",
        )
    if key in container:
        raise UnusableInput(
            path,
            line,
            f"duplicate key {quoted(key)}",
            "unique keys within an object",
            "remove one of the two",
        )
    return key
