"""A random walk that chooses its calls from the state of the cluster.

`CheckpointMachine` and `conform` both use it. A step has three parts:

1. A *situation*: usually the resource is online, and sometimes it is offline, failed, or without
   its checkpoint.
2. An *edit* of the registry, usually below a root on the owner (see `walk_edits`).
3. An *exit*, which makes the cluster restore the tree. An orderly move saves the tree first and so
   hides a missed capture. Most exits therefore wait, and then crash the owner or fail the resource.

Each walk switches a random subset of these off (swarm testing). All randomness comes in as bytes
of a fixed length, so what is drawn never depends on what the system under test did.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from random import Random
from typing import Final, TypeVar

from clusckpt.core.names import fold
from clusckpt.files.trace_line import status_number
from clusckpt.testkit.conformance.checked_run import CheckedRun
from clusckpt.testkit.conformance.walk_edits import (
    EDITS,
    Bursts,
    Choices,
    Editor,
    Tree,
    is_under,
    one_in,
    pick,
)
from clusckpt.testkit.systems.objects import method_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.register import RuleID

_T = TypeVar("_T")

CALLS_PER_WALK: Final = 60
STEP_BYTES: Final = len(Choices._fields)
DEFAULT_ROOT: Final = "Software\\App"

WALK_RULES: Final = frozenset(
    {
        *(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE, RuleID.KB_CAPTURE_AT_ADD),
        *(RuleID.RESTORE_BEFORE_ONLINE, RuleID.KB_RESTORE_AT_ONLINE, RuleID.TREE_REPLACED),
        *(RuleID.OFFLINE_OVERWRITTEN, RuleID.KB_SAVE_AT_OFFLINE, RuleID.INSTANCES),
        *(RuleID.MOVE_GROUP, RuleID.FAILOVER),
    }
)
"""The rules that walks are aimed at."""


class _Cluster:
    """The state of the cluster, as far as the calls and observations of a run show it."""

    def __init__(self, run: CheckedRun) -> None:
        self._run, self._read = run, 0
        cluster = run.program.start.cluster
        self.nodes = cluster.nodes
        self.down: list[str] = []
        self.online: set[str] = set()
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.owners = {group.name: group.owner or self.nodes[0] for group in cluster.groups}
        self.roots = {
            resource.name: [root.key for root in resource.registry_checkpoints]
            for resource in cluster.resources
        }

    @property
    def up(self) -> list[str]:
        return [node for node in self.nodes if node not in self.down]

    def update(self) -> None:
        """Read the lines that are new, including those of calls that the walk did not choose."""
        for line in self._run.lines[self._read :]:
            if line.returned is None or status_number(line.returned) in {0, 997}:
                self._apply(line)
            seen = line.observed or Observation()
            self.owners |= seen.owners
            self.online -= seen.states.keys()
            self.online |= {name for name, state in seen.states.items() if state == "Online"}
        self._read = len(self._run.lines)

    def _apply(self, line: TraceLine) -> None:
        match event := line.event:
            case events.OnlineClusterResource():
                self.online.add(event.resource)
            case events.OfflineClusterResource() | events.FailClusterResource():
                self.online.discard(event.resource)
            case events.MoveClusterGroup(group=group, node=str(node)):
                self.owners[group] = node
            case events.NodeJoin(node=node) if node in self.down:
                self.down.remove(node)
            case events.NodeCrash(node=node):
                self.down.append(node)
                if len(self.up) == 1:
                    self.owners = dict.fromkeys(self.owners, self.up[0])
            case events.ClusterResourceControl(input=str(key)) if event.resource in self.roots:
                others = [root for root in self.roots[event.resource] if fold(root) != fold(key)]
                changed = {"add_checkpoint": [*others, key], "remove_checkpoint": others}
                self.roots[event.resource] = changed.get(
                    method_of(event), self.roots[event.resource]
                )


class Walk:
    """Generates the steps of one run. The caller makes each burst of calls before the next one."""

    def __init__(self, run: CheckedRun, operations: Collection[str], swarm: bytes) -> None:
        """Start on a run.

        Args:
            run: the run that receives the calls.
            operations: the methods that the system has, named as in `objects.OPERATIONS`.
            swarm: `SWARM_BYTES` random bytes. Zeros leave everything switched on.
        """
        self._cluster, self._operations = _Cluster(run), operations
        self._cluster.update()
        is_off = iter([one_in(3, byte) for byte in swarm])
        self._one_value = next(is_off)

        def enabled(weights: Mapping[_T, int]) -> list[_T]:
            kept = [item for item in weights if not next(is_off) or item in _ALWAYS_ON]
            return [item for item in kept for _ in range(weights[item])]

        self._situations, self._edits = enabled(_SITUATIONS), enabled(EDITS)
        self._exits = enabled(_EXITS)
        cluster, registry = self._cluster, run.program.start.registry
        self._tree = Tree(
            {
                key: values
                for resource, roots in cluster.roots.items()
                for key, values in registry.get(
                    cluster.owners[cluster.groups[resource]], {}
                ).items()
                if any(is_under(root, key) for root in roots)
            }
        )
        self._known_roots = [root for roots in cluster.roots.values() for root in roots]
        resources = sorted(cluster.roots, key=lambda name: not cluster.roots[name])
        self._resource = next(iter(resources), "")
        self._root = next(iter(self._known_roots), DEFAULT_ROOT)
        self._steps = 0
        self._choices = Choices(*bytes(STEP_BYTES))
        self._only_value: WrittenValue | None = None
        self._edited_node: str | None = None

    def step(self, choices: bytes, only_value: WrittenValue | None = None) -> Bursts:
        """Yield the calls of one step, given `STEP_BYTES` random bytes.

        With `only_value`, the step writes that value or earlier ones, and invents no data.
        """
        self._choices, self._only_value = Choices(*choices), only_value
        self._steps += 1
        self._cluster.update()
        for burst in self._calls() if self._resource else ():
            if supported := [event for event in burst if method_of(event) in self._operations]:
                yield supported
                self._cluster.update()

    def _calls(self) -> Bursts:
        cluster, focus = self._cluster, self._choices.focus
        if one_in(4, focus):
            self._resource = pick([*cluster.roots], focus * 4 % 256)
            self._root = pick(cluster.roots[self._resource] or [self._root], focus * 32 % 256)
        if cluster.down and one_in(4, self._choices.node * 4 % 256):
            yield [events.NodeJoin(cluster.down[0])]
        yield from self._find_owner()
        yield from pick(self._situations, self._choices.situation)(self)

    @property
    def _group(self) -> str:
        return self._cluster.groups[self._resource]

    @property
    def _owner(self) -> str:
        return self._cluster.owners[self._group]

    def _find_owner(self) -> Bursts:
        """If a failover was not observed, move the group to where it may be already."""
        if self._owner in self._cluster.down and self._cluster.up:
            yield [events.MoveClusterGroup(self._group, self._pick_node(self._cluster.up))]

    def _pick_node(self, nodes: Sequence[str]) -> str:
        return pick(nodes, self._choices.node)

    def _start(self) -> Bursts:
        if self._resource not in self._cluster.online:
            yield from self._find_owner()
            yield [events.OnlineClusterResource(self._resource)]

    def _stop(self) -> Bursts:
        if self._resource in self._cluster.online:
            yield [events.OfflineClusterResource(self._resource)]

    def _edit(self, node: str, *, lasts: bool) -> Bursts:
        """Edit the registry of a node. An edit that `lasts` should survive the next restore."""
        editor = Editor(
            self._tree,
            node,
            self._root,
            self._choices,
            serial=self._steps,
            only_value=self._only_value,
            one_value=self._one_value,
        )
        has_changed = False
        for burst in pick(self._edits, self._choices.edit)(editor):
            # The scenarios delete roots, where the readings differ.
            calls = [event for event in burst if not self._deletes_a_root(event)]
            for event in calls if lasts else ():
                self._tree.apply(event)
            has_changed = True
            yield calls
        if has_changed and not one_in(5, self._choices.hurry):
            yield [events.CaptureDelayPasses()]

    def _deletes_a_root(self, event: AnyEvent) -> bool:
        return isinstance(event, events.RegDeleteTree) and any(
            is_under(event.key, root) for root in self._known_roots
        )

    def _exit(self) -> Bursts:
        yield from pick(self._exits, self._choices.exit)(self)

    def _list(self, verb: str) -> Bursts:
        code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
        listed = fold(self._root) in map(fold, self._cluster.roots[self._resource])
        if listed is (verb == "DELETE"):
            yield from self._find_owner()
            spelled = self._root.upper() if self._root.isascii() else self._root
            key = spelled if listed and one_in(6, self._choices.name) else self._root
            yield [events.ClusterResourceControl(self._resource, code, key)]

    # Situations

    def while_online(self) -> Bursts:
        """Edit on the owner while the resource is online."""
        yield from self._list("ADD")
        yield from self._start()
        yield from self._edit(self._owner, lasts=True)
        yield from self._exit()
        yield from self._start()

    def on_another_node(self) -> Bursts:
        """Edit on a node that does not own the group, which is then the target of a move."""
        yield from self._start()
        if others := [node for node in self._cluster.up if node != self._owner]:
            self._edited_node = self._pick_node(others)
            yield from self._edit(self._edited_node, lasts=False)
        yield from self._exit()
        yield from self._start()

    def while_offline(self) -> Bursts:
        """Edit on the owner while the resource is offline."""
        yield from self._stop()
        yield from self._edit_then_start()

    def while_failed(self) -> Bursts:
        """Edit on the owner after the resource has failed."""
        yield from self._start()
        yield from self.fail()
        yield from self._edit_then_start()

    def _edit_then_start(self) -> Bursts:
        yield from self._edit(self._owner, lasts=self._resource in self._cluster.online)
        if one_in(2, self._choices.hurry * 2 % 256):
            yield from self._exit()
        yield from self._start()

    def while_removed(self) -> Bursts:
        """Remove the checkpoint and edit. Add it again now, or leave that to a later step."""
        detail = self._choices.hurry * 4 % 256
        yield from self._stop() if one_in(2, detail) else self._start()
        yield from self._list("DELETE")
        yield from self._edit(self._owner, lasts=True)
        if one_in(2, detail * 2 % 256):
            yield from self._list("ADD")
        yield from self._exit()
        yield from self._start()

    def with_new_root(self) -> Bursts:
        """Add a second root, whose name begins like the first one's, or return to the first."""
        first = next(iter(self._known_roots), DEFAULT_ROOT)
        if "add_checkpoint" in self._operations:
            self._root = first if self._root == f"{first}2" else f"{first}2"
        if fold(self._root) not in self._tree.keys:
            value = self._steps if self._only_value is None else self._only_value
            self._tree.apply(write := events.RegSetValueEx(self._owner, self._root, "Port", value))
            yield [write]
        yield from self.while_online()

    # Exits

    def stay(self) -> Bursts:
        """Let changes accumulate."""
        yield from ()

    def fail(self) -> Bursts:
        """Fail the resource, which saves nothing."""
        if self._resource in self._cluster.online:
            yield [events.FailClusterResource(self._resource)]

    def crash_owner(self) -> Bursts:
        """Crash the owner, which saves nothing."""
        yield from self._crash(self._owner)

    def crash_another_node(self) -> Bursts:
        """Crash a node that does not own the group, so that it misses the next changes."""
        if others := [node for node in self._cluster.up if node != self._owner]:
            yield from self._crash(self._pick_node(others))

    def _crash(self, node: str) -> Bursts:
        if len(self._cluster.up) == 1 and self._cluster.down:
            yield [events.NodeJoin(self._pick_node(self._cluster.down))]
        if len(self._cluster.up) > 1:
            yield [events.NodeCrash(node)]

    def move(self) -> Bursts:
        """Move the group. A node that is down joins first, as before a failback."""
        others = [node for node in self._cluster.nodes if node != self._owner] or [self._owner]
        edited, self._edited_node = self._edited_node, None
        target = edited if edited and edited in others else self._pick_node(others)
        if target in self._cluster.down:
            yield [events.NodeJoin(target)]
        yield [events.MoveClusterGroup(self._group, target)]

    def restart(self) -> Bursts:
        """Take the resource offline; the step ends by bringing it online again."""
        yield from self._stop()

    def repeat_request(self) -> Bursts:
        """Make a request that has nothing to do."""
        if one_in(3, self._choices.node):
            yield [events.MoveClusterGroup(self._group, self._owner)]
        elif self._resource in self._cluster.online:
            yield [events.OnlineClusterResource(self._resource)]
        else:
            yield [events.OfflineClusterResource(self._resource)]


_Part = Callable[[Walk], Bursts]
_SITUATIONS: Final[Mapping[_Part, int]] = {
    Walk.while_online: 20,
    Walk.while_offline: 3,
    Walk.on_another_node: 2,
    Walk.while_failed: 2,
    Walk.while_removed: 3,
    Walk.with_new_root: 1,
}
_EXITS: Final[Mapping[_Part, int]] = {
    Walk.stay: 2,
    Walk.move: 5,
    Walk.crash_owner: 7,
    Walk.fail: 4,
    Walk.restart: 2,
    Walk.crash_another_node: 1,
    Walk.repeat_request: 1,
}
_ALWAYS_ON: Final = (Walk.while_online, Editor.write, Walk.move)

SWARM_BYTES: Final = 1 + len(_SITUATIONS) + len(EDITS) + len(_EXITS)


def random_walk(run: CheckedRun, operations: Collection[str], random: Random) -> Bursts:
    """Yield the calls of a walk that stops after the step in which it reaches `CALLS_PER_WALK`."""
    walk = Walk(run, operations, random.randbytes(SWARM_BYTES))
    for _ in range(CALLS_PER_WALK):
        if len(run.lines) < CALLS_PER_WALK:
            yield from walk.step(random.randbytes(STEP_BYTES))
