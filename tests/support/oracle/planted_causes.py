"""Short random runs of a small cluster with one planted fault, and a record of what happened.

The cluster shares no code with clusckpt. A tree is a dictionary of the values in one root, or None.
Each line observes every root on every node, and no stored copy. A run draws its values from two or
three, so that a setting often returns to an earlier value, and a tree has several explanations.
"""

import json
import re
from random import Random

NODES = ("N1", "N2", "N3")
ACME, OTHER = "Software\\Acme", "Software\\Other"

_NO_RESTORE = "restore was skipped|no restore|restore did not overwrite"
_NOT_CAPTURED = "neither captured|no capture|capture missed"
_OVERWRITTEN = "overwritten|older tree has replaced"
CAUSES = {
    "no restore": _NO_RESTORE,
    "merging restore": "merged",
    "stale restore": "not restore the latest",
    "damaging restore": "restore wrote wrong data",
    "partial restore": "restore skipped a part|restore wrote wrong data|not restore the latest",
    "no capture": f"{_NOT_CAPTURED}|did not save",
    "no save": "nor saved|did not save",
    "damaging capture": "damaged",
    "start saves first": f"{_OVERWRITTEN}|captured although",
    "shared file": _OVERWRITTEN,
    "rejoin overwrites": _OVERWRITTEN,
    "missing root drops the copy": "copy was lost",
    "offline change captured": "captured although",
    "write damages": "damaged it",
    "torn copy": "mixes two versions",
}
"""For each fault, a pattern for the possible causes that describe it (model-labelled)."""

_KEEP_UNWATCHED = {
    "no restore",
    "merging restore",
    "start saves first",
    "offline change captured",
    "rejoin overwrites",
    "missing root drops the copy",
}
"""The faults after which a node can have a write that no online resource had to capture."""


