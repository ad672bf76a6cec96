"""Enumerate the orders of a resource's stays, if clock skew leaves more than one."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, partial

from clusckpt.oracle.common.budget import is_out_of_work
from clusckpt.oracle.common.steps import precedes
from clusckpt.oracle.ordering.linearizability import Action, Operation, Values, linearize
from clusckpt.oracle.ordering.projection import projected
from clusckpt.oracle.ordering.stays import Semantics, Stay
from clusckpt.oracle.ordering.timeline import ALWAYS, Timeline


def must_follow(stay: Stay, other: Stay) -> bool:
    """Return whether a stay cannot end before another one starts."""
    return stay is not other and (stay.end is None or precedes(other.start, stay.end))


def stay_orders(
    timeline: Timeline, stays: Sequence[Stay], semantics: Semantics, failed: list[int]
) -> Iterator[list[Stay]]:
    """Yield the orders that the clocks and each pair of stays allow.

    The caller appends to `failed` how many stays of an order were enough to rule it out. If there
    is no such order, the result is the one that gets furthest.
    """
    # Depth first, taking the next stay of some node. A point from which no complete order was
    # reached is dead, whatever led to it.
    by_node = defaultdict(list)
    for stay in stays:
        by_node[stay.node].append(stay)
    queues, counts = [*by_node.values()], [0] * len(by_node)
    can_follow = cache(partial(_can_follow, timeline, semantics))
    order: list[tuple[int, Stay]] = []
    longest: list[Stay] = []
    dead: set[object] = set()
    stack = [(_next_stays(queues, counts), 0)]
    while stack and not is_out_of_work():
        untried, failures = stack[-1]
        if len(order) == len(stays):
            yield [stay for _, stay in order]
        if untried and not (len(failed) > failures and len(order) >= failed[-1]):
            number, stay = untried.pop()
            if (*counts, number) not in dead and (not order or can_follow(order[-1][1], stay)):
                order.append((number, stay))
                counts[number] += 1
                stack.append((_next_stays(queues, counts), len(failed)))
            continue
        if len(order) > len(longest):
            longest = [stay for _, stay in order]
        stack.pop()
        if order:
            number, _ = order.pop()
            counts[number] -= 1
            if len(failed) == failures:
                dead.add((*counts, number))
    if not failed:
        yield [*dict.fromkeys([*longest, *stays])]


def _next_stays(queues: Sequence[Sequence[Stay]], counts: Sequence[int]) -> list[tuple[int, Stay]]:
    heads = [(n, queue[counts[n]]) for n, queue in enumerate(queues) if counts[n] < len(queue)]
    ready = [head for head in heads if not any(must_follow(head[1], other) for _, other in heads)]
    return sorted(ready, key=lambda head: head[1].start.begin, reverse=True)


def _restored_values(timeline: Timeline, stay: Stay) -> Values:
    """Return what a start shows of the stored copy."""
    window = timeline.between(stay.start, stay.restored, stay.node)
    accesses = [*timeline.overlapping(stay.node, *window)]
    if len(timeline.root.checkpoints) > 1 or any(a.writes is not None for a in accesses):
        return {}
    reads = (access.action.needs for access in accesses if access.step is stay.restored)
    return timeline.root.with_implied(next(reads, {}))


def _can_follow(timeline: Timeline, semantics: Semantics, stay: Stay, successor: Stay) -> bool:
    """Test whether a stay can leave the values that another one begins with."""
    seen, node = _restored_values(timeline, stay), stay.node
    begin, end = timeline.between(stay.end, stay.last, node)
    operations = [
        Operation(
            *timeline.between(access.step, access.step, node),
            replace(access.action, needs={}),
            access.step.rank,
        )
        for access in timeline.overlapping(node, *timeline.between(stay.start, stay.last, node))
    ]
    is_saved = stay.is_orderly and semantics.rules.saves_at_offline
    tree, stored = timeline.root.trees[node], len(timeline.root.trees)
    capture = Action(tree, stored, _restored_values(timeline, successor), {})
    is_last = is_saved and not timeline.root.has_deletions
    operations.append(Operation(begin if is_last else ALWAYS, end, capture, -1))
    return linearize(projected(operations, seen.keys()), [seen] * (stored + 1)).slots is None
