"""Apply the calls of a trace to the trackers from which `RuleCoverage` judges its reads."""

from collections.abc import Iterator, Sequence
from copy import deepcopy
from functools import partial
from itertools import chain
from typing import Final

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.steps import source_of
from clusckpt.oracle.coverage.arrivals import Arrivals
from clusckpt.oracle.coverage.checkpoint_roots import CheckpointRoots
from clusckpt.oracle.coverage.deleted_checkpoints import DeletedCheckpoints
from clusckpt.oracle.coverage.known_values import KnownValues, Values, upwards
from clusckpt.oracle.coverage.named_roots import added_root, named_root
from clusckpt.oracle.coverage.overlaps import Overlaps, Write
from clusckpt.oracle.coverage.refutable import STATE_RULES
from clusckpt.oracle.coverage.unseen_ends import UnseenEnds
from clusckpt.oracle.coverage.wrong_copies import Host, Possible, Slot, WrongCopies
from clusckpt_model.backups import backup_id
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, overlap
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import PENDING, ClusterState
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import UNKNOWN, Header, TraceLine

_RUNNING: Final = {ResourceState.ONLINE, ResourceState.ONLINE_PENDING}

_UNITS_PER_WRITE: Final = 10


class ReplayedCluster:
    """Where each resource runs, and what the calls so far have done to its data.

    Attributes:
        values: the registry values and keys of containers that each node is known to have.
        roots: the present checkpoints.
        hosts: for each resource, its assumed node and whether it runs there; see `note_hosts`.
        arrivals: follows the starts of resources, and collects the rules that they have tested.
        deleted: the former roots of deleted resources. A restore of the database resets it.
        deleted_roots: the roots that were deleted while online, and have not been written since.
        may_restart: the resources that may have restarted unseen.
        has_waited: whether the capture delay has passed since the last write.
        _wrong: by reading name, the values in which a wrong stored copy can differ.
        _crashing: the resources that run until a crash or restore, although the replay ends them.
        _pending: the resources that are still starting or stopping in every run.
        _unfinished: the resources and nodes of the starts that may not have restored their keys.
        _just_started: the resources that the latest line has started, in an unknown order.
        _hindrances: the node and path of each open or protected key, and whether it is open.
        _blocked: the resources and nodes of the starts whose restore such a key may have blocked.
    """

    def __init__(self, start: ResetParams | Header, overlaps: Overlaps) -> None:
        """Start with the initial cluster and its values."""
        cluster = start.cluster
        owners = {fold(group.name): group.owner or cluster.nodes[0] for group in cluster.groups}
        self._groups = {fold(resource.name): fold(resource.group) for resource in cluster.resources}
        self.values = KnownValues(start)
        self.roots = CheckpointRoots(cluster)
        self.hosts = {
            name: Host(fold(owners[group]), is_running=False)
            for name, group in self._groups.items()
        }
        self.arrivals = Arrivals(self.hosts)
        self.deleted = DeletedCheckpoints()
        self.deleted_roots: set[FoldedPath] = set()
        self.may_restart: set[Folded] = set()
        self.has_waited = False
        self._platform = cluster.platform
        self._overlaps = overlaps
        self._backups: dict[Folded, CheckpointRoots] = {}
        self._wrong: dict[str, WrongCopies] = {}
        self._crashing: set[Folded] = set()
        self._pending: set[Folded] = set()
        self._unseen_ends = UnseenEnds(cluster, self._groups)
        self._unfinished: set[tuple[Folded, Folded]] = set()
        self._just_started: set[Folded] = set()
        self._hindrances: set[tuple[Folded, FoldedPath, bool]] = set()
        self._blocked: set[tuple[Folded, Folded]] = set()
        for name, roots in self.roots.by_resource.items():
            self._note_copies(name, *roots)

    def wrong_copies(self, rules: Rulebook) -> WrongCopies:
        """Return the wrong copies under a reading. They are followed from the first call on."""
        if rules.reading.name not in self._wrong:
            wrong = self._wrong[rules.reading.name] = WrongCopies(rules)
            for node, keys in self.values.by_node.items():
                for path, named in keys.items():
                    values = {(path, name): value for name, value in named.items()}
                    wrong.start_with(node, values, self.covering(path))
        return self._wrong[rules.reading.name]

    def covering(self, path: FoldedPath) -> dict[Folded, Host]:
        """Return the resources that checkpoint a key."""
        names = chain(*self.roots.above(path).values())
        return {name: self.hosts[name] for name in names if name in self.hosts}

    def has_restored(self, node: Folded, path: FoldedPath) -> bool:
        """Return whether the latest starts on a node have restored a key in every run."""
        starts = [(name, node) for name in self.covering(path)]
        return self._blocked.isdisjoint(starts) and self._unfinished.isdisjoint(starts)

    def overlapping_data(self, line: TraceLine, node: Folded | None) -> set[tuple[Slot, object]]:
        """Return what is written during a line on a node, or on any node."""
        writes = [*map(self.values.written_by, self._overlaps.writes(line, node))]
        spend(_UNITS_PER_WRITE * len(writes))  # If all writes overlap, the work is quadratic.
        return {*written.items() for written in writes}

    def read(self, line: TraceLine, node: Folded, values: Values) -> Values:
        """Record observed values, and return those that only a restore can explain."""
        overlapping = self.overlapping_data(line, node)
        changed = self.values.read(node, values)
        self.values.confirm(node, values)
        restored = {slot: data for slot, data in changed.items() if (slot, data) not in overlapping}
        for slot, data in restored.items():
            for name, host in self.covering(slot[0]).items():
                if host == Host(node, is_running=True):
                    for wrong in self._wrong.values():
                        wrong.note_restored(name, slot, data)
        return restored

    # Calls

    def postpones_death(self, step: TraceLine) -> bool:
        """Postpone a death that a crash or a restore implies, and return whether a step is one."""
        if not isinstance(step.event, events.Died):
            return False
        name = fold(step.event.resource)
        host = self.hosts.get(name)
        if not (host and host.is_running):
            return False
        cause = source_of(step).event
        is_crash = isinstance(cause, events.NodeCrash) and fold(cause.node) == host.node
        if is_crash or isinstance(cause, events.RestoreClusterDatabase):
            self._crashing.add(name)
        return name in self._crashing

    def apply(self, line: TraceLine) -> None:
        """Record the call of a line. Then call `note_hosts` with the states after it."""
        self._just_started.clear()
        source = source_of(line)
        self._unseen_ends.follow(line)
        if source.returned == UNKNOWN and isinstance(source.event, Write):
            # The run may have left this write out.
            for slot, data in self.values.written_by(source.event).items():
                node = fold(source.event.node)
                self.values.note_unknown_result(node, slot, data, is_open=source.done is None)
        if not has_succeeded(line):
            return
        if isinstance(line.event, Write):
            self._write(line, line.event)
        else:
            self._call(line.event)

    def _call(self, event: events.AnyEvent) -> None:
        match event:
            case events.CaptureDelayPasses():
                self._wait()
            case events.OnlineClusterResource() | events.OfflineClusterResource():
                self.may_restart.discard(fold(event.resource))
            case events.FailClusterResource():
                self.may_restart.add(fold(event.resource))
                self._stop(fold(event.resource), is_orderly=False)
            case events.NodeCrash():
                self._crashing.clear()
                for name, host in self.hosts.items():
                    if host == Host(fold(event.node), is_running=True):
                        self.may_restart.add(name)
                        self._stop(name, is_orderly=False)
            case events.RegOpenKeyEx() | events.RegCloseKey() | events.RegSetKeySecurity():
                self._hinder(event)
            case _:
                self._change_database(event)

    def _hinder(
        self, event: events.RegOpenKeyEx | events.RegCloseKey | events.RegSetKeySecurity
    ) -> None:
        path = key_path(event.key, event.view, self._platform)
        entry = fold(event.node), path, not isinstance(event, events.RegSetKeySecurity)
        match event:
            case events.RegOpenKeyEx() | events.RegSetKeySecurity(writable=False):
                self._hindrances.add(entry)
            case _:
                self._hindrances.discard(entry)

    def _wait(self) -> None:
        self.has_waited = True
        for wrong in self._wrong.values():
            wrong.wait()

    # The cluster database

    def _change_database(self, event: events.AnyEvent) -> None:
        match event:
            case events.ClusterResourceControl():
                self._control(event)
            case events.DeleteClusterResource():
                self._delete(fold(event.resource))
            case events.BackupClusterDatabase():
                self._backups[backup_id(event.path)] = deepcopy(self.roots)
            case events.RestoreClusterDatabase():
                self._restore_database(self._backups.get(backup_id(event.path), self.roots))
            case events.RecreateCheckpoints():
                self._forget(fold(event.resource))
            case events.LoseStoredCopy():
                root = named_root(event.checkpoint)
                self.roots.copied.discard((fold(event.resource), root))
                self._lose_track(fold(event.resource), root)
            case events.QuorumChange("full"):  # It prevents captures.
                for name in self.hosts:
                    self._lose_track(name)

    def _control(self, event: events.ClusterResourceControl) -> None:
        name = fold(event.resource)
        if root := added_root(event, self._platform):
            self.roots.add(name, root, event.input or "")
            self.deleted.discard(name, root)
            self._note_copies(name, root)
        elif control_code(event.code) is ControlCode.DELETE_REGISTRY_CHECKPOINT:
            self._remove_root(name, named_root(event.input or ""))
            self._remove_root(name, named_root(event.input or "", "32", self._platform))

    def _note_copies(self, resource: Folded, *roots: FoldedPath) -> None:
        """Record that some roots are captured, which gives a copy only if the owner has the key."""
        if host := self.hosts.get(resource):
            for root in roots:
                if None not in self.values.possible(host.node, (root, None)):
                    self.roots.copied.add((resource, root))

    def _delete(self, resource: Folded) -> None:
        for root, spelling in [*self.roots.by_resource[resource].items()]:
            has_copy = (resource, root) in self.roots.copied or all(
                wrong.has_stored(resource, root) for wrong in self._wrong.values()
            )
            self.deleted.add(resource, root, spelling, has_copy=has_copy)
            self._remove_root(resource, root)
        self.hosts.pop(resource, None)

    def _restore_database(self, backup: CheckpointRoots) -> None:
        for name in {*self.hosts, *backup.by_resource}:
            self._stop(name, is_orderly=False)
            roots = backup.by_resource[name].keys() - self.roots.by_resource[name].keys()
            returned = [*self.values.slots_anywhere(root) for root in roots]
            for wrong in self._wrong.values():
                wrong.restore_database(name, returned)
            self.may_restart.add(name)
        self._crashing.clear()
        self.roots = deepcopy(backup)
        self.deleted = DeletedCheckpoints()
        for node in self.values.by_node:
            self.values.discount_restores(node)
            for wrong in self._wrong.values():
                wrong.replace_keys(node, [()])

    def _remove_root(self, resource: Folded, root: FoldedPath) -> None:
        if self.roots.remove(resource, root):
            self._forget(resource, root)

    def _forget(self, resource: Folded, root: FoldedPath = ()) -> None:
        for wrong in self._wrong.values():
            wrong.forget(resource, root)

    def _lose_track(self, resource: Folded, root: FoldedPath = ()) -> None:
        for wrong in self._wrong.values():
            wrong.lose_track(resource, root)

    # Starts and stops

    def note_new_owner(self, resource: Folded, node: Folded) -> None:
        """Give the coming arrival no credit for what another kind of start has restored there."""
        had_arrived = self.arrivals.has_arrived(resource, node)
        for root in self.roots.by_resource[resource]:
            if not had_arrived or len(self.roots.by_key[root]) > 1:
                self.values.discount_restores(node, root)

    def note_hosts(self, states: Sequence[ClusterState], event: events.AnyEvent) -> None:
        """Assume that requests finish, and that no optional restart or failover happens."""
        started = {}
        for name, host in [*self._new_hosts(states, event)]:
            is_abrupt = isinstance(event, events.QuorumChange | events.Died)
            self._stop(name, is_orderly=not is_abrupt)
            self.hosts[name] = Host(host.node, is_running=False)
            if host.is_running:
                started[name] = host.node
        for name, node in started.items():
            self._start(name, node)
        for name in states[-1].resources:
            labels = {state.resources[name].state for state in states if name in state.resources}
            self._pending.discard(name)
            if labels.issubset(PENDING):
                self._pending.add(name)
            if labels == {ResourceState.ONLINE}:
                self._unfinished.discard((name, self.hosts[name].node))

    def _new_hosts(
        self, states: Sequence[ClusterState], event: events.AnyEvent
    ) -> Iterator[tuple[Folded, Host]]:
        for name in states[-1].resources:
            self._groups[name] = states[-1].resources[name].group
            old = self.hosts.get(name)
            hosts = [
                Host(state.owner_of(name), state.resources[name].state in _RUNNING)
                for state in states
                if name in state.resources
            ]
            if name in self._crashing or (old in hosts and type(event) not in STATE_RULES):
                continue
            if old and not isinstance(event, events.MoveClusterGroup | events.NodeCrash):
                hosts = [host for host in hosts if host.node == old.node] or hosts
            if hosts[-1] != old:
                yield name, hosts[-1]

    def _start(self, resource: Folded, node: Folded) -> None:
        self.hosts[resource] = Host(node, is_running=True)
        self._unseen_ends.start(resource)
        self._unfinished.add((resource, node))
        self._blocked.discard((resource, node))
        roots = self.roots.by_resource[resource]
        for place, path, _ in self._hindrances:
            if place == node and any(overlap(root, path) for root in roots):
                self._blocked.add((resource, node))
        self.arrivals.start(resource, node, self._residents(resource))
        uncopied = [root for root in roots if (resource, root) not in self.roots.copied]
        for wrong in self._wrong.values():
            wrong.replace_keys(node, roots)
            wrong.start(resource, node, partial(self.values.without_restores, node), uncopied)
        for other, host in self.hosts.items():
            if other != resource and host.node == node:
                for root in {*self.roots.shared(resource, other)}:
                    self._overwrite(resource, other, root)
        self._just_started.add(resource)

    def _overwrite(self, resource: Folded, other: Folded, root: FoldedPath) -> None:
        """Record that a start has replaced a key that another resource on its node checkpoints."""
        node, is_running = self.hosts[other]
        self.arrivals.note_overwrite(resource, other, node)
        for wrong in self._wrong.values():
            wrong.note_overwrite(other)
            if is_running:
                wrong.lose_track(other, root)
            if other in self._just_started:  # Either of the two may have been restored last.
                wrong.lose_track(resource, root)
                wrong.replace_keys(node, [root])

    def _stop(self, resource: Folded, *, is_orderly: bool) -> None:
        if (host := self.hosts.get(resource)) and host.is_running:
            self.hosts[resource] = Host(host.node, is_running=False)
            for wrong in self._wrong.values():
                wrong.stop(resource, host.node, is_orderly=is_orderly)

    def _residents(self, resource: Folded) -> dict[FoldedPath, list[Folded]]:
        """Return, for each root of a running resource, the other groups' instances beside it."""
        return {
            root: [
                other
                for other in self.roots.by_key[root]
                if self.hosts.get(other) == self.hosts[resource]
                if self._groups[other] != self._groups[resource]
            ]
            for root in self.roots.by_resource[resource]
        }

    # Writes

    def _write(self, line: TraceLine, event: Write) -> None:
        node = fold(event.node)
        written = self.values.written_by(event)
        if isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx):
            written |= dict.fromkeys(self._recreated_keys(node, event), True)
        uncertain = {*self._uncertain_slots(line, written)}
        overlapping = self.overlapping_data(line, node)
        for slot, new in written.items():
            rivals = frozenset(data for other, data in overlapping if other == slot)
            self._write_value(node, slot, new, rivals, is_certain=slot not in uncertain)
            self._forget_if_maybe_online(line, slot, is_certain=slot not in uncertain)
        if isinstance(event, events.CryptGenKey):
            return
        self.has_waited = False
        self.arrivals.note_write(node)
        path = key_path(event.key, event.view, self._platform)
        if isinstance(event, events.RegDeleteTree):
            self._delete_roots(node, path)
        else:
            self.deleted_roots.difference_update(upwards(path))

    def _recreated_keys(self, node: Folded, event: events.KeyEvent) -> Iterator[Slot]:
        """Yield the keys that a write also creates if a wrong restore has removed them."""
        path = key_path(event.key, event.view, self._platform)
        resources = self.covering(path)
        for key in upwards(path):
            slot = key, None
            if any(wrong.can_differ(node, resources, slot) for wrong in self._wrong.values()):
                yield slot

    def _uncertain_slots(self, line: TraceLine, written: Values) -> Iterator[Slot]:
        """Yield the slots of a write that another run could leave with other data."""
        calls = [*self._overlaps.calls(line)]
        for slot in written:
            hosts = self.covering(slot[0])
            groups = {None, *(self._groups[name] for name in hosts)}
            if (
                source_of(line).returned == UNKNOWN
                or not self._pending.isdisjoint(hosts)
                or any(not hosts or self._group_of(call) in groups for call in calls)
            ):
                yield slot

    def _group_of(self, call: events.AnyEvent) -> Folded | None:
        """Return the only group that a call concerns, or None."""
        resource = fold(getattr(call, "resource", ""))
        return fold(getattr(call, "group", "")) or self._groups.get(resource)

    def _write_value(
        self, node: Folded, slot: Slot, new: object, rivals: Possible, *, is_certain: bool
    ) -> None:
        if slot not in self.values.existed:
            self.deleted.note_new_value(slot)
        doubted = self.values.doubted(slot) if is_certain else frozenset()
        old = self.values.write(node, slot, new, is_certain=is_certain)
        before = doubted.union({old}, *self.values.rivals[slot].values())
        self.values.rivals[slot][node] = rivals
        hosts = self.covering(slot[0])
        for wrong in self._wrong.values():
            if doubted:
                wrong.widen(slot, doubted)
            wrong.write(node, slot, before, rivals | {new}, hosts)

    def _forget_if_maybe_online(self, write: TraceLine, slot: Slot, *, is_certain: bool) -> None:
        """Let a write test nothing if it is offline in this run, but may be online in another.

        After `fail`, a write and `online`, the write may be undone. But it may also survive, if the
        resource had restarted before it. The same holds for a write that a stop may still save.
        """
        for name, host in self.covering(slot[0]).items():
            may_run = name in self.may_restart or self._unseen_ends.may_run(name, source_of(write))
            if not host.is_running and (may_run or not is_certain):
                for wrong in self._wrong.values():
                    wrong.forget_value(name, slot)

    def _delete_roots(self, node: Folded, path: FoldedPath) -> None:
        """Record the roots that are deleted while online. Their last good copy may stay."""
        for root, names in self.roots.by_key.items():
            if not lies_under(path, root):
                continue
            for name in names:
                if self.hosts.get(name) == Host(node, is_running=True):
                    self.deleted_roots.add(root)
                    self._lose_track(name, root)
