"""A tool that writes around starts and stops, and a plain checker of what became of its writes.

Nothing here is imported from clusckpt. The checker reads the lines of a log, and takes only the
true state at each write from the simulator.
"""

import json
from typing import NamedTuple

from tests.support.simulation.cluster import BOX, Process

_WRITES = ("RegSetValueEx", "RegDeleteValue")


def write_around_transitions(cluster, pending):
    """Write on some node soon after a change of state. `pending` gets the times of some writes.

    Those are the writes on a node where the resource was starting or stopping.
    """
    resource = cluster.resources["A"]
    group, rng = resource.group, cluster.rng
    state = resource.state
    while True:
        yield 0.1
        has_changed, state = state != resource.state, resource.state
        if not has_changed or rng.random() < 0.6:
            continue
        yield cluster.seconds((0, 0.01), (0, 0.01), (0, 3), (0, 40))
        node = rng.choice([group.owner, group.owner, *sorted(cluster.up)])
        if node not in cluster.up:
            continue
        before, process = (resource.state, group.owner), Process(resource, node)
        yield from cluster.write(process)
        (write,) = process.writes
        is_pending = before == (resource.state, group.owner) and before[1] == node
        is_pending = is_pending and resource.state.endswith("Pending")
        if write.key != BOX and is_pending:
            pending.append(round(write.begin + cluster.offsets[node], 4))


class LoggedWrite(NamedTuple):
    """A successful write, with the numbers of its two lines."""

    numbers: tuple
    begin: float
    end: float
    node: str
    place: tuple
    value: object


class PlainLog:
    """The writes and reads of a log."""

    def __init__(self, text):
        """Join the two lines of each write."""
        header, *lines = map(json.loads, text.splitlines())
        self.margin = (header["skew"] or 0) + 0.001
        self.lines = dict(enumerate(lines, 2))
        ends = {line["end"]: number for number, line in self.lines.items() if "end" in line}
        self.writes = []
        for number, line in self.lines.items():
            if line["call"] in _WRITES and "begin" in line:
                last = ends.get(line["begin"])
                end = self.lines[last]["at"] if last else float("inf")
                if not (last and self.lines[last]["returned"]):
                    place, value = (line["key"], line["name"]), line.get("value")
                    write = LoggedWrite((number, last), line["at"], end, line["node"], place, value)
                    self.writes.append(write)

    def _value(self, number, place):
        (keys,) = self.lines[number]["observed"]["registry"].values()
        return keys[place[0]].get(place[1])

    def _reads(self, place):
        for number, line in self.lines.items():
            trees = (line.get("observed") or {}).get("registry", {})
            if any(place[0] in keys for keys in trees.values()):
                yield number, line["at"]

    def shows_loss(self, write, number):
        """Return whether a read lacks a write, and no later write has what it shows instead."""
        at, value = self.lines[number]["at"], self._value(number, write.place)
        later = (w for w in self.writes if w.place == write.place and w.begin > write.end)
        is_replaced = value is not None and any(w.value == value and w.end < at for w in later)
        return write.begin < at + self.margin and value != write.value and not is_replaced

    def is_certainly_lost(self, write):
        """Return whether the next read shows a loss, with no other write anywhere near."""
        after = (read for read in self._reads(write.place) if read[1] > write.end + self.margin)
        number, at = next(after, (None, 0))
        rivals = (w for w in self.writes if w.place == write.place and w is not write)
        if not number or write.value is None:
            return False
        if any(w.end + self.margin > write.begin and w.begin < at + self.margin for w in rivals):
            return False
        return self.shows_loss(write, number)
