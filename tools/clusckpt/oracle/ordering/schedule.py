"""Merge the solutions of the roots into one order of steps, with their restores and captures.

A transfer that is not a part of some step gets a step of its own, which has it as `planned`. The
model then takes only those restores and captures for the root, instead of every possible one.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import count, pairwise
from math import inf

from msgspec.structs import replace

from clusckpt.oracle.common.steps import Step, arranged, precedes
from clusckpt.oracle.ordering.roots import Solution
from clusckpt.oracle.ordering.transfers import Kind, Transfer
from clusckpt_model.names import FoldedPath
from clusckpt_spec.formats import events


def schedule(
    steps: Sequence[Step],
    solutions: Iterable[Solution],
    planned_roots: Collection[FoldedPath] = (),
    controls: Iterable[Sequence[int]] = (),
) -> list[Step]:
    """Return an order that is near the given one, and contains the sequences of the solutions."""
    chains, ranks, extra = [*controls], count(max(s.rank for s in steps) + 1), dict[int, Transfer]()
    slow = {step.number for step in steps if step.opens}
    for solution in solutions:
        own: list[list[int]] = [[] for _ in solution.sequences]
        for chain, sequence in zip(own, solution.sequences, strict=True):
            for item in sequence:
                if isinstance(item, int):
                    chain.append(item)
                elif step := _step_with(item, slow):
                    chain.append(step.rank)
                else:
                    chain.append(rank := next(ranks))
                    extra[rank] = item
                    chains += ([s.rank, rank] for s in (item.cause, item.after) if s)
                    chains += ([rank, s.rank] for s in (item.before,) if s)
        chains += (*own, *_handovers(solution), *_around_failure(solution, own))
    chains += ([a, b] for a, b in _in_turn(extra))
    # These steps have no interval, so only the chains place them.
    threads = max(step.thread for step in steps) + len(steps)
    free = [
        Step(0, events.Observe(), begin=-inf, end=inf, late=inf, rank=r, thread=threads + r)
        for r in extra
    ]
    order = arranged([*steps, *free], chains, eager=len(free))
    own_steps = {r: t for r, t in extra.items() if t.checkpoint.top in planned_roots}
    order = [step for step in order if step.rank in own_steps or step.rank not in extra]
    if planned_roots:
        order = [*_with_transfers(order, own_steps)]
        order[0] = replace(order[0], planned_roots=tuple(planned_roots))
    return order


def _step_with(transfer: Transfer, slow: Collection[int]) -> Step | None:
    """Return the step that includes a transfer. `slow` has the lines whose work takes time."""
    if transfer.after is transfer.before:
        return transfer.after
    cause, before = transfer.cause, transfer.before
    is_at_once = cause and before and before.closes and cause.number not in slow
    return cause if is_at_once else None


def _in_turn(transfers: dict[int, Transfer]) -> Iterator[tuple[int, int]]:
    """Yield the pairs of consecutive transfers of each checkpoint."""
    ranks = sorted(transfers, key=lambda r: (transfers[r].checkpoint.top, transfers[r].number))
    return (
        (a, b) for a, b in pairwise(ranks) if transfers[a].checkpoint is transfers[b].checkpoint
    )


def _handovers(solution: Solution) -> Iterator[list[int]]:
    for stays in solution.orders.values():
        for old, new in pairwise(stays):
            if old.last and new.first.node:
                yield [old.last.rank, new.first.rank]


def _around_failure(solution: Solution, chains: Sequence[Sequence[int]]) -> Iterator[list[int]]:
    """Put the failing step after the accesses that have an order, and before the others."""
    if stuck := solution.stuck:
        placed = {rank for chain in chains for rank in chain}
        if stuck.rank not in placed:
            yield from ([*chain[-1:], stuck.rank] for chain in chains)
        rest = (step for rank, step in solution.root.steps.items() if rank not in placed)
        yield from ([stuck.rank, step.rank] for step in rest if not precedes(step, stuck))


def _with_transfers(order: Sequence[Step], transfers: dict[int, Transfer]) -> Iterator[Step]:
    """Give each transfer its event, and the number of the line that it belongs to.

    A capture can read the tree while a line has yet to see the previous copy. It then takes a
    snapshot, which is stored after that line.
    """
    readers: dict[object, int] = {}
    stores: dict[int, list[Step]] = {}
    for step in order:
        if not (transfer := transfers.get(step.rank)):
            yield step
            yield from stores.pop(step.rank, ())
            continue
        names = transfer.checkpoint.spelling, transfer.checkpoint.given
        line = transfer.cause or transfer.before or transfer.after or step
        own, reader = replace(step, number=line.number), readers.get(transfer.checkpoint, -1)
        if transfer.kind is Kind.RESTORE:
            yield replace(own, planned=events.RestoreCheckpoint(*names))
        elif transfer.kind is Kind.CAPTURE and reader in stores:
            yield replace(own, planned=events.TakeSnapshot(*names))
            stores[reader].append(replace(own, planned=events.StoreSnapshot(*names)))
        else:
            yield replace(own, planned=events.CaptureCheckpoint(*names))
        if transfer.kind is Kind.CAPTURE and transfer.before:
            readers[transfer.checkpoint] = transfer.before.rank
            stores.setdefault(transfer.before.rank, [])
