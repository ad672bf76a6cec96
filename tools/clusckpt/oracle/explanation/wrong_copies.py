"""The values that the stored copies would have if the Cluster service broke a rule.

A trace tests such a rule when it shows a copy, directly or after a restore, with another value.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

from clusckpt_model.names import Folded, FoldedPath, lies_under
from clusckpt_model.rules import Rulebook
from clusckpt_spec.register import RuleID

Slot = tuple[FoldedPath, Folded | None]
"""A key and the name of a value. Without a name, the value is True if the key exists."""


class Host(NamedTuple):
    """The owner of a resource, and whether the resource is online or starting there."""

    node: Folded
    is_running: bool


class WrongValue(NamedTuple):
    """What a wrong copy has since a write on `node`. None is a missing value."""

    node: Folded
    value: object


_Values = dict[Slot, WrongValue]


class WrongCopies:
    """For each resource and rule, the values in which a wrong copy can differ from the right one.

    Without a capture or a save, a copy keeps the value from before a write. A wrong copy may also
    take a change that was made while its resource was offline, or by another instance.
    """

    def __init__(self, rules: Rulebook) -> None:
        """Start with no differences."""
        self._rules = rules
        self._wrong: dict[Folded, dict[RuleID, _Values]] = {}
        self._pending: dict[Folded, dict[tuple[Folded, RuleID], _Values]] = {}
        """By online resource, the differences that begin when its next capture is due."""

    def _of(self, resource: Folded, rule: RuleID) -> _Values:
        return self._wrong.setdefault(resource, {}).setdefault(rule, {})

    def start_with(
        self, node: Folded, values: Mapping[Slot, object], hosts: Mapping[Folded, Host]
    ) -> None:
        """Record a node's initial values, which instances on other nodes must not get."""
        others = [resource for resource, host in hosts.items() if host.node != node]
        if len(others) < len(hosts):
            for resource in others:
                self._of(resource, RuleID.INSTANCES).update(
                    {slot: WrongValue(node, value) for slot, value in values.items()}
                )

    def write(
        self, node: Folded, slot: Slot, old: object, new: object, hosts: Mapping[Folded, Host]
    ) -> None:
        """Record a changed value. `hosts` has the resources that checkpoint it."""
        for resource, host in hosts.items():
            if host.node != node:
                continue
            if not host.is_running:
                self._of(resource, RuleID.OFFLINE_OVERWRITTEN)[slot] = WrongValue(node, new)
                continue
            for rule in (RuleID.OFFLINE_OVERWRITTEN, RuleID.KB_SAVE_AT_OFFLINE):
                self._of(resource, rule).pop(slot, None)
            self._of(resource, RuleID.INSTANCES).clear()
            skipped = self._of(resource, RuleID.CAPTURE_ONLINE)
            # After a write of the old value, a right copy may equal one that was never captured.
            is_undone = slot in skipped and skipped[slot].value == new
            pending = self._pending.setdefault(resource, {})
            uncaptured = pending.setdefault((resource, RuleID.CAPTURE_ONLINE), {})
            uncaptured.setdefault(slot, WrongValue(node, old))
            if is_undone:
                uncaptured[slot] = skipped.pop(slot)
            for other in (name for name in hosts if hosts[name] != host):
                pending.setdefault((other, RuleID.INSTANCES), {})[slot] = WrongValue(node, new)
        if not self._rules.delays_captures:
            self.wait()

    def wait(self) -> None:
        """Record that every capture is due."""
        for resource in [*self._pending]:
            self._store(resource, RuleID.CAPTURE_ONLINE)

    def _store(self, resource: Folded, by: RuleID) -> None:
        for (name, rule), values in self._pending.pop(resource, {}).items():
            if rule is RuleID.INSTANCES:
                self._of(name, rule).update(values)
                continue
            for slot, oldest in values.items():
                self._of(name, by).setdefault(slot, oldest)

    def stop(self, resource: Folded, *, is_orderly: bool) -> None:
        """Record that a resource stopped. A save makes up for any capture that was skipped."""
        if is_orderly and self._rules.reading.saves_at_offline:
            self._of(resource, RuleID.CAPTURE_ONLINE).clear()
            self._of(resource, RuleID.INSTANCES).clear()
            self._store(resource, RuleID.KB_SAVE_AT_OFFLINE)
        self._pending.pop(resource, None)

    def forget(self, resource: Folded, root: FoldedPath = ()) -> None:
        """Record that a resource's copies at or below a key were removed or replaced."""
        pending = self._pending.get(resource, {})
        for values in (*self._wrong.get(resource, {}).values(), *pending.values()):
            for slot in [slot for slot in values if lies_under(root, slot[0])]:
                del values[slot]

    def paths(self, skip: Collection[RuleID]) -> Iterator[FoldedPath]:
        """Yield the keys in which a wrong copy can differ, except for some rules."""
        for by_rule in self._wrong.values():
            for rule, values in by_rule.items():
                yield from () if rule in skip else (path for path, _ in values)

    def refuted(
        self, resources: Iterable[Folded], shown: Mapping[Slot, object], skip: Collection[RuleID]
    ) -> Iterator[tuple[RuleID, Folded]]:
        """Yield each rule whose wrong copy has other values, with the node of the write."""
        for resource in resources:
            for rule, values in self._wrong.get(resource, {}).items():
                if values and rule not in skip:
                    for slot, value in shown.items():
                        if slot in values and values[slot].value != value:
                            yield rule, values[slot].node
