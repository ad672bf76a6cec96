"""The values that the stored copies would have if the Cluster service broke a rule.

A trace tests such a rule when it shows a copy, directly or after a restore, with another value.
Each value is followed by itself, so a write of `Pid` does not hide what `Port` shows.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from clusckpt_model.names import Folded, FoldedPath, lies_under
from clusckpt_model.rules import Rulebook
from clusckpt_spec.register import RuleID

Slot = tuple[FoldedPath, Folded | None]
"""A key and the name of a value. Without a name, the value is True if the key exists."""

Possible = frozenset[object]
"""The data that a slot may have. None is a missing value."""


class Host(NamedTuple):
    """The owner of a resource, and whether the resource is online or starting there."""

    node: Folded
    is_running: bool


class WrongValue(NamedTuple):
    """What a wrong copy may have. Unless `is_forbidden`, the right one may still have it too."""

    possible: Possible
    is_forbidden: bool = True


class _Uncaptured(NamedTuple):
    """A value before and after its uncaptured writes, and the instances that must not get it."""

    old: Possible
    new: Possible
    others: Collection[Folded]


_ByRule = defaultdict[RuleID, dict[Slot, WrongValue]]


def _no_differences() -> _ByRule:
    return defaultdict(dict)


class WrongCopies:
    """For each resource and rule, the values in which a wrong copy can differ from the right one.

    Without a capture or a save, a copy keeps the value from before a write. A wrong copy may also
    take a change that was made while its resource was offline, or by another instance. A wrong
    restore of the database keeps the present copies, or leaves none.

    Attributes:
        _copies: the differences, by resource.
        _registries: by node, the differences that starts have restored and no write has replaced.
        _pending: by online resource, the writes whose capture is not yet due.
        _stored: by resource, what the right copy may have, as far as that is known.
        _untracked: by resource, the keys whose copy is unknown until the next save.
        _last_node: the node on which each resource last started or had an offline change.
        _unsaved: the resources that have not been saved since a restore of the database.
    """

    def __init__(self, rules: Rulebook) -> None:
        """Start with no differences."""
        self._rules = rules
        self._copies = defaultdict[Folded, _ByRule](_no_differences)
        self._registries = defaultdict[Folded, _ByRule](_no_differences)
        self._pending = defaultdict[Folded, dict[Slot, _Uncaptured]](dict)
        self._stored = defaultdict[Folded, dict[Slot, set[object]]](dict)
        self._untracked = defaultdict[Folded, set[FoldedPath]](set)
        self._last_node: dict[Folded, Folded] = {}
        self._unsaved: set[Folded] = set()

    def start_with(
        self, node: Folded, values: Mapping[Slot, object], hosts: Mapping[Folded, Host]
    ) -> None:
        """Record a node's initial values, which instances on other nodes must not get."""
        others = [resource for resource, host in hosts.items() if host.node != node]
        if len(others) < len(hosts):
            for resource in others:
                self._copies[resource][RuleID.INSTANCES].update(
                    {slot: WrongValue(frozenset({value})) for slot, value in values.items()}
                )

    def write(
        self, node: Folded, slot: Slot, old: Possible, new: Possible, hosts: Mapping[Folded, Host]
    ) -> None:
        """Record a written value. `hosts` has the resources that checkpoint it."""
        # The node now has this value, whichever copy was restored there.
        for values in self._registries[node].values():
            values.pop(slot, None)
        running_here = Host(node, is_running=True)
        other_instances = []
        if old != new:
            other_instances = [name for name, host in hosts.items() if host != running_here]
        for resource, host in hosts.items():
            if host == running_here:
                self._write_online(resource, slot, _Uncaptured(old, new, other_instances))
            elif host.node == node:
                self._write_offline(resource, node, slot, old, new)
        if not self._rules.delays_captures:
            self.wait()

    def _write_offline(
        self, resource: Folded, node: Folded, slot: Slot, old: Possible, new: Possible
    ) -> None:
        """Rule 2: a wrong copy takes a change that was made while its resource was offline."""
        taken = self._copies[resource][RuleID.OFFLINE_OVERWRITTEN]
        if self._last_node.get(resource) != node:  # The wrong copy takes this whole tree.
            taken.clear()
        self._last_node[resource] = node
        if old != new or slot in taken:
            taken[slot] = WrongValue(new)

    def _write_online(self, resource: Folded, slot: Slot, write: _Uncaptured) -> None:
        self._repair_by_capture(resource, slot, write)
        first = self._pending[resource].get(slot, write)
        self._pending[resource][slot] = write._replace(old=first.old)
        # Until the capture is due, the right copy may have the old value or the new one.
        if slot in self._stored[resource]:
            self._stored[resource][slot].update(write.new)
        if not _is_under(self._untracked[resource], slot):
            self._skip_capture(resource, slot, write)

    def _repair_by_capture(self, resource: Folded, slot: Slot, write: _Uncaptured) -> None:
        """A cluster that breaks another rule still captures this write, which hides its bug."""
        copy = self._copies[resource]
        for rule in (RuleID.OFFLINE_OVERWRITTEN, RuleID.KB_SAVE_AT_OFFLINE, RuleID.IN_BACKUP):
            copy[rule].pop(slot, None)
        if write.old != write.new:  # The whole tree replaces what another instance had stored.
            copy[RuleID.INSTANCES].clear()

    def _skip_capture(self, resource: Folded, slot: Slot, write: _Uncaptured) -> None:
        """Rule 1: a wrong copy keeps the oldest value. `wait` forbids that once it is too late."""
        skipped = self._copies[resource][RuleID.CAPTURE_ONLINE]
        oldest = skipped.setdefault(slot, WrongValue(write.old, is_forbidden=False))
        # After a write of the old value, a right copy may equal one that was never captured.
        if write.new & oldest.possible:
            skipped[slot] = oldest._replace(is_forbidden=False)

    def note_restored(self, resource: Folded, slot: Slot, data: object) -> None:
        """Record a value that a resource was seen to have, and that its next capture keeps."""
        seen = frozenset({data})
        self._pending[resource].setdefault(slot, _Uncaptured(seen, seen, ()))

    def widen(self, slot: Slot, more: Possible) -> None:
        """Record that any wrong copy may also have some data from an uncertain write."""
        for by_rule in (*self._copies.values(), *self._registries.values()):
            for values in by_rule.values():
                if wrong := values.get(slot):
                    values[slot] = wrong._replace(possible=wrong.possible | more)
        for stored in self._stored.values():
            stored.pop(slot, None)

    def wait(self) -> None:
        """Record that every capture is due."""
        for resource in [*self._pending]:
            skipped = self._copies[resource][RuleID.CAPTURE_ONLINE]
            for slot in self._store(resource):
                if slot in skipped:
                    skipped[slot] = WrongValue(skipped[slot].possible)

    def _store(self, resource: Folded) -> dict[Slot, _Uncaptured]:
        """Put the pending writes of a resource into its right copy, and return them."""
        writes = self._pending.pop(resource, {})
        for slot, write in writes.items():
            if not _is_under(self._untracked[resource], slot):
                self._stored[resource][slot] = {*write.new}
            for other in write.others:
                self._copies[other][RuleID.INSTANCES][slot] = WrongValue(write.new)
        return writes

    def start(
        self,
        resource: Folded,
        node: Folded,
        local: Callable[[Slot], Possible],
        uncopied: Collection[FoldedPath],
    ) -> None:
        """Restore the wrong copies of a resource on a node. `local` gives what the node had.

        If a wrong cluster has no copy at all, the node's own data stays. That can be so after a
        restore of the database, and for the `uncopied` roots, which were added without a copy.
        For example, a write that creates its root survives a restart without any capture.
        """
        copy = self._copies[resource]
        self._last_node[resource] = node
        if resource in self._unsaved:
            self._keep_local_data(resource, RuleID.IN_BACKUP, [()], local)
        if uncopied:
            for rule in (RuleID.CAPTURE_ONLINE, RuleID.KB_SAVE_AT_OFFLINE):
                self._keep_local_data(resource, rule, uncopied, local)
        for rule, values in copy.items():
            self._registries[node][rule].update(values)

    def _keep_local_data(
        self,
        resource: Folded,
        rule: RuleID,
        roots: Collection[FoldedPath],
        local: Callable[[Slot], Possible],
    ) -> None:
        """Let a wrong start keep a node's data. That is no violation if a capture may have it."""
        values = self._copies[resource][rule]
        for slot, wrong in values.items():
            if _is_under(roots, slot):
                kept = local(slot)
                may_be_right = not kept.isdisjoint(self._stored[resource].get(slot, ()))
                is_forbidden = wrong.is_forbidden and not may_be_right
                values[slot] = WrongValue(wrong.possible | kept, is_forbidden)

    def stop(self, resource: Folded, node: Folded, *, is_orderly: bool) -> None:
        """Record that a resource stopped. A save makes up for the captures since its start."""
        if is_orderly and self._rules.reading.saves_at_offline:
            copy = self._copies[resource]
            skipped = copy[RuleID.CAPTURE_ONLINE]
            for slot in skipped.keys() - self._registries[node][RuleID.CAPTURE_ONLINE].keys():
                del skipped[slot]
            copy[RuleID.INSTANCES].clear()
            for slot, write in self._store(resource).items():
                if not _is_under(self._untracked[resource], slot):
                    copy[RuleID.KB_SAVE_AT_OFFLINE].setdefault(slot, WrongValue(write.old))
            self._untracked.pop(resource, None)
            self._unsaved.discard(resource)
        self._pending.pop(resource, None)

    def restore_database(self, resource: Folded, returned: Collection[Slot]) -> None:
        """Replace a resource's copies. `returned` has the slots of roots that it no longer had."""
        present = self._stored[resource] | {slot: {None} for slot in returned}
        self.forget(resource)
        self._unsaved.add(resource)
        for slot, possible in present.items():
            if slot[1] is not None:  # The existence of a key does not show that data came back.
                self._copies[resource][RuleID.IN_BACKUP][slot] = WrongValue(frozenset(possible))

    def forget(self, resource: Folded, root: FoldedPath = ()) -> None:
        """Record that a resource's copies at or below a key were removed or replaced."""
        for values in self._tables(resource):
            _remove_under([root], values)

    def forget_value(self, resource: Folded, slot: Slot) -> None:
        """Record that a write may or may not have reached a resource's copy."""
        for values in self._tables(resource):
            values.pop(slot, None)

    def _tables(self, resource: Folded) -> list[dict[Slot, Any]]:
        return [*self._copies[resource].values(), self._pending[resource], self._stored[resource]]

    def lose_track(self, resource: Folded, root: FoldedPath = ()) -> None:
        """Record that the writes of an online resource no longer say what its copy of a key has."""
        self.forget(resource, root)
        self._untracked[resource].add(root)

    def note_overwrite(self, resource: Folded) -> None:
        """Record that another instance has replaced the offline changes on a resource's node."""
        self._last_node.pop(resource, None)

    def has_stored(self, resource: Folded, root: FoldedPath) -> bool:
        """Return whether a write has had to give a root a stored copy."""
        return self._stored[resource].get((root, None)) == {True}

    def can_differ(self, node: Folded, resources: Iterable[Folded], slot: Slot) -> bool:
        """Return whether a bug can have changed a slot on a node, or in some resources' copies."""
        tables = (self._registries[node], *(self._copies[resource] for resource in resources))
        return any(slot in values for by_rule in tables for values in by_rule.values())

    def replace_keys(self, node: Folded, roots: Collection[FoldedPath]) -> None:
        """Record that some keys of a node no longer show what earlier starts restored."""
        for values in self._registries[node].values():
            _remove_under(roots, values)

    def paths(self, skip: Collection[RuleID]) -> Iterator[FoldedPath]:
        """Yield the keys in which a wrong copy can differ, except for some rules."""
        for by_rule in (*self._copies.values(), *self._registries.values()):
            for rule, values in by_rule.items():
                yield from () if rule in skip else (path for path, _ in values)

    def refuted_by_copy(
        self, resource: Folded, shown: Mapping[Slot, object], skip: Collection[RuleID]
    ) -> Iterator[tuple[RuleID, Slot]]:
        """Yield each rule whose wrong copy differs from an observed one, and where."""
        return _refuted(self._copies[resource], shown, skip)

    def refuted_by_registry(
        self, node: Folded, shown: Mapping[Slot, object], skip: Collection[RuleID]
    ) -> Iterator[tuple[RuleID, Slot]]:
        """Yield each rule whose wrong copy would have restored other values, and where."""
        return _refuted(self._registries[node], shown, skip)


def _refuted(
    by_rule: _ByRule, shown: Mapping[Slot, object], skip: Collection[RuleID]
) -> Iterator[tuple[RuleID, Slot]]:
    for rule, values in by_rule.items():
        if values and rule not in skip:
            for slot, data in shown.items():
                wrong = values.get(slot)
                if wrong and wrong.is_forbidden and data not in wrong.possible:
                    yield rule, slot


def _is_under(roots: Collection[FoldedPath], slot: Slot) -> bool:
    return any(lies_under(root, slot[0]) for root in roots)


def _remove_under(roots: Collection[FoldedPath], values: dict[Slot, Any]) -> None:
    for slot in [slot for slot in values if _is_under(roots, slot)]:
        del values[slot]
