"""Time `check --strict` on a timed log, and on the same log with a lost write in its last line.

The log repeats seven writes, a move and a read. With `--role`, the group also has a disk, a network
name and two addresses. Without `--strict`, the loss is undecided, because a failure between two
polls could explain it.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

KEY = "Software\\Acme"
WRITES = 7


def header(*, has_role):
    """Return the header of a cluster with four nodes."""
    resources = [{"name": "App", "group": "G", "registry_checkpoints": [{"key": KEY}]}]
    if has_role:
        resources[0]["dependencies"] = ["Name", "Disk"]
        resources += [{"name": name, "group": "G"} for name in ("IP 1", "IP 2", "Disk")]
        resources.append({"name": "Name", "group": "G", "dependency_sets": [["IP 1", "IP 2"]]})
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2", "N3", "N4"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": resources,
    }
    registry = {"N1": {KEY: {"Port": 0}}}
    return {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry}


def lines_of(count, *, is_lost):
    """Return about `count` lines, ten seconds apart."""
    online = {"states": {"App": "Online"}}
    start = {"call": "OnlineClusterResource", "resource": "App", "returned": 0}
    lines = [start | {"observed": online}]
    node = "N1"
    port = 0
    while len(lines) < count - 1:
        write = {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "Port", "returned": 0}
        lines += [write | {"value": port + step} for step in range(1, WRITES + 1)]
        port += WRITES
        node = "N3" if node == "N1" else "N1"
        move = {"call": "MoveClusterGroup", "group": "G", "node": node, "returned": 0}
        lines.append(move | {"observed": online | {"owners": {"G": node}}})
        read = {"Port": port}
        observed = {"registry": {node: {KEY: read}}}
        lines.append({"call": "Observe", "node": node, "observed": observed})
    if is_lost:
        read["Port"] -= WRITES
    return [line | {"at": 10 * n, "done": 10 * n + 1} for n, line in enumerate(lines, 1)]


def check_seconds(path, status):
    """Return the CPU time of the command, which must end with a status."""
    before = os.times()
    command = [sys.executable, "-m", "clusckpt", "check", "--strict", str(path)]
    done = subprocess.run(command, stdout=subprocess.DEVNULL, check=False)  # noqa: S603 - our own
    after = os.times()
    assert done.returncode == status
    user = after.children_user - before.children_user
    return user + after.children_system - before.children_system


def main():
    """Print both times."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("lines", type=int)
    parser.add_argument("--role", action="store_true")
    chosen = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "log.jsonl")
        for is_lost in (False, True):
            lines = [header(has_role=chosen.role), *lines_of(chosen.lines, is_lost=is_lost)]
            path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), encoding="utf-8")
            seconds = check_seconds(path, status=int(is_lost))
            sys.stdout.write(f"{'violation' if is_lost else 'pass'}: {seconds:.1f} s\n")


if __name__ == "__main__":
    main()
