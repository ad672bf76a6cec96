"""Build a fixed program from the calls that a system has.

A system need not show its stored copies or its lists. So each change is followed by a *probe*: the
resource stops, every key and container gets new data, and the resource starts. The start must undo
the new data exactly where the resource has a checkpoint, and so shows each stored copy.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from itertools import count
from typing import Final

from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster
from clusckpt.testkit.conformance.generators.histories import hosts_of
from clusckpt.testkit.conformance.generators.walk import DEFAULT_ROOT
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import ALL_OPERATIONS, BACKUP, event_of
from clusckpt_model.initial import initial_state
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent, BackupClusterDatabase, RestoreClusterDatabase
from clusckpt_spec.formats.values import WrittenValue

_OVERWRITTEN: Final = "latest"


class ProgramBuilder:
    """Collects the calls of one program, and leaves out those that the system lacks.

    Attributes:
        start: the cluster and the data that the program starts with.
        calls: the calls so far.
        overwrites: whether `edit` also overwrites a value.
        _operations: the names of the methods that may be called.
        _own_value: the data of every registry write, or None to write a new number each time.
        _numbers: increasing numbers that make value names, data and container keys unique.
        name, group: the names of the resource that the program is about, and of its group.
        owner: the node that is expected to own the group. `move` and `restore` update it.
        _hosts: the nodes that can host the group.
        root: the first root of the resource, or `DEFAULT_ROOT` if it starts without one.
        second_root, third_root: two sibling keys of `root`, which a program can add as roots.
        _keys, _containers: what `edit` changes, which is `root` and everything that was passed to
            `add_root` or `add_container`. An entry stays when its checkpoint is removed.
    """

    def __init__(
        self, start: ResetParams, operations: Collection[str], own_value: WrittenValue | None
    ) -> None:
        """Choose the resource of `start` that the program is about."""
        self.start = start
        self.calls: list[AnyEvent] = []
        self.overwrites = True
        self._operations = operations
        self._own_value = own_value
        self._numbers = count(1)
        resources = start.cluster.resources
        providers = {*resource.dependencies for resource in resources}
        # A resource on which another one depends cannot be deleted.
        resource = min(resources, key=lambda r: (not r.registry_checkpoints, r.name in providers))
        self.name = resource.name
        self.group = resource.group
        self.owner = initial_state(Program(start, ()).header).owner(self.name)
        self._hosts = hosts_of(start, self.group)
        self.root = next((root.key for root in resource.registry_checkpoints), DEFAULT_ROOT)
        self.second_root = f"{self.root}2"
        self.third_root = f"{self.root} later"
        self._keys = [self.root]
        self._containers: list[str] = []
        if not resource.registry_checkpoints:
            self.add_root(self.root)

    def can_call(self, method: str) -> bool:
        """Return whether the system has an operation."""
        return method in self._operations

    def call(self, method: str, *arguments: object) -> None:
        """Add a call, if the system has its operation."""
        if method in self._operations:
            self.calls.append(event_of(method, *arguments))

    @property
    def other_node(self) -> str:
        """Another node that can host the resource, or else its owner."""
        return next((node for node in self._hosts if node != self.owner), self.owner)

    def write(self, node: str, key: str, name: str = "", data: WrittenValue = 0) -> None:
        """Write to a value. By default its name and its data are new."""
        number = next(self._numbers)
        value = (data or number) if self._own_value is None else self._own_value
        self.call("set_value", node, key, name or f"v{number}", value)

    def _generate_keys(self, node: str, container: str) -> None:
        self.call("generate_keys", node, container, f"k{next(self._numbers)}")

    def add_root(self, key: str, resource: str = "") -> None:
        """Give a key new data, and add a checkpoint on it."""
        # A class that does not report the owner gets only a key that every node has.
        for node in self.start.cluster.nodes:
            self.write(node, key)
        if key not in self._keys:
            self._keys.append(key)
        self.call("add_checkpoint", resource or self.name, key)

    def add_container(self, container: str, resource: str = "") -> None:
        """Give a container new keys on every node, and add a checkpoint on it."""
        for node in self.start.cluster.nodes:
            self._generate_keys(node, container)
        if container not in self._containers:
            self._containers.append(container)
        self.call("add_crypto_checkpoint", resource or self.name, container)

    def edit(self) -> None:
        """Put new data into every key and container on the owner.

        The new name shows a newer copy that is merged over an older one, and the overwritten
        value shows an older copy that is merged over a newer one.
        """
        for key in self._keys:
            self.write(self.owner, key)
            if self.overwrites:
                self.write(self.owner, key, _OVERWRITTEN)
        for container in self._containers:
            self._generate_keys(self.owner, container)

    def delete_initial_value(self) -> None:
        """Delete a value that the root has had from the start. Call this at most once."""
        values = self.start.registry.get(self.owner, {}).get(self.root, {})
        for name in [*values][:1]:
            self.call("delete_value", self.owner, self.root, name)

    def change_online(self, *, deletes: bool = False) -> None:
        """Edit while the resource is online, and wait for the capture."""
        self.call("online", self.name)
        if deletes:
            self.delete_initial_value()
        self.edit()
        self.call("wait")

    def probe(self, resource: str = "") -> None:
        """Show the stored copies, as the module describes."""
        resource = resource or self.name
        self.call("offline", resource)
        self.edit()
        self.call("online", resource)
        if self._containers:
            self.call("checkpoints", resource)

    def mark_other_nodes(self) -> None:
        """Give each node that may start the resource a tree that no stored copy has had.

        Otherwise its tree may equal a stale copy, and a missed capture looks like a missed restore.
        """
        for node in self._hosts:
            if node != self.owner:
                self.write(node, self.root)

    def probe_captures(self) -> None:
        """End a program without an orderly stop, which would save a change that was missed."""
        self.mark_other_nodes()
        self.change_online()
        if "crash" in self._operations and self.other_node != self.owner:
            self.call("crash", self.owner)
        else:
            self.call("fail", self.name)
        self.call("online", self.name)

    @property
    def can_fail_over(self) -> bool:
        """Whether the owner can crash and join again, while another node takes the group."""
        return self.can_call("crash") and self.can_call("join") and self.other_node != self.owner

    def show_capture(self, *, shows_copies: bool = False) -> None:
        """End a program with an online change, and show its capture with every node up again."""
        self.mark_other_nodes()
        self.change_online()
        if shows_copies:
            return
        if self.can_fail_over:
            self.call("crash", self.owner)
            self.call("online", self.name)
            self.call("join", self.owner)
        elif self.can_call("fail"):
            self.call("fail", self.name)
            self.call("online", self.name)
        else:  # This shows the capture only if a stop saves nothing.
            self.probe()

    def move(self) -> None:
        """Move the group to the other node."""
        self.owner = self.other_node
        self.call("move", self.group, self.owner)

    def join_all(self, nodes: tuple[str, ...]) -> None:
        """Start the nodes that are down. One that refuses to form the cluster is asked again."""
        for node in (*nodes, *nodes[:-1]):
            self.call("join", node)

    def back_up(self, path: str) -> None:
        """Back up the database, if the system can."""
        if self.can_call("back_up"):
            self.calls.append(BackupClusterDatabase(path))

    def restore(self, *, elsewhere: bool = False, path: str = BACKUP) -> None:
        """Restore the database, and start the nodes that this has stopped."""
        # No request is sent while the owner may be down, so the old one has to join again.
        if elsewhere and "join" in self._operations:
            self.owner = self.other_node
        if self.can_call("restore_backup"):
            self.calls.append(RestoreClusterDatabase(path, self.owner, force=True))
        for other in self.start.cluster.nodes:
            if other != self.owner:
                self.call("join", other)

    def delete(self) -> None:
        """Stop and delete the resource."""
        self.call("offline", self.name)
        self.call("delete_resource", self.name)

    def create(self, resource: str = "") -> None:
        """Create a resource in the same group, by default under the same name."""
        self.call("create_resource", resource or self.name, self.group)


def plain_start(size: int, platform: Platform) -> ResetParams:
    """Return a cluster with one resource, whose only root has one value on the owner."""
    nodes = node_names(size)
    cluster = walk_cluster((("R1", "G1", (DEFAULT_ROOT,)),), nodes, nodes[0], platform)
    return ResetParams(cluster, {nodes[0]: {DEFAULT_ROOT: {"v": 1}}})


def operations_with(calls: Collection[type[AnyEvent]]) -> set[str]:
    """Return the names of the operations that need only these calls."""
    return {name for name, (kind, _) in ALL_OPERATIONS.items() if kind in calls}


def built_programs(
    builds: Mapping[Callable[[ProgramBuilder], None], tuple[str, ...]],
    start: ResetParams,
    operations: Collection[str],
    own_value: WrittenValue | None = None,
) -> Iterator[Program]:
    """Yield the program of each function whose needed operations the system has."""
    for build, needs in builds.items():
        if start.cluster.resources and {"set_value", "online", *needs} <= set(operations):
            builder = ProgramBuilder(start, operations, own_value)
            build(builder)
            yield Program(builder.start, tuple(builder.calls))
