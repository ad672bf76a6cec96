"""Random untimed traces of a correct cluster, and a plain checker of what their reads show.

Nothing here imports the product. There is one resource, and each write has new data.
"""

ROOT, SUBKEY, OUTSIDE = "Software\\Acme", "Software\\Acme\\Pool", "Software\\Other"
FIRST = {(ROOT, "a"): 0}
OTHER_NODE = {"N1": "N2", "N2": "N1"}
HEADER = {
    "format": "clusckpt-trace/1",
    "cluster": {
        "format": "clusckpt-cluster/1",
        "nodes": [*OTHER_NODE],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [{"name": "R", "group": "G", "registry_checkpoints": [{"key": ROOT}]}],
    },
    "registry": {node: {ROOT: {"a": 0}, SUBKEY: {}} for node in OTHER_NODE},
}
DENIED = 5


class _Cluster:
    """Captures only when the delay passes or the resource stops. `data` omits the outside key."""

    def __init__(self, random):
        self.random = random
        self.owner = "N1"
        self.is_online = False
        self.data = {node: dict(FIRST) for node in OTHER_NODE}
        self.copy = dict(FIRST)
        self.lines = []

    def _log(self, call, **fields):
        self.lines.append({"call": call, **fields})

    def _capture(self):
        if self.is_online:
            self.copy = dict(self.data[self.owner])

    def _settle(self, call, **fields):
        if self.is_online:
            self.data[self.owner] = dict(self.copy)
        state = "Online" if self.is_online else "Offline"
        self._log(call, **fields, observed={"states": {"R": state}, "owners": {"G": self.owner}})

    def start(self):
        if not self.is_online:
            self.is_online = True
            self._settle("OnlineClusterResource", resource="R", returned=0)

    def stop(self):
        if self.is_online:
            self._capture()
            self.is_online = False
            self._settle("OfflineClusterResource", resource="R", returned=0)

    def move(self):
        self._capture()
        self.owner = OTHER_NODE[self.owner]
        self._settle("MoveClusterGroup", group="G", node=self.owner, returned=0)

    def crash(self):
        node, self.owner = self.owner, OTHER_NODE[self.owner]
        self._settle("NodeCrash", node=node)
        self._log("NodeJoin", node=node)

    def wait(self):
        self._capture()
        self._log("CaptureDelayPasses")

    def write(self):
        choose = self.random.choice
        node = choose([self.owner] * 5 + [OTHER_NODE[self.owner]])
        key, name = choose([ROOT, ROOT, ROOT, SUBKEY, OUTSIDE]), choose("ab")
        fields = {"node": node, "key": key, "name": name, "returned": choose([0] * 6 + [DENIED])}
        data = self.data[node] if key != OUTSIDE and not fields["returned"] else {}
        if (key, name) in self.data[node] and self.random.random() < 0.3:
            data.pop((key, name), None)
            self._log("RegDeleteValue", **fields)
        else:
            data[key, name] = len(self.lines) + 2
            self._log("RegSetValueEx", **fields, value=data[key, name])

    def read(self):
        choose = self.random.choice
        node = choose([self.owner] * 7 + [OTHER_NODE[self.owner]])
        flag, is_set = choose([("", None)] * 2 + [*_FLAGS])
        keys = [ROOT, SUBKEY] if (flag, is_set) == _FLAGS[0] else choose([[ROOT], [ROOT, SUBKEY]])
        tree = {key: {} for key in keys}
        for (key, name), value in self.data[node].items():
            if key in tree and (is_set or self.random.random() < 0.6):
                tree[key][name] = value
        self._log("Observe", observed={"registry": {node: tree}} | ({flag: is_set} if flag else {}))


_FLAGS = ("whole_tree", True), ("whole_tree", False), ("exact", True), ("exact", False)


def draw_lines(random):
    """Return the lines of a trace, without `HEADER`."""
    cluster = _Cluster(random)
    endings = [cluster.move, cluster.move, cluster.crash, cluster.crash, cluster.stop]
    for _ in range(random.randint(1, 2)):
        steps = [cluster.start] * (random.random() < 0.9)
        steps += random.choices([cluster.write, cluster.wait], [6, 1], k=random.randint(1, 3))
        steps += [random.choice(endings), *random.choices([cluster.start, cluster.write], [5, 1])]
        steps += [cluster.read] * random.choice([0, 1, 1, 1, 1, 2])
        for step in steps:
            step()
    return cluster.lines


