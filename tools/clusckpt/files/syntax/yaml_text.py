"""Parse the subset of YAML that JSON can also express.

Anchors, aliases, tags, merge keys and multiple documents are rejected. A small file therefore
cannot expand to a huge document or construct Python objects. Dates remain strings.
"""

import re
from collections.abc import Iterator

import yaml

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import (
    MAX_NUMBER_LENGTH,
    Scalar,
    Token,
    assemble,
    checked_number,
    checked_text,
    depth_error,
    number_error,
)
from clusckpt.messages.text import cut, quoted

VALUE_LIMIT = 1_000_000
"""The maximum number of values in a YAML document. Parsing more would be too slow."""

_BACKSLASHES = "double each backslash inside double quotes, or remove the quotes"
_QUOTES = "fix the syntax at that position; quote text that contains special characters"
_SPACES = "replace the tabs at the start of the line with spaces"
_TAB = re.compile(r"[ -]*\t")
_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_IMPLICIT = yaml.SafeLoader.yaml_implicit_resolvers
_CONSTRUCTOR = yaml.constructor.SafeConstructor()


def parse_yaml(text: str, path: str) -> object:
    """Parse one YAML document.

    Raises:
        UnusableInput: The text is not valid YAML, or contains something that is not allowed.

    >>> parse_yaml("nodes: [N1]", "a.yaml")
    {'nodes': ['N1']}
    """
    return assemble(yaml_tokens(text, path), path)


def yaml_tokens(text: str, path: str) -> Iterator[Token]:
    """Yield the tokens of a YAML document.

    Raises:
        UnusableInput: The text is not valid YAML, or contains something that is not allowed.
    """
    # libyaml does not count a byte order mark in its positions, and the Python parser does.
    body = text.lstrip("\ufeff")
    offset = len(text) - len(body)
    documents = 0
    try:
        for number, event in enumerate(yaml.parse(body, Loader=_LOADER)):
            line = 1 if event.start_mark is None else event.start_mark.line + 1
            documents += isinstance(event, yaml.DocumentStartEvent)
            _reject_unsupported(event, documents, path, line)
            if number > VALUE_LIMIT:
                raise _size_error(path, line)
            yield from _tokens_of(event, path, line, offset)
    except yaml.YAMLError as error:
        raise _syntax_error(error, text, path) from error


def _tokens_of(event: yaml.Event, path: str, line: int, offset: int) -> Iterator[Token]:
    if isinstance(event, yaml.ScalarEvent):
        marks = event.start_mark, event.end_mark
        span = (0 if mark is None else offset + mark.index for mark in marks)
        yield Token("scalar", line, _scalar(event, path, line), *span)
    elif isinstance(event, yaml.MappingStartEvent):
        yield Token("mapping", line)
    elif isinstance(event, yaml.SequenceStartEvent):
        yield Token("sequence", line)
    elif isinstance(event, yaml.CollectionEndEvent):
        yield Token("end", line)


def _reject_unsupported(event: yaml.Event, documents: int, path: str, line: int) -> None:
    problem = None
    anchor: str | None = getattr(event, "anchor", None)
    tag: str | None = getattr(event, "tag", None)
    if isinstance(event, yaml.AliasEvent):
        problem = f"YAML alias *{cut(anchor or '')}"
    elif anchor is not None:
        problem = f"YAML anchor &{cut(anchor)}"
    elif tag is not None:
        problem = f"YAML tag {quoted(tag)}"
    elif documents > 1:
        problem = "a second YAML document"
    if problem is not None:
        raise _unsupported_error(problem, path, line)


def _scalar(event: yaml.ScalarEvent, path: str, line: int) -> Scalar:
    written = event.value
    tag = _tag(written) if event.implicit[0] else "str"
    if tag == "merge":
        problem = "YAML merge key <<"
        raise _unsupported_error(problem, path, line)
    if tag == "null":
        return None
    if tag == "bool":
        return bool(_CONSTRUCTOR.bool_values[written.lower()])
    if tag in {"int", "float"}:
        return _number(tag, written, path, line)
    return checked_text(written, path, line)


def _tag(written: str) -> str:
    """Return the type that YAML 1.1 assigns to an unquoted scalar."""
    for tag, pattern in _IMPLICIT.get(written[:1], ()):
        if pattern.match(written):
            return tag.rpartition(":")[2]
    return "str"


def _number(tag: str, written: str, path: str, line: int) -> int | float:
    node = yaml.ScalarNode(tag, written)
    construct = {"int": _CONSTRUCTOR.construct_yaml_int, "float": _CONSTRUCTOR.construct_yaml_float}
    try:
        number = construct[tag](node) if len(written) <= MAX_NUMBER_LENGTH else None
    except ValueError:  # PyYAML takes "0x_" for a number
        number = None
    if number is None:
        raise number_error(written, path, line)
    return checked_number(number, written, path, line)


def _unsupported_error(problem: str, path: str, line: int) -> UnusableInput:
    return UnusableInput(
        path,
        line,
        problem,
        "a single YAML document without anchors, aliases, tags or merge keys",
        "repeat the value in full; quote text that starts with &, * or !",
    )


def _size_error(path: str, line: int) -> UnusableInput:
    return UnusableInput(
        path,
        line,
        f"more than {VALUE_LIMIT} values in one YAML document",
        f"at most {VALUE_LIMIT} values",
        "convert the document to JSON, which has a higher limit",
    )


def _indented_with_tab(text: str, index: int) -> int | None:
    """Return the number of the line at an index if a tab indents it."""
    lines = text.split("\n", index + 1)
    return index + 1 if index < len(lines) and _TAB.match(lines[index]) else None


def _syntax_error(error: yaml.YAMLError, text: str, path: str) -> UnusableInput:
    mark = getattr(error, "problem_mark", None)
    reason = getattr(error, "problem", None) or getattr(error, "reason", None) or "unknown reason"
    if "nesting depth" in reason:  # PyYAML has its own depth limit.
        return depth_error(path, 1 if mark is None else mark.line + 1)
    if mark is not None and (line := _indented_with_tab(text, mark.line)):
        problem = "invalid JSON or YAML (tab in the indentation)"
        return UnusableInput(path, line, problem, "indentation with spaces", _SPACES)
    return UnusableInput(
        path,
        None if mark is None else mark.line + 1,
        f"invalid JSON or YAML ({cut(reason)})",
        "JSON or YAML 1.1",
        _BACKSLASHES if "escape" in reason else _QUOTES,
    )
