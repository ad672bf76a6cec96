"""An adapter with a selectable fault: `adapter.py MISBEHAVIOUR [MARKER]`.

If a marker path is given, the fault occurs only once: the adapter creates that file, and behaves
correctly if the file exists. Otherwise it gives the simplest valid response to each request.
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

SLEEPER = "import signal, time; signal.signal(signal.SIGTERM, signal.SIG_IGN); time.sleep(60)"
RESULTS: dict[str, Any] = {
    "initialize": {
        "protocol": "clusckpt-adapter/1",
        "implementation": {"name": "hostile"},
        "calls": ["NodeCrash"],
    },
    "NodeCrash": {},
    "observe": {},
}

RINGING = {**RESULTS["initialize"], "implementation": {"name": "\aRing", "version": "\x1b[2J"}}


def say(line: str) -> None:
    """Write a line to standard output."""
    sys.stdout.write(line + "\n")
    sys.stdout.flush()


def answer(number: int, result: object) -> None:
    """Respond to a request."""
    say(json.dumps({"jsonrpc": "2.0", "id": number, "result": result}))


def hang(_: int) -> bool:
    """Hang, and ignore SIGTERM."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    time.sleep(60)
    return False


def answer_and_hang(number: int) -> bool:
    """Respond, and then hang."""
    answer(number, None)
    return hang(number)


def crash(_: int) -> bool:
    """Print a reason, and exit with status 3."""
    sys.stderr.write("the cluster is gone\n")
    sys.exit(3)


def leave(_: int) -> bool:
    """Exit with status 0."""
    sys.exit(0)


def flood(_: int) -> bool:
    """Write lines without end."""
    while True:
        say("still connecting")


def write_long_line(_: int) -> bool:
    """Write one line that does not end."""
    while True:
        sys.stdout.write("x" * 65536)


def close_output(_: int) -> bool:
    """Close standard output and go on."""
    sys.stdout.flush()
    os.close(1)
    time.sleep(60)
    return False


def answer_another(number: int) -> bool:
    """Respond to a request that was not made."""
    answer(number + 1, {})
    return True


def answer_twice(number: int) -> bool:
    """Respond once now, and once more as usual."""
    answer(number, None)
    return False


def write_garbage(_: int) -> bool:
    """Write invalid JSON, and exit."""
    say("\x00\xff{]")
    sys.exit(0)


def answer_in_version_1(number: int) -> bool:
    """Write a response that is not JSON-RPC 2.0, and exit."""
    say(json.dumps({"id": number, "result": {}}))
    sys.exit(0)


def write_log(_: int) -> bool:
    """Write two log lines before the response."""
    say("connecting")
    say("connected")
    return False


def log_and_wait(_: int) -> bool:
    """Write a server's log output, and wait."""
    say("listening on port 80\x1b[2J")
    time.sleep(60)
    return False


def log_slowly(number: int) -> bool:
    """Write log output, and delay the response."""
    write_log(number)
    time.sleep(1)
    return False


def answer_behind_log(_: int) -> bool:
    """Write log text without a newline, so that the response follows on the same line."""
    sys.stdout.write("INFO ready ")
    return False


def show_answer_in_log(number: int) -> bool:
    """Write a response after log text on the same line, and then a second response."""
    answer_behind_log(number)
    answer(number, {})
    return False


def answer_deeply(number: int) -> bool:
    """Respond with a million nested lists."""
    lists = "[" * 10**6 + "]" * 10**6
    say(f'{{"jsonrpc": "2.0", "id": {number}, "result": {lists}}}')
    return True


def refusing(code: int) -> Callable[[int], bool]:
    """Respond with an error that has this code."""

    def misbehave(number: int) -> bool:
        error = {"code": code, "message": "no"}
        say(json.dumps({"jsonrpc": "2.0", "id": number, "error": error}))
        return True

    return misbehave


