"""The clusckpt adapter for the lab. run.py starts it as: adapter.py LAB_FOLDER VARIANT."""

import json
import sys
import traceback
from contextlib import ExitStack

from cluster import Cluster
from lab import NODES, Lab, wait_until
from registry import key_folder, value_file

MAX_KEY_NAME = 255


class Unsupported(Exception):
    """The request needs something that this cluster lacks. Nothing has been changed."""


def require(condition):
    if not condition:
        raise Unsupported


def read(folder, names):
    """Return the named values of a key. None stands for a missing key or value."""
    files = {name: value_file(folder, name) for name in names}
    values = {n: json.loads(f.read_bytes())[1] if f.exists() else None for n, f in files.items()}
    return values if folder.exists() else None


class Adapter:
    def __init__(self, cluster, variant):
        self.cluster, self.variant, self.dependencies = cluster, variant, {}
        self.calls = {
            "RegCreateKeyEx": self.create_key,
            "RegSetValueEx": self.set_value,
            "RegDeleteValue": self.delete_value,
            "RegDeleteTree": self.delete_tree,
            "OnlineClusterResource": self.online,
            "OfflineClusterResource": self.offline,
            "FailClusterResource": self.fail,
            "MoveClusterGroup": self.move,
            "NodeCrash": self.crash,
            "NodeJoin": cluster.join,
            "CaptureDelayPasses": self.wait_for_captures,
        }

    def handle(self, method, params):
        if method in self.calls:
            self.calls[method](**params)
            return {}  # Pacemaker has no Windows status to report
        require(method in {"initialize", "reset", "observe", "list_subkeys", "shutdown"})
        return getattr(self, method)(**params)

    def initialize(self, **_):
        version = self.cluster.command("pacemakerd", "--version").splitlines()[0]
        return {
            "protocol": "clusckpt-adapter/1",
            "implementation": {"name": f"rsync agent ({self.variant})", "version": version},
            "calls": [*self.calls, "list_subkeys"],
            "observes": ["states", "owners", "registry", "stored"],
            "nodes": len(NODES),
            "platform": "x64",
        }

    def reset(self, cluster, registry=None, containers=None):
        require(not containers)
        for resource in cluster["resources"]:
            require(resource["name"].isalnum())  # It becomes an XML ID and a folder's name.
            require(not resource.keys() & {"crypto_checkpoints", "possible_owners"})
            require(all("view" not in root for root in resource.get("registry_checkpoints", [])))
        self.dependencies = {r["name"]: r.get("dependencies", []) for r in cluster["resources"]}
        self.cluster.configure(self.cluster.prepare(cluster, registry or {}, self.variant))

    def shutdown(self):
        self.cluster.clear()

    def registry(self, node, key, view):
        require(view == "native" and self.cluster.lab.pid(node))
        require(all(len(name) <= MAX_KEY_NAME for name in key.split("\\")))
        return self.cluster.agents[node].registry

    def create_key(self, node, key, view="native"):
        self.registry(node, key, view).create_key(key)

    def set_value(self, node, key, name, value, view="native"):
        self.registry(node, key, view).set_value(key, name, value)

    def delete_value(self, node, key, name, view="native"):
        self.registry(node, key, view).delete_value(key, name)

    def delete_tree(self, node, key, view="native"):
        self.registry(node, key, view).delete_tree(key)

    def list_subkeys(self, node, key):
        return self.registry(node, key, "native").subkeys(key)

    def with_providers(self, resource):
        return {resource}.union(*map(self.with_providers, self.dependencies[resource]))

    def online(self, resource):
        self.cluster.set_role("Started", self.with_providers(resource))

    def offline(self, resource):
        dependents = [name for name in self.dependencies if resource in self.with_providers(name)]
        self.cluster.set_role("Stopped", dependents)

    def fail(self, resource):
        require(resource in self.cluster.locations())
        self.cluster.fail(resource)

    def move(self, group, node=None):
        owner = self.cluster.locations()[group]
        node = node or next(other for other in NODES if other != owner)
        require(self.cluster.lab.pid(node))
        if node != owner:
            self.cluster.move(group, node)

    def crash(self, node):
        require(self.cluster.lab.running_nodes() == NODES)
        self.cluster.crash(node)

    def wait_for_captures(self):
        for node in self.cluster.lab.running_nodes():
            wait_until(self.cluster.agents[node].has_captured_everything, f"a capture on {node}")

    def observe(self, states=(), owners=(), registry=None, stored=None):
        locations = self.cluster.locations() if owners else {}
        known = self.cluster.states() if states else {}
        seen = {
            "states": {name: known[name] for name in states},
            "owners": {group: locations[group] for group in owners if group in locations},
            "registry": {},
            "stored": {},
        }
        agents = self.cluster.agents
        with ExitStack() as locks:  # an agent may be replacing a stored copy right now
            for agent in agents.values():
                locks.enter_context(agent.registry.locked())
            for node, keys in (registry or {}).items():
                if self.cluster.lab.pid(node):
                    path = agents[node].registry.path
                    seen["registry"][node] = {key: read(path(key), keys[key]) for key in keys}
            for resource, roots in (stored or {}).items():
                seen["stored"][resource] = {
                    root: self.read_copy(resource, root, keys) for root, keys in roots.items()
                }
        return seen

    def read_copy(self, resource, root, keys):
        copy = self.cluster.agents[NODES[0]].stored_copy(resource, root)
        if not copy.exists():
            return None
        return {key: read(key_folder(copy, key[len(root) :]), keys[key]) for key in keys}


def serve(adapter):
    sys.stdin.reconfigure(encoding="utf-8")
    for request in map(json.loads, sys.stdin):
        try:
            reply = {"result": adapter.handle(request["method"], request["params"])}
        except Unsupported:
            reply = {"error": {"code": -32602, "message": "not supported"}}
        except Exception as error:  # noqa: BLE001 - a time-out or a bug has an unknown effect
            traceback.print_exc()
            reply = {"error": {"code": -32603, "message": str(error)}}
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **reply}), flush=True)


if __name__ == "__main__":
    serve(Adapter(Cluster(Lab(sys.argv[1])), sys.argv[2]))
