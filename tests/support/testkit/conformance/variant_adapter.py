"""The example adapter with bugs, or with fewer calls or observations.

Usage: `python variant_adapter.py WORD...`

    no-restore            a start restores nothing
    no-capture            a write is not captured
    one-copy-per-key      a capture overwrites every instance's copy of the root
    push-everywhere       a write sends the copy to every other node
    into-other-instance   ... only to nodes on which another instance is online
    warm-standby          ... only to nodes on which none is, which is valid
    no-move, no-write     MoveClusterGroup or RegSetValueEx is not declared
    only-write            no other call than RegSetValueEx is declared
    move-refused          each move is answered with "not supported"
    no-registry           the registry is not observed
    blind, no-stored      nothing is observed, or only the registry
"""

import json
import runpy
import sys
from copy import deepcopy
from pathlib import Path

EXAMPLE = runpy.run_path(str(Path(__file__).parents[4] / "docs" / "examples" / "adapter.py"))
CALLS, under = EXAMPLE["CALLS"], EXAMPLE["under"]
WORDS = set(sys.argv[1:])
SENDS_COPIES = WORDS & {"push-everywhere", "into-other-instance", "warm-standby"}


class Variant(EXAMPLE["Cluster"]):
    """Behaves as the words say."""

    def online(self, resource):
        """Start a resource."""
        if "no-restore" in WORDS:
            self.running.add(resource)
        else:
            super().online(resource)

    def set_value(self, node, key, name, value):
        """Write a value."""
        if "no-capture" not in WORDS and not SENDS_COPIES:
            super().set_value(node, key, name, value)
            return
        self.create(node, key.lower())[name.lower()] = value
        for resource in sorted(self.running) if SENDS_COPIES else ():
            if any(own == node and under(key.lower(), root) for own, root in self.roots(resource)):
                self.capture([resource])
                self._send_copies(resource)

    def _send_copies(self, resource):
        for owner, root in self.roots(resource):
            busy = {
                node
                for other in self.running - {resource}
                for node, key in self.roots(other)
                if under(key, root) or under(root, key)
            }
            nodes = busy if "into-other-instance" in WORDS else set(self.keys)
            spared = {owner, *(busy if "warm-standby" in WORDS else ())}
            for node in nodes - spared if (resource, root) in self.copies else ():
                self.create(node, root)
                rest = {key: data for key, data in self.keys[node].items() if not under(key, root)}
                self.keys[node] = rest | deepcopy(self.copies[resource, root])

    def capture(self, resources):
        """Store the roots of some resources."""
        super().capture(resources)
        for resource in resources if "one-copy-per-key" in WORDS else ():
            for _, root in self.roots(resource):
                for other, key in list(self.copies):
                    if key == root and (resource, root) in self.copies:
                        self.copies[other, key] = self.copies[resource, root]


def print_response(line, **_):
    """Print a response of the example adapter, without what this variant cannot observe."""
    response = json.loads(line)
    result = response.get("result") or {}
    hidden = {"registry", "stored"} if "blind" in WORDS else set()
    hidden |= {"stored"} if "no-stored" in WORDS else set()
    hidden |= {"registry"} if "no-registry" in WORDS else set()
    if "observes" in result:
        result["observes"] = [part for part in result["observes"] if part not in hidden]
    for part in hidden:
        result.pop(part, None)
    sys.stdout.write(json.dumps(response) + "\n")
    sys.stdout.flush()


if __name__ == "__main__":
    if "no-move" in WORDS:
        del CALLS["MoveClusterGroup"]
    if "no-write" in WORDS:
        del CALLS["RegSetValueEx"]
    if "only-write" in WORDS:
        for call in CALLS.keys() - {"RegSetValueEx"}:
            del CALLS[call]
    if "move-refused" in WORDS:
        CALLS["MoveClusterGroup"] = "move", {"group", "target"}
    EXAMPLE["serve"].__globals__["print"] = print_response
    EXAMPLE["serve"](Variant)
