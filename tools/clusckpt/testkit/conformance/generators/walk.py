"""A random walk that chooses its calls from the state of the cluster.

`CheckpointMachine` and `conform` both use it. A step has three parts:

1. A *situation*: usually the resource is online, and sometimes it is offline, failed, or without
   its checkpoint.
2. An *edit* of the registry, usually below a root on the owner (see `walk_edits`). It often has
   a *second edit*: another one, or the same one on a similar name or in another root. Many restores
   apply a difference, so the group often moves just before the edit, and then moves back.
3. An *exit*, which makes the cluster restore the tree. An orderly move saves the tree first and so
   hides a missed capture. Most exits therefore wait, and then crash the owner or fail the resource.

Around its edit or before its exit, a step may open, deny or release a key (see `walk_blocks`).
Before its situation and its exit, it may change the configuration (see `walk_features`).

Each walk switches a random subset of these off (swarm testing). All randomness comes in as bytes
of a fixed length, so what is drawn never depends on what the system under test did.
"""

from collections.abc import Callable, Collection, Generator, Iterable, Mapping, Sequence
from functools import partial
from itertools import chain, permutations
from random import Random
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.execution.walk_state import KnownCluster, Tree
from clusckpt.testkit.conformance.generators.walk_blocks import MAX_BLOCKS, Blocker
from clusckpt.testkit.conformance.generators.walk_edits import (
    EDITS,
    WAIT,
    Bursts,
    Choices,
    Editor,
    moved,
    one_in,
    other_case,
    pick,
    split_edit,
)
from clusckpt.testkit.conformance.generators.walk_features import Reconfigurer
from clusckpt.testkit.conformance.programs.alphabets import draw_key_name
from clusckpt.testkit.systems.methods import method_of
from clusckpt_model.names import SEPARATOR, fold, is_under, parse_path
from clusckpt_model.registry import key_fits, value_name_fits
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.register import RuleID

_Pair = tuple[str, str]
_Burst = Sequence[AnyEvent]
_Edit = tuple[list[_Burst], list[_Burst]]
"""The calls that prepare an edit, ending with a wait, and those of the change itself."""

_MAX_ROOTS: Final = 4
_MAX_SHARED_BURST: Final = 3
"""Where roots overlap, each pending write multiplies the states that the oracle follows."""

_MAX_LEVELS: Final = 24
"""One call can create 32 levels of keys, and a key prefix can add 8."""

CALLS_PER_WALK: Final = 50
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


