"""Swarm testing: each program enables a few features, chosen to cover every pair of them.

A feature changes the cluster, the way that data is written, or adds an operation. After each
operation the program writes again, so that a watcher which the operation broke is noticed.

A pair counts as covered if both features were in effect at a write, and that write or a later one
was observed in a stored copy or on another node.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from enum import StrEnum
from itertools import combinations, count
from random import Random
from typing import Final

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.execution.transfers import transfers
from clusckpt.testkit.conformance.execution.walk_state import Block
from clusckpt.testkit.conformance.generators.clusters import node_names
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt_model.names import fold, join_path, parse_path
from clusckpt_model.registry import canonical
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Capabilities, ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
    View,
)
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenTree


class Feature(StrEnum):
    """Something that an implementation may get wrong only together with something else."""

    VIEW_32 = "32-bit view"
    ADDED_ONLINE = "added while online"
    NESTED = "nested roots"
    SHARED = "shared key"
    DEPENDENCY = "dependency"
    MANY_ROOTS = "many roots"
    LARGE_TREE = "large tree"
    CONTAINER = "key container"
    BURST = "burst of writes"
    OTHER_CASE = "other letter case"
    SUBKEY = "new subkey"
    DELETION = "deletion"
    TWICE = "done twice"
    MOVE = "move"
    OFFLINE_EDIT = "offline edit"
    FAILURE = "resource failure"
    CRASH = "crash and rejoin"
    READD = "removed and added"
    RECREATE = "resource recreated"
    BACKUP = "backup and restore"
    QUORUM_FULL = "quorum full"
    QUORUM_LOST = "quorum lost"
    OPEN_KEY = "open handle"
    DENIED_KEY = "access denied"
    LOST_COPY = "lost copy"


_CODE: Final = "ClusterResourceControl"
NEEDS: Final[Mapping[Feature, set[str]]] = {
    Feature.VIEW_32: {_CODE},
    Feature.ADDED_ONLINE: {_CODE},
    Feature.CONTAINER: {_CODE, "CryptGenKey"},
    Feature.DELETION: {"RegDeleteValue", "RegDeleteTree"},
    Feature.MOVE: {"MoveClusterGroup"},
    Feature.OFFLINE_EDIT: {"OfflineClusterResource"},
    Feature.FAILURE: {"FailClusterResource"},
    Feature.CRASH: {"NodeCrash", "NodeJoin"},
    Feature.READD: {_CODE},
    Feature.RECREATE: {
        _CODE,
        "OfflineClusterResource",
        "DeleteClusterResource",
        "CreateClusterResource",
    },
    Feature.BACKUP: {"BackupClusterDatabase"},
    Feature.QUORUM_FULL: {"QuorumChange"},
    Feature.QUORUM_LOST: {"QuorumChange", "NodeJoin"},
    Feature.OPEN_KEY: {"RegOpenKeyEx", "RegCloseKey"},
    Feature.DENIED_KEY: {"RegSetKeySecurity"},
    Feature.LOST_COPY: {"LoseStoredCopy"},
}
"""The calls that a feature needs, besides writes and online requests."""

Pair = tuple[Feature, Feature]

PER_PROGRAM: Final = 6
MANY_ROOTS: Final = 66
"""More than the 64 handles that one Windows wait call can watch."""

_BLOCKS: Final = frozenset({Feature.OPEN_KEY, Feature.DENIED_KEY})
_OF_RESOURCES: Final = frozenset(
    {Feature.NESTED, Feature.SHARED, Feature.DEPENDENCY, Feature.MANY_ROOTS, Feature.CONTAINER}
)
"""The features that end when the resources are deleted."""

_ROOT: Final = "Software\\App"
_BOX: Final = "1\\\\Box"


def supported(capabilities: Capabilities) -> list[Feature]:
    """Return the features that an adapter has the calls for."""
    calls = set(capabilities.calls)
    return [
        feature
        for feature in Feature
        if calls >= {"RegSetValueEx", "OnlineClusterResource", *NEEDS.get(feature, ())}
        if feature is not Feature.VIEW_32 or capabilities.platform != "x86"
    ]


def pairs_of(features: Iterable[Feature]) -> set[Pair]:
    """Return every pair of some features, each in alphabetical order."""
    return set(combinations(sorted(features), 2))


def _testable_pairs(features: Collection[Feature]) -> set[Pair]:
    """Return the pairs that features test together. A blocked restore tests no other pair."""
    has_block = not _BLOCKS.isdisjoint(features)
    return {pair for pair in pairs_of(features) if not has_block or not _BLOCKS.isdisjoint(pair)}


class Swarm:
    """Generates programs, and records which pairs of features ran."""

    def __init__(self, capabilities: Capabilities, seed: int) -> None:
        """Start with no pair covered."""
        self._capabilities = capabilities
        self._random = Random(seed)  # noqa: S311 - not used for security
        self._features = supported(capabilities)
        self._untried = pairs_of(self._features)
        self._current: list[Feature] = []
        self._pairs_by_value: dict[int, set[Pair]] = {}
        self.covered: set[Pair] = set()

    @property
    def has_untried_pairs(self) -> bool:
        """Whether another program would add a pair."""
        return bool(self._untried)

    def restart(self) -> None:
        """Cover all pairs again, in other combinations."""
        self._untried = pairs_of(self._features)

    def program(self) -> Program:
        """Return a program for an untried pair, with the features that add most other pairs."""
        chosen = list(self._random.choice(sorted(self._untried)))
        while len(chosen) < min(PER_PROGRAM, len(self._features)):
            present = _testable_pairs(chosen) & self._untried
            others = [feature for feature in self._features if feature not in chosen]
            self._random.shuffle(others)
            tested = {other: _testable_pairs([*chosen, other]) & self._untried for other in others}
            better = [other for other in others if tested[other] > present]
            if not better:
                break
            chosen.append(max(better, key=lambda feature: len(tested[feature])))
        builder = _Builder(chosen, self._capabilities, self._random)
        program = builder.program()
        self._current = chosen
        self._pairs_by_value = builder.pairs_by_value
        self._untried = self._untried.difference(*builder.pairs_by_value.values())
        return program

    def record(self, execution: Execution) -> None:
        """Count the latest program's pairs, except for features that were refused or not judged."""
        if not execution.trace.lines or execution.fault or not execution.judgement.consistent:
            return
        lines = execution.trace.lines
        called = {type(line.event).__name__ for line in lines if has_succeeded(line)}
        refused = " ".join(+execution.unsupported)
        ran = {feature for feature in self._current if NEEDS.get(feature, set()) <= called}
        ran -= {feature for word, feature in _REFUSED_CODES.items() if word in refused}
        if not any(resource.dependencies for resource in execution.program.start.cluster.resources):
            ran.discard(Feature.DEPENDENCY)
        if Feature.VIEW_32 in self._current and "32BIT" in refused:
            # The main root was never added, so the other pairs have to be tried again.
            self._features.remove(Feature.VIEW_32)
            self._untried = (self._untried | pairs_of(ran)) & pairs_of(self._features)
        else:
            ports = (
                transfer.values.get(fold("Port"))
                for transfer in transfers(execution.program.start, lines)
            )
            last = max((port for port in ports if isinstance(port, int)), default=0)
            for value, pairs in self._pairs_by_value.items():
                self.covered |= pairs & pairs_of(ran) if value <= last else set()


