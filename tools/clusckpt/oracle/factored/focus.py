"""Restrict the steps of a history to the cells and components that one rejection is about.

While no cell is coupled, a cell depends only on its own writes and on the control state of its
component. Leaving out the other writes, requests and observations then cannot make an order fail,
so calls on unrelated roots do not multiply in the search for an order.
"""

from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from msgspec.structs import replace

from clusckpt.oracle.blame import Mismatch
from clusckpt.oracle.budget import spend
from clusckpt.oracle.capture_delay import is_query
from clusckpt.oracle.factored.layout import UNCOVERED, Cell, Layout, LayoutTooFine, checkpoint_id
from clusckpt.oracle.factored.states import FactoredStates
from clusckpt.oracle.histories.reduction import Choice, with_effect
from clusckpt.oracle.histories.search import Focus
from clusckpt.oracle.histories.steps import Step
from clusckpt_model.containers import container_id
from clusckpt_model.names import fold
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine

_OF_THE_CLUSTER: Final = (events.NodeCrash, events.NodeJoin, events.CaptureDelayPasses)
"""The only events of the whole cluster whose result depends on no cell and on no group."""


def parts_of(states: FactoredStates, step: Step, mismatch: Mismatch | None) -> Focus | None:
    """Return the cell and the component of a mismatch, or else of the step's own event."""
    layout = states.layout
    where: Cell | int | None
    match mismatch.place if mismatch else None:
        case None:
            where = _place_of_event(states, step)
        case ("registry", _, key):
            where = _cell_of_key(layout, key)
        case ("containers", _, container):
            where = layout.by_container.get(container_id(container), UNCOVERED)
        case ("stored", name, root):
            where = layout.by_checkpoint.get(checkpoint_id(name, root))
        case ("states", name):
            where = layout.component_of(name)
        case ("owners" | "groups", group):
            where = layout.groups[fold(group)]
        case _:
            where = None
    if isinstance(where, Cell):
        return frozenset({where, layout.cells[where]})
    return None if where is None else frozenset({where})


def _cell_of_key(layout: Layout, key: str) -> Cell | None:
    """Return None for a key above a root, which a restore in any cell below can create."""
    cell = layout.cell_of_key(path := key_path(key))
    return None if cell == UNCOVERED and path in layout.roots_below else cell


def _place_of_event(states: FactoredStates, step: Step) -> Cell | int | None:
    """Return None if the event, or its status, can depend on several cells."""
    event = step.event
    if event.traits.reach == "cluster" or states.router.is_above_a_root(event):
        return None
    with suppress(LayoutTooFine):
        route = states.route(TraceLine(step.number, event))
        if route.cell or not isinstance(event, events.ClusterResourceControl):
            return route.cell or route.targets[0]
    return None


def restricted(
    states: FactoredStates, choices: Sequence[Choice], focus: Focus
) -> list[Choice] | None:
    """Return what some steps do to the parts in focus; None if a step ties those to others."""
    spend(5 * len(choices))
    found: list[Choice] = []
    places: dict[events.Event, Cell | int | None] = {}
    for choice in choices:
        step = with_effect(choice)
        is_shared = isinstance(step.event, _OF_THE_CLUSTER)
        if (event := step.event) not in places:
            places[event] = None if is_shared else _place_of_event(states, step)
        where = places[event]
        if where is None and not is_shared and not is_query(step.event):
            return None
        seen = step.observed and _part_in_focus(states.layout, step.observed, focus)
        if is_shared or (where in focus and not isinstance(step.event, events.Observe)):
            found.append(tuple(replace(variant, observed=seen) for variant in choice))
        elif step.closes:
            found.append((replace(step, observed=seen),))
        elif seen:
            found.append((replace(step, event=events.Observe(), returned=None, observed=seen),))
    return found


def _part_in_focus(layout: Layout, seen: Observation, focus: Focus) -> Observation | None:
    part = Observation(
        {name: state for name, state in seen.states.items() if layout.component_of(name) in focus},
        {name: node for name, node in seen.owners.items() if layout.groups[fold(name)] in focus},
        {
            node: own
            for node, tree in seen.registry.items()
            if (own := {key: tree[key] for key in tree if _cell_of_key(layout, key) in focus})
        },
        {
            node: held
            for node, named in seen.containers.items()
            if (
                held := {
                    name: keys
                    for name, keys in named.items()
                    if layout.by_container.get(container_id(name), UNCOVERED) in focus
                }
            )
        },
        {
            name: copies
            for name, roots in seen.stored.items()
            if (
                copies := {
                    root: copy
                    for root, copy in roots.items()
                    if layout.by_checkpoint.get(checkpoint_id(name, root)) in focus
                }
            )
        },
        groups={
            name: seen.groups[name] for name in seen.groups if layout.groups[fold(name)] in focus
        },
    )
    return None if part == Observation() else part
