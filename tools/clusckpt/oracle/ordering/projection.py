"""Project a linearizability problem on some slots, and find the few that show a violation."""

from collections.abc import Sequence
from collections.abc import Set as AbstractSet
from contextlib import suppress
from dataclasses import replace
from functools import cache
from itertools import chain, takewhile
from typing import Final

from clusckpt.oracle.common.budget import OutOfWork, share_of_budget, spend, work_budget
from clusckpt.oracle.ordering.linearizability import (
    Action,
    Operation,
    Result,
    Values,
    linearize,
    trees_after,
)

_MINIMIZING_UNITS: Final = 400_000


def projected(operations: Sequence[Operation], slots: AbstractSet[int]) -> list[Operation]:
    """Return what some operations do to some slots. If that has no order, neither do they."""

    @cache
    def part_of(action: Action) -> Action | None:
        needs = {slot: value for slot, value in action.needs.items() if slot in slots}
        effects = {slot: value for slot, value in action.effects.items() if slot in slots}
        return replace(action, needs=needs, effects=effects) if action.touches(slots) else None

    return [Operation(b, e, own, n) for b, e, action, n in operations if (own := part_of(action))]


def wrong_slots(
    operations: Sequence[Operation], trees: Sequence[Values], result: Result
) -> list[int]:
    """Return as few of the slots that the stuck operation needs as still leave it stuck.

    They only describe the violation, so the trials start where the search ended, and
    have a small budget.
    """
    stuck, since, involved = result.stuck, result.since, result.slots
    if not (stuck and since and involved):
        return []
    slots = sorted(involved & stuck.action.needs.keys())
    if len(slots) <= 1:
        return slots
    earlier = [*takewhile(lambda taken: taken[0].end < since.end, result.order)]
    start, done = trees_after(earlier, trees), {operation for operation, _ in earlier}
    recent = [op for op in operations if op.begin <= stuck.end and op not in done]

    def is_stuck(fewer: Sequence[int]) -> bool:
        spend(len(recent))
        trial = linearize(projected(recent, {*fewer}), start)
        return bool(trial.slots and trial.stuck and trial.stuck.end == stuck.end)

    with suppress(OutOfWork), share_of_budget(0.5), work_budget(_MINIMIZING_UNITS):
        # Small projections are quick, so grow the set first, and then drop what it does not need.
        prefixes = (slots[:count] for count in range(2, len(slots)))
        slots = next(filter(is_stuck, chain(([slot] for slot in slots), prefixes)), slots)
        for slot in slots[:-1]:
            if is_stuck(fewer := [other for other in slots if other != slot]):
                slots = fewer
    return slots