def refuse_unread(_: int) -> bool:
    """Respond as if the request could not be parsed."""
    error = {"code": -32700, "message": "no"}
    say(json.dumps({"jsonrpc": "2.0", "id": None, "error": error}))
    return True


def log_and_crash(number: int) -> bool:
    """Write a log to standard output, and end with status 3."""
    write_log(number)
    return crash(number)


def leave_child(_: int) -> bool:
    """Start a process that ignores SIGTERM."""
    start_sleeper(escape=False)
    return False


def leave_escaped_child(_: int) -> bool:
    """Start a process that ignores SIGTERM, in its own session."""
    start_sleeper(escape=True)
    return False


def start_sleeper(*, escape: bool) -> None:
    """Start a process that sleeps."""
    subprocess.Popen(  # noqa: S603 - the program is this one's own interpreter
        [sys.executable, "-S", "-c", SLEEPER],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=escape,
    )


def answering(result: object) -> Callable[[int], bool]:
    """Respond with this result."""

    def misbehave(number: int) -> bool:
        answer(number, result)
        return True

    return misbehave


Misbehaviour = tuple[str, Callable[[int], bool]]
"""At which method, and what is done; it says whether it has answered."""

MISBEHAVIOURS: dict[str, Misbehaviour] = {
    "hangs at initialize": ("initialize", hang),
    "hangs at a call": ("NodeCrash", hang),
    "hangs at shutdown": ("shutdown", hang),
    "goes on after shutdown": ("shutdown", answer_and_hang),
    "crashes": ("NodeCrash", crash),
    "exits early": ("NodeCrash", leave),
    "floods": ("NodeCrash", flood),
    "writes a long line": ("NodeCrash", write_long_line),
    "answers another request": ("NodeCrash", answer_another),
    "answers twice": ("reset", answer_twice),
    "writes garbage": ("NodeCrash", write_garbage),
    "answers in version 1": ("NodeCrash", answer_in_version_1),
    "writes a log": ("NodeCrash", write_log),
    "answers with a list": ("NodeCrash", answering([])),
    "answers with no status": ("NodeCrash", answering({"returned": "ERROR_SUCESS"})),
    "logs and waits": ("initialize", log_and_wait),
    "logs and is slow": ("NodeCrash", log_slowly),
    "answers behind a log": ("NodeCrash", answer_behind_log),
    "shows its answer in a log": ("NodeCrash", show_answer_in_log),
    "has a name that rings": ("initialize", answering(RINGING)),
    "answers deeply": ("NodeCrash", answer_deeply),
    "sees what is not there": ("observe", answering({"states": {"Nobody": "Online"}})),
    "refuses": ("NodeCrash", refusing(1)),
    "refuses with -32000": ("NodeCrash", refusing(-32000)),
    "refuses with -32602": ("NodeCrash", refusing(-32602)),
    "refuses with -32603": ("NodeCrash", refusing(-32603)),
    "refuses to read": ("NodeCrash", refuse_unread),
    "refuses to end": ("shutdown", refusing(1)),
    "logs and crashes": ("NodeCrash", log_and_crash),
    "leaves a child": ("NodeCrash", leave_child),
    "leaves a child in another session": ("NodeCrash", leave_escaped_child),
    "closes its output": ("NodeCrash", close_output),
    "behaves": ("", leave),
}


def main(misbehaviour: str, marker: str | None = None) -> None:
    """Respond to requests, and misbehave at the selected point."""
    at, misbehave = MISBEHAVIOURS["behaves" if marker and Path(marker).exists() else misbehaviour]
    for line in sys.stdin:
        request = json.loads(line)
        method, number = request["method"], request["id"]
        if method == at and marker:
            Path(marker).touch()
        if method == at and misbehave(number):
            continue
        answer(number, RESULTS.get(method))
        if method == "shutdown":
            return


if __name__ == "__main__":
    main(*sys.argv[1:])
