"""A test client for adapters, which makes calls with timeouts and records them as a trace."""

import contextlib
import json
import os
import select
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import msgspec

from clusckpt_spec.formats.adapter import (
    Answer,
    Capabilities,
    InitializeParams,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine

MAX_WAIT = 60.0
"""In seconds; nobody waits so long, but for an adapter that hangs."""


class RpcError(Exception):
    """The adapter returned a JSON-RPC error."""

    def __init__(self, error: dict[str, Any]) -> None:
        """Store the error code."""
        super().__init__(error["message"])
        self.code: int = error["code"]


class Session:
    """A running adapter in its own process group, with the calls made so far."""

    def __init__(self, command: Sequence[str | Path]) -> None:
        """Start the adapter."""
        self._process = subprocess.Popen(  # noqa: S603 - the tests name the adapters that they run
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True
        )
        self._asked = 0
        self._wanted = ObserveParams()
        self._header: Header | None = None
        self._lines: list[TraceLine] = []

    @property
    def pid(self) -> int:
        """The process of the adapter, and the number of its process group."""
        return self._process.pid

    @property
    def trace(self) -> Trace:
        """The trace of the calls since the last reset."""
        assert self._header is not None

        return Trace(self._header, tuple(self._lines))

    def send(self, line: bytes) -> dict[str, Any]:
        """Send a line and wait for the response line."""
        requests, answers = self._process.stdin, self._process.stdout
        assert requests is not None
        assert answers is not None

        requests.write(line + b"\n")
        requests.flush()
        ready, _, _ = select.select([answers], [], [], MAX_WAIT)

        assert ready, f"no answer within {MAX_WAIT} s to {line!r}"

        answer: dict[str, Any] = json.loads(answers.readline())
        return answer

    def notify(self, event: AnyEvent) -> None:
        """Send a notification, which has no response."""
        assert self._process.stdin is not None

        parameters = dict(msgspec.to_builtins(event))
        line = {"jsonrpc": "2.0", "method": parameters.pop("call"), "params": parameters}
        self._process.stdin.write(json.dumps(line).encode() + b"\n")

    def ask(self, method: str, parameters: object = None) -> Any:
        """The result of a method.

        Raises:
            RpcError: the adapter returned an error.
        """
        self._asked += 1
        written = msgspec.to_builtins({} if parameters is None else parameters)
        request = {"jsonrpc": "2.0", "id": self._asked, "method": method, "params": written}
        answer = self.send(json.dumps(request).encode())

        assert (answer["jsonrpc"], answer["id"]) == ("2.0", self._asked)

        if "error" in answer:
            raise RpcError(answer["error"])
        return answer["result"]

    def initialize(self) -> Capabilities:
        """Return the adapter's capabilities."""
        result = self.ask("initialize", InitializeParams("clusckpt-adapter/1", "tests"))
        return msgspec.convert(result, Capabilities)

    def reset(self, start: ResetParams, wanted: ObserveParams) -> None:
        """Set a cluster up; `wanted` is observed after every event."""
        assert self.ask("reset", start) is None

        self._wanted, self._lines = wanted, []
        self._header = Header(TRACE_FORMAT, start.cluster, registry=start.registry)

    def do(self, event: AnyEvent) -> int | str | None:
        """Make a call, observe its effect, and return its status."""
        parameters = dict(msgspec.to_builtins(event))
        answer = msgspec.convert(self.ask(parameters.pop("call"), parameters), Answer)
        seen = self.observe(self._wanted)
        if answer.output is not None:
            seen = msgspec.structs.replace(seen, output=answer.output)
        self._lines.append(TraceLine(len(self._lines) + 2, event, answer.returned, seen))
        return answer.returned

    def observe(self, wanted: ObserveParams) -> Observation:
        """Return the current observation."""
        return msgspec.convert(self.ask("observe", wanted), Observation)

    def close_input(self) -> int:
        """Close the adapter's input, and return its exit status."""
        assert self._process.stdin is not None

        self._process.stdin.close()
        return self._process.wait(MAX_WAIT)

    def shut_down(self) -> int:
        """Request `shutdown`, and return the adapter's exit status."""
        assert self.ask("shutdown") is None

        return self._process.wait(MAX_WAIT)

    def kill(self) -> int:
        """Kill the adapter with SIGKILL, and return its exit status."""
        self._process.kill()
        return self._process.wait(MAX_WAIT)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        """Clean up the session, even after an error."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.pid, signal.SIGKILL)
        self._process.wait(MAX_WAIT)
        for stream in (self._process.stdin, self._process.stdout):
            if stream is not None:
                with contextlib.suppress(BrokenPipeError):
                    stream.close()


def alive(group: int) -> list[int]:
    """The processes of a process group that still run."""
    found = []
    for entry in Path("/proc").iterdir():
        if not entry.name.isdecimal():
            continue
        with contextlib.suppress(OSError):
            # After the command, which may hold anything, come its state, its parent and its group.
            fields = (entry / "stat").read_text(encoding="utf-8").rpartition(")")[2].split()
            if int(fields[2]) == group and fields[0] != "Z":
                found.append(int(entry.name))
    return found