def plain_verdicts(lines):
    """Return the verdicts that are right for a trace: "conforms", or why it is undecided."""
    writes = [line for line in lines if "key" in line and not line["returned"]]
    after = lines[lines.index(writes[0]) :] if writes else lines
    if writes and all(write["key"] == OUTSIDE for write in writes):
        return {"outside"}
    if not any(line["call"] == "Observe" for line in after):
        # The status of a deletion can show that a value was restored.
        deletes = any(write["call"] == "RegDeleteValue" for write in writes)
        return {"untested", "conforms"} if deletes else {"untested"}
    reads = _Reads()
    for line in lines:
        reads.follow(line)
    if any(write["is_saved"] for write in reads.omitted):
        return {"ambiguous"}
    verdict = "only losses" if reads.has_loss and not reads.has_survivor else "conforms"
    # Without a moved value, a pass depends on the credit for a rule, which is not modelled here.
    verdicts = (
        {verdict, "untested"} if verdict == "conforms" and not _has_moved(lines) else {verdict}
    )
    # A write just before a crash had to survive only if a later one did.
    return verdicts | {"ambiguous"} if reads.omitted and reads.has_survivor else verdicts


def _has_moved(lines):
    """Return whether a read shows a value that was written on another node."""
    writers = {line["value"]: line["node"] for line in lines if "value" in line}
    return any(
        writers.get(value, node) != node
        for line in lines
        for node, tree in line.get("observed", {}).get("registry", {}).items()
        for values in tree.values()
        for value in values.values()
    )


class _Reads:
    """Compares each read with the last write of each value, where the resource runs or has stopped.

    An offline change hides that value until the next start.
    """

    def __init__(self):
        self.node = None
        self.is_online = False
        self.hidden = set()
        self.starts = 0
        self.writes = {}
        self.has_loss = False
        self.has_survivor = False

    @property
    def omitted(self):
        every = (write for writes in self.writes.values() for write in writes)
        return [write for write in every if write["is_omitted"] and not write["is_shown"]]

    def follow(self, line):
        seen = line.get("observed", {})
        if line["call"] in {"CaptureDelayPasses", "MoveClusterGroup", "OfflineClusterResource"}:
            for write in (write for writes in self.writes.values() for write in writes):
                write["is_saved"] |= write["start"] == self.starts
        if "states" in seen:
            self._settle(seen["owners"]["G"], seen["states"]["R"])
        elif self.node in seen.get("registry", ()):
            for place in self.writes.keys() - self.hidden:
                self._read(seen, *place, self.writes[place])
        elif line.get("key") in {ROOT, SUBKEY} and (line["node"], line["returned"]) == (
            self.node,
            0,
        ):
            if not self.is_online:
                self.hidden.add((line["key"], line["name"]))
                return
            flags = dict.fromkeys(["is_saved", "is_shown", "is_omitted", "is_excused"], False)
            write = {"data": line.get("value"), "start": self.starts, **flags}
            self.writes.setdefault((line["key"], line["name"]), []).append(write)

    def _settle(self, owner, state):
        self.is_online = state == "Online"
        if self.is_online:
            self.starts += 1
            self.node = owner
            self.hidden.clear()
        elif owner != self.node:
            self.node = None

    def _read(self, seen, key, name, writes):
        values = seen["registry"][self.node].get(key)
        last = writes[-1]
        if values is not None and (name in values or seen.get("exact") or seen.get("whole_tree")):
            shown = values.get(name)
            last["is_shown"] |= last["start"] < self.starts
            self.has_loss |= shown != last["data"]
            earlier = [write["data"] for write in writes if write["start"] < self.starts]
            self.has_survivor |= shown in earlier and shown != FIRST.get((key, name))
        elif last["start"] < self.starts and last["data"] is not None:
            may_omit = seen.get("exact") is False or (
                values is None and seen.get("whole_tree") is False
            )
            last["is_excused"] |= may_omit
            last["is_omitted"] |= not last["is_excused"]
