"""A node process: it serves requests from standard input and runs the capture timer.

Run it as `python -m small_cluster.node`. Each request and each response is one line of JSON. The
process exits at the end of its input, so that no node outlives the cluster.
"""

import argparse
import json
import sys
import time
from contextlib import suppress
from pathlib import Path
from queue import Empty, SimpleQueue
from threading import Thread
from typing import Any, BinaryIO

from . import files, rules
from .planting import add_arguments, plant_chosen
from .quorum import Quorum
from .registry import Registry, written
from .requests import REQUESTS
from .rules import Host
from .timer import Timer


def started(request: dict[str, Any]) -> Host:
    """Create the node for a `start` request. A non-null `registry` replaces its registry."""
    file = Path(request["registry_file"])
    if request["registry"] is not None:
        files.write(file, written(request["registry"]))
    timer = Timer(request["delay"], time.monotonic)
    quorum = Quorum(Path(request["quorum"]))
    return Host(request["name"], Registry(file), quorum, timer, file.with_suffix(".log"))


def answered(host: Host | None, request: dict[str, Any]) -> tuple[Host | None, object]:
    """Handle a request; return the node and the response. An idle node accepts only `start`."""
    match request["ask"]:
        case "start":
            return started(request), None
        case "rest":
            return None, None
        case asked if host is not None:
            return host, REQUESTS[asked](host, request)
        case asked:
            message = f"a stopped node received {asked!r}; it accepts only 'start'"
            raise ValueError(message)


def serve(requests: BinaryIO, answers: BinaryIO) -> None:
    """Handle requests until the input ends, and run the timer between them."""
    # A thread reads, because a pipe cannot be waited for with a time limit on every system.
    lines: SimpleQueue[bytes] = SimpleQueue()
    Thread(target=_read, args=(requests, lines), daemon=True).start()
    host: Host | None = None
    while True:
        line = None
        with suppress(Empty):
            line = lines.get(timeout=None if host is None else host.timer.seconds_left())
        if host is not None:
            rules.when_the_timer_runs(host)
        if line is None:
            continue
        if not line:
            return
        host, answer = answered(host, json.loads(line))
        answers.write(json.dumps(answer).encode() + b"\n")
        answers.flush()


def _read(requests: BinaryIO, lines: SimpleQueue[bytes]) -> None:
    """Queue each input line, then an empty line at the end of input."""
    line = requests.readline()
    while line:
        lines.put(line)
        line = requests.readline()
    lines.put(line)


def main() -> None:
    """Serve on standard input and output."""
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    plant_chosen(parser.parse_args())
    serve(sys.stdin.buffer, sys.stdout.buffer)


if __name__ == "__main__":
    main()
