"""Start, call and kill node processes, and reuse them from one cluster to the next."""

import json
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

_FOLDER = Path(__file__).resolve().parent


class NodeEnded(RuntimeError):
    """A node process exited unexpectedly."""


class NodeProcess:
    """The process of one node. It is idle until it receives a `start` request."""

    def __init__(self, arguments: Sequence[str] = ()) -> None:
        """Start the process. It is ready when it responds to its first request."""
        command = [sys.executable, "-S", "-m", f"{_FOLDER.name}.node", *arguments]
        self._process = subprocess.Popen(  # noqa: S603 - the command is this package's own module
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=_FOLDER.parent
        )

    @property
    def pid(self) -> int:
        """The process ID."""
        return self._process.pid

    def ask(self, ask: str, **request: object) -> Any:  # noqa: ANN401 - each request has its own
        """Send a request and wait for the answer.

        Raises:
            NodeEnded: the process is no longer there.
        """
        requests = self._process.stdin
        answers = self._process.stdout
        if requests is None or answers is None:
            raise NodeEnded
        try:
            requests.write(json.dumps({"ask": ask, **request}).encode() + b"\n")
            requests.flush()
            line = answers.readline()
        except OSError:  # a broken pipe, which has another name on Windows
            line = b""
        if not line:
            message = f"a node process exited while handling {ask!r}; see standard error"
            raise NodeEnded(message)
        return json.loads(line)

    def kill(self) -> None:
        """Kill the process, losing any pending captures."""
        self._process.kill()
        self._process.wait()
        for stream in (self._process.stdin, self._process.stdout):
            if stream is not None:
                stream.close()


class Pool:
    """Idle node processes. One spare is always started in advance, to avoid waiting for it."""

    def __init__(self, arguments: Sequence[str] = ()) -> None:
        """Start the first process. Every process gets these arguments."""
        self._arguments = tuple(arguments)
        self._resting = [NodeProcess(arguments)]

    def take(self) -> NodeProcess:
        """Return an idle process, and start a spare if it was the last one."""
        taken = self._resting.pop(0)
        if not self._resting:
            self._resting.append(NodeProcess(self._arguments))
        return taken

    def give_back(self, process: NodeProcess) -> None:
        """Make a process idle and return it to the pool."""
        process.ask("rest")
        self._resting.insert(0, process)

    def close(self) -> None:
        """Kill all idle processes."""
        while self._resting:
            self._resting.pop().kill()
