"""Random designs in which alternatives have checkpoints, and a plain evaluation of them.

The evaluation never starts an alternative where it is idle. Nothing here imports the product.
"""

from dataclasses import dataclass, field
from itertools import product

from tests.support.design.sites import Member, Sites

NODES = ("N1", "N2", "N3")
KEYS = ("Software\\Site", "Software\\Site\\Agent", "Software\\Pay", "Software\\Bill")
SERVICES = {"Pay": "Payroll", "Bill": "Billing"}


def is_under(root, key):
    return f"{key}\\".startswith(f"{root}\\")


@dataclass
class Design(Sites):
    """`roots` has the checkpointed key of each resource that has one."""

    roots: dict = field(default_factory=dict)

    def is_alone(self, name, *, replicates=False):
        """Return whether no other resource's copy can be written where this one runs, or back."""

        def meets(runner, writer):
            written = self.members[writer].owners if replicates else self.hosts(writer)
            return not self.hosts(runner).isdisjoint(written)

        root = self.roots.get(name)
        return not root or not any(
            meets(name, other) or meets(other, name)
            for other, key in self.roots.items()
            if other != name and (is_under(root, key) or is_under(key, root))
        )

    def idle_nodes(self, name):
        """Return the nodes on which the service of a resource's group can run without it."""
        return self.hosts(SERVICES[self.members[name].group]) - self.hosts(name)

    def as_json(self):
        """Return the design in the format clusckpt-cluster/1."""
        resources = [
            {
                "name": name,
                "group": member.group,
                "possible_owners": member.owners,
                "dependency_sets": member.needs,
                "registry_checkpoints": [{"key": self.roots[name]}] if name in self.roots else [],
            }
            for name, member in self.members.items()
        ]
        groups = [{"name": group, "owner": node} for group, node in self.owners.items()]
        cluster = {"nodes": NODES, "groups": groups, "resources": resources}
        return {"format": "clusckpt-cluster/1", **cluster}


def draw_design(random, *, may_collide=True):
    """Return a design in which an alternative with a checkpoint is idle on some node."""
    while True:
        design = _draw_any_design(random)
        if (
            all(design.starts(SERVICES[group], node) for group, node in design.owners.items())
            and design.targets("Pay")
            and design.idle_nodes("Agent A")
            and (may_collide or all(map(design.is_alone, design.roots)))
        ):
            return design


def _draw_any_design(random):
    design = Design(dict.fromkeys(NODES, "Up"), {group: random.choice(NODES) for group in SERVICES})

    def add(name, sizes, keys=(None,), needs=(), group="Pay"):
        owners = sorted(random.sample(NODES, random.choice(sizes)))
        design.members[name] = Member(name, group, "", owners, [*needs])
        if key := random.choice(keys):
            design.roots[name] = key

    links = random.choice([[], [], ["Link 1"], ["Link 1", "Link 2"]])
    for link in links:
        add(link, [1, 2])
    add("Agent A", [2, 3] if links else [1, 2], KEYS[:2], [links] if links else [])
    add("Agent B", [1, 2], [None, None, None, *KEYS[:3]])
    add("Payroll", [2, 3, 3], [None, KEYS[2]], [["Agent A", "Agent B"]])
    if random.random() < 0.3:
        add("Disk", [2])  # The group may then start on a node to which it cannot move.
    add("Billing", [1, 1, 2], [*KEYS[:2], *[KEYS[3]] * 3], group="Bill")
    return design


class PlainCluster:
    """Writes the log of a design without collisions. Every key has one value, `Who`."""

    def __init__(self, design):
        """Give every key the name of its node, and start both services."""
        self.design = design
        self.owners = dict(design.owners)
        self.values = {(node, key): node for node, key in product(NODES, KEYS)}
        self.copies = {name: self._tree(name) for name in design.roots}
        registry = {node: {key: {"Who": node} for key in KEYS} for node in NODES}
        self.lines = [
            {"format": "clusckpt-trace/1", "cluster": design.as_json(), "registry": registry}
        ]
        for service in SERVICES.values():
            self._log("OnlineClusterResource", resource=service)

    def _log(self, call, **fields):
        self.lines.append({"call": call, **fields, "returned": 0})

    def _node(self, name):
        return self.owners[self.design.members[name].group]

    def _tree(self, name):
        keys = (key for key in KEYS if is_under(self.design.roots[name], key))
        return {key: self.values[self._node(name), key] for key in keys}

    def _running(self):
        return [name for name in self.copies if self.design.starts(name, self._node(name))]

    def write(self, node, key):
        """Write a new value, and wait until each running resource has captured its root."""
        value = self.values[node, key] = f"line {len(self.lines) + 1}"
        self._log("RegSetValueEx", node=node, key=key, name="Who", value=value)
        self._log("CaptureDelayPasses")
        self.copies |= {name: self._tree(name) for name in self._running()}

    def move(self, group, node):
        """Move a group, and restore the copy of each member that can start there."""
        self._log("MoveClusterGroup", group=group, node=node)
        self.owners[group] = node
        for name in self._running():
            self.values |= {(self._node(name), key): v for key, v in self.copies[name].items()}

    def recreate(self, name):
        """Replace the copy of a resource with the tree on its owner, even if it is idle there."""
        self._log("RecreateCheckpoints", resource=name)
        self.copies[name] = self._tree(name)

    def ending_in(self, node, key, value):
        """Return the log with a last line that reads a value."""
        seen = {"registry": {node: {key: {"Who": value}}}}
        return [*self.lines, {"call": "Observe", "observed": seen}]


def draw_logs(random):
    """Return a correct log, and the same log in which the last line reads a wrong value."""
    design = draw_design(random, may_collide=False)
    cluster = PlainCluster(design)
    is_careful = random.random() < 0.5  # It uses a key only where its resource can run.

    def place():
        name = random.choice(["Agent A", *design.roots])
        owner = cluster.owners[design.members[name].group]
        nodes = sorted(design.hosts(name)) if is_careful and design.hosts(name) else NODES
        return owner if owner in nodes else random.choice(nodes), design.roots[name]

    for _ in range(random.randint(1, 4)):
        group = random.choice(["Pay", "Pay", "Pay", "Bill"])
        targets = sorted(design.targets(group) - {cluster.owners[group]})
        kind = random.random()
        if kind < 0.1:
            cluster.recreate("Agent A")
        elif kind < 0.7 and targets:
            cluster.move(group, random.choice(targets))
        else:
            cluster.write(*place())
    node, key = place()
    if not is_careful:
        idle = design.idle_nodes("Agent A")
        if targets := sorted(idle & design.targets("Pay") - {cluster.owners["Pay"]}):
            cluster.move("Pay", random.choice(targets))
        node, key = cluster.owners["Pay"], design.roots["Agent A"]
    right = cluster.values[node, key]
    copied = [copy[key] for copy in cluster.copies.values() if key in copy]
    wrong = next(value for value in [*copied, *NODES] if value != right)
    return cluster.ending_in(node, key, right), cluster.ending_in(node, key, wrong)


def with_times(lines):
    """Return a log whose calls are far apart, and take one second each."""
    header, *calls = lines
    return [header, *(call | {"at": 100 * n, "done": 100 * n + 1} for n, call in enumerate(calls))]
