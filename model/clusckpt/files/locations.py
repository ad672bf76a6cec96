"""Where something stood: a location inside a document, its line, and the file that it belongs to.

A check finds a `Fault` at a `Location` and knows nothing about files; a `Source` turns the two
into the message with the file and the line.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Protocol, cast

from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import cut
from clusckpt.files.syntax import Scalar, Step

Location = tuple[str | int, ...]
"""The steps from the top of a document to a value: field names, and places in lists from 0."""


class Fault(NamedTuple):
    """What is wrong with one value: what came, what is allowed, what to do next."""

    came: str
    allowed: str
    advice: str


Found = tuple[Location, Fault]
"""A fault and where it is."""


class Source(Protocol):
    """What a document was read from."""

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Give the exception for a fault at a location."""
        ...


@dataclass(frozen=True, slots=True)
class FileLine:
    """A source of which all is on one line, or of which no lines are known.

    `prefix` is where the document stands inside a larger one on that line.
    """

    path: str
    line: int | None = None
    prefix: Location = ()

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Give the exception for a fault at a location."""
        return error_at(self.path, self.line, self.prefix + location, fault)


def error_at(path: str, line: int | None, location: Location, fault: Fault) -> UnusableInput:
    """Put a fault, its location and its line together."""
    problem = f"{fault.came} at {spelled(location)}" if location else fault.came
    return UnusableInput(path, line, problem, fault.allowed, fault.advice)


def spelled(location: Location) -> str:
    """Spell a location as people write it.

    >>> spelled(("resources", 2, "name"))
    'resources[2].name'
    >>> spelled(("registry", "N1", "Software"))
    'registry.N1.Software'
    """
    steps = (f"[{step}]" if isinstance(step, int) else f".{cut(step)}" for step in location)
    return "".join(steps).removeprefix(".")


def value_at(content: object, location: Location) -> object:
    """Find the value at a location; None if there is none.

    >>> value_at({"nodes": ["N1", "N2"]}, ("nodes", 1))
    'N2'
    """
    for step in location:
        if isinstance(content, dict) and isinstance(step, str):
            content = content.get(step)
        elif isinstance(content, Sequence) and isinstance(step, int) and step < len(content):
            content = content[step]
        else:
            return None
    return content


@dataclass(slots=True)
class _Frame:
    """A list or object on the way; `position` is the place or the key of its next value."""

    is_object: bool
    position: Scalar = None
    key_line: int | None = None

    def awaits_key(self) -> bool:
        return self.is_object and self.key_line is None

    def advance(self) -> None:
        self.key_line = None
        if isinstance(self.position, int):
            self.position += 1


def line_at(tokens: Iterable[Step], location: Location) -> int | None:
    """Find the line of a location, or of the nearest place above it that exists.

    For a field it is the line of the field's name. The documents that arrive here have no
    duplicate keys, so the first match is the only one.
    """
    line: int | None = None
    stack: list[_Frame] = []
    matched = 0
    for token in tokens:
        if token.kind == "end":
            stack.pop()
            if len(stack) == matched:
                return line
            continue
        if stack and stack[-1].awaits_key():
            stack[-1].position, stack[-1].key_line = token.value, token.line
            continue
        if _is_next(stack, matched, location):
            matched = len(stack)
            line = stack[-1].key_line or token.line if stack else token.line
            if matched == len(location) or token.kind == "scalar":
                return line
        if stack:
            stack[-1].advance()
        if token.kind != "scalar":
            stack.append(_Frame(token.kind == "mapping", 0 if token.kind == "sequence" else None))
    return line


def scalars(tokens: Iterable[Step]) -> Iterator[tuple[Location, Step]]:
    r"""Every plain value of a document with its location, in order.

    >>> from clusckpt.files.yaml_text import yaml_steps
    >>> for location, step in scalars(yaml_steps("nodes:\n- N1\n- N2\n", "a.yaml")):
    ...     print(location, step.line, step.value)
    ('nodes', 0) 2 N1
    ('nodes', 1) 3 N2
    """
    stack: list[_Frame] = []
    for token in tokens:
        if token.kind == "end":
            stack.pop()
        elif stack and stack[-1].awaits_key():
            stack[-1].position, stack[-1].key_line = token.value, token.line
            continue
        elif token.kind != "scalar":
            stack.append(_Frame(token.kind == "mapping", 0 if token.kind == "sequence" else None))
            continue
        else:
            yield tuple(cast("str | int", frame.position) for frame in stack), token
        if stack:
            stack[-1].advance()


def _is_next(stack: list[_Frame], matched: int, location: Location) -> bool:
    if not stack:
        return True
    depth = len(stack)
    return depth - 1 == matched < len(location) and stack[-1].position == location[matched]
