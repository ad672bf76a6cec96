"""A `clusckpt-adapter/1` adapter: JSON-RPC 2.0 on standard input and output, one object per line.

Run `python small_cluster/adapter.py [--delay SECONDS]`. `--bug NAME` enables a planted bug, and
`--odd NAME` an unusual but valid behaviour. On exit, the adapter stops its processes and deletes
its files.
"""

import argparse
import json
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, BinaryIO, Final

from . import backups, control_codes, groups, resources
from .members import NodeEnded, Pool
from .membership import Membership
from .names import fold
from .observing import observed
from .planting import add_arguments, arguments_of, plant_chosen
from .refusal import Refusal
from .registry_calls import registry_call

MAX_LINE_BYTES: Final = 64 << 20
"""In bytes."""

PARSE_ERROR = -32700
INVALID_REQUEST = -32600
METHOD_NOT_FOUND = -32601
INVALID_PARAMS = -32602
NOT_READY = -32000
INTERNAL_ERROR: Final = -32603

Call = Callable[[Membership, dict[str, Any]], int | dict[str, Any] | None]


def _wait_for_timers(members: Membership, _: dict[str, Any]) -> None:
    members.wait_for_timers()


CALLS: dict[str, Call] = {
    "RegCreateKeyEx": registry_call,
    "RegSetValueEx": registry_call,
    "RegDeleteValue": registry_call,
    "RegDeleteTree": registry_call,
    "ClusterResourceControl": control_codes.control_resource,
    "CreateClusterResource": resources.create_resource,
    "OnlineClusterResource": resources.online_resource,
    "OfflineClusterResource": resources.offline_resource,
    "FailClusterResource": resources.fail_resource,
    "DeleteClusterResource": resources.delete_resource,
    "MoveClusterGroup": groups.move_group,
    "NodeCrash": groups.crash_node,
    "NodeJoin": groups.join_node,
    "BackupClusterDatabase": backups.back_up,
    "RestoreClusterDatabase": backups.restore_backup,
    "CaptureDelayPasses": _wait_for_timers,
}
CAPABILITIES: Final = {
    "protocol": "clusckpt-adapter/1",
    "implementation": {"name": "small_cluster", "version": "1"},
    "calls": [*CALLS, "list_subkeys"],
    "observes": ["states", "owners", "registry", "stored", "checkpoints"],
}


class Fault(Exception):
    """A request failed with a JSON-RPC error code."""

    def __init__(self, code: int, message: str) -> None:
        """Store the error code and message."""
        super().__init__(message)
        self.code = code


class _Given(dict[str, Any]):
    """Request parameters. A missing one raises `Fault`, to distinguish it from other KeyErrors."""

    def __missing__(self, name: str) -> None:
        raise Fault(INVALID_PARAMS, f"missing parameter {name!r}")


class Service:
    """Implements the adapter protocol's methods. Each `reset` replaces the current cluster."""

    def __init__(self, directory: Path, delay: float, for_nodes: Sequence[str] = ()) -> None:
        """Use a directory for all files, and a capture delay in seconds.

        Node processes are started with the arguments `for_nodes`.
        """
        self._directory = directory
        self._delay = delay
        self._resets = 0
        self._pool = Pool(for_nodes)
        self._members: Membership | None = None
        self.ended = False

    def answer(self, method: str, parameters: dict[str, Any]) -> object:
        """Execute a method and return its result.

        Raises:
            Fault: the request is invalid.
        """
        if method == "initialize":
            return CAPABILITIES
        if method == "reset":
            self._reset(parameters)
            return None
        if method == "shutdown":
            self.ended = True
            return None
        if method not in {"observe", "list_subkeys", *CALLS}:
            raise Fault(
                METHOD_NOT_FOUND, f"unknown method {method!r}; expected one of {', '.join(CALLS)}"
            )
        if self._members is None:
            raise Fault(NOT_READY, f"{method} was called before reset; send reset first")
        if method == "observe":
            return observed(self._members, parameters)
        if method == "list_subkeys":
            given = _Given(parameters)
            return self._members.subkeys(fold(given["node"]), given["key"])
        return _called(self._members, method, parameters)

    def close(self) -> None:
        """End the cluster and every process."""
        self._end()
        self._pool.close()

    def _reset(self, parameters: dict[str, Any]) -> None:
        if parameters.get("containers"):
            raise Fault(INVALID_PARAMS, "key containers are not supported; omit `containers`")
        self._end()
        self._resets += 1
        folder = self._directory / f"cluster{self._resets}"
        self._members = Membership(folder, parameters, self._pool, self._delay)

    def _end(self) -> None:
        if self._members is not None:
            members = self._members
            self._members = None
            members.leave()


def _called(members: Membership, method: str, parameters: dict[str, Any]) -> dict[str, Any]:
    try:
        answer = CALLS[method](members, _Given(parameters, call=method))
    except Refusal as refusal:
        return {"returned": refusal.status}
    return answer if isinstance(answer, dict) else {"returned": answer}


def respond(service: Service, line: bytes) -> dict[str, Any]:
    """Return the JSON-RPC response to a line of input, valid or not."""
    response: dict[str, Any] = {"jsonrpc": "2.0", "id": None}
    try:
        request = _request(line)
        response["id"] = request.get("id")
        response["result"] = service.answer(request["method"], _Given(request.get("params") or {}))
    except Fault as fault:
        response["error"] = {"code": fault.code, "message": str(fault)}
    except (NodeEnded, KeyError, TypeError, AttributeError) as failure:
        # The other codes would say that nothing has happened, and the kit would go on.
        response["error"] = {"code": INTERNAL_ERROR, "message": repr(failure)}
    except ValueError as wrong:
        message = f"invalid parameters: {wrong!r}"
        response["error"] = {"code": INVALID_PARAMS, "message": message}
    return response


def _request(line: bytes) -> dict[str, Any]:
    if len(line) > MAX_LINE_BYTES:
        raise Fault(PARSE_ERROR, f"a line is longer than {MAX_LINE_BYTES} bytes")
    try:
        request = json.loads(line)
    except (ValueError, RecursionError) as wrong:
        raise Fault(PARSE_ERROR, f"invalid JSON: {wrong}") from wrong
    if not isinstance(request, dict) or not isinstance(request.get("method"), str):
        raise Fault(INVALID_REQUEST, "a request must be an object with a method field")
    return request


def serve(service: Service, requests: BinaryIO, answers: BinaryIO) -> None:
    """Answer line by line until `shutdown` or the end of the input."""
    while not service.ended and (line := requests.readline(MAX_LINE_BYTES + 1)):
        response = respond(service, line)
        answers.write(json.dumps(response).encode() + b"\n")
        answers.flush()


def main() -> None:
    """Serve on standard input and output."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--delay", type=float, default=0.3, help="capture delay in seconds")
    add_arguments(parser)
    chosen = parser.parse_args()
    plant_chosen(chosen)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    directory = Path(tempfile.mkdtemp(prefix="small_cluster-"))
    service = Service(directory, chosen.delay, arguments_of(chosen))
    try:
        serve(service, sys.stdin.buffer, sys.stdout.buffer)
    finally:
        service.close()
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