_REFUSED_CODES: Final = {
    "CRYPTO": Feature.CONTAINER,
    "DELETE_REGISTRY": Feature.READD,
    "ADD_REGISTRY": Feature.ADDED_ONLINE,
}


class _Builder:
    """Builds one program. R1 is the resource under test; R2 shares its key or depends on it.

    Attributes:
        _features: the features that the program combines.
        _capabilities: what the adapter supports. Calls that it lacks are left out.
        _random: the random number generator, which is shared with the `Swarm`.
        _nodes: the names of all nodes.
        _owner, _other: the expected owner of the group, and the target of the next `move`, which
            swaps the two.
        _view: the registry view of the main root, `_ROOT`.
        _resources: the resource names in random order. R2 exists only if a feature needs it.
        _extra: the additional roots of R1, which it has only with `Feature.MANY_ROOTS`.
        _added_later: whether a control code adds the main root, which R1 then lacks at the start.
        _values: increasing numbers for data, subkey names and the keys of `pairs_by_value`.
        _events: the calls of the program so far.
        _in_effect: the features that count for the next change. An operation counts from its first
            use on, and those in `_OF_RESOURCES` stop counting after `Feature.RECREATE`.
        _blocks: the open handles and denied permissions that are now on a subkey, until `_release`.
    """

    def __init__(
        self, features: Sequence[Feature], capabilities: Capabilities, random: Random
    ) -> None:
        self._features = features
        self._capabilities = capabilities
        self._random = random
        self._nodes = node_names(capabilities.nodes or 2)
        self._owner, self._other = self._nodes[:2]
        self._view: View = "32" if Feature.VIEW_32 in features else "native"
        has_partner = Feature.SHARED in features or Feature.DEPENDENCY in features
        self._resources = ["R1", "R2"] if has_partner else ["R1"]
        random.shuffle(self._resources)  # the first one is the dependent
        many = MANY_ROOTS if Feature.MANY_ROOTS in features else 0
        self._extra = [f"Software\\Other\\K{number:02d}" for number in range(many)]
        self._added_later = Feature.VIEW_32 in features or Feature.ADDED_ONLINE in features
        self._values = count(100)
        self._events: list[AnyEvent] = []
        self._in_effect = {*features} - {*_OPERATIONS, Feature.TWICE}
        self._blocks: list[Block] = []
        self.pairs_by_value: dict[int, set[Pair]] = {}
        """The pairs that a change tests, by a number that only its values and later ones reach."""

    def program(self) -> Program:
        self._set_up()
        self._change()
        operations = [feature for feature in self._features if feature in _OPERATIONS]
        self._random.shuffle(operations)
        # From its operation on, a block stays on a subkey, where the other operations meet it.
        operations.sort(key=lambda feature: feature not in _BLOCKS)
        twice = {Feature.TWICE}.intersection(self._features)
        for feature in operations or [Feature.MOVE] * len(twice):
            self._in_effect |= {feature, *twice}
            for _ in range(2 if twice else 1):
                _OPERATIONS[feature](self)
                self._change()
            self._in_effect -= _OF_RESOURCES if feature is Feature.RECREATE else set()
        if Feature.CONTAINER in self._features or Feature.READD in self._features:
            self._checkpoint_what_was_restored()
        elif self._blocks:  # after a failed restore, captures may wait for one that succeeds
            self.move()
            self._change()
        # An orderly move saves the tree, so only a crash shows a watcher to a black-box adapter.
        if "stored" in self._capabilities.observes or "NodeCrash" not in self._capabilities.calls:
            self.move()
        else:
            self._do(events.NodeCrash(self._owner))
        return Program(self._start(), tuple(self._events))

    def _start(self) -> ResetParams:
        features = self._features
        root = join_path(canonical(parse_path(_ROOT), self._view))
        tree: WrittenTree = {
            key: {"Port": 1} for key in (_ROOT, root, f"{root}\\Sub", *self._extra)
        }
        if Feature.LARGE_TREE in features:
            tree[f"{root}\\Many"] = {f"Item {number}": number for number in range(300)}
            tree[f"{root}\\Text"] = {"Text": "x" * 40_000}
            tree |= {f"{root}\\Wide\\K{number:03d}": {} for number in range(130)}
        own = [*([] if self._added_later else [_ROOT]), *self._extra]
        if Feature.NESTED in features:
            own.append(f"{root}\\Sub")
        # Added later if possible, so that the two copies differ and the order of restores shows.
        shares = Feature.SHARED in features and _CODE not in self._capabilities.calls
        roots = {"R1": own, "R2": [_ROOT] if shares else []}
        dependent = self._resources[0] if Feature.DEPENDENCY in features else None
        resources = tuple(
            Resource(
                name,
                "G1",
                dependencies=tuple(self._resources[1:]) if name == dependent else (),
                registry_checkpoints=tuple(map(RegistryCheckpoint, roots[name])),
            )
            for name in sorted(self._resources)
        )
        cluster = Cluster(
            CLUSTER_FORMAT,
            self._nodes,
            (Group("G1", "N1"),),
            resources,
            platform=self._capabilities.platform or "x64",
        )
        return ResetParams(cluster, {"N1": tree})

    def _do(self, *calls: AnyEvent) -> None:
        self._events += [call for call in calls if type(call).__name__ in self._capabilities.calls]

    def _code(self, code: str, text: str = _ROOT, resource: str = "R1") -> None:
        self._do(events.ClusterResourceControl(resource, f"CLUSCTL_RESOURCE_{code}", text))

    def _add(self, resource: str = "R1") -> None:
        self._code(
            "ADD_REGISTRY_CHECKPOINT" + ("_32BIT" if self._view == "32" else ""), resource=resource
        )

    def _write(self, key: str = _ROOT, name: str = "Port") -> None:
        view: View = "native" if key in self._extra else self._view
        self._do(events.RegSetValueEx(self._owner, key, name, next(self._values), view))

    def _new_keys(self) -> None:
        if Feature.CONTAINER in self._features:
            self._do(events.CryptGenKey(self._owner, _BOX, f"keys {next(self._values)}"))

    def _container(self, verb: str) -> None:
        if Feature.CONTAINER in self._features:
            self._code(f"{verb}_CRYPTO_CHECKPOINT", _BOX)

    def _online(self) -> None:
        self._do(*map(events.OnlineClusterResource, self._resources))

    def _offline(self) -> None:
        self._do(*map(events.OfflineClusterResource, self._resources))

    def _recover(self) -> None:
        """Return to a known owner after the cluster service may have chosen one."""
        self._do(events.MoveClusterGroup("G1", self._owner))
        self._online()

    def _set_up(self) -> None:
        self._new_keys()
        if Feature.ADDED_ONLINE in self._features:
            self._online()
        if self._added_later:
            self._add()
        self._container("ADD")
        if Feature.SHARED in self._features:
            if Feature.ADDED_ONLINE in self._features:
                self._change()
                self._offline()
            self._write()
            self._add("R2")
        self._online()

    def _change(self) -> None:
        """Change data in every enabled way, waiting each time so no later capture hides a miss."""
        features = self._features
        wait = events.CaptureDelayPasses()
        pairs = pairs_of(self._in_effect) & _testable_pairs(features)
        self.pairs_by_value[next(self._values)] = pairs
        self._block_subkeys()
        key = _ROOT + ("\\Sub" if Feature.NESTED in features else "")
        if Feature.SUBKEY in features:
            key += f"\\New{next(self._values)}"
            self._write(key)
            self._do(wait)
        for extra in self._extra[:1] + self._extra[-1:]:
            self._write(extra)
        is_contended = Feature.SHARED in features or Feature.NESTED in features
        for _ in range((2 if is_contended else 5) if Feature.BURST in features else 1):
            self._write(
                *((key.swapcase(), "pORT") if Feature.OTHER_CASE in features else (key, "Port"))
            )
        self._do(wait)
        if Feature.DELETION in features:
            self._write(f"{key}\\Old")
            name = "pORT" if Feature.OTHER_CASE in features else "Port"
            self._do(wait, events.RegDeleteValue(self._owner, f"{key}\\Old", name, self._view))
            self._do(wait, events.RegDeleteTree(self._owner, f"{key}\\Old", self._view), wait)

    def _release(self) -> None:
        self._do(*(block.call(release=True) for block in self._blocks))
        self._blocks = []

    def _block_subkeys(self) -> None:
        """Move the blocks to the owner, and start a resource that they have made fail."""
        self._release()
        for feature in sorted(_BLOCKS & self._in_effect):
            key = join_path(canonical(parse_path(f"{_ROOT}\\Sub"), self._view))
            self._blocks.append(Block(self._owner, key, feature is Feature.DENIED_KEY))
        if self._blocks:
            self._online()
            self._write(f"{_ROOT}\\Sub")
            self._do(*(block.call() for block in self._blocks))

    def _checkpoint_what_was_restored(self) -> None:
        """A restored tree or container must be as usable as one that was created on its node."""
        self.move()
        self._code("DELETE_REGISTRY_CHECKPOINT")
        self._container("DELETE")
        self._add()
        self._container("ADD")
        self._change()

    def move(self) -> None:
        self._owner, self._other = self._other, self._owner
        self._do(events.MoveClusterGroup("G1", self._owner))

    def edit_offline(self) -> None:
        self._offline()
        self._write()
        self._write(name="Offline")
        self._new_keys()
        self._do(events.CaptureDelayPasses())
        self._online()

    def fail(self) -> None:
        if Feature.DEPENDENCY in self._features and self._resources[0] != "R1":
            self._do(events.OfflineClusterResource("R2"))
        self._do(events.FailClusterResource("R1"))
        self._recover()

    def crash(self) -> None:
        self._do(events.NodeCrash(self._owner), events.NodeJoin(self._owner))
        self._recover()

    def readd(self) -> None:
        self._code("DELETE_REGISTRY_CHECKPOINT")
        self._container("DELETE")
        self._write()
        self._new_keys()
        self._add()
        self._container("ADD")

    def recreate(self) -> None:
        self._offline()
        self._do(*map(events.DeleteClusterResource, self._resources))
        self._do(*(events.CreateClusterResource(name, "G1") for name in self._resources))
        self._write()
        self._online()
        self._add()

    def back_up(self) -> None:
        self._do(events.BackupClusterDatabase(BACKUP))
        self._change()
        self._do(events.RestoreClusterDatabase(BACKUP, self._owner, force=True))
        self._do(*(events.NodeJoin(node) for node in self._nodes if node != self._owner))
        self._recover()
        self._change()

    def fill_quorum(self) -> None:
        self._do(events.QuorumChange("full"))
        self._change()
        self._do(events.QuorumChange("online"), events.CaptureDelayPasses())

    def lose_quorum(self) -> None:
        self._do(
            events.QuorumChange("lost"),
            events.QuorumChange("online"),
            *map(events.NodeJoin, self._nodes),
        )
        self._recover()

    def _blocked(self, block: AnyEvent, unblock: AnyEvent) -> None:
        """Start twice while a key is blocked: the first restore must leave the block as it is."""
        self._release()
        for before, after in (([block], []), ([], [unblock])):
            self._offline()
            self._write()
            self._do(*before, events.OnlineClusterResource("R1"), *after)
        self._recover()
        self.edit_offline()

    def open_key(self) -> None:
        place = self._owner, _ROOT, self._view
        self._blocked(events.RegOpenKeyEx(*place), events.RegCloseKey(*place))

    def deny_key(self) -> None:
        self._blocked(
            *(
                events.RegSetKeySecurity(self._owner, _ROOT, writable, self._view)
                for writable in (False, True)
            )
        )

    def lose_copy(self) -> None:
        self._do(events.LoseStoredCopy("R1", _ROOT))
        if self._random.getrandbits(1):
            self._do(events.RecreateCheckpoints("R1"))


_OPERATIONS: Final[Mapping[Feature, Callable[[_Builder], None]]] = {
    Feature.MOVE: _Builder.move,
    Feature.OFFLINE_EDIT: _Builder.edit_offline,
    Feature.FAILURE: _Builder.fail,
    Feature.CRASH: _Builder.crash,
    Feature.READD: _Builder.readd,
    Feature.RECREATE: _Builder.recreate,
    Feature.BACKUP: _Builder.back_up,
    Feature.QUORUM_FULL: _Builder.fill_quorum,
    Feature.QUORUM_LOST: _Builder.lose_quorum,
    Feature.OPEN_KEY: _Builder.open_key,
    Feature.DENIED_KEY: _Builder.deny_key,
    Feature.LOST_COPY: _Builder.lose_copy,
}
