"""The rules that a trace tests only if it shows what a resource brings to another node.

A restore at a restart on the same node could not expose any of these bugs:

| Bug | What the trace must show |
|---|---|
| no restore after a move (rule 3) | a value changes on a node at which its resource has arrived |
| no overwrite by an arriving instance (rule 6) | a key or value does, while another runs there |
| keys never arrive | keys appear on a node that lacked the container |
"""

from collections.abc import Collection, Mapping
from typing import Final

from clusckpt.oracle.coverage.wrong_copies import Host
from clusckpt_model.names import Folded, FoldedPath
from clusckpt_spec.register import RuleID

NEED_AN_ARRIVAL: Final = frozenset(
    {RuleID.RESTORE_BEFORE_ONLINE, RuleID.INSTANCES, RuleID.CRYPTO_CONTAINERS}
)


class Arrivals:
    """Follows the starts of resources, and collects in `shown` the rules that they have tested.

    For example, A runs on N1 and B on N2, both with the root K. B moves to N1: it *arrives* there,
    and *meets* A. If N1 then shows a value in K that nobody wrote there, rules 3 and 6 are tested.
    """

    def __init__(self, hosts: Mapping[Folded, Host]) -> None:
        """Start with the initial owners, where nothing runs yet."""
        self.shown: set[RuleID] = set()
        self._first_node = {name: host.node for name, host in hosts.items()}
        self._last_start: dict[Folded, Folded] = {}
        self._arrived: dict[Folded, set[Folded]] = {}
        """By node, the resources whose latest start there followed one on another node."""
        self._met: dict[tuple[Folded, FoldedPath], Collection[Folded]] = {}
        """By node and root, the instances that were running when the latest one arrived."""
        self._unread: dict[Folded, set[FoldedPath]] = {}
        """By node, the roots that a start has restored since it was last read or written."""
        self._written: set[Folded] = set()

    def start(
        self, resource: Folded, node: Folded, residents: Mapping[FoldedPath, Collection[Folded]]
    ) -> None:
        """Record a start. `residents` has, for each root, the instances that run on that node."""
        has_run = resource in self._last_start
        origin = self._last_start.get(resource) or self._first_node.get(resource, node)
        self._last_start[resource] = node
        arrived = self._arrived.setdefault(node, set())
        if origin == node:
            arrived.discard(resource)
        else:
            arrived.add(resource)
        unread = self._unread.setdefault(node, set())
        for root, others in residents.items():
            # Any other start restores the root even with the bug, so a change would prove nothing.
            # That also holds for an earlier start whose result the trace has not shown.
            if others and has_run and origin != node and root not in unread:
                self._met[node, root] = others
            else:
                self._met.pop((node, root), None)
            # A first start on the initial owner restores what is there, unless that was written.
            if has_run or origin != node or node in self._written:
                unread.add(root)

    def note_overwrite(self, resource: Folded, other: Folded, node: Folded) -> None:
        """Record a start that restores another resource's key, which hides that one's arrival."""
        if not self.has_arrived(resource, node):
            self._arrived[node].discard(other)

    def has_arrived(self, resource: Folded, node: Folded) -> bool:
        """Return whether the latest start of a resource on a node followed one on another node."""
        return resource in self._arrived.get(node, ())

    def note_write(self, node: Folded) -> None:
        """Record a write to the registry of a node."""
        self._written.add(node)
        self._unread.pop(node, None)

    def note_read(self, node: Folded) -> None:
        """Record an observation of the registry of a node."""
        self._unread.pop(node, None)

    def note_changed_key(
        self, node: Folded, roots: Mapping[FoldedPath, Collection[Folded]], *, in_value: bool
    ) -> None:
        """Record a key that changed without a write. `roots` are above it, with their resources.

        Without `in_value`, only its existence changed, which does not show that data is restored.
        """
        for root, resources in roots.items():
            if in_value and self._arrived.get(node, set()).intersection(resources):
                self.shown.add(RuleID.RESTORE_BEFORE_ONLINE)
            # Below two roots, the restore of the one that is not shared can explain the change.
            if (node, root) in self._met and len(roots) == 1:
                self.shown.add(RuleID.INSTANCES)

    def note_new_keys(self, node: Folded, *, had_container: bool) -> None:
        """Record keys that a container has, although they were not generated there."""
        if self._arrived.get(node):
            self.shown.add(RuleID.RESTORE_BEFORE_ONLINE)
        if not had_container:
            self.shown.add(RuleID.CRYPTO_CONTAINERS)

    def was_met(self, resource: Folded, node: Folded, root: FoldedPath) -> bool:
        """Return whether the latest restore of a root on a node overwrote a running resource."""
        return resource in self._met.get((node, root), ())
