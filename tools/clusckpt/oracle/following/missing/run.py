"""A run: the lines of an incomplete log in one order, with the events assumed around them."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from clusckpt.oracle.common.candidates import NoLikelyState
from clusckpt.oracle.following.explicit.state_set import States
from clusckpt.oracle.following.missing.inference import assume_missing_events
from clusckpt.oracle.verdict import Assumption
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Missing, TraceLine

Events = tuple[AnyEvent, ...]


@dataclass(frozen=True, slots=True)
class ExplainedLine:
    """The index of a line, and the events assumed before it and between it and its observation."""

    index: int
    before: Events = ()
    after: Events = ()


def apply_lines(states: States, lines: Iterable[TraceLine]) -> States | None:
    """Return the states after some lines, or None if no tracked state accepts them."""
    for line in lines:
        try:
            states, rejection = states.after(line)
        except NoLikelyState:
            return None
        if rejection is not None:
            return None
    return states


def expanded(step: ExplainedLine, line: TraceLine) -> list[TraceLine]:
    """Return a line together with a line for each assumed event."""
    lines = [TraceLine(line.number, event) for event in step.before]
    lines.append(replace(line, observed=None) if step.after else line)
    lines += [TraceLine(line.number, event) for event in step.after]
    if step.after:
        lines[-1] = replace(lines[-1], observed=line.observed)
    return lines


def apply_with_inference(
    states: States, index: int, line: TraceLine, kinds: Sequence[Missing]
) -> tuple[States, ExplainedLine] | None:
    """Apply a rejected line with the events next to it that its observation implies, if any do."""
    try:
        found = assume_missing_events(states, line, kinds)
    except NoLikelyState:
        return None
    if found is None:
        return None
    after, assumed = found
    return after, ExplainedLine(index, assumed.events) if assumed.before else ExplainedLine(
        index, (), assumed.events
    )


def assumptions_of(
    run: Iterable[ExplainedLine], lines: Sequence[TraceLine]
) -> Iterator[Assumption]:
    """Yield the assumptions that a run makes."""
    for step in run:
        if step.before:
            yield Assumption(lines[step.index].number, step.before, before=True)
        if step.after:
            yield Assumption(lines[step.index].number, step.after, before=False)
