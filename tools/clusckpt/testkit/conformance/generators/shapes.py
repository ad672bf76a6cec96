"""The situations in which an implementation may forget a duty. `duty_programs` uses them.

A program is about one root of one resource, its *subject*. Each shape says something about that
root, so one program can have several: the second root of a resource in the second group.
"""

from collections.abc import Collection
from enum import StrEnum
from typing import Final

from msgspec.structs import replace

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster
from clusckpt.testkit.conformance.generators.program_builder import ProgramBuilder
from clusckpt.testkit.conformance.generators.walk import DEFAULT_ROOT
from clusckpt.testkit.systems.methods import method_of
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Cluster, Group, Platform, Resource
from clusckpt_spec.formats.values import WrittenTree, WrittenValue


class Shape(StrEnum):
    """A simple situation, with the words that a report has for it."""

    SECOND_ROOT = "a second root"
    DEEP_SUBKEY = "a subkey three levels down"
    DELETED_VALUE = "a deleted value"
    DELETED_KEY = "a deleted key"
    SECOND_RESOURCE = "a second resource of a group"
    RECREATED = "a deleted or recreated resource"
    SECOND_GROUP = "a second group"
    THIRD_NODE = "a third node"
    SECOND_TIME = "the second time"
    CRASH = "after a crash"
    ADDED_ROOT = "an added root"
    NO_COPY = "a root without a copy"
    NESTED_ROOTS = "nested roots"
    SIBLING = "a sibling whose name begins with the root's"
    SHARED_KEY = "a key that another resource shares"


Shapes = frozenset[Shape]

_NEEDS: Final = {
    Shape.DELETED_VALUE: {"delete_value"},
    Shape.DELETED_KEY: {"delete_key"},
    Shape.RECREATED: {"delete_resource", "create_resource", "add_checkpoint"},
    Shape.CRASH: {"crash"},
    Shape.ADDED_ROOT: {"add_checkpoint"},
}
"""The operations without which a program does not have a shape."""

_DEEP: Final = "\\a\\b\\c"
_INNER: Final = "\\Inner"


def possible_shapes(shapes: Shapes, operations: Collection[str], nodes: int | None) -> Shapes:
    """Return the shapes that a system has the calls and the nodes for. `nodes` is its only size."""
    possible = {shape for shape in shapes if _NEEDS.get(shape, set()).issubset(operations)}
    if nodes and nodes < 3:  # noqa: PLR2004 - the shape's name has the number
        possible.discard(Shape.THIRD_NODE)
    if nodes == 1:
        possible.discard(Shape.CRASH)
    return frozenset(possible)


def fitting_shapes(shapes: Shapes, cluster: Cluster, operations: Collection[str]) -> Shapes:
    """Return the shapes that a given cluster has, or that calls can give it."""
    resources = [resource for resource in cluster.resources if resource.registry_checkpoints]
    roots = [root.key for resource in resources for root in resource.registry_checkpoints]
    groups = {resource.group for resource in resources}
    can_add = "add_checkpoint" in operations
    fits = {
        Shape.SECOND_ROOT: can_add or len(roots) > len(resources),
        Shape.NESTED_ROOTS: can_add,
        Shape.SECOND_RESOURCE: len(resources) > len(groups),
        Shape.SECOND_GROUP: len(groups) > 1,
        Shape.SHARED_KEY: len(roots) > len({*roots}),
    }
    possible = possible_shapes(shapes, operations, len(cluster.nodes))
    return frozenset(shape for shape in possible if fits.get(shape, True))


def shown_shapes(shapes: Shapes, start: ResetParams, execution: Execution) -> Shapes:
    """Return the shapes of a program that the system has really set up and made the calls for."""
    made = [line.event for line in execution.trace.lines if has_succeeded(line)]
    methods = {*map(method_of, made)}
    if execution.program.start.cluster != start.cluster or "online" not in methods:
        return frozenset()
    shown = {*possible_shapes(shapes, methods, None)}
    keys = [getattr(event, "key", "") for event in made if method_of(event) == "set_value"]
    if not any(key.endswith(_DEEP) for key in keys):
        shown.discard(Shape.DEEP_SUBKEY)
    return frozenset(shown if keys else ())


