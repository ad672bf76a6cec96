"""An application that keeps its settings in the registry, and logs what it sees as a trace.

On a node: application.py RESOURCE KEY
"""

import json
import os
import signal
import sys
import time
from pathlib import Path

from registry import Registry, read_values

WRITE_INTERVAL = 0.3


def now():
    return round(time.time(), 4)


class Application:
    def __init__(self, node, key, registry, log):
        self.node, self.key, self.registry, self.log = node, key, registry, log

    def append(self, call, at, **fields):
        line = json.dumps({"at": at, "call": call, "node": self.node, **fields})
        self.log.write(f"{line}\n".encode())

    def change(self, call, function, **arguments):
        """Log a write as unknown, make it, and overwrite that line with the longer, final one.

        If the node dies in between, the log says that the write may or may not have happened.
        """
        at, position = now(), self.log.tell()
        self.append(call, at, key=self.key, **arguments, returned="unknown")
        function(self.key, **arguments)
        self.log.seek(position)
        self.append(call, at, key=self.key, **arguments, done=now(), returned=0)

    def set_value(self, name, value):
        self.change("RegSetValueEx", self.registry.set_value, name=name, value=value)

    def run(self, resource, report_ready):
        signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})  # finish each write first
        with self.registry.locked():
            at, folder = now(), self.registry.path(self.key)
            values = read_values(folder) if folder.exists() else None
        observed = {"registry": {self.node: {self.key: values}}, "exact": True}
        self.append("Started", at, resource=resource, observed=observed)
        report_ready()

        # Each run deletes a value of the previous run, so a restore must delete values too.
        for name in values or {}:
            if name.startswith("RunsOn"):
                self.change("RegDeleteValue", self.registry.delete_value, name=name)
        self.set_value(f"RunsOn{self.node}", 1)
        while not signal.sigtimedwait({signal.SIGTERM}, WRITE_INTERVAL):
            # No value is written twice, so a start shows exactly which write survived.
            self.set_value("Heartbeat", f"{now():.2f}")
        self.append("Stopped", now(), resource=resource)


if __name__ == "__main__":
    resource, key = sys.argv[1:]
    folder = Path(os.environ["LAB"], os.environ["LAB_NODE"])
    with (folder / "application.jsonl").open("r+b", buffering=0) as log:
        log.seek(0, os.SEEK_END)
        application = Application(folder.name, key, Registry(folder), log)
        application.run(resource, lambda: Path("/run/application.pid").write_text(str(os.getpid())))
