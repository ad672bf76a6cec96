"""A two-node cluster with one optional bug, which writes its own log. It imports no product code.

A *view* is a kind of log. `untimed`, `at` and `timed` have the operator's calls with no, one or two
times. `app` has `Started` and `Stopped` instead, and `both` has all of these lines.
"""
# ruff: noqa: D102 - each public method is the operation of that name

from contextlib import contextmanager
from copy import deepcopy

KEY = "Software\\Tailspin\\Mail"
BOX = "1\\\\Box"
OTHER = {"N1": "N2", "N2": "N1"}


class BugSimulator:
    """Resource A starts on N1, and B, if there is one, on N2. Both checkpoint `KEY`."""

    def __init__(self, scenario, bug):
        """Start with everything offline."""
        self.scenario = scenario
        self.bug = bug
        self.registry = deepcopy(scenario.registry)
        self.containers = dict(scenario.containers)
        self.stored_keys = self.containers.get("N1")
        self.owners = dict(zip(scenario.names, OTHER, strict=False))
        self.last_node = dict(self.owners)
        self.copies = {name: deepcopy(self.registry[node]) for name, node in self.owners.items()}
        self.listed = set(self.owners)
        self.running = set()
        self.saved = None
        self.time = 10.0
        self.has_application = scenario.view in {"app", "both"}
        self.lines = [self._header()]

    def _header(self):
        resources = [
            {"name": name, "group": f"G{name}", "registry_checkpoints": [{"key": KEY}]}
            for name in self.owners
        ]
        if self.containers:
            resources[0]["crypto_checkpoints"] = [BOX]
        groups = [{"name": f"G{name}", "owner": node} for name, node in self.owners.items()]
        cluster = {"format": "clusckpt-cluster/1", "nodes": [*OTHER]}
        return {
            "format": "clusckpt-trace/1",
            "cluster": cluster | {"groups": groups, "resources": resources},
            "registry": {node: {KEY: dict(own)} for node, own in self.registry.items() if own},
            "containers": {node: {BOX: keys} for node, keys in self.containers.items()},
            "skew": 0.5 if self.has_application else None,
        }

    def _log(self, call, at=None, **fields):
        if self.scenario.view != "untimed":
            fields["at"] = at or self.time
        if self.scenario.view not in {"untimed", "at"}:
            fields["done"] = self.time + 0.5
        self.time += 3
        self.lines.append(deepcopy({"call": call, **fields}))

    @contextmanager
    def _request(self, call, **fields):
        begin = self.time
        self.time += 2
        yield
        if self.scenario.view != "app":
            self._log(call, at=begin, returned=0, **fields)

    def _seen(self, node, how):
        values = self.registry[node]
        if values is not None and how not in {"whole", "listed"}:
            values = {how: values.get(how)}
        seen = {"registry": {node: {KEY: values}}, "whole_tree": how == "whole"}
        if self.containers:
            seen["containers"] = {node: {BOX: self.containers.get(node)}}
        return seen

    def _save(self, name):
        values = self.registry[self.owners[name]]
        if values is not None and name in self.listed:
            self.copies[name] = dict(values)

    def _capture(self, *, is_due=False):
        if self.bug != "no capture" and (is_due or not self.scenario.captures_late):
            for name in self.running:
                self._save(name)

    def _start(self, name):
        node = self.owners[name]
        is_in_use = node in map(self.owners.get, self.running)
        skips = self.bug == "no restore" or (self.bug == "no overwrite" and is_in_use)
        if not (skips and self.last_node[name] != node):
            if self.copies[name] is not None:
                self.registry[node] = dict(self.copies[name])
            if self.stored_keys and (self.bug != "keys never arrive" or node in self.containers):
                self.containers[node] = self.stored_keys
        self.last_node[name] = node
        self.running.add(name)
        self._capture()
        if self.has_application:
            how = self.scenario.read_at_start
            seen = {"observed": self._seen(node, how)} if how else {}
            self._log("Started", resource=name, node=node, **seen)

    def _stop(self, name):
        if self.has_application:
            self._log("Stopped", resource=name, node=self.owners[name])
        self._save(name)
        self.stored_keys = self.containers.get(self.owners[name], self.stored_keys)
        self.running.discard(name)

    def _written(self, node):
        self._capture()
        for name, owner in self.owners.items():
            if self.bug == "offline capture" and owner == node and name not in self.running:
                self._save(name)

    def poll(self, name):
        if self.scenario.view != "app":
            states = {name: "Online" if name in self.running else "Offline"}
            owners = {f"G{name}": self.owners[name]}
            self._log("Observe", observed={"states": states, "owners": owners})

    def online(self, name):
        if name not in self.running:
            with self._request("OnlineClusterResource", resource=name):
                self._start(name)

    def offline(self, name):
        if name in self.running:
            with self._request("OfflineClusterResource", resource=name):
                self._stop(name)

    def move(self, name):
        if name in self.running:
            target = OTHER[self.owners[name]]
            with self._request("MoveClusterGroup", group=f"G{name}", node=target):
                self._stop(name)
                self.owners[name] = target
                self._start(name)
            self.poll(name)

    def set(self, name, value_name, data):
        node = self.owners[name]
        self.registry[node] = (self.registry[node] or {}) | {value_name: data}
        self._log("RegSetValueEx", node=node, key=KEY, name=value_name, value=data, returned=0)
        self._written(node)

    def unset(self, name, value_name):
        node = self.owners[name]
        old = (self.registry[node] or {}).pop(value_name, None)
        self._log("RegDeleteValue", node=node, key=KEY, name=value_name, returned=0 if old else 2)
        self._written(node)

    def generate(self, name, keys):
        self.containers[self.owners[name]] = keys
        self._log("CryptGenKey", node=self.owners[name], container=BOX, keys=keys, returned=0)

    def wait(self, _):
        self._capture(is_due=True)
        if self.scenario.view == "untimed":
            self._log("CaptureDelayPasses")
        self.time += 600

    def crash(self, name):
        node = self.owners[name]
        if self.running == self.owners.keys() and [*self.owners.values()].count(node) == 1:
            self.running.discard(name)
            self._log("NodeCrash", node=node)
            self.time += 10
            self.owners[name] = OTHER[node]
            self._start(name)
            self.poll(name)
            self.time += 10
            self._log("NodeJoin", node=node)

    def die(self, name):
        if name in self.running and self.has_application:
            self.running.discard(name)
            self.time += 10
            self._start(name)

    def read(self, name, how):
        self._log("Observe", observed=self._seen(self.owners[name], how))

    def stored(self, name, how):
        tree = None if self.copies[name] is None else {KEY: self.copies[name]}
        self._log("Observe", observed={"stored": {name: {KEY: tree}}, "whole_tree": how == "whole"})

    def backup(self, _):
        self.saved = deepcopy(self.copies)
        self._log("BackupClusterDatabase", path="E:\\Nightly", returned=0)

    def restore(self, name):
        if self.saved is None:
            return
        self.offline(name)
        if self.bug == "backup without copies":
            self.copies[name] = None
        elif self.bug != "present copies stay":
            self.copies = deepcopy(self.saved)
        node = self.owners[name]
        self._log("RestoreClusterDatabase", path="E:\\Nightly", node=node, force=True, returned=0)
        self.online(name)
        self.poll(name)
        self._log("NodeJoin", node=OTHER[node])

    def recreate(self, name):
        self.offline(name)
        self._log("DeleteClusterResource", resource=name, returned=0)
        if self.bug != "copy outlives resource":
            self.copies[name] = None
            self.listed.discard(name)
        self._log("CreateClusterResource", resource=name, group=f"G{name}", returned=0)

    def control(self, name):
        code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
        self._log("ClusterResourceControl", resource=name, code=code, returned=0)
        if self.bug == "code reaches DLL":
            self.running.discard(name)
