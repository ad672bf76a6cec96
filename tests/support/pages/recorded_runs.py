"""Random runs of a small cluster that records each capture and restore, for the timeline's tests.

The cluster shares no code with clusckpt. A tree is a dictionary of the values in one root, or None.
A faulty cluster runs beside a correct one, and the trace ends at the first line that differs.
"""

import json
from itertools import count
from random import Random
from typing import NamedTuple

NODES = ("N1", "N2", "N3")
ACME, OTHER, UNRELATED = "Software\\Acme", "Software\\Other", "Software\\Unrelated"
FAULTS = ("no restore", "merging restore", "stale restore", "nothing stored", "damaging capture")
ACCESS_DENIED, PAUSED, NODE_DOWN = 5, 70, 5005


class Transfer(NamedTuple):
    """A capture from a node or a restore to it, made during a line."""

    line: int
    kind: str
    resource: str
    node: str
    tree: dict


class Cluster:
    """The data of a cluster. The run decides where each resource is online."""

    def __init__(self, roots, trees, fault=None):
        """Start with the copies of N1, where every group is."""
        self.roots, self.trees, self.fault = roots, dict(trees), fault
        self.copies = {name: [trees["N1", root]] for name, root in roots.items()}
        self.transfers = []

    def capture(self, line, name, node):
        """Store the tree of a node."""
        tree = self.trees[node, self.roots[name]]
        if tree in (None, self.copies[name][-1]) or self.fault == "nothing stored":
            return
        self.copies[name].append(tree | {"a": 999} if self.fault == "damaging capture" else tree)
        self.transfers.append(Transfer(line, "capture", name, node, tree))

    def restore(self, line, name, node):
        """Replace the tree of a node."""
        own, copy = self.trees[node, self.roots[name]], self.copies[name][-1]
        self.trees[node, self.roots[name]] = {
            "no restore": own,
            "merging restore": (own or {}) | copy,
            "stale restore": self.copies[name][-2:][0],
        }.get(self.fault, copy)
        self.transfers.append(Transfer(line, "restore", name, node, copy))


