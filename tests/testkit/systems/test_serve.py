"""The JSON-RPC server answers every request, and an invalid one with an error code and message."""

import json
import subprocess
import sys
from io import BytesIO
from typing import Any

import pytest

from clusckpt.testkit.systems import rpc
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.rpc import serve
from clusckpt_spec.readings import MSCS_PAGE

CLUSTER = {"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}


def request(method: str, params: object, number: int | None = 1) -> bytes:
    """A request as a line."""
    line = {"jsonrpc": "2.0", "id": number, "method": method, "params": params}
    return json.dumps(line).encode() + b"\n"


RESET = request("reset", {"cluster": CLUSTER})


def answered(*lines: bytes) -> list[dict[str, Any]]:
    """Return the responses of a served model."""
    responses = BytesIO()
    serve(ModelSystem(MSCS_PAGE), BytesIO(b"".join(lines)), responses)
    return [json.loads(line) for line in responses.getvalue().splitlines()]


@pytest.mark.parametrize(
    ("line", "code", "message"),
    [
        (b"{]\n", -32700, "invalid JSON: JSON is malformed: object keys must be strings (byte 1)"),
        (b"\xff\xfe\n", -32700, "invalid JSON: JSON is malformed: invalid character (byte 0)"),
        (
            b"[]\n",
            -32600,
            "invalid JSON-RPC 2.0 request: Expected `object`, got `array`",
        ),
        (
            b'{"jsonrpc": "1.0", "id": 1, "method": "observe"}\n',
            -32600,
            "invalid JSON-RPC 2.0 request: Invalid enum value '1.0' - at `$.jsonrpc`",
        ),
        (request("Observe", {}), -32601, 'unknown method "Observe"'),
        (
            request("initialize", {"protocol": "clusckpt-adapter/2", "kit": ""}),
            -32602,
            "Invalid enum value 'clusckpt-adapter/2' - at `$.protocol`",
        ),
        (request("NodeCrash", {}), -32602, "Object missing required field `node`"),
        (request("NodeCrash", {"node": "N1", "x": 1}), -32602, "Object contains unknown field `x`"),
        (request("NodeCrash", [1]), -32602, "Expected `object`, got `array`"),
        (
            request("NodeJoin", {"node": "N1"}),
            -32000,
            (
                "the rules allow no outcome for this call in the current state "
                "(make the call only when its preconditions hold)"
            ),
        ),
    ],
)
def test_invalid_requests_get_the_right_error_code(line: bytes, code: int, message: str) -> None:
    """The server keeps running after each invalid request."""
    _, wrong, right = answered(RESET, line, request("NodeCrash", {"node": "N1"}, 2))

    assert wrong["error"] == {"code": code, "message": message}
    assert right == {"jsonrpc": "2.0", "id": 2, "result": {"returned": "ERROR_SUCCESS"}}


def test_deeply_nested_request_gets_an_error() -> None:
    """The request has a million nested lists."""
    (wrong,) = answered(b"[" * 10**6 + b"\n")

    assert wrong["error"]["code"] in (-32700, -32600)


def test_overlong_line_stops_the_server(monkeypatch: pytest.MonkeyPatch) -> None:
    """The line is rejected, and nothing after it is read."""
    monkeypatch.setattr("clusckpt.testkit.systems.rpc.MAX_LINE_BYTES", 100)
    (wrong,) = answered(b"x" * 200 + b"\n", RESET)

    assert wrong["error"] == {"code": rpc.ErrorCode.INVALID_REQUEST, "message": "line too long"}


def test_nothing_is_answered_after_shutdown() -> None:
    """A blank line gets no response either."""
    assert answered(b"\n", request("shutdown", {}, 7), RESET) == [
        {"jsonrpc": "2.0", "id": 7, "result": None}
    ]


def test_notifications_are_executed_without_a_response() -> None:
    """This includes invalid notifications. A request with a null id gets a response."""
    reset, crash, wrong = (
        json.dumps({"jsonrpc": "2.0", "method": method, "params": params}).encode() + b"\n"
        for method, params in (
            ("reset", {"cluster": CLUSTER}),
            ("NodeCrash", {"node": "N1"}),
            ("NodeCrash", {}),
        )
    )
    look = request("observe", {"registry": {"N1": {"Software": []}}}, None)

    assert answered(reset, look, wrong, crash, look) == [
        {"jsonrpc": "2.0", "id": None, "result": {"registry": {"N1": {"Software": None}}}},
        {"jsonrpc": "2.0", "id": None, "result": {}},
    ]


def test_the_command_refuses_an_unknown_reading() -> None:
    """The command exits with status 2, without a traceback."""
    command = [sys.executable, "-m", "clusckpt.testkit.systems", "--reading", "unknown"]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - the program is this one's own interpreter

    assert ended.returncode == 2
    assert "invalid choice: 'unknown'" in ended.stderr
    assert "mscs-page" in ended.stderr
    assert "Traceback" not in ended.stderr
