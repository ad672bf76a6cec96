"""An adapter that captures with `net registry export` and restores with `net registry import`.

Usage: adapter.py [nul] [long-name] [newline] [encoding] [retype]
It avoids Samba's known defects, except for those that are named.
"""

import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

from registry import Registry

DEFECTS = {"nul", "long-name", "newline", "encoding", "retype"}
MAX_NAME_BYTES = 255
MAX_ROOTS = 8  # each capture and restore starts `net`, which takes a tenth of a second


class Unsupported(Exception):
    """The request needs something that this adapter lacks or avoids."""


def check_value(name, value, exposed):
    is_text = isinstance(value, str)
    has_newline = re.search("[\r\n]", name)
    is_raw_string = isinstance(value, dict) and value["type"] == "REG_SZ"
    triggers = {
        "nul": is_raw_string or (is_text and "\0" in value),
        "long-name": len(name.encode()) > MAX_NAME_BYTES,
        "newline": has_newline,
    }
    if any(is_triggered and defect not in exposed for defect, is_triggered in triggers.items()):
        raise Unsupported
    if has_newline and (not is_text or "\0" in value):  # `net registry setvalue` cannot write it
        raise Unsupported


class Cluster:
    """Only the registries are real. This class keeps track of owners and running resources."""

    def __init__(self, folder, exposed, cluster, registry=None):
        roots = [root for r in cluster["resources"] for root in r.get("registry_checkpoints", [])]
        fields = {field for item in (*cluster["resources"], *roots) for field in item}
        if len(roots) > MAX_ROOTS or fields & {"dependencies", "possible_owners", "view"}:
            raise Unsupported
        options = ["enc=UTF-8"] if "encoding" in exposed else []
        self.nodes = {node: Registry(folder / node, options) for node in cluster["nodes"]}
        self.resources = {resource["name"]: resource for resource in cluster["resources"]}
        self.owners = {group["name"]: group["owner"] for group in cluster["groups"]}
        self.exposed, self.running, self.copies = exposed, set(), {}
        for node, keys in (registry or {}).items():
            for key, values in keys.items():
                self.nodes[node].create_key(key)
                for name, value in values.items():
                    self.set_value(node, key, name, value)
        self.capture(self.resources)

    def roots(self, name):
        resource = self.resources[name]
        for checkpoint in resource.get("registry_checkpoints", []):
            yield self.nodes[self.owners[resource["group"]]], checkpoint["key"]

    def capture(self, resources):
        for resource in resources:
            for registry, root in self.roots(resource):
                if text := registry.export(root):
                    self.copies[resource, root] = text

    def set_value(self, node, key, name, value):
        check_value(name, value, self.exposed)
        self.nodes[node].set_value(key, name, value, overwrite_first="retype" not in self.exposed)

    def online(self, resource):
        if resource not in self.running:
            for registry, root in self.roots(resource):
                if (resource, root) in self.copies:
                    # If the import fails, the tree stays as it was, and `observe` shows that.
                    registry.restore(root, self.copies[resource, root])
            self.running.add(resource)

    def offline(self, resource):
        self.capture(self.running & {resource})
        self.running.discard(resource)

    def move(self, group, node):
        if node != self.owners[group]:
            moving = sorted(r for r in self.running if self.resources[r]["group"] == group)
            for resource in moving:
                self.offline(resource)
            self.owners[group] = node
            for resource in moving:
                self.online(resource)

    def observe(self, states=(), registry=()):
        return {
            "states": {name: "Online" if name in self.running else "Offline" for name in states},
            "registry": {node: self.nodes[node].read(registry[node]) for node in registry},
        }


CALLS = {
    "RegSetValueEx": (Cluster.set_value, {"node", "key", "name", "value"}),
    "OnlineClusterResource": (Cluster.online, {"resource"}),
    "OfflineClusterResource": (Cluster.offline, {"resource"}),
    "MoveClusterGroup": (Cluster.move, {"group", "node"}),
    "CaptureDelayPasses": (lambda cluster: cluster.capture(cluster.running), set()),
}
ABOUT = {
    "protocol": "clusckpt-adapter/1",
    "implementation": {"name": "net registry"},
    "calls": list(CALLS),
    "observes": ["states", "registry"],
}


def serve(folder, exposed):
    for request in map(json.loads, sys.stdin):
        method, params, reply = request["method"], request["params"], {"result": None}
        try:
            if method == "initialize":
                reply["result"] = ABOUT
            elif method == "reset" and "containers" not in params:
                for node_folder in folder.iterdir():
                    shutil.rmtree(node_folder)
                cluster = Cluster(folder, exposed, **params)
            elif method == "observe":
                reply["result"] = cluster.observe(**params)
            elif method in CALLS and params.keys() == CALLS[method][1]:
                CALLS[method][0](cluster, **params)
                reply["result"] = {}
            elif method != "shutdown":
                raise Unsupported  # noqa: TRY301 - one place builds the error
        except Unsupported:
            reply = {"error": {"code": -32602, "message": "not supported"}}
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **reply}), flush=True)


if __name__ == "__main__":
    if not DEFECTS.issuperset(sys.argv[1:]):
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory(prefix="clusckpt-samba-") as folder:
        serve(Path(folder), set(sys.argv[1:]))
