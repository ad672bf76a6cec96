"""Small random histories that mix both views, crashes, dependencies and unusual roots.

The observed values are likely ones, so about half of the histories conform.
"""

import json
from random import Random

KEY = "Software\\A"
SUBKEY = f"{KEY}\\Sub"


def mixed_history(seed):
    """Return the text of a trace with two or three runs."""
    return _Mixer(Random(seed)).text()  # noqa: S311 - repeatable


class _Mixer:
    def __init__(self, rng):
        self.rng, self.lines, self.written = rng, [], [0]
        self.view = rng.choice(["application", "application", "operator", "both"])

    def header(self):
        rng = self.rng
        roots = rng.choice([[KEY]] * 4 + [[KEY, SUBKEY], [KEY, "Software\\B"]])
        own = {"name": "R", "group": "G", "registry_checkpoints": [{"key": key} for key in roots]}
        dependent = {"name": "R", "group": "G", "dependencies": ["P"]}
        cluster = {
            "format": "clusckpt-cluster/1",
            "nodes": ["N1", "N2", "N3"][: rng.choice([2, 2, 3])],
            "groups": [{"name": "G", "owner": "N1"}],
            "resources": rng.choice([[own]] * 3 + [[own | {"name": "P"}, dependent]]),
        }
        holder = rng.choice(["N1"] * 7 + ["N2"])
        header = {"format": "clusckpt-trace/1", "cluster": cluster, "skew": rng.choice([0, 0, 2])}
        header |= rng.choice([{}, {}, {"capture_delay": 2}])
        self.written = [0 if holder == "N1" else None]
        return header | {"registry": {holder: {KEY: {"v": 0}, SUBKEY: {}}}}

    def add(self, call, earliest, latest, duration=0, **fields):
        at = round(self.rng.uniform(earliest, latest), 3)
        done = {"done": round(at + self.rng.uniform(0, duration), 3)} if duration else {}
        self.lines.append({"call": call, "at": at, **done, **fields})

    def seen(self, node):
        value = self.rng.choice([*self.written[-4:], *self.written[-1:] * 4])
        return {"registry": {node: {KEY: {"v": value}}}}

    def write(self, node, start):
        rng, value = self.rng, self.rng.randint(1, 5)
        call, fields = rng.choice(
            [("RegSetValueEx", {"name": "v", "value": value})] * 10
            + [("RegDeleteValue", {"name": "v"}), ("RegDeleteTree", {"key": SUBKEY})] * 2
            + [("RegDeleteTree", {}), ("RegCreateKeyEx", {"key": SUBKEY})]
        )
        self.written += [] if "key" in fields else [fields.get("value")]
        status = rng.choice([0] * 5 + ["unknown"])
        duration = 0 if status and rng.random() < 0.5 else 2
        self.add(
            call, start, start + 1, duration, node=node, returned=status, **{"key": KEY} | fields
        )

    def run(self, node, start):
        rng = self.rng
        seen = self.seen(node) if start and rng.random() < 0.8 else {}
        if self.view != "operator":
            self.add("Started", start + 1, start + 1, resource="R", node=node, observed=seen)
        elif seen:
            seen |= rng.choice([{}, {"states": {"R": "Online"}, "owners": {"G": node}}])
            self.add("Observe", start + 1, start + 1.5, observed=seen)
        for offset in sorted(rng.choices([0, 2, 2, 3, 3, 5, 7, 8], k=rng.randint(1, 2))):
            self.write(node if rng.random() < 0.95 else "N2", start + offset)
        if rng.random() < 0.25:
            self.add("Observe", start + 4, start + 9, 1, observed=self.seen(node))
        if rng.random() < 0.1:
            self.add("CaptureDelayPasses", start + 4, start + 7)

    def leave(self, node, target, start):
        rng, ending = self.rng, self.rng.choice(["stop"] * 4 + ["death", "death", "crash"])
        if self.view != "operator" and (ending == "stop" or rng.random() < 0.2):
            self.add("Stopped", start + 7, start + 8, resource="R", node=node)
        if ending == "crash" and node != target:
            self.add("NodeCrash", start + 8, start + 9, node=node)
            self.add("NodeJoin", start + 14, start + 14, node=node)
        elif self.view != "application" and node != target:
            fields = {"group": "G", "node": target, "returned": rng.choice([0, 0, 0, 997])}
            self.add("MoveClusterGroup", start + 6, start + 7, rng.choice([0, 5]), **fields)
        elif self.view != "application":
            self.add("OfflineClusterResource", start + 6, start + 7, 2, resource="R", returned=0)
            self.add("OnlineClusterResource", start + 9, start + 10, 1, resource="R", returned=0)

    def text(self):
        header, count = self.header(), self.rng.randint(1, 2)
        nodes = ["N1", *self.rng.choices(["N1", "N2", "N2"], k=count)]
        if self.view != "application":
            status = self.rng.choice([0, 0, 997])
            self.add("OnlineClusterResource", 0, 0, 0.5, resource="R", returned=status)
        for number, node in enumerate(nodes):
            self.run(node, 10 * number)
            if number < count:
                self.leave(node, nodes[number + 1], 10 * number)
        return "\n".join(map(json.dumps, (header, *self.lines)))
