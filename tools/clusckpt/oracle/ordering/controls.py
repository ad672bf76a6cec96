"""Order the requests and polls of each group by themselves, without the registry.

Unless a restore can fail, data does not affect where a resource runs, and groups do not affect each
other. So the search for this order is small, however many writes overlap.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.ordering.doubts import TREATMENTS, Treatment
from clusckpt.oracle.preparation.history import History
from clusckpt.oracle.preparation.polls import group_of
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation

ModelSearch = Callable[[History], tuple[Sequence[Step], Step | None]]
"""Returns the steps that the model accepts, in order, and one that it rejects in every order."""


class Controls(NamedTuple):
    """The order and the variants of each group's requests, and the steps that fit no order."""

    chains: list[list[int]]
    variants: dict[int, int]
    refuted: dict[int, Step]


def given_controls(history: History, order: Sequence[Step]) -> Controls:
    """Keep the order that the steps of each group have."""
    places = {step.rank: place for place, step in enumerate(order)}
    orders = (sorted(own, key=lambda s: places[s.rank]) for own in history.controls.values())
    return Controls([*map(_chain, orders)], {}, {})


def searched_controls(
    history: History, order: Sequence[Step], rules: Rulebook, search: ModelSearch
) -> Controls:
    """Let the model reorder the steps of each group, starting from some order."""
    found = Controls([], {}, {})
    is_exact = rules.survives_failures and not rules.reading.missing_copy_is_fatal
    is_exact |= all(map(_is_plain, history.other_steps))
    for group, own in history.controls.items():
        ranks, part = {step.rank for step in own}, _Projection(history, group)
        steps = [part.of(step) for step in order if step.rank in ranks]
        variants = {r: (*map(part.of, ways),) for r, ways in history.variants.items() if r in ranks}
        accepted, rejected = search(History(history.header, steps, variants))
        taken = {step.rank: step.variant for step in accepted}
        rest = sorted((s for s in steps if s.rank not in taken), key=lambda s: s != rejected)
        found.chains.append(_chain([*accepted, *rest]))
        found.variants.update(taken)
        if rejected and is_exact:
            found.refuted[rejected.rank] = rejected
    return found


def _is_plain(step: Step) -> bool:
    is_known = TREATMENTS[type(step.event)] in {Treatment.MODELLED, Treatment.HARMLESS}
    return bool(step.node) or (is_known and not step.event.traits.can_change("copies"))


def _chain(steps: Iterable[Step]) -> list[int]:
    """Return a group's steps in order, without other nodes' crashes and joins during its calls."""
    steps = [step for step in steps if step.group or not _is_neutral(step)]
    return [
        step.rank
        for place, step in enumerate(steps)
        if step.node
        or not isinstance(step.event, events.NodeCrash | events.NodeJoin)
        or step.observed
        or any(
            s.node in {None, fold(step.event.node)}
            for s in steps[max(place - 1, 0) : place + 2]
            if s is not step
        )
    ]


def _is_neutral(step: Step) -> bool:
    seen, event = step.observed or Observation(), step.event
    is_poll = seen.states or seen.owners or seen.groups or seen.containers
    is_idle = events.Observe | events.BackupClusterDatabase | events.CaptureDelayPasses
    return isinstance(event, is_idle) and not is_poll


class _Projection:
    """Restricts steps to one group, with the key containers that no other group has."""

    def __init__(self, history: History, group: Folded) -> None:
        self._groups, self._group = history.groups, group
        self._is_plain = all(map(_is_plain, history.other_steps))
        self._foreign = {
            container_id(entry.given)
            for resource in history.start.resources.values()
            for entry in (resource.checkpoints.values() if resource.group != group else ())
        }

    def of(self, step: Step) -> Step:
        event, seen, group = step.event, step.observed, self._group
        is_of_data = isinstance(event, events.KeyEvent | events.ClusterResourceControl)
        is_of_data |= hasattr(event, "checkpoint")
        if is_of_data or group_of(event, self._groups) not in {None, group}:
            step = replace(step, event=events.Observe(), returned=None)
        if seen is None:
            return step
        containers = {
            node: {c: keys for c, keys in own.items() if container_id(c) not in self._foreign}
            for node, own in (seen.containers.items() if self._is_plain else ())
        }
        part = Observation(
            {r: label for r, label in seen.states.items() if self._groups.get(fold(r)) == group},
            {name: node for name, node in seen.owners.items() if fold(name) == group},
            containers=containers,
            groups={name: label for name, label in seen.groups.items() if fold(name) == group},
        )
        return replace(step, observed=part)
