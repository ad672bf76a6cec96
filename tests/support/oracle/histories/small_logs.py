"""Small random logs from a sloppy simulation of a cluster. It uses neither checker nor the model.

The simulation has faults: it may skip a restore or a save, stop capturing, or let a dead
application write. Its log may then lose a line, or get a wrong value or time. About half violate.
"""

import json
from copy import deepcopy
from random import Random

KEY, INNER, OTHER, BOX = "Software\\A", "Software\\A\\Sub", "Software\\B", "1\\Provider\\Box"
LAYOUTS = {
    "separate": [[KEY], [OTHER], [BOX]],
    "shared": [[KEY], [KEY], [KEY]],
    "nested": [[KEY], [INNER], [OTHER]],
    "inner first": [[INNER], [KEY], [INNER]],
    "two roots": [[KEY, OTHER], [OTHER], []],
    "containers": [[KEY, BOX], [KEY], [BOX]],
}
GAPS = (0, 0.3, 1, 1, 1, 2, 2, 4, 30, 100, 400)


def small_log(seed, *, changes_lists=False):
    """Return the text of a trace. With `changes_lists`, it may add and delete checkpoints."""
    return _Simulation(Random(seed)).text(changes_lists=changes_lists)  # noqa: S311 - repeatable


def sharing_log(seed):
    """Return a log of two instances on one node, with at most one kind of fault, and no damage.

    `small_log` rarely gets that far without some other violation.
    """
    return _Sharing(Random(seed)).text(changes_lists=False)  # noqa: S311 - repeatable