class RecordedRun:
    """One run. The seed chooses the resources, the times and how soon a change is captured.

    Attributes:
        transfers: what the correct cluster did.
        due: the transfers that the trace proves: those of a write on the owner and then a move.
        wrong: the keys and copies, as (node or resource, root), in which the last line is faulty.
    """

    def __init__(self, seed, share, fault=None, length=10):
        """Make the run. `share` is the chance that a line observes each thing."""
        self.rng = rng = Random(seed)  # noqa: S311 - seeded
        self.share = share
        self.roots = rng.choice([{"A": ACME}, {"A": ACME}, {"A": ACME, "B": OTHER}, None])
        self.roots = self.roots or {"A": ACME, "B": ACME}
        is_one_group = OTHER in self.roots.values() and rng.random() < 0.5
        self.groups = {name: "GA" if is_one_group else f"G{name}" for name in self.roots}
        self.owners = dict.fromkeys(self.groups.values(), "N1")
        self.states = dict.fromkeys(self.roots, "Offline")
        self.is_prompt = rng.random() < 0.6
        self.values = count(10) if rng.random() < 0.7 else None  # Otherwise, old trees return.
        trees = {
            (node, root): {"a": 1} if node == "N1" else rng.choice([None, {"a": 1}, {"b": 2}])
            for node in NODES
            for root in (ACME, OTHER)
        }
        self.right, self.seen = Cluster(self.roots, trees), Cluster(self.roots, trees, fault)
        self.transfers, self.due, self.wrong = self.right.transfers, [], []
        self.down = set()
        self.lines = [self._header(trees)]
        for name in self.roots:
            self._online(name)
        steps = [self._write, self._move, self._write_and_move] * 2 + [self._online] * 2
        steps += [self._offline, self._wait, self._crash_or_join, self._fail, self._refused_move]
        steps += [self._refused_write, self._passive_write, self._unrelated_write, self._observe]
        while len(self.lines) <= length and not self.wrong:
            rng.choice(steps)(rng.choice([*self.roots]))

    def text(self):
        """Return the trace."""
        return "".join(f"{json.dumps(line)}\n" for line in self.lines)

    def _header(self, trees):
        resources = [
            {"name": name, "group": self.groups[name], "registry_checkpoints": [{"key": root}]}
            for name, root in self.roots.items()
        ]
        groups = [{"name": group, "owner": node} for group, node in self.owners.items()]
        cluster = {"nodes": NODES, "groups": groups, "resources": resources}
        return {
            "format": "clusckpt-trace/1",
            "cluster": {"format": "clusckpt-cluster/1", **cluster},
            "registry": {
                node: {root: tree for (at, root), tree in trees.items() if at == node and tree}
                for node in NODES
            },
        }

    def _log(self, call, *, shows_states=False, **fields):
        if self.wrong:
            return
        for name in self._running():
            if self.is_prompt or self.rng.random() < 0.3:
                self._both(Cluster.capture, name)
        seen = self._data()
        if shows_states or self.rng.random() < self.share:
            seen |= {"states": dict(self.states), "owners": dict(self.owners)}
        self.lines.append({"call": call, **fields, "observed": seen})

    def _data(self):
        seen = {"registry": {}, "stored": {}, "exact": True}
        for (node, root), tree in self.seen.trees.items():
            if node not in self.down and self.rng.random() < self.share:
                seen["registry"].setdefault(node, {})[root] = tree
                self.wrong += [(node, root)] * (tree != self.right.trees[node, root])
        for name, root in self.roots.items():
            if self.rng.random() < self.share / 2:
                copy = self.seen.copies[name][-1]
                seen["stored"][name] = {root: {root: copy}}
                self.wrong += [(name, root)] * (copy != self.right.copies[name][-1])
        return seen

    # The Cluster service

    def _node(self, name):
        return self.owners[self.groups[name]]

    def _running(self, group=None):
        online = (name for name, state in self.states.items() if state == "Online")
        return [name for name in online if group in {None, self.groups[name]}]

    def _both(self, transfer, name):
        for cluster in (self.right, self.seen):
            transfer(cluster, len(self.lines) + 1, name, self._node(name))

    def _targets(self, name):
        return [node for node in NODES if node not in {self._node(name), *self.down}]

    def _has_failed_member(self, group):
        return any(self.states[n] == "Failed" for n in self.roots if self.groups[n] == group)

    def _set(self, node, root):
        name = self.rng.choice("ab")
        value = next(self.values) if self.values else self.rng.choice((1, 2))
        for cluster in (self.right, self.seen) if root != UNRELATED else ():
            cluster.trees[node, root] = (cluster.trees[node, root] or {}) | {name: value}
        self._log("RegSetValueEx", node=node, key=root, name=name, value=value, returned=0)

    # The steps of a run. One that does not fit the present state does nothing.

    def _online(self, name):
        if self.states[name] != "Online":
            self._both(Cluster.restore, name)
        self.states[name] = "Online"
        self._log("OnlineClusterResource", resource=name, returned=0)

    def _offline(self, name):
        if self.states[name] == "Online":
            self._both(Cluster.capture, name)
            self.states[name] = "Offline"
            self._log("OfflineClusterResource", resource=name, returned=0)

    def _move(self, name, *, shows_states=False):
        group = self.groups[name]
        if self._has_failed_member(group) or not self._targets(name):
            return
        for member in self._running(group):
            self._both(Cluster.capture, member)
        self.owners[group] = node = self.rng.choice(self._targets(name))
        for member in self._running(group):
            self._both(Cluster.restore, member)
        self._log("MoveClusterGroup", group=group, node=node, returned=0, shows_states=shows_states)

    def _write_and_move(self, name):
        old, root = self._node(name), self.roots[name]
        self._observe(name, shows_states=True)
        self._write(name)
        tree = self.right.trees[old, root]
        self._move(name, shows_states=True)
        is_sole_user = [*self.roots.values()].count(root) == 1
        has_moved = self.states[name] == "Online" and self._node(name) != old
        if self.values and is_sole_user and has_moved and not self.wrong:
            line = len(self.lines)
            self.due.append(Transfer(line, "capture", name, old, tree))
            self.due.append(Transfer(line, "restore", name, self._node(name), tree))

    def _wait(self, _):
        for name in self._running():
            self._both(Cluster.capture, name)
        self._log("CaptureDelayPasses")

    def _crash_or_join(self, name):
        if self.down:
            self._log("NodeJoin", node=self.down.pop())
            return
        node = self._node(name)
        groups = [group for group, owner in self.owners.items() if owner == node]
        if any(map(self._has_failed_member, groups)):
            return
        self.owners |= dict.fromkeys(groups, self._targets(name)[0])
        self.down.add(node)
        for member in (member for group in groups for member in self._running(group)):
            self._both(Cluster.restore, member)
        self._log("NodeCrash", node=node)
        self._observe(name, shows_states=True)

    def _fail(self, name):
        if self.states[name] == "Online":
            self.states[name] = "Failed"
            self._log("FailClusterResource", resource=name, returned=0, shows_states=True)

    def _refused_move(self, name):
        """Move to a node that is down, or else to one that is paused, which no line can say."""
        node, status = min(self.down or self._targets(name)), NODE_DOWN if self.down else PAUSED
        self._log("MoveClusterGroup", group=self.groups[name], node=node, returned=status)

    def _write(self, name):
        self._set(self._node(name), self.roots[name])

    def _passive_write(self, name):
        self._set(self.rng.choice([n for n in NODES if n not in self.down]), self.roots[name])

    def _unrelated_write(self, name):
        self._set(self._node(name), UNRELATED)

    def _refused_write(self, name):
        place = {"node": self._node(name), "key": self.roots[name]}
        self._log("RegSetValueEx", **place, name="a", value=777, returned=ACCESS_DENIED)

    def _observe(self, _, *, shows_states=False):
        self._log("Observe", shows_states=shows_states)
