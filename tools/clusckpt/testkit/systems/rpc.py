"""Line-delimited JSON-RPC 2.0, and a server that exposes a system as `clusckpt-adapter/1`.

The kit writes requests and reads responses; `serve` does the reverse. Request IDs start at 1.
"""

import json
import re
from collections.abc import Callable
from enum import IntEnum
from typing import IO, Any, Final, Literal

import msgspec

from clusckpt.files.traces.trace_line import CALLS
from clusckpt.messages.text import cut
from clusckpt.testkit.systems.system import FaultKind, ListsSubkeys, SystemFault, SystemUnderTest
from clusckpt_spec.formats.adapter import (
    EXCLUDES,
    LIST_SUBKEYS,
    ExcludesParams,
    InitializeParams,
    ListSubkeysParams,
    ObserveParams,
    ResetParams,
)

MAX_LINE_BYTES: Final = 16 * 1024 * 1024
"""The maximum size of a request or response, in bytes."""

_NOT_ASCII: Final = re.compile(r"[^\x00-\x7f]+")

Parameters = msgspec.Struct | dict[str, Any]


class ErrorCode(IntEnum):
    """The standard JSON-RPC 2.0 error codes that the protocol uses, and one custom code."""

    PARSE_ERROR = -32700
    """The line is not JSON."""
    INVALID_REQUEST = -32600
    """The line is not a JSON-RPC 2.0 request."""
    METHOD_NOT_FOUND = -32601
    """There is no such method."""
    INVALID_PARAMS = -32602
    """The parameters are invalid for the method."""
    CANNOT_HAPPEN = -32000
    """The call is impossible in this cluster or in its current state."""


class Request(msgspec.Struct, frozen=True):
    """A JSON-RPC request. Its parameters are decoded later, according to the method.

    A request without an ID is a notification, which is executed but gets no response.
    """

    jsonrpc: Literal["2.0"]
    method: str
    id: int | str | msgspec.UnsetType | None = msgspec.UNSET
    params: msgspec.Raw = msgspec.Raw(b"{}")


class RpcError(msgspec.Struct, frozen=True):
    """The error object of a response: a code and a human-readable message."""

    code: int
    message: str


class Response(msgspec.Struct, frozen=True, omit_defaults=True):
    """A JSON-RPC response, with either a result (which may be null) or an error."""

    jsonrpc: Literal["2.0"]
    id: int | str | None
    result: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET
    error: RpcError | None = None

    @property
    def is_error_without_id(self) -> bool:
        """Whether this is the error response to a request whose ID could not be read."""
        return self.id is None and self.error is not None


def encode_request(number: int, method: str, parameters: Parameters) -> bytes:
    r"""Encode a request as one line of ASCII, which every code page decodes alike.

    >>> encode_request(1, "shutdown", {})
    b'{"jsonrpc":"2.0","id":1,"method":"shutdown","params":{}}\n'
    """
    request = {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}
    line = msgspec.json.encode(request) + b"\n"
    if line.isascii():
        return line
    return _NOT_ASCII.sub(lambda match: json.dumps(match[0])[1:-1], line.decode()).encode()


def encode_result(number: int | str | None, result: object) -> bytes:
    r"""Encode a response with a result as one line.

    >>> encode_result(1, None)
    b'{"jsonrpc":"2.0","id":1,"result":null}\n'
    """
    return msgspec.json.encode({"jsonrpc": "2.0", "id": number, "result": result}) + b"\n"


def encode_error(number: int | str | None, code: ErrorCode, message: str) -> bytes:
    r"""Encode a response with an error as one line.

    >>> encode_error(None, ErrorCode.PARSE_ERROR, "no JSON")
    b'{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"no JSON"}}\n'
    """
    response = Response("2.0", number, error=RpcError(code.value, message))
    return msgspec.json.encode(response) + b"\n"


def decode_response(line: bytes, *, expects_null: bool = False) -> Response | None:
    """Decode a line as a response, or return None if it is not one.

    Serializers add or drop null members. With `expects_null`, the result may be left out.

    >>> decode_response(b'{"jsonrpc": "2.0", "id": 1, "result": null}').id
    1
    >>> decode_response(b"connecting ...") is None
    True
    """
    try:
        response = msgspec.json.decode(line, type=Response)
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return None
    if response.error is not None:
        return response if response.result in (msgspec.UNSET, _NULL) else None
    if response.result is not msgspec.UNSET:
        return response
    # An echoed request and a line of logging have other members.
    if expects_null and _has_only_an_id(line):
        return msgspec.structs.replace(response, result=_NULL)
    return None


_NULL: Final = msgspec.Raw(b"null")


def _has_only_an_id(line: bytes) -> bool:
    members = msgspec.json.decode(line.decode(errors="replace"), type=dict[str, msgspec.Raw])
    return members.keys() <= {"jsonrpc", "id", "error"}


_MAX_BRACES: Final = 16


