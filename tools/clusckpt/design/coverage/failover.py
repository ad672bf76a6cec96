"""What applications see change when a group moves, found by running the reference model.

An application reads the keys that its resource checkpoints or needs. The model starts with the
group online on its owner and with stored copies equal to the owner's keys. Two kinds of application
can see a change: one in the group, under a key that no checkpoint covers, and one on the target
node, under a key that the group restores there.

Disjoint keys do not affect each other, so each key gets a small run of its own, and runs with the
same contents are shared between nodes.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from clusckpt.design.collisions.hosts import hosts_of_groups, owners_of_groups
from clusckpt.design.coverage.checkpoints import Checkpoints, KeyIndex, ResourceKey
from clusckpt.design.coverage.contents import NodeContents
from clusckpt.design.coverage.sql_server import SqlServer
from clusckpt.importers.facts import NodeRegistry
from clusckpt.importers.hives.pending_restores import compare_trees
from clusckpt.importers.hives.tree_builder import describe_difference, describe_value
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, FoldedPath, Path, fold, fold_path, join_path
from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    Value,
    canonical,
    delete_key,
    find,
    in_32bit_view,
    put_key,
)
from clusckpt_model.registry.serialization import describe_name
from clusckpt_model.rules import Rulebook
from clusckpt_model.steps import step
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import MoveClusterGroup, OnlineClusterResource
from clusckpt_spec.formats.review import Failover, FailoverChange
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header

ASSUMPTION: Final = (
    "Failovers are simulated with every resource online, stored copies equal to the keys of the "
    "owner, and no failed restore."
)
_SOURCE = fold("source")
_TARGET = fold("target")

Row = tuple[str, str, str, str]
"""A key, the name of a value (empty for the key itself), and what is there before and after."""


def simulate_failovers(
    cluster: Cluster, registries: Sequence[NodeRegistry], rules: Rulebook
) -> tuple[tuple[Failover, ...], tuple[str, ...]]:
    """Return each possible move that the registry contents bear on, and the assumptions made."""
    if not registries:
        return (), ()
    checkpoints = Checkpoints(cluster)
    # Hashes of different collector runs have different keys and cannot be compared.
    runs: dict[str, list[NodeRegistry]] = defaultdict(list)
    for registry in registries:
        runs[registry.hash_run].append(registry)
    simulations = [_Simulation(checkpoints, run, rules) for run in runs.values()]
    moves = tuple(move for simulation in simulations for move in simulation.moves())
    unused = [
        f"No resource is known to need {key}, so it is not compared between nodes. If one does, "
        "list the key under its required_keys."
        for key in dict.fromkeys(key for each in simulations for key in each.unused_exports())
    ]
    return moves, (*([ASSUMPTION] if moves else []), *unused)


def run_move(
    rules: Rulebook, roots: Sequence[Path], source: RegistryKey, target: RegistryKey
) -> set[RegistryKey]:
    """Move an online resource with these roots, and return the target's possible registries."""
    entries = tuple(RegistryCheckpoint(join_path(root)) for root in roots)
    resource = Resource("R", "G", registry_checkpoints=entries)
    cluster = Cluster(CLUSTER_FORMAT, (_SOURCE, _TARGET), (Group("G", _SOURCE),), (resource,))
    start = initial_state(Header(TRACE_FORMAT, cluster))
    name = fold(resource.name)
    copies = start.copies
    for checkpoint in start.resources[name].checkpoints.values():
        copies = copies.insert((name, checkpoint.name), find(source, checkpoint.root) or EMPTY_KEY)
    states = {
        replace(start, copies=copies).with_registry(_SOURCE, source).with_registry(_TARGET, target)
    }
    for event in (OnlineClusterResource("R"), MoveClusterGroup("G", _TARGET)):
        outcomes = (*step(state, event, rules) for state in states)
        states = {outcome.state for outcome in outcomes if outcome.is_completed}
    return {state.nodes[_TARGET].registry for state in states}