class PlantedRun:
    """One run. `record[n]` has the trees and the running resources after line n."""

    def __init__(self, seed, fault=None):
        """Make the run. The fault is a key of `CAUSES`."""
        self.rng, self.fault = Random(seed), fault  # noqa: S311 - seeded
        self.roots = {"A": ACME, "B": ACME if self.rng.random() < 0.25 else OTHER}
        self.owners = {"A": "N1", "B": "N2"}
        self.values = range(1, self.rng.choice((2, 3)) + 1)
        self.trees = {
            (node, root): {"a": self.rng.choice(self.values)}
            for node in NODES
            for root in (ACME, OTHER)
        }
        self.copies = {name: [self._tree_of(name)] for name in self.roots}
        self.running = set()
        self.lines = [self._header()]
        self.record = {1: (dict(self.trees), {})}
        self.replaced = {}  # by line, node and root: the tree that the last start found there
        self._found = {}
        for name in self.roots:
            self._online(name)
        steps = [self._write] * 4 + [self._move] * 3 + [self._wait, self._restart, self._crash]
        steps += [self._passive_write, self._delete_root] if "A" in self._sole_users() else []
        steps += [self._write_and_fail] * (3 if fault == "torn copy" else 1)
        for _ in range(12):
            self.rng.choice(steps)(self.rng.choice("AAB"))

    def _sole_users(self):
        return "AB" if self.roots["B"] == OTHER else ""

    def _header(self):
        resources = [
            {"name": name, "group": f"G{name}", "registry_checkpoints": [{"key": root}]}
            for name, root in self.roots.items()
        ]
        groups = [{"name": f"G{name}", "owner": node} for name, node in self.owners.items()]
        cluster = {"nodes": NODES, "groups": groups, "resources": resources}
        return {
            "format": "clusckpt-trace/1",
            "cluster": {"format": "clusckpt-cluster/1", **cluster},
            "registry": self._registry(),
        }

    def _registry(self):
        return {node: {root: self.trees[node, root] for root in (ACME, OTHER)} for node in NODES}

    def text(self):
        """Return the trace."""
        return "".join(f"{json.dumps(line)}\n" for line in self.lines)

    def _log(self, call, **fields):
        seen = {
            "states": {r: "Online" if r in self.running else "Offline" for r in self.roots},
            "owners": {f"G{name}": node for name, node in self.owners.items()},
            "registry": self._registry(),
            "exact": True,
        }
        self.lines.append({"call": call, **fields, "observed": seen})
        hosts = {name: self.owners[name] for name in self.running}
        self.record[len(self.lines)] = dict(self.trees), hosts
        self.replaced[len(self.lines)] = dict(self._found)

    # The Cluster service

    def _tree_of(self, name):
        return self.trees[self.owners[name], self.roots[name]]

    def _store(self, name):
        tree = self._tree_of(name)
        if tree is None and self.fault != "missing root drops the copy":
            return
        if self.fault == "damaging capture" and tree and "b" in tree:
            tree = tree | {"b": -1 % 2**32}
        for owner in self.roots if self.fault == "shared file" else [name]:
            if self.copies[owner][-1] != tree:
                self.copies[owner].append(tree)

    def _capture(self, node, root):
        for name in sorted(self.running):
            is_watching = (self.owners[name], self.roots[name]) == (node, root)
            if is_watching and self.fault not in {"no capture", "no save"}:
                self._store(name)

    def _restored(self, name):
        own, copy = self._tree_of(name), self.copies[name][-1]
        if copy is None or self.fault == "no restore":
            return own
        return {
            "merging restore": (own or {}) | copy,
            "stale restore": self.copies[name][-2:][0],
            "damaging restore": copy | ({"b": 999} if "b" in copy else {}),
            "partial restore": {value: data for value, data in copy.items() if value != "c"},
        }.get(self.fault, copy)

    def _start(self, name):
        if self.fault == "start saves first":
            self._store(name)
        place = self.owners[name], self.roots[name]
        self._found[place] = self.trees[place]
        self.trees[place] = self._restored(name)
        self._capture(*place)
        self.running.add(name)

    def _stop(self, name):
        if self.fault not in {"no capture", "no save"}:
            self._store(name)
        self.running.discard(name)

    # The steps of a run

    def _online(self, name):
        self._start(name)
        self._log("OnlineClusterResource", resource=name, returned=0)

    def _restart(self, name):
        self._stop(name)
        self._log("OfflineClusterResource", resource=name, returned=0)
        if name in self._sole_users() and self.rng.random() < 0.5:
            self._set_value(self.owners[name], self.roots[name])
            if self.fault == "offline change captured":
                self._store(name)
        self._online(name)

    def _move(self, name):
        self._stop(name)
        self.owners[name] = self.rng.choice([n for n in NODES if n != self.owners[name]])
        self._start(name)
        self._log("MoveClusterGroup", group=f"G{name}", node=self.owners[name], returned=0)

    def _wait(self, _):
        for name in sorted(self.running) if self.fault == "no save" else ():
            self._store(name)
        self._log("CaptureDelayPasses")

    def _crash(self, name):
        node = self.owners[name]
        self._wait(name)
        moved = [other for other in self.roots if self.owners[other] == node]
        if len(moved) > 1:
            return
        self.running.discard(name)
        self.owners[name] = next(other for other in NODES if other != node)
        self._start(name)
        self._log("NodeCrash", node=node)
        del self.lines[-1]["observed"]["registry"][node]
        self._write(name)
        del self.lines[-1]["observed"]["registry"][node]
        self._wait(name)
        del self.lines[-1]["observed"]["registry"][node]
        if self.fault == "rejoin overwrites":
            self.copies[name].append(self.trees[node, self.roots[name]])
        self._log("NodeJoin", node=node)
        if self.fault == "rejoin overwrites":  # An orderly stop would repair the copy.
            self._fail_and_restart(name)

    def _fail_and_restart(self, name):
        self.running.discard(name)
        self._log("FailClusterResource", resource=name, returned=0)
        self.lines[-1]["observed"]["states"][name] = "Failed"
        self._online(name)

    def _write_and_fail(self, name):
        before = self._tree_of(name)
        self._write(name)
        self._write(name)
        if self.fault == "torn copy":  # It reads the value of the second write last.
            second = self.lines[-1]
            self.copies[name].append(before | {second["name"]: second["value"]})
        self._fail_and_restart(name)

    def _set_value(self, node, root):
        name, value = self.rng.choice("abc"), self.rng.choice(self.values)
        tree = self.trees[node, root] or {}
        if self.fault == "write damages" and name == "c":
            tree = {}
        self.trees[node, root] = tree | {name: value}
        self._capture(node, root)
        self._log("RegSetValueEx", node=node, key=root, name=name, value=value)

    def _write(self, name):
        self._set_value(self.owners[name], self.roots[name])

    def _passive_write(self, name):
        node = self.rng.choice([node for node in NODES if node != self.owners[name]])
        self._set_value(node, self.roots[name])

    def _delete_root(self, name):
        self._wait(name)
        self.trees[self.owners[name], self.roots[name]] = None
        self._log("RegDeleteTree", node=self.owners[name], key=self.roots[name])
        self._move(name)

    # The truth

    def confirms(self, sentence, line, node, root):
        """Return whether the record agrees with the first sentence of a report."""
        trees, _ = self.record[line]
        seen, found = trees[node, root], self.replaced[line].get((node, root))
        earlier = int([0, *re.findall(r"line (\d+)", sentence)][-1])
        call = self.lines[earlier - 1]
        for pattern, is_true in {
            # "Has" says where the data came from, and "matches" does not.
            "has the change of": lambda: (
                self.fault in _KEEP_UNWATCHED and self._is_unwatched_write(earlier, seen)
            ),
            "own old tree, which is the data of": lambda: seen == found,
            "still has its own old tree": lambda: seen == found and found is not None,
            "had none of its own": lambda: seen is None and found is None,
            "of its own old tree": lambda: found and seen.items() & found.items(),
            "the tree from before": lambda: seen in self._online_trees(earlier - 1, root),
            "made while . was offline": lambda: self._is_unwatched_write(earlier, seen),
            "made where . was not online": lambda: self._is_unwatched_write(earlier, seen),
            "lacks the change of": lambda: self._lacks_change(earlier, root, seen),
            "data of another checkpoint": lambda: self._is_of_other(line, seen),
            "was right, but": lambda: self._is_only_on_passive_node(line, node, root),
            "which . has left": lambda: self.record[line][1].get(sentence.split()[-3]) != node,
            "earlier lines rule out": lambda: True,  # It says no more than the verdict.
            "last written there": lambda: call["call"] == "RegSetValueEx",
            "arrived|appeared|did not arrive": lambda: seen != self.record[line - 1][0],
        }.items():
            if re.search(pattern, sentence):
                return bool(is_true())
        return False

    def _online_trees(self, line, root):
        """Return the trees of a root where its resources ran last, by the end of a line."""
        trees = []
        for name in (name for name in self.roots if self.roots[name] == root):
            for number in range(line, 0, -1):
                then, hosts = self.record[number]
                node = hosts.get(name) or (number == 1 and {"A": "N1", "B": "N2"}[name])
                if node and then[node, root] is not None:
                    trees.append(then[node, root])
                    break
        return trees

    def _is_unwatched_write(self, line, seen):
        write, (_, hosts) = self.lines[line - 1], self.record[line]
        watching = [host for name, host in hosts.items() if self.roots[name] == write["key"]]
        return write["node"] not in watching and seen[write["name"]] == write["value"]

    def _is_only_on_passive_node(self, line, node, root):
        (before, _), (after, hosts) = self.record[line - 1], self.record[line]
        others = [other for other in NODES if other != node]
        has_left = any(self.roots[name] == root and host != node for name, host in hosts.items())
        return has_left and all(before[other, root] == after[other, root] for other in others)

    def _lacks_change(self, line, root, seen):
        before, after = self.record[line - 1][0], self.record[line][0]
        changed = [after[node, root] for node in NODES if after[node, root] != before[node, root]]
        return any(tree != seen for tree in changed)

    def _is_of_other(self, line, seen):
        trees = (tree for number in range(1, line) for tree in self.record[number][0].values())
        return any(tree and seen.items() & tree.items() for tree in trees)
