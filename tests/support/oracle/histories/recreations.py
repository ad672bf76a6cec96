"""Generate logs in which a resource is recreated in another group, and backups bring it back."""

import random
from itertools import count

from msgspec.structs import replace

from tests.support.oracle.histories.tiny_logs import tiny_log

GROUPS = [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N2"}]
OTHER = {"N1": "N2", "N2": "N1"}


class _Operator:
    """Runs A on two nodes, and between its runs recreates it or restores a backup."""

    def __init__(self, seed, *, has_lifetimes):
        self.random = random.Random(seed)  # noqa: S311 - test data
        self.has_lifetimes = has_lifetimes
        self.values = count(3)
        self.data = {"N1": 1, "N2": 2}
        self.owners = {"G": "N1", "H": "N2"}
        self.group = "G"
        self.copy = 1
        self.saved = self.group, self.copy
        self.lines = ["backup"]

    def recreate(self):
        self.group = self.random.choice("GHH" if self.group == "G" else "GGH")
        self.copy = self.data[self.owners[self.group]]
        self.lines += "delete A", f"create A {self.group}", "add A"

    def back_up(self):
        self.saved = self.group, self.copy
        self.lines.append("backup")

    def restore(self):
        node = self.random.choice([*OTHER])
        self.group, self.copy = self.saved
        self.owners = dict.fromkeys(self.owners, node)
        self.lines += f"restore {node}", f"poll G {node}", f"poll H {node}"
        self.lines.append(f"NodeJoin {OTHER[node]}")

    def start(self, *, restores=True):
        node = self.owners[self.group] = OTHER[self.owners[self.group]]
        value = self.copy if restores else self.data[node]
        self.lines += f"move {self.group} {node} 0", "online A"
        if self.random.random() < 0.5:
            self.lines.append(
                self.random.choice(["poll A OnlinePending", f"poll {self.group} Pending"])
            )
        if self.has_lifetimes:
            self.lines += f"Started A {node} {value}", f"poll {self.group} Online"
        else:
            self.lines += "poll A Online", f"read {node} {value}"
        return node

    def run(self):
        node = self.start()
        self.copy = self.data[node] = next(self.values)
        self.lines += f"set {node} {self.copy}", "offline A"
        self.lines += [f"Stopped A {node}"] * self.has_lifetimes
        self.lines.append("poll A Offline")


def generated(seed, view, *, restores):
    """Return a log. Without `restores`, its last start keeps the node's old data."""
    operator = _Operator(seed, has_lifetimes="application" in view)
    others = [operator.recreate, operator.back_up, operator.restore]
    for step in (operator.recreate, *operator.random.sample(others, 2)):
        if operator.random.random() < 0.6:
            operator.run()
        step()
    operator.run()
    operator.start(restores=restores)
    lines = [f"{10 * n}-{10 * n + 1} {line}" for n, line in enumerate(operator.lines)]
    if "overlapping" in view:
        lines.append({"at": 0, "done": 10 * len(lines), "call": "Observe"})
    log = tiny_log(*lines, cluster={"groups": GROUPS})
    if "untimed" in view:
        return replace(log, lines=tuple(replace(line, at=None, done=None) for line in log.lines))
    return log


VIEWS = [
    "timed",
    "untimed",
    "overlapping",
    "application",
    "untimed application",
    "overlapping application",
]
