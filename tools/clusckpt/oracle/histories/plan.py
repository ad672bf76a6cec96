"""Solve each root of a history by itself, and merge the results into one order of its steps.

Linearizability is local (Herlihy and Wing): if each object has an order, so does the history.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from typing import Final, NamedTuple

from clusckpt.oracle.budget import OutOfWork, share_of_budget, spend
from clusckpt.oracle.histories.accesses import RootAccesses
from clusckpt.oracle.histories.expansion import History
from clusckpt.oracle.histories.roots import RootHistory, Solution
from clusckpt.oracle.histories.runs import Runs, Semantics, is_understood
from clusckpt.oracle.histories.steps import Step, arranged
from clusckpt.oracle.partial_order import resource_of
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events

_ROOT_SHARE: Final = 0.6
"""One root may use this much of the remaining budget, so that another can still be refuted."""


class Plan(NamedTuple):
    """An order to follow.

    Attributes:
        refuted: by rank, the steps that no order explains, with only the values that show this.
        may_repair: whether to repair the order if the model rejects another step.
    """

    order: list[Step]
    refuted: dict[int, Step]
    may_repair: bool = True


def plans_for(history: History, semantics: Semantics) -> Iterator[Plan]:
    """Yield an order in which every read and every status is right, as far as there is one.

    If a step is refuted, the model has to confirm and describe that. Should it reject another step
    first, the second plan has only the data of the refuted root. The last plan refutes nothing.
    """
    solutions = [*_solutions(history, semantics, history.accesses.values())]
    skipped = {rank for solution in solutions for rank in solution.skipped}
    steps = [
        history.variants.get(step.rank, (step,))[-1] if step.rank in skipped else step
        for step in history.steps
    ]
    order = arranged(steps, (chain for solution in solutions for chain in solution.chains))
    if failures := [(solution.refuted, solution) for solution in solutions if solution.refuted]:
        yield Plan(order, {step.rank: step for step, _ in reversed(failures)}, may_repair=False)
        refuted, first = min(failures, key=lambda failure: failure[0].begin)
        own = [first.root.isolated(step, is_checked=step.rank in first.placed) for step in steps]
        yield Plan(arranged(own, first.chains), {refuted.rank: refuted})
    yield Plan(order, {})


def solutions_at(
    history: History, semantics: Semantics, step: Step, controls: History | None = None
) -> list[Solution]:
    """Solve the roots that a step accesses. `controls` has other starts and stops to use."""
    roots = (
        root
        for root in history.accesses.values()
        if any(access.step.rank == step.rank for access in root.accesses)
    )
    return [*_solutions(controls or history, semantics, roots)]


def _solutions(
    history: History, semantics: Semantics, roots: Iterable[RootAccesses]
) -> Iterator[Solution]:
    resources, (of_group, unclear) = history.start.resources, _control_steps(history)

    @cache
    def runs_of(name: Folded) -> Runs:
        spend(len(steps := of_group[resources[name].group]))
        return Runs(history.start, name, steps, semantics)

    for root in roots:
        names, solution = root.resources, None
        with suppress(OutOfWork), share_of_budget(_ROOT_SHARE):
            solution = RootHistory(root, runs_of(names[0]) if names else None).solve()
        if solution:
            groups = {None, *(resources[name].group for name in names)}
            is_certain = len({*names}) <= 1 and groups.isdisjoint(unclear)
            yield solution if is_certain else solution._replace(refuted=None)


def _control_steps(history: History) -> tuple[dict[Folded, list[Step]], set[Folded | None]]:
    """Return the steps that bear on each group, and the groups with a step that `runs` lacks.

    None stands for all groups.
    """
    state = history.start
    of_group: dict[Folded, list[Step]] = defaultdict(list)
    unclear: set[Folded | None] = set()
    for step in history.steps:
        if isinstance(step.event, events.RegistryWrite) and step.observed is None:
            continue
        event = step.source.event if step.closes and step.source else step.event
        resource = state.resources.get(resource_of(event))
        group = resource.group if resource else fold(getattr(event, "group", "")) or None
        if not is_understood(step):
            unclear.add(None if event.traits.can_change("lists") else group)
        for name in [group] if group else state.groups:
            of_group[name].append(step)
    return of_group, unclear
