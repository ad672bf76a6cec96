"""Locations of values in a document, and their conversion to line numbers and errors.

A check yields a `Fault` with a `Location` and knows nothing about files. A `Source` turns the two
into an exception with the file name and line.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Protocol, cast

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import Scalar, Token
from clusckpt.messages.text import cut, invalid, invalid_argument

Location = tuple[str | int, ...]
"""The path from the top of a document to a value: field names and zero-based list indexes."""


class Fault(NamedTuple):
    """A problem with one value: what was found (`came`), what is `allowed`, and how to fix it."""

    came: str
    allowed: str
    advice: str


LocatedFault = tuple[Location, Fault]
"""A fault with its location."""


class Source(Protocol):
    """The origin of a document, which can attach a file name and line to a fault."""

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Return the exception for a fault at a location."""
        ...


@dataclass(frozen=True, slots=True)
class FileLine:
    """A source that lies on a single line, or whose line is unknown.

    `prefix` is the location of the document within a larger one on that line.
    """

    path: str
    line: int | None = None
    prefix: Location = ()

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Return the exception for a fault at a location."""
        return error_at(self.path, self.line, self.prefix + location, fault)

    def invalid(self, value: object) -> str:
        """Describe a value of the wrong type or range, in the terms of JSON."""
        return invalid(value)


@dataclass(frozen=True, slots=True)
class PythonCall(FileLine):
    """The arguments of a call, which are validated like a trace line. `path` names the callee.

    With `converts_values`, the callee also takes bytes or a list of strings as a registry value.
    """

    converts_values: bool = False

    def invalid(self, value: object) -> str:
        """Describe a value of the wrong type or range, in the terms of Python."""
        return invalid_argument(value)

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Return the exception for a fault, which names the argument."""
        location = self.prefix + location
        if len(location) != 1:
            return error_at(self.path, self.line, location, fault)
        argument = format_location(location)
        is_named = fault.came.startswith((f"unknown {argument}", "unknown field"))
        came = fault.came if is_named else f"{fault.came} for the argument {argument}"
        return UnusableInput(self.path, self.line, came, fault.allowed, fault.advice)


def error_at(path: str, line: int | None, location: Location, fault: Fault) -> UnusableInput:
    """Return the exception for a fault at a given file, line and location."""
    problem = f"{fault.came} at {format_location(location)}" if location else fault.came
    return UnusableInput(path, line, problem, fault.allowed, fault.advice)


def format_location(location: Location) -> str:
    """Format a location for an error message.

    >>> format_location(("resources", 2, "name"))
    'resources[2].name'
    >>> format_location(("registry", "N1", "Software"))
    'registry.N1.Software'
    """
    steps = (f"[{step}]" if isinstance(step, int) else f".{cut(step)}" for step in location)
    return "".join(steps).removeprefix(".")


def value_at(content: object, location: Location) -> object:
    """Return the value at a location, or None if there is none.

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
    """An enclosing list or object. `position` is the index or key of its next value."""

    is_object: bool
    position: Scalar = None
    key_line: int | None = None

    def awaits_key(self) -> bool:
        return self.is_object and self.key_line is None

    def advance(self) -> None:
        self.key_line = None
        if isinstance(self.position, int):
            self.position += 1


def line_at(tokens: Iterable[Token], location: Location) -> int | None:
    """Return the line of a location, or of its nearest existing ancestor.

    For a field, this is the line of its name. Duplicate keys have already been rejected, so the
    first match is the only one.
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
            stack[-1].position = token.value
            stack[-1].key_line = token.line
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


def scalars(tokens: Iterable[Token]) -> Iterator[tuple[Location, Token]]:
    r"""Yield every scalar of a document with its location, in order.

    >>> from clusckpt.files.syntax.yaml_text import yaml_tokens
    >>> for location, step in scalars(yaml_tokens("nodes:\n- N1\n- N2\n", "a.yaml")):
    ...     print(location, step.line, step.value)
    ('nodes', 0) 2 N1
    ('nodes', 1) 3 N2
    """
    stack: list[_Frame] = []
    for token in tokens:
        if token.kind == "end":
            stack.pop()
        elif stack and stack[-1].awaits_key():
            stack[-1].position = token.value
            stack[-1].key_line = token.line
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
