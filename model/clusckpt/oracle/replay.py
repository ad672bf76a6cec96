"""Replay: a trace is followed with the set of states that remain possible.

The cluster service may take steps that a log does not show (restore a checkpoint, finish an
online, fail a group over), so before and after every event all of them are considered.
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
from clusckpt.oracle.candidates import LARGEST_SET, NO_PROVENANCE, Candidate, TooManyCandidates
from clusckpt.oracle.clock_skew import (
    LONGEST_WINDOW,
    Window,
    in_every_order,
    in_some_order,
    skew_windows,
)
from clusckpt.oracle.partial_order import ONLINE
from clusckpt.oracle.search_mode import SearchMode, Unlikely
from clusckpt.oracle.state_set import ExplicitStates, States
from clusckpt.oracle.unlogged_events import bridged
from clusckpt.oracle.verdict import Assumption, Report, VerdictKind, Violation
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

MOST_NAMED: Final = 6
"""So many resources are named whose states would decide; more are counted."""

MOST_VIOLATIONS: Final = 100
"""After so many violations a trace is not followed any further."""


_T = TypeVar("_T")


class BaseFollower(ABC, Generic[States]):
    """A trace followed line by line under one reading, with the states that remain possible.

    With `goes_on`, what breaks a rule is taken as it is, and the next lines are judged from there;
    without, the first violation ends it.
    """

    def __init__(self, header: Header, rules: Rulebook, states: States, *, goes_on: bool) -> None:
        """Begin with the cluster of the header."""
        self._header, self._rules, self._states = header, rules, states
        self._most = MOST_VIOLATIONS if goes_on else 1
        self._explained = 0
        self._violations: list[Violation] = []
        self._assumed: list[Assumption] = []
        self._decisive = ""
        self._looked_at: Observation | None = None

    @property
    def has_ended(self) -> bool:
        """Whether further lines make no difference: enough rules are broken, or undecided."""
        return bool(self._decisive) or len(self._violations) >= self._most

    @property
    def has_violations(self) -> bool:
        """Whether a rule is broken so far."""
        return bool(self._violations)

    @property
    def breadth(self) -> int:
        """How many states are followed."""
        return self._states.breadth

    def objection(self, line: TraceLine) -> Violation | None:
        """What a line would violate if it came next; it is not followed.

        Raises:
            TooManyCandidates: if more states remain possible than are followed.
            TooManyOrders: if more ends of an online are possible than are followed.
        """
        return self._attempt(lambda states: states.after(line, self._looked_at), [line])[1]

    def follow(self, line: TraceLine) -> None:
        """Follow one more line, unless the report is fixed already."""
        if self.has_ended:
            return
        try:
            found, violation = self._attempt(partial(self._after, line), [line])
        except LOST as reason:
            self._decisive = self._would_decide(reason, line)
            return
        self._states, self._looked_at = found, line.observed
        if violation is not None:
            self._violations.append(violation)
        self._explained += not self._violations

    def _after(self, line: TraceLine, states: States) -> tuple[States, Violation | None]:
        """Apply a line. In an incomplete log, try the events that may be missing."""
        found, violation = states.after(line, self._looked_at)
        if (
            violation
            and self._header.missing
            and (bridge := bridged(states, line, self._header.missing))
        ):
            self._assumed.append(bridge[1])
            return bridge[0], None
        return found, violation

    def follow_all(self, lines: Iterable[TraceLine]) -> Report:
        """Follow a trace until its report is final, and return the report."""
        for window in skew_windows(lines, self._header.skew):
            self.follow_window(window)
            if self.has_ended:
                break
        return self.report()

    def follow_window(self, window: Window) -> None:
        """Follow some more lines whose order is not known, in every order that is possible."""
        if self.has_ended:
            return
        if len(window) > LONGEST_WINDOW:
            self._decisive = too_long(window)
            return
        skew = self._header.skew
        found = None
        if len(window) > 1:
            try:
                found = self._attempt(lambda states: in_every_order(states, window, skew), window)
            except LOST as reason:
                self._decisive = self._would_decide(reason, window[-1])
                return
        if found is not None:
            self._states = found
            self._explained += 0 if self._violations else len(window)
            return
        for line in in_some_order(window, skew):
            self.follow(line)

    def _attempt(self, operation: Callable[[States], _T], _lines: Sequence[TraceLine], /) -> _T:
        """Run an operation that applies some lines to the current states."""
        return operation(self._states)

    @abstractmethod
    def _would_decide(self, reason: Exception, line: TraceLine) -> str:
        """Say what would decide a trace that cannot be followed beyond a line."""

    def report(self) -> Report:
        """The verdict on the lines so far."""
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

    def __init__(
        self,
        header: Header,
        rules: Rulebook,
        *,
        goes_on: bool = False,
        mode: SearchMode = SearchMode.EVERY,
    ) -> None:
        """Begin with the cluster of the header."""
        states = ExplicitStates([Candidate(initial_state(header), NO_PROVENANCE)], rules, mode)
        super().__init__(header, rules, states, goes_on=goes_on)

    @property
    def candidates(self) -> list[Candidate]:
        """The states that remain possible."""
        return self._states.candidates

    def _would_decide(self, reason: Exception, line: TraceLine) -> str:
        """What would decide whether a trace conforms that cannot be followed beyond a line."""
        if isinstance(reason, Unlikely):
            return f"no likely run matches line {line.number}; a verdict needs an exhaustive search"
        seen = line.observed or Observation()
        unseen = [one.name for one in self._header.cluster.resources if one.name not in seen.states]
        states = {**dict.fromkeys(unseen, ONLINE), **seen.states}
        try:
            self.objection(replace(line, observed=replace(seen, states=states)))
        except LOST:
            return too_many(line)
        return too_many(line, unseen)


LOST: Final = (TooManyCandidates, TooManyOrders, Unlikely)
"""Why a trace is followed no further, and it is undecided whether it conforms."""


def too_many(line: TraceLine, unseen: Sequence[str] = ()) -> str:
    """That more states remain possible than are followed, and what would decide.

    Args:
        line: the first line that was not followed.
        unseen: the resources whose states, had they been seen after it, would have been enough.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> too_many(TraceLine(7, NodeCrash("N1")), ["A", "B"]).partition("; ")[2]
    'to get a verdict, record the states of A, B at that line'
    """
    told = f"more than {LARGEST_SET} states remain possible at line {line.number}"
    if not unseen:
        return f"{told}; to get a verdict, trace fewer resources or observe them more often"
    more = f" and {len(unseen) - MOST_NAMED} more" if len(unseen) > MOST_NAMED else ""
    names = ", ".join(unseen[:MOST_NAMED])
    return f"{told}; to get a verdict, record the states of {names}{more} at that line"


def too_long(window: Window) -> str:
    """What would decide where too many lines are in no known order."""
    return (
        f"the order of {len(window)} lines starting at line {window[0].number} is unknown "
        f"(the limit is {LONGEST_WINDOW}); to get a verdict, synchronize the clocks and reduce "
        "the skew in the header"
    )
