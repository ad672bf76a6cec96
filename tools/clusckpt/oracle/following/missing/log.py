"""The lines of an incomplete log so far, and the run that explains them."""

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import TooManyCandidates
from clusckpt.oracle.following.explicit.state_set import States
from clusckpt.oracle.following.missing.exhaustive import can_enumerate, shortest_run
from clusckpt.oracle.following.missing.impossible import TraceFacts
from clusckpt.oracle.following.missing.run import ExplainedLine, apply_lines, expanded
from clusckpt.oracle.following.rejection import FollowerResult, Rejection
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.steps.restore import TooManyOrders
from clusckpt_spec.formats.events import CaptureDelayPasses
from clusckpt_spec.formats.trace import Header, Missing, Observation, TraceLine

MAX_REPLAYED_LINES: Final = 100_000
"""Each search replays the log from its start. This is the most lines for all searches together."""

_SHORT_SEARCH_SHARE: Final = 0.1
"""The share of its limit that the exhaustive search gets before backtracking is tried."""

_DESCRIPTIONS: Final[dict[Missing, str]] = {
    "registry": "registry writes",
    "lifecycle": "online, offline and failure events",
    "ownership": "moves, crashes and joins",
    "hindrances": "open keys and revoked permissions",
}


class IncompleteLog:
    """The earlier lines and assumed events, which a follower needs to revise its assumptions."""

    def __init__(self, header: Header, rules: Rulebook) -> None:
        """Start without lines."""
        self._header = header
        self._rules = rules
        self.lines: list[TraceLine] = []
        self.run: list[ExplainedLine] = []
        self._replayed = 0
        self._is_too_large = False

    def start_search(self) -> bool:
        """Charge for one more replay, and return whether the budget allows it."""
        self._replayed += len(self.lines)
        return self._replayed <= MAX_REPLAYED_LINES

    def has_no_run(self) -> bool:
        """Return whether a short exhaustive search shows that no missing events explain the log."""
        if self._is_too_large or not can_enumerate(self._header, self.lines):
            return False
        try:
            return shortest_run(self._header, self.lines, self._rules, _SHORT_SEARCH_SHARE) is None
        except (TooManyCandidates, TooManyOrders):
            self._is_too_large = True  # The log only grows, so a later attempt would fail too.
            return False

    def replayed(
        self, start: States, run: list[ExplainedLine]
    ) -> tuple[States, list[ExplainedLine]] | None:
        """Return the states after a run, and the run; None if the states do not accept it."""
        lines = (line for step in run for line in expanded(step, self.lines[step.index]))
        states = apply_lines(start, lines)
        return None if states is None else (states, run)

    def impossible_observation(
        self,
        unexplained: Sequence[TraceLine],
        rejection_of: Callable[[TraceLine], Rejection | None],
    ) -> Rejection | None:
        """Return the rejection for the first event or observation that nothing missing explains.

        It describes only that part of the line, because missing events may explain the rest.
        """
        spend(500 + 3 * len(self.lines))
        facts = TraceFacts(self._header, self.lines, self._rules)
        for line in unexplained:
            if facts.is_never_enabled(line.event):
                return _of_line(rejection_of(TraceLine(line.number, line.event)), line)
            if (part := facts.impossible_part(line)) is not None:
                bare = TraceLine(line.number, line.event)
                if rejection_of(bare) is not None:
                    bare = TraceLine(line.number, CaptureDelayPasses())
                return _of_line(rejection_of(replace(bare, observed=part)), line)
        return None

    def control_rejection(
        self, check: Callable[[Header, Sequence[TraceLine]], FollowerResult]
    ) -> Rejection | None:
        """Return a rejection in states, owners or statuses that missing writes cannot explain."""
        if "registry" not in self._header.missing:
            return None
        trace = TraceFacts(self._header, self.lines, self._rules).without_data()
        rejection = None if trace is None else check(*trace).rejection
        if rejection is None:
            return None
        return _of_line(rejection, next(x for x in self.lines if x.number == rejection.line))

    def advice(self, rejected: int) -> str:
        """Return the message for a line that was neither explained nor shown to be a violation."""
        kinds = "; ".join(_DESCRIPTIONS[kind] for kind in dict.fromkeys(self._header.missing))
        unobserved = next(self._unobserved(rejected), None)
        return (
            f"no missing events were found that explain line {self.lines[rejected].number}, but "
            "not every sequence of them was tried; to get a verdict, log the missing events "
            f'({kinds}) and remove "missing" from the header'
            + (f"; observing {unobserved} may also help" if unobserved else "")
        )

    def _unobserved(self, rejected: int) -> Iterator[str]:
        """Yield what recent lines do not observe, and that would reveal a missing event."""
        cluster = self._header.cluster
        kinds = self._header.missing
        for line in reversed(self.lines[: rejected + 1]):
            seen = line.observed or Observation()
            if "ownership" in kinds:
                for group in cluster.groups:
                    if fold(group.name) not in map(fold, seen.owners):
                        yield f"the owner of {group.name} at line {line.number}"
            if "lifecycle" in kinds:
                for resource in cluster.resources:
                    if fold(resource.name) not in map(fold, seen.states):
                        yield f"the state of {resource.name} at line {line.number}"


def _of_line(rejection: Rejection | None, line: TraceLine) -> Rejection | None:
    return rejection and dataclasses.replace(rejection, event=type(line.event).__name__)