def start_with(shapes: Shapes, nodes: int | None, platform: Platform) -> ResetParams:
    """Return the smallest cluster with some shapes. The subject is its last root."""
    names = node_names(nodes or (3 if Shape.THIRD_NODE in shapes else 2))
    roots = [DEFAULT_ROOT]
    if Shape.SECOND_ROOT in shapes:
        roots.append(f"{DEFAULT_ROOT}2")
    if Shape.NESTED_ROOTS in shapes:
        roots.append(roots[-1] + _INNER)
    others = []
    if Shape.SHARED_KEY in shapes:
        others.append(("G1", roots[-1:]))
    elif Shape.SECOND_GROUP in shapes:
        others.append(("G1", ["Software\\Other"]))
    group = "G2" if others else "G1"
    if Shape.SECOND_RESOURCE in shapes:
        others.append((group, ["Software\\Viewed"]))
    layout = [(f"R{n}", *entry) for n, entry in enumerate([*others, (group, roots)], 1)]
    cluster = walk_cluster(layout, names, names[0], platform)
    if Shape.THIRD_NODE in shapes:
        # Instances must begin on one node, and other groups are more of a test on another.
        moved = {group, "G1"} if Shape.SHARED_KEY in shapes else {group}
        groups = (Group(g.name, names[2]) if g.name in moved else g for g in cluster.groups)
        cluster = replace(cluster, groups=tuple(groups))
    return ResetParams(cluster, _own_data(cluster))


def _own_data(cluster: Cluster) -> dict[str, WrittenTree]:
    roots = [root.key for resource in cluster.resources for root in resource.registry_checkpoints]
    return {node: {root: {"v": node} for root in roots} for node in cluster.nodes}


