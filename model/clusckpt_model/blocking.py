"""Blocked keys, which can make the restore of any tree that contains them fail.

win32 RegRestoreKey: "If any subkeys of hKey are open, RegRestoreKey fails". Event 1024 mentions
"open handles to registry keys in this registry subtree", which includes the root. A key that the
Cluster service has no permission to write can also block a restore (KB192493).

The restore need not fail: REG_FORCE_RESTORE overrides open handles, and the restore privilege
overrides permissions. A restore that succeeds leaves the keys blocked.
"""

from dataclasses import replace

from clusckpt_model.names import FoldedPath, lies_under
from clusckpt_model.state import Node


def is_blocked(node: Node, key: FoldedPath) -> bool:
    """Return whether a key is open or the Cluster service lacks write access to it.

    >>> from clusckpt.examples import two_nodes
    >>> node = replace(two_nodes().nodes["N1"], denied=frozenset({("SOFTWARE", "X")}))
    >>> is_blocked(node, ("SOFTWARE", "X")), is_blocked(node, ("SOFTWARE",))
    (True, False)
    """
    return key in node.opened or key in node.denied


def blocked_keys(node: Node, root: FoldedPath) -> list[FoldedPath]:
    """Return the blocked keys at or below a root, sorted.

    >>> from clusckpt.examples import two_nodes
    >>> node = replace(two_nodes().nodes["N1"], opened=frozenset({("B",), ("A", "X")}))
    >>> blocked_keys(node, ()), blocked_keys(node, ("A",))
    ([('A', 'X'), ('B',)], [('A', 'X')])
    """
    return sorted(key for key in node.opened | node.denied if lies_under(root, key))


def without_blocks(node: Node, root: FoldedPath) -> Node:
    """Return the node without the handles and access restrictions of a deleted tree.

    >>> from clusckpt.examples import two_nodes
    >>> node = replace(two_nodes().nodes["N1"], opened=frozenset({("B",), ("A", "X")}))
    >>> blocked_keys(without_blocks(node, ("A",)), ())
    [('B',)]
    """
    return replace(
        node,
        opened=frozenset(key for key in node.opened if not lies_under(root, key)),
        denied=frozenset(key for key in node.denied if not lies_under(root, key)),
    )
