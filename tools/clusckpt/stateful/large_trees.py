"""Large initial trees. A walk's own calls are too few to fill a page, a batch or a buffer."""

from collections.abc import Sequence
from random import Random
from typing import Any, Final

from clusckpt.testkit.conformance.generators.walk_edits import one_in, pick
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import RawValue, WrittenTree

TREE_BYTES: Final = 8
EXAMPLES_PER_LARGE_TREE: Final = 6
CALLS_ON_A_LARGE_TREE: Final = 6
"""Every key is read on every node after each call, so these examples are short."""

_SIZES: Final = {
    "subkeys": (0, 17, 70, 130, 130, 130, 130, 260),
    "values": (0, 17, 70, 130, 260, 260, 260, 520),
    "depth": (0, 2, 5, 9, 17, 20, 20, 20),
    "data_bytes": (0, 260, 4100, 17_000, 66_000, 66_000, 66_000, 132_000),
}
"""Sizes just above the usual limits. The small ones let Hypothesis shrink towards the limit."""


def drawn_tree(cluster: Cluster, choices: bytes) -> dict[str, Any]:
    """Return the arguments of `reset_with_large_tree`, or nothing for most `choices`."""
    is_large, root_byte, nodes_byte, below_byte, *size_bytes = choices
    roots = [
        (resource.group, root.key)
        for resource in cluster.resources
        for root in resource.registry_checkpoints
    ]
    if not roots or not one_in(EXAMPLES_PER_LARGE_TREE, is_large):
        return {}
    # The walk begins at the first root.
    group, root = pick([roots[0]] * len(roots) * 2 + roots, root_byte)
    owner = next(entry.owner for entry in cluster.groups if entry.name == group) or cluster.nodes[0]
    others = [node for node in cluster.nodes if node != owner] or [owner]
    # A restore must create the tree, leave it as it is, or delete it.
    nodes: Sequence[str] = pick([[owner]] * 4 + [cluster.nodes] + [others] * 3, nodes_byte)
    sizes = {
        name: size
        for (name, options), byte in zip(_SIZES.items(), size_bytes, strict=True)
        if (size := pick(options, byte))
    }
    key = f"{root}\\Large" if one_in(3, below_byte) else root
    return {"key": key, "nodes": [*nodes], **sizes} if sizes else {}


def large_tree(key: str, subkeys: int, values: int, depth: int, data_bytes: int) -> WrittenTree:
    """Return a tree with the given sizes. Its data is half random bytes and half zeros.

    No leaf is empty, because a system may load its initial registry with `set_value` alone.
    """
    tree: WrittenTree = {key: {f"Value {number:04}": number for number in range(values)}}
    tree |= {f"{key}\\Key {number:03}": {"Port": "first"} for number in range(subkeys)}
    if depth:
        tree[SEPARATOR.join((key, *(f"L{level}" for level in range(depth))))] = {"Port": "first"}
    if data_bytes:
        data = Random(0).randbytes(data_bytes // 2)  # noqa: S311 - not used for security
        data = data[:-1].ljust(data_bytes - 1, b"\0") + b"\1"
        tree[key]["Data"] = RawValue("REG_BINARY", data.hex())
    return tree
