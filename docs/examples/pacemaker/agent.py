"""The implementation under test: an agent that replicates registry keys with rsync.

It restores a resource's roots when the resource starts, and captures them after each change and
when the resource stops. The stored copies are in a folder that both nodes share.

On a node: agent.py start RESOURCE | stop RESOURCE | watch
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from registry import Registry, file_name

VARIANTS = {
    "correct": "follows the rules",
    "merge": "restores without --delete, so deleted values come back",
    "no-save-at-stop": "captures every two seconds, and not when the resource stops",
    "quick-check": "copies without --checksum, so rsync compares only sizes and times",
}


def read_tree(top):
    return {
        path.relative_to(top): path.read_bytes() if path.is_file() else None
        for path in top.rglob("*")
    }


class Agent:
    """The agent of one node."""

    def __init__(self, lab_folder, node):
        self.lab_folder = lab_folder
        self.registry = Registry(lab_folder / node)
        self.running = lab_folder / node / "running"  # has a file for each started resource
        self.captured = lab_folder / node / "captured"  # the last version that `watch` handled

    @property
    def variant(self):
        return (self.lab_folder / "variant").read_text()

    def roots(self, resource):
        return json.loads((self.lab_folder / "store" / resource / "roots.json").read_text())

    def stored_copy(self, resource, root):
        """Return the path of a symbolic link to the latest copy of a root."""
        return self.lab_folder / "store" / resource / file_name(root)

    def rsync(self, source, target, *options):
        if self.variant != "quick-check":
            options += ("--checksum",)
        subprocess.run(["rsync", "--archive", *options, f"{source}/", f"{target}/"], check=True)

    def capture(self, resource):
        for root in self.roots(resource):
            tree, link = self.registry.path(root), self.stored_copy(resource, root)
            previous = link.resolve() if link.exists() else None
            if not tree.exists() or (previous and read_tree(tree) == read_tree(previous)):
                continue
            # Copy to a new folder and then switch the link, so that a crash leaves a whole copy.
            copy = Path(tempfile.mkdtemp(dir=link.parent))
            self.rsync(tree, copy, *([f"--link-dest={previous}"] if previous else []))
            copy.with_suffix(".link").symlink_to(copy)
            copy.with_suffix(".link").replace(link)
            if previous:
                shutil.rmtree(previous)

    def restore(self, resource):
        for root in self.roots(resource):
            tree, link = self.registry.path(root), self.stored_copy(resource, root)
            if link.exists():
                self.registry.make_folders(root)
                self.rsync(link, tree, *([] if self.variant == "merge" else ["--delete"]))

    def start(self, resource):
        with self.registry.changing():
            self.restore(resource)
            (self.running / resource).write_text(str(time.time_ns()))

    def stop(self, resource):
        with self.registry.locked():
            if (self.running / resource).exists() and self.variant != "no-save-at-stop":
                self.capture(resource)
            (self.running / resource).unlink(missing_ok=True)

    def watch(self):
        """Capture the roots of the node's started resources whenever its registry has changed."""
        handled = None
        while True:
            time.sleep(2 if self.variant == "no-save-at-stop" else 0.2)
            with self.registry.locked():
                if (version := self.registry.version()) != handled:
                    for marker in self.running.iterdir():
                        self.capture(marker.name)
                    self.captured.write_text(str(handled := version))

    def has_captured_everything(self):
        with self.registry.locked():
            version = str(self.registry.version())
            return self.captured.exists() and self.captured.read_text() == version


if __name__ == "__main__":
    agent = Agent(Path(os.environ["LAB"]), os.environ["LAB_NODE"])
    {"start": agent.start, "stop": agent.stop, "watch": agent.watch}[sys.argv[1]](*sys.argv[2:])