class _Simulation:
    def __init__(self, rng):
        self.rng, self.now, self.lines, self.serial = rng, 1, [], 2
        self.view = rng.choice(["application", "application", "both", "both", "operator"])
        self.nodes = ["N1", "N2", "N3"][: rng.choice([1, 2, 2, 2, 2, 2, 2, 2, 3])]
        names = "ABC"[: rng.choice([1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 3])]
        self.roots = dict(zip(names, LAYOUTS[rng.choice([*LAYOUTS, "shared"])], strict=False))
        self.group = {name: rng.choice(["G", f"G{name}"]) for name in names}
        self.owner = {group: rng.choice(self.nodes) for group in sorted({*self.group.values()})}
        mates = [name for name in names[1:] if self.group[name] == self.group["A"]]
        self.needs = {name: ["A"] for name in mates if rng.random() < 0.4}
        self.silent = {name for name in names if self.view == "operator"}
        self.silent |= {"A"} if mates and rng.random() < 0.25 else set()
        self.trees = {
            node: {KEY: {"X": n}, INNER: {"X": n}, OTHER: {"X": n}, BOX: {"": f"k{n}"}}
            for n, node in enumerate(self.nodes)
        }
        self.first = deepcopy(self.trees), dict(self.owner), dict(self.roots)
        self.copies = {(r, k): self.tree(self.home(r), k) for r in names for k in self.roots[r]}
        self.state, self.down = dict.fromkeys(names, "Offline"), set()
        self.delay, self.skew = rng.choice([None, 5]), rng.choice([None, None, None, 2])
        self.offsets = {node: rng.choice([0, 0, 1.5]) * bool(self.skew) for node in self.nodes}
        self.faults = rng.choice([0.1, 0.4, 0.6, 0.7, 0.7])

    def text(self, *, changes_lists):
        self.simulate(changes_lists=changes_lists)
        if not any("done" in line or line["call"] == "Started" for line in self.lines):
            self.lines[0]["done"] = self.lines[0]["at"]
        return "\n".join(map(json.dumps, [self.header(), *self.lines])) + "\n"

    def simulate(self, *, changes_lists):
        rng, length = self.rng, self.rng.randint(4, 9)
        self.start("A" if rng.random() < 0.5 else rng.choice([*self.roots]))
        steps = [self.write] * 5 + [self.read, self.poll, self.move, self.move, self.crash]
        steps += [self.start, self.start, self.stop, self.die, self.fail, self.late_write]
        steps += [self.change_list] * 3 * changes_lists
        for _ in range(50):
            if len(self.lines) < length:
                rng.choice(steps)(rng.choice([*self.roots]))
        if len(self.lines) < 8:
            rng.choice([self.move, self.die, self.read])(rng.choice([*self.roots]))
        del self.lines[12:]
        while self.is_faulty():
            self.damage()

    def header(self):
        (trees, owners, first_roots), resources = self.first, []
        for name, roots in first_roots.items():
            resources.append(
                {
                    "name": name,
                    "group": self.group[name],
                    "dependencies": self.needs.get(name, []),
                    "registry_checkpoints": [{"key": key} for key in roots if key != BOX],
                    "crypto_checkpoints": [key for key in roots if key == BOX],
                }
            )
        groups = [{"name": name, "owner": node} for name, node in owners.items()]
        cluster = {"nodes": self.nodes, "groups": groups, "resources": resources}
        return {
            "format": "clusckpt-trace/1",
            "cluster": {"format": "clusckpt-cluster/1", **cluster},
            "containers": {node: {BOX: tree.pop(BOX)[""]} for node, tree in trees.items()},
            "registry": trees,
            "capture_delay": self.delay,
            "skew": self.skew,
        }

    def is_faulty(self):
        return self.rng.random() < self.faults

    def damage(self):
        rng, line = self.rng, self.rng.choice(self.lines)
        trees = line.get("observed", {}).get("registry", {}).values()
        if keys := [values for tree in trees for values in tree.values() if values]:
            rng.choice(keys)[rng.choice("XXY")] = rng.randint(0, self.serial)
        elif rng.random() < 0.5 and len(self.lines) > 2:
            self.lines.remove(line)
        else:
            shift = rng.choice([-2, 2, 5, 300])
            line |= {name: max(0, line[name] + shift) for name in ("at", "done") if name in line}

    def home(self, name):
        return self.owner[self.group[name]]

    def members(self, name):
        return [other for other in self.roots if self.group[other] == self.group[name]]

    def tree(self, node, root):
        return {k: dict(v) for k, v in self.trees[node].items() if f"{k}\\".startswith(f"{root}\\")}

    def log(self, call, *, lasts=False, since=None, **fields):
        """Let some time pass, in which the cluster may capture, and then log a line."""
        gap = self.rng.choice(GAPS)
        self.now += gap
        for name in self.roots:
            is_due = gap > (self.delay or 60) or self.rng.random() < 0.3
            if self.state[name] == "Online" and is_due and not self.is_faulty():
                self.capture(name, [root for root in self.roots[name] if root != BOX])
        node = fields.get("clock") or (call[:3] in {"Reg", "Cry", "Sta", "Sto"} and fields["node"])
        offset = self.offsets.get(node, 0)
        line = {"at": (self.now if since is None else since) + offset, "call": call, **fields}
        if lasts or since is not None:
            line["done"] = self.now + offset + self.rng.choice([0, 0.1, 0.1, 1.5, 3])
        self.lines.append(line)
        return line

    def capture(self, name, roots):
        for root in roots:
            self.copies[name, root] = self.tree(self.home(name), root)

    def seen(self, name, node):
        own = {
            key: tree for root in self.roots[name] for key, tree in self.tree(node, root).items()
        }
        boxes = {"containers": {node: {BOX: own.pop(BOX)[""]}}} if BOX in own else {}
        kind = self.rng.choice([{}, {"exact": True}, {"whole_tree": True}])
        return boxes | ({"registry": {node: own}, **kind} if own else {})

    def write(self, name, node=None):
        rng, node = self.rng, node or self.home(name)
        key, self.serial = rng.choice(self.roots[name] or [KEY]), self.serial + 1
        key = rng.choice([key] * 5 + [INNER, KEY]) if key != BOX else key
        values, fields = self.trees[node].setdefault(key, {}), {"node": node, "returned": 0}
        changed, slot = dict(values), rng.choice("XXY")
        if key == BOX:
            changed[""] = f"k{self.serial}"
            line = self.log("CryptGenKey", container=BOX, keys=changed[""], **fields)
        elif rng.random() < 0.12:
            fields["returned"] = 2 if changed.pop(slot, None) is None else 0
            line = self.log("RegDeleteValue", lasts=True, key=key, name=slot, **fields)
        else:
            changed[slot] = self.serial if rng.random() < 0.9 else 0
            fields |= {"key": key, "name": slot, "value": changed[slot]}
            line = self.log("RegSetValueEx", lasts=rng.random() < 0.7, **fields)
        if rng.random() < 0.15:
            line["returned"] = "unknown"
            if rng.random() < 0.7:
                line.pop("done", None)
        if line["returned"] != "unknown" or rng.random() < 0.6:
            self.trees[node][key] = changed

    def change_list(self, name):
        roots = self.roots[name]
        verb = "DELETE" if KEY in roots else "ADD"
        if self.home(name) not in self.down:
            code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
            self.log("ClusterResourceControl", resource=name, code=code, input=KEY, returned=0)
            self.roots[name] = [root for root in roots if root != KEY] + [KEY] * (verb == "ADD")
            self.capture(name, [KEY])

    def late_write(self, name):
        self.write(name, self.rng.choice(self.nodes))

    def read(self, name):
        node = self.rng.choice([self.home(name), self.home(name), *self.nodes])
        line = self.log("Observe", clock=node, lasts=self.rng.random() < 0.3)
        line["observed"] = self.seen(name, node)
        roots = [root for root in self.roots[name] if root != BOX]
        if roots and self.view != "application" and self.rng.random() < 0.2:
            line["observed"] = {"stored": {name: {roots[0]: deepcopy(self.copies[name, roots[0]])}}}

    def poll(self, name, chance=1):
        if self.view == "application" or self.rng.random() >= chance:
            return
        group, states = self.group[name], {self.state[other] for other in self.members(name)}
        label = "PartialOnline" if len(states) > 1 else min(states)
        label = "Pending" if any("Pending" in state for state in states) else label
        parts = [{"states": {name: self.state[name]}}] * 3
        parts += {"groups": {group: "Failed" if "Failed" in states else label}}, {}
        seen = self.rng.choice(parts)
        if not seen or self.rng.random() < 0.6:
            seen = seen | {"owners": {group: self.home(name)}}
        self.log("Observe", observed=seen)

    def request(self, call, work, **fields):
        """Log a request before its work, or with a duration around it."""
        since = self.now
        if self.view == "application" or (self.view == "both" and self.rng.random() < 0.3):
            work()
        elif self.rng.random() < 0.5:
            self.log(call, lasts=self.rng.random() < 0.7, returned=997, **fields)
            work()
        else:
            work()
            self.log(call, since=since, returned=self.rng.choice([0] * 9 + ["unknown"]), **fields)

    def start(self, name):
        if self.state[name] != "Online" and self.home(name) not in self.down:
            self.request("OnlineClusterResource", lambda: self.bring_online(name), resource=name)

    def bring_online(self, name):
        rng, node, since = self.rng, self.home(name), self.now
        for provider in self.needs.get(name, []):
            self.bring_online(provider)
        if self.state[name] == "Online" or node in self.down:
            return
        self.state[name] = "OnlinePending"
        self.poll(name, 0.25)
        if not self.is_faulty():
            self.restore(name, node)
        while rng.random() < 0.25:
            rng.choice([self.write, self.write, self.read])(rng.choice([name, *self.roots]))
        if self.view != "application" and rng.random() < 0.15:  # The start is abandoned.
            self.poll(name, 0.7)
            rng.choice([self.fail, self.crash, self.die])(name)
            return
        if name not in self.silent:
            line = self.log(
                "Started", since=rng.choice([None, None, since]), resource=name, node=node
            )
            line |= {"observed": self.seen(name, node)} if rng.random() < 0.85 else {}
        self.state[name] = "Online"
        if name in self.silent and rng.random() < 0.6:
            self.poll(name, 0.5)
            self.read(name)

    def restore(self, name, node):
        for root in self.roots[name]:
            others = {k: v for k, v in self.trees[node].items() if k not in self.tree(node, root)}
            self.trees[node] = others | deepcopy(self.copies[name, root])

    def stop(self, name):
        if self.state[name] == "Online":
            self.request("OfflineClusterResource", lambda: self.take_offline(name), resource=name)

    def take_offline(self, name):
        for other in (other for other, needs in self.needs.items() if name in needs):
            self.take_offline(other)
        if self.state[name] != "Online":
            return
        if name not in self.silent:
            self.log("Stopped", resource=name, node=self.home(name))
        self.state[name] = "OfflinePending"
        self.poll(name, 0.2)
        if self.rng.random() < 0.2:
            self.write(name)
        self.capture(name, [] if self.is_faulty() else self.roots[name])
        self.state[name] = "Offline"

    def restart(self, name, node, names):
        self.owner[self.group[name]] = node
        self.poll(name, 0.15)
        for other in names:
            self.bring_online(other) if self.home(other) == node else None

    def elsewhere(self, name):
        others = [node for node in self.nodes if node not in {self.home(name), *self.down}]
        return self.rng.choice(others or [self.home(name)])

    def move(self, name):
        node, names = (
            self.elsewhere(name),
            [n for n in self.members(name) if self.state[n] == "Online"],
        )

        def work():
            for other in names:
                self.take_offline(other)
            self.restart(name, node, names or [name] * (self.view == "application"))

        if node != self.home(name):
            self.request("MoveClusterGroup", work, group=self.group[name], node=node)

    def end(self, names):
        running = [name for name in names if self.state[name] not in {"Offline", "Failed"}]
        self.state |= dict.fromkeys(running, "Offline")
        return running

    def die(self, name):
        """The applications of a group die unlogged, and start again here or elsewhere."""
        if name not in self.silent:
            running = self.end(self.members(name))
            self.restart(
                name, self.rng.choice([self.elsewhere(name)] * 2 + [self.home(name)]), running
            )

    def fail(self, name):
        if self.view != "application" and self.state[name] not in {"Offline", "Failed"}:
            self.log("FailClusterResource", resource=name)
            self.state[name] = "Failed"
            self.poll(name, 0.4)
            if self.rng.random() < 0.6:
                self.bring_online(name)

    def crash(self, name):
        node = self.home(name)
        if node in self.down:
            self.log("NodeJoin", node=node)
            self.down.remove(node)
            return
        self.log("NodeCrash", node=node)
        self.down.add(node)
        self.poll(name, 0.15)
        running = self.end([other for other in self.roots if self.home(other) == node])
        for other in self.roots:
            if self.home(other) == node:
                self.restart(
                    other, self.elsewhere(other), [n for n in running if n in self.members(other)]
                )