class Walk:
    """Generates the steps of one run. The caller makes each burst of calls before the next one."""

    def __init__(self, run: CheckedRun, operations: Collection[str], swarm: bytes) -> None:
        """Start on a run.

        Args:
            run: the run that receives the calls.
            operations: the methods that the system has, named as in `methods.ALL_OPERATIONS`.
            swarm: `SWARM_BYTES` random bytes. Zeros leave everything switched on.
        """
        self._run = run
        self._read = 0
        self._operations = operations
        self._cluster = KnownCluster(run.program.start.cluster)
        self._update()
        is_off = iter([one_in(3, byte) for byte in swarm])
        self._one_value = next(is_off)
        self._keeps_roots_equal = all([next(is_off), next(is_off)])

        def enabled[T](weights: Mapping[T, int]) -> list[T]:
            kept = [item for item in weights if not next(is_off) or item in _ALWAYS_ON]
            return [item for item in kept for _ in range(weights[item])]

        self._situations = enabled(_SITUATIONS)
        self._edits = enabled(EDITS)
        self._exits = enabled(_EXITS)
        self._second_edits = enabled(_SECOND_EDITS)
        cluster = self._cluster
        registry = run.program.start.registry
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
        # A blocked restore need not happen, which hides other bugs, so half of the walks have none.
        blocks_with = () if one_in(2, swarm[0] * 128 % 256) else operations
        self._blocker = Blocker(cluster, self._tree, blocks_with)
        # A deletion or a restore discards a wrong copy too, so half of the walks have neither.
        reconfigures_with = operations if one_in(2, swarm[1] * 128 % 256) else ()
        self._reconfigurer = Reconfigurer(cluster, reconfigures_with)
        self._pairs = [(name, root) for name, roots in cluster.roots.items() for root in roots]
        self._pairs += [
            (name, self._first_root) for name in cluster.roots if not cluster.roots[name]
        ]
        """Each resource with each root that it has, had or is going to get."""
        self._resource, self._root = next(iter(self._pairs), ("", DEFAULT_ROOT))
        self._has_several_roots = sum(map(len, cluster.roots.values())) > 1
        self._serial = 0
        self._choices = Choices(*bytes(STEP_BYTES))
        self._random = Random(0)  # noqa: S311 - not used for security
        self._only_value: WrittenValue | None = None
        self._next_target: str | None = None
        """Where the next move goes, if a restore there has something to overcome.

        That is the node that the group has just left, which has an older tree, or one on which the
        walk has edited or blocked a key. A move clears it.
        """
        self._must_crash = False

    @property
    def _first_root(self) -> str:
        return next(chain(*self._cluster.roots.values()), DEFAULT_ROOT)

    def step(self, choices: bytes, only_value: WrittenValue | None = None) -> Bursts:
        """Yield the calls of one step, given `STEP_BYTES` random bytes.

        With `only_value`, the step writes that value or earlier ones, and invents no data.
        """
        self._choices = Choices(*choices)
        self._only_value = only_value
        self._random.seed(~self._choices.seed)
        self._update()
        if self._resource:
            for burst in self._calls():
                if supported := [event for event in burst if self._can_call(event)]:
                    yield supported
                    self._update()

    def _update(self) -> None:
        """Read the lines that are new, including those of calls that the walk did not choose."""
        for line in self._run.lines[self._read :]:
            self._cluster.follow(line)
        self._read = len(self._run.lines)

    def _can_call(self, event: AnyEvent) -> bool:
        """Leave out a call that must fail, because a changed name has grown past a limit."""
        if isinstance(event, events.KeyEvent):
            path = parse_path(event.key)
            fits = key_fits(path) and value_name_fits(getattr(event, "name", ""))
            if not fits or len(path) > _MAX_LEVELS:
                return False
        return method_of(event) in self._operations

    def _calls(self) -> Bursts:
        cluster = self._cluster
        focus = self._choices.focus
        if one_in(3, focus):
            self._resource, self._root = pick(self._pairs, focus * 3 % 256)
        if cluster.down and one_in(4, self._choices.node * 4 % 256):
            yield [events.NodeJoin(cluster.down[0])]
        yield from self._find_owner()
        if not self._serial and not self._root.replace(SEPARATOR, "").isalnum():
            # A restore or a capture may confuse an unusual root with its neighbours.
            yield from self._edit_registry(
                self._editor(self._root, self._choices).write_beside_root()
            )
        yield from self._reconfigure("situation")
        yield from pick(self._situations, self._choices.situation)(self)

    def _reconfigure(self, moment: str) -> Bursts:
        seed = f"{self._choices} {moment}"
        for call in self._reconfigurer.calls(seed, self._resource, self._root):
            yield [call]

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

    def _partner(self) -> _Pair | None:
        """Choose another root, or the same root of another resource."""
        others = [pair for pair in self._pairs if pair != (self._resource, self._root)]
        return pick(others, self._choices.focus * 16 % 256) if others else None

    def _focused(self, pair: _Pair, part: _Part) -> Bursts:
        """Apply a part of a step to another resource and root."""
        own = self._resource, self._root
        self._resource, self._root = pair
        yield from part(self)
        self._resource, self._root = own

    def _editor(self, root: str, choices: Choices, *, one_value: bool = False) -> Editor:
        self._serial += 1
        return Editor(
            self._tree,
            root,
            choices,
            serial=self._serial,
            only_value=self._only_value,
            one_value=one_value or self._one_value,
        )

    def _other_edit(self, root: str, *, one_value: bool = False) -> _Edit:
        choices = Choices(*self._random.randbytes(STEP_BYTES))._replace(drawn=self._choices.drawn)
        editor = self._editor(root, choices, one_value=one_value)
        return split_edit(pick(self._edits, choices.edit)(editor))

    def _prepared(self) -> Generator[Sequence[AnyEvent], None, list[_Burst]]:
        """Prepare an edit and any second one on the owner, and return the change itself.

        In place of a node, a call names the resource on whose owner it is made, if not this one.
        """
        second_edit = pick(self._second_edits, self._choices.second_edit)
        own = (self._resource, self._root)
        if self._keeps_roots_equal:
            second_edit = "equal roots"
        other = (second_edit.endswith("roots") and self._partner()) or own
        editor = self._editor(self._root, self._choices)
        before, change = split_edit(pick(self._edits, self._choices.edit)(editor))
        more: _Edit = [], []
        if other != own:
            yield from self._focused(other, Walk._ready)
        if second_edit == "used again":
            yield from self._edit_registry([*before, *change, WAIT])
            before, change = self._other_edit(self._root, one_value=True)
        elif second_edit in {"pair", "two roots"}:
            more = self._other_edit(other[1])
        elif second_edit != "alone":
            is_twin = other == own
            copy = editor.twin() if is_twin else partial(moved, source=self._root, target=other[1])
            before = before or [*editor.prepare()]
            # Either both are changed alike, or the twin must stay as it is.
            is_alike = self._random.random() < (0.9 if self._keeps_roots_equal else 0.5)
            more = _copied(before, copy), _copied(change, copy) if is_alike else []
        address = partial(_on_node, node=other[0])
        more = _copied(more[0], address), _copied(more[1], address)
        if preparation := [*before[:-1], *more[0][:-1]]:
            yield from self._edit_registry([*preparation, WAIT])
        return [*change, *more[1]] if self._random.getrandbits(1) else [*more[1], *change]

    def _edit_registry(
        self, bursts: Iterable[_Burst], node: str = "", *, is_captured: bool = True
    ) -> Bursts:
        """Edit the registry of a node, by default the owner's.

        Only an edit that `is_captured` enters the walk's tree, because a restore undoes any other.
        """
        for burst in bursts:
            # The scenarios delete roots, where the readings differ.
            calls = [event for event in burst if not self._deletes_a_root(event)]
            if self._has_overlap:
                calls = calls[:_MAX_SHARED_BURST]
            if is_captured:
                for event in calls:
                    self._tree.apply(event)
            yield [_on_node(event, node or self._owner_for(event)) for event in calls]

    def _owner_for(self, event: AnyEvent) -> str:
        cluster = self._cluster
        owner = cluster.owners[cluster.groups[getattr(event, "node", "") or self._resource]]
        return owner if owner in cluster.up else self._owner

    def _block(self, change: Iterable[_Burst] = ()) -> Bursts:
        """Open, deny or release a key, and aim the step's exit at the effect of that."""
        if self._owner in self._cluster.down:
            return
        random = Random(f"{self._choices.seed} {bool(change)}")  # noqa: S311 - not used for security
        near = [event.key for event in chain(*change) if isinstance(event, events.RegistryWrite)]
        value = self._serial if self._only_value is None else self._only_value
        calls = self._blocker.release(random)
        if not calls and len(self._cluster.blocks) < (1 if self._has_overlap else MAX_BLOCKS):
            calls = self._blocker.block(random, self._owner, self._root, near, value)
        for call in calls:
            if (node := getattr(call, "node", "")) == self._owner:
                self._tree.apply(call)
                # Only a restore elsewhere must succeed, and only a crash saves nothing before it.
                self._must_crash = "crash" in self._operations and bool(random.getrandbits(1))
            else:
                self._next_target = node
            yield [call]

    def _change(
        self, change: Sequence[_Burst], node: str = "", *, is_captured: bool = True
    ) -> Bursts:
        moment = pick(("never", "never", "before", "after"), self._choices.focus * 64 % 256)
        yield from self._block(change) if moment == "before" else ()
        yield from self._edit_registry(change, node, is_captured=is_captured)
        yield from self._block(change) if moment == "after" else ()
        if is_captured and one_in(3, self._choices.timing * 8 % 256) and _has_deletion(change):
            # The first write recreates what was deleted, and the second must be noticed there.
            for _ in range(2):
                editor = self._editor(self._root, self._choices, one_value=True)
                yield from self._edit_registry([WAIT, *editor.write_number()], node)
        if change and not one_in(5, self._choices.timing):
            yield WAIT

    def _hand_over(self) -> Bursts:
        """Sometimes move, so that another node has the tree as it is now."""
        if one_in(3, self._choices.handover):
            left = self._owner
            yield from self.move()
            self._next_target = left

    @property
    def _has_overlap(self) -> bool:
        return any(
            is_under(outer, inner) for (_, outer), (_, inner) in permutations(self._pairs, 2)
        )

    def _deletes_a_root(self, event: AnyEvent) -> bool:
        return isinstance(event, events.RegDeleteTree) and any(
            is_under(event.key, root) for _, root in self._pairs
        )

    def _ready(self) -> Bursts:
        yield from self._list("ADD")
        yield from self._start()

    def _exit(self) -> Bursts:
        yield from self._reconfigure("exit")
        yield from self._block() if one_in(3, self._choices.node * 96 % 256) else ()
        goes_back = self._next_target and one_in(2, self._choices.handover * 16 % 256)
        leave = Walk.move if goes_back else pick(self._exits, self._choices.exit)
        yield from (Walk.crash_owner if self._must_crash else leave)(self)
        self._must_crash = False
        yield from self._start()
        # Only a restore of the other root shows what was captured there.
        partner = self._partner()
        if partner and partner[0] != self._resource and one_in(3, self._choices.exit * 16 % 256):
            yield from self._focused(partner, Walk._find_owner)
            yield from self._focused(partner, self._random.choice(self._exits))
            yield from self._focused(partner, Walk._start)

    def _list(self, verb: str) -> Bursts:
        code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
        listed = fold(self._root) in map(fold, self._cluster.roots[self._resource])
        if listed is (verb == "DELETE"):
            yield from self._find_owner()
            key = other_case(self._root) if listed and one_in(6, self._choices.name) else self._root
            yield [events.ClusterResourceControl(self._resource, code, key)]

    # Situations

    def while_online(self) -> Bursts:
        """Edit on the owner while the resource is online."""
        yield from self._ready()
        change = yield from self._prepared()
        yield from self._hand_over()
        yield from self._change(change)
        yield from self._exit()

    def on_another_node(self) -> Bursts:
        """Edit on a node that does not own the group, which is then the target of a move."""
        yield from self._start()
        change = yield from self._prepared()
        yield from self._hand_over()
        if others := [node for node in self._cluster.up if node != self._owner]:
            self._next_target = self._target_among(others)
            yield from self._change(change, self._next_target, is_captured=False)
        yield from self._exit()

    def while_offline(self) -> Bursts:
        """Edit on the owner while the resource is offline."""
        yield from self._while_stopped(self._stop)

    def while_failed(self) -> Bursts:
        """Edit on the owner after the resource has failed."""
        yield from self._while_stopped(self.fail)

    def _while_stopped(self, stop: Callable[[], Bursts]) -> Bursts:
        if stop == self.fail or self._serial:  # the first edit may precede the first start
            yield from self._start()
        change = yield from self._prepared()
        yield from stop()
        yield from self._change(change, is_captured=self._resource in self._cluster.online)
        yield from self._exit() if one_in(2, self._choices.timing * 2 % 256) else self._start()

    def while_removed(self) -> Bursts:
        """Remove the checkpoint and edit. Add it again now, or leave that to a later step."""
        detail = self._choices.timing * 4 % 256
        yield from self._start()
        change = yield from self._prepared()
        yield from self._stop() if one_in(2, detail) else ()
        yield from self._list("DELETE")
        yield from self._change(change)
        if one_in(2, detail * 2 % 256):
            yield from self._list("ADD")
            if one_in(2, detail * 4 % 256):
                yield from self._start()
                yield from self._change([*self._editor(self._root, self._choices).write()])
        yield from self._exit()

    def without_other_root(self) -> Bursts:
        """Remove another checkpoint, often before or just after an edit of this root."""
        partner = self._partner()
        removal = self._focused(partner, partial(Walk._list, verb="DELETE")) if partner else ()
        yield from self._ready()
        change = (yield from self._prepared()) if one_in(2, self._choices.timing) else []
        yield from removal if one_in(2, self._choices.handover) else ()
        yield from self._edit_registry(change)
        yield from removal  # exhausted, if it came before the edit
        yield WAIT if change else ()
        yield from self._exit()

    def with_new_root(self) -> Bursts:
        """Add a root beside the first one. If there are several, it may overlap one of them."""
        first = self._pairs[0][1]
        roots = [f"{first}2"]
        if self._has_several_roots:
            drawn = f"{first} later\\{draw_key_name(self._random)}"
            roots += [drawn, drawn, f"{first}\\Sub", self._pairs[-1][1]]
        if "add_checkpoint" in self._operations and len(self._pairs) < _MAX_ROOTS:
            self._root = pick(roots, self._choices.handover * 16 % 256)
            self._pairs = [*dict.fromkeys([*self._pairs, (self._resource, self._root)])]
        value = self._serial if self._only_value is None else self._only_value
        yield from self._edit_registry(
            [[events.RegSetValueEx("", self._root, "Port", value)]], self._owner
        )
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
        target = self._target_among(others)
        self._next_target = None
        if target in self._cluster.down:
            yield [events.NodeJoin(target)]
        yield [events.MoveClusterGroup(self._group, target)]

    def _target_among(self, nodes: Sequence[str]) -> str:
        if self._next_target and self._next_target in nodes:
            return self._next_target
        return self._pick_node(nodes)

    def restart(self) -> Bursts:
        """Take the resource offline; the step ends by bringing it online again."""
        yield from self._stop()

    def repeat_request(self) -> Bursts:
        """Ask for the state or the owner that the resource already has."""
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
    Walk.without_other_root: 2,
}
_SECOND_EDITS: Final = {
    "alone": 7,
    "pair": 2,
    "used again": 2,
    "twin": 4,
    "two roots": 2,
    "equal roots": 2,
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
_ALWAYS_ON: Final = (Walk.while_online, Editor.write, Walk.move, "alone")

SWARM_BYTES: Final = 3 + len(_SITUATIONS) + len(EDITS) + len(_EXITS) + len(_SECOND_EDITS)


def _has_deletion(bursts: Iterable[_Burst]) -> bool:
    kinds = events.RegDeleteTree | events.RegDeleteValue
    return any(isinstance(event, kinds) for event in chain(*bursts))


def _on_node(event: AnyEvent, node: str) -> AnyEvent:
    return replace(event, node=node) if isinstance(event, events.RegistryWrite) else event


def _copied(bursts: Iterable[_Burst], copy: Callable[[AnyEvent], AnyEvent]) -> list[_Burst]:
    return [[*map(copy, burst)] for burst in bursts]


def random_walk(run: CheckedRun, operations: Collection[str], random: Random) -> Bursts:
    """Yield the calls of a walk that stops after the step in which it reaches `CALLS_PER_WALK`."""
    walk = Walk(run, operations, random.randbytes(SWARM_BYTES))
    for _ in range(CALLS_PER_WALK):
        if len(run.lines) < CALLS_PER_WALK:
            yield from walk.step(random.randbytes(STEP_BYTES))
