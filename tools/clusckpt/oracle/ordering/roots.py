"""Solve the history of one root: find an order of its operations, or a step that none explains."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from msgspec import structs

from clusckpt.oracle.common.budget import is_out_of_work
from clusckpt.oracle.common.steps import Step, precedes
from clusckpt.oracle.ordering.accesses import RootAccesses
from clusckpt.oracle.ordering.doubts import doubtful_intervals
from clusckpt.oracle.ordering.linearizability import Operation, Result, linearize
from clusckpt.oracle.ordering.problem import Problem
from clusckpt.oracle.ordering.projection import wrong_slots
from clusckpt.oracle.ordering.stay_orders import must_follow, stay_orders
from clusckpt.oracle.ordering.stays import Interval, Semantics, Stay, Stays
from clusckpt.oracle.ordering.timeline import Timeline
from clusckpt.oracle.ordering.transfers import Transfer
from clusckpt.oracle.preparation.history import History
from clusckpt_model.names import Folded

_MAX_TRUSTED: Final = 8
"""The search goes on past so many steps that it can neither explain nor refute."""


class Solution(NamedTuple):
    """What the search found for one root.

    Attributes:
        orders: the stays of each resource.
        sequences: by the number of a node's tree, its transfers and the ranks of its accesses.
        placed: the ranks of the steps whose results the search has explained.
        skipped: the steps with an unknown outcome that had no effect.
        stuck: the step at which the sequences end, if they are incomplete.
        refuted: that step with only the observed values that no order explains, if that is proved.
    """

    root: RootAccesses
    orders: Mapping[Folded, Sequence[Stay]]
    sequences: list[list[int | Transfer]]
    placed: set[int]
    skipped: set[int]
    stuck: Step | None
    refuted: Step | None


class _Attempt(NamedTuple):
    orders: Mapping[Folded, Sequence[Stay]]
    problem: Problem
    operations: list[Operation]
    result: Result


def solve(
    history: History, root: RootAccesses, hosting: Mapping[Folded, Stays], semantics: Semantics
) -> Solution:
    """Search for an order of a root's accesses and transfers, given the stays of its resources."""
    timeline = root.cache.get(Timeline) or root.cache.setdefault(Timeline, Timeline(root))
    doubts = [*doubtful_intervals(history, timeline, hosting, semantics)]
    doubts += _doubts_of_stays(timeline, hosting, semantics)
    orders = {name: own.stays for name, own in hosting.items()}
    unordered = [
        (earlier.first.begin, later.interval[1])
        for own in hosting.values()
        for earlier, later in pairwise(own.stays if own.is_logged else ())
        if not must_follow(later, earlier)
    ]
    state = partial(Problem, history, timeline, semantics=semantics)
    if not unordered or len(orders) > 1:
        problem = state(orders, doubts=doubts + unordered)
        # Most readings give the transfers the same intervals, so they share one search.
        key = *problem.doubts, *((t.kind, t.node, t.begin, t.end) for t in problem.transfers)
        solution: Solution = root.cache.get(key) or _solution(root, _attempt(orders, problem))
        if not is_out_of_work():
            root.cache[key] = solution
        return solution
    ((name, stays),), failed, best = orders.items(), list[int](), None
    for order in stay_orders(timeline, stays, semantics, failed):
        found = _attempt({name: order}, state({name: order}, doubts=doubts))
        if not (best and found.result.stuck) or len(found.result.order) > len(best.result.order):
            best = found
        if not found.result.stuck:
            break
        taken = (op.label for op, _ in found.result.order if op.label < 0)
        starts = {id(found.problem.transfers[~label].after) for label in taken}
        failed.append(2 + max((n for n, s in enumerate(order) if id(s.start) in starts), default=0))
    best = best or _attempt(orders, state(orders, doubts=doubts))
    # Each order was ruled out by its own part of the trace, so every earlier doubt counts.
    best.problem.doubts = [(begin, inf) for begin, _ in best.problem.doubts]
    return _solution(root, best)


def _doubts_of_stays(
    timeline: Timeline, hosting: Mapping[Folded, Stays], semantics: Semantics
) -> Iterator[Interval]:
    """List the doubtful intervals that unlogged starts or replication cause between the stays."""
    root, rules = timeline.root, semantics.rules
    is_shared = len(root.checkpoints) > 1
    if root.checkpoints and (rules.leaves_keys_out or (rules.has_side_effects and is_shared)):
        yield -inf, inf
    for own in hosting.values():
        yield from own.doubts
        if not (own.gaps or rules.has_side_effects):
            continue
        inside = {
            id(access)
            for s in own.stays
            for access in timeline.overlapping(s.node, *timeline.between(s.start, s.last, s.node))
            if access.step is s.start or precedes(s.start, access.step)
        }
        outside = [access.step for access in root.accesses if id(access) not in inside]
        last = inf if is_shared else max((step.end for step in outside), default=-inf)
        yield from (gap for gap in own.gaps if gap[0] <= last and last > -inf)
        if rules.has_side_effects and outside:
            yield min(step.begin for step in outside), inf


def _attempt(orders: Mapping[Folded, Sequence[Stay]], problem: Problem) -> _Attempt:
    operations = [*problem.operations()]
    return _Attempt(orders, problem, operations, linearize(operations, problem.trees))


def _solution(root: RootAccesses, attempt: _Attempt) -> Solution:
    """Linearize a problem. If a failure proves no violation, accept that step's reads and go on."""
    orders, problem, operations, result = attempt
    trusted, refuted = set[int](), None
    while result.stuck and (step := problem.step_of(result.stuck)) and not is_out_of_work():
        if (slots := _refuting_slots(problem, operations, result)) is not None:
            refuted = structs.replace(root.narrowed(step, slots), is_refuted=True)
            # A capture fails before the step that shows it. The model needs an order up to there.
            if len(root.checkpoints) <= 1 and not problem.has_accesses(result.stuck, step):
                break
        if len(trusted) == _MAX_TRUSTED:
            break
        trusted.add(step.rank)
        operations = [*problem.operations(trusted, refuted)]
        result = linearize(operations, problem.trees)
    effects = {operation.label: has_effect for operation, has_effect in result.order}
    sequences: list[list[int | Transfer]] = [[] for _ in root.trees]
    for (*_, action, label), _ in result.order:
        if (tree := min(action.source, action.target)) < len(sequences):
            sequences[tree].append(problem.transfers[~label] if label < 0 else label)
    optional = (access.step.rank for access in root.accesses if access.action.is_optional)
    skipped = {rank for rank in optional if not effects.get(rank)}
    stuck = refuted or (problem.step_of(result.stuck) if result.stuck else None)
    return Solution(root, orders, sequences, {*effects} - trusted, skipped, stuck, refuted)


def _refuting_slots(
    problem: Problem, operations: Sequence[Operation], result: Result
) -> list[int] | None:
    """Return the slots that show a violation, or None if the failure proves none.

    While a resource is online pending, a change can be overwritten by another restore. So any of
    those writes may be lost, and the results after the first of them prove nothing.
    """
    stuck = result.stuck
    if not (stuck and problem.is_refuted(operations, result)):
        return None
    if pending := {*problem.pending_steps()}:
        optional = cache(partial(replace, needs={}, is_optional=True))
        operations = [
            op._replace(action=optional(op.action)) if op.label in pending else op
            for op in operations
        ]
        result = linearize(operations, problem.trees)
        if not (result.stuck and result.stuck.label == stuck.label):
            return None
        if not problem.is_refuted(operations, result):
            return None
    return wrong_slots(operations, problem.trees, result)