class _Sharing(_Simulation):
    def __init__(self, rng):
        super().__init__(rng)
        while len(self.roots) != 2 or len(self.nodes) != 2 or self.view == "operator":
            super().__init__(rng)
        self.roots = dict(zip("AB", LAYOUTS[rng.choice(["shared", "nested"])], strict=False))
        self.owner, self.faults = dict.fromkeys(self.owner, "N1"), 0
        self.first = deepcopy(self.trees), dict(self.owner), dict(self.roots)
        self.copies = {(r, k): self.tree("N1", k) for r in "AB" for k in self.roots[r]}
        self.fault = rng.choice(["deaf", "restores twice", "late write", "stray restore", "list"])

    def simulate(self, **_):
        rng, name = self.rng, self.rng.choice("AAB")
        if self.fault == "list":
            self.change_list(rng.choice("AB"))
        self.start("B" if name == "A" else "A")
        if self.fault == "restores twice":
            self.start_with_two_writes(name)
        else:
            self.late_write(name) if rng.random() < 0.4 else None
            self.start(name)
        for _ in range(rng.randint(1, 3)):
            rng.choice([self.write] * 3 + [self.read])(name)
        if self.fault == "late write":
            self.land_an_old_write(name)
        elif self.fault == "stray restore":
            self.log("Died", resource=name)
            self.end([name])
            self.restore(name, "N1")
            self.log("Observe", clock="N1")["observed"] = self.seen(name, "N1")
            self.restart(name, "N2", [*self.end(self.members(name)), name])
        else:
            rng.choice([self.die, self.die, self.move])(name)
        self.late_write(rng.choice("AB")) if rng.random() < 0.4 else None

    def capture(self, name, roots):
        if self.fault != "deaf":
            super().capture(name, roots)

    def start_with_two_writes(self, name):
        since, self.state[name] = self.now, "OnlinePending"
        self.restore(name, "N1")
        self.write(name)
        self.capture(name, self.roots[name])
        self.write(name)
        self.restore(name, "N1")
        line = self.log("Started", since=since, resource=name, node="N1")
        line["observed"], self.state[name] = self.seen(name, "N1"), "Online"

    def land_an_old_write(self, name):
        """The write times out, and takes effect at once or in the next lifetime."""
        key = self.roots[name][0]
        fields = {"node": "N1", "key": key, "name": "X", "value": 99, "returned": "unknown"}
        self.log("RegSetValueEx", **fields)
        self.read(name)
        if self.rng.random() < 0.6:
            for own in "BA":
                self.take_offline(own)
            self.log("Observe", observed={"states": dict(self.state)})
            self.bring_online(name)
        self.trees["N1"][key]["X"] = 99
        self.capture(name, self.roots[name])
        self.die(name)


def with_added_checkpoint(text):
    """Return a log of the same meaning, in which its first line adds the first resource's root."""
    header, *lines = map(json.loads, text.splitlines())
    resource = header["cluster"]["resources"][0]
    add = {"call": "ClusterResourceControl", "resource": resource["name"]}
    add |= {"code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", "returned": 0}
    added = [add | {"input": entry["key"]} for entry in resource.pop("registry_checkpoints", ())]
    return "\n".join(map(json.dumps, [header, *added, *lines]))
