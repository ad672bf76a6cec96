"""Remove the writes whose order cannot matter from a search for an order.

The rules only copy and compare trees, so all data that no step observes is alike. It is replaced
by one placeholder between two steps that can move or read a tree. Most writes then change nothing
in any order, and are left out. A long burst of concurrent writes shrinks to those around the few
values that somebody saw.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from math import inf
from operator import attrgetter

from msgspec.structs import replace

from clusckpt.files.trace_line import SUCCESS_OR_OMITTED
from clusckpt.oracle.budget import spend
from clusckpt.oracle.histories.steps import Step, precedes
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path, value_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation
from clusckpt_spec.formats.values import WrittenValue

Choice = tuple[Step, ...]
"""The ways to take one step."""

_Slot = tuple[Folded, FoldedPath, Folded]
"""A node, a key and the name of a value."""


def with_effect(choice: Choice) -> Step:
    """Return the way to take a step in which its call takes effect at once."""
    return min(choice, key=attrgetter("variant"))


def without_unseen_writes(header: Header, choices: Sequence[Choice], kept: Step) -> list[Choice]:
    """Return fewer steps that have an accepted order if the given ones do. `kept` is unchanged."""
    spend(5 * len(choices))
    seen = {_data(*item) for first, *_ in choices for item in _observed_values(first.observed)}
    unseen: dict[_Slot, list[Choice]] = defaultdict(list)
    others: dict[_Slot | None, list[Step]] = defaultdict(list)
    for choice in choices:
        step = with_effect(choice)
        event, slot = step.event, None
        if isinstance(event, events.RegSetValueEx | events.RegDeleteValue) and not step.observed:
            path = key_path(event.key, event.view, header.cluster.platform)
            slot = fold(event.node), path, fold(event.name)
        if (
            slot
            and isinstance(event, events.RegSetValueEx)
            and step.returned in SUCCESS_OR_OMITTED
            and step.rank != kept.rank
            and _data(event.name, event.value) not in seen
        ):
            unseen[slot].append(choice)
        else:
            others[slot].append(step)
    barriers = _Intervals(others[None])
    existing = {key_path(key) for tree in header.registry.values() for key in tree}
    deleted = {slot[1:] for slot, steps in others.items() if slot and _has_deletion(steps)}
    changed: dict[int, Choice] = {}
    for slot, writes in unseen.items():
        # An unseen write that may not have happened helps only if it must create a key or a value.
        can_skip = slot[1] in existing and slot[1:] not in deleted and not barriers.has_deletion
        changed |= _needed(writes, barriers, _Intervals(others[slot]), can_skip=can_skip)
    return [choice for old in choices if (choice := changed.get(old[0].rank, old))]


def _needed(
    writes: Sequence[Choice], barriers: "_Intervals", own: "_Intervals", *, can_skip: bool
) -> Iterator[tuple[int, Choice]]:
    """Yield what replaces each unseen write of one value, which is nothing for most."""
    certain = sorted((step for step, *more in writes if not more), key=attrgetter("begin"))
    begins = [step.begin for step in certain]
    for choice in writes:
        step = choice[0]
        disturbed = max(barriers.last_end(step.late), own.last_end(step.late))
        first = bisect_right(begins, disturbed)
        is_repeated = first < len(certain) and precedes(certain[first], step)
        if len(choice) > 1 and (can_skip or is_repeated):
            yield step.rank, tuple(variant for variant in choice if variant.variant)
        elif is_repeated:
            yield step.rank, ()
        else:
            data = f"\0unseen {barriers.count(step.late)}"
            yield step.rank, tuple(_with_data(variant, data) for variant in choice)


class _Intervals:
    """Steps by the time at which they begin."""

    def __init__(self, steps: Iterable[Step]) -> None:
        ordered = sorted(steps, key=attrgetter("begin"))
        self._begins = [step.begin for step in ordered]
        self._ends = [-inf, *accumulate((step.late for step in ordered), max)]
        self.has_deletion = _has_deletion(ordered)

    def count(self, time: float) -> int:
        """Count the steps that begin by a time."""
        return bisect_right(self._begins, time)

    def last_end(self, time: float) -> float:
        """Return the latest end of the steps that begin by a time."""
        return self._ends[self.count(time)]


def _has_deletion(steps: Iterable[Step]) -> bool:
    return any(isinstance(s.event, events.RegDeleteValue | events.RegDeleteTree) for s in steps)


def _with_data(step: Step, data: str) -> Step:
    if not isinstance(step.event, events.RegSetValueEx):
        return step
    return replace(step, event=replace(step.event, value=data))


def _data(name: str, written: WrittenValue) -> tuple[Folded, bytes]:
    return fold(name), value_of(name, written).content


def _observed_values(seen: Observation | None) -> Iterator[tuple[str, WrittenValue]]:
    if seen is not None:
        copies = (copy for roots in seen.stored.values() for copy in roots.values() if copy)
        for tree in (*seen.registry.values(), *copies):
            for values in tree.values():
                yield from (
                    (name, data) for name, data in (values or {}).items() if data is not None
                )
