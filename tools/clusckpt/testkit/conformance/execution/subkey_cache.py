"""Reuse lists of subkeys during a series of writes and waits, and check them when it ends.

Most requests of a run would otherwise list keys that have not changed. A stray key that a write or
a wait creates is still found, before any other call can remove it.
"""

from collections.abc import Collection

from clusckpt.testkit.systems.system import ListsSubkeys


class SubkeyCache:
    """Lists the subkeys of a system, and remembers the answers."""

    def __init__(self, system: ListsSubkeys) -> None:
        """Start with no list."""
        self._system = system
        self._lists: dict[str, dict[str, list[str]]] = {}  # by node and key
        self._existing: dict[str, Collection[str]] = {}  # by node: the keys that were last read
        self._reused_nodes: set[str] = set()

    def list_subkeys(self, node: str, key: str) -> list[str]:
        """Return the sorted names of a key's subkeys, and ask the system only the first time."""
        lists = self._lists.setdefault(node, {})
        if key in lists:
            self._reused_nodes.add(node)
        else:
            lists[key] = sorted(self._system.list_subkeys(node, key))
        return lists[key]

    def note_keys(self, node: str, existing: Collection[str]) -> None:
        """Forget the lists of a node if a read shows that it has gained or lost a key."""
        if self._existing.get(node) != existing:
            self._existing[node] = existing
            self._lists.pop(node, None)
            self._reused_nodes.discard(node)

    def was_reused(self, node: str) -> bool:
        """Return whether some list of a node is older than the latest observation."""
        return node in self._reused_nodes

    def is_outdated(self) -> bool:
        """Ask the system again, and return whether a list that was reused has changed."""
        return any(
            names != sorted(self._system.list_subkeys(node, key))
            for node in sorted(self._reused_nodes)
            for key, names in self._lists[node].items()
        )

    def clear(self) -> None:
        """Forget every list."""
        self._lists.clear()
        self._reused_nodes.clear()