class _Simulation:
    """The moves of one cluster, for registry contents that can be compared with each other."""

    def __init__(
        self, checkpoints: Checkpoints, registries: Sequence[NodeRegistry], rules: Rulebook
    ) -> None:
        self.checkpoints = checkpoints
        self.registries = registries
        self.rules = rules
        self.cluster = cluster = checkpoints.cluster
        self.owners = owners_of_groups(cluster)
        self.hosts = hosts_of_groups(cluster)
        self.nodes = {
            node: NodeContents(r for r in registries if _host(r.node) == _host(node))
            for node in cluster.nodes
        }
        needed = [
            *(*checkpoints.keys(r, r.required_keys) for r in cluster.resources),
            *SqlServer(checkpoints).needed_keys(registries),
        ]
        self.keys_of: dict[Folded, list[ResourceKey]] = defaultdict(list)
        for key in (*needed, *checkpoints.roots):
            self.keys_of[key.group].append(key)
        self.roots_of: dict[Folded, KeyIndex[ResourceKey]] = defaultdict(KeyIndex)
        for root in checkpoints.roots:
            self.roots_of[root.group].add(root.path, root)
        self.readers = KeyIndex[ResourceKey]()
        for group, keys in self.keys_of.items():
            self.keys_of[group] = _topmost_keys(keys)
            for key in self.keys_of[group]:
                self.readers.add(key.path, key)
        self.cache: dict[object, tuple[Row, ...]] = {}

    def unused_exports(self) -> Iterator[str]:
        """Yield the keys in export files that no application is known to read.

        A key has no tree if the export says that it does not exist. An application may then use
        the same key in the 32-bit view, so a reader of either view counts.
        """
        for registry in self.registries:
            # The collector reads each key in the 32-bit view too, whether or not it is used there.
            twins = {
                fold_path(twin): path
                for path, _ in registry.keys
                if (twin := in_32bit_view(path)) != path
            }
            for path, tree in registry.keys:
                native = twins.get(fold_path(path))
                if native and (tree is None or self._is_only_32bit(native)):
                    continue
                views = (path, in_32bit_view(path)) if tree is None else (path,)
                if not any(self.readers.overlapping(canonical(view)) for view in views):
                    yield join_path(path)

    def moves(self) -> Iterator[Failover]:
        """Yield every move from the owner, or from any host if the owner is unknown."""
        for group in self.cluster.groups:
            name = fold(group.name)
            if name not in self.keys_of:
                continue
            hosts = [node for node in self.nodes if self.hosts[name].may_include(fold(node))]
            owner = [node for node in self.nodes if fold(node) == self.owners.get(name)]
            for source in owner or hosts:
                for target in hosts:
                    if source != target and (move := self._move(group.name, source, target)):
                        yield move

    def _move(self, group: str, source: str, target: str) -> Failover | None:
        """Simulate one move; None if the input has none of the keys that it concerns."""
        errors = {node: self.nodes[node].error for node in (source, target)}
        if unreachable := [f"{node} was not read: {why}" for node, why in errors.items() if why]:
            return Failover(group, source, target, unknown=tuple(unreachable))
        changes: list[FailoverChange] = []
        unknown: list[str] = []
        compared: list[str] = []
        for key in self._watched(fold(group), fold(target)):
            scopes, reasons = self._scopes(key, source, target)
            if (scopes or reasons) and not self._is_found(key.path):
                equal, why = self._compare_missing(key.path, source, target)
                compared += equal
                unknown += (*reasons, *why) if key.group == fold(group) else reasons
                continue
            is_restored = key.group == fold(group) and self.checkpoints.is_covered(key)
            if not is_restored:
                unknown += reasons
            elif reasons:
                compared.append(join_path(key.path))  # The restore replaces whatever is there.
            for scope in filter(self._is_found, scopes):
                compared.append(join_path(scope))
                rows = self._changes(replace(key, path=scope), fold(group), source, target)
                if rows and key.group == fold(group) and not self.checkpoints.is_complete(key):
                    unknown.append(
                        f"{join_path(scope)} differs, and the list of checkpoints may be incomplete"
                    )
                else:
                    changes += (FailoverChange(key.resource.name, *row) for row in rows)
        if not compared and not unknown:
            return None
        keys = tuple(dict.fromkeys(compared))
        return Failover(group, source, target, keys, tuple(changes), tuple(dict.fromkeys(unknown)))

    def _is_found(self, path: Path) -> bool:
        return any(node.has(path) for node in self.nodes.values())

    def _is_only_32bit(self, path: Path) -> bool:
        """Return whether an application needs a key that exists only in the 32-bit view."""
        is_needed = bool(self.readers.overlapping(path))
        return is_needed and not self._is_found(path) and self._is_found(in_32bit_view(path))

    def _compare_missing(self, path: Path, *nodes: str) -> tuple[list[str], list[str]]:
        """For a key that no node has, return what was compared instead, or why nothing was."""
        if not self._is_only_32bit(path):
            return [], [f"{join_path(path)} was found on no node, so it is not compared"]
        twin = in_32bit_view(path)
        source, target = contents = [self.nodes[node] for node in nodes]
        is_read = not any(node.missing(twin) or node.unreadable.below(twin) for node in contents)
        if is_read and source.tree(twin) == target.tree(twin):
            return [join_path(twin)], []  # Nothing changes, whichever view is checkpointed.
        reason = (
            f"{join_path(path)} was found only in the 32-bit view, where the nodes may differ. "
            'If the resource uses that view, add a design file that gives the key view: "32"'
        )
        return [], [reason]

    def _watched(self, group: Folded, target: Folded) -> Iterator[ResourceKey]:
        """Yield the keys of the group, then those of other groups that it restores over."""
        yield from self.keys_of[group]
        others: dict[Folded, list[ResourceKey]] = defaultdict(list)
        for own in self.keys_of[group]:
            for key in self.readers.overlapping(own.path):
                if key.group != group and self._may_run_on(key.group, target):
                    others[key.group] += (
                        replace(key, path=max(root, key.path, key=len))
                        for root in self._roots(group, key.path)
                    )
        for keys in others.values():
            yield from _topmost_keys(keys)

    def _may_run_on(self, group: Folded, node: Folded) -> bool:
        owner = self.owners.get(group)
        return self.hosts[group].may_include(node) if owner is None else owner == node

    def _roots(self, group: Folded, path: Path) -> list[Path]:
        """Return the group's roots that overlap a key. Copies of nested roots agree."""
        return [root.path for root in _topmost_keys(self.roots_of[group].overlapping(path))]

    def _scopes(self, key: ResourceKey, *nodes: str) -> tuple[list[Path], list[str]]:
        """Return the parts of a key that both nodes show, and why other parts are unknown."""
        contents = [self.nodes[node] for node in nodes]
        parts = [path for node in contents for path, _ in node.exports.below(key.path)]
        if not parts and not any(node.exports.covering(key.path) for node in self.nodes.values()):
            return [], []
        known: list[ResourceKey] = []
        reasons: list[str] = []
        for path in (key.path, *parts):
            missing = [node.missing(path) for node in contents]
            if not any(missing):
                known.append(replace(key, path=path))
            elif key not in known:
                reasons += (
                    f"{join_path(path)} on {node}: {why}"
                    for node, why in zip(nodes, missing, strict=True)
                    if why
                )
        for node, content in zip(nodes, contents, strict=True):
            denied = content.unreadable.below(key.path)
            reasons += (f"{join_path(path)} on {node}: it could not be read" for path in denied)
        return [part.path for part in _topmost_keys(known)], reasons

    def _changes(self, key: ResourceKey, group: Folded, *nodes: str) -> tuple[Row, ...]:
        """Return what the reader of a key sees change when the group moves between two nodes."""
        source, target = (self._readable(key.path, node, nodes) for node in nodes)
        if source == target:
            return ()
        roots = tuple(self._roots(group, key.path))
        moves_along = key.group == group
        arguments = key.path, roots, source, target, moves_along
        if arguments not in self.cache:
            self.cache[arguments] = tuple(self._run(*arguments[:-1], moves_along=moves_along))
        return self.cache[arguments]

    def _readable(self, path: Path, node: str, both: Iterable[str]) -> RegistryKey:
        """Return a registry with one key of a node, minus what is unreadable on either node."""
        tree = self.nodes[node].tree(path)
        registry = EMPTY_KEY if tree is None else put_key(EMPTY_KEY, path, tree)
        for other in both:
            for denied in self.nodes[other].unreadable.below(path):
                registry = delete_key(registry, denied)
        return registry

    def _run(
        self,
        path: Path,
        roots: Sequence[Path],
        source: RegistryKey,
        target: RegistryKey,
        *,
        moves_along: bool,
    ) -> list[Row]:
        for root in roots:
            if len(root) >= len(path) and find(source, root) is None:
                # The owner lacks the root, so the input does not show its stored copy.
                source = delete_key(source, root)
                target = delete_key(target, root)
        stored = [r for r in roots if len(r) < len(path) or find(source, r) is not None]
        before = find(source if moves_along else target, path)
        hidden = any(registry.hash_run for registry in self.registries)
        return sorted(
            {
                *changed_rows(path, before, find(after, path), hidden=hidden)
                for after in run_move(self.rules, stored, source, target)
            }
        )


