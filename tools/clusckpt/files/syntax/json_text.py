"""Parse JSON strictly, with line numbers in error messages.

The standard library is fast, but it accepts NaN and gives no line for a duplicate key. Its hooks
here only detect such input. A second, slower pass with our own tokenizer then locates the problem.
"""

import json
import math
import re
from collections.abc import Iterator

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import (
    DEPTH_LIMIT,
    MAX_NUMBER_LENGTH,
    Scalar,
    Token,
    assemble,
    checked_number,
    checked_text,
    depth_error,
    fits_64_bits,
    is_too_deep,
    number_error,
)
from clusckpt.messages.text import quoted

COMMA_LIMIT = 5_000_000
"""The maximum number of commas in a document. With the depth limit, it bounds the value count."""

_TOKEN = re.compile(r'"[^"\\]*+(?:\\.[^"\\]*+)*+"?|[{}\[\]]|[^\s{}\[\]:,"]++', re.DOTALL)
_BRACKET = re.compile(r'"[^"\\]*+(?:\\.[^"\\]*+)*+"?|[{}\[\]]', re.DOTALL)
_SURROGATE_ESCAPE = re.compile(r"\\u[dD][89a-fA-F]")
_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]*)(?P<fraction>\.[0-9]+)?(?P<exponent>[eE][-+]?[0-9]+)?")
_CONSTANTS = {"NaN", "Infinity", "-Infinity"}
_ALLOWED = "JSON (RFC 8259) without comments"
_BACKSLASHES = "escape each backslash in a string as \\\\"
_LITERALS: dict[str, Scalar] = {"true": True, "false": False, "null": None}


class _NeedsSlowParse(ValueError):
    """Raised by a decoder hook for disallowed input, to make the tokenizer locate it."""


def parse_json(text: str, path: str, first_line: int = 1) -> object:
    """Parse one JSON document.

    Args:
        text: The document.
        path: The file, for error messages.
        first_line: The line of the file on which the text starts.

    Raises:
        UnusableInput: The text is not valid JSON, or contains something that is not allowed.

    >>> parse_json('{"nodes": ["N1"]}', "a.json")
    {'nodes': ['N1']}
    """
    _check_size(text, path, first_line)
    try:
        content: object = _DECODER.decode(text)
    except json.JSONDecodeError as error:
        _check_depth(text, path, first_line)
        raise _syntax_error(error, path, first_line) from error
    except RecursionError:
        _check_depth(text, path, first_line)
        raise
    except _NeedsSlowParse:
        return assemble(json_tokens(text, path, first_line), path)
    if is_too_deep(content):
        _check_depth(text, path, first_line)
    if _SURROGATE_ESCAPE.search(text):
        return assemble(json_tokens(text, path, first_line), path)
    return content


def parse_documents(text: str, path: str) -> list[tuple[int, object]]:
    r"""Parse concatenated JSON documents, and return each with the line on which it starts.

    Raises:
        UnusableInput: One of the documents is invalid.

    >>> parse_documents('{"Name": "A"}\n{"Name": "B"}', "a.json")
    [(1, {'Name': 'A'}), (2, {'Name': 'B'})]
    """
    try:
        return [(1, parse_json(text, path))]
    except UnusableInput:
        parts = [*_split_documents(text)]
        if len(parts) == 1:
            raise
    return [(line, parse_json(part, path, line)) for line, part in parts]


def json_tokens(text: str, path: str, first_line: int = 1) -> Iterator[Token]:
    """Yield the tokens of a document, which must be valid JSON up to the first disallowed value."""
    line = first_line
    counted = 0
    for match in _TOKEN.finditer(text):
        line += text.count("\n", counted, match.start())
        counted = match.start()
        lexeme = match.group()
        if lexeme in "{[":
            yield Token("mapping" if lexeme == "{" else "sequence", line)
        elif lexeme in "}]":
            yield Token("end", line)
        else:
            yield Token("scalar", line, _scalar(lexeme, path, line), *match.span())


def _scalar(lexeme: str, path: str, line: int) -> Scalar:
    if lexeme.startswith('"'):
        return checked_text(str(json.loads(lexeme)), path, line)
    if lexeme in _LITERALS:
        return _LITERALS[lexeme]
    if lexeme in _CONSTANTS or len(lexeme) > MAX_NUMBER_LENGTH:
        raise number_error(lexeme, path, line)
    number = _NUMBER.fullmatch(lexeme)
    if number is None:
        problem = f"unquoted text {quoted(lexeme)}"
        raise UnusableInput(path, line, problem, _ALLOWED, "put text in double quotes")
    if number["fraction"] or number["exponent"]:
        return checked_number(float(lexeme), lexeme, path, line)
    return checked_number(int(lexeme), lexeme, path, line)


def _split_documents(text: str) -> Iterator[tuple[int, str]]:
    """Split text after each top-level closing bracket, and yield each part with its first line."""
    depth = 0
    start = 0
    line = 1
    for match in _BRACKET.finditer(text):
        lexeme = match.group()
        depth += (lexeme in {"[", "{"}) - (lexeme in {"]", "}"})
        if depth == 0 and lexeme in {"]", "}"}:
            part = text[start : match.end()]
            blank = len(part) - len(part.lstrip())
            yield line + part.count("\n", 0, blank), part[blank:]
            start = match.end()
            line = line + part.count("\n")
    if text[start:].strip() or not start:
        yield line, text[start:]


def _check_size(text: str, path: str, first_line: int) -> None:
    commas = text.count(",")
    if commas > COMMA_LIMIT:
        raise UnusableInput(
            path,
            first_line,
            f"a JSON document with {commas} commas",
            f"at most {COMMA_LIMIT} commas (this limits the number of values)",
            "check that this is the right file",
        )


def _check_depth(text: str, path: str, first_line: int) -> None:
    """Raise an error at the first bracket that is nested too deeply. Slow; for error paths only."""
    depth = 0
    for match in _BRACKET.finditer(text):
        lexeme = match.group()
        if lexeme in "[{":
            depth += 1
            if depth > DEPTH_LIMIT:
                raise depth_error(path, first_line + text.count("\n", 0, match.start()))
        elif lexeme in "]}":
            depth = max(depth - 1, 0)


def _syntax_error(error: json.JSONDecodeError, path: str, first_line: int) -> UnusableInput:
    line = first_line + error.lineno - 1
    if error.pos >= len(error.doc.rstrip()) or error.msg.startswith("Unterminated string"):
        return UnusableInput(
            path,
            line,
            f"truncated JSON ({error.msg})",
            "complete JSON",
            "check that the file was copied completely",
        )
    return UnusableInput(
        path,
        line,
        f"invalid JSON ({error.msg}, column {error.colno})",
        _ALLOWED,
        _BACKSLASHES if "escape" in error.msg else "fix the syntax at that position",
    )


def _object(pairs: list[tuple[str, object]]) -> dict[str, object]:
    content = dict(pairs)
    if len(content) != len(pairs):
        raise _NeedsSlowParse
    return content


def _integer(written: str) -> int:
    if len(written) > MAX_NUMBER_LENGTH or not fits_64_bits(number := int(written)):
        raise _NeedsSlowParse
    return number


def _float(written: str) -> float:
    if len(written) > MAX_NUMBER_LENGTH or not math.isfinite(number := float(written)):
        raise _NeedsSlowParse
    return number


def _constant(_written: str) -> object:
    raise _NeedsSlowParse


_DECODER = json.JSONDecoder(
    object_pairs_hook=_object, parse_int=_integer, parse_float=_float, parse_constant=_constant
)
