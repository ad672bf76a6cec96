"""Describe the alternatives, and their limits, when a shared key cannot be renamed."""

from collections.abc import Iterable, Iterator
from typing import Final

from clusckpt.design.collisions import Cause
from clusckpt.design.repairs.changes import MIN_NODES
from clusckpt_model.state import CheckpointKind

MAX_NAMES: Final = 4
"""The maximum number of names in a sentence; a longer list is shown as a count."""

ACCEPTANCE: Final = (
    "Acceptance: if losing this data is harmless, accept the finding in a baseline (--baseline), "
    "with a reason and an expiry date."
)


def choices(cause: Cause, *, parted: bool = False) -> Iterator[str]:
    """Yield the options for resources that continue to share a key, safest first.

    Args:
        cause: the conflicts to address.
        parted: whether restricted possible owners are already proposed, or must not be.
    """
    groups = dict.fromkeys(
        entry.group for conflict in cause.conflicts for entry in (conflict.first, conflict.second)
    )
    names = names_or_count(groups, "groups")
    nodes = {*conflict.nodes for conflict in cause.conflicts}
    separable = all(conflict.cross_node for conflict in cause.conflicts) and len(groups) <= len(
        nodes
    )
    if separable and not parted:
        yield (
            f"Possible owners: give {names} separate nodes, so that no node can host two of them. "
            f"A group with fewer than {MIN_NODES} possible owners cannot fail over."
        )
    if separable and not cause.conflicts[0].replicated:
        yield (
            f"Anti-affinity: give {names} a common name in AntiAffinityClassNames, so that the "
            "cluster prefers different nodes for them. This is not a guarantee: two of them can "
            "still share a node after a manual move, or when no other node is available."
        )
    yield from one_checkpoint(cause)
    yield (
        "Identical contents: if all copies are the same, it does not matter which is restored. "
        "Apply every change to each resource while it is online; a resource that misses a change "
        "restores the old contents."
    )
    yield ACCEPTANCE


def one_checkpoint(cause: Cause) -> Iterator[str]:
    """Yield the option for resources of one group, which may share a key on purpose."""
    if not any(conflict.cross_node for conflict in cause.conflicts):
        names = names_or_count(
            dict.fromkeys(pair.first.group for pair in cause.conflicts), "groups"
        )
        is_container = cause.conflicts[0].first.root.kind is CheckpointKind.CRYPTO
        caution = " Never remove the checkpoint of a network name." if is_container else ""
        yield (
            f"One checkpoint: the resources in {names} always run on the same node, so one of "
            "them can checkpoint the key for all. Choose the resource that the others depend on."
            f"{caution}"
        )


def names_or_count(names: Iterable[str], kind: str) -> str:
    """Join names for a sentence, or return their count if there are too many.

    >>> names_or_count(["A", "B", "C"], "groups"), names_or_count("ABCDE", "groups")
    ('A, B and C', 'the 5 groups')
    """
    *others, last = names
    if len(others) >= MAX_NAMES:
        return f"the {len(others) + 1} {kind}"
    return f"{', '.join(others)} and {last}" if others else last
