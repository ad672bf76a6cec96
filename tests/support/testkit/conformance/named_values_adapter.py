"""An adapter that returns only the requested values, not whole trees."""

# ruff: noqa: D102, D107, T201
import json
import sys
from copy import deepcopy


def under(key, root):
    return f"{key}\\".startswith(f"{root}\\")


class Cluster:
    """The implementation under test. It stores names in lower case: the registry ignores case."""

    def __init__(self, design, registry):
        self.resources = {resource["name"]: resource for resource in design["resources"]}
        self.owners = {group["name"]: group["owner"] for group in design["groups"]}
        self.keys = {node: {} for node in design["nodes"]}
        self.running, self.copies = set(), {}
        for node, tree in registry.items():
            for key, values in tree.items():
                self.create(node, key.lower()).update({n.lower(): v for n, v in values.items()})
        self.capture(self.resources)

    def roots(self, name):
        resource = self.resources[name]
        for checkpoint in resource.get("registry_checkpoints", []):
            yield self.owners[resource["group"]], checkpoint["key"].lower()

    def create(self, node, key):
        if parent := key.rpartition("\\")[0]:
            self.create(node, parent)
        return self.keys[node].setdefault(key, {})

    def capture(self, resources):
        for resource in resources:
            for node, root in self.roots(resource):
                if tree := {k: v for k, v in self.keys[node].items() if under(k, root)}:
                    self.copies[resource, root] = deepcopy(tree)

    def set_value(self, node, key, name, value):
        self.create(node, key.lower())[name.lower()] = value
        self.capture(self.running)

    def list_subkeys(self, node, key):
        parts = (path.rpartition("\\") for path in self.keys[node])
        return [name for parent, _, name in parts if parent == key.lower()]

    def online(self, resource):
        for node, root in self.roots(resource):
            if resource not in self.running and (resource, root) in self.copies:
                self.create(node, root)
                others = {k: v for k, v in self.keys[node].items() if not under(k, root)}
                self.keys[node] = others | deepcopy(self.copies[resource, root])  # the restore
        self.running.add(resource)
        self.capture(self.running)

    def offline(self, resource):
        self.running.discard(resource)

    def wait(self):
        """No capture is ever delayed."""

    def move(self, group, node):
        if node != self.owners[group]:
            moving = {name for name in self.running if self.resources[name]["group"] == group}
            self.running -= moving
            self.owners[group] = node
            for resource in sorted(moving):
                self.online(resource)


# The adapter starts here.
CALLS = {
    "RegSetValueEx": ("set_value", {"node", "key", "name", "value"}),
    "OnlineClusterResource": ("online", {"resource"}),
    "OfflineClusterResource": ("offline", {"resource"}),
    "MoveClusterGroup": ("move", {"group", "node"}),
    "CaptureDelayPasses": ("wait", set()),
    "list_subkeys": ("list_subkeys", {"node", "key"}),
}


def is_supported(resource):
    has_view = any("view" in root for root in resource.get("registry_checkpoints", []))
    return not (has_view or resource.keys() & {"dependencies", "possible_owners"})


def read(tree, wanted):
    """Return the wanted values by key, with None for a missing key or value."""
    return {
        key: {n: tree[key.lower()].get(n.lower()) for n in names} if key.lower() in tree else None
        for key, names in wanted.items()
    }


def observe(cluster, params):
    seen = {"registry": {}, "stored": {}}
    for node, keys in params.get("registry", {}).items():
        seen["registry"][node] = read(cluster.keys[node], keys)
    for resource, roots in params.get("stored", {}).items():
        for root, keys in roots.items():
            copy = cluster.copies.get((resource, root.lower()))
            seen["stored"].setdefault(resource, {})[root] = copy and read(copy, keys)
    return seen


def serve(implementation):
    for request in map(json.loads, sys.stdin):  # the input ends after `shutdown`
        method, params, reply = request["method"], request["params"], {"result": None}
        if method == "initialize":
            about = {"protocol": "clusckpt-adapter/1", "implementation": {"name": "Example"}}
            reply["result"] = about | {"calls": list(CALLS), "observes": ["registry", "stored"]}
        elif method == "reset" and all(map(is_supported, params["cluster"]["resources"])):
            cluster = implementation(params["cluster"], params.get("registry", {}))
        elif method == "observe":
            reply["result"] = observe(cluster, params)
        elif method in CALLS and params.keys() == CALLS[method][1]:
            result = getattr(cluster, CALLS[method][0])(**params)
            reply["result"] = result if method == "list_subkeys" else {}
        elif method != "shutdown":
            reply = {"error": {"code": -32602, "message": "not supported"}}
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **reply}), flush=True)


if __name__ == "__main__":
    serve(Cluster)
