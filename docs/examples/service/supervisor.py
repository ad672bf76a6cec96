"""Run the service on two nodes, and log what happens: `python supervisor.py COPIER FOLDER`.

The folder is new, and gets the registries and the logs. `COPIERS` has the names of the copiers.
"""

import argparse
import os
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from application import GROUPS, KEY, read_values, write_values

from clusckpt.logger import Logger

APPLICATION = Path(__file__).resolve().with_name("application.py")
CAPTURE_DELAY = 1
GROUP_OF = {resource: group for group, resources in GROUPS.items() for resource in resources}
COPIERS = (
    "correct",
    "no-capture",  # Rule 1: it copies the key only at a stop.
    "keeps-offline-change",  # Rule 2: it restores nothing at a restart on the same node.
    "no-restore",  # Rule 3: it restores nothing on another node.
    "spares-instance",  # Rule 6: it restores nothing where another instance runs.
    "no-save",  # It does not copy the key at a stop.
)


class Supervisor:
    """A tiny cluster. It starts and stops the services, and copies their key."""

    def __init__(self, copier: str, processes: ExitStack) -> None:
        """Start with every resource offline on N1."""
        self.copier = copier
        self.processes = processes
        self.running: dict[str, subprocess.Popen[str]] = {}
        self.owner = dict.fromkeys(GROUP_OF, "N1")
        self.last_node = dict(self.owner)
        self.copy = {resource: {"Port": 1} for resource in GROUP_OF}
        write_values("N1", {"Port": 1})
        write_values("N2", {})
        self.log = Logger(
            "N1", "supervisor.jsonl", GROUPS, lambda key: {key: read_values("N1")}, self.state
        )
        self.log.write_header("header.jsonl", ["N1", "N2"], capture_delay=CAPTURE_DELAY, skew=0)

    def state(self, resource: str) -> tuple[str, str]:
        """Answer a poll."""
        return "Online" if resource in self.running else "Offline", self.owner[resource]

    def online(self, resource: str) -> None:
        """Start a resource on request."""
        with self.log.call("OnlineClusterResource", resource=resource):
            self.start(resource)

    def offline(self, resource: str) -> None:
        """Stop a resource on request, and show that the stop is over."""
        with self.log.call("OfflineClusterResource", resource=resource):
            self.stop(resource)
        self.log.poll(GROUP_OF[resource])

    def move(self, resource: str, node: str) -> None:
        """Move the group of a running resource."""
        with self.log.call("MoveClusterGroup", group=GROUP_OF[resource], node=node):
            self.stop(resource)
            self.owner[resource] = node
            self.start(resource)

    def kill(self, resource: str) -> None:
        """End a process without a save."""
        began = time.time()
        process = self.running.pop(resource)
        process.kill()
        process.wait()
        self.log.line("Died", resource=resource, at=began, done=time.time())

    def start(self, resource: str) -> None:
        """Restore the key, and wait until the service runs."""
        node = self.owner[resource]
        is_skipped = {
            "keeps-offline-change": node == self.last_node[resource],
            "no-restore": node != self.last_node[resource],
            "spares-instance": any(self.owner[other] == node for other in self.running),
        }
        if not is_skipped.get(self.copier):
            write_values(node, self.copy[resource])
        self.last_node[resource] = node
        command = [sys.executable, APPLICATION, node, resource]
        pipe = subprocess.PIPE
        process = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True)  # noqa: S603 - our own service
        self.running[resource] = self.processes.enter_context(process)
        process.stdout.readline()

    def stop(self, resource: str) -> None:
        """Ask the service to stop, and then save its key."""
        process = self.running.pop(resource)
        process.terminate()
        process.stdin.close()  # Python misses a signal that comes just before a blocking read.
        process.wait()
        if self.copier != "no-save":
            self.copy[resource] = read_values(self.owner[resource])

    def set_port(self, resource: str, port: int) -> None:
        """Let a service change its setting."""
        print(port, file=self.running[resource].stdin, flush=True)
        self.running[resource].stdout.readline()

    def wait_for_captures(self) -> None:
        """Copy the key of each running service, and let the capture delay pass."""
        for resource in self.running if self.copier != "no-capture" else ():
            self.copy[resource] = read_values(self.owner[resource])
        time.sleep(CAPTURE_DELAY + 0.2)

    def edit(self, node: str, port: int) -> None:
        """Change the setting as an administrator would."""
        with self.log.call("RegSetValueEx", node=node, key=KEY, name="Port", value=port):
            write_values(node, {"Port": port})


def run(cluster: Supervisor) -> None:
    """Test rules 3, 1, 2 and 6, in that order."""
    cluster.online("Fax")
    cluster.set_port("Fax", 2)
    cluster.move("Fax", "N2")
    cluster.log.poll("SCAN")  # Otherwise an early start of Scan could excuse a lost write.

    cluster.set_port("Fax", 3)
    cluster.wait_for_captures()
    cluster.kill("Fax")
    cluster.start("Fax")

    cluster.offline("Fax")
    cluster.edit("N2", 4)
    cluster.online("Fax")

    cluster.online("Scan")
    cluster.move("Scan", "N2")
    cluster.offline("Scan")
    cluster.offline("Fax")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("copier", choices=COPIERS)
    parser.add_argument("folder", type=Path)
    arguments = parser.parse_args()
    arguments.folder.mkdir()
    os.chdir(arguments.folder)
    with ExitStack() as stack:  # It closes the input of each service, which then ends.
        run(Supervisor(arguments.copier, stack))
