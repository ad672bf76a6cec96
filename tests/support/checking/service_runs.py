"""Run a service as real processes on an exported logger, and check only its own logs.

`python -m tests.support.checking.service_runs` takes about a minute, most of it waiting. Each run
has a write that a move must keep, a second write, an end, and a start. The supervisor logs nothing.
"""
# ruff: noqa: T201

import json
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory

import clusckpt
from tests.support.checking.logging_application import PLAIN_PYTHON, export_logger

CAPTURE_DELAY = 8
MARGIN = 6
"""How far a kill is from the deadline of a capture: just over the time between two beats."""

COPIERS = "correct", "no capture", "slow capture", "no save", "no restore", "stale copy"
ENDS = "SIGTERM, status 0", "SIGTERM, status 143", "early SIGKILL", "late SIGKILL"
SERVICE = """
import json, signal, sys
from pathlib import Path
sys.path.insert(0, "..")
from cluster_log import Logger

node, status = sys.argv[1:]
KEY, registry = "Software\\\\Litware", Path(f"{node}.json")
read = lambda key: {key: json.loads(registry.read_text())}
log = Logger(node, f"{node}.jsonl", {"G": {"A": [KEY]}}, read)
if not Path("header.jsonl").exists():
    log.write_header("header.jsonl", ["N1", "N2"], capture_delay=%d, skew=0.1)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(int(status)))
with log.running("A"):
    print(flush=True)
    for port in map(int, sys.stdin):
        with log.call("RegSetValueEx", key=KEY, name="Port", value=port):
            registry.write_text(json.dumps({"Port": port}))
        print(flush=True)
"""


def serve(folder, node, port, end):
    """Start the service, let it write, and end it."""
    status = "143" if end.endswith("143") else "0"
    command = [*PLAIN_PYTHON, "-c", SERVICE % CAPTURE_DELAY, node, status]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, cwd=folder, text=True, **pipes) as service:  # noqa: S603 - our own
        service.stdout.readline()
        print(port, file=service.stdin, flush=True)
        service.stdout.readline()
        ages = {"early SIGKILL": CAPTURE_DELAY - MARGIN, "late SIGKILL": CAPTURE_DELAY + MARGIN}
        time.sleep(ages.get(end, 0.5))
        service.kill() if end in ages else service.terminate()
        service.wait()


def run(folder, copier, end, target):
    """Return whether the last start has lost a write that was due."""

    def store(node, port):
        (folder / f"{node}.json").write_text(json.dumps({"Port": port}))

    folder.mkdir()
    store("N1", 1)
    serve(folder, "N1", 2, ENDS[0])
    store("N2", 2)
    time.sleep(0.5)
    serve(folder, "N2", 3, end)
    is_stop = "TERM" in end
    is_due = end != "early SIGKILL"
    is_skipped = copier == "no save" if is_stop else copier in {"no capture", "slow capture"}
    port = 3 if is_due and not is_skipped and copier != "stale copy" else 2
    if copier == "no restore":
        port = json.loads((folder / f"{target}.json").read_text())["Port"]
    store(target, port)
    time.sleep(0.5 if is_stop else 2 * MARGIN)  # The start alone must not date the death.
    serve(folder, target, 4, ENDS[0])
    return is_due and port != 3


def main():
    """Print the verdicts, and return whether one is wrong."""
    cases = [*product(COPIERS, ENDS, ("N1", "N2"))]
    counts = Counter()
    with TemporaryDirectory() as temporary, ThreadPoolExecutor(len(cases)) as threads:
        export_logger(Path(temporary, "cluster_log.py"))
        folders = [Path(temporary, str(number)) for number in range(len(cases))]
        losses = [*threads.map(run, folders, *zip(*cases, strict=True))]
        for folder, (_, end, _), is_lost in zip(folders, cases, losses, strict=True):
            (report,) = clusckpt.check(sorted(folder.glob("*.jsonl")), other_readings=False).traces
            counts[is_lost, end, report.verdict, report.reason] += 1
    for (is_lost, end, verdict, reason), number in sorted(counts.items()):
        print(number, "lost a due write," if is_lost else "lost none,", f"{end}:", verdict, reason)
    return any(verdict == ("conforms" if lost else "violates") for lost, _, verdict, _ in counts)


if __name__ == "__main__":
    sys.exit(main())
