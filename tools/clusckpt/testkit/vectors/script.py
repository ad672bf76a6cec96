"""The inputs of vector generation: event sequences without results, grouped into topics."""

from collections.abc import Iterable
from dataclasses import dataclass

from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.vectors import Start
from clusckpt_spec.register import RuleID


@dataclass(frozen=True, slots=True)
class PlannedEvent:
    """An event, with an optional preference for the result to continue from.

    `state` selects a result in which some resource has that state, such as `OnlinePending`. By
    default, a result with nothing pending is selected. If several results qualify, one is chosen by
    a hash, and a different `draw` varies the choice.
    """

    event: AnyEvent
    state: str | None = None
    draw: int = 0


type Program = tuple[PlannedEvent, ...]


@dataclass(frozen=True, slots=True)
class Script:
    """A titled program, with the name of one of its topic's initial states."""

    title: str
    start: str
    program: Program


@dataclass(frozen=True, slots=True)
class Topic:
    """The definition of one vector file: its initial states and scripts.

    The scripts are also replayed on the planted bugs that violate `rules`, and on readings with
    other choices for `ambiguities`.
    """

    name: str
    title: str
    rules: frozenset[RuleID]
    ambiguities: tuple[AmbiguityID, ...]
    starts: dict[str, Start]
    scripts: tuple[Script, ...]


def program(*parts: AnyEvent | PlannedEvent | Iterable[AnyEvent | PlannedEvent]) -> Program:
    """Flatten events and nested sequences of events into a program.

    >>> from clusckpt_spec.formats.events import NodeCrash, NodeJoin
    >>> [item.event for item in program(NodeCrash("N1"), [NodeJoin("N1")])]
    [NodeCrash(node='N1'), NodeJoin(node='N1')]
    """
    planned: list[PlannedEvent] = []
    for part in parts:
        if isinstance(part, PlannedEvent):
            planned.append(part)
        elif isinstance(part, Iterable):
            planned.extend(program(*part))
        else:
            planned.append(PlannedEvent(part))
    return tuple(planned)
