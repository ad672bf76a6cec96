"""Shrink the calls and the start of a failed example, with the shrinker of `conform`.

Hypothesis sees only the bytes that select a walk's steps. Removing one step changes the meaning of
all later ones, so it needs thousands of examples where this needs about a hundred short ones.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import msgspec
from msgspec.structs import replace

from clusckpt.oracle.minimization import simpler_starts
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.reduction import shrink_calls
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue


class Case(msgspec.Struct, frozen=True):
    """A cluster, the arguments of `reset_with_large_tree` if it has such a tree, and the calls.

    One that `is_empty` starts with empty registries, so that no root has a stored copy.
    `reads_at_end` is as for a `Program`.
    """

    cluster: Cluster
    large_tree: dict[str, Any]
    events: tuple[AnyEvent, ...]
    is_empty: bool = False
    reads_at_end: bool = False


def reduce_case(
    case: Case,
    fails: Callable[[Case], bool],
    simplest: Cluster,
    own_value: WrittenValue | None,
) -> None:
    """Try ever simpler cases. The last one for which `fails` returns true is the result.

    Args:
        case: a case that fails.
        fails: runs a case.
        simplest: the cluster of a new machine, which needs no `reset` in the report.
        own_value: the simplest value of the user's strategy, which alone may replace other data.
    """

    def attempt(**changes: object) -> bool:
        nonlocal case
        candidate = replace(case, **changes)
        if candidate != case and fails(candidate):
            case = candidate
        return candidate == case

    def with_size(name: str, size: int) -> bool:
        tree = {key: item for key, item in (case.large_tree | {name: size}).items() if item}
        return attempt(large_tree=tree)

    def with_calls(program: Program) -> bool:
        return attempt(events=program.events)

    # One simplification can allow another, so all are repeated until none succeeds.
    before = None
    while case != before:
        before = case
        attempt(large_tree={}, is_empty=False)
        attempt(cluster=simplest)
        sizes = {name: size for name, size in case.large_tree.items() if isinstance(size, int)}
        needed = [name for name in sizes if not with_size(name, 0)]
        start = ResetParams(case.cluster)
        shrink_calls(Program(start, case.events), with_calls, own_value)
        while case.cluster != simplest:
            smaller = _smaller_clusters(case, simplest)
            if not any(attempt(cluster=cluster) for cluster in smaller):
                break
        for name in needed:
            # A binary search for the smallest size that fails. `attempt` keeps the result.
            bisect_left(range(sizes[name]), 1, key=partial(with_size, name))


def _smaller_clusters(case: Case, simplest: Cluster) -> Iterator[Cluster]:
    """The system may need the nodes of its simplest cluster, so those stay."""
    needed = {*simplest.nodes, *case.large_tree.get("nodes", ())}
    for start in simpler_starts(ResetParams(case.cluster), case.events):
        if start.cluster.nodes == case.cluster.nodes or needed <= {*start.cluster.nodes}:
            yield start.cluster
