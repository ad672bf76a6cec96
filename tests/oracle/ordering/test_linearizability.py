"""The search agrees with trying every order, on random operations over a few slots."""

from dataclasses import replace
from functools import cache
from itertools import combinations
from random import Random

import pytest

from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.ordering.linearizability import Action, Operation, linearize
from clusckpt.oracle.ordering.projection import projected

SLOTS = 3
EMPTY = ((0,) * SLOTS,) * 2


def after(action, trees):
    """Return the trees after an action, or None if it lacks a value."""
    tree = trees[action.source]
    if any(tree[slot] != value for slot, value in action.needs.items()):
        return None
    if action.region is not None:
        tree = [
            trees[action.source if n in action.region else action.target][n] for n in range(SLOTS)
        ]
    changed = tuple(action.effects.get(slot, value) for slot, value in enumerate(tree))
    return (changed, trees[1]) if action.target == 0 else (trees[0], changed)


def has_order(operations):
    @cache
    def can_finish(rest, trees):
        return not rest or any(
            can_finish(rest - {op}, result)
            for op in rest
            if all(other.end >= op.begin and other.label not in op.action.after for other in rest)
            for result in filter(None, [after(op.action, trees), op.action.is_optional and trees])
        )

    return can_finish(frozenset(operations), EMPTY)


def random_operations(rng):
    """Execute random actions, of which a few need a wrong value, and blur their times."""
    trees, drafts = EMPTY, []
    for _ in range(rng.randint(4, 12)):
        source, target = rng.choice([(0, 0)] * 7 + [(0, 1), (1, 0), (1, 1)])
        reads, writes = rng.choice([(0, 1)] * 4 + [(0, 2), (1, 0), (1, 1), (2, 0), (3, 0)])
        effects = {slot: rng.randrange(3) for slot in rng.sample(range(SLOTS), writes)}
        needs = {
            slot: trees[source][slot] if rng.random() < 0.75 else rng.randrange(3)
            for slot in rng.sample(range(SLOTS), reads)
        }
        is_optional = not needs and source == target and rng.random() < 0.3
        if not is_optional or rng.random() < 0.5:
            trees = after(Action(source, target, {}, effects), trees)
        drafts.append((source, target, needs, effects, is_optional))
    wanted, actions = {need for draft in drafts for need in draft[2].items()}, {}
    copy = None
    for time, draft in enumerate(drafts):
        source, target, needs, effects, _ = draft
        is_unseen = source == target and not needs and wanted.isdisjoint(effects.items())
        action = actions.setdefault(repr(draft), Action(*draft, is_unseen, source > target))
        begin, end = time - rng.choice([0, 0, 1, 2, 5]), time + rng.choice([0, 0, 1, 2, 5])
        if action.is_copy and rng.random() < 0.3:
            action = replace(action, region=frozenset(rng.sample(range(SLOTS), 2)))
        may_follow = copy and (action.is_copy or not effects) and rng.random() < 0.5
        if may_follow and copy.begin <= (begin,) and copy.end < (end,):
            action = replace(action, after=(copy.label,))
        yield (operation := Operation((begin,), (end,), action, time))
        copy = operation if action.is_copy else copy


@pytest.mark.parametrize("seed", range(3))
def test_search_agrees_with_every_order(seed):
    rng, failures = Random(seed), 0  # noqa: S311 - repeatable
    for _ in range(2000):
        operations = [*random_operations(rng)]
        result, trees = linearize(operations, [{}, {}]), EMPTY
        order = [operation for operation, _ in result.order]
        for operation, has_effect in result.order:
            trees = after(operation.action, trees) if has_effect else trees
            assert trees, operations
            assert has_effect or operation.action.is_optional

        assert all(late.end >= early.begin for early, late in combinations(order, 2))
        assert all(late.label not in early.action.after for early, late in combinations(order, 2))
        if result.stuck:
            failures += 1
            assert not has_order(projected(operations, result.slots)), operations
        else:
            assert all(op in order or op.action.is_optional for op in operations)
    assert 400 < failures < 1600


def test_refutation_tries_no_order_of_overwritten_or_unrelated_writes():
    """There are 6 ** 200 orders."""
    writes = [
        Operation((time,), (time + 0.5,), Action(0, 0, {}, {slot: time + offset}), 0)
        for time in range(200)
        for slot, offset in [(0, 0), (0, 1000), (1, 0)]
    ]
    work = {}
    for seen in (1199, 5):
        with work_budget(10**6) as budget:
            read = Operation((300,), (300,), Action(0, 0, {0: seen}, {}), 1)
            result = linearize([*writes, read], [{}])
        work[result.slots] = budget.spent

    assert work[frozenset({0})] < 1.1 * work[None]
