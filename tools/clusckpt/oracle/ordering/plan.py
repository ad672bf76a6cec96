"""Solve each root of a history by itself, and propose orders of its steps to the model.

Linearizability is local (Herlihy and Wing): if each object has an order, so does the history.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache
from math import inf
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.oracle.common.budget import OutOfWork, is_out_of_work, share_of_budget, spend
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.ordering.accesses import RootAccesses, accesses_by_root
from clusckpt.oracle.ordering.controls import ModelSearch, given_controls, searched_controls
from clusckpt.oracle.ordering.roots import Solution, solve
from clusckpt.oracle.ordering.schedule import schedule
from clusckpt.oracle.ordering.stays import Semantics, Stays, stays_of
from clusckpt.oracle.preparation.history import History
from clusckpt_model.names import Folded, FoldedPath

_ROOT_SHARE: Final = 0.6
"""One root may use this much of the remaining budget, so that another can still be refuted."""

_CONTROL_SHARE: Final = 0.5


class Plan(NamedTuple):
    """A proposed order of a history's steps, for a follower to confirm.

    Attributes:
        refuted: by rank, the steps that no order explains, with only the values that show this.
        may_reorder: whether to search for another order if the model rejects any other step.
    """

    order: list[Step]
    refuted: dict[int, Step]
    may_reorder: bool = False


def plans_for(
    history: History, semantics: Semantics, search: ModelSearch | None = None
) -> Iterator[Plan]:
    """Yield orders to try, the cheapest first. If a step is refuted, the model has to confirm that.

    1. Every request takes effect at once, and the model finds the restores and captures.
    2. Requests take time, and the model replays the restores and captures of the solutions.
    3. As before, in an order of the requests and polls that `search` finds.
    4. Only the data of a refuted root is kept, in case the model has rejected another step first.
    5. As in 3 and 4, but the model finds the restores and captures, which can be slow.
    6. Nothing is refuted, and the model searches by itself.
    """
    solutions = [*_solutions(history, semantics, accesses_of(history))]
    failures = [(found.refuted, found) for found in solutions if found.refuted]
    refuted = {step.rank: step for step, _ in reversed(failures)}
    skipped = {rank: -1 for solution in solutions for rank in solution.skipped}
    steps = _with_variants(history, history.steps, skipped)
    plain = schedule(steps, solutions)
    if history.is_simple:
        yield Plan(plain, refuted)
    roots: Collection[FoldedPath] = [s.root.root for s in solutions if s.root.checkpoints]
    roots = () if semantics.rules.has_side_effects else roots
    logged = {step.group for step in history.other_steps if step.node}
    slow = {
        rank: -1
        for rank, (*_, last) in history.variants.items()
        if last.opens and not last.node and (last.group not in logged or not last.source)
    }
    # The search has not checked the statuses of the writes that outlast a refuted step.
    limit = min((step.end for step in refuted.values()), default=inf)
    steps = [
        replace(step, returned=None) if step.end > limit and step.event.traits.is_write else step
        for step in _with_variants(history, steps, slow)
    ]
    controls = given_controls(history, plain if history.header.skew else steps)
    yield Plan(schedule(steps, solutions, roots, controls.chains), refuted)
    if search and not is_out_of_work():
        with suppress(OutOfWork), share_of_budget(_CONTROL_SHARE):
            start = _with_variants(history, plain, slow) if history.header.skew else steps
            controls = searched_controls(history, start, semantics.rules, search)
        steps = _with_variants(history, steps, controls.variants | skipped)
        refuted = refuted | controls.refuted
        yield Plan(schedule(steps, solutions, roots, controls.chains), refuted)
    earliest = sorted(failures, key=lambda failure: failure[0].begin)[:1]
    for step, first in earliest:
        own = [first.root.isolated(s, is_checked=False) for s in steps]
        yield Plan(schedule(own, [first], roots, controls.chains), {step.rank: step})
    if search and not is_out_of_work():
        yield Plan(schedule(steps, solutions, (), controls.chains), refuted)
    for step, first in earliest:
        own = [first.root.isolated(s, is_checked=s.rank in first.placed) for s in steps]
        yield Plan(schedule(own, [first]), {step.rank: step}, may_reorder=True)
    yield Plan(plain, {}, may_reorder=True)


def _with_variants(
    history: History, steps: Sequence[Step], chosen: Mapping[int, int]
) -> list[Step]:
    variants = history.variants
    return [
        variants[s.rank][chosen[s.rank]] if s.rank in chosen and s.rank in variants else s
        for s in steps
    ]


def solutions_at(
    history: History, semantics: Semantics, step: Step, controls: History | None = None
) -> list[Solution]:
    """Solve the roots that a step accesses. `controls` overrides the order of starts and stops."""
    roots = (root for root in accesses_of(history) if step.rank in root.steps)
    return [*_solutions(controls or history, semantics, roots)]


def _solutions(
    history: History, semantics: Semantics, roots: Iterable[RootAccesses]
) -> Iterator[Solution]:
    @cache
    def stays(name: Folded) -> Stays:
        spend(len(history.controls[history.groups[name]]))
        return stays_of(history, name, semantics)

    for root in roots:
        solution = None
        with suppress(OutOfWork), share_of_budget(_ROOT_SHARE):
            solution = solve(history, root, {n: stays(n) for n in root.resources}, semantics)
        if solution:
            yield solution


def accesses_of(history: History) -> list[RootAccesses]:
    """Return what the steps of a history read and write, root by root."""
    if "accesses" not in history.cache:
        history.cache["accesses"] = accesses_by_root(history.start, history.steps)
    return [*history.cache["accesses"].values()]
