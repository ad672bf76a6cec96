"""Find out whether a write of a watched test had to survive a later start, and if not, why.

A write is followed from its node into a stored copy and back, but only through the captures and
restores that the reading requires. The result is a note in the summary, and never a verdict.
`omitted_writes` extends `Writes` to the values of a test with `saw`.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import Enum
from typing import Final, NamedTuple

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.explanation import added_root, named_root
from clusckpt.pytest_plugin.notes import checkpoint_roots
from clusckpt.testkit.systems.methods import method_of
from clusckpt.testkit.systems.placement import Placement
from clusckpt_model.backups import backup_id
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import Value, key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.readings import Reading


class Reason(Enum):
    """Why a write did not have to survive, with the remedy. A test gets the first that applies."""

    OPTIONAL = "the reading never requires a capture; to test one, select another reading"
    UNCAPTURED = (
        "the resource stopped before the write had to be captured; to test that it survives, "
        "call wait() before crash() or another stop"
    )
    DISCARDED = (
        "its checkpoint, root or stored copy was removed or replaced, or a restore was blocked; "
        "to test that it survives, call move() before that, or wait() before back_up()"
    )
    NO_START = (
        "no start followed the write; to test that it survives, "
        "call move() to another node, or offline() and online()"
    )
    OFFLINE = (
        "the resource was offline or on another node; to test an online change, "
        "call online() first, and write on its node"
    )
    NO_CHANGE = "the write changed nothing; to test that it survives, write a new value"


def why_no_write_had_to_survive(
    traces: Iterable[Trace], readings: Sequence[Reading]
) -> Reason | None:
    """Return the reason, or None if a write had to survive or none was under a checkpoint."""
    reasons: set[Reason] = set()
    for trace in traces:
        results = [Writes(trace, reading).reasons() for reading in readings]
        # One reading that allows the loss is enough for a pass.
        if all(result is None for result in results):
            return None
        reasons.update(*filter(None, results))
    return next((reason for reason in Reason if reason in reasons), None)


class Write(NamedTuple):
    """A change of a key, at a line of the trace.

    Attributes:
        had_checkpoint: whether the key was under a checkpoint then.
        name, data: the value that was set, if values are followed.
    """

    line: int
    key: FoldedPath
    had_checkpoint: bool = True
    name: Folded = Folded("")
    data: Value | None = None


class Checkpoint(NamedTuple):
    """One root of a resource."""

    resource: Folded
    root: FoldedPath


_Copies = dict[Checkpoint, set[Write] | None]
"""The writes that each stored copy must have, or None while there is no copy."""

_ABRUPT: Final = (
    events.NodeCrash,
    events.FailClusterResource,
    events.Died,
    events.RestoreClusterDatabase,
)
"""The events that stop a resource without a save."""

_Running = set[tuple[Folded, Folded]]
_Tree = Mapping[str, Mapping[str, object] | None]


class Writes:
    """The writes of one trace that each node and each stored copy must have.

    Attributes:
        _trace: the trace to follow.
        _platform: that of its cluster, which decides the path of a key in the 32-bit view.
        _reading: the reading that decides which captures and restores are required.
        _all_roots: every key that may be a root at some time. Writes outside them are not followed.
        _placement: tracks the possible owners and states of the resources.
        _running: a (resource, node) pair for each resource that is assumed to be running.
        _trees: the registry of each node as the latest line observed it, or as the header gives it
            before the first line. A node that the latest line did not read has no entry.
        _on_node: for each node, the writes that its registry must have.
        _copies: for each listed checkpoint, the writes that its stored copy must have, or None
            while there is no copy.
        _backups: the value of `_copies` at each backup, by `backup_id`.
        _dirty: the checkpoints that were changed while online. `_capture`, a stop or the removal of
            the checkpoint clears its entry.
        _reasons: for each write, the reason to report if it never has to survive.
        _survivors: the writes that some start had to restore.
    """

    def __init__(self, trace: Trace, reading: Reading) -> None:
        """Start before the first line."""
        self._trace = trace
        self._platform = trace.header.cluster.platform
        self._reading = reading
        self._all_roots = {*checkpoint_roots(trace)}
        self._placement = Placement(trace.header.cluster)
        self._running: _Running = set()
        self._trees: dict[Folded, _Tree] = {fold(node): {} for node in trace.header.cluster.nodes}
        self._trees |= {fold(node): tree for node, tree in trace.header.registry.items()}
        self._on_node = defaultdict[Folded, set[Write]](set)
        self._copies: _Copies = dict(self._first_copies())
        self._backups: dict[Folded, _Copies] = {}
        self._dirty: set[Checkpoint] = set()
        self._unmonitored: set[Checkpoint] = set()  # The root was deleted while online (A45).
        self._reasons: dict[Write, Reason] = {}
        self._survivors: set[Write] = set()

    def _first_copies(self) -> Iterator[tuple[Checkpoint, set[Write] | None]]:
        cluster = self._trace.header.cluster
        for resource in cluster.resources:
            name = fold(resource.name)
            keys = [*map(key_path, self._trees[self._placement.usual_owner(name)])]
            for entry in resource.registry_checkpoints:
                root = key_path(entry.key, entry.view, cluster.platform)
                exists = any(lies_under(root, key) for key in keys)
                yield Checkpoint(name, root), set() if exists else None

    def reasons(self) -> set[Reason] | None:
        """Return the reasons of all writes, or None if one had to survive."""
        for line in self._trace.lines:
            self._follow(line)
            if any(write.had_checkpoint for write in self._survivors):
                return None
        # A write that only creates the key for `add_checkpoint` must not hide the later ones.
        if reasons := {why for write, why in self._reasons.items() if write.had_checkpoint}:
            return reasons
        return None if self._survivors else {*self._reasons.values()}

    def _follow(self, line: TraceLine) -> None:
        event = line.event
        trees = self._trees
        seen = line.observed.registry if line.observed else {}
        self._trees = {fold(node): tree for node, tree in seen.items()}
        if isinstance(event, events.RegistryWrite):
            node = fold(event.node)
            is_same = _is_unchanged(trees.get(node), self._trees.get(node))
            self._write(line.number, event, is_same=is_same)
            return
        if has_succeeded(line):
            self._placement.follow(event)
        if line.observed:
            self._placement.observe(line.observed)
        running = self._placement.usually_running()
        stopped = self._running - running
        if isinstance(event, events.FailClusterResource):  # It may have restarted at once.
            stopped |= {pair for pair in self._running if pair[0] == fold(event.resource)}
        if isinstance(event, events.RestoreClusterDatabase):  # The Cluster service restarts.
            stopped |= self._running
        self._stop(stopped, event)
        self._follow_database(event)
        if isinstance(event, events.CaptureDelayPasses) and not self._reading.may_skip_capture:
            for checkpoint in self._dirty - self._unmonitored:
                self._capture(checkpoint, self._placement.usual_owner(checkpoint.resource))
        started = running - self._running
        self._running = running
        for node in {node for _, node in started}:
            self._restore(self._checkpoints(started, node), node)

    def _checkpoints(self, running: _Running, node: Folded) -> list[Checkpoint]:
        return [entry for entry in self._copies if (entry.resource, node) in running]

    def _write(self, line: int, event: events.RegistryWrite, *, is_same: bool) -> None:
        node = fold(event.node)
        key = key_path(event.key)
        write = Write(line, key, any(lies_under(root, key) for _, root in self._copies))
        if isinstance(event, events.RegDeleteTree):
            self._delete_roots(write, node)
            write = write._replace(key=key[:-1])  # It changes the parent key.
        if not any(lies_under(root, write.key) for root in self._all_roots):
            return
        if is_same:
            self._reasons[write] = Reason.NO_CHANGE
            return
        self._put(write, node)

    def _put(self, write: Write, node: Folded) -> None:
        self._on_node[node].add(write)
        self._reasons[write] = Reason.OFFLINE if write.had_checkpoint else Reason.DISCARDED
        for checkpoint in self._checkpoints(self._running, node):
            if lies_under(checkpoint.root, write.key):
                self._reasons[write] = Reason.NO_START
                self._dirty.add(checkpoint)
                copy = self._copies[checkpoint] or set()
                self._copies[checkpoint] = copy
                if self._reading.captures_immediately and checkpoint not in self._unmonitored:
                    copy.add(write)

    def _delete_roots(self, deletion: Write, node: Folded) -> None:
        """A deleted root keeps its last copy, so neither it nor a pending change is captured."""
        for checkpoint in self._copies:
            if lies_under(deletion.key, checkpoint.root):
                self._reasons[deletion] = Reason.DISCARDED
                self._on_node[node] -= under(checkpoint.root, self._on_node[node])
                is_online = (checkpoint.resource, node) in self._running
                if is_online and not self._reading.monitors_recreated_root:
                    self._unmonitored.add(checkpoint)

    def _capture(self, checkpoint: Checkpoint, node: Folded) -> None:
        self._dirty.discard(checkpoint)
        if writes := under(checkpoint.root, self._on_node[node]):
            self._copies[checkpoint] = writes
            self._reasons |= dict.fromkeys(writes, Reason.NO_START)

    def _stop(self, stopped: _Running, event: events.Event) -> None:
        saves = self._reading.saves_at_offline and not isinstance(event, _ABRUPT)
        reason = Reason.OPTIONAL if self._reading.may_skip_capture else Reason.UNCAPTURED
        if isinstance(event, events.RestoreClusterDatabase):
            reason = Reason.DISCARDED
        for node in {node for _, node in stopped}:
            for checkpoint in self._checkpoints(stopped, node):
                writes = under(checkpoint.root, self._on_node[node])
                if checkpoint in self._unmonitored:
                    self._lose(writes, Reason.DISCARDED)
                elif saves:
                    self._capture(checkpoint, node)
                else:
                    self._lose(writes.difference(self._copies[checkpoint] or ()), reason)
                self._dirty.discard(checkpoint)
                self._unmonitored.discard(checkpoint)
        self._running -= stopped

    def _restore(self, checkpoints: Iterable[Checkpoint], node: Folded) -> None:
        """Restore copies in an unknown order. Where roots overlap, each must have the write."""
        before = self._on_node[node]
        blocked = [*map(key_path, self._placement.blocked_keys(node))]
        if not self._reading.failed_restore_is_survived:
            blocked.clear()  # The resource is online, so its restores have succeeded.
        copies = [(entry.root, self._copies[entry]) for entry in checkpoints]
        restored = {write for _, copy in copies for write in copy or ()}
        lost: set[Write] = set()
        for root, copy in copies:
            if copy is not None:
                may_fail = any(lies_under(root, key) for key in blocked)
                lost |= under(root, before | restored) - (copy & before if may_fail else copy)
        self._on_node[node] = (before | restored) - lost
        self._survivors |= restored - lost
        self._lose(lost, Reason.DISCARDED)
        # Any resource that is online here may capture the tree without them.
        for checkpoint in self._checkpoints(self._running, node):
            if copy := self._copies[checkpoint]:
                copy -= lost

    def _lose(self, writes: Iterable[Write], reason: Reason) -> None:
        """Give a reason to the writes that lacked only a start."""
        for write in writes:
            if self._reasons.get(write) is Reason.NO_START:
                self._reasons[write] = reason

    def _follow_database(self, event: events.Event) -> None:
        match event:
            case events.ClusterResourceControl(resource=name, input=str(key)):
                if root := added_root(event, self._platform):
                    self._add(Checkpoint(fold(name), root))
                elif method_of(event) == "remove_checkpoint":
                    roots = named_root(key), named_root(key, "32", self._platform)
                    self._remove(Checkpoint(fold(name), root) for root in roots)
            case events.DeleteClusterResource(resource=name):
                self._remove([entry for entry in self._copies if entry.resource == fold(name)])
            case events.BackupClusterDatabase(path=path):
                self._backups[backup_id(path)] = _copied(self._copies)
            case events.RestoreClusterDatabase(path=path) if backup_id(path) in self._backups:
                self._remove([*self._copies])
                self._copies = _copied(self._backups[backup_id(path)])
                for copy in self._copies.values():
                    self._reasons |= dict.fromkeys(copy or (), Reason.NO_START)

    def _add(self, checkpoint: Checkpoint) -> None:
        if checkpoint in self._copies or checkpoint.resource not in self._placement.resources:
            return  # The call has failed, although no status says so.
        self._copies[checkpoint] = set()
        if self._reading.captures_at_add:
            self._capture(checkpoint, self._placement.usual_owner(checkpoint.resource))

    def _remove(self, checkpoints: Iterable[Checkpoint]) -> None:
        for checkpoint in checkpoints:
            self._copies.pop(checkpoint, None)
            self._dirty.discard(checkpoint)
            self._unmonitored.discard(checkpoint)
            self._lose(under(checkpoint.root, self._reasons), Reason.DISCARDED)


def under(root: FoldedPath, writes: Iterable[Write]) -> set[Write]:
    """Return the writes to a key and its subkeys."""
    return {write for write in writes if lies_under(root, write.key)}


def _copied(copies: _Copies) -> _Copies:
    return {entry: None if copy is None else {*copy} for entry, copy in copies.items()}


def _is_unchanged(before: _Tree | None, after: _Tree | None) -> bool:
    """Return whether a node was read both before and after a write, and had the same data."""
    return before is not None and after is not None and _contents(before) == _contents(after)


def _contents(tree: _Tree) -> set[object]:
    found: set[object] = set()
    for key, values in tree.items():
        if values is not None:
            path = key_path(key)
            found.update(path[:length] for length in range(len(path) + 1))
            found.update((path, fold(n), data) for n, data in values.items() if data is not None)
    return found
