"""A small clustered service: `python application.py NODE RESOURCE`. A JSON file is its registry.

It sets `Port` to each number on its standard input, and serves until it gets SIGTERM.
"""

import json
import signal
import sys
from pathlib import Path

from clusckpt.logger import Logger

KEY = "Software\\Litware"
GROUPS = {"FAX": {"Fax": [KEY]}, "SCAN": {"Scan": [KEY]}}
"""Two instances with the same key, each in its own group."""


def read_values(node: str) -> dict[str, int]:
    """Return the values of the key on a node."""
    return json.loads(Path(f"{node}.json").read_text(encoding="utf-8"))


def write_values(node: str, values: dict[str, int]) -> None:
    """Replace the values in one step, so that nobody reads half a file."""
    new = Path(f"{node}.new")
    new.write_text(json.dumps(values), encoding="utf-8")
    new.replace(f"{node}.json")


def serve(node: str, resource: str) -> None:
    """Run the service of a resource."""
    log = Logger(node, f"{node}-{resource}.jsonl", GROUPS, lambda key: {key: read_values(node)})
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))  # The cluster asks for a stop.
    with log.running(resource):
        print("ready", flush=True)
        for port in map(int, sys.stdin):
            with log.call("RegSetValueEx", key=KEY, name="Port", value=port):
                write_values(node, read_values(node) | {"Port": port})
            print("done", flush=True)
        sys.exit("the supervisor has gone")  # Nobody asked for that, so it is a death.


if __name__ == "__main__":
    serve(*sys.argv[1:])
