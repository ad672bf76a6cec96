"""List the possible states after each line of a trace, from which a diagram is drawn."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.budget import OutOfWork
from clusckpt.oracle.common.candidates import Candidate, TooManyCandidates, apply_event, closure
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.explicit.line import is_pending_move, status_matches
from clusckpt.oracle.following.explicit.observation import mismatches
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.factory import FollowerFactory, follower_for
from clusckpt.oracle.verdict import Violation
from clusckpt_model.rules import Part, Rulebook
from clusckpt_model.steps.restore import TooManyOrders
from clusckpt_spec.formats.events import CaptureDelayPasses
from clusckpt_spec.formats.trace import Header, TraceLine


@dataclass(frozen=True, slots=True)
class ReplayedLine:
    """A trace line with the model states that are possible after it.

    Attributes:
        allowed: at a violation, the allowed states that are closest to the observation.
        possible: the states from which the oracle continues. At a violation they are adjusted to
            match the observation.
        is_followed: false if checking stopped earlier; both lists of states are then empty.
        is_sample: whether more states are possible than are listed.
    """

    line: TraceLine
    allowed: Sequence[Candidate] = ()
    possible: Sequence[Candidate] = ()
    violation: Violation | None = None
    is_followed: bool = True
    is_sample: bool = False


def replay_lines(
    header: Header,
    lines: Iterable[TraceLine],
    rules: Rulebook,
    limit: int,
    create: FollowerFactory = follower_for,
) -> Iterator[ReplayedLine]:
    """Replay a trace under one reading, and yield each line with up to `limit` possible states.

    >>> from clusckpt.testkit.predictions.verdicts import bundled_trace
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> trace = bundled_trace("rc11-login-mode-flips")
    >>> lines = replay_lines(trace.header, trace.lines, MSCS_PAGE_RULES, limit=64)
    >>> [line.violation is None for line in lines]
    [True, False]
    """
    follower = create(header, rules, keep_going=True)
    possible, is_sample = _possible_states(follower, limit)
    for line in lines:
        if _has_ended(follower):
            yield ReplayedLine(line, is_followed=False)
            continue
        before = () if is_sample else possible
        known = len(follower.result().rejections)
        follower.follow(line)
        violations = report_of(follower.result()).violations[known:]
        possible, is_sample = _possible_states(follower, limit)
        if violations:
            allowed = () if is_sample else _nearest_allowed(before, line, rules, 4 * limit)
            yield ReplayedLine(line, allowed, possible, violations[0], is_sample=is_sample)
        elif _has_ended(follower) or not possible:
            yield ReplayedLine(line, is_followed=False)
        else:
            planned = line.planned if isinstance(line, Step) else None
            shown = TraceLine(line.number, planned) if planned else line
            yield ReplayedLine(shown, possible, possible, is_sample=is_sample)


def _possible_states(follower: ProductFollower, limit: int) -> tuple[list[Candidate], bool]:
    """Return the possible states, or a sample if there are too many, and whether it is a sample.

    The sample is empty if the work budget has run out.
    """
    everywhere = TraceLine(0, CaptureDelayPasses())
    with suppress(OutOfWork):
        with suppress(TooManyCandidates):
            if len(every := follower.candidates(limit)) <= limit:
                return every, False
        return follower.inspect(lambda states: states.samples(everywhere), everywhere), True
    return [], True


def _has_ended(follower: ProductFollower) -> bool:
    # A function, so that mypy does not assume that the property keeps its value across `follow`.
    return follower.has_ended


def _nearest_allowed(
    before: Sequence[Candidate], line: TraceLine, rules: Rulebook, limit: int
) -> Sequence[Candidate]:
    """Return the allowed states closest to the observation, preferring the observed status."""
    unlogged = [replace(candidate, logged=frozenset()) for candidate in before]
    try:
        begun = closure(unlogged, rules, limit=limit)
        every = apply_event(begun, line.event, rules, slow_move=is_pending_move(line))
        returned = [candidate for candidate in every if status_matches(candidate, line)]
        possible = closure(returned or every, rules, limit=limit)
    except (TooManyCandidates, TooManyOrders, OutOfWork):
        return ()
    distances = [_distance(candidate, line, rules) for candidate in possible]
    nearest = min(distances, default=0)
    return [
        candidate
        for candidate, distance in zip(possible, distances, strict=True)
        if distance == nearest
    ]


def _distance(candidate: Candidate, line: TraceLine, rules: Rulebook) -> int:
    """Count the resource states and owners that differ from the observation."""
    differences = mismatches(candidate, line, rules.reading)
    return sum(mismatch.part in (Part.STATE, Part.OWNER) for mismatch in differences)
