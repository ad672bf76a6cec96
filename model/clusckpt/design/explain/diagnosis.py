"""Which causes remain of what was told."""

from collections.abc import Iterable
from typing import Final

from clusckpt.design.explain.timelines import Cause
from clusckpt.design.explain.told import Told
from clusckpt.design.explain.worlds import Ending, endings

RARE: Final = frozenset({Cause.STARTED_OUTSIDE, Cause.MADE_ANEW, Cause.BOUND, Cause.NOT_SAVED_YET})
"""Causes that are thought of if something points to them, or if nothing else is left."""

REMARKABLE: Final = frozenset(
    {
        Cause.CHANGED_ELSEWHERE,
        Cause.RESOURCE_ANEW,
        Cause.OLD_BACKUP,
        Cause.COPY_LOST,
        Cause.OTHER_VIEW,
    }
)
"""Causes that are thought of only if something points to them."""


def possible(told: Told) -> list[Ending]:
    """The ends of every world in which all is as it was told, without causes that nothing needs.

    >>> from clusckpt.design.explain.parsing import told_by
    >>> causes_of(possible(told_by("Whichever node I repair, the other one breaks.")))
    (<Cause.BOUND: 'bound'>,)
    """
    causes = (set(Cause) - REMARKABLE) | told.points_to
    every = [
        one
        for timeline in told.timelines()
        for one in endings(timeline, causes)
        if _fits(told, one)
    ]
    if any(one.world.cause is Cause.NOT_YET_THERE for one in every):
        return [one for one in every if one.world.cause is Cause.NOT_YET_THERE]
    for wanted in (hinted(told), set(Cause) - RARE):
        if chosen := [one for one in every if one.world.cause in wanted]:
            return chosen
    return every


def hinted(told: Told) -> set[Cause]:
    """The causes to which something points."""
    hints = {
        Cause.MADE_ANEW: told.made_anew,
        Cause.BOUND: told.alternates,
        Cause.NOT_SAVED_YET: told.crashed,
    }
    return {cause for cause, hint in hints.items() if hint} | told.points_to


def causes_of(found: Iterable[Ending]) -> tuple[Cause, ...]:
    """The causes, each once."""
    return tuple(dict.fromkeys(one.world.cause for one in found))


def _fits(told: Told, ending: Ending) -> bool:
    """Whether a world has what is told beside the timeline."""
    world = ending.world
    return (
        told.listed in {None, world.listed}
        and told.not_put_back in {None, bool(world.blocked)}
        and told.made_anew in {None, world.made_anew}
        and not (told.crashed is False and world.crashed)
        and (world.running or told.by_hand is not False)
    )