class ShapedBuilder(ProgramBuilder):
    """Builds a program in which the subject has some shapes. It adds what the cluster lacks.

    Attributes:
        shapes: those shapes.
        is_second_time: whether the duties are being repeated.
        waits: whether a capture needs a wait. If not, one would hide a capture that is late.
        companion: another root of the resource, or an empty string.
        others: up to two other resources that have a root.
        _key: where the subject is written to.
        _down: the node that has crashed, until it is needed again.
        _seeding: the index in `calls`, and the node, at which to create what is deleted later.
    """

    def __init__(
        self,
        start: ResetParams,
        operations: Collection[str],
        own_value: WrittenValue | None,
        shapes: Shapes,
        *,
        waits: bool,
        starts_others: bool,
    ) -> None:
        """Take the last resource and its last root as the subject, and start the resource."""
        resources = start.cluster.resources
        # Of equal resources, the base class takes the first.
        backwards = replace(start.cluster, resources=resources[::-1])
        super().__init__(replace(start, cluster=backwards), operations, own_value)
        self.start = replace(start, registry={}) if Shape.NO_COPY in shapes else start
        self.shapes = shapes
        self.is_second_time = False
        self.waits = waits
        others = [r for r in resources if r.name != self.name and r.registry_checkpoints]
        self.others = others[-2:]
        self._down = ""
        roots = next(r.registry_checkpoints for r in resources if r.name == self.name)
        self._keys = [root.key for root in roots] or self._keys
        for other in self.others if starts_others else ():
            self.call("online", other.name)
        self._set_up_roots()
        self.root = self._keys[-1]
        self.companion = self._keys[0] if self._keys[1:] else ""
        self._key = self.root + (_DEEP if Shape.DEEP_SUBKEY in shapes else "")
        if Shape.THIRD_NODE in shapes and self.owner not in self._hosts[2:]:
            self.move_to(self._hosts[-1])
        self.call("online", self.name)
        self._seeding = len(self.calls), self.owner
        if shapes & {Shape.DELETED_VALUE, Shape.DELETED_KEY}:
            self.call("wait")

    def _set_up_roots(self) -> None:
        if Shape.RECREATED in self.shapes:  # Its root is an added one too.
            self.delete()
            self.create()
            self.call("online", self.name)
            self._keys = []
            self.add_root(self.root)
        elif Shape.ADDED_ROOT in self.shapes:
            self.call("online", self.name)
            self.add_root(self.second_root)
        if Shape.SECOND_ROOT in self.shapes and not self._keys[1:]:
            self.add_root(self.second_root)
        if Shape.NESTED_ROOTS in self.shapes and not self._keys[-1].endswith(_INNER):
            # Offline, the two copies would differ, and no source says which is restored last.
            self.call("online", self.name)
            self.add_root(self._keys[-1] + _INNER)
            self.call("wait")

    @property
    def sharing(self) -> list[Resource]:
        """The other resources that have the subject's root."""
        return [r for r in self.others if self.root in (c.key for c in r.registry_checkpoints)]

    @property
    def _deletes_keys(self) -> bool:
        """A program with both kinds of deletion has one for each time."""
        is_due = self.is_second_time or Shape.DELETED_VALUE not in self.shapes
        return Shape.DELETED_KEY in self.shapes and is_due

    def change(self) -> None:
        """Make the only change of the subject that a later start has to show, or to undo."""
        if self._deletes_keys:
            self._delete_key()
        elif Shape.DELETED_VALUE in self.shapes:
            self._delete_value()
        else:
            self.write(self.owner, self._key, self._reused_name("v"))

    def _reused_name(self, prefix: str) -> str:
        """Every read asks for every name, so few are used if the data can differ instead."""
        return f"{prefix}{next(self._numbers) % 3}" if self._own_value is None else ""

    def edit(self, *, is_complete: bool = False) -> None:
        """Change every root, where one change cannot hide another. Perhaps delete in both ways."""
        if self._deletes_keys:
            self._delete_key()
        if Shape.DELETED_VALUE in self.shapes and (is_complete or not self._deletes_keys):
            self._delete_value()
        self.spoil()

    def _delete_key(self) -> None:
        key = f"{self._key}\\Gone{next(self._numbers)}"
        self._seed(key, "v")
        self.call("delete_key", self.owner, key)

    def _delete_value(self) -> None:
        name = f"gone{next(self._numbers)}"
        self._seed(self._key, name)
        self.call("delete_value", self.owner, self._key, name)

    def _seed(self, key: str, name: str) -> None:
        """Write a value at the beginning, so that the copy has it when it is deleted."""
        index, node = self._seeding
        self.write(node, key, name)
        self.calls.insert(index, self.calls.pop())

    def spoil(self, node: str = "") -> None:
        """Write what the next start on a node must undo, and beside it what must stay."""
        keys = [*self._keys[:-1], self._key + ("\\Extra" if self._deletes_keys else "")]
        if Shape.SIBLING in self.shapes:
            keys.append(self.third_root)
        name = self._reused_name("x")
        for key in keys:
            self.write(node or self.owner, key, name)

    def spoil_containers(self, node: str = "") -> None:
        """Give every container of the program new keys."""
        for container in self._containers:
            self._generate_keys(node or self.owner, container)

    def probe(self, resource: str = "") -> None:
        """Start the stopped resource over new data, so that every stored copy shows."""
        self.spoil()
        self.spoil_containers()
        self.call("online", resource or self.name)

    def list_containers(self) -> None:
        """Ask for the containers of the resource, which no observation has."""
        if self._containers:
            self.call("checkpoints", self.name)

    def away(self) -> str:
        """Return the other node, which first joins again if it has crashed."""
        if self._down and self.can_call("join"):
            self.call("join", self._down)
            self._down = ""
        return self.owner if self._down else self.other_node

    def move_to(self, node: str) -> None:
        """Move the group."""
        self.owner = node
        self.call("move", self.group, node)

    def fail_over(self) -> None:
        """Crash the owner of the running resource, if another node can take over."""
        target = self.away()
        if self.can_call("crash") and target != self.owner:
            for node in self._hosts:  # The system chooses among them.
                if node != self.owner:
                    self.spoil(node)
            self.spoil_containers(target)
            self.call("crash", self.owner)
            self._down = self.owner
            self.owner = target

    def begin_duty(self) -> None:
        """Bring about the shape that lasts only until the next start.

        That start would hide a root that is not watched after its addition. So a program that
        repeats its duties has the crashes only the second time.
        """
        is_due = self.is_second_time or Shape.SECOND_TIME not in self.shapes
        if Shape.CRASH in self.shapes and is_due:
            self.fail_over()

    def end_without_save(self, *, edits: bool = False) -> None:
        """End the run of the resource so that only a capture has stored its changes, and probe.

        With `edits`, there is time for a wrong capture of the changes after a failure.
        """
        if self.can_call("fail"):
            self.call("fail", self.name)
            if edits:
                self.edit()
                self.call("wait")
            else:
                self.spoil()
        elif self.can_call("crash"):
            home = self.owner
            self.fail_over()
            self.call("online", self.name)
            if self.away() == home:
                self.move_to(home)
        else:  # This shows the capture only if a stop saves nothing.
            self.call("offline", self.name)
            self.spoil()
        self.call("online", self.name)

    def restore_database(self) -> None:
        """Restore the backup on the owner, and probe."""
        self.away()
        self.restore()
        self.list_containers()
        self.probe()
