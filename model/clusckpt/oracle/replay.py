"""Followers: check a trace line by line while tracking the set of possible states.

The Cluster service takes internal steps that a trace need not record, such as restoring a
checkpoint, completing an online or failing over a group. A follower considers all of them before
and after every event.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from operator import attrgetter
from typing import Final, Generic, TypeVar

from msgspec.structs import replace

from clusckpt.core.initial import initial_state
from clusckpt.core.rules import Rulebook
from clusckpt.core.steps.restore import TooManyOrders
from clusckpt.oracle.candidates import (
    MAX_CANDIDATES,
    NO_PROVENANCE,
    Candidate,
    NoLikelyState,
    TooManyCandidates,
)
from clusckpt.oracle.clock_skew import (
    MAX_WINDOW_LINES,
    Window,
    apply_in_every_order,
    possible_order,
    skew_windows,
)
from clusckpt.oracle.partial_order import ONLINE
from clusckpt.oracle.state_set import ExplicitStates, States
from clusckpt.oracle.unlogged_events import assume_missing_events
from clusckpt.oracle.verdict import Assumption, Report, VerdictKind, Violation
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

MAX_NAMED_RESOURCES: Final = 6
"""The most resources that the advice for an undecided trace names. The rest are counted."""

MAX_VIOLATIONS: Final = 100
"""A follower stops after this many violations."""


_T = TypeVar("_T")


class BaseFollower(ABC, Generic[States]):
    """Checks a trace line by line under one reading, with any representation of the state set.

    By default, the first violation ends the check. With `goes_on`, the follower accepts the
    violating line as a fact and checks the later lines from there.
    """

    def __init__(self, header: Header, rules: Rulebook, states: States, *, goes_on: bool) -> None:
        """Start with the cluster of the header."""
        self._header, self._rules, self._states = header, rules, states
        self._max_violations = MAX_VIOLATIONS if goes_on else 1
        self._explained = 0
        self._violations: list[Violation] = []
        self._assumed: list[Assumption] = []
        self._decisive = ""
        self._last_observation: Observation | None = None

    @property
    def has_ended(self) -> bool:
        """Whether the report is final: it is undecided or has reached the violation limit."""
        return bool(self._decisive) or len(self._violations) >= self._max_violations

    @property
    def has_violations(self) -> bool:
        """Whether any line so far violates a rule."""
        return bool(self._violations)

    @property
    def breadth(self) -> int:
        """The size of the state set, as a measure of the work that one more line takes."""
        return self._states.breadth

    def violation_if_next(self, line: TraceLine) -> Violation | None:
        """Return the violation that a line would cause if it came next, without consuming it.

        Raises:
            TooManyCandidates: if the number of possible states exceeds the limit.
            TooManyOrders: if bringing a resource online has too many possible outcomes.
        """
        return self._attempt(lambda states: states.after(line, self._last_observation), [line])[1]

    def follow(self, line: TraceLine) -> None:
        """Check one more line, unless the report is final."""
        if self.has_ended:
            return
        try:
            states, violation = self._attempt(partial(self._after, line), [line])
        except UNDECIDED_ERRORS as reason:
            self._decisive = self._would_decide(reason, line)
            return
        self._states, self._last_observation = states, line.observed
        if violation is not None:
            self._violations.append(violation)
        self._explained += not self._violations

    def _after(self, line: TraceLine, states: States) -> tuple[States, Violation | None]:
        """Apply a line. In an incomplete log, try the events that may be missing."""
        after, violation = states.after(line, self._last_observation)
        if (
            violation
            and self._header.missing
            and (bridge := assume_missing_events(states, line, self._header.missing))
        ):
            self._assumed.append(bridge[1])
            return bridge[0], None
        return after, violation

    def follow_all(self, lines: Iterable[TraceLine]) -> Report:
        """Check a trace until its report is final, and return the report."""
        for window in skew_windows(lines, self._header.skew):
            self.follow_window(window)
            if self.has_ended:
                break
        return self.report()

    def follow_window(self, window: Window) -> None:
        """Check a window of lines whose order is unknown, in every possible order."""
        if self.has_ended:
            return
        if len(window) > MAX_WINDOW_LINES:
            self._decisive = window_too_long_message(window)
            return
        skew = self._header.skew
        after = None
        if len(window) > 1:
            try:
                after = self._attempt(
                    lambda states: apply_in_every_order(states, window, skew), window
                )
            except UNDECIDED_ERRORS as reason:
                self._decisive = self._would_decide(reason, window[-1])
                return
        if after is not None:
            self._states = after
            self._explained += 0 if self._violations else len(window)
            return
        for line in possible_order(window, skew):
            self.follow(line)

    def _attempt(self, operation: Callable[[States], _T], _lines: Sequence[TraceLine], /) -> _T:
        """Run an operation that applies some lines to the current states."""
        return operation(self._states)

    @abstractmethod
    def _would_decide(self, reason: Exception, line: TraceLine, /) -> str:
        """Return advice on how to get a verdict for a trace that is undecided at a line."""

    def report(self) -> Report:
        """Return the verdict on the lines so far."""
        kind = VerdictKind.UNDECIDED if self._decisive else VerdictKind.CONFORMS
        return Report(
            self._rules.reading.name,
            VerdictKind.VIOLATES if self._violations else kind,
            self._explained,
            tuple(self._violations),
            "" if self._violations else self._decisive,
            tuple(sorted(self._assumed, key=attrgetter("line"))),
        )


class Follower(BaseFollower[ExplicitStates]):
    """The reference follower. It lists every state, so its cost is exponential in the roots."""

    def __init__(self, header: Header, rules: Rulebook, *, goes_on: bool = False) -> None:
        """Start with the cluster of the header."""
        states = ExplicitStates([Candidate(initial_state(header), NO_PROVENANCE)], rules)
        super().__init__(header, rules, states, goes_on=goes_on)

    @property
    def candidates(self) -> list[Candidate]:
        """The states that remain possible."""
        return self._states.candidates

    def _would_decide(self, _reason: Exception, line: TraceLine, /) -> str:
        """Return advice on how to get a verdict for a trace that is undecided at a line."""
        seen = line.observed or Observation()
        unseen = [
            resource.name
            for resource in self._header.cluster.resources
            if resource.name not in seen.states
        ]
        states = {**dict.fromkeys(unseen, ONLINE), **seen.states}
        try:
            self.violation_if_next(replace(line, observed=replace(seen, states=states)))
        except UNDECIDED_ERRORS:
            return too_many_states_message(line)
        return too_many_states_message(line, unseen)


UNDECIDED_ERRORS: Final = (TooManyCandidates, TooManyOrders, NoLikelyState)
"""The exceptions that stop a follower and leave the verdict undecided."""


def too_many_states_message(line: TraceLine, unseen: Sequence[str] = ()) -> str:
    """Return the message for exceeding the state limit, with advice on how to get a verdict.

    Args:
        line: the first line that could not be checked.
        unseen: the resources whose states it would be enough to observe after that line.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> too_many_states_message(TraceLine(7, NodeCrash("N1")), ["A", "B"]).partition("; ")[2]
    'to get a verdict, record the states of A, B at that line'
    """
    problem = f"more than {MAX_CANDIDATES} states remain possible at line {line.number}"
    if not unseen:
        return f"{problem}; to get a verdict, trace fewer resources or observe them more often"
    more = (
        f" and {len(unseen) - MAX_NAMED_RESOURCES} more"
        if len(unseen) > MAX_NAMED_RESOURCES
        else ""
    )
    names = ", ".join(unseen[:MAX_NAMED_RESOURCES])
    return f"{problem}; to get a verdict, record the states of {names}{more} at that line"


def window_too_long_message(window: Window) -> str:
    """Return the message for too many lines of unknown order, with advice."""
    return (
        f"the order of {len(window)} lines starting at line {window[0].number} is unknown "
        f"(the limit is {MAX_WINDOW_LINES}); to get a verdict, synchronize the clocks and reduce "
        "the skew in the header"
    )
