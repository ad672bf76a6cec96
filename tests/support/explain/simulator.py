"""A small cluster that plays incidents with one true cause. It imports nothing of the product.

The service App depends on Net, in the group Role. Twin, in the group Other, may share its key.
Each incident changes two values: Port from 80 to 9000, and Server from "old" to "new".
"""

from dataclasses import dataclass
from itertools import permutations, product

ROOT = r"SOFTWARE\Acme\Shop"
SERVER = (rf"{ROOT}\Db", "Server")
GOOD = "9000"
NODES = ("N1", "N2", "N3")
GROUPS = {"Net": "Role", "App": "Role", "Twin": "Other"}
ANY_SEQUEL = ("nothing", "start", "failover", "failback")
SEQUELS = {
    "not yet there": ("nothing", "start"),
    "changed while stopped": ANY_SEQUEL,
    "changed elsewhere": ANY_SEQUEL,
    "not listed": ANY_SEQUEL,
    "started outside": ANY_SEQUEL,
    "made anew": ANY_SEQUEL,
    "not put back": ("failover", "failback"),
    "not saved yet": ("failover", "failback"),
    "shared": ("other-service",),
    "failed save": ("nothing",),
}
"""What can follow each cause. The simplest cause comes first."""


def is_under(root, key):
    """Return whether a key is a root or lies below it."""
    return f"{key}\\".startswith(f"{root}\\")


class Cluster:
    """Captures are prompt. A registry maps (key, name) to text."""

    def __init__(self, nodes, values):
        """Start with nothing online, Role on the first node and Other on the second."""
        self.registry = {node: dict(values) for node in nodes}
        self.owners = {"Role": nodes[0], "Other": nodes[1]}
        self.roots = {}
        self.stored = {}
        self.online = set()
        self.watching = set()
        self.blocked = set()
        self.can_save = True

    def owner(self, resource="App"):
        """Return the node of a resource."""
        return self.owners[GROUPS[resource]]

    def export(self, node, root):
        """Return the values at and below a key."""
        return {at: value for at, value in self.registry[node].items() if is_under(root, at[0])}

    def write(self, node, values):
        """Set some values, which each resource that watches that node captures."""
        self.registry[node].update(values)
        for resource in self.watching:
            if self.owner(resource) == node:
                self._capture(resource)

    def _capture(self, resource):
        if self.can_save:
            self.stored[resource] = self.export(self.owner(resource), self.roots[resource])

    def add(self, resource, root):
        """Add a checkpoint."""
        assert resource not in self.roots, "a checkpoint is added twice"
        self.roots[resource] = root
        self._capture(resource)
        self.watching |= self.online & {resource}

    def remove(self, resource, root):
        """Remove a checkpoint with its stored copy."""
        assert self.roots.pop(resource, None) == root, "a checkpoint to remove does not exist"
        del self.stored[resource]
        self.watching.discard(resource)

    def start(self, resource):
        """Restore the stored copy, and bring a resource online."""
        if resource == "App":
            self.start("Net")
        if resource in self.roots and resource not in self.online:
            if self.owner(resource) not in self.blocked:
                self.write(self.owner(resource), self.stored[resource])
            self.watching.add(resource)
        self.online.add(resource)

    def stop(self, group):
        """Take a group offline with a last capture, and return the members that were online."""
        members = {resource for resource in self.online if GROUPS[resource] == group}
        for resource in members & self.watching:
            self._capture(resource)
        self.online -= members
        self.watching -= members
        return members

    def move(self, group, node):
        """Move a group, and start what was online."""
        members = self.stop(group)
        self.owners[group] = node
        for resource in sorted(members):
            self.start(resource)


@dataclass(frozen=True)
class Incident:
    """The service starts on the first of `nodes`, and any move goes to the last.

    `position` is that of the key which the user names, relative to ROOT. With "outside", the key
    above ROOT really is the root, and holds the setting.
    """

    cause: str
    then: str
    nodes: tuple[str, ...]
    position: str
    holder: str

    @property
    def port(self):
        """The key and the name of the setting."""
        keys = {"below": rf"{ROOT}\Web", "outside": r"SOFTWARE\Acme"}
        return keys.get(self.position, ROOT), "Port"

    @property
    def root(self):
        """The root of the checkpoint, if there is one."""
        return self.key if self.position == "outside" else ROOT

    @property
    def key(self):
        """The key that the user names."""
        return r"SOFTWARE\Acme" if self.position == "above" else self.port[0]

    @property
    def changed_on(self):
        """The node of the change."""
        return self.nodes[1 if self.cause == "changed elsewhere" else 0]

    @property
    def is_offline(self):
        """Whether the group is offline at the change."""
        return self.cause in {"changed while stopped", "started outside"}

    @property
    def complexity(self):
        """A simpler incident sorts first."""
        return list(SEQUELS).index(self.cause), len(self.nodes)

    def play(self):
        """Return the cluster after the incident."""
        first = self.nodes[0]
        cluster = Cluster(self.nodes, {self.port: "80", SERVER: "old"})
        if self.cause != "not listed":
            cluster.add(self.holder, self.root)
        if self.cause == "shared":
            cluster.add("Twin", self.root)
        cluster.start("Twin")
        if not self.is_offline:
            cluster.start("App")
        if self.cause in {"made anew", "not saved yet"}:
            cluster.watching.clear()
        if self.cause == "not put back":
            cluster.blocked.add(self.nodes[-1])
        cluster.can_save = self.cause != "failed save"
        cluster.write(self.changed_on, {self.port: GOOD, SERVER: "new"})
        if self.then == "other-service":
            cluster.move("Other", first)
        visits = {
            "start": [first],
            "failover": [self.nodes[-1]],
            "failback": [self.nodes[-1], first],
        }
        for node in visits.get(self.then, ()):
            cluster.move("Role", node)
            cluster.start("App")
        return cluster


INCIDENTS = [
    Incident(cause, then, nodes, position, holder)
    for cause, sequels in SEQUELS.items()
    for then, nodes, position, holder in product(
        sequels,
        [*permutations(NODES, 2), *permutations(NODES)],
        ("at", "below", "above"),
        ("App", "Net"),
    )
]
