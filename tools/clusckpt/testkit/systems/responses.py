"""Decode the result of a response, and name the cause if a response is invalid."""

import re
from contextlib import suppress
from typing import Final, Literal

import msgspec

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.conversion import to_struct
from clusckpt.files.syntax.locations import Fault, Location, error_at, value_at
from clusckpt.messages.text import closest, cut, format_value, quoted
from clusckpt.testkit.systems.rpc import Response, RpcError
from clusckpt_spec.formats.values import MIN_SIGNED_DWORD

_JSON_ERRORS: Final = (msgspec.DecodeError, UnicodeDecodeError, RecursionError)
_MEMBERS: Final = Response.__struct_fields__
_members_of = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode


class InvalidResult(ValueError):
    """The result in a response does not match the schema for its method."""


def decode_result[T](response: Response, kind: type[T]) -> T:
    """Decode the result of a response. Null for an optional field means that it is left out.

    Raises:
        InvalidResult: if the result does not have the expected type.

    >>> from clusckpt.testkit.systems.rpc import decode_response
    >>> from clusckpt_spec.formats.adapter import Answer
    >>> response = decode_response(b'{"jsonrpc": "2.0", "id": 1, "result": {"returned": 5}}')
    >>> decode_result(response, Answer)
    Answer(returned=5, output=None, bytes_returned=None)
    """
    raw = response.result
    if isinstance(raw, msgspec.UnsetType):
        message = "the response has no result"
        raise InvalidResult(message)
    if known := getattr(kind, "__struct_fields__", ()):
        _reject_misspelled_fields(raw, known)
    try:
        with suppress(msgspec.ValidationError):
            return msgspec.json.decode(raw, type=kind)
        content = msgspec.json.decode(raw)
    except _JSON_ERRORS as error:
        raise InvalidResult(_why_not_json(bytes(raw), error)) from error
    return _converted(_without_null_fields(content), kind)


def _reject_misspelled_fields(raw: msgspec.Raw, known: tuple[str, ...]) -> None:
    """Reject an unknown field that resembles a known one. Other unknown fields are ignored."""
    with suppress(*_JSON_ERRORS):
        for name in _members_of(raw):
            if name not in known and (meant := closest(name, known)):
                message = f"unknown field {format_value(name)} (did you mean {quoted(meant)}?)"
                raise InvalidResult(message)


def _without_null_fields(content: object) -> object:
    """Drop the nulls of a result and its `implementation`. Any deeper null has a meaning."""
    if not isinstance(content, dict):
        return content
    fields = {name: value for name, value in content.items() if value is not None}
    if isinstance(about := fields.get("implementation"), dict):
        fields["implementation"] = {name: text for name, text in about.items() if text is not None}
    return fields


class _Result(msgspec.Struct):
    """The source of a validation error, which gives the right form for the usual mistakes."""

    content: object

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        value = value_at(self.content, location)
        allowed = fault.allowed
        if isinstance(value, str) and location[-1:] in {("hex",), ("output",)}:
            allowed = 'two hexadecimal digits for each byte, such as "00ff": no dashes or base64'
        elif isinstance(value, int) and MIN_SIGNED_DWORD <= value < 0 and len(location) > 1:
            allowed = f"an unsigned number from 0 to 4294967295, here {value % 2**32}"
        return error_at("adapter", None, location, Fault(fault.came, allowed, fault.advice))


def _converted[T](content: object, kind: type[T]) -> T:
    try:
        return to_struct(content, kind, _Result(content))
    except UnusableInput as error:
        message = f"{error.came}; expected {error.allowed}"
        raise InvalidResult(message) from error


def _why_not_json(text: bytes, error: Exception) -> str:
    try:
        text.decode()
    except UnicodeDecodeError as wrong:
        near = text[max(0, wrong.start - 30) : wrong.end + 10].decode(errors="backslashreplace")
        return f"the encoding of {quoted(near)} is not UTF-8; do not write in a code page"
    return cut(str(error))


_START_OF_RESPONSE: Final = re.compile(rb'\{\s*["\']?(jsonrpc|id|result|error)\b', re.IGNORECASE)


def why_not_a_response(line: bytes, number: int) -> str:
    """Return why a line that resembles the response to a request is invalid, or an empty string.

    >>> why_not_a_response(b'{"jsonrpc": "2.0", "Id": 1, "Result": null}', 1)
    'the member "Id" must be "id", in lower case'
    >>> why_not_a_response(b'{"level": "info", "id": 1}', 1)
    ''
    """
    line = line.removeprefix(b"\xef\xbb\xbf").strip()
    if "jsonrpc".encode("utf-16-le") in line:
        return "its encoding is UTF-16; expected UTF-8"
    if line == b"{":
        return "the JSON is indented; write each response on one line"
    try:
        members = msgspec.json.decode(line, type=dict[str, object])
    except _JSON_ERRORS as error:
        return _why_not_json(line, error) if _START_OF_RESPONSE.match(line) else ""
    lowered = {name.lower(): value for name, value in members.items()}
    has_outcome = "result" in lowered or "error" in lowered
    is_response = "jsonrpc" in lowered or (has_outcome and lowered.get("id") == number)
    is_echo = "method" in lowered and not has_outcome
    return _wrong_member(members) if is_response and not is_echo else ""


class _Envelope(msgspec.Struct):
    """The members of a response that do not depend on its method."""

    jsonrpc: Literal["2.0"]
    id: int | str | None
    error: RpcError | None = None


def _wrong_member(members: dict[str, object]) -> str:
    error = members.get("error")
    for name in (*members, *(error if isinstance(error, dict) else ())):
        meant = name.lower().replace("_", "")
        if meant != name and meant in {*_MEMBERS, *RpcError.__struct_fields__}:
            return f"the member {quoted(name)} must be {quoted(meant)}, in lower case"
    try:
        _converted(members, _Envelope)
    except InvalidResult as wrong:
        return str(wrong)
    if error is None:
        return 'it has neither a "result" nor an "error"'
    return 'it has both a "result" and an "error"; one must be null'