def split_trailing_response(
    line: bytes, *, expects_null: bool = False
) -> tuple[str, Response] | None:
    """Split a line into leading text and a trailing response, or return None if it has none.

    This occurs when an adapter logs to standard output without a final newline.

    >>> line = b'ready {"jsonrpc": "2.0", "id": 1, "result": null}'
    >>> text, response = split_trailing_response(line)
    >>> text, response.id
    ('ready', 1)
    """
    start = line.find(b"{", 1) if b'"jsonrpc"' in line else -1
    for _ in range(_MAX_BRACES):
        if start < 0:
            break
        if (response := decode_response(line[start:], expects_null=expects_null)) is not None:
            return line[:start].decode(errors="replace").strip(), response
        start = line.find(b"{", start + 1)
    return None


Method = Callable[[msgspec.Raw], Any]


class _InvalidParams(Exception):
    """The parameters of a request are invalid for its method."""


def serve(system: SystemUnderTest, requests: IO[bytes], responses: IO[bytes]) -> None:
    r"""Answer requests until `shutdown` or the end of input, then close the system.

    >>> from io import BytesIO
    >>> from clusckpt.testkit.systems.model import ModelSystem
    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> answers = BytesIO()
    >>> serve(ModelSystem(MSCS_PAGE), BytesIO(b'{"jsonrpc":"2.0","id":1,"method":"x"}'), answers)
    >>> print(answers.getvalue().decode().strip())
    {"jsonrpc":"2.0","id":1,"error":{"code":-32601,"message":"unknown method \"x\""}}
    """
    methods = _methods(system)
    try:
        while line := requests.readline(MAX_LINE_BYTES + 1):
            if len(line) > MAX_LINE_BYTES:
                _write(responses, encode_error(None, ErrorCode.INVALID_REQUEST, "line too long"))
                return
            if not line.strip():
                continue
            request, error = _decode_request(line)
            _write(responses, error if request is None else _handle_request(request, methods))
            if request is not None and request.method == "shutdown":
                return
    finally:
        system.close()


def _write(responses: IO[bytes], line: bytes) -> None:
    responses.write(line)
    responses.flush()


def _decode_request(line: bytes) -> tuple[Request, bytes] | tuple[None, bytes]:
    """Return the request on a line, or None and the encoded error response."""
    try:
        return msgspec.json.decode(line, type=Request), b""
    except msgspec.ValidationError as error:
        code = ErrorCode.INVALID_REQUEST
        return None, encode_error(None, code, f"invalid JSON-RPC 2.0 request: {cut(str(error))}")
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        return None, encode_error(None, ErrorCode.PARSE_ERROR, f"invalid JSON: {cut(str(error))}")


def _handle_request(request: Request, methods: dict[str, Method]) -> bytes:
    """Execute a request and return the encoded response, which is empty for a notification."""
    number = None if request.id is msgspec.UNSET else request.id
    response = _response(number, request, methods)
    return b"" if request.id is msgspec.UNSET else response


def _response(number: int | str | None, request: Request, methods: dict[str, Method]) -> bytes:
    method = methods.get(request.method)
    if method is None:
        message = f'unknown method "{cut(request.method)}"'
        return encode_error(number, ErrorCode.METHOD_NOT_FOUND, message)
    try:
        return encode_result(number, method(request.params))
    except _InvalidParams as error:
        return encode_error(number, ErrorCode.INVALID_PARAMS, str(error))
    except SystemFault as error:
        unsupported = error.fault.kind is FaultKind.UNSUPPORTED
        code = ErrorCode.INVALID_PARAMS if unsupported else ErrorCode.CANNOT_HAPPEN
        advice = error.fault.advice and f" ({error.fault.advice})"
        return encode_error(number, code, error.fault.detail + advice)


def _methods(system: SystemUnderTest) -> dict[str, Method]:
    def initialize(given: msgspec.Raw) -> object:
        _parameters(given, InitializeParams)
        return system.initialize()

    methods: dict[str, Method] = {
        "initialize": initialize,
        "reset": lambda given: system.reset(_parameters(given, ResetParams)),
        "observe": lambda given: system.observe(_parameters(given, ObserveParams)),
        "shutdown": lambda _: None,
    }
    if isinstance(system, ListsSubkeys):
        methods[LIST_SUBKEYS] = lambda given: system.list_subkeys(
            *msgspec.structs.astuple(_parameters(given, ListSubkeysParams))
        )
    if excludes := getattr(system, EXCLUDES, None):
        methods[EXCLUDES] = lambda given: excludes(
            *msgspec.structs.astuple(_parameters(given, ExcludesParams))
        )
    return methods | {call: _call_handler(system, call) for call in CALLS}


def _call_handler(system: SystemUnderTest, call: str) -> Method:
    def method(given: msgspec.Raw) -> object:
        fields: dict[str, object] = _parameters(given, dict)
        try:
            event = msgspec.convert(fields | {"call": call}, CALLS[call])
        except msgspec.ValidationError as error:
            raise _InvalidParams(cut(str(error))) from error
        return system.call(event)

    return method


def _parameters[T](given: msgspec.Raw, kind: type[T]) -> T:
    try:
        return msgspec.json.decode(given, type=kind)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise _InvalidParams(cut(str(error))) from error