def _host(node: str) -> Folded:
    return fold(node.partition(".")[0])


def _topmost_keys(keys: Iterable[ResourceKey]) -> list[ResourceKey]:
    """Drop each key that is at or below an earlier or a higher one."""
    kept: dict[FoldedPath, ResourceKey] = {}
    for key in sorted(keys, key=lambda key: len(key.path)):
        folded = fold_path(key.path)
        if not any(folded[:end] in kept for end in range(len(folded) + 1)):
            kept[folded] = key
    return list(kept.values())


def changed_rows(
    path: Path, before: RegistryKey | None, after: RegistryKey | None, *, hidden: bool
) -> Iterator[Row]:
    """Yield what differs under a key. With `hidden`, values hold hashes instead of contents."""
    if before is None and after is None:
        return
    found = compare_trees(before, after or EMPTY_KEY)
    for subkey in found.created:
        yield join_path((*path, *subkey)), "", "no such key", "present"
    for subkey in found.deleted if after is not None else ((),):
        yield join_path((*path, *subkey)), "", "present", "no such key"
    for value in found.values:
        if value.live and value.saved and not hidden:
            old, new = describe_difference(value.live, value.saved)
        else:
            old, new = (_described(each, hidden=hidden) for each in (value.live, value.saved))
        yield join_path((*path, *value.key)), describe_name(value.name), old, new


def _described(value: Value | None, *, hidden: bool) -> str:
    if value is None:
        return "no such value"
    return f"hidden value {value.content[:4].hex()}" if hidden else describe_value(value)
