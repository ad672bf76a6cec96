"""JSON-RPC 2.0, one object a line, and any system served over it as `clusckpt-adapter/1`.

The kit writes requests and reads responses; `serve` does the reverse. Ids count up from 1.
"""

from collections.abc import Callable
from enum import IntEnum
from typing import IO, Any, Final, Literal, TypeVar

import msgspec

from clusckpt.files.messages import cut
from clusckpt.files.trace_line import CALLS
from clusckpt.testkit.systems.system import FaultKind, SystemFault, SystemUnderTest
from clusckpt_spec.formats.adapter import InitializeParams, ObserveParams, ResetParams

LONGEST_LINE: Final = 16 * 1024 * 1024
"""The most bytes of one request or response."""

Parameters = msgspec.Struct | dict[str, Any]


class ErrorCode(IntEnum):
    """The errors of JSON-RPC 2.0 that the protocol uses, and one of its own."""

    PARSE_ERROR = -32700
    """The line is not JSON."""
    INVALID_REQUEST = -32600
    """The line is no request of JSON-RPC 2.0."""
    METHOD_NOT_FOUND = -32601
    """There is no such method."""
    INVALID_PARAMS = -32602
    """The parameters are not those of the method."""
    CANNOT_HAPPEN = -32000
    """The call cannot happen here, or cannot be made now."""


class Request(msgspec.Struct, frozen=True):
    """A request; the parameters are decoded by the method that they are for.

    Without an id it is a notification: it is carried out, and nobody waits for an answer.
    """

    jsonrpc: Literal["2.0"]
    method: str
    id: int | str | msgspec.UnsetType | None = msgspec.UNSET
    params: msgspec.Raw = msgspec.Raw(b"{}")


class RpcError(msgspec.Struct, frozen=True):
    """The error of a response: a number, and a sentence for people."""

    code: int
    message: str


class Response(msgspec.Struct, frozen=True, omit_defaults=True):
    """A response; it has a result (which can be null) or an error."""

    jsonrpc: Literal["2.0"]
    id: int | str | None
    result: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET
    error: RpcError | None = None

    @property
    def is_complete(self) -> bool:
        """Whether it has a result or an error, and not both."""
        return (self.result is msgspec.UNSET) is (self.error is not None)

    @property
    def refuses_unread(self) -> bool:
        """Whether it is the error of a request whose id could not be read."""
        return self.id is None and self.error is not None


def encoded_request(number: int, method: str, parameters: Parameters) -> bytes:
    r"""Encode a request as one line.

    >>> encoded_request(1, "shutdown", {})
    b'{"jsonrpc":"2.0","id":1,"method":"shutdown","params":{}}\n'
    """
    request = {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}
    return msgspec.json.encode(request) + b"\n"


def encoded_result(number: int | str | None, result: object) -> bytes:
    r"""Encode a response with a result as one line.

    >>> encoded_result(1, None)
    b'{"jsonrpc":"2.0","id":1,"result":null}\n'
    """
    return msgspec.json.encode({"jsonrpc": "2.0", "id": number, "result": result}) + b"\n"


def encoded_error(number: int | str | None, code: ErrorCode, message: str) -> bytes:
    r"""Encode a response with an error as one line.

    >>> encoded_error(None, ErrorCode.PARSE_ERROR, "no JSON")
    b'{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"no JSON"}}\n'
    """
    response = Response("2.0", number, error=RpcError(code.value, message))
    return msgspec.json.encode(response) + b"\n"


def decoded_response(line: bytes) -> Response | None:
    """Decode a line to a response, or None if it is none.

    >>> decoded_response(b'{"jsonrpc": "2.0", "id": 1, "result": null}').id
    1
    >>> decoded_response(b"connecting ...") is None
    True
    """
    try:
        response = msgspec.json.decode(line, type=Response)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return None
    return response if response.is_complete else None


_MOST_BRACES: Final = 16


def response_behind_text(line: bytes) -> tuple[str, Response] | None:
    """Part a line into text and the response that ends it; None if no response does.

    A program that logs without an end of line leaves its answer on the line of the log.

    >>> text, response = response_behind_text(b'ready {"jsonrpc": "2.0", "id": 1, "result": null}')
    >>> text, response.id
    ('ready', 1)
    """
    at = line.find(b"{", 1) if b'"jsonrpc"' in line else -1
    for _ in range(_MOST_BRACES):
        if at < 0:
            break
        if (response := decoded_response(line[at:])) is not None:
            return line[:at].decode(errors="replace").strip(), response
        at = line.find(b"{", at + 1)
    return None


T = TypeVar("T")

Method = Callable[[msgspec.Raw], Any]


class _WrongParameters(Exception):
    """The parameters of a request are not those of its method."""


def serve(system: SystemUnderTest, requests: IO[bytes], responses: IO[bytes]) -> None:
    r"""Answer requests until `shutdown` or their end; the implementation is closed then.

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
        while line := requests.readline(LONGEST_LINE + 1):
            if len(line) > LONGEST_LINE:
                _write(responses, encoded_error(None, ErrorCode.INVALID_REQUEST, "line too long"))
                return
            if not line.strip():
                continue
            request, error = _decoded(line)
            _write(responses, error if request is None else _answered(request, methods))
            if request is not None and request.method == "shutdown":
                return
    finally:
        system.close()


def _write(responses: IO[bytes], line: bytes) -> None:
    responses.write(line)
    responses.flush()


def _decoded(line: bytes) -> tuple[Request, bytes] | tuple[None, bytes]:
    """The request of a line, or the response that says why there is none."""
    try:
        return msgspec.json.decode(line, type=Request), b""
    except msgspec.ValidationError as error:
        code = ErrorCode.INVALID_REQUEST
        return None, encoded_error(None, code, f"invalid JSON-RPC 2.0 request: {cut(str(error))}")
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        return None, encoded_error(None, ErrorCode.PARSE_ERROR, f"invalid JSON: {cut(str(error))}")


def _answered(request: Request, methods: dict[str, Method]) -> bytes:
    """Do what is asked; the response to it, or nothing if it is a notification."""
    number = None if request.id is msgspec.UNSET else request.id
    response = _response(number, request, methods)
    return b"" if request.id is msgspec.UNSET else response


def _response(number: int | str | None, request: Request, methods: dict[str, Method]) -> bytes:
    method = methods.get(request.method)
    if method is None:
        message = f'unknown method "{cut(request.method)}"'
        return encoded_error(number, ErrorCode.METHOD_NOT_FOUND, message)
    try:
        return encoded_result(number, method(request.params))
    except _WrongParameters as error:
        return encoded_error(number, ErrorCode.INVALID_PARAMS, str(error))
    except SystemFault as error:
        unsupported = error.fault.kind is FaultKind.UNSUPPORTED
        code = ErrorCode.INVALID_PARAMS if unsupported else ErrorCode.CANNOT_HAPPEN
        return encoded_error(number, code, f"{error.fault.detail} ({error.fault.advice})")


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
    return methods | {call: _calling(system, call) for call in CALLS}


def _calling(system: SystemUnderTest, call: str) -> Method:
    def method(given: msgspec.Raw) -> object:
        fields: dict[str, object] = _parameters(given, dict)
        try:
            event = msgspec.convert(fields | {"call": call}, CALLS[call])
        except msgspec.ValidationError as error:
            raise _WrongParameters(cut(str(error))) from error
        return system.call(event)

    return method


def _parameters(given: msgspec.Raw, kind: type[T]) -> T:
    try:
        return msgspec.json.decode(given, type=kind)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise _WrongParameters(cut(str(error))) from error
